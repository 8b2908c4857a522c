/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/checks/link_next_hops.h"

#include "common/manager/routing/link_router.h"
#include "common/netdev/links/nl_filter.h"
#include "common/netdev/links/nl_neighbor.h"

#define ROUND_OF_NODE 1 /* the node asks the router only if the pod has no answer by then */

struct hop_list {
	struct link_router v[MAX_NEXT_HOPS];
	size_t n, n_routers; /* the routers come first */
};

/* --- which hosts -------------------------------------------------------------------------- */

/* The pod itself is not asked. */
static void add_hop(const struct address_list *addresses, const struct link_router *hop,
	struct hop_list *to)
{
	bool has_source = false;

	if (!hop->address.bits || to->n == MAX_NEXT_HOPS)
		return;
	for (size_t i = 0; i < to->n; i++)
		if (ip_address_equal(&to->v[i].address, &hop->address))
			return;
	LIST_FOR_EACH (const struct link_address, a, addresses) {
		if (ip_address_equal(&a->local, &hop->address))
			return;
		has_source |= a->local.bits == hop->address.bits && a->scope < RT_SCOPE_LINK;
	}
	if (has_source)
		to->v[to->n++] = *hop;
}

/* The destination's family comes first. The node is asked like a route's gateway, and never as a router: its answer
 * does not show that frames reach other hosts. */
static int list_hops(const struct link_inspection *k, const struct link_info *link,
	const struct address_list *addresses, struct hop_list *to, struct err *err)
{
	const struct claimed_link own = {.info = link,
		.config = k->request->allocation->config,
		.addresses = *addresses};
	const bool v6_first = ip_prefix_from(k->request->destination).bits == 128;
	struct link_router routers[2];

	for (int i = 0; i < 2; i++) {
		if (link_router_read(k->pod, k->node, &own, v6_first != i, &routers[i], err) <
			0)
			return -1;
		if (routers[i].address.bits &&
			!ip_set_has(&k->node->addresses, ip_of(&routers[i].address)))
			add_hop(addresses, &routers[i], to);
	}
	to->n_routers = to->n;
	for (int i = 0; i < 2; i++)
		add_hop(addresses, &routers[i], to);
	LIST_FOR_EACH (const struct route_option, route, &own.config->routes)
		if (route->gateway)
			add_hop(addresses,
				&(struct link_router){
					.address = ip_prefix_host(&route->gateway->prefix)},
				to);
	return 0;
}

/* --- asking ------------------------------------------------------------------------------- */

/* NULL: the node has no address in a subnet with this one. */
static const struct own_address *node_address_near(const struct node_net *node, struct ip ip)
{
	LIST_FOR_EACH (const struct own_address, own, &node->own)
		if (own_address_has_subnet(own) && ip_compare(own->subnet.first, ip) <= 0 &&
			ip_compare(ip, own->subnet.last) <= 0)
			return own;
	return NULL;
}

static int ask_router_from_node(const struct link_inspection *k, const struct ip_prefix *router,
	struct link_findings *to, struct err *err)
{
	const struct own_address *near = node_address_near(k->node, ip_of(router));
	struct neighbor_entry entry;

	if (!near || ip_prefix_is_link_local(router))
		return 0;
	if (nl_neighbor_get(k->host, near->ifindex, router, &entry, err) < 0)
		return -1;
	if (entry.is_static)
		return 0;
	if (k->request->round.v > ROUND_OF_NODE) {
		to->router_answers_node = (struct rec_bool){entry.is_reachable, true};
		return 0;
	}
	return nl_neighbor_ask(k->host, near->ifindex, router, entry.mac, err);
}

/* After the first round the pod asks by broadcast: the host may have another MAC address by now. A host with a static entry
 * is not asked, and *to stays unset. */
static int ask_hop(const struct link_inspection *k, int ifindex,
	const struct ip_prefix *address, struct next_hop *to, struct err *err)
{
	struct neighbor_entry entry;

	if (nl_neighbor_get(k->pod, ifindex, address, &entry, err) < 0)
		return -1;
	if (entry.is_static)
		return 0;
	if (k->request->round.v == 0)
		return nl_neighbor_ask(k->pod, ifindex, address, entry.mac, err);
	if (!entry.is_reachable && nl_neighbor_ask(k->pod, ifindex, address, "", err) < 0)
		return -1;
	to->address = xstrdup(ip_address_text(address).s);
	to->answers = (struct rec_bool){entry.is_reachable, true};
	to->mac = entry.is_reachable ? xstrdup(entry.mac) : NULL;
	return 0;
}

/* As by an AF_XDP program, a bond or switch of the pod's own, or the redirection of Kata Containers. */
static bool is_intercepted(const struct link_inspection *k, const struct link_info *link,
	const struct link_findings *found)
{
	cleanup_link_info struct link_info master = {0};
	struct err gone;

	return found->has_xdp.v || nl_filter_may_redirect(k->pod, link->ifindex) ||
	       (link->master &&
		       nl_link_get_by_index(k->pod, (int)link->master, &master, &gone) == 0 &&
		       !master.vrf_table);
}

int link_ask_next_hops(const struct link_inspection *k, const struct link_info *link,
	const struct address_list *addresses, struct link_findings *to, struct err *err)
{
	struct hop_list hops = {0};
	const struct next_hop *router;
	bool has_silent = false;

	if (list_hops(k, link, addresses, &hops, err) < 0)
		return -1;
	for (size_t i = 0; i < hops.n; i++) {
		struct next_hop hop = {.is_router = {i < hops.n_routers, i < hops.n_routers}};

		if (ask_hop(k, link->ifindex, &hops.v[i].address, &hop, err) < 0)
			return -1;
		if (hop.address)
			LIST_ADD(&to->next_hops, hop);
		has_silent |= hop.address && !hop.answers.v;
	}
	if (has_silent && is_intercepted(k, link, to))
		to->is_intercepted = (struct rec_bool){true, true};
	if (hops.n_routers == 0)
		return 0;
	to->router = xstrdup(ip_address_text(&hops.v[0].address).s);
	router = next_hop_find(&to->next_hops, to->router);
	if (!router)
		return 0;
	to->router_answers = router->answers;
	to->router_mac = xstrdup_opt(router->mac);
	return router->answers.v || hops.v[0].is_from_pod
		       ? 0
		       : ask_router_from_node(k, &hops.v[0].address, to, err);
}
