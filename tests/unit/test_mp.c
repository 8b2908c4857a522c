/* SPDX-License-Identifier: Apache-2.0 */
/* The checks in front of what is read: what they let through, what it refuses, and that it keeps its
 * place whatever the pieces are. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "common/record/mp.h"
#include "tests/unit/unit.h"

#define LIMIT (16u << 20)

static int scan(const void *data, size_t len, size_t max, struct err *err)
{
	struct mp_scan s = {};
	int r = mp_scan(&s, data, len, max, err);

	if (r > 0)
		ck_assert_uint_eq(s.at, len);
	return r;
}

static int decode(const void *data, size_t len, json_t **ret, struct err *err)
{
	cleanup_mp_doc struct mp_doc doc = {};

	if (mp_read(&doc, data, len, LIMIT, err) != (ssize_t)len)
		return -1;
	*ret = mp_tree(&doc.root);
	return 0;
}

static const struct {
	const char *what;
	uint8_t bytes[16];
	size_t len;
	const char *json; /* NULL: refused, with these words */
	const char *words;
} rows[] = {
	{"nil", {0xc0}, 1, "null", NULL},
	{"false and true", {0x92, 0xc2, 0xc3}, 3, "[false,true]", NULL},
	{"fixint", {0x93, 0x00, 0x7f, 0xff}, 4, "[0,127,-1]", NULL},
	{"uint 8 and 16", {0x92, 0xcc, 0xff, 0xcd, 0x01, 0x00}, 6, "[255,256]", NULL},
	{"uint 64, greatest", {0xcf, 0x7f, 255, 255, 255, 255, 255, 255, 255}, 9,
		"9223372036854775807", NULL},
	{"uint 64, too great", {0xcf, 0x80, 0, 0, 0, 0, 0, 0, 0}, 9, NULL, "64 bits"},
	{"int 32", {0xd2, 0xff, 0xff, 0xff, 0xfe}, 5, "-2", NULL},
	{"float 64", {0xcb, 0x3f, 0xf8, 0, 0, 0, 0, 0, 0}, 9, "1.5", NULL},
	{"float that is no number", {0xcb, 0x7f, 0xf8, 0, 0, 0, 0, 0, 0}, 9, NULL, "finite"},
	{"empty text", {0xa0}, 1, "\"\"", NULL},
	{"texts of all lengths' heads", {0x93, 0xa1, 'a', 0xd9, 1, 'b', 0xda, 0, 1, 'c'}, 10,
		"[\"a\",\"b\",\"c\"]", NULL},
	{"text with escapes", {0xa6, 'a', '"', '\\', '\n', 1, 'b'}, 7, "\"a\\\"\\\\\\n\\u0001b\"", NULL},
	{"text of a 32-bit length", {0xdb, 0, 0, 0, 1, 'd'}, 6, "\"d\"", NULL},
	{"text that is not UTF-8", {0xa1, 0xff}, 2, NULL, "a text is not UTF-8"},
	{"text inside that is not UTF-8",
		{0x81, 0xa1, 'a', 0x92, 0xa1, 'b', 0x81, 0xa1, 'c', 0xa1, 0xff}, 11, NULL,
		"a[1].c: a text is not UTF-8"},
	{"key inside that is not UTF-8", {0x91, 0x81, 0xa1, 'a', 0x81, 0xa1, 0xff, 1}, 8, NULL,
		"[0].a: a map's key is not UTF-8"},
	{"array 16 and 32", {0xdc, 0, 1, 0xdd, 0, 0, 0, 1, 0xc0}, 9, "[[null]]", NULL},
	{"map 16", {0xde, 0, 1, 0xa1, 'a', 1}, 6, "{\"a\":1}", NULL},
	{"empty containers", {0x92, 0x90, 0x80}, 3, "[[],{}]", NULL},
	{"map whose key is a number", {0x81, 1, 1}, 3, NULL, "key is not a text"},
	{"map with a key twice", {0x82, 0xa1, 'a', 1, 0xa1, 'a', 2}, 7, NULL, "twice"},
	{"map with another key between", {0x83, 0xa1, 'a', 1, 0xa1, 'b', 2, 0xa1, 'a', 3}, 10, NULL, "twice"},
	{"map whose key has a NUL", {0x81, 0xa1, 0, 1}, 4, NULL, "NUL"},
	{"never used", {0xc1}, 1, NULL, "not MessagePack"},
	{"binary", {0xc4, 1, 'x'}, 3, NULL, "not accepted"},
	{"extension", {0xd4, 1, 'x'}, 3, NULL, "not accepted"},
	{"array greater than a message", {0xdd, 0x10, 0, 0, 0}, 5, NULL, "cannot fit"},
	{"map greater than a message", {0xdf, 0x0f, 0xff, 0xff, 0xff}, 5, NULL, "cannot fit"},
	{"text greater than a message", {0xdb, 0x02, 0, 0, 0}, 5, NULL, "16777216 bytes"},
};

START_TEST(test_row)
{
	struct err err = ERR_INIT;
	json_t *tree = NULL, *want;
	int r = scan(rows[_i].bytes, rows[_i].len, LIMIT, &err);

	if (r > 0)
		r = decode(rows[_i].bytes, rows[_i].len, &tree, &err) == 0 ? 1 : -1;
	if (!rows[_i].json) {
		ck_assert_msg(r < 0, "%s was let through", rows[_i].what);
		ck_assert_msg(strstr(err.message, rows[_i].words), "%s: %s", rows[_i].what,
			err.message);
		return;
	}
	ck_assert_msg(r == 1, "%s: %d %s", rows[_i].what, r, err.message);
	want = json_loads(rows[_i].json, JSON_DECODE_ANY, NULL);
	ck_assert_msg(json_equal(tree, want), "%s", rows[_i].what);
	json_decref(want);
	json_decref(tree);
}
END_TEST

/* A message in pieces: each prefix asks for more, and the end is found where it is. */
START_TEST(test_pieces)
{
	const char *text =
		"{\"a\":[1,{\"b\":\"a longer text than a fixed head can say, by far\"},[]],"
		"\"c\":{\"d\":null,\"e\":-70000}}";
	cleanup_buf struct buf packed = BUF_INIT;
	json_t *tree = json_loads(text, 0, NULL), *back;
	struct mp_scan s = {};
	struct err err;

	mp_encode(tree, &packed);
	for (size_t len = 0; len < packed.len; len++)
		ck_assert_int_eq(mp_scan(&s, packed.data, len, LIMIT, &err), 0);
	ck_assert_int_eq(mp_scan(&s, packed.data, packed.len, LIMIT, &err), 1);
	ck_assert_uint_eq(s.at, packed.len);
	ck_assert_int_eq(decode(packed.data, packed.len, &back, &err), 0);
	ck_assert(json_equal(tree, back));
	json_decref(back);
	json_decref(tree);
}
END_TEST

START_TEST(test_depth)
{
	uint8_t deep[MP_MAX_DEPTH + 2];
	struct err err;

	memset(deep, 0x91, sizeof(deep));
	deep[MP_MAX_DEPTH] = 0xc0;
	ck_assert_int_eq(scan(deep, MP_MAX_DEPTH + 1, LIMIT, &err), 1);
	deep[MP_MAX_DEPTH] = 0x91;
	deep[MP_MAX_DEPTH + 1] = 0xc0;
	ck_assert_int_eq(scan(deep, MP_MAX_DEPTH + 2, LIMIT, &err), -1);
	ck_assert(strstr(err.message, "nested"));
}
END_TEST

START_TEST(test_elements)
{
	size_t n = MP_MAX_ELEMENTS;
	uint8_t *data = xcalloc(n + 5, 1);
	struct err err;

	memcpy(data, (const uint8_t[]){0xdd, 0, 0x0f, 0xff, 0xff}, 5);
	ck_assert_int_eq(scan(data, n - 1 + 5, LIMIT, &err), 1);
	memcpy(data, (const uint8_t[]){0xdd, 0, 0x10, 0, 0}, 5);
	ck_assert_int_eq(scan(data, n + 5, LIMIT, &err), -1);
	ck_assert(strstr(err.message, "elements"));
	free(data);
}
END_TEST

/* --- reading --- */

START_TEST(test_find)
{
	json_auto_t *tree = json_loads("{\"a\":[1,{\"x\":\"y\"},[]],\"bc\":{\"d\":\"e\"}}", 0, NULL);
	cleanup_mp_doc struct mp_doc doc = {};
	const msgpack_object *root = mp_of_tree(&doc, tree);
	cleanup_free char *text = mp_strdup(mp_find(mp_find(root, "bc"), "d"));

	ck_assert_str_eq(text, "e");
	ck_assert(!mp_find(root, "b") && !mp_find(root, "bcd") && !mp_find(root, ""));
	ck_assert(mp_find(root, "a") && !mp_find(mp_find(root, "a"), "x")); /* a list has no keys */
}
END_TEST

/* More keys than are looked at on the stack. */
START_TEST(test_many_keys)
{
	cleanup_buf struct buf bytes = BUF_INIT;
	struct err err = ERR_INIT;
	cleanup_mp_doc struct mp_doc doc = {};
	char key[16];

	mp_put_map(&bytes, 1000);
	for (int i = 0; i < 1000; i++) {
		(void)snprintf(key, sizeof(key), "key-%d", i);
		mp_put_text(&bytes, key);
		mp_put_null(&bytes);
	}
	ck_assert_int_eq(scan(bytes.data, bytes.len, LIMIT, &err), 1);
	ck_assert_int_eq(mp_check(mp_open(&doc, bytes.data, bytes.len), &err), 0);
	memcpy(bytes.data + bytes.len - 8, "key-500", 7);
	ck_assert_int_eq(scan(bytes.data, bytes.len, LIMIT, &err), 1);
	ck_assert_int_eq(mp_check(mp_open(&doc, bytes.data, bytes.len), &err), -1);
	ck_assert_str_eq(err.message, "a map has the key \"key-500\" twice");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("mp");
	TCase *tc = tcase_create("mp");

	tcase_add_loop_test(tc, test_row, 0, (int)(sizeof(rows) / sizeof(rows[0])));
	tcase_add_test(tc, test_pieces);
	tcase_add_test(tc, test_depth);
	tcase_add_test(tc, test_elements);
	tcase_add_test(tc, test_find);
	tcase_add_test(tc, test_many_keys);
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
