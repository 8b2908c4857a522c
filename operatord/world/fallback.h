/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * While the rollout of a unit is stopped, some nodes are set back to its last good revision. They get their
 * addresses from the division like any others, so a fallback brings back no former part. Nor does it bring
 * back a looser filter or limit: it keeps the protections of the wanted revision (protections.h).
 *
 * `at` is the index of the unit's cell.
 */

#include "operatord/world/world.h"

/* What the node gets if it is set back. */
struct choice fallback_choice(const struct world *w, const struct row *row, size_t at);
/* Whether it should be. fallback_choice() must have been called for it. */
bool fallback_takes(const struct row *row, size_t at);
/* Whether the NodeConfig has the last good revision, without any kept protection. */
bool cell_has_good(const struct row *row, size_t at);
/* Whether it has the fallback. */
bool cell_has_fallback(const struct row *row, size_t at);
/* Whether the wanted revision gives this network other next hops on the node than the last good one. network is as for next_hops_differ(). */
bool change_moves_next_hops(const struct row *row, size_t at, const char *network);
/* How many pods the node reports as cut off in such networks. */
size_t count_blamed_pods(const struct row *row, size_t at);
