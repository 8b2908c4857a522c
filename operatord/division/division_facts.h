/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Hashes what a division reads of one node. As long as the hashes stay the same, another division
 * would change nothing. Most reports are of that kind: a pod has started or ended, and the node's
 * part has room.
 */

#include "operatord/world/world.h"

/* Takes time for this node alone, and needs a finished division. */
struct division_facts division_facts_of(const struct world *w, const struct row *row);
