/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Attributes that the administrator sets: on a pool, or on the devices that a filter matches. */

#include "common/base/err.h"
#include "common/record/packed.h"

#define CONFIG_MAX_ATTRIBUTES 16 /* of one map: half of what a device has room for */
#define ATTRIBUTE_MAX_BYTES   64 /* of a text, in resource.k8s.io/v1 */

/* Checks a map from names to texts, whole numbers and booleans; NULL is fine. err begins with
 * "attributes". */
[[nodiscard]] int attributes_check(const struct packed *given, struct err *err);
/* Puts them into an object in the form of a ResourceSlice, over those of the same names. */
void attributes_put(json_t *to, const struct packed *given);
