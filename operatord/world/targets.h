/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Chooses the variant of each node. For each unit the node's target is the wanted revision, unless the
 * node is set back (fallback.h) or the revision has a mistake.
 *
 * A mistake is blamed on one unit: on the changed network that it names, or else on the latest change
 * without which it is gone. The others are rolled out. If no change is to blame, as when a node's
 * labels select two networks that exclude each other, only such nodes go without the network.
 */

#include "operatord/world/world.h"

/* The owners must be determined. is_new: they, or the units, may have changed. */
void targets_update(struct world *w, bool is_new);
/* Whether a node with these labels would get a supply from this configuration. */
bool config_has_supplies(const struct config *c, const struct labels *labels);
/* Whether it gets a network, now or before a change. */
bool config_has_networks(const struct config *c, const struct labels *labels);
