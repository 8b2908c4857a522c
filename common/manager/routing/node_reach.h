/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Whether a claimed link reaches an address of the node that is in one of the link's subnets. */

#include "common/manager/node/node_net.h"
#include "common/netdev/links/nl_neighbor.h"

enum node_reach {
	REACH_NONE,
	/* Probably. The node may be behind a bridge, or a switch that sends no frame back. */
	REACH_LIKELY,
	/* The node has this address for a second network, which the claim is there to use. */
	REACH_DIRECT,
};

/* link is in a pod. The kernel passes no frames between a child and its parent, so a child reaches
 * its parent's addresses only by the neighbors of hostAccess, which have LINK_PROTO. */
enum node_reach node_reach_of(struct nl *host, const struct link_info *link,
	const struct neighbor_list *neighbors, const struct own_address *address);

/* The subnet in which the node has its pods. pod is the address of one of them. */
struct ip_prefix node_pod_subnet(struct nl *host, const struct ip_prefix *pod);
