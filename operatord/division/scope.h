/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The scope of a division: the supplies that it divides, and their addresses. Outside the scope
 * each draft equals the ledger, no node lacks addresses and no pod waits, so a division would
 * change nothing there.
 *
 * Supplies that share an address are divided together, and so are the two families of a pool.
 */

#include "operatord/world/world.h"

/* Appends the addresses in which the node's draft differs from the ledger. scope_close() sorts them. */
void scope_add_draft(struct ip_set *scope, const struct row *row);
/* Sets is_due in the supplies of which the node may need more or fewer addresses. */
void scope_mark_needs(const struct row *row);
/* Extends the scope and is_due until a supply is due if, and only if, its ranges are in the scope. */
void scope_close(struct ip_set *scope, const struct world *w);
