/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Collects the routes from which cluster_plan.h and answer_plan.h plan. Programs in a pod may add any number
 * of routes. None of those is an input of a plan, and an update does not read them.
 */

#include "common/manager/routing/cluster_plan.h"

/* Lists the routes of one family that netclaim has planned earlier. in_any_table: they may also be in the main
 * table and in those of a claim's rules, so the kernel must walk through all tables. */
[[nodiscard]] int pod_routes_read_planned(const struct pod_routing *pod, bool in_any_table,
	struct route_list *to, struct err *err);
/* Adds the routes that the link has by its addresses, its parameters and IPv6 routers to pod->routes. */
[[nodiscard]] int pod_routes_add_link(
	struct pod_routing *pod, const struct claimed_link *link, struct err *err);
/* Adds the routes of eth0 to pod->routes. It takes them from CLUSTER_TABLE, whose routes are in `planned`, with the
 * present MTU of their originals. If that table is incomplete and are_needed is true, it reads the main table. */
[[nodiscard]] int pod_routes_add_own(struct pod_routing *pod, const struct route_list *planned,
	bool are_needed, struct err *err);
