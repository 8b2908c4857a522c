/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Bonds of a claim. Its devices that have the parameter `bond` and the same podIfName are the members of
 * one bond, in the order of the allocation. The row of the first member has all parameters of the bond, so
 * addresses have one owner. The others have only those of their own links (config_of_member()).
 */

#include "statd/claims/claim.h"

/* Whether two devices of one claim are in the same bond. Either may be NULL. */
bool bond_is_same(const struct device_config *a, const struct device_config *b);

/* Refuses two members that describe their bond differently. other_name: the device that has other. */
[[nodiscard]] int bond_check_pair(const struct device_config *config,
	const struct device_config *other, const char *other_name, struct err *err);
/* Fills err for a bond with one member. Returns -1. */
[[nodiscard]] int bond_refuse_single(const struct device_config *config, struct err *err);

/* A bond is prepared as a whole. Adds the prepared members of a bond to plan->stale if one of them is
 * missing, or if the parameters of an item that is to be set up make it another one. */
void plan_drop_changed_bonds(struct plan *plan);
/* The last step of a plan: checks the members of each new bond together, and gives each its parameters. */
[[nodiscard]] int plan_settle_bonds(
	struct plan *plan, const struct tables *tables, struct err *err);

/* Iterates over the rows of the bond that this row is a member of; at: the last one, or NULL. */
const struct table_row *bond_next_row(const struct tables *tables,
	const struct alloc_row *member, const struct table_row *at);
#define FOR_EACH_BOND_ROW(row, tables, member)                                                 \
	ALLOC_ROWS_(row, bond_next_row(tables, member, NULL),                                  \
		bond_next_row(tables, member, row##_at))
/* The first member of the row's bond, which has its interface and addresses; else the row itself. */
const struct alloc_row *bond_first_row(
	const struct tables *tables, const struct alloc_row *row);
