/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file is cut at its lines "---", as kubectl does (k8s.io/apimachinery, util/yaml), so that each
 * part can be JSON or YAML and a mistake in one leaves the others readable. The parts are written as
 * one JSON text in which every value keeps its line. The objects are places in that text.
 */
#include "common/kube/documents/manifest.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/text_file.h"
#include "common/kube/documents/json_text.h"
#include "common/kube/documents/yaml_json.h"

#define MAX_LIST_DEPTH 8 /* of lists in lists: each level walks the text again */

struct reading {
	struct manifest *m;
	size_t spare_bytes; /* for anchors and aliases */
	size_t capacity;    /* of m->objects */
	struct json_text_lines lines;
	bool is_over; /* a limit was exceeded: err says which */
	struct err *err;
};

static bool has_room(struct reading *r)
{
	if (!r->is_over && r->m->n_objects + r->m->mistakes.n == MANIFEST_MAX_OBJECTS) {
		(void)err_set(r->err, ERR_INVALID, "%s: has more than the limit of %d objects",
			r->m->name, MANIFEST_MAX_OBJECTS);
		r->is_over = true;
	}
	return !r->is_over;
}

static void add_mistake(struct reading *r, const struct err *mistake)
{
	if (has_room(r))
		strlist_add(&r->m->mistakes, mistake->message);
}

/* --- from documents to JSON --------------------------------------------------------------- */

static size_t line_length(const char *line)
{
	const size_t n = strcspn(line, "\n");

	return n + (line[n] == '\n');
}

/* Files that were concatenated can each have one. */
static const char *skip_bom(const char *line)
{
	return str_has_prefix(line, TEXT_BOM) ? line + strlen(TEXT_BOM) : line;
}

/* A line that begins so is a marker even inside a text. */
static bool is_marker(const char *line)
{
	line = skip_bom(line);
	return str_has_prefix(line, "---") && strchr(" \t\r\n", line[3]);
}

/* Whether the line has something that belongs to a document. */
static bool has_content(const char *line)
{
	const char *at = skip_bom(line) + (is_marker(line) ? 3 : 0);

	if (*skip_bom(line) == '%')
		return false;
	at += strspn(at, " \t");
	if (*at == '#')
		at += strcspn(at, "\r\n");
	return *at && at[strspn(at, "\r")] && at[strspn(at, "\r")] != '\n';
}

/* Whether the text consists of JSON values; *text is cut to the first that is none. */
static bool is_json_stream(struct json_text *text)
{
	struct json_text value;

	while (!json_text_is_blank(*text))
		if (json_text_value(text, &value) < 0)
			return false;
	return true;
}

static bool looks_like_json(const char *text)
{
	text += strspn(text, " \t\r\n");
	return *text == '{' && text[1 + strspn(text + 1, " \t\r\n")] == '"';
}

/* A part that is neither JSON nor YAML was meant as JSON: that message helps more. */
static void explain_json(const struct yaml_text *part, struct json_text rest, struct err *err)
{
	struct json_text_lines lines = {part->text, part->first_line};
	json_error_t why;
	json_auto_t *tree = json_loadb(rest.at, rest.len, JSON_DISABLE_EOF_CHECK, &why);

	if (!tree)
		(void)err_set(err, ERR_INVALID, "%s:%d:%d: %s", part->name,
			(int)json_text_line(&lines, rest.at) + why.line - 1, why.column,
			why.text);
}

static void convert_part(struct reading *r, const struct yaml_text *part)
{
	struct json_text rest = {part->text, part->len};
	const bool is_like_json = looks_like_json(part->text);
	struct buf *json = &r->m->json;
	const size_t before = json->len;
	struct err err;
	int outcome;

	if (is_like_json && is_json_stream(&rest)) {
		buf_put(json, part->text, part->len);
		return;
	}
	outcome = yaml_json(part, json, &err);
	if (outcome == 0)
		return;
	json->len = before;
	if (outcome > 0) {
		*r->err = err;
		r->is_over = true;
	} else if (is_like_json) {
		explain_json(part, rest, &err);
	}
	add_mistake(r, &err);
}

static void convert(struct reading *r, const char *text)
{
	struct buf *json = &r->m->json;
	unsigned line = 1, json_line = 1;
	size_t counted = 0; /* bytes of json whose lines are in json_line */

	while (*text && !r->is_over) {
		struct yaml_text part = {r->m->name, .spare_bytes = &r->spare_bytes};

		/* Lines before the content are left out, so that it may begin with a BOM. */
		for (; *text && !has_content(text); line++)
			text += line_length(text);
		if (!*text)
			break;
		part.text = skip_bom(text);
		part.first_line = line;
		do {
			text += line_length(text);
			line++;
		} while (*text && !is_marker(text));
		part.len = (size_t)(text - part.text);
		for (; counted < json->len; counted++)
			json_line += json->data[counted] == '\n';
		for (unsigned i = json_line; i < part.first_line; i++)
			buf_puts(json, "\n");
		convert_part(r, &part);
	}
}

/* --- from JSON to objects ----------------------------------------------------------------- */

/* The members that say what an object is. */
struct header {
	struct json_text kind, api_version, items;
};

[[nodiscard]] static int read_header(
	struct json_text object, struct header *ret, struct err *err)
{
	const struct {
		const char *name;
		struct json_text *value;
	} members[] = {{"kind", &ret->kind}, {"apiVersion", &ret->api_version},
		{"items", &ret->items}};
	struct json_text_walk walk;
	struct json_text key, value;

	if (!json_text_is(object, '{'))
		return err_set(err, ERR_INVALID,
			"is %s, not an object with apiVersion and kind",
			json_text_is(object, '[') ? "a list" : "a single value");
	walk = json_text_walk(object);
	while (json_text_next(&walk, &key, &value) > 0)
		for (size_t i = 0; i < ARRAY_SIZE(members); i++) {
			if (!json_text_equal(key, members[i].name))
				continue;
			if (members[i].value->at)
				return err_set(err, ERR_INVALID,
					"\"%s\" is there twice: put a line \"---\" between two objects",
					members[i].name);
			*members[i].value = value;
		}
	return 0;
}

/* The caller's; "" for what is not a text. */
static char *text_of(struct json_text value)
{
	json_auto_t *tree = json_text_is(value, '"')
				    ? json_loadb(value.at, value.len, JSON_DECODE_ANY, NULL)
				    : NULL;
	char *text = xasprintf("%.253s", tree ? json_string_value(tree) : "");

	str_sanitize(text);
	return text;
}

static void object_fini(struct manifest_object *object)
{
	free(object->kind);
	free(object->api_version);
	free(object->path);
}

/* In a list of the API an item has no kind: "PodList" has it. */
static void inherit_kind(struct manifest_object *item, const struct manifest_object *list)
{
	const size_t len = strlen(list->kind), suffix = strlen("List");

	if (*item->kind || len <= suffix || strcmp(list->kind + len - suffix, "List") != 0)
		return;
	free(item->kind);
	item->kind = xmemdup0(list->kind, len - suffix);
	if (!*item->api_version)
		str_replace(&item->api_version, list->api_version);
}

static void add_value(struct reading *r, struct json_text value,
	const struct manifest_object *list, size_t index, unsigned depth);

static void add_items(struct reading *r, const struct manifest_object *list,
	struct json_text items, unsigned depth)
{
	struct json_text_walk walk = json_text_walk(items);
	struct json_text key, item;

	for (size_t i = 0; !r->is_over && json_text_next(&walk, &key, &item) > 0; i++)
		add_value(r, item, list, i, depth + 1);
}

/* list: of which the value is the item at this index, or NULL. */
static void add_value(struct reading *r, struct json_text value,
	const struct manifest_object *list, size_t index, unsigned depth)
{
	struct manifest *m = r->m;
	struct manifest_object object = {
		.line = json_text_line(&r->lines, value.at),
		.offset = (size_t)(value.at - m->json.data),
		.len = value.len,
	};
	struct header header = {};
	struct err err;

	if (json_text_is(value, 'n')) /* null */
		return;
	if (depth > MAX_LIST_DEPTH)
		(void)err_set(
			&err, ERR_INVALID, "lists are nested deeper than %d", MAX_LIST_DEPTH);
	if (depth > MAX_LIST_DEPTH || read_header(value, &header, &err) < 0) {
		(void)err_wrap(&err, "%s:%u", m->name, object.line);
		add_mistake(r, &err);
		return;
	}
	object.kind = text_of(header.kind);
	object.api_version = text_of(header.api_version);
	object.path = list ? xasprintf("%sitems[%zu].", list->path, index) : xstrdup("");
	if (list)
		inherit_kind(&object, list);
	if (json_text_is(header.items, '[')) {
		add_items(r, &object, header.items, depth);
	} else if (has_room(r)) {
		m->objects =
			array_grown(m->objects, m->n_objects, &r->capacity, sizeof(object));
		m->objects[m->n_objects++] = object;
		return;
	}
	object_fini(&object);
}

/* --- files -------------------------------------------------------------------------------- */

[[nodiscard]] static int parse(struct manifest *m, struct buf *text, struct err *err)
{
	const int replaced = text_to_utf8(m->name, text, err);
	struct reading r = {
		.m = m, .spare_bytes = text->len + MANIFEST_ALIAS_BYTES, .err = err};
	struct json_text rest, value;

	if (replaced < 0)
		return -1;
	m->was_repaired = replaced;
	convert(&r, text->len ? text->data : "");
	buf_fini(text);
	rest = (struct json_text){m->json.data, m->json.len};
	r.lines = (struct json_text_lines){rest.at, 1};
	while (!r.is_over && json_text_value(&rest, &value) == 0)
		add_value(&r, value, NULL, 0, 0);
	return r.is_over ? -1 : 0;
}

int manifest_parse(
	const char *name, const char *text, size_t len, struct manifest *ret, struct err *err)
{
	cleanup_buf struct buf copy = BUF_INIT;

	*ret = (struct manifest){.name = xstrdup(name)};
	buf_put(&copy, len ? text : "", len);
	return parse(ret, &copy, err);
}

[[nodiscard]] static int read_fd(int fd, size_t max_bytes, struct manifest *m, struct err *err)
{
	cleanup_buf struct buf text = BUF_INIT;

	return text_read(fd, m->name, max_bytes, &text, err) < 0 ? -1 : parse(m, &text, err);
}

/* Without O_NONBLOCK opening a FIFO would wait for its writer. */
int manifest_read(const char *path, struct manifest *ret, struct err *err)
{
	cleanup_close int fd = -1;
	struct stat st;

	*ret = (struct manifest){.name = xstrdup(path)};
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	if (fd < 0 || fstat(fd, &st) < 0)
		return err_errno(err, errno, "%s", path);
	if (!S_ISREG(st.st_mode))
		return err_set(err, ERR_INVALID, "%s: is not a regular file", path);
	return read_fd(fd, DOC_MAX_BYTES, ret, err);
}

int manifest_read_input(const char *path, struct manifest *ret, struct err *err)
{
	const bool is_stdin = strcmp(path, "-") == 0;
	cleanup_close int fd = -1;

	*ret = (struct manifest){.name = xstrdup(is_stdin ? "standard input" : path)};
	fd = is_stdin ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
		      : open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	if (fd < 0)
		return err_errno(err, errno, "%s", ret->name);
	return read_fd(fd, MANIFEST_MAX_BYTES, ret, err);
}

int manifest_read_framed(const char *name, struct manifest *ret, struct err *err)
{
	cleanup_buf struct buf text = BUF_INIT;
	char line[32] = "";
	int64_t size;

	*ret = (struct manifest){.name = xstrdup(name)};
	if (fgets(line, sizeof(line), stdin))
		line[strcspn(line, "\n")] = '\0';
	if (parse_i64(line, 0, INT64_MAX, &size) < 0)
		return err_set(err, ERR_INVALID,
			"%s: standard input lacks the line with this file's size", name);
	if (size > MANIFEST_MAX_FRAMED_BYTES)
		return err_set(err, ERR_INVALID,
			"%s: is larger than 1 MiB: split it, or run statctl on your own machine",
			name);
	buf_reserve(&text, (size_t)size + 1);
	text.len = fread(text.data, 1, (size_t)size, stdin);
	text.data[text.len] = '\0';
	if (text.len < (size_t)size)
		return err_set(err, ERR_INVALID,
			"%s: standard input ends before the end of this file", name);
	return parse(ret, &text, err);
}

void manifest_fini(struct manifest *m)
{
	for (size_t i = 0; i < m->n_objects; i++)
		object_fini(&m->objects[i]);
	free(m->objects);
	strlist_fini(&m->mistakes);
	buf_fini(&m->json);
	free(m->name);
	*m = (struct manifest){};
}

/* --- objects ------------------------------------------------------------------------------ */

int manifest_check(const struct manifest *m, struct err *err)
{
	if (m->mistakes.n > 0)
		return err_set(err, ERR_INVALID, "%s", m->mistakes.v[0]);
	return m->n_objects > 0 ? 0 : err_set(err, ERR_INVALID, "%s: has no object", m->name);
}

static void complete(json_t *root, const char *name, const char *value)
{
	if (*value && !json_object_get(root, name))
		(void)json_object_set_new(root, name, json_string(value));
}

int manifest_open(const struct manifest *m, const struct manifest_object *object,
	const struct json_mask *mask, const char *owner, struct doc **ret, struct err *err)
{
	const struct doc_text text = {m->name, m->json.data + object->offset, object->len,
		object->line - 1, m->was_repaired};

	if (doc_parse(&text, mask, owner, ret, err) < 0)
		return -1;
	if (*object->path) {
		complete(doc_root(*ret), "apiVersion", object->api_version);
		complete(doc_root(*ret), "kind", object->kind);
	}
	return 0;
}

static bool is_one_of(const char *kind, const char *const *kinds)
{
	while (*kinds && strcmp(*kinds, kind) != 0)
		kinds++;
	return *kinds;
}

const struct manifest_object *manifest_find(
	const struct manifest *m, const char *const *kinds, struct err *err)
{
	const struct manifest_object *found = NULL;

	if (manifest_check(m, err) < 0)
		return NULL;
	for (const struct manifest_object *o = m->objects; o < m->objects + m->n_objects; o++) {
		if (m->n_objects > 1 && !is_one_of(o->kind, kinds))
			continue;
		if (found) {
			(void)err_set(err, ERR_INVALID,
				"%s:%u: a %s follows the %s of line %u, and only one can be used: give each its own file",
				m->name, o->line, o->kind, found->kind, found->line);
			return NULL;
		}
		found = o;
	}
	if (!found)
		(void)err_set(err, ERR_INVALID,
			"%s: none of its %zu objects has the kind %s%s%s", m->name,
			m->n_objects, kinds[0], kinds[1] ? " or " : "",
			kinds[1] ? kinds[1] : "");
	return found;
}
