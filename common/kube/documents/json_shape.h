/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Reads JSON by the rules of Go's decoder, which Multus uses for annotations and plugin
 * configurations: the names of members match without regard to case, null fits every type,
 * unknown members are ignored, and a known member of the wrong type is an error.
 */

#include "common/base/err.h"
#include "common/kube/documents/json_text.h"

enum shape_kind {
	SHAPE_TEXT,
	SHAPE_BOOL,
	SHAPE_INTEGER, /* 64 bits, without fraction or exponent */
	SHAPE_OBJECT,  /* inner is the table of its known members; NULL: there are none */
	SHAPE_LIST,    /* inner is the shape of each element */
	SHAPE_MAP,     /* an object; inner is the shape of each member */
};

/* The type of a value. A table of members ends with a row that has no name. */
struct shape {
	const char *name;
	enum shape_kind kind;
	const struct shape *inner;
};

/* Checks that text is one JSON value. ERR_INVALID has the line and column of the mistake. */
[[nodiscard]] int shape_parse(const char *text, struct json_text *ret, struct err *err);
/* Checks the types of an object's members. ERR_INVALID has the path of the first wrong one. */
[[nodiscard]] int shape_check(
	struct json_text object, const struct shape *members, struct err *err);

/* Returns the last member with this name; its length is 0 if there is none. */
struct json_text shape_get(struct json_text object, const char *name);
/* Decodes the last member with this name that is a text. The caller owns the result; NULL if
 * there is none, or if it is empty. */
char *shape_get_text(struct json_text object, const char *name);
/* Decodes a text; any other value gives "". The caller owns the result. */
char *shape_text(struct json_text value);
