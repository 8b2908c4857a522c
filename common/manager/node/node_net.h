/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What the node knows of its networks: its addresses, their subnets, and its next hops.
 *
 * It is read when a claim with addresses first needs it. From then on the kernel reports changes,
 * which are read at the next use, so the view is never out of date when it is used. The manager
 * wakes only for the node's addresses and default routes, on which running pods depend.
 */

#include "common/netdev/netlink/nl.h"
#include "common/record/ip_set.h"

/* One address of one link. */
struct own_address {
	struct ip ip;
	struct ip_span subnet; /* of a /32 or /128: that of a route without a gateway, if any */
	int ifindex;
	unsigned length;   /* of the subnet's prefix */
	bool is_on_uplink; /* its link has a default route, of either family */
};

/* The gateway of a default route. */
struct node_router {
	struct ip_prefix address;
	int ifindex;
	uint64_t rank; /* the lowest is preferred */
};

struct node_net {
	int reports_fd;
	int wake_fd; /* readable after a change of an address or a default route */
	bool is_watched, is_current;
	struct {
		struct own_address *v;
		size_t n, max;
	} own; /* sorted by address */
	struct {
		struct node_router *v;
		size_t n;
	} routers;
	struct ip_set addresses, next_hops;
	struct ip_set subnets; /* those with more than one address */
	int64_t hash;          /* of addresses and next_hops; not negative */
};

/* Call it before the process is confined. */
[[nodiscard]] int node_net_open(struct node_net *net, struct err *err);
void node_net_fini(struct node_net *net);
/* Brings the view up to date. */
[[nodiscard]] int node_net_update(struct node_net *net, struct nl *host, struct err *err);
/* Call it when wake_fd is readable. */
void node_net_wake(struct node_net *net);

bool own_address_has_subnet(const struct own_address *a);
/* The node's router in the subnet of this address, or none. */
struct ip_prefix node_net_router(const struct node_net *net, const struct own_address *a);
