/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A podIfName with %d gets its number at the prepare. If a fixed name of another claim, or a link of a CNI
 * plugin, turns out to have that name, the attach gives it a higher number.
 */

#include "statd/claims/claim.h"

/* Gives the items up to `last` the lowest numbers from 1 that no other device of the pod has. Earlier items are
 * numbered again, because the last one may have a fixed name. The members of a bond get one number. */
void plan_number_names(const struct tables *tables, struct plan *plan, struct plan_item *last);

/* Whether the row's name is numbered, and no sandbox has its link. */
bool row_can_renumber(const struct alloc_row *row);
/* Whether another claim of the row's pod has the same name. */
bool row_name_is_contested(const struct tables *tables, const struct alloc_row *row);
/* The name with the next higher number that no row of its pod has, which the caller frees; NULL: there is none. */
char *row_next_name(const struct tables *tables, const struct alloc_row *row);
