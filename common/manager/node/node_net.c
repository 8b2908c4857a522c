/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/node/node_net.h"

#include <linux/netlink.h>
#include <stdlib.h>

#include "common/base/hash.h"
#include "common/netdev/links/node_addresses.h"
#include "common/netdev/netlink/reports.h"

int node_net_open(struct node_net *net, struct err *err)
{
	*net = (struct node_net){
		.reports_fd = reports_open(NETLINK_ROUTE, "reports of addresses", err)};
	net->wake_fd = reports_open(NETLINK_ROUTE, "reports of addresses", err);
	return net->reports_fd < 0 || net->wake_fd < 0 ? -1 : 0;
}

static void forget_network(struct node_net *net)
{
	free(take_ptr(net->own.v));
	net->own.n = net->own.max = 0;
	free(take_ptr(net->routers.v));
	net->routers.n = 0;
	ip_set_fini(&net->addresses);
	ip_set_fini(&net->next_hops);
	ip_set_fini(&net->subnets);
}

void node_net_fini(struct node_net *net)
{
	forget_network(net);
	close_fd(&net->reports_fd);
	close_fd(&net->wake_fd);
}

bool own_address_has_subnet(const struct own_address *a)
{
	return ip_compare(a->subnet.first, a->subnet.last) != 0;
}

static bool span_has(struct ip_span span, struct ip ip)
{
	return ip_compare(span.first, ip) <= 0 && ip_compare(ip, span.last) <= 0;
}

struct ip_prefix node_net_router(const struct node_net *net, const struct own_address *a)
{
	const struct node_router *best = NULL;

	LIST_FOR_EACH (const struct node_router, router, &net->routers) {
		const bool is_in_subnet =
			ip_prefix_is_link_local(&router->address)
				? ip_is_v6(a->ip)
				: span_has(a->subnet, ip_of(&router->address));

		if (router->ifindex == a->ifindex && is_in_subnet &&
			(!best || router->rank < best->rank))
			best = router;
	}
	return best ? best->address : (struct ip_prefix){};
}

static struct own_address own_address_of(const struct node_address *from)
{
	return (struct own_address){.ip = ip_of(&from->prefix),
		.subnet = ip_span_of(&from->prefix),
		.ifindex = from->ifindex,
		.length = from->prefix.length};
}

static int compare_own(const void *left, const void *right)
{
	const struct own_address *a = left, *b = right;
	const int order = ip_compare(a->ip, b->ip);

	return order ? order : (a->ifindex > b->ifindex) - (a->ifindex < b->ifindex);
}

/* --- reading ------------------------------------------------------------------------------ */

struct listing {
	struct node_net *net;
	size_t n_sorted; /* spans of next_hops when they were last sorted */
};

/* A router has a million routes and few next hops, so repetitions are merged on the way. */
static void add_next_hop(struct listing *l, struct ip ip)
{
	struct ip_set *hops = &l->net->next_hops;

	ip_set_append(hops, (struct ip_span){ip, ip});
	if (hops->n > 2 * l->n_sorted + 64) {
		ip_set_sort(hops);
		l->n_sorted = hops->n;
	}
}

/* Routes are listed after addresses. DHCPv6 gives a /128, and a router names the subnet. */
static void add_route(struct node_net *net, bool is_default, const struct own_address *route)
{
	LIST_FOR_EACH (struct own_address, a, &net->own) {
		if (a->ifindex != route->ifindex)
			continue;
		if (is_default) {
			a->is_on_uplink = true;
		} else if (!own_address_has_subnet(a) && span_has(route->subnet, a->ip)) {
			a->subnet = route->subnet;
			a->length = route->length;
			ip_set_append(&net->subnets, a->subnet);
		}
	}
}

static void on_listed(void *listing, const struct node_address *address)
{
	struct listing *l = listing;
	struct node_net *net = l->net;
	const struct own_address a = own_address_of(address);

	if (address->kind == NODE_NEXT_HOP) {
		add_next_hop(l, a.ip);
		return;
	}
	if (address->kind == NODE_DEFAULT && address->gateway.bits == address->prefix.bits)
		LIST_ADD(&net->routers,
			(struct node_router){address->gateway, address->ifindex,
				(uint64_t)!address->is_of_main_table << 32 | address->metric});
	if (address->kind != NODE_OWN) {
		add_route(net, address->kind == NODE_DEFAULT, &a);
		return;
	}
	net->own.v = array_grown(net->own.v, net->own.n, &net->own.max, sizeof(a));
	net->own.v[net->own.n++] = a;
	ip_set_append(&net->addresses, (struct ip_span){a.ip, a.ip});
	if (own_address_has_subnet(&a))
		ip_set_append(&net->subnets, a.subnet);
}

static int compare_with_length(const void *left, const void *right)
{
	const struct own_address *a = left, *b = right;
	const int order = compare_own(a, b);

	return order ? order : (int)a->length - (int)b->length;
}

/* A listing that a change has interrupted is repeated, and has then named some addresses twice. */
static void sort_own_once_each(struct node_net *net)
{
	size_t n = 0;

	if (net->own.n > 0)
		qsort(net->own.v, net->own.n, sizeof(*net->own.v), compare_with_length);
	LIST_FOR_EACH (const struct own_address, a, &net->own)
		if (n == 0 || compare_with_length(&net->own.v[n - 1], a) != 0)
			net->own.v[n++] = *a;
	net->own.n = n;
}

static uint64_t hash_of(const struct ip_set *set)
{
	return set->n > 0 ? hash_bytes_64(set->v, set->n * sizeof(*set->v)) : 0;
}

[[nodiscard]] static int read_network(struct node_net *net, struct nl *host, struct err *err)
{
	struct listing l = {.net = net};
	uint64_t hashes[2];

	forget_network(net);
	if (node_addresses_list(host, on_listed, &l, err) < 0)
		return -1;
	sort_own_once_each(net);
	ip_set_sort(&net->addresses);
	ip_set_sort(&net->next_hops);
	ip_set_sort(&net->subnets);
	hashes[0] = hash_of(&net->addresses);
	hashes[1] = hash_of(&net->next_hops);
	net->hash = (int64_t)(hash_bytes_64(hashes, sizeof(hashes)) >> 1);
	net->is_current = true;
	return 0;
}

/* --- changes ------------------------------------------------------------------------------ */

static bool is_known(
	const struct node_net *net, enum node_address_kind kind, const struct own_address *a)
{
	if (kind == NODE_NEXT_HOP)
		return ip_set_has(&net->next_hops, a->ip);
	return kind == NODE_OWN && net->own.n > 0 &&
	       bsearch(a, net->own.v, net->own.n, sizeof(*a), compare_own);
}

/* The kernel also reports an address whose lifetime a router or DHCP server has renewed. */
static void on_changed(void *ctx, const struct node_address *address)
{
	struct node_net *net = ctx;
	const struct own_address a = own_address_of(address);

	if (net->is_current)
		net->is_current = !address->is_removed && is_known(net, address->kind, &a);
}

/* The kernel delivers a report to one socket after the other, so reports_fd may not have it yet. */
void node_net_wake(struct node_net *net)
{
	if (!node_addresses_drain(net->wake_fd, on_changed, net))
		net->is_current = false;
}

int node_net_update(struct node_net *net, struct nl *host, struct err *err)
{
	if (!net->is_watched && (node_addresses_watch(net->reports_fd, err) < 0 ||
					node_addresses_watch_own(net->wake_fd, err) < 0))
		return -1;
	net->is_watched = true;
	if (!node_addresses_drain(net->reports_fd, on_changed, net))
		net->is_current = false;
	return net->is_current ? 0 : read_network(net, host, err);
}
