/* SPDX-License-Identifier: Apache-2.0 */
/* The reader only follows brackets and strings, to find where an item ends. Jansson checks the syntax. */
#include "statctl/relay/page_reader.h"

#include "common/record/json_member.h"

#define ITEMS_BEGIN    "\"items\":["
#define DEPTH_OF_ITEMS 2
#define MAX_TREE_BYTES (24u << 20)

/* A tree can be a hundred times as large as its text, and a tenant chooses the parameters of a claim. The numbers are what
 * Jansson allocates for an object, an array, a member and a value. */
static size_t estimate_tree_bytes(const struct buf *text)
{
	size_t sum = text->len;

	for (size_t i = 0; i < text->len; i++) {
		const char c = text->data[i];

		sum += c == '{' ? 224 : c == '[' ? 128 : c == ':' || c == ',' ? 80 : 0;
	}
	return sum;
}

json_t *decode_bounded(const struct buf *text, const struct json_mask *mask, struct err *err)
{
	cleanup_buf struct buf masked = BUF_INIT;
	json_error_t error;
	json_t *tree;

	if (mask && text->len > 0 && text->len <= MAX_OBJECT_BYTES) {
		if (json_mask_text(mask, NULL, text->data, text->len, &masked, err) < 0)
			return NULL;
		text = &masked;
	}
	if (text->len > MAX_OBJECT_BYTES || estimate_tree_bytes(text) > MAX_TREE_BYTES) {
		(void)err_set(err, ERR_INVALID,
			"an object is too large to be read in statd's container");
		return NULL;
	}
	tree = json_loadb(text->len ? text->data : "", text->len, JSON_ALLOW_NUL, &error);
	if (!tree)
		(void)err_set(err, ERR_INVALID, "the reply is not JSON: %s", error.text);
	return tree;
}

static void end_item(struct page_reader *r)
{
	json_auto_t *item = NULL;

	if (r->item.len == 0)
		return;
	item = decode_bounded(&r->item, r->mask, &r->failure);
	buf_fini(&r->item);
	if (item)
		r->each(r->ctx, item);
}

/* One byte more than the limit is kept, so that decode_bounded() refuses the text. */
static void keep_byte(struct page_reader *r, char c)
{
	struct buf *to = r->in_items ? &r->item : &r->rest;

	if (to->len <= MAX_OBJECT_BYTES)
		buf_put(to, &c, 1);
}

static bool items_begin(const struct page_reader *r)
{
	const size_t len = strlen(ITEMS_BEGIN);

	return r->depth == DEPTH_OF_ITEMS && r->rest.len >= len &&
	       memcmp(r->rest.data + r->rest.len - len, ITEMS_BEGIN, len) == 0;
}

static void read_outside_of_string(struct page_reader *r, char c)
{
	if (c == ' ' || c == '\n' || c == '\t' || c == '\r')
		return;
	if (r->in_items && r->depth == DEPTH_OF_ITEMS && (c == ',' || c == ']')) {
		end_item(r);
		if (c == ',')
			return;
		r->in_items = false;
	}
	keep_byte(r, c);
	r->in_string = c == '"';
	if (c == '{' || c == '[')
		r->depth++;
	else if ((c == '}' || c == ']') && r->depth > 0)
		r->depth--;
	r->in_items = r->in_items || items_begin(r);
}

void page_reader_feed(struct page_reader *r, const char *bytes, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		if (!r->in_string) {
			read_outside_of_string(r, bytes[i]);
			continue;
		}
		keep_byte(r, bytes[i]);
		r->in_string = bytes[i] != '"' || r->is_escaped;
		r->is_escaped = bytes[i] == '\\' && !r->is_escaped;
	}
}

int page_reader_end(struct page_reader *r, char **ret_next, struct err *err)
{
	json_auto_t *page = decode_bounded(&r->rest, NULL, &r->failure);
	const char *next = text_at(json_object_get(page, "metadata"), "continue");

	*ret_next = *next ? xstrdup(next) : NULL;
	buf_fini(&r->item);
	buf_fini(&r->rest);
	if (page && !json_object_get(page, "items"))
		(void)err_set(&r->failure, ERR_INVALID, "the reply is not a list");
	if (r->failure.kind == ERR_NONE)
		return 0;
	*err = r->failure;
	return -1;
}
