/* SPDX-License-Identifier: Apache-2.0 */
/*
 * YAML comes as libyaml's events, which are written as JSON by recursion. An anchor keeps a copy of
 * its node's JSON on one line, and an alias writes that again.
 *
 * A value that is refused is written as a string that begins with a NUL and goes on with its place
 * and the reason. No value that is accepted has a NUL, so what is left of them after a mask is
 * found by searching for that beginning.
 */
#include "common/kube/documents/yaml_json.h"

#include <assert.h>
#include <errno.h>
#include <jansson.h>
#include <string.h>
#include <yaml.h>

#include "common/kube/documents/json_text.h"
#include "common/kube/documents/yaml_scalar.h"

#define REFUSED_START "\"\\u0000\\u0000"
#define TAG_PREFIX    "tag:yaml.org,2002:"

struct yaml {
	const struct yaml_text *in;
	yaml_parser_t parser;
	struct buf *json;
	size_t line;     /* of in->text where json ends, from 0 */
	json_t *anchors; /* name -> JSON text */
	bool is_exhausted;
};

static void cleanup_event_p(yaml_event_t *event)
{
	yaml_event_delete(event);
}
#define cleanup_event __attribute__((cleanup(cleanup_event_p)))

/* --- errors ------------------------------------------------------------------------------- */

[[nodiscard]] static int wrap_at(const struct yaml *y, const yaml_mark_t *mark, struct err *err)
{
	return err_wrap(err, "%zu:%zu", y->in->first_line + mark->line, mark->column + 1);
}

/* The message begins with line and column. */
[[nodiscard]] static int refuse_at(const struct yaml *y, const yaml_mark_t *mark, struct err *err,
	const char *fmt, ...) __attribute__((format(printf, 4, 5), cold));

static int refuse_at(
	const struct yaml *y, const yaml_mark_t *mark, struct err *err, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)err_vset(err, ERR_INVALID, fmt, ap);
	va_end(ap);
	return wrap_at(y, mark, err);
}

[[nodiscard]] static int name_file(const char *name, const char *refusal, struct err *err)
{
	struct err named;

	(void)err_set(&named, ERR_INVALID, "%s:%s", name, refusal);
	str_sanitize(named.message);
	*err = named;
	return -1;
}

/* libyaml's reader, which finds what is no text at all, reports an offset only. */
static yaml_mark_t mark_of_offset(const struct yaml *y, size_t offset)
{
	yaml_mark_t mark = {};

	for (size_t i = 0; i < MIN(offset, y->in->len); i++) {
		mark.column++;
		if (y->in->text[i] == '\n') {
			mark.line++;
			mark.column = 0;
		}
	}
	return mark;
}

/* Lines count from 0. */
static const char *line_start(const struct yaml *y, size_t line)
{
	const char *at = y->in->text, *end = at + y->in->len;

	for (; at < end && line > 0; at++)
		line -= *at == '\n';
	return at;
}

static bool is_indented_by_tab(const struct yaml *y, size_t line)
{
	const char *at = line_start(y, line), *end = line_start(y, line + 1);

	while (at < end && (*at == ' ' || *at == '-'))
		at++;
	return at < end && *at == '\t';
}

/* As text that was copied from a web page has them. Often only the next line is in error. */
static bool has_no_break_space(const struct yaml *y, size_t line)
{
	const char *at = line_start(y, line - (line > 0));

	return memmem(at, (size_t)(line_start(y, line + 1) - at), "\xc2\xa0", 2);
}

[[nodiscard]] static int refuse_syntax(const struct yaml *y, struct err *err)
{
	const yaml_parser_t *p = &y->parser;
	yaml_mark_t mark = p->problem_mark;
	const char *problem = p->problem ? p->problem : "no YAML";

	if (p->error == YAML_READER_ERROR)
		mark = mark_of_offset(y, p->problem_offset);
	else if (p->error == YAML_SCANNER_ERROR && is_indented_by_tab(y, mark.line))
		return refuse_at(y, &mark, err, "the line is indented with a tab: YAML needs spaces");
	else if (has_no_break_space(y, mark.line))
		return refuse_at(y, &mark, err, "%s: replace the no-break space (U+00A0) in this line or the one before by a space", problem);
	if (p->context)
		return refuse_at(y, &mark, err, "%s %s", problem, p->context);
	return refuse_at(y, &mark, err, "%s", problem);
}

[[nodiscard]] static int next_event(struct yaml *y, yaml_event_t *ret, struct err *err)
{
	if (yaml_parser_parse(&y->parser, ret))
		return 0;
	*ret = (yaml_event_t){};
	return refuse_syntax(y, err);
}

/* Accounts for bytes that the text does not have itself. */
[[nodiscard]] static int spend(struct yaml *y, const yaml_mark_t *mark, size_t bytes, struct err *err)
{
	if (bytes <= *y->in->spare_bytes) {
		*y->in->spare_bytes -= bytes;
		return 0;
	}
	y->is_exhausted = true;
	return refuse_at(y, mark, err,
		"with its anchors, aliases and refused values the file grows by more than the limit, its own size and 4 MiB");
}

/* --- writing ------------------------------------------------------------------------------ */

static int append(const char *text, size_t len, void *to)
{
	buf_put(to, text, len);
	return 0;
}

/* Takes value. */
static void put_value(struct buf *to, json_t *value)
{
	assert(value); /* libyaml lets through valid UTF-8 only */
	(void)json_dump_callback(value, append, to, JSON_ENCODE_ANY | JSON_COMPACT);
	json_decref(value);
}

static void put_line_breaks(struct yaml *y, size_t line)
{
	for (; y->line < line; y->line++)
		buf_puts(y->json, "\n");
}

/* What was written from this offset on, without its line breaks. The caller's. */
static char *on_one_line(const struct yaml *y, size_t from)
{
	char *text = xcalloc(y->json->len - from + 1, 1), *to = text;

	for (; from < y->json->len; from++)
		if (y->json->data[from] != '\n')
			*to++ = y->json->data[from];
	return text;
}

/* In the place of a value that is refused for what err says. */
[[nodiscard]] static int put_refused(struct yaml *y, const yaml_mark_t *mark, struct err *err)
{
	cleanup_buf struct buf why = BUF_INIT;

	str_sanitize(err->message); /* a character may have been cut in two */
	put_value(&why, json_string(err->message));
	buf_printf(y->json, "%s%s", REFUSED_START, why.data + 1);
	return spend(y, mark, why.len, err);
}

static bool is_refused(struct json_text value)
{
	return value.len >= strlen(REFUSED_START) &&
	       memcmp(value.at, REFUSED_START, strlen(REFUSED_START)) == 0;
}

int yaml_json_check(const char *name, const char *json, size_t len, struct err *err)
{
	const char *at = memmem(json, len, REFUSED_START, strlen(REFUSED_START));
	json_auto_t *text = at ? json_loadb(at, len - (size_t)(at - json),
				    JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DISABLE_EOF_CHECK, NULL)
			  : NULL;

	if (!text)
		return 0;
	(void)name_file(name, json_string_value(text) + 2, err);
	return -1;
}

/* --- anchors ------------------------------------------------------------------------------ */

static const char *anchor_of(const yaml_event_t *e)
{
	if (e->type == YAML_SCALAR_EVENT)
		return (const char *)e->data.scalar.anchor;
	if (e->type == YAML_SEQUENCE_START_EVENT)
		return (const char *)e->data.sequence_start.anchor;
	return e->type == YAML_MAPPING_START_EVENT ? (const char *)e->data.mapping_start.anchor : NULL;
}

/* The node was written from this offset on. */
[[nodiscard]] static int keep_anchor(struct yaml *y, const yaml_event_t *e, size_t from, struct err *err)
{
	cleanup_free char *text = NULL;

	if (!anchor_of(e))
		return 0;
	if (spend(y, &e->start_mark, y->json->len - from, err) < 0)
		return -1;
	text = on_one_line(y, from);
	(void)json_object_set_new(y->anchors, anchor_of(e), json_string(text));
	return 0;
}

[[nodiscard]] static int put_alias(struct yaml *y, const yaml_event_t *e, struct err *err)
{
	const char *name = (const char *)e->data.alias.anchor;
	const json_t *text = json_object_get(y->anchors, name);

	if (!text) {
		(void)refuse_at(y, &e->start_mark, err,
			"no anchor &%.64s ends before this alias; put a text that begins with * in quotes", name);
		return put_refused(y, &e->start_mark, err);
	}
	if (spend(y, &e->start_mark, json_string_length(text), err) < 0)
		return -1;
	buf_puts(y->json, json_string_value(text));
	return 0;
}

/* --- scalars ------------------------------------------------------------------------------ */

static const char *scalar_text(const yaml_event_t *e)
{
	return (const char *)e->data.scalar.value;
}

static bool has_tag(const yaml_event_t *e, const char *name)
{
	const char *tag = (const char *)e->data.scalar.tag;

	return tag && str_has_prefix(tag, TAG_PREFIX) && strcmp(tag + strlen(TAG_PREFIX), name) == 0;
}

static bool is_plain(const yaml_event_t *e)
{
	return e->data.scalar.style == YAML_PLAIN_SCALAR_STYLE && !e->data.scalar.tag;
}

/* With any other tag a scalar is a text. */
static bool has_type_tag(const yaml_event_t *e)
{
	return has_tag(e, "int") || has_tag(e, "float") || has_tag(e, "bool") || has_tag(e, "null");
}

static bool fits_tag(const yaml_event_t *e, const json_t *value)
{
	if (has_tag(e, "int"))
		return json_is_integer(value);
	if (has_tag(e, "float"))
		return json_is_number(value);
	return has_tag(e, "bool") ? json_is_boolean(value) : json_is_null(value);
}

[[nodiscard]] static int parse_scalar(const yaml_event_t *e, json_t **ret, struct err *err)
{
	if (memchr(scalar_text(e), '\0', e->data.scalar.length))
		return err_set(err, ERR_INVALID, "a NUL byte in a text");
	if (has_tag(e, "binary"))
		return err_set(err, ERR_INVALID, "!!binary is not accepted here: write the text itself");
	if (!is_plain(e) && !has_type_tag(e)) {
		*ret = json_string(scalar_text(e));
		return 0;
	}
	if (yaml_scalar_parse(scalar_text(e), ret, err) < 0)
		return -1;
	if (is_plain(e) || fits_tag(e, *ret))
		return 0;
	json_decref(*ret);
	return err_set(err, ERR_INVALID, "\"%.64s\" is not of the type that its tag names", scalar_text(e));
}

[[nodiscard]] static int put_scalar(struct yaml *y, const yaml_event_t *e, struct err *err)
{
	json_t *value = NULL;

	if (parse_scalar(e, &value, err) < 0) {
		(void)wrap_at(y, &e->start_mark, err);
		return put_refused(y, &e->start_mark, err);
	}
	put_value(y->json, value);
	return 0;
}

/* --- sequences ---------------------------------------------------------------------------- */

[[nodiscard]] static int put_node(struct yaml *y, const yaml_event_t *e, unsigned depth, struct err *err);

[[nodiscard]] static int put_next_node(struct yaml *y, unsigned depth, struct err *err)
{
	cleanup_event yaml_event_t e = {};

	return next_event(y, &e, err) < 0 ? -1 : put_node(y, &e, depth, err);
}

[[nodiscard]] static int put_sequence(struct yaml *y, unsigned depth, struct err *err)
{
	const char *separator = "[";

	for (;; separator = ",") {
		cleanup_event yaml_event_t e = {};

		if (next_event(y, &e, err) < 0)
			return -1;
		if (e.type == YAML_SEQUENCE_END_EVENT)
			break;
		buf_puts(y->json, separator);
		if (put_node(y, &e, depth, err) < 0)
			return -1;
	}
	buf_puts(y->json, *separator == '[' ? "[]" : "]");
	return 0;
}

/* --- mappings ----------------------------------------------------------------------------- */

struct mapping {
	json_t *keys;          /* that were written, as JSON text, to null */
	struct strlist merges; /* for each key "<<" a list of objects, as JSON text */
};

static bool has_key(const struct mapping *m, struct json_text key)
{
	return json_object_getn(m->keys, key.at, key.len);
}

static void put_key(struct yaml *y, struct mapping *m, struct json_text key)
{
	buf_puts(y->json, json_object_size(m->keys) > 0 ? "," : "");
	buf_put(y->json, key.at, key.len);
	buf_puts(y->json, ":");
	(void)json_object_setn_new(m->keys, key.at, key.len, json_null());
}

/* Converts a node to JSON on one line, the caller's, instead of writing it. NULL: it failed. */
static char *take_node(struct yaml *y, const yaml_event_t *e, unsigned depth, struct err *err)
{
	size_t from, line;
	char *text;

	put_line_breaks(y, e->start_mark.line);
	from = y->json->len;
	line = y->line;
	if (put_node(y, e, depth, err) < 0)
		return NULL;
	text = on_one_line(y, from);
	y->json->len = from;
	y->line = line;
	return text;
}

static struct json_text text_of(const char *text)
{
	return (struct json_text){text, strlen(text)};
}

/* kubectl lets a merge replace the keys before it, and YAML's specification does not. */
[[nodiscard]] static int refuse_replaced(struct yaml *y, struct mapping *m, const yaml_mark_t *mark,
	struct json_text object, struct err *err)
{
	struct json_text_walk walk = json_text_walk(object);
	struct json_text key, value;

	while (json_text_next(&walk, &key, &value) > 0) {
		if (!has_key(m, key))
			continue;
		put_key(y, m, key);
		(void)refuse_at(y, mark, err,
			"kubectl would replace %.*s above by the merged value: put \"<<\" before the other keys",
			(int)MIN(key.len, 64u), key.at);
		if (put_refused(y, mark, err) < 0)
			return -1;
	}
	return 0;
}

/* A mistake here is not deferred: a mask would remove it with the key "<<". */
[[nodiscard]] static int read_merge(
	struct yaml *y, struct mapping *m, const yaml_mark_t *mark, unsigned depth, struct err *err)
{
	cleanup_event yaml_event_t e = {};
	cleanup_free char *value = NULL, *list = NULL;
	struct json_text_walk walk;
	struct json_text key, object;

	if (next_event(y, &e, err) < 0 || !(value = take_node(y, &e, depth, err)))
		return -1;
	list = xasprintf(*value == '[' ? "%s" : "[%s]", value);
	walk = json_text_walk(text_of(list));
	while (json_text_next(&walk, &key, &object) > 0) {
		if (!json_text_is(object, '{'))
			return refuse_at(y, mark, err,
				"\"<<\" needs a map, the alias of one that was defined before, or a list of these");
		if (refuse_replaced(y, m, mark, object, err) < 0)
			return -1;
	}
	strlist_add(&m->merges, list);
	return 0;
}

static void put_missing(struct yaml *y, struct mapping *m, struct json_text object)
{
	struct json_text_walk walk = json_text_walk(object);
	struct json_text key, value;

	while (json_text_next(&walk, &key, &value) > 0) {
		if (has_key(m, key) && !is_refused(value))
			continue;
		put_key(y, m, key);
		buf_put(y->json, value.at, value.len);
	}
}

/* The last "<<" has precedence, and in its list the first map. */
static void put_merged(struct yaml *y, struct mapping *m)
{
	for (size_t i = m->merges.n; i-- > 0;) {
		struct json_text_walk walk = json_text_walk(text_of(m->merges.v[i]));
		struct json_text key, object;

		while (json_text_next(&walk, &key, &object) > 0)
			put_missing(y, m, object);
	}
}

/* A key as JSON text, the caller's; NULL: it failed. A number or a boolean becomes a text. */
static char *take_key(struct yaml *y, const yaml_event_t *e, unsigned depth, struct err *err)
{
	cleanup_free char *key = take_node(y, e, depth, err);
	struct buf literal = BUF_INIT;

	if (!key)
		return NULL;
	if (*key == '{' || *key == '[' || *key == 'n') {
		(void)refuse_at(y, &e->start_mark, err,
			*key == 'n' ? "a key is missing" : "a key must be a text");
		return NULL;
	}
	if (e->type == YAML_SCALAR_EVENT && (is_refused(text_of(key)) || (*key != '"' && strchr(key, '.')))) {
		put_value(&literal, json_stringn(scalar_text(e), e->data.scalar.length));
		return buf_take(&literal);
	}
	return *key == '"' ? take_ptr(key) : xasprintf("\"%s\"", key);
}

static bool is_merge_key(const yaml_event_t *e)
{
	return e->type == YAML_SCALAR_EVENT && strcmp(scalar_text(e), "<<") == 0 &&
	       (is_plain(e) || has_tag(e, "merge"));
}

/* 1: there was one; 0: it is the mapping's end. A key that is refused is written once more, with the
 * reason as its value. */
[[nodiscard]] static int put_member(struct yaml *y, struct mapping *m, unsigned depth, struct err *err)
{
	cleanup_event yaml_event_t e = {};
	cleanup_free char *key = NULL;
	bool is_twice;

	if (next_event(y, &e, err) < 0)
		return -1;
	if (e.type == YAML_MAPPING_END_EVENT)
		return 0;
	if (is_merge_key(&e))
		return read_merge(y, m, &e.start_mark, depth, err) < 0 ? -1 : 1;
	key = take_key(y, &e, depth, err);
	if (!key)
		return -1;
	is_twice = has_key(m, text_of(key));
	put_key(y, m, text_of(key));
	if (put_next_node(y, depth, err) < 0)
		return -1;
	if (!is_twice)
		return 1;
	put_key(y, m, text_of(key));
	(void)refuse_at(y, &e.start_mark, err, "%.256s is there twice", key);
	return put_refused(y, &e.start_mark, err) < 0 ? -1 : 1;
}

[[nodiscard]] static int put_mapping(struct yaml *y, unsigned depth, struct err *err)
{
	struct mapping m = {.keys = json_object()};
	int r;

	buf_puts(y->json, "{");
	do
		r = put_member(y, &m, depth, err);
	while (r > 0);
	put_merged(y, &m);
	buf_puts(y->json, "}");
	json_decref(m.keys);
	strlist_fini(&m.merges);
	return r;
}

/* --- documents ---------------------------------------------------------------------------- */

/* depth: how many collections it stands in. */
static int put_node(struct yaml *y, const yaml_event_t *e, unsigned depth, struct err *err)
{
	size_t from;
	int r;

	put_line_breaks(y, e->start_mark.line);
	from = y->json->len;
	if (e->type == YAML_ALIAS_EVENT)
		r = put_alias(y, e, err);
	else if (e->type == YAML_SCALAR_EVENT)
		r = put_scalar(y, e, err);
	else if (depth == YAML_MAX_DEPTH)
		r = refuse_at(y, &e->start_mark, err, "nested deeper than %d", YAML_MAX_DEPTH);
	else if (e->type == YAML_SEQUENCE_START_EVENT)
		r = put_sequence(y, depth + 1, err);
	else
		r = put_mapping(y, depth + 1, err);
	return r < 0 ? -1 : keep_anchor(y, e, from, err);
}

[[nodiscard]] static int put_documents(struct yaml *y, struct err *err)
{
	for (;;) {
		cleanup_event yaml_event_t e = {};

		if (next_event(y, &e, err) < 0)
			return -1;
		if (e.type == YAML_STREAM_END_EVENT)
			return 0;
		if (e.type != YAML_DOCUMENT_START_EVENT)
			continue;
		(void)json_object_clear(y->anchors);
		if (put_next_node(y, 0, err) < 0)
			return -1;
		buf_puts(y->json, " ");
	}
}

/* libyaml compares each with all before it, which takes hours for a document full of them, and
 * kubectl does not take them. A line may end in any of YAML 1.1's breaks, some of which
 * are not ASCII. */
[[nodiscard]] static int refuse_tag_directives(const struct yaml *y, struct err *err)
{
	static const char directive[] = "%TAG";
	const char *end = y->in->text + y->in->len, *at = y->in->text;

	while ((at = memmem(at, (size_t)(end - at), directive, sizeof(directive) - 1))) {
		unsigned char before = at == y->in->text ? '\n' : (unsigned char)at[-1];

		if (before == '\n' || before == '\r' || before >= 0x80) {
			yaml_mark_t mark = mark_of_offset(y, (size_t)(at - y->in->text));

			return refuse_at(y, &mark, err, "%%TAG directives are not accepted");
		}
		at += sizeof(directive) - 1;
	}
	return 0;
}

int yaml_json(const struct yaml_text *in, struct buf *ret, struct err *err)
{
	struct yaml y = {.in = in, .json = ret};
	int r;

	if (!yaml_parser_initialize(&y.parser))
		return err_errno(err, ENOMEM, "%s", in->name);
	y.anchors = json_object();
	yaml_parser_set_encoding(&y.parser, YAML_UTF8_ENCODING);
	yaml_parser_set_input_string(&y.parser, (const unsigned char *)in->text, in->len);
	r = refuse_tag_directives(&y, err) < 0 ? -1 : put_documents(&y, err);
	yaml_parser_delete(&y.parser);
	json_decref(y.anchors);
	if (r == 0)
		return 0;
	(void)name_file(in->name, err->message, err);
	return y.is_exhausted ? 1 : -1;
}
