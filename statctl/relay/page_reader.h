/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Decodes a page of one of the API server's lists while it arrives, one item at a time. Its memory does not depend on the
 * size of the page. */

#include <jansson.h>

#include "common/kube/documents/json_mask.h"

#define MAX_OBJECT_BYTES (8u << 20) /* of the text of one item, or of a reply that is no list */

struct page_reader {
	const struct json_mask *mask; /* of an item; NULL: all of it */
	void (*each)(void *ctx, const json_t *item);
	void *ctx;
	/* private, and zero at the start */
	struct buf item, rest; /* the text of the current item; the page without its items */
	size_t depth;
	bool in_items, in_string, is_escaped;
	struct err failure;
};

/* Calls each() for every item that ends in these bytes. An item that is invalid or too large is skipped. */
void page_reader_feed(struct page_reader *r, const char *bytes, size_t len);
/* Frees the reader. Returns -1 if the page is invalid, or if an item was skipped. In either case *ret_next is the token of the
 * next page, which the caller frees, or NULL. */
[[nodiscard]] int page_reader_end(struct page_reader *r, char **ret_next, struct err *err);

/* Decodes the part of a JSON text that mask selects, or all of it if mask is NULL. The caller owns the result. Returns NULL if
 * the text is invalid, or if its tree would need too much memory. */
json_t *decode_bounded(const struct buf *text, const struct json_mask *mask, struct err *err);
