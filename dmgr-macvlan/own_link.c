/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-macvlan/own_link.h"

#include <errno.h>
#include <linux/ipv6.h>

int own_link_raise_mtu(struct nl *host, const struct link_info *parent, struct link_info *link,
	struct err *err)
{
	const uint32_t mtu = parent->numbers[LINK_MTU];
	const int ifindex = link->ifindex;

	if (link->numbers[LINK_MTU] >= mtu)
		return 0;
	/* When its MTU rises to 1280, the link gets IPv6 again with the node's defaults. If it were up, it
	 * would give itself an address at once (addrconf_notify(), net/ipv6/addrconf.c). */
	if (link->numbers[LINK_MTU] < IPV6_MIN_MTU && mtu >= IPV6_MIN_MTU &&
		(nl_link_set_up(host, ifindex, false, err) < 0 ||
			nl_link_set_flags(host, ifindex,
				link->flags & LINK_FLAGS & ~(unsigned)IFF_NOARP, err) < 0))
		return -1;
	/* ERANGE: the parent needs a part of its MTU for the VLAN tag, as one of MACsec does */
	if (nl_link_set_number(host, ifindex, LINK_MTU, mtu, err) < 0 && err->sys != ERANGE)
		return -1;
	link_info_fini(link);
	*link = (struct link_info){};
	return nl_link_get_by_index(host, ifindex, link, err);
}
