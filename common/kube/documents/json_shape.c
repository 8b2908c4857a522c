/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The values stay text, because jansson refuses some that Go accepts, such as large numbers, and
 * keeps only one of several members with the same name. No table refers to itself, so the tables
 * limit the depth of the recursion.
 */
#include "common/kube/documents/json_shape.h"

#include <jansson.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"

static const char *const kind_names[] = {
	[SHAPE_TEXT] = "a text",
	[SHAPE_BOOL] = "true or false",
	[SHAPE_INTEGER] = "a whole number",
	[SHAPE_OBJECT] = "an object",
	[SHAPE_LIST] = "a list",
	[SHAPE_MAP] = "an object",
};

int shape_parse(const char *text, struct json_text *ret, struct err *err)
{
	struct json_text left = {text, strlen(text)};
	json_error_t why;
	json_auto_t *tree = NULL;

	if (json_text_value(&left, ret) == 0 && json_text_is_blank(left))
		return 0;
	/* jansson finds the place of the mistake */
	tree = json_loads(text, JSON_DECODE_ANY, &why);
	if (!tree)
		return err_set(err, ERR_INVALID, "at line %d, column %d: %s", why.line,
			why.column, why.text);
	return err_set(err, ERR_INVALID, "at line 1, column 1: unexpected text");
}

/* --- members ---------------------------------------------------------------------------------- */

char *shape_text(struct json_text value)
{
	json_auto_t *decoded = NULL;

	if (!json_text_is(value, '"'))
		return xstrdup("");
	decoded = json_loadb(value.at, value.len, JSON_DECODE_ANY, NULL);
	/* A text with a NUL or half a surrogate pair keeps its escapes. */
	return decoded ? xstrdup(json_string_value(decoded))
		       : xmemdup0(value.at + 1, value.len - 2);
}

static bool key_matches(struct json_text key, const char *name)
{
	cleanup_free char *text = shape_text(key);

	return strcasecmp(text, name) == 0;
}

struct json_text shape_get(struct json_text object, const char *name)
{
	struct json_text_walk walk = json_text_walk(object);
	struct json_text key, value, found = {};

	while (json_text_next(&walk, &key, &value))
		if (key_matches(key, name))
			found = value;
	return found;
}

char *shape_get_text(struct json_text object, const char *name)
{
	struct json_text_walk walk = json_text_walk(object);
	struct json_text key, value, found = {};

	while (json_text_next(&walk, &key, &value))
		if (json_text_is(value, '"') && key_matches(key, name))
			found = value;
	return found.len > 2 ? shape_text(found) : NULL;
}

/* --- types ------------------------------------------------------------------------------------ */

static bool is_integer(struct json_text value)
{
	cleanup_free char *text = xmemdup0(value.at, value.len);
	int64_t number;

	return parse_i64(text, INT64_MIN, INT64_MAX, &number) == 0;
}

static bool is_of_kind(struct json_text value, enum shape_kind kind)
{
	switch (kind) {
	case SHAPE_TEXT: return json_text_is(value, '"');
	case SHAPE_BOOL: return json_text_is(value, 't') || json_text_is(value, 'f');
	case SHAPE_INTEGER: return is_integer(value);
	case SHAPE_LIST: return json_text_is(value, '[');
	case SHAPE_OBJECT:
	case SHAPE_MAP: break;
	}
	return json_text_is(value, '{');
}

static const struct shape *shape_of_member(const struct shape *container, const char *name)
{
	if (container->kind != SHAPE_OBJECT)
		return container->inner;
	for (const struct shape *member = container->inner; member->name; member++)
		if (strcasecmp(member->name, name) == 0)
			return member;
	return NULL;
}

[[nodiscard]] static int check_value(
	struct json_text value, const struct shape *shape, const char *path, struct err *err)
{
	struct json_text_walk walk;
	struct json_text key = {}, item;

	if (json_text_is(value, 'n'))
		return 0;
	if (!is_of_kind(value, shape->kind))
		return err_set(err, ERR_INVALID, "%s is not %s", path, kind_names[shape->kind]);
	if (!shape->inner)
		return 0;
	walk = json_text_walk(value);
	for (size_t i = 0; json_text_next(&walk, &key, &item); i++) {
		cleanup_free char *name = walk.is_object ? shape_text(key) : xstrdup("");
		cleanup_free char *item_path =
			walk.is_object ? xasprintf("%s%s%.64s", path, *path ? "." : "", name)
				       : xasprintf("%s[%zu]", path, i);
		const struct shape *item_shape = shape_of_member(shape, name);

		if (item_shape && check_value(item, item_shape, item_path, err) < 0)
			return -1;
	}
	return 0;
}

int shape_check(struct json_text object, const struct shape *members, struct err *err)
{
	return check_value(
		object, &(struct shape){.kind = SHAPE_OBJECT, .inner = members}, "", err);
}
