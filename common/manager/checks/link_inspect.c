/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/checks/link_inspect.h"

#include "common/manager/checks/link_ask.h"
#include "common/manager/checks/link_differences.h"
#include "common/manager/checks/link_next_hops.h"
#include "common/manager/checks/link_ways.h"
#include "common/manager/link/link_setup.h"
#include "common/netdev/links/nl_route.h"
#include "common/netdev/links/pod_marks.h"

static struct rec_bool known(bool value)
{
	return (struct rec_bool){value, true};
}

/* --- other hosts with the same address ---------------------------------------------------- */

/* An ipvlan has the MAC address of its siblings, so their answers cannot be told from its own. The search is slow, so a macvlan
 * does it only on request. */
static void find_rival_siblings(
	const struct link_inspection *k, const struct link_info *link, struct link_findings *to)
{
	const struct device_config *config = k->request->allocation->config;

	if (!link->far_lower ||
		!(str_equal(link->kind, "ipvlan") || k->request->reads_macvlans.v))
		return;
	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(config)->addresses)
		if (!config_withholds(config, option->address))
			link_ask_children(k->host, k->host_netns_fd, (int)link->far_lower,
				option->address->text, NULL, &to->rivals);
}

/* --- the link ----------------------------------------------------------------------------- */

/* By index, since the pod may have renamed it. A member's index is not its bond's, so a bond is read by name. */
[[nodiscard]] static int read_inspected_link(
	const struct link_inspection *k, struct link_info *ret, struct err *err)
{
	const struct device_alloc *a = k->request->allocation;

	if (a->link && !config_is_member(a->config))
		return nl_link_get_by_index(k->pod, (int)a->link->ifindex.v, ret, err);
	return nl_link_get(k->pod, k->request->if_name, ret, err);
}

/* Compares the pod's addresses with the subnets that the node has on this interface. Returns NULL if
 * an address is in one of them. Otherwise returns the first subnet of an IP family that the pod has. */
static char *find_other_subnet(
	const struct node_net *node, int ifindex, const struct strlist *addresses)
{
	struct ip_prefix other = {};

	LIST_FOR_EACH (const struct own_address, own, &node->own) {
		const struct ip_prefix subnet = ip_span_first_subnet(own->subnet);

		if (own->ifindex != ifindex || !own_address_has_subnet(own) ||
			ip_prefix_is_link_local(&subnet))
			continue;
		for (size_t i = 0; i < addresses->n; i++) {
			const struct ip_prefix address = ip_prefix_from(addresses->v[i]);

			if (ip_prefix_has(&subnet, &address))
				return NULL;
			if (!other.bits && address.bits == subnet.bits)
				other = subnet;
		}
	}
	return other.bits ? xstrdup(ip_prefix_text(&other).s) : NULL;
}

/* Reads the node's end of a pod's veth. *ret stays zeroed for other links. */
static void read_port(struct nl *host, const struct link_info *link, struct link_info *ret)
{
	struct err gone;

	if (str_equal(link->kind, "veth") && link->far_lower)
		(void)nl_link_get_by_index(host, (int)link->far_lower, ret, &gone);
}

/* Returns the index of the node's interface that is on the same LAN as the link; 0: there is none. */
static int lan_of(const struct link_info *link, const struct link_info *port)
{
	const bool is_child =
		str_equal(link->kind, "macvlan") || str_equal(link->kind, "ipvlan");

	return (int)(is_child ? link->far_lower : port->master);
}

/* The ports of all pods have the same MAC address, so a port with another address is not a pod's. */
static bool is_uplink_beside(const void *ctx, const struct link_info *link)
{
	const struct link_info *port = ctx;

	return link->master == port->master && link->flags & LINK_CARRIER &&
	       strcmp(link->mac, port->mac) != 0;
}

static bool lacks_uplink(struct nl *host, const struct link_info *port)
{
	cleanup_link_info struct link_info uplink = {};
	struct err err;

	return port->master && nl_link_find(host, is_uplink_beside, port, &uplink, &err) < 0 &&
	       err.kind == ERR_NOT_FOUND;
}

/* Cilium changes the MTU of eth0's routes in running pods, but only in the main table. */
static bool has_old_copy(struct nl *pod)
{
	cleanup_route_list struct route_list copies = {};
	struct err ignored; /* the pod may have no such table */

	for (int v6 = 0; v6 <= 1; v6++)
		(void)nl_route_find(pod,
			&(struct route_filter){v6 ? AF_INET6 : AF_INET, .table = CLUSTER_TABLE},
			&copies, &ignored);
	LIST_FOR_EACH (struct link_route, copy, &copies)
		if (nl_route_follow_original(pod, copy))
			return true;
	return false;
}

static void find_lost_addresses(const struct link_inspection *k, const struct link_info *link,
	const struct address_list *present, struct link_findings *to)
{
	const struct device_config *config = k->request->allocation->config;

	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(config)->addresses)
		if (!config_withholds(config, option->address) &&
			!address_list_find(present, &option->address->prefix))
			to->lacks_address = known(true);
	if (to->lacks_address.v)
		link_setup_list_lost(k->pod, k->request->allocation, link, k->request->if_name,
			k->request->mac, &to->lost);
}

int link_inspect(const struct link_inspection *k, struct link_findings *ret, struct err *err)
{
	const struct device_read *r = k->request;
	cleanup_address_list struct address_list addresses = {};
	cleanup_link_info struct link_info link = {}, port = {};

	if (read_inspected_link(k, &link, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	ret->is_up = known(link.up);
	read_port(k->host, &link, &port);
	ret->has_carrier = known(link.flags & LINK_CARRIER && port.port_block != PORT_DISABLED);
	if (nl_address_list_all(k->pod, link.ifindex, &addresses, err) < 0 ||
		(r->destination && link_ways_find(k, &link, &addresses, ret, err) < 0))
		return -1;
	if (r->description)
		link_differences_find(k, &link, &addresses, ret);
	ret->ifindex = (struct rec_int){link.ifindex, true};
	if (link.flags & IFF_NOARP)
		ret->lacks_arp = known(true);
	for (int mode = 0; mode < LINK_XDP_MAX; mode++)
		if (link.xdp[mode])
			ret->has_xdp = known(true);
	link_address_texts(&addresses, &ret->addresses);
	ret->mtu = (struct rec_int){link.numbers[LINK_MTU], true};
	ret->other_subnet = find_other_subnet(k->node, lan_of(&link, &port), &ret->addresses);
	find_lost_addresses(k, &link, &addresses, ret);
	if (config_has_routing(r->allocation->config) && has_old_copy(k->pod))
		ret->has_old_copy = known(true);
	if (link.master)
		ret->is_port = known(true);
	if (link_is_bridged(k->pod, &link))
		ret->is_bridged = known(true);
	if (port.port_block == PORT_BLOCKED_BY_STP)
		ret->is_stp_blocked = known(true);
	if (!link.up || !ret->has_carrier.v || ret->is_bridged.v || ret->is_stp_blocked.v ||
		ret->lacks_arp.v || !r->allocation->config)
		return 0;
	if (link_read_next_hops(k, &link, &addresses, ret, err) < 0)
		return -1;
	if ((r->has_silence.v || r->description) && lacks_uplink(k->host, &port))
		ret->lacks_uplink = known(true);
	if (r->reads_children.v)
		find_rival_siblings(k, &link, ret);
	return 0;
}
