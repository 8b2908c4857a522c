/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* YAML documents as JSON text, in which each value stands on the line that it has in the YAML.
 * manifest.h has the rules. */

#include "common/base/err.h"
#include "common/base/util.h"

/* Of all parts of a document, also those that a mask removes: libyaml's work for each token grows
 * with the depth. */
#define YAML_MAX_DEPTH 256

struct yaml_text {
	const char *name; /* what errors call it */
	const char *text; /* UTF-8, never NULL */
	size_t len;
	unsigned first_line;
	size_t *spare_bytes; /* that anchors and aliases may still take; reduced by those here */
};

/* Appends a value for each document to *ret. A value or key that is refused does not end the
 * conversion, for a mask may remove it: yaml_json_check() finds those that are left. Returns 1 and
 * fills err if the spare bytes are used up. */
[[nodiscard]] int yaml_json(const struct yaml_text *in, struct buf *ret, struct err *err);
/* ERR_INVALID: a value that was refused is in the text. */
[[nodiscard]] int yaml_json_check(const char *name, const char *json, size_t len, struct err *err);
