/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include <jansson.h>
#include <stdint.h>
#include <string.h>

#include "common/base/util.h"

/* A string member of an unchecked object; "" if it is missing or of another type. */
static inline const char *text_at(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text ? text : "";
}

/* A copy of that text, which the caller frees; NULL instead of "". */
static inline char *copy_of_text_at(const json_t *object, const char *name)
{
	return *text_at(object, name) ? xstrdup(text_at(object, name)) : NULL;
}

/* Shares a member with another object, unless it is missing or null. */
static inline void json_copy_member(json_t *to, const json_t *from, const char *name)
{
	json_t *value = json_object_get(from, name);

	if (value && !json_is_null(value))
		(void)json_object_set(to, name, value);
}

/* jansson's loops, with variables that they declare themselves: an outer `for` runs once, and only holds
 * a variable. A value of another type, or NULL, has no elements. */
#define JSON_FOR_EACH_AT(index, element, array)                                                \
	for (size_t index = 0, element##_once = 1; element##_once; element##_once = 0)         \
		for (const json_t *element; (element = json_array_get(array, index)); index++)
#define JSON_FOR_EACH(element, array) JSON_FOR_EACH_AT (element##_at, element, array)
#define JSON_FOR_EACH_MEMBER(key, value, object)                                               \
	for (const char *key = ""; key; key = NULL)                                            \
		for (const json_t *value = json_null(); value; value = NULL)                   \
			json_object_foreach ((json_t *)(uintptr_t)(object), key, value)

/* A new reference to a value that its new owner does not change. */
static inline json_t *json_shared(const json_t *value)
{
	return json_incref((json_t *)(uintptr_t)value);
}

/* The first object of a list that has this text in this member, or NULL. */
static inline const json_t *json_find_by(
	const json_t *list, const char *member, const char *text)
{
	JSON_FOR_EACH (element, list)
		if (strcmp(text_at(element, member), text) == 0)
			return element;
	return NULL;
}

/* A member two levels down, or NULL. */
static inline json_t *json_at(const json_t *object, const char *outer, const char *inner)
{
	return json_object_get(json_object_get(object, outer), inner);
}

/* A new array with these strings. */
static inline json_t *json_of_strings(const struct strlist *strings)
{
	json_t *list = json_array();

	for (size_t i = 0; i < strings->n; i++)
		(void)json_array_append_new(list, json_string(strings->v[i]));
	return list;
}

static inline bool json_has_element(const json_t *list, const json_t *wanted)
{
	JSON_FOR_EACH (element, list)
		if (json_equal(element, wanted))
			return true;
	return false;
}

static inline bool json_has_text(const json_t *list, const char *text)
{
	JSON_FOR_EACH (element, list)
		if (str_equal(json_string_value(element), text))
			return true;
	return false;
}

/* Borrows a member. If it is missing, make() creates it first: json_array or json_object. */
static inline json_t *json_get_or_add(json_t *object, const char *name, json_t *(*make)(void))
{
	if (!json_object_get(object, name))
		(void)json_object_set_new(object, name, make());
	return json_object_get(object, name);
}
