/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kernel sends the ARP requests and neighbor solicitations and parses the answers, so no daemon
 * needs a packet socket (nl_neighbor_solicit()). That works only for an address whose entry has no MAC address. The node's
 * traffic may depend on any other entry, so such an address is left to statd, as cached.
 *
 * On the host the sender is the node's own address. In a namespace without addresses it is 0.0.0.0,
 * which makes the request a probe of RFC 5227. The address in question is never announced.
 *
 * The answer to such a probe names no IP address of its receiver, so for an ipvlan it goes to the
 * parent. The parent therefore gets an empty entry before the probe, which the kernel fills from the answer.
 */
#include "common/manager/checks/link_ask.h"

#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>

#include "common/manager/origin/link_mark.h"
#include "common/netdev/links/nl_bridge.h"
#include "common/netdev/links/nl_far_child.h"
#include "common/netdev/links/nl_neighbor.h"
#include "common/record/check.h"

static bool has_carrier(const struct link_info *link, struct device_ask_result *to)
{
	if (link->flags & LINK_CARRIER && link->flags & IFF_RUNNING)
		return true;
	str_replace(&to->no_carrier, link->name);
	str_sanitize(to->no_carrier);
	return false;
}

/* A cloud's network answers with the interface's own MAC address for the addresses that it has assigned to that interface. */
static void take_answer(const struct neighbor_entry *entry, const char *own_mac,
	const char *address, struct device_ask_result *to)
{
	if (strcasecmp(entry->mac, own_mac) != 0)
		strmap_set(&to->answers, address, entry->mac);
}

/* Reads the node's entry for an address. Returns 1 if it is empty, so that the kernel can be asked.
 * An entry from before the first round may be of a pod that has ended. All cached addresses are asked for on one link,
 * so an entry on a second link counts as an answer. */
[[nodiscard]] static int read_entry_of_node(struct nl *host, int ifindex, const char *own_mac,
	const struct device_ask *ask, const char *address, struct device_ask_result *to,
	struct err *err)
{
	const struct ip_prefix ip = ip_prefix_from(address);
	struct neighbor_entry entry;

	if (strlist_has(&ask->cached, address))
		return 0;
	if (nl_neighbor_get(host, ifindex, &ip, &entry, err) < 0)
		return -1;
	if (ask->is_first.v && !entry.is_static &&
		(*entry.mac || strmap_get(&ask->hosts, address)) &&
		(!to->ifindex.set || to->ifindex.v == ifindex)) {
		strlist_add(&to->cached, address);
		to->ifindex = (struct rec_int){ifindex, true};
		return 0;
	}
	if (*entry.mac)
		take_answer(&entry, own_mac, address, to);
	if (*entry.mac || entry.is_static)
		return 0;
	return ask->is_last.v ? nl_neighbor_forget_unresolved(host, ifindex, &ip, err) : 1;
}

[[nodiscard]] static int ask_by_node(struct nl *host, const struct link_info *link,
	const struct device_ask *ask, const char *address, struct device_ask_result *to,
	struct err *err)
{
	const struct ip_prefix ip = ip_prefix_from(address);
	const int rc = has_carrier(link, to) ? read_entry_of_node(host, link->ifindex,
						       link->mac, ask, address, to, err)
					     : 0;

	return rc > 0 && ask->sends.v ? nl_neighbor_solicit(host, link->ifindex, &ip, err)
				      : MIN(rc, 0);
}

static bool has_neighbors(const struct link_info *link)
{
	return link->up && !(link->flags & (IFF_NOARP | IFF_LOOPBACK | IFF_POINTOPOINT));
}

/* --- on the host -------------------------------------------------------------------------- */

/* Of the links in the address's subnet, the one with the longest prefix. Returns 1 if there is none. */
[[nodiscard]] static int find_near_link(struct nl *host, const struct node_net *net,
	const char *address, struct link_info *ret, struct err *err)
{
	const struct own_address *best = NULL;
	struct ip ip = {};

	(void)ip_parse(address, &ip);
	LIST_FOR_EACH (const struct own_address, a, &net->own) {
		cleanup_link_info struct link_info link = {};

		if (ip_compare(a->subnet.first, ip) > 0 || ip_compare(ip, a->subnet.last) > 0 ||
			(best && best->length >= a->length))
			continue;
		if (nl_link_get_by_index(host, a->ifindex, &link, err) < 0 &&
			err->kind != ERR_NOT_FOUND)
			return -1;
		if (has_neighbors(&link))
			best = a;
	}
	return best ? nl_link_get_by_index(host, best->ifindex, ret, err) : 1;
}

/* A bridge without ports has no carrier, and no host to ask. */
static bool is_empty_bridge(struct nl *host, const struct link_info *link)
{
	struct err unknown;

	return str_equal(link->kind, "bridge") && !(link->flags & LINK_CARRIER) &&
	       nl_bridge_has_ports(host, link, &unknown) == 0;
}

int link_ask_on_host(struct nl *host, int host_netns_fd, const struct node_net *net,
	struct far_addresses *seen, const char *uplink, const struct device_ask *ask,
	struct device_ask_result *ret, struct err *err)
{
	for (size_t i = 0; i < ask->addresses.n; i++) {
		const char *address = ask->addresses.v[i];
		cleanup_link_info struct link_info link = {};
		int rc = find_near_link(host, net, address, &link, err);

		if (rc > 0 && uplink)
			rc = nl_link_get(host, uplink, &link, err);
		if (rc == 0 && has_neighbors(&link) && !is_empty_bridge(host, &link))
			rc = ask_by_node(host, &link, ask, address, ret, err);
		if (rc < 0)
			return err_wrap(err, "asking for %s", address);
		if (rc == 0 && ask->reads_children.v)
			link_ask_children(host, host_netns_fd, link.ifindex, address,
				seen ? &seen[is_ipv6(address)] : NULL, &ret->answers);
	}
	return 0;
}

/* --- children of the node's links --------------------------------------------------------- */

#define CHILD_SEARCH_MS 20 /* for one address; other pods wait meanwhile */
#define CHILD_AGE_MS    32 /* as long as the rounds of a probe last */

struct child_search {
	uint32_t parent;
	const char *address;
	struct strmap *answers;
};

/* statd knows the addresses of netclaim's own links, and a marked one may be that of a pod that has just ended. */
static bool on_far_holder(void *ctx, const struct link_info *child)
{
	const struct child_search *s = ctx;

	if (child->far_lower != s->parent || !child->up || link_is_marked(child) ||
		(!str_equal(child->kind, "macvlan") && !str_equal(child->kind, "ipvlan")))
		return false;
	strmap_set(s->answers, s->address, child->mac);
	return true;
}

void link_ask_children(struct nl *host, int host_netns_fd, int parent, const char *address,
	struct far_addresses *seen, struct strmap *answers)
{
	struct child_search s = {(uint32_t)parent, address, answers};
	const struct far_child_search search = {.address = ip_prefix_from(address),
		.seen = seen,
		.max_age_ms = CHILD_AGE_MS,
		.max_ms = CHILD_SEARCH_MS,
		.each = on_far_holder,
		.ctx = &s};
	struct err ignored;

	if (!strmap_get(answers, address))
		(void)nl_far_child_search(host, host_netns_fd, &search, &ignored);
}

/* --- alone -------------------------------------------------------------------------------- */

/* A solicitation needs a link-local address, and that of the kernel is tentative for a second. This
 * one ends when the link leaves the namespace. */
[[nodiscard]] static int add_link_local(struct nl *nl, int ifindex, struct err *err)
{
	struct link_address a = {.local = ip_prefix_from("fe80::/64"),
		.flags = IFA_F_NODAD,
		.scope = RT_SCOPE_LINK};
	cleanup_address_list struct address_list present = {};

	if (nl_address_list_all(nl, ifindex, &present, err) < 0)
		return -1;
	for (size_t i = 0; i < present.n; i++)
		if (present.v[i].flags & IFA_F_NODAD)
			return 0;
	(void)!getrandom(a.local.bytes + 8, 8, 0); /* up to 256 bytes are never short */
	return nl_address_add(nl, ifindex, &a, err);
}

/* The namespace has no traffic, so its entries may be replaced. The entry for a unicast has the MAC address from the start, so
 * only its state shows an answer. */
[[nodiscard]] static int ask_by_lone_link(struct nl *nl, const struct link_info *link,
	const struct device_ask *ask, const char *address, struct device_ask_result *to,
	struct err *err)
{
	struct link_neighbor host = {.address = ip_prefix_from(address)};
	const char *mac = strmap_get(&ask->hosts, address);
	struct neighbor_entry entry;

	if (!has_neighbors(link) || !has_carrier(link, to))
		return 0;
	/* the attach says why a link cannot have IPv6, as with a small MTU */
	if (is_ipv6(address) && add_link_local(nl, link->ifindex, err) < 0)
		return 0;
	if (nl_neighbor_get(nl, link->ifindex, &host.address, &entry, err) < 0)
		return -1;
	if (!ask->is_first.v && (mac ? entry.is_reachable : *entry.mac)) {
		take_answer(&entry, link->mac, address, to);
		return 0;
	}
	if (!ask->sends.v)
		return 0;
	if (entry.exists && nl_neighbor_remove(nl, link->ifindex, &host, err) < 0)
		return -1;
	if (!mac)
		return nl_neighbor_solicit(nl, link->ifindex, &host.address, err);
	(void)snprintf(host.mac, sizeof(host.mac), "%s", mac);
	return nl_neighbor_probe(nl, link->ifindex, &host, err);
}

[[nodiscard]] static int listen_on_parent(struct nl *host, const struct link_info *ipvlan,
	const struct device_ask *ask, const char *address, struct device_ask_result *to,
	struct err *err)
{
	const struct ip_prefix ip = ip_prefix_from(address);
	const int parent = (int)ipvlan->far_lower;
	const int rc = read_entry_of_node(host, parent, ipvlan->mac, ask, address, to, err);

	return rc > 0 && ask->is_first.v ? nl_neighbor_expect(host, parent, &ip, err)
					 : MIN(rc, 0);
}

/* In the modes of layer 3 an ipvlan has no neighbors, so its parent asks, from an address of the node. */
[[nodiscard]] static int ask_by_ipvlan(struct nl *nl, struct nl *host,
	const struct link_info *link, const struct device_ask *ask, const char *address,
	struct device_ask_result *to, struct err *err)
{
	cleanup_link_info struct link_info parent = {};

	if (has_neighbors(link)) {
		if (!is_ipv6(address) &&
			listen_on_parent(host, link, ask, address, to, err) < 0)
			return -1;
		return ask_by_lone_link(nl, link, ask, address, to, err);
	}
	if (nl_link_get_by_index(host, (int)link->far_lower, &parent, err) < 0)
		return -1;
	return has_neighbors(&parent) ? ask_by_node(host, &parent, ask, address, to, err) : 0;
}

int link_ask_alone(struct nl *nl, struct nl *host, int host_netns_fd,
	const struct device_ask *ask, struct device_ask_result *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	bool is_ipvlan;

	if (!ask->if_name)
		return err_set(err, ERR_INVALID, "ifName: is missing");
	/* without a table of local routes every address is a broadcast: __inet_dev_addr_type() */
	if (nl_link_get(nl, ask->if_name, &link, err) < 0 ||
		(ask->is_first.v && nl_link_set_up(nl, LOOPBACK_INDEX, true, err) < 0))
		return -1;
	is_ipvlan = str_equal(link.kind, "ipvlan") && link.far_lower;
	for (size_t i = 0; i < ask->addresses.n; i++) {
		const char *address = ask->addresses.v[i];

		if ((is_ipvlan ? ask_by_ipvlan(nl, host, &link, ask, address, ret, err)
			       : ask_by_lone_link(nl, &link, ask, address, ret, err)) < 0)
			return err_wrap(err, "asking for %s", address);
		/* other ipvlans answer with this link's own MAC address, so their addresses are read from the kernel */
		if (is_ipvlan && ask->reads_children.v)
			link_ask_children(host, host_netns_fd, (int)link.far_lower, address,
				NULL, &ret->answers);
	}
	return 0;
}
