/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What netclaim enforces in a pod: its nftables tables (netnsd/tables/tables.h). They are a pure function of all rows of the pod
 * and of the pools, so nothing marks a table as outdated. It is due if its digest is not the one in force
 * (statd/upkeep/tables.h).
 *
 * What netclaim only gives a link, and the pod may change, is in claim_follow.h.
 */

#include "statd/plan/claim_filter.h"

/* The tables that concern one link, by their kind. Those of the whole pod are the same for each of its links. */
struct pod_description {
	struct pod_table tables[POD_TABLE_MAX];
	uint64_t digests
		[POD_TABLE_MAX]; /* of all that a table's rules depend on; 0: it is absent */
};
/* Sets of kinds. */
#define TABLE_BIT(kind) (1u << (kind))
#define TABLES_OF_LINK  (TABLE_BIT(POD_TABLE_ANSWERS) - 1)
#define ALL_TABLES      (TABLE_BIT(POD_TABLE_MAX) - 1)

/* The result borrows the filters of the pool and the row. With has_left, it is that of the pod without the row's link. */
void pod_describe(const struct pool_list *pools, const struct tables *tables,
	const struct alloc_row *row, bool has_left, struct pod_description *ret);
void pod_description_fini(struct pod_description *d);
#define cleanup_pod_description __attribute__((cleanup(pod_description_fini)))
/* Borrows the tables of these kinds, for a request. */
struct pod_tables pod_tables_of(const struct pod_description *d, unsigned kinds,
	struct pod_table room[static POD_TABLE_MAX]);

/* The link whose name the row's table of this kind has, or NULL. Returns out or a text of the row. */
const char *pod_table_link(
	const struct alloc_row *row, enum pod_table_kind kind, char out[static BOND_NAME_SIZE]);
/* The kinds of tables that have rules for the row's link, if they exist. */
unsigned tables_concerning(const struct alloc_row *row);

/* Takes a manager's report of the addresses whose UDP answers need rules into a row that has its sandbox. */
void row_take_answers(
	const struct tables *tables, struct alloc_row *row, const struct udp_answers *reported);
/* Whether the row's pod must stop forwarding IPv6 altogether. A plain link has no table, and no sysctl of its own for that. */
bool pod_stops_ipv6_forwarding(const struct tables *tables, const struct alloc_row *row);
