/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The routes of a link in a pod: those of its claim, those that were learnt for it, and its own table. */

#include "common/manager/origin/link_origin.h"
#include "common/netdev/links/nl_route.h"
#include "common/parameters/link_options.h"
#include "common/wire/api_device.h"

/* The link must be up and have its addresses. A route that it has is not added again. origin has the
 * routes that it inherits. Errors name the option. A refused route does not stop the others.
 * dropped: the list of link_routes_drop(), or an empty one. */
[[nodiscard]] int link_routes_add(struct nl *pod, int ifindex,
	const struct device_config *config, const struct link_origin *origin,
	const struct route_list *dropped, struct err *err);

/* As link_routes_add(), but only fills the table of interface.sourceRouting and adds its rules. */
[[nodiscard]] int link_routes_add_own_table(struct nl *pod, int ifindex,
	const struct device_config *config, const struct link_origin *origin,
	const struct route_list *dropped, struct err *err);

/* Appends the routes that link_routes_add() gives a link outside a VRF, without asking the kernel. A default route
 * whose metric depends on the pod's other routes gets a very high one. origin NULL: inherited routes are left out. */
void link_routes_describe(int ifindex, const struct device_config *config,
	const struct link_origin *origin, const struct address_list *addresses,
	struct route_list *to);

/* Removes the link's routes that the change drops, or that link_routes_add() must add in another way.
 * Adds them to the list, so that a route which replaces one gets its place among those of other links.
 * A route stays as long as the route that is to replace it is refused. */
[[nodiscard]] int link_routes_drop(struct nl *pod, int ifindex,
	const struct device_config *config, const struct link_change *change,
	struct route_list *dropped, struct err *err);

/* Fails with EINVAL if the gateway is a broadcast address of the link. The kernel checks that only in the main table. */
[[nodiscard]] int route_check_gateway(
	struct nl *pod, const struct link_route *route, struct err *err);

/* For a link that has left the pod: removes the rules of interface.sourceRouting, and restores the default route of eth0. */
[[nodiscard]] int link_routes_clean(
	struct nl *pod, const struct device_config *config, struct err *err);
