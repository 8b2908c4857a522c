/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/node_reach.h"

/* Administrators give a node such a link, often with a /32, to reach the children. */
static bool is_sibling(struct nl *host, int ifindex)
{
	cleanup_link_info struct link_info link = {0};
	struct err err;

	return nl_link_get_by_index(host, ifindex, &link, &err) == 0 &&
	       (str_equal(link.kind, "macvlan") || str_equal(link.kind, "ipvlan"));
}

enum node_reach node_reach_of(
	struct nl *host, const struct link_parent *parent, const struct own_address *address)
{
	if (parent && address->ifindex == parent->ifindex)
		return ip_set_has(&parent->reached, address->ip) ? REACH_LIKELY : REACH_NONE;
	if (own_address_has_subnet(address))
		return address->is_on_uplink ? REACH_LIKELY : REACH_DIRECT;
	return !parent || is_sibling(host, address->ifindex) ? REACH_LIKELY : REACH_NONE;
}
