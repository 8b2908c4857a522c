/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Hashes what a division reads of one node. As long as the hash stays the same, another division
 * would change nothing. Most reports are of that kind: a pod has started or ended, and the node's
 * part has room.
 */

#include "operatord/world/world.h"

/* A hash. It takes time for this node alone, and needs a finished division. */
uint64_t division_facts_of(const struct world *w, const struct row *row);
