/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Nothing marks the device as netclaim's, and it is not recorded. It is the link of the pod that the kernel names in the lease of the claim's queue,
 * whatever the pod has renamed it to. Without a lease it is the netkit device in single mode with the name that the claim asks for: a
 * process was killed before it leased the queue, another claim of the pod has created the device, or the adapter is down and
 * shows no leases. A pod that creates such a device itself gains only the queue that it has claimed.
 *
 * The mode is single because AF_XDP has no zero-copy mode on a pair (netkit_xsk(), drivers/net/netkit.c), and because a device
 * without a peer gives the pod no path into the node's network stack.
 *
 * The manager's socket in the pod is for generic netlink, so all requests go through the host's.
 */
#include "dmgr-rxqueue/netkit.h"

#include <errno.h>

#include "common/netdev/links/nl_netkit.h"

static bool is_leased_to_pod(const struct netkit_place *at, const struct queue_lease *lease)
{
	return lease->ifindex && lease->netns_id == at->netns_id;
}

[[nodiscard]] static int netkit_find(
	const struct netkit_place *at, struct link_info *ret, struct err *err)
{
	int rc;

	nl_look_into(at->host, at->netns_id);
	rc = is_leased_to_pod(at, &at->lease)
		     ? nl_link_get_by_index(at->host, at->lease.ifindex, ret, err)
		     : nl_link_get(at->host, at->name, ret, err);
	nl_look_back(at->host);
	return rc;
}

int netkit_ensure(const struct netkit_place *at, unsigned n_queues, struct link_info *ret,
	struct err *err)
{
	if (netkit_find(at, ret, err) == 0) {
		if (ret->is_single_netkit)
			return 0;
		return err_set(err, ERR_CONFLICT,
			"the pod already has an interface %s, which is no netkit device in single mode: set another podIfName",
			at->name);
	}
	if (err->kind != ERR_NOT_FOUND)
		return -1;
	/* at most n_queues - 1 queues are leased, and the device's queue 0 takes no lease */
	if (nl_netkit_add_single(at->host, at->name, at->netns_fd,
		    MIN(n_queues, NETKIT_MAX_RX_QUEUES), err) < 0)
		return err->sys == EOPNOTSUPP
			       ? err_wrap(err,
					 "this kernel has no netkit devices (CONFIG_NETKIT)")
			       : -1;
	return netkit_find(at, ret, err) < 0 ? -1 : 1;
}

static bool holds_a_lease(
	const struct netkit_place *at, const struct queue_list *queues, int ifindex)
{
	for (unsigned i = 0; i < queues->n; i++)
		if (is_leased_to_pod(at, &queues->leases[i]) &&
			queues->leases[i].ifindex == ifindex)
			return true;
	return false;
}

int netkit_delete(
	const struct netkit_place *at, const struct queue_list *queues, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	int rc;

	if (netkit_find(at, &link, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (!link.is_single_netkit ||
		(!is_leased_to_pod(at, &at->lease) && holds_a_lease(at, queues, link.ifindex)))
		return 0;
	nl_look_into(at->host, at->netns_id);
	rc = nl_link_del(at->host, link.ifindex, err);
	nl_look_back(at->host);
	return rc == 0 || err->kind == ERR_NOT_FOUND ? 1 : -1;
}
