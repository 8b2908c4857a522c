/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What a plain scalar of YAML is to kubectl, in terms of JSON. */

#include <jansson.h>

#include "common/base/err.h"

/* *ret is the caller's. ERR_INVALID for a number that JSON cannot hold, or that is octal and
 * looks decimal. */
[[nodiscard]] int yaml_scalar_parse(const char *text, json_t **ret, struct err *err);
