/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The node's routes to the addresses of a parent's children, by its own macvlan (host_link.h). */

#include "common/record/ip_set.h"
#include "dmgr-macvlan/macvlan.h"

/* An address of a child that is in a subnet of the parent. */
struct host_route {
	struct ip_prefix address;
	struct ip_prefix source; /* the node's address in that subnet */
	const struct child *child;
	/* set by host_routes_apply() */
	const char *refusal; /* why the node has no route; NULL: it has one */
	bool has_route, has_neighbor;
};

LIST_TYPE(host_routes, struct host_route);

/* Adds the routes for a child. own are all addresses of the parent, in the kernel's order. */
void host_routes_add(
	struct host_routes *to, const struct child *child, const struct address_list *own);
/* Makes these the only routes and neighbors of the host's macvlan `link`, and sorts them. */
[[nodiscard]] int host_routes_apply(
	struct nl *host, int parent, int link, struct host_routes *routes, struct err *err);
