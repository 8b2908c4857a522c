/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The links that an inventory needs, from one listing: those of the functions, and those on top of others. */

#include "common/manager/node/node_use.h"

struct link_table {
	struct link_list links; /* sorted by name */
	struct uppers uppers;
};

/* Reads the links with these names, as far as they exist, and unless there are no names the uppers. Names may be in any
 * order and occur twice; "" is ignored. After a failure *ret is empty. */
[[nodiscard]] int link_table_read(
	struct nl *nl, const char *const *names, size_t n_names, struct link_table *ret, struct err *err);
/* Borrowed; NULL: no such link. */
const struct link_info *link_table_find(const struct link_table *table, const char *name);
void link_table_fini(struct link_table *table);
#define cleanup_link_table __attribute__((cleanup(link_table_fini)))
