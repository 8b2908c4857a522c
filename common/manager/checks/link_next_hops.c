/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/checks/link_next_hops.h"

#include "common/manager/routing/link_router.h"
#include "common/netdev/links/nl_filter.h"
#include "common/netdev/links/nl_neighbor.h"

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
[[nodiscard]] static int list_hops(const struct link_inspection *k,
	const struct link_info *link, const struct address_list *addresses, struct hop_list *to,
	struct err *err)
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

/* --- what the kernel knows of them -------------------------------------------------------- */

/* NULL: the node has no address in a subnet with this one. */
static const struct own_address *node_address_near(const struct node_net *node, struct ip ip)
{
	LIST_FOR_EACH (const struct own_address, own, &node->own)
		if (own_address_has_subnet(own) && ip_compare(own->subnet.first, ip) <= 0 &&
			ip_compare(ip, own->subnet.last) <= 0)
			return own;
	return NULL;
}

/* A router that only the pod's routes name, such as an advertised one, is never asked from the node. */
[[nodiscard]] static int find_link_of_node(const struct link_inspection *k,
	const struct link_router *router, struct link_findings *to, struct err *err)
{
	const struct own_address *near = node_address_near(k->node, ip_of(&router->address));
	struct neighbor_entry entry;

	if (!near || router->is_from_pod || ip_prefix_is_link_local(&router->address))
		return 0;
	if (nl_neighbor_get(k->host, near->ifindex, &router->address, &entry, err) < 0)
		return -1;
	if (!entry.is_static)
		to->node_ifindex = (struct rec_int){near->ifindex, true};
	return 0;
}

/* A host with a static entry is left out. */
[[nodiscard]] static int read_hop(const struct link_inspection *k, int ifindex,
	const struct ip_prefix *address, bool is_router, struct next_hops *to, struct err *err)
{
	struct neighbor_entry entry;
	bool is_confirmed, has_failed;

	if (nl_neighbor_get(k->pod, ifindex, address, &entry, err) < 0)
		return -1;
	is_confirmed =
		neighbor_entry_is_confirmed(&entry, (uint64_t)k->request->confirmed_ms.v);
	has_failed = neighbor_entry_has_failed(&entry, (uint64_t)k->request->failed_ms.v);
	if (!entry.is_static)
		LIST_ADD(to, (struct next_hop){.address = xstrdup(ip_address_text(address).s),
				     .is_router = {is_router, is_router},
				     .answers = {is_confirmed, is_confirmed || has_failed},
				     .mac = *entry.mac ? xstrdup(entry.mac) : NULL});
	return 0;
}

/* As by an AF_XDP program, a bond or switch of the pod's own, or the redirection of Kata Containers. */
static bool is_intercepted(const struct link_inspection *k, const struct link_info *link,
	const struct link_findings *found)
{
	cleanup_link_info struct link_info master = {};
	struct err gone;

	return found->has_xdp.v || nl_filter_may_redirect(k->pod, link->ifindex) ||
	       (link->master &&
		       nl_link_get_by_index(k->pod, (int)link->master, &master, &gone) == 0 &&
		       !master.vrf_table);
}

int link_read_next_hops(const struct link_inspection *k, const struct link_info *link,
	const struct address_list *addresses, struct link_findings *to, struct err *err)
{
	struct hop_list hops = {};

	if (list_hops(k, link, addresses, &hops, err) < 0)
		return -1;
	for (size_t i = 0; i < hops.n; i++)
		if (read_hop(k, link->ifindex, &hops.v[i].address, i < hops.n_routers,
			    &to->next_hops, err) < 0)
			return -1;
	if (hops.n > 0 && is_intercepted(k, link, to))
		to->is_intercepted = (struct rec_bool){true, true};
	if (hops.n_routers == 0)
		return 0;
	to->router = xstrdup(ip_address_text(&hops.v[0].address).s);
	return find_link_of_node(k, &hops.v[0], to, err);
}
