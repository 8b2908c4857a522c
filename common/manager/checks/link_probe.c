/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With arp_notify and ndisc_notify the kernel announces a link's addresses after each change of a hardware address. To set the
 * broadcast address to its present value is such a change, and one that never reaches the driver (do_setlink(),
 * net/core/rtnetlink.c). So no daemon needs a raw socket in the pod.
 */
#include "common/manager/checks/link_probe.h"

#include <linux/if_addr.h>
#include <linux/rtnetlink.h>

#include "common/manager/origin/link_mark.h"
#include "common/manager/link/link_setup.h"
#include "common/netdev/links/nl_neighbor.h"

/* The kernel also deletes all neighbors of the link then, the permanent ones included. Until they are
 * back the link's mark says that it is unfinished, so that the next attach completes it. */
int link_announce(struct nl *pod, const struct link_info *link, struct err *err)
{
	cleanup_neighbor_list struct neighbor_list neighbors = {};
	char unfinished[LINK_ALIAS_SIZE + sizeof(LINK_MARK_UNFINISHED)];

	(void)snprintf(unfinished, sizeof(unfinished), "%s" LINK_MARK_UNFINISHED, link->alias);
	unfinished[LINK_ALIAS_SIZE - 1] = '\0';
	if (nl_neighbor_list(pod, link->ifindex, &neighbors, err) < 0 ||
		(neighbors.n > 0 &&
			nl_link_set_alias(pod, link->ifindex, unfinished, err) < 0) ||
		nl_link_set_broadcast(pod, link->ifindex, link->broadcast, err) < 0)
		return -1;
	for (size_t i = 0; i < neighbors.n; i++)
		if (nl_neighbor_set(pod, link->ifindex, &neighbors.v[i], err) < 0)
			return -1;
	return neighbors.n > 0 ? nl_link_set_alias(pod, link->ifindex, link->alias, err) : 0;
}

[[nodiscard]] static int check_unique(const struct address_list *addresses, struct err *err)
{
	for (size_t i = 0; i < addresses->n; i++)
		if (addresses->v[i].is_duplicate)
			return err_set(err, ERR_CONFLICT,
				"another host in its network has the address %s",
				ip_prefix_text(&addresses->v[i].local).s);
	return 0;
}

/* The kernel sets IFA_F_MANAGETEMPADDR for an address from a router's advertisement, and no claim can. */
static enum link_wait wait_of(const struct device_probe *probe, const struct link_info *link,
	const struct address_list *addresses)
{
	bool is_advertised = false;

	if (!(link->flags & LINK_CARRIER) || !(link->flags & IFF_RUNNING))
		return LINK_WAIT_CARRIER;
	for (size_t i = 0; probe->ipv6.v && i < addresses->n; i++) {
		if (addresses->v[i].is_tentative)
			return LINK_WAIT_DAD;
		is_advertised |= (addresses->v[i].flags & IFA_F_MANAGETEMPADDR) != 0;
	}
	return probe->slaac.v && !is_advertised ? LINK_WAIT_ROUTER : LINK_WAIT_NOTHING;
}

int link_probe(struct nl *pod, const struct device_probe *probe,
	struct device_probe_result *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	cleanup_address_list struct address_list addresses = {};

	if (nl_link_get(pod, probe->if_name, &link, err) < 0 ||
		nl_address_list_all(pod, link.ifindex, &addresses, err) < 0)
		return -1;
	if (probe->ipv6.v && check_unique(&addresses, err) < 0) {
		/* the next attach then sets it up from the beginning, and the kernel asks again */
		(void)nl_link_set_up(pod, link.ifindex, false, &(struct err){});
		return -1;
	}
	ret->waits_for.v = wait_of(probe, &link, &addresses);
	ret->waits_for.set = true;
	link_address_texts(&addresses, &ret->addresses);
	if (ret->waits_for.v != LINK_WAIT_NOTHING || ret->addresses.n == 0 || !*link.broadcast)
		return 0;
	return link_announce(pod, &link, err) < 0 ? err_wrap(err, "announcing its addresses")
						  : 0;
}
