/* SPDX-License-Identifier: Apache-2.0 */
/* The host's resolv.conf. No text of it can add a line to a command's file. */
#include <assert.h>
#include <string.h>

#include "netclaim-run/resolver.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cleanup_free char *text = xmemdup0(data, size);
	FILE *stream = fmemopen(text, size, "r");
	struct resolver_file file;

	if (!stream)
		return 0;
	file = resolver_file_read(stream);
	for (size_t i = 0; i < file.servers.n; i++)
		assert(!strpbrk(file.servers.v[i], " \n%") &&
			!str_has_prefix(file.servers.v[i], "127."));
	for (size_t i = 0; i < file.settings.n; i++)
		assert(!strchr(file.settings.v[i], '\n'));
	resolver_file_fini(&file);
	(void)fclose(stream);
	return 0;
}
