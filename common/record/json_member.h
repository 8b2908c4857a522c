/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include <jansson.h>

/* A string member of an unchecked object; "" if it is missing or of another type. */
static inline const char *text_at(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text ? text : "";
}
