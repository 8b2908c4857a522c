/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Divides the ranges of address pools among the nodes; a function of the world and the time alone.
 *
 *	         the node needs addresses          it is not to have them any more
 *	 free ─────────────────────────────▶ part ────────────────────────────────▶ retired
 *	  ▲                                   ▲                                        │
 *	  │                                   └──────── the same node needs some ──────┤
 *	  └── the node runs a NodeConfig without them, and reports that no pod has them ┤
 *	  └── the node is declared off, and its NodeConfig is deleted ─────────────────┤
 *	  └── the node is deleted, and its time has passed ────────────────────────────┘
 *
 * All address pools and networks are in one address space, unless they name another. So a part survives
 * the change of a pool's name and a node's move to another ClusterConfig.
 */

#include "operatord/world/world.h"

/* Sets the draft of each row, whether the ledger is due, and the results of each supply. The
 * owners must be determined. hold_s: how long a deleted node keeps addresses that pods may still have.
 * Returns the time at which the result may change without an event, on the wall clock like now_s;
 * INT64_MAX: never. */
int64_t division_decide(struct world *w, int64_t hold_s, int64_t now_s);
/* Whether division_decide() would change nothing. Takes time only for the nodes that events have touched. */
bool division_is_current(struct world *w, int64_t now_s);
