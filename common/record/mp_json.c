/* SPDX-License-Identifier: Apache-2.0 */
/* MessagePack into the text of JSON (RFC 8259), without a tree in between. */
#include "common/record/mp.h"

static void put_quoted(struct buf *out, struct mp_text text)
{
	size_t begin = 0;

	buf_put(out, "\"", 1);
	for (size_t i = 0; i < text.len; i++) {
		const unsigned char c = (unsigned char)text.v[i];

		if (c >= ' ' && c != '"' && c != '\\')
			continue;
		buf_put(out, text.v + begin, i - begin);
		buf_printf(out, "\\u%04x", c);
		begin = i + 1;
	}
	buf_put(out, text.v + begin, text.len - begin);
	buf_put(out, "\"", 1);
}

/* As jansson has it: a number with a fraction stays one. */
static void put_real(struct buf *out, double v)
{
	json_auto_t *tree = json_real(v);
	cleanup_free char *text = json_dumps(tree, JSON_ENCODE_ANY);

	buf_puts(out, text ? text : "null");
}

void mp_put_json(struct mp_cursor *c, struct buf *out)
{
	const struct mp_value v = mp_next(c);

	switch (v.type) {
	case MP_BOOL: buf_puts(out, v.truth ? "true" : "false"); break;
	case MP_INT: buf_printf(out, "%lld", (long long)v.number); break;
	case MP_REAL: put_real(out, v.real); break;
	case MP_TEXT:
		if (utf8_valid(v.text.v, v.text.len))
			put_quoted(out, v.text);
		else
			buf_puts(out, "null");
		break;
	case MP_LIST:
		buf_puts(out, "[");
		for (uint32_t i = 0; i < v.count; i++) {
			buf_puts(out, i ? "," : "");
			mp_put_json(c, out);
		}
		buf_puts(out, "]");
		break;
	case MP_MAP:
		buf_puts(out, "{");
		for (uint32_t i = 0; i < v.count; i++) {
			buf_puts(out, i ? "," : "");
			put_quoted(out, mp_next(c).text);
			buf_puts(out, ":");
			mp_put_json(c, out);
		}
		buf_puts(out, "}");
		break;
	case MP_NULL:
	case MP_INVALID:
	default: buf_puts(out, "null"); break;
	}
}
