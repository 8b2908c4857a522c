/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A pod is no router, unless its parameters turn forwarding on. Sysctls enforce most of that (statd/addresses/link_sysctls.c).
 * The fence is the rest: a table that netnsd sets together with that for answers (netnsd/tables/fence_table.c).
 */

#include "statd/tables/schema.h"

/* For a row in a sandbox: whether it has another fence than its parameters need. */
bool fence_is_outdated(const struct alloc_row *row);
/* Gives the row that fence, and makes the table due. A link that is in use and has had none also gets its sysctls. */
void fence_follow(struct alloc_row *row, bool is_in_use);
/* enum fence; FENCE_NONE also for a row that has none yet. */
enum fence fence_of(const struct alloc_row *row);
/* Adds the row's link to the lists of a request. */
void fence_add_link(const struct alloc_row *row, struct udp_answers *to);
/* Whether the row's pod must stop forwarding IPv6 altogether. A plain link has no table, and no sysctl of its own for that. */
bool fence_stops_ipv6(const struct tables *tables, const struct alloc_row *row);
