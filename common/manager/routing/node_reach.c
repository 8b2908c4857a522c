/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/routing/node_reach.h"

#include <limits.h>

#include "common/manager/routing/link_rules.h"

/* Administrators give a node such a link, often with a /32, to reach the children. */
static bool is_sibling(struct nl *host, int ifindex)
{
	cleanup_link_info struct link_info link = {};
	struct err err;

	return nl_link_get_by_index(host, ifindex, &link, &err) == 0 &&
	       (str_equal(link.kind, "macvlan") || str_equal(link.kind, "ipvlan"));
}

static bool has_neighbor(const struct neighbor_list *neighbors, struct ip address)
{
	LIST_FOR_EACH (const struct link_neighbor, neighbor, neighbors)
		if (neighbor->proto == LINK_PROTO &&
			ip_compare(ip_of(&neighbor->address), address) == 0)
			return true;
	return false;
}

enum node_reach node_reach_of(struct nl *host, const struct link_info *link,
	const struct neighbor_list *neighbors, const struct own_address *address)
{
	const int parent = (int)link->far_lower;

	if (parent && address->ifindex == parent)
		return has_neighbor(neighbors, address->ip) ? REACH_LIKELY : REACH_NONE;
	if (own_address_has_subnet(address))
		return address->is_on_uplink ? REACH_LIKELY : REACH_DIRECT;
	return !parent || is_sibling(host, address->ifindex) ? REACH_LIKELY : REACH_NONE;
}

/* Cilium and flannel give the node one route to its pods. With a route to each pod, the usual size is assumed. */
struct ip_prefix node_pod_subnet(struct nl *host, const struct ip_prefix *pod)
{
	struct ip_prefix subnet = *pod;
	struct link_route route;

	if (nl_route_match(host, pod, &route) &&
		route.destination.length > DEFAULT_ROUTE_MAX_LEN &&
		route.destination.length < pod->bits)
		return route.destination;
	subnet.length = subnet.bits - CHAR_BIT;
	return ip_prefix_subnet(&subnet);
}
