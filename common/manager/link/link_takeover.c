/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Many programs take the address from a pod's link, and answer for it elsewhere: KubeVirt and Kata in a guest, VPP and gVisor in
 * user space, a routing daemon on the loopback. If the kernel had the address again, it would reset their connections. So any
 * doubt counts for the pod. A program that only holds a packet socket cannot be seen from here: netnsd looks for that.
 */
#include "common/manager/link/link_takeover.h"

#include <linux/rtnetlink.h>
#include <string.h>
#include <strings.h>

#include "common/netdev/links/nl_filter.h"
#include "common/netdev/links/nl_route.h"
#include "common/parameters/link_options.h"

static bool is_reconfigured(const struct link_info *link, const struct link_as_given *given)
{
	for (int mode = 0; mode < LINK_XDP_MAX; mode++)
		if (link->xdp[mode])
			return true;
	return !link->up || strcmp(link->name, given->name) != 0 ||
	       (given->mac && strcasecmp(given->mac, link->mac) != 0) ||
	       (link->flags & IFF_PROMISC && !given->is_promiscuous) ||
	       (link->flags & IFF_NOARP && !given->lacks_arp);
}

/* An address from a router's advertisement is not the pod's doing. */
static bool has_replacement(const struct address_list *present,
	const struct link_as_given *given, const struct ip_prefix *lost)
{
	LIST_FOR_EACH (const struct link_address, a, present) {
		const bool is_automatic = ip_prefix_is_v6(&a->local) &&
					  (a->is_temporary || a->scope >= RT_SCOPE_LINK);

		if (a->local.bits == lost->bits && !is_automatic &&
			!address_list_find(given->addresses, &a->local))
			return true;
	}
	return false;
}

/* Another link has the address, or a host route leads to it. */
static bool is_elsewhere(struct nl *pod, const struct ip_prefix *lost)
{
	struct link_route route;

	return nl_address_is_anywhere(pod, lost) ||
	       (nl_route_match(pod, lost, &route) && route.destination.length == lost->bits);
}

/* The kernel puts a macvtap of a macvlan on that macvlan's parent. The members of a bond have its MAC address. */
static bool takes_frames_of(const void *ctx, const struct link_info *other)
{
	const struct link_info *link = ctx;

	if (other->ifindex == link->ifindex || other->master == (uint32_t)link->ifindex)
		return false;
	if (other->lower == (uint32_t)link->ifindex)
		return true;
	if (str_has_prefix(other->alias, LINK_MARK_PREFIX))
		return false;
	return (link->far_lower && other->far_lower == link->far_lower) ||
	       (*link->mac && strcmp(other->mac, link->mac) == 0);
}

static bool has_heir(struct nl *pod, const struct link_info *link)
{
	cleanup_link_info struct link_info other = {};
	struct err err;

	return nl_link_find(pod, takes_frames_of, link, &other, &err) == 0 ||
	       err.kind != ERR_NOT_FOUND;
}

void link_list_lost_addresses(struct nl *pod, const struct link_info *link,
	const struct link_as_given *given, struct address_list *to)
{
	cleanup_address_list struct address_list present = {}, lost = {};
	struct err err;

	if (is_reconfigured(link, given) ||
		nl_address_list_all(pod, link->ifindex, &present, &err) < 0)
		return;
	LIST_FOR_EACH (const struct link_address, a, given->addresses) {
		/* an address with a lifetime ends by itself, and the kernel removes those of IPv6 for a small MTU */
		if (address_list_find(&present, &a->local) ||
			(a->is_temporary && a->valid_s != UINT32_MAX) ||
			(ip_prefix_is_v6(&a->local) && link->numbers[LINK_MTU] < IPV6_MTU_MIN))
			continue;
		if (has_replacement(&present, given, &a->local) || is_elsewhere(pod, &a->local))
			return;
		LIST_ADD(&lost, *a);
	}
	if (lost.n == 0 || nl_filter_may_redirect(pod, link->ifindex) || has_heir(pod, link))
		return;
	LIST_FOR_EACH (const struct link_address, a, &lost)
		LIST_ADD(to, *a);
}
