/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The default route of a link with defaultRoute: Preferred. It takes the place of eth0's, which is demoted meanwhile.
 * All functions can be repeated, also after a kill, and leave the pod's own default routes as they are.
 */

#include "common/netdev/links/nl_route.h"

/* Returns the metric that a default route has had before it was demoted. */
uint32_t metric_before_demotion(uint32_t metric);
/* Whether a default route has the form that preferred_route_add() gives it. */
bool route_is_preferred(const struct link_route *route);
/* Adds the route in front of eth0's. It comes behind a default route that the pod has set and uses, and behind those of
 * earlier links that are preferred, unless outranked has their names. It keeps the place of a default route in `dropped`. */
[[nodiscard]] int preferred_route_add(struct nl *pod, const struct link_route *route,
	const struct strlist *outranked, const struct route_list *dropped, struct err *err);
/* Demotes the routes of eth0 again if the cluster's plugin has renewed them, or a kill has interrupted that. */
[[nodiscard]] int preferred_route_complete(struct nl *pod, int family, struct err *err);
/* Gives the demoted routes their metrics back, unless a preferred route or one of the pod is in front of them. */
[[nodiscard]] int preferred_route_restore(struct nl *pod, int family, struct err *err);
