/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/checks/link_inspect.h"

#include "common/manager/checks/link_ask.h"
#include "common/manager/checks/link_differences.h"
#include "common/manager/checks/link_next_hops.h"
#include "common/manager/checks/link_probe.h"
#include "common/manager/checks/link_ways.h"
#include "common/manager/link/link_setup.h"
#include "common/netdev/links/nl_neighbor.h"
#include "common/record/check.h"
#include "common/wire/api.h"

static struct rec_bool known(bool value)
{
	return (struct rec_bool){value, true};
}

/* --- other hosts with the same address ---------------------------------------------------- */

/* The node asks in its own subnets, and the pod's own answers do not count. The link itself asks by netns.probe. An ipvlan
 * has the MAC address of its siblings, so their answers cannot be told from its own. */
static int ask_for_rivals(const struct link_inspection *k, const struct link_info *link,
	struct link_findings *to, struct err *err)
{
	const struct device_config *config = k->request->allocation->config;
	const bool is_ipvlan = str_equal(link->kind, "ipvlan") && link->far_lower,
		   is_first = k->request->round.v == 0;
	struct device_ask ask = {.is_first = known(is_first), .is_last = known(!is_first)};
	struct device_ask_result result = {0};
	int rc = 0;

	to->is_asked_by_node = known(config_interface(config)->addresses.n > 0);
	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(config)->addresses) {
		const char *address = option->address->text;

		if (config_withholds(config, option->address))
			continue;
		if (link_ask_is_possible_on_host(k->host, k->node, address))
			strlist_add(&ask.addresses, address);
		else if (is_ipvlan && !rec_ip_is_v6(option->address) && rc == 0)
			rc = link_ask_listen_on_parent(
				k->host, link, &ask, address, &to->rivals, err);
		to->is_asked_by_node.v &= strlist_has(&ask.addresses, address);
		if (!is_first && link->far_lower && (is_ipvlan || k->request->description))
			link_ask_children(k->host, k->host_netns_fd, (int)link->far_lower,
				address, NULL, &to->rivals);
	}
	if (rc == 0)
		rc = link_ask_on_host(
			k->host, k->host_netns_fd, k->node, NULL, NULL, &ask, &result, err);
	LIST_FOR_EACH (const struct strmap_entry, answer, &result.answers)
		if (!nl_has_link_with_mac(k->pod, answer->value))
			strmap_set(&to->rivals, answer->key, answer->value);
	rec_fini(api_method_info(API_DEVICE_ASK)->result, &result);
	strlist_fini(&ask.addresses);
	return rc;
}

/* --- the link ----------------------------------------------------------------------------- */

/* By index, since the pod may have renamed it. A member's index is not its bond's, so a bond is read by name. */
static int read_inspected_link(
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
	struct ip_prefix other = {0};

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
	cleanup_link_info struct link_info uplink = {0};
	struct err err;

	return port->master && nl_link_find(host, is_uplink_beside, port, &uplink, &err) < 0 &&
	       err.kind == ERR_NOT_FOUND;
}

/* An ARP request for the link's own address is an announcement. The kernel's way to announce (link_probe.c) is an
 * event of the link, which disturbs routing daemons that run in the pod by now. IPv6 has only that way, but the kernel
 * announces an IPv6 address once more when duplicate address detection ends. */
static int announce_again(
	struct nl *pod, int ifindex, const struct address_list *addresses, struct err *err)
{
	for (size_t i = 0; i < MIN(addresses->n, MAX_LINK_ADDRESSES); i++) {
		const struct link_neighbor own = {
			.address = ip_prefix_host(&addresses->v[i].local)};

		if (!ip_prefix_is_v6(&own.address) &&
			(nl_neighbor_resolve(pod, ifindex, &own.address, err) < 0 ||
				nl_neighbor_remove(pod, ifindex, &own, err) < 0))
			return -1;
	}
	return 0;
}

int link_inspect(const struct link_inspection *k, struct link_findings *ret, struct err *err)
{
	const struct device_inspect *r = k->request;
	cleanup_address_list struct address_list addresses = {0};
	cleanup_link_info struct link_info link = {0}, port = {0};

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
	if (link_is_bridged(k->pod, &link))
		ret->is_bridged = known(true);
	if (port.port_block == PORT_BLOCKED_BY_STP)
		ret->is_stp_blocked = known(true);
	if (!link.up || !ret->has_carrier.v || ret->is_bridged.v || ret->is_stp_blocked.v ||
		ret->lacks_arp.v || !r->allocation->config)
		return 0;
	if (r->has_new_mac.v && *link.broadcast && link_announce(k->pod, &link, err) < 0)
		return -1;
	if (r->announces.v)
		return announce_again(k->pod, link.ifindex, &addresses, err);
	if (link_ask_next_hops(k, &link, &addresses, ret, err) < 0)
		return -1;
	if (r->round.v > 0 && !ret->router_answers.v && lacks_uplink(k->host, &port))
		ret->lacks_uplink = known(true);
	return r->asks_rivals.v ? ask_for_rivals(k, &link, ret, err) : 0;
}
