/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Chooses the router through which a claimed link answers clients outside its subnets. */

#include "common/manager/routing/cluster_plan.h"

#define ANSWER_METRIC IPV6_METRIC

/* Whether the link has the route, in the family that is planned. Planned and link-local routes do not count. */
bool is_route_of(const struct pod_routing *pod, const struct claimed_link *link,
	const struct link_route *route);
/* Whether a client behind a router can call the address, in the family that is planned. */
bool takes_requests(const struct pod_routing *pod, const struct link_address *a);

/* The best of the IPv6 routers that advertise themselves on the link, or none. */
struct ip_prefix link_router_advertised(
	const struct pod_routing *pod, const struct claimed_link *link);
/* The default route for packets from the link's addresses. Its gateway is none if the link has no router. */
struct link_route link_router_route(const struct link_cluster *cluster,
	const struct pod_routing *pod, const struct claimed_link *link);

struct link_router {
	struct ip_prefix address; /* none if the link has no router */
	bool is_from_pod; /* it is from the pod's routes, which a program there may have changed */
};
/* Makes the same choice for one link that is up and has its addresses, also if it is in a VRF. */
[[nodiscard]] int link_router_read(struct nl *nl, const struct node_net *node,
	const struct claimed_link *link, bool v6, struct link_router *ret, struct err *err);
