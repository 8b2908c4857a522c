/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/connection/programs.h"

#include <libgen.h>

#include "common/base/util.h"

char *program_path(const char *name)
{
	static const char *const places[] = {".", "../libexec/netclaim", "../lib/netclaim"};
	cleanup_free char *self = realpath("/proc/self/exe", NULL);
	const char *directory = self ? dirname(self) : NULL;

	for (size_t i = 0; directory && i < ARRAY_SIZE(places); i++) {
		char *path = xasprintf("%s/%s/%s", directory, places[i], name);

		if (access(path, X_OK) == 0)
			return path;
		free(path);
	}
	return xstrdup(name);
}
