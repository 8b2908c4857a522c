/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A claim's text and its mask. What the laxest JSON reader takes is JSON to the mask, and the
 * masked text is JSON to it again; a second mask changes nothing. YAML, which is no JSON, is read or
 * refused.
 */
#include <assert.h>
#include <string.h>

#include "common/kube/documents/manifest.h"
#include "common/kube/documents/json_mask.h"
#include "statd/claims/claim_mask.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/one_object.h"

#define DRIVER "networkdriver.cilium.io"
#define LAX    (JSON_DECODE_ANY | JSON_ALLOW_NUL)

/* A text that ends where its memory ends, so that a read beyond it is seen. */
static char *exact(const void *data, size_t size)
{
	char *copy = malloc(size ? size : 1);

	assert(copy);
	memcpy(copy, data, size);
	return copy;
}

static void check_again(const struct buf *once)
{
	cleanup_free char *text = exact(once->data, once->len);
	cleanup_buf struct buf twice = BUF_INIT;
	struct err err = ERR_INIT;

	assert(json_mask_text(&claim_mask, DRIVER, text, once->len, &twice, &err) == 0);
	assert(twice.len == once->len && memcmp(twice.data, once->data, once->len) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cleanup_free char *text = exact(data, size);
	cleanup_buf struct buf masked = BUF_INIT;
	/* jansson takes a NUL for the end of the text */
	json_t *lax = memchr(text, '\0', size) ? NULL : json_loadb(text, size, LAX, NULL);
	json_t *after;
	struct err err = ERR_INIT;
	struct doc *doc;

	if (json_mask_text(&claim_mask, DRIVER, text, size, &masked, &err) == 0) {
		after = lax ? json_loadb(masked.data, masked.len, LAX, NULL) : NULL;
		assert(after || !lax);
		check_again(&masked);
		json_decref(after);
	} else {
		assert(!lax && err.kind == ERR_INVALID);
	}
	json_decref(lax);
	if (manifest_parse_one("fuzz", text, size, &claim_mask, DRIVER, &doc, &err) == 0)
		doc_free(doc);
	return 0;
}
