/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The direct peers of an address are those to which a socket without an address sends from that address. Their
 * answers are right without help, so netnsd/tables/answer_table.c does not record them. Any other peer only costs an entry,
 * so a peer is left out if there is doubt.
 */

#include "common/manager/routing/cluster_plan.h"

/* Fills to->direct for all addresses of this family in the pod, also those of other links. The plan must be complete. */
void direct_peers_add(const struct pod_routing *pod, const struct claimed_link *links,
	size_t n_links, const struct cluster_plan *plan, struct udp_answers *to);
