/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Whether a claimed link reaches an address of the node that is in one of the link's subnets. */

#include "common/manager/node_net.h"

/* The kernel passes no frames between a child and its parent. */
struct link_parent {
	int ifindex;
	struct ip_set reached; /* its addresses to which the child has a path nevertheless */
};

enum node_reach {
	REACH_NONE,
	/* Probably. The node may be behind a bridge, or a switch that sends no frame back. */
	REACH_LIKELY,
	/* The node has this address for a second network, which the claim is there to use. */
	REACH_DIRECT,
};

/* parent is NULL unless the link is a child. */
enum node_reach node_reach_of(
	struct nl *host, const struct link_parent *parent, const struct own_address *address);
