/* SPDX-License-Identifier: Apache-2.0 */
/*
 * msgpack-c writes; reading is done here, in place. msgpack-c reads a message into a tree of its
 * own: an inventory of 4096 virtual functions, 1.6 MB on the wire, takes 5.1 MB in that tree
 * beside the 2.1 MB that it takes as records, and all daemons together are to stay below 10 MiB.
 *
 * The scan is one loop over heads with an explicit stack of how many elements each open container
 * still has. A container's count must not exceed the bytes that the message may still have, since
 * every element takes at least one; so a false count is refused before it costs anything.
 *
 * Binary and extension types are refused: everything that the daemons send is text, numbers, lists
 * and maps, and a tree could not hold them. So are numbers that do not fit 64 bits with a sign, or
 * are not finite.
 *
 * Reading goes by the same heads. It trusts that the bytes were checked; recursion is as deep as
 * the scan lets a message be, or a tree that was encoded here.
 */
#include "common/record/mp.h"

#include <assert.h>
#include <math.h>
#include <msgpack.h>
#include <string.h>

#include "common/record/json_member.h"

/* --- heads -------------------------------------------------------------------------------- */

/* What the first bytes from 0xc0 on stand for, and how many bytes behind them have the number, the
 * length of the text or the count of elements. */
static const struct {
	uint8_t type, size;
} heads[0x20] = {
	[0x00] = {MP_NULL, 0},
	[0x02] = {MP_BOOL, 0},
	[0x03] = {MP_BOOL, 0},
	[0x0a] = {MP_REAL, 4},
	[0x0b] = {MP_REAL, 8},
	[0x0c] = {MP_INT, 1}, /* without a sign */
	[0x0d] = {MP_INT, 2},
	[0x0e] = {MP_INT, 4},
	[0x0f] = {MP_INT, 8},
	[0x10] = {MP_INT, 1}, /* with a sign */
	[0x11] = {MP_INT, 2},
	[0x12] = {MP_INT, 4},
	[0x13] = {MP_INT, 8},
	[0x19] = {MP_TEXT, 1},
	[0x1a] = {MP_TEXT, 2},
	[0x1b] = {MP_TEXT, 4},
	[0x1c] = {MP_LIST, 2},
	[0x1d] = {MP_LIST, 4},
	[0x1e] = {MP_MAP, 2},
	[0x1f] = {MP_MAP, 4},
};

static double real_of(uint64_t bits, size_t size)
{
	const uint32_t narrow_bits = (uint32_t)bits;
	float narrow;
	double wide;

	memcpy(&narrow, &narrow_bits, sizeof(narrow));
	memcpy(&wide, &bits, sizeof(wide));
	return size == sizeof(narrow) ? (double)narrow : wide;
}

/* Reads a value that does not fit its first byte. */
static int read_long(const uint8_t *p, size_t len, struct mp_value *ret)
{
	const size_t size = heads[*p - 0xc0].size;
	uint64_t n = 0;

	if (len < 1 + size)
		return 0;
	if (*p >= 0xd0 && *p <= 0xd3 && p[1] >= 0x80) /* negative: the bytes in front are 0xff */
		n = UINT64_MAX;
	for (size_t i = 1; i <= size; i++)
		n = n << 8 | p[i];
	ret->type = heads[*p - 0xc0].type;
	switch (ret->type) {
	case MP_NULL: break;
	case MP_BOOL: ret->truth = *p == 0xc3; break;
	case MP_INT:
		if (*p == 0xcf && n > INT64_MAX)
			return -1;
		ret->number = (int64_t)n;
		break;
	case MP_REAL:
		ret->real = real_of(n, size);
		if (!isfinite(ret->real))
			return -1;
		break;
	case MP_TEXT: ret->text = (struct mp_text){(const char *)p + 1 + size, n}; break;
	case MP_LIST:
	case MP_MAP: ret->count = (uint32_t)n; break;
	case MP_INVALID: return -1;
	}
	return 1 + (int)size;
}

/* The length of the head, behind which a text has its bytes. 0: it is not there whole. -1: it is
 * refused. */
static inline int read_value(const uint8_t *p, size_t len, struct mp_value *ret)
{
	if ((*p & 0xe0) == 0xa0) { /* most are short texts */
		ret->type = MP_TEXT;
		ret->text = (struct mp_text){(const char *)p + 1, *p & 0x1f};
	} else if (*p < 0x80 || *p >= 0xe0) {
		ret->type = MP_INT;
		ret->number = *p < 0x80 ? *p : *p - 0x100;
	} else if (*p < 0xa0) {
		ret->type = *p < 0x90 ? MP_MAP : MP_LIST;
		ret->count = *p & 0x0f;
	} else {
		return read_long(p, len, ret);
	}
	return 1;
}

/* --- scanning ----------------------------------------------------------------------------- */

static int refuse_value(uint8_t first, struct err *err)
{
	switch (first) {
	case 0xcf:
		return err_set(err, ERR_INVALID, "a number does not fit 64 bits with a sign");
	case 0xca:
	case 0xcb: return err_set(err, ERR_INVALID, "a number is not finite");
	default:
		return err_set(
			err, ERR_INVALID, "MessagePack type 0x%02x is not accepted", first);
	}
}

/* Counts one element of the container that is open, if any. */
static int take_element(struct mp_scan *s, enum mp_type type, struct err *err)
{
	struct mp_level *l;

	if (++s->elements > MP_MAX_ELEMENTS)
		return err_set(err, ERR_INVALID, "a message may have at most %u elements",
			MP_MAX_ELEMENTS);
	if (s->depth == 0)
		return 0;
	l = &s->level[s->depth - 1];
	if (l->map) {
		if (l->key && type != MP_TEXT)
			return err_set(err, ERR_INVALID, "a map's key is not a text");
		l->key = !l->key;
	}
	l->left--;
	return 0;
}

static int open_container(
	struct mp_scan *s, const struct mp_value *v, size_t max_bytes, struct err *err)
{
	uint64_t elements = v->type == MP_MAP ? (uint64_t)v->count * 2 : v->count;

	if (elements > max_bytes - s->at)
		return err_set(
			err, ERR_INVALID, "a list or map of %u elements cannot fit", v->count);
	if (elements == 0)
		return 0;
	if (s->depth == MP_MAX_DEPTH)
		return err_set(err, ERR_INVALID, "nested deeper than %u levels",
			(unsigned)MP_MAX_DEPTH);
	s->level[s->depth++] = (struct mp_level){
		.left = (uint32_t)elements, .map = v->type == MP_MAP, .key = true};
	return 0;
}

int mp_scan(struct mp_scan *s, const void *data, size_t len, size_t max_bytes, struct err *err)
{
	while (!s->started || s->depth > 0) {
		const uint8_t *next;
		struct mp_value v;
		int head;

		if (s->depth > 0 && s->level[s->depth - 1].left == 0) {
			s->depth--;
			continue;
		}
		if (s->at >= len)
			return 0;
		next = (const uint8_t *)data + s->at;
		head = read_value(next, len - s->at, &v);
		if (head == 0)
			return 0;
		if (head < 0)
			return refuse_value(*next, err);
		if (take_element(s, v.type, err) < 0)
			return -1;
		s->started = true;
		s->at += (size_t)head + (v.type == MP_TEXT ? v.text.len : 0);
		if (s->at > max_bytes)
			return err_set(err, ERR_INVALID, "a message may have at most %zu bytes",
				max_bytes);
		if ((v.type == MP_LIST || v.type == MP_MAP) &&
			open_container(s, &v, max_bytes, err) < 0)
			return -1;
	}
	return s->at <= len;
}

/* --- reading ------------------------------------------------------------------------------ */

struct mp_value mp_next_any(struct mp_cursor *c)
{
	struct mp_value v;
	const int head = read_value(c->at, SIZE_MAX, &v);

	assert(head > 0); /* it was checked */
	c->at += (size_t)head + (v.type == MP_TEXT ? v.text.len : 0);
	return v;
}

void mp_skip(struct mp_cursor *c)
{
	for (uint64_t left = 1; left > 0; left--) {
		const struct mp_value v = mp_next(c);

		if (v.type == MP_LIST)
			left += v.count;
		else if (v.type == MP_MAP)
			left += (uint64_t)v.count * 2;
	}
}

bool mp_find(struct mp_cursor *c, const char *key)
{
	const struct mp_value map = mp_next(c);

	for (uint32_t i = 0; map.type == MP_MAP && i < map.count; i++) {
		if (mp_text_is(mp_next(c).text, key))
			return true;
		mp_skip(c);
	}
	return false;
}

static void put_path(struct buf *out, const struct mp_path *at)
{
	if (!at)
		return;
	put_path(out, at->up);
	if (at->key.v)
		buf_printf(out, "%s%.*s", out->len ? "." : "", (int)at->key.len, at->key.v);
	else
		buf_printf(out, "[%zu]", at->index);
}

int mp_wrap_path(struct err *err, const char *root, const struct mp_path *at)
{
	cleanup_buf struct buf path = BUF_INIT;

	buf_puts(&path, root);
	put_path(&path, at);
	return path.len ? err_wrap_field(err, "%s", path.data) : -1;
}

/* --- the second check --------------------------------------------------------------------- */

#define SHOWN_KEY 64 /* bytes of a key that a message repeats */
#define FEW_KEYS  32 /* comparing each with each is faster than sorting them */

static int refuse(struct err *err, const struct mp_path *at, const char *why)
{
	(void)err_set(err, ERR_INVALID, "%s", why);
	return mp_wrap_path(err, "", at);
}

static int compare_keys(const void *a, const void *b)
{
	const struct mp_text *x = a, *y = b;

	if (x->len != y->len)
		return x->len < y->len ? -1 : 1;
	return memcmp(x->v, y->v, x->len);
}

/* May sort them. NULL: there is none. */
static const struct mp_text *find_repeated(struct mp_text *keys, size_t n)
{
	const bool are_few = n <= FEW_KEYS;

	if (!are_few)
		qsort(keys, n, sizeof(*keys), compare_keys);
	for (size_t i = 1; i < n; i++)
		for (size_t j = are_few ? 0 : i - 1; j < i; j++)
			if (compare_keys(&keys[j], &keys[i]) == 0)
				return &keys[i];
	return NULL;
}

static int check_unique(struct mp_text *keys, size_t n, const struct mp_path *at, struct err *err)
{
	const struct mp_text *key = find_repeated(keys, n);

	if (!key)
		return 0;
	(void)err_set(err, ERR_INVALID, "a map has the key \"%.*s\" twice", (int)MIN(key->len, SHOWN_KEY), key->v);
	return mp_wrap_path(err, "", at);
}

static int check_value(struct mp_cursor *c, const struct mp_path *at, struct err *err);

static int check_list(struct mp_cursor *c, uint32_t n, const struct mp_path *at, struct err *err)
{
	for (uint32_t i = 0; i < n; i++) {
		const struct mp_path here = {.up = at, .index = i};

		if (check_value(c, &here, err) < 0)
			return -1;
	}
	return 0;
}

static int check_pair(
	struct mp_cursor *c, const struct mp_path *at, struct mp_text *ret_key, struct err *err)
{
	const struct mp_text key = mp_next(c).text;
	const struct mp_path here = {.up = at, .key = {key.v, MIN(key.len, SHOWN_KEY)}};

	if (memchr(key.v, '\0', key.len))
		return refuse(err, at, "a map's key contains a NUL byte");
	if (!utf8_valid(key.v, key.len))
		return refuse(err, at, "a map's key is not UTF-8");
	*ret_key = key;
	return check_value(c, &here, err);
}

static int check_map(struct mp_cursor *c, uint32_t n, const struct mp_path *at, struct err *err)
{
	struct mp_text few[FEW_KEYS], *keys = n <= ARRAY_SIZE(few) ? few : xcalloc(n, sizeof(*keys));
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < n; i++)
		r = check_pair(c, at, &keys[i], err);
	if (r == 0)
		r = check_unique(keys, n, at, err);
	if (keys != few)
		free(keys);
	return r;
}

static int check_value(struct mp_cursor *c, const struct mp_path *at, struct err *err)
{
	const struct mp_value v = mp_next(c);
	struct mp_text only; /* most maps are attributes, whose one key cannot be there twice */

	if (v.type == MP_TEXT && !utf8_valid(v.text.v, v.text.len))
		return refuse(err, at, "a text is not UTF-8");
	if (v.type == MP_LIST)
		return check_list(c, v.count, at, err);
	if (v.type == MP_MAP)
		return v.count == 1 ? check_pair(c, at, &only, err) : check_map(c, v.count, at, err);
	return 0;
}

int mp_check(const void *data, size_t len, struct err *err)
{
	struct mp_cursor c = mp_cursor(data);

	if (check_value(&c, NULL, err) < 0) {
		str_sanitize(err->message); /* it repeats keys */
		return -1;
	}
	assert(c.at == (const uint8_t *)data + len);
	return 0;
}

/* --- writing ------------------------------------------------------------------------------ */

static int buf_writer(void *data, const char *bytes, size_t len)
{
	buf_put(data, bytes, len);
	return 0;
}

static msgpack_packer packer(struct buf *out)
{
	return (msgpack_packer){.data = out, .callback = buf_writer};
}

void mp_put_null(struct buf *out)
{
	msgpack_packer pk = packer(out);

	(void)msgpack_pack_nil(&pk);
}

void mp_put_bool(struct buf *out, bool v)
{
	msgpack_packer pk = packer(out);

	(void)(v ? msgpack_pack_true(&pk) : msgpack_pack_false(&pk));
}

void mp_put_int(struct buf *out, int64_t v)
{
	msgpack_packer pk = packer(out);

	(void)msgpack_pack_int64(&pk, v);
}

static void put_real(struct buf *out, double v)
{
	msgpack_packer pk = packer(out);

	(void)msgpack_pack_double(&pk, v);
}

void mp_put_text_part(struct buf *out, const char *text, size_t len)
{
	msgpack_packer pk = packer(out);

	(void)msgpack_pack_str(&pk, len);
	(void)msgpack_pack_str_body(&pk, text, len);
}

void mp_put_text(struct buf *out, const char *text)
{
	mp_put_text_part(out, text, strlen(text));
}

void mp_put_list(struct buf *out, size_t elements)
{
	msgpack_packer pk = packer(out);

	(void)msgpack_pack_array(&pk, elements);
}

void mp_put_map(struct buf *out, size_t pairs)
{
	msgpack_packer pk = packer(out);

	(void)msgpack_pack_map(&pk, pairs);
}

/* --- trees -------------------------------------------------------------------------------- */

static json_t *array_of(struct mp_cursor *c, uint32_t n)
{
	json_t *array = json_array();

	for (uint32_t i = 0; i < n; i++)
		(void)json_array_append_new(array, mp_tree(c));
	return array;
}

static json_t *object_of(struct mp_cursor *c, uint32_t n)
{
	json_t *object = json_object();

	for (uint32_t i = 0; i < n; i++) {
		const struct mp_text key = mp_next(c).text;

		(void)json_object_setn_new_nocheck(object, key.v, key.len, mp_tree(c));
	}
	return object;
}

json_t *mp_tree(struct mp_cursor *c)
{
	const struct mp_value v = mp_next(c);

	switch (v.type) {
	case MP_BOOL: return json_boolean(v.truth);
	case MP_INT: return json_integer(v.number);
	case MP_REAL: return json_real(v.real);
	case MP_TEXT: return json_stringn(v.text.v, v.text.len);
	case MP_LIST: return array_of(c, v.count);
	case MP_MAP: return object_of(c, v.count);
	case MP_NULL:
	case MP_INVALID:
	default: return json_null();
	}
}

void mp_encode(const json_t *tree, struct buf *out)
{
	switch (json_typeof(tree)) {
	case JSON_OBJECT:
		mp_put_map(out, json_object_size(tree));
		JSON_FOR_EACH_MEMBER (key, value, tree) {
			mp_put_text(out, key);
			mp_encode(value, out);
		}
		break;
	case JSON_ARRAY:
		mp_put_list(out, json_array_size(tree));
		JSON_FOR_EACH (value, tree)
			mp_encode(value, out);
		break;
	case JSON_STRING:
		mp_put_text_part(out, json_string_value(tree), json_string_length(tree));
		break;
	case JSON_INTEGER: mp_put_int(out, json_integer_value(tree)); break;
	case JSON_REAL: put_real(out, json_real_value(tree)); break;
	case JSON_TRUE: mp_put_bool(out, true); break;
	case JSON_FALSE: mp_put_bool(out, false); break;
	case JSON_NULL:
	default: mp_put_null(out); break;
	}
}
