/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Decides which revision of each unit is wanted, and which units the nodes of a configuration get: its
 * own, and then the Networks by their age.
 *
 * A name is served from one place. Of a Network and a ClusterConfig's network with the same name, the
 * one that has been rolled out stays, and the other has a conflict. A network that is to be removed
 * hands over to the other at once, with its last good revision.
 */

#include "operatord/world/world.h"

/* Sets w->has_new_specs and w->has_new_proofs. With either it frees all variants, and makes the lists of the world anew. */
void units_update(struct world *w);
/* The index of the unit among the slots of this variant, or SIZE_MAX. */
size_t unit_slot_in(const struct unit *u, const struct variant *v);
/* The same for a node; SIZE_MAX if its configuration lacks the unit. */
size_t unit_slot_of(const struct unit *u, const struct row *row);
bool variant_has_supply(const struct variant *v, const struct supply *supply);
