/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The default route of a link with defaultRoute: Preferred. It is the first one of its table. */

#include "common/netdev/links/nl_route.h"

/* Whether a default route has the form that preferred_route_add() gives it. */
bool route_is_preferred(const struct link_route *route);
/* Adds the route in front of the pod's own default routes, and behind those of earlier links that are preferred,
 * unless outranked has their names. Can be repeated. Also converts the form that netclaim 0.5 and earlier have given
 * the route. */
int preferred_route_add(struct nl *pod, const struct link_route *route,
	const struct strlist *outranked, struct err *err);
/* Converts the link's default routes of this family that have that form. */
int preferred_route_convert(struct nl *pod, int ifindex, int family, struct err *err);
