/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Words that the reports of `plan`, `test` and the cluster's status share. */

#include <jansson.h>

#include "common/base/util.h"

/* Formats an array of names as "a, b, c and 7 more". The caller frees the result. */
char *format_names(const json_t *names);
char *format_strings(const struct strlist *names);
/* Adds a node to the element {"reason": ..., "nodes": [...]} of an array, which it creates if necessary. Returns the element. */
json_t *group_by_reason(json_t *groups, const char *reason, const char *node);
