/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Compares JSON values without storing them. */

#include <jansson.h>
#include <stdint.h>

/* Compact JSON with sorted keys, which the caller frees. NULL gives "{}". */
char *json_canonical(const json_t *value);
/* The hash of that text, valid in this process only. It is 0 for NULL, and for nothing else. */
uint64_t json_hash(const json_t *value);
/* The same for the result of json_canonical(). */
uint64_t json_hash_of_text(const char *text);
/* Whether two objects differ only in their values. NULL equals only NULL. */
bool json_has_same_keys(const json_t *a, const json_t *b);
