/* SPDX-License-Identifier: Apache-2.0 */
/* A page of a list of the API server. If the input is JSON, it also becomes the items of a page, and must be read unchanged. */
#include <assert.h>

#include "common/record/json_member.h"
#include "statctl/relay/page_reader.h"
#include "tests/fuzz/fuzz.h"

static void collect(void *items, const json_t *item)
{
	(void)json_array_append_new(items, json_shared(item));
}

/* Returns the items, or NULL after a failure. */
static json_t *read_page(const char *text, size_t len)
{
	json_auto_t *items = json_array();
	struct page_reader reader = {.each = collect, .ctx = items};
	cleanup_free char *next = NULL;
	struct err err;

	for (size_t i = 0; i < len; i++)
		page_reader_feed(&reader, text + i, 1);
	return page_reader_end(&reader, &next, &err) == 0 ? json_incref(items) : NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_auto_t *whole = json_loadb((const char *)data, size, JSON_ALLOW_NUL, NULL);
	json_auto_t *page = json_pack("{s[OO] s{}}", "items", whole, whole, "metadata");
	cleanup_free char *text = json_dumps(page, 0);
	json_auto_t *items = text ? read_page(text, strlen(text)) : NULL;

	json_decref(read_page((const char *)data, size));
	assert(!text || json_equal(items, json_object_get(page, "items")));
	return 0;
}
