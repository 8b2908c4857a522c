/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file with what the names of commands had. What is read can be searched and updated, and is
 * read as the same list after it was written.
 */
#include <assert.h>
#include <string.h>

#include "statd/addresses/remembered.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cleanup_remembered struct remembered first = {}, again = {};
	cleanup_free char *text = NULL, *text_again = NULL;
	cleanup_ip_set struct ip_set all = {};
	struct err err = ERR_INIT;
	struct ip ip;
	bool has_oldest;
	int rc;

	if (remembered_parse(&first, (const char *)data, size, &err) < 0) {
		assert(first.entries.n == 0 && *err.message);
		return 0;
	}
	remembered_list(&first, NULL, &all);
	has_oldest = remembered_find_oldest(&first, NULL, &all, &ip);
	assert(has_oldest == (all.n > 0));
	text = remembered_format(&first);
	rc = remembered_parse(&again, text, strlen(text), &err);
	assert(rc == 0);
	text_again = remembered_format(&again);
	assert(strcmp(text, text_again) == 0);
	remembered_update(&first, &again);
	assert(again.entries.n == 0 && first.entries.n <= REMEMBERED_MAX);
	return 0;
}
