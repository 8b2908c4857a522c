/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The names of links that the inventory can show. */

#include "common/base/util.h"

/* Whether the name can be used in messages and attributes. The kernel accepts nearly any bytes in a
 * link's name (dev_valid_name(), net/core/dev.c). */
bool link_name_is_readable(const char *name);
/* Copies the names that can be used, up to a limit. */
void link_names_copy(struct strlist *to, const struct strlist *from);
/* Whether `copy` is what link_names_copy() makes of these. */
bool link_names_are_copy(const struct strlist *copy, const struct strlist *of);
