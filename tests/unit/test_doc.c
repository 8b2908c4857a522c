/* SPDX-License-Identifier: Apache-2.0 */
/* Manifests and documents: texts and the trees or the messages that they become. */
#include "common/kube/documents/manifest.h"
#include "tests/unit/one_object.h"

#include <check.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/util.h"
#include "tests/unit/unit.h"

/* --- what is read ------------------------------------------------------------------------------ */

static const struct good_row {
	const char *text, *json; /* json: sorted keys, compact */
} good_rows[] = {
	/* structure */
	{"a: 1\nb:\n  - x\n  - c: z\n", "{\"a\":1,\"b\":[\"x\",{\"c\":\"z\"}]}"},
	{"a: \"%TAG %TAG\"\n", "{\"a\":\"%TAG %TAG\"}"},
	{"---\na: b\n...\n", "{\"a\":\"b\"}"},
	{"%YAML 1.1\n---\na: b\n", "{\"a\":\"b\"}"},
	{"# comment\na: b # more\n", "{\"a\":\"b\"}"},
	{"a: [a, {b: c}]",
		"{\"a\":[\"a\",{\"b\":\"c\"}]}"},
	{"\xef\xbb\xbf"
	 "a: b\n",
		"{\"a\":\"b\"}"},
	{"a: |\n  x\n  y\n", "{\"a\":\"x\\ny\\n\"}"},
	{"a: >-\n  x\n  y\n", "{\"a\":\"x y\"}"},
	{"a:\r\n  b: c\r\n", "{\"a\":{\"b\":\"c\"}}"},
	{"\"\": x\n", "{\"\":\"x\"}"},
	{"\"<<\": x\n", "{\"<<\":\"x\"}"},
	{"1: x\ntrue: z\n", "{\"1\":\"x\",\"true\":\"z\"}"},
	{"a: \"\\u00e9\\n\"\n", "{\"a\":\"\xc3\xa9\\n\"}"},
	/* null */
	{"a:\nb: ~\nc: null\nd: NULL\n", "{\"a\":null,\"b\":null,\"c\":null,\"d\":null}"},
	{"a: \"\"\nb: 'null'\nc: \"~\"\n", "{\"a\":\"\",\"b\":\"null\",\"c\":\"~\"}"},
	/* booleans */
	{"a: true\nb: False\nc: TRUE\nd: tRue\n",
		"{\"a\":true,\"b\":false,\"c\":true,\"d\":\"tRue\"}"},
	{"a: 'yes'\nb: \"no\"\n\"on\": x\n", "{\"a\":\"yes\",\"b\":\"no\",\"on\":\"x\"}"},
	{"a: yesterday\nb: one\n", "{\"a\":\"yesterday\",\"b\":\"one\"}"},
	/* integers */
	{"a: [0, -0, 12, -12, +12]",
		"{\"a\":[0,0,12,-12,12]}"},
	{"a: [0x1f, 0xFF, 0o17]",
		"{\"a\":[31,255,15]}"},
	{"a: [9223372036854775807, -9223372036854775808]",
		"{\"a\":[9223372036854775807,-9223372036854775808]}"},
	{"a: ['12', \"0x1f\", '007']",
		"{\"a\":[\"12\",\"0x1f\",\"007\"]}"},
	{"a: [0x, 0xg, 0o8, 12a, -, +, 15b3, 0x15b3]",
		"{\"a\":[\"0x\",\"0xg\",\"0o8\",\"12a\",\"-\",\"+\",\"15b3\",5555]}"},
	/* floats */
	{"a: [1.5, -0.25, .5, 2., 1e3, 1.5E-1]",
		"{\"a\":[1.5,-0.25,0.5,2,1000,0.15]}"},
	{"a: [1.2.3, ., e3, 1e, 1e+, '1.5']",
		"{\"a\":[\"1.2.3\",\".\",\"e3\",\"1e\",\"1e+\",\"1.5\"]}"},
	/* texts that some schema takes for something else */
	{"a: [0000:03:00.1, 12:30:45, 02:00:00:00:00:01]",
		"{\"a\":[\"0000:03:00.1\",\"12:30:45\",\"02:00:00:00:00:01\"]}"},
	{"a: [2026-01-02, 192.0.2.1, v1.34, 10Gi]",
		"{\"a\":[\"2026-01-02\",\"192.0.2.1\",\"v1.34\",\"10Gi\"]}"},
	/* as kubectl has them */
	{"a: [yes, No, ON, off, y, N]\non: 1\n0x10: 2\n1.50: 3\n",
		"{\"1.50\":3,\"16\":2,\"a\":[true,false,true,false,true,false],\"true\":1}"},
	{"a: [007, 00, 1_000, 0b11, -0x1F, 08, 1400.0, _1]\n",
		"{\"a\":[7,0,1000,3,-31,8,1400,\"_1\"]}"},
	{"a: &x [1, {b: &y c}]\nd: *x\n*y : &x 2\ne: *x\n",
		"{\"a\":[1,{\"b\":\"c\"}],\"c\":2,\"d\":[1,{\"b\":\"c\"}],\"e\":2}"},
	{"a: &a {p: 1, q: 1}\nb: &b {q: 2, r: 2}\nc:\n  s: 3\n  <<: [*a, *b]\n  p: 3\n",
		"{\"a\":{\"p\":1,\"q\":1},\"b\":{\"q\":2,\"r\":2},\"c\":{\"p\":3,\"q\":1,\"r\":2,\"s\":3}}"},
	{"a:\n  <<: &m\n    p: 1\n  <<: {p: 2}\nb: *m\n",
		"{\"a\":{\"p\":2},\"b\":{\"p\":1}}"},
	{"a: [!!str 1, !!int '2', !mine 3, !!float 4, !mine [5]]\n",
		"{\"a\":[\"1\",2,\"3\",4,[5]]}"},
	{"---\n# off\n---\na: b\n---\n--- ~\n",
		"{\"a\":\"b\"}"},
	{"---\n\357\273\277a: b\n",
		"{\"a\":\"b\"}"},
	{"# f\374r\na: b\n",
		"{\"a\":\"b\"}"},
	{"# CR alone\ra: b\rc: d\r",
		"{\"a\":\"b\",\"c\":\"d\"}"},
	{"{a: 1, \"b\": [2,],}\n",
		"{\"a\":1,\"b\":[2]}"},
	{"---\n{\"a\": \"\\/\\ud83d\\ude00\"}\n",
		"{\"a\":\"/\360\237\230\200\"}"},
	{"kind: PodList\napiVersion: v1\nitems:\n- a: b\n",
		"{\"a\":\"b\",\"apiVersion\":\"v1\",\"kind\":\"Pod\"}"},
	/* JSON */
	{"{\"a\": [1, 2.5, true, null, \"x\"]}", "{\"a\":[1,2.5,true,null,\"x\"]}"},
	{" \r\n\t{\n\t\"a\":\t1\n}\n", "{\"a\":1}"},
	{"{\"a\": \"yes\", \"b\": \"007\"}", "{\"a\":\"yes\",\"b\":\"007\"}"},
};

START_TEST(good_text_is_read)
{
	const struct good_row *r = &good_rows[_i];
	struct err err = ERR_INIT;
	cleanup_free char *json = NULL;
	struct doc *doc = NULL;

	ck_assert_msg(
		manifest_parse_one("f", r->text, strlen(r->text), NULL, NULL, &doc, &err) == 0, "%s", err.message);
	json = json_dumps(doc_root(doc),
		JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
	ck_assert_str_eq(json, r->json);
	ck_assert_str_eq(doc_name(doc), "f");
	doc_free(doc);
}
END_TEST

/* --- what is refused ---------------------------------------------------------------------------- */

static const struct bad_row {
	const char *text, *message;
	size_t len; /* 0: to the NUL */
} bad_rows[] = {
	{"",
		"f: has no object", 0},
	{"# nothing\n---\nnull\n",
		"f: has no object", 0},
	{"a: 1\n---\nb: 2\n",
		"f:3: a second object starts here", 0},
	{"{\"a\": 1}\n{}",
		"f:2: a second object starts here", 0},
	{"- a\n",
		"f:1: is a list, not an object with apiVersion and kind", 0},
	{"\ntext\n",
		"f:2: is a single value, not an object with apiVersion and kind", 0},
	{"kind: A\nkind: B\n",
		"f:1: \"kind\" is there twice: put a line \"---\" between two objects", 0},
	{"a: 1\nb: 2\na: 3\n",
		"f:3:1: \"a\" is there twice", 0},
	{"a: 1\n\"a\": 3\n",
		"f:2:1: \"a\" is there twice", 0},
	{"x: *there\n",
		"f:1:4: no anchor &there ends before this alias; put a text that begins with * in quotes", 0},
	{"x: &x [*x]\n",
		"f:1:8: no anchor &x ends before this alias; put a text that begins with * in quotes", 0},
	{"x: !!int one\n",
		"f:1:4: \"one\" is not of the type that its tag names", 0},
	{"x: !!binary aaaa\n",
		"f:1:4: !!binary is not accepted here: write the text itself", 0},
	{"# x\r%TAG !a! x\n---\na: b\n",
		"f:1:5: %TAG directives are not accepted", 0},
	{"a:\n  <<: [1]\n",
		"f:2:3: \"<<\" needs a map, the alias of one that was defined before, or a list of these", 0},
	{"a:\n  b: 1\n  <<: {b: 2}\n",
		"f:3:3: kubectl would replace \"b\" above by the merged value: put \"<<\" before the other keys", 0},
	{"? [a]\n: b\n",
		"f:1:3: a key must be a text", 0},
	{"a: [? : b]",
		"f:1:8: a key is missing", 0},
	{"a: -010\n",
		"f:1:4: -010 is the octal number -8 to Kubernetes: write a number without leading zeros, and a text in quotes", 0},
	{"a:\n\t- b\n",
		"f:2:1: the line is indented with a tab: YAML needs spaces", 0},
	{"a: b\n\tc: d\n",
		"f:2:1: the line is indented with a tab: YAML needs spaces", 0},
	{"a: b\nc: x\377\n",
		"f:2: has a character that is not UTF-8: save the file as UTF-8", 0},
	{"{\"a\": \"\377\"}",
		"f:1: has a character that is not UTF-8: save the file as UTF-8", 0},
	{"---\n\n{\"a\": 1\n \"b\": 2}\n",
		"f:4:4: '}' expected near '\"b\"'", 0},
	{"\n\n{\"a\": 1, \"a\": 2}\n",
		"f:3:12: duplicate object key near '\"a\"'", 0},
	{"a: 9223372036854775808\n", "f:1:4: 9223372036854775808 does not fit in 64 bits", 0},
	{"a: 0xfffffffffffffffff\n", "f:1:4: 0xfffffffffffffffff does not fit in 64 bits", 0},
	{"a: 1e999\n", "f:1:4: 1e999 is too large a number", 0},
	{"a: .inf\n", "f:1:4: .inf is not a number in JSON", 0},
	{"a: -.Inf\n", "f:1:4: -.Inf is not a number in JSON", 0},
	{"a: .NaN\n", "f:1:4: .NaN is not a number in JSON", 0},
	{"a: \"x\\0y\"\n", "f:1:4: a NUL byte in a text", 0},
	{"a: b\nc: \"x\n",
		"f:3:1: found unexpected end of stream while scanning a quoted scalar", 0},
	{"a: [1\nb: 2\n",
		"f:2:2: did not find expected ',' or ']' while parsing a flow sequence", 0},
	{"a: b: c\n", "f:1:5: mapping values are not allowed in this context", 0},
	{"a: b\nc: \x01\n", "f:2:4: control characters are not allowed", 0},
	{"\xff\xfe\0\0a\0\0\0", "f:1: has a NUL byte: if it is a text file, save it as UTF-8", 8},
	{"a: \0b\n", "f:1: has a NUL byte: if it is a text file, save it as UTF-8", 6},
	{"{\"a\": \"\\u0000\"}",
		"f:1:14: \\u0000 is not allowed without JSON_ALLOW_NUL near '\"\\u0000\"'", 0},
	{"{\"a\": 9223372036854775808}", "f:1:25: too big integer near '9223372036854775808'",
		0},
};

static void assert_refused(const char *text, size_t len, const char *message)
{
	struct err err = ERR_INIT;
	struct doc *doc = NULL;

	ck_assert_int_eq(manifest_parse_one("f", text, len, NULL, NULL, &doc, &err), -1);
	ck_assert_str_eq(err.message, message);
	ck_assert_int_eq(err.kind, ERR_INVALID);
	ck_assert_ptr_null(doc);
}

START_TEST(bad_text_is_refused)
{
	const struct bad_row *r = &bad_rows[_i];

	assert_refused(r->text, r->len ? r->len : strlen(r->text), r->message);
}
END_TEST

static struct doc *parse(const char *text, size_t len)
{
	struct err err = ERR_INIT;
	struct doc *doc = NULL;

	ck_assert_msg(manifest_parse_one("f", text, len, NULL, NULL, &doc, &err) == 0, "%s", err.message);
	return doc;
}

/* depth times before, then depth times after */
static char *nest(const char *before, const char *after, unsigned depth)
{
	struct buf b = BUF_INIT;

	for (unsigned i = 0; i < depth; i++)
		buf_puts(&b, before);
	buf_puts(&b, "1");
	for (unsigned i = 0; i < depth; i++)
		buf_puts(&b, after);
	return buf_take(&b);
}

START_TEST(nothing_is_refused)
{
	assert_refused(NULL, 0, "f: has no object");
}
END_TEST

START_TEST(depth_is_bounded)
{
	cleanup_free char *yaml_ok = nest("{a: ", "}", DOC_MAX_DEPTH);
	cleanup_free char *yaml_bad = nest("{a: ", "}", DOC_MAX_DEPTH + 1);
	cleanup_free char *yaml_worse = nest("[", "]", 100000);
	cleanup_free char *json_ok = nest("{\"a\":", "}", DOC_MAX_DEPTH);
	cleanup_free char *json_bad = nest("{\"a\":", "}", DOC_MAX_DEPTH + 1);

	doc_free(parse(yaml_ok, strlen(yaml_ok)));
	doc_free(parse(json_ok, strlen(json_ok)));
	assert_refused(yaml_bad, strlen(yaml_bad), "f:1: nested deeper than 64");
	assert_refused(yaml_worse, strlen(yaml_worse), "f:1:257: nested deeper than 256");
	assert_refused(json_bad, strlen(json_bad), "f:1: nested deeper than 64");
}
END_TEST

START_TEST(size_is_bounded)
{
	cleanup_free char *text = xasprintf("a: '%*s'", (int)DOC_MAX_BYTES, "");

	assert_refused(text, strlen(text), "f:1: the object is longer than the limit of 4 MiB");
}
END_TEST

/* Also if each document stays below the limit. */
START_TEST(aliases_are_bounded)
{
	cleanup_manifest struct manifest m = {};
	cleanup_buf struct buf text = BUF_INIT;
	struct err err = ERR_INIT;

	for (int document = 0; document < (_i ? 1000 : 1); document++) {
		buf_puts(&text, "---\nk0: &k0 [x, x]\n");
		for (int i = 1; i < (_i ? 12 : 60); i++)
			buf_printf(&text, "k%d: &k%d [*k%d, *k%d]\n", i, i, i - 1, i - 1);
	}
	ck_assert_int_eq(manifest_parse("f", text.data, text.len, &m, &err), -1);
	ck_assert_ptr_nonnull(strstr(err.message, "the file grows by more than the limit"));
}
END_TEST

START_TEST(objects_are_bounded)
{
	cleanup_manifest struct manifest full = {}, over = {};
	cleanup_buf struct buf text = BUF_INIT;
	struct err err = ERR_INIT;

	for (int i = 0; i < MANIFEST_MAX_OBJECTS; i++)
		buf_puts(&text, "{\"a\":1}");
	ck_assert_int_eq(manifest_parse("f", text.data, text.len, &full, &err), 0);
	ck_assert_uint_eq(full.n_objects, MANIFEST_MAX_OBJECTS);
	buf_puts(&text, "{}");
	ck_assert_int_eq(manifest_parse("f", text.data, text.len, &over, &err), -1);
	ck_assert_str_eq(err.message, "f: has more than the limit of 100000 objects");
}
END_TEST

START_TEST(utf16_is_read)
{
	static const char *const texts[] = {
		"\xff\xfe" "a\0:\0 \0\xe9\0\x3d\xd8\0\xde",
		"\xfe\xff\0a\0:\0 \0\xe9\xd8\x3d\xde\0",
	};

	for (size_t skipped = 0; skipped <= 2; skipped += 2) { /* the byte order mark */
		struct doc *doc = parse(texts[_i] + skipped, 14 - skipped);

		ck_assert_str_eq(json_string_value(json_object_get(doc_root(doc), "a")), "\xc3\xa9\xf0\x9f\x98\x80");
		doc_free(doc);
	}
}
END_TEST

/* --- lines --------------------------------------------------------------------------------------- */

START_TEST(nodes_have_lines)
{
	static const char text[] = "spec:\n"
				   "  driver: x\n"
				   "\n"
				   "  pools:\n"
				   "  - name: one\n"
				   "    count: 3\n"
				   "  - {name: two,\n"
				   "     on_line: eight}\n"
				   "  enabled: true\n";
	struct doc *doc = parse(text, sizeof(text) - 1);
	json_t *spec = json_object_get(doc_root(doc), "spec"), *other = json_string("x");
	json_t *pools = json_object_get(spec, "pools");
	json_t *one = json_array_get(pools, 0), *two = json_array_get(pools, 1);

	ck_assert_uint_eq(doc_line(doc, doc_root(doc)), 1);
	ck_assert_uint_eq(doc_line(doc, spec), 2);
	ck_assert_uint_eq(doc_line(doc, json_object_get(spec, "driver")), 2);
	ck_assert_uint_eq(doc_line(doc, pools), 5);
	ck_assert_uint_eq(doc_line(doc, one), 5);
	ck_assert_uint_eq(doc_line(doc, json_object_get(one, "count")), 6);
	ck_assert_uint_eq(doc_line(doc, two), 7);
	ck_assert_uint_eq(doc_line(doc, json_object_get(two, "on_line")), 8);
	ck_assert_uint_eq(doc_line(doc, json_object_get(spec, "enabled")), 0);
	ck_assert_uint_eq(doc_line(doc, other), 0);
	json_decref(other);
	doc_free(doc);
}
END_TEST

START_TEST(json_nodes_have_lines)
{
	static const char text[] = "{\"a\": [true,\n {\"b\": 1,\n\"c\\u0064\": {}}],\n\"e\": \"x\"}";
	struct doc *doc = parse(text, sizeof(text) - 1);
	json_t *list = json_object_get(doc_root(doc), "a"), *item = json_array_get(list, 1);

	ck_assert_uint_eq(doc_line(doc, doc_root(doc)), 1);
	ck_assert_uint_eq(doc_line(doc, json_array_get(list, 0)), 0);
	ck_assert_uint_eq(doc_line(doc, item), 2);
	ck_assert_uint_eq(doc_line(doc, json_object_get(item, "cd")), 3);
	ck_assert_uint_eq(doc_line(doc, json_object_get(doc_root(doc), "e")), 4);
	doc_free(doc);
}
END_TEST

/* --- files --------------------------------------------------------------------------------------- */

static char dir[] = "/tmp/test_doc.XXXXXX";
static char *path;

static void make_dir(void)
{
	memcpy(dir + sizeof(dir) - 7, "XXXXXX", 6);
	ck_assert_ptr_nonnull(mkdtemp(dir));
	path = xasprintf("%s/doc.yaml", dir);
}

static void remove_dir(void)
{
	(void)unlink(path);
	ck_assert_int_eq(rmdir(dir), 0);
	free(path);
}

static void write_file(const char *text, size_t len)
{
	cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	ck_assert_int_ge(fd, 0);
	ck_assert_int_eq(write(fd, text, len), (ssize_t)len);
}

static void assert_read_refused(enum err_kind kind, const char *message)
{
	cleanup_free char *expected = xasprintf("%s%s", path, message);
	cleanup_manifest struct manifest m = {};
	struct err err = ERR_INIT;

	ck_assert(manifest_read(path, &m, &err) < 0 || manifest_check(&m, &err) < 0);
	ck_assert_str_eq(err.message, expected);
	ck_assert_int_eq(err.kind, kind);
}

static void assert_read(const char *kind)
{
	cleanup_manifest struct manifest m = {};
	struct err err = ERR_INIT;

	ck_assert_msg(manifest_read(path, &m, &err) == 0, "%s", err.message);
	ck_assert_uint_eq(m.n_objects, 1);
	ck_assert_str_eq(m.objects[0].kind, kind);
}

START_TEST(file_is_read)
{
	write_file("kind: b\n", 8);
	assert_read("b");
	write_file("a: b: c\n", 8);
	assert_read_refused(
		ERR_INVALID, ":1:5: mapping values are not allowed in this context");
	write_file("", 0);
	assert_read_refused(ERR_INVALID, ": has no object");
}
END_TEST

START_TEST(missing_file_is_told)
{
	assert_read_refused(ERR_NOT_FOUND, ": No such file or directory");
}
END_TEST

/* Nor does opening it wait for somebody to write. */
START_TEST(fifo_is_refused)
{
	ck_assert_int_eq(mkfifo(path, 0600), 0);
	assert_read_refused(ERR_INVALID, ": is not a regular file");
}
END_TEST

START_TEST(long_file_is_refused)
{
	cleanup_free char *text = xcalloc(DOC_MAX_BYTES + 2, 1);

	memset(text, ' ', DOC_MAX_BYTES + 2);
	memcpy(text, "kind: b", 7);
	write_file(text, DOC_MAX_BYTES);
	assert_read("b");
	write_file(text, DOC_MAX_BYTES + 1);
	assert_read_refused(ERR_INVALID, ": is longer than the limit of 4 MiB");
}
END_TEST

/* --- several objects ---------------------------------------------------------------------------- */

static const struct parts_row {
	const char *text;
	const char *objects; /* line, path and kind of each, then the mistakes */
} parts_rows[] = {
	{"# only this\n---\nkind: A\n--- # the second\nkind: B\n---\n\n# nothing\n---", "3:A 5:B "},
	{"a: |\n  ---\n  x\n---x: y\n", "1: "},
	{"%YAML 1.1\r\n---\r\nkind: A\r\n--- {kind: B}", "3:A 4:B "},
	{"{\"kind\":\n\"A\"}{\"kind\":\"B\"}\n---\nkind: C\n\xef\xbb\xbf---\nkind: D\n", "1:A 2:B 4:C 6:D "},
	{"kind: List\nitems:\n- kind: A\n- kind: List\n  items: [{kind: B}]\n", "3:items[0].A 5:items[1].items[0].B "},
	{"a: [\n---\nkind: A\nb: 010\n",
		"3:A f:2:1: did not find expected node content while parsing a flow node"},
	{"a: &a 1\n---\n<<: *a\n",
		"1: f:3:1: \"<<\" needs a map, the alias of one that was defined before, or a list of these"},
	{"---", ""},
};

START_TEST(text_has_parts)
{
	const struct parts_row *row = &parts_rows[_i];
	cleanup_manifest struct manifest m = {};
	cleanup_buf struct buf found = BUF_INIT;
	struct err err = ERR_INIT;

	ck_assert_int_eq(manifest_parse("f", row->text, strlen(row->text), &m, &err), 0);
	buf_puts(&found, "");
	for (size_t i = 0; i < m.n_objects; i++)
		buf_printf(&found, "%u:%s%s ", m.objects[i].line, m.objects[i].path, m.objects[i].kind);
	for (size_t i = 0; i < m.mistakes.n; i++)
		buf_puts(&found, m.mistakes.v[i]);
	ck_assert_str_eq(found.data, row->objects);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("doc");
	TCase *texts = tcase_create("texts"), *files = tcase_create("files");

	tcase_add_loop_test(texts, good_text_is_read, 0, (int)ARRAY_SIZE(good_rows));
	tcase_add_loop_test(texts, bad_text_is_refused, 0, (int)ARRAY_SIZE(bad_rows));
	tcase_add_loop_test(texts, text_has_parts, 0, (int)ARRAY_SIZE(parts_rows));
	tcase_add_test(texts, nothing_is_refused);
	tcase_add_test(texts, depth_is_bounded);
	tcase_add_test(texts, size_is_bounded);
	tcase_add_loop_test(texts, aliases_are_bounded, 0, 2);
	tcase_add_test(texts, objects_are_bounded);
	tcase_add_loop_test(texts, utf16_is_read, 0, 2);
	tcase_add_test(texts, nodes_have_lines);
	tcase_add_test(texts, json_nodes_have_lines);
	suite_add_tcase(suite, texts);
	tcase_add_checked_fixture(files, make_dir, remove_dir);
	tcase_add_test(files, file_is_read);
	tcase_add_test(files, missing_file_is_told);
	tcase_add_test(files, fifo_is_refused);
	tcase_add_test(files, long_file_is_refused);
	suite_add_tcase(suite, files);
	return unit_run(suite);
}
