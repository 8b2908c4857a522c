/* SPDX-License-Identifier: Apache-2.0 */
/* MessagePack into the text of JSON (RFC 8259) and back, without a tree in between. */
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

/* --- back --------------------------------------------------------------------------------- */

#define MAX_DIGITS 18 /* any such number is an int64_t */

struct compact_text {
	const char *at, *end;
	struct buf *out;
};

static bool take_word(struct compact_text *t, const char *word)
{
	const size_t len = strlen(word);

	if ((size_t)(t->end - t->at) < len || memcmp(t->at, word, len) != 0)
		return false;
	t->at += len;
	return true;
}

static bool take_plain_text(struct compact_text *t)
{
	const char *begin;

	if (!take_word(t, "\""))
		return false;
	for (begin = t->at; t->at < t->end && *t->at != '"'; t->at++)
		if (*t->at == '\\' || (unsigned char)*t->at < ' ')
			return false;
	mp_put_text_part(t->out, begin, (size_t)(t->at - begin));
	return take_word(t, "\"");
}

static bool take_integer(struct compact_text *t)
{
	const bool is_negative = take_word(t, "-");
	const char *begin = t->at;
	int64_t n = 0;

	while (t->at < t->end && t->at - begin < MAX_DIGITS && *t->at >= '0' && *t->at <= '9')
		n = n * 10 + (*t->at++ - '0');
	mp_put_int(t->out, is_negative ? -n : n);
	return t->at == begin + 1 || (t->at > begin && *begin != '0');
}

static bool take_value(struct compact_text *t, unsigned depth);

/* The header needs the count, so it is written last and moved to the front. */
static bool take_elements(struct compact_text *t, bool is_map, unsigned depth)
{
	const size_t begin = t->out->len;
	size_t n = 0, end;
	char header[5];

	for (; !take_word(t, is_map ? "}" : "]"); n++)
		if ((n > 0 && !take_word(t, ",")) ||
			(is_map && !(take_plain_text(t) && take_word(t, ":"))) ||
			!take_value(t, depth + 1))
			return false;
	end = t->out->len;
	(is_map ? mp_put_map : mp_put_list)(t->out, n);
	n = t->out->len - end;
	memcpy(header, t->out->data + end, n);
	memmove(t->out->data + begin + n, t->out->data + begin, end - begin);
	memcpy(t->out->data + begin, header, n);
	return true;
}

static bool take_value(struct compact_text *t, unsigned depth)
{
	if (t->at == t->end || depth == MP_MAX_DEPTH)
		return false;
	switch (*t->at) {
	case '"': return take_plain_text(t);
	case '{':
	case '[': return take_elements(t, *t->at++ == '{', depth);
	case 't': mp_put_bool(t->out, true); return take_word(t, "true");
	case 'f': mp_put_bool(t->out, false); return take_word(t, "false");
	case 'n': mp_put_null(t->out); return take_word(t, "null");
	default: return take_integer(t);
	}
}

bool mp_from_compact_json(const char *text, size_t len, struct buf *out)
{
	struct compact_text t = {text, text + len, out};
	struct mp_scan scan = {0};
	struct err ignored;

	return take_value(&t, 0) && t.at == t.end &&
	       mp_scan(&scan, out->data, out->len, out->len, &ignored) > 0 &&
	       mp_check(out->data, out->len, &ignored) == 0;
}
