/* SPDX-License-Identifier: Apache-2.0 */
/* The conditions are those of __netif_mp_open_rxq(), net/core/netdev_rx_queue.c. */
#include "dmgr-rxqueue/zero_copy.h"

#include <fcntl.h>
#include <linux/ethtool_netlink.h>
#include <string.h>
#include <unistd.h>

#include "dmgr-rxqueue/split.h"

#define IO_URING_SYSCTL "/proc/sys/kernel/io_uring_disabled"

/* --- the adapter -------------------------------------------------------------------------- */

/* The kernel shows it only by refusing a lease. These have queue_mgmt_ops in Linux 7.3; a lease is tried with others too. */
bool driver_leases(const struct rxqueue *r, const char *driver)
{
	static const char *const drivers[] = {
		"bnxt_en", "fbnic", "gve", "mlx5_core", "netdevsim"};

	return r->queues.can_lease && str_is_one_of(driver, drivers, ARRAY_SIZE(drivers));
}

static bool is_configured(const struct rxqueue *r, const struct link_info *link)
{
	LIST_FOR_EACH (const struct rxqueue_iface, iface, &r->config.ifaces)
		if (strcmp(iface->if_name, link->name) == 0 ||
			strlist_has(&link->altnames, iface->if_name))
			return iface->header_split.v;
	return false;
}

static bool read_split(
	struct rxqueue *r, const struct link_info *link, struct split_record *ret)
{
	const struct ethtool_link ethtool = rxqueue_ethtool(r, link->name);
	struct err ignored;

	return r->ethtool.id && is_configured(r, link) &&
	       split_read(&ethtool, ret, &ignored) == 0 &&
	       ret->state.v == ETHTOOL_TCP_DATA_SPLIT_ENABLED;
}

bool headers_are_split(struct rxqueue *r, const struct link_info *link)
{
	struct split_record split;

	return read_split(r, link, &split);
}

bool zero_copy_is_wanted(
	const struct rxqueue *r, const struct manager_device *d, const struct link_info *link)
{
	return config_queue(d->alloc->config)->require_zero_copy.v || is_configured(r, link);
}

int zero_copy_check(
	struct rxqueue *r, const struct link_info *link, const char *no_lease, struct err *err)
{
	const struct ethtool_link ethtool = rxqueue_ethtool(r, link->name);
	cleanup_strlist struct strlist missing = {};
	cleanup_free char *text = NULL;
	struct split_record split = {};
	struct err ignored;

	if (no_lease || !r->queues.can_lease)
		strlist_add(&missing, no_lease ? no_lease : NO_LEASES);
	if (link->xdp[LINK_XDP_GENERIC] || link->xdp[LINK_XDP_DRIVER] ||
		link->xdp[LINK_XDP_OFFLOAD])
		strlist_add(&missing, "the adapter has an XDP program");
	if (read_split(r, link, &split)) {
		if (split.threshold.v > 0)
			strlist_add(&missing,
				"headerSplitThreshold of the node's configuration is not 0");
	} else if (!r->ethtool.id) {
		strlist_add(&missing, NO_ETHTOOL);
	} else if (split_is_supported(&ethtool, &ignored) == 0) {
		strlist_add(&missing, "the adapter's driver cannot split headers");
	} else {
		strlist_add(&missing,
			is_configured(r, link)
				? "header split could not be turned on: `statctl status` says why"
				: "the node's configuration does not set headerSplit for the adapter");
	}
	if (missing.n == 0)
		return 0;
	text = strlist_join(&missing, "; ");
	return err_set(err, ERR_INVALID, "no zero-copy receive on %s: %s", link->name, text);
}

/* --- the node and the pod's network ------------------------------------------------------- */

void zero_copy_open(struct rxqueue *r)
{
	r->io_uring_fd = open(IO_URING_SYSCTL, O_RDONLY | O_CLOEXEC);
}

/* With the value 1 it depends on the container's groups and capabilities. */
static const char *why_no_io_uring(const struct rxqueue *r)
{
	char value;

	if (r->io_uring_fd < 0)
		return "the node's kernel has no io_uring (CONFIG_IO_URING)";
	if (pread(r->io_uring_fd, &value, 1, 0) == 1 && value == '2')
		return "the node's sysctl kernel.io_uring_disabled is 2: set it to 0";
	return NULL;
}

/* A link by which the pod's network, not a claim, connects the pod to the node. */
static bool is_link_to_node(const void *ctx UNUSED, const struct link_info *link)
{
	return link->far_lower && !str_has_prefix(link->alias, LINK_MARK_PREFIX) &&
	       (str_equal(link->kind, "veth") || str_equal(link->kind, LINK_KIND_NETKIT));
}

static bool is_on_bridge(struct nl *host, const struct link_info *in_pod)
{
	cleanup_link_info struct link_info peer = {}, master = {};
	struct err unknown;

	return nl_link_get_by_index(host, (int)in_pod->far_lower, &peer, &unknown) == 0 &&
	       peer.master &&
	       nl_link_get_by_index(host, (int)peer.master, &master, &unknown) == 0 &&
	       str_equal(master.kind, "bridge");
}

/* Returns the kind of device that drops the pod's data, or NULL. The kernel cannot read a payload in the pod's buffers, and
 * of the virtual devices only netkit transmits such a packet (validate_xmit_unreadable_skb(), net/core/dev.c). */
static const char *find_dropping_device(struct nl *host, int netns_id)
{
	cleanup_link_list struct link_list links = {};
	const char *kind = NULL;
	struct err unknown;

	nl_look_into(host, netns_id);
	(void)nl_link_find_all(host, is_link_to_node, NULL, &links, &unknown);
	nl_look_back(host);
	LIST_FOR_EACH (const struct link_info, link, &links) {
		if (str_equal(link->kind, "veth"))
			kind = "veth";
		else if (is_on_bridge(host, link))
			kind = "bridge";
		else
			return NULL;
	}
	return kind;
}

int zero_copy_check_pod(struct rxqueue *r, int netns_id, struct err *err)
{
	const char *why = why_no_io_uring(r), *kind;

	if (why)
		return err_set(err, ERR_INVALID, "no zero-copy receive: %s", why);
	kind = find_dropping_device(&r->host.nl, netns_id);
	if (!kind)
		return 0;
	return err_set(err, ERR_INVALID,
		"no zero-copy receive: the pod network uses a %s, which drops the data unless a tc program on the adapter calls bpf_redirect_peer(): use a pod network that routes to netkit devices",
		kind);
}
