/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Decides what is written to the ledger next; no input or output. The ledger must be usable. */

#include "operatord/world/world.h"

/* The head with as many drafts as fit, and without the nodes that we have folded into pages. The caller
 * frees it. NULL if no draft fits, unless is_forced. */
char *ledger_plan_head(const struct world *w, bool is_forced);
/* Whether the head should be written although no draft differs from it. */
bool ledger_head_needs_tidying(const struct world *w);

/* Writes up to `most` pages that should be folded to ret, the most urgent first. Returns how many. */
size_t ledger_plan_folds(const struct world *w, size_t most, unsigned *ret);
/* The text of a page with the present holdings. The caller frees it. */
char *ledger_plan_page(const struct world *w, unsigned page);
