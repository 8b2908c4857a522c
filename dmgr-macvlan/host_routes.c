/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each address gets a route and a permanent neighbor. The kernel's tables are compared with what is
 * wanted each time, so no earlier state is needed after a kill.
 *
 * A claim may name any address. A route is added only if the node would otherwise ask for the
 * address on the parent, and the address is none of its gateways.
 */
#include "dmgr-macvlan/host_routes.h"

#include <string.h>
#include <strings.h>

#include "common/manager/routing/link_rules.h"
#include "common/netdev/links/nl_neighbor.h"
#include "common/netdev/links/nl_route.h"

/* --- what is wanted ----------------------------------------------------------------------- */

static bool has_subnet(const struct link_address *a)
{
	return a->scope < RT_SCOPE_LINK && !a->is_tentative && !a->peer.bits;
}

/* Pods keep the source as a neighbor, so it must be an address that stays: the oldest, and no
 * temporary or virtual one. The kernel lists the oldest of IPv4 first, and that of IPv6 last. */
static struct ip_prefix choose_source(
	const struct address_list *own, const struct ip_prefix *address)
{
	for (size_t i = 0; i < own->n; i++) {
		const struct link_address *a =
			&own->v[ip_prefix_is_v6(address) ? own->n - 1 - i : i];

		if (has_subnet(a) && ip_prefix_has(&a->local, address))
			return ip_prefix_host(&a->local);
	}
	return (struct ip_prefix){};
}

static void want_route(struct host_routes *to, const struct child *child,
	const struct address_list *own, struct ip_prefix address)
{
	const struct host_route route = {.address = ip_prefix_host(&address),
		.source = choose_source(own, &address),
		.child = child};

	if (route.source.bits)
		LIST_ADD(to, route);
}

/* The interface identifier of a MAC address: RFC 4291, appendix A. */
static uint64_t eui64_of(const char *mac)
{
	uint64_t bits = 0;

	for (size_t i = 0; i < ETH_ALEN; i++)
		bits = bits << 8 | strtoul(mac + 3 * i, NULL, 16);
	return ((bits >> 24) << 40 | UINT64_C(0xfffe) << 24 | (bits & 0xffffff)) ^
	       UINT64_C(1) << 57;
}

void host_routes_add(
	struct host_routes *to, const struct child *child, const struct address_list *own)
{
	for (size_t i = 0; i < child->addresses.n; i++)
		want_route(to, child, own, ip_prefix_from(child->addresses.v[i]));
	LIST_FOR_EACH (const struct link_address, a, own)
		if (child->has_eui64 && has_subnet(a) && a->local.length == 64)
			want_route(to, child, own,
				ip_to_prefix((struct ip){.high = ip_of(&a->local).high,
					.low = eui64_of(child->mac)}));
}

static int compare_address(const void *address, const void *route)
{
	return ip_compare(ip_of(address), ip_of(&((const struct host_route *)route)->address));
}

/* Of two children with one address, the one that was attached later comes first, and gets the route. */
static int compare_routes(const void *a, const void *b)
{
	const struct host_route *ra = a, *rb = b;
	const int order = compare_address(&ra->address, rb);

	if (order || ra->child->attach_number == rb->child->attach_number)
		return order ? order : rb->child->ifindex - ra->child->ifindex;
	return ra->child->attach_number > rb->child->attach_number ? -1 : 1;
}

static void sort_routes(struct host_routes *routes)
{
	size_t n = 0;

	if (routes->n)
		qsort(routes->v, routes->n, sizeof(*routes->v), compare_routes);
	for (size_t i = 0; i < routes->n; i++)
		if (n == 0 ||
			!ip_address_equal(&routes->v[n - 1].address, &routes->v[i].address))
			routes->v[n++] = routes->v[i];
	routes->n = n;
}

/* NULL: it is not wanted, or it is refused. */
static struct host_route *find_route(
	const struct host_routes *routes, const struct ip_prefix *address)
{
	struct host_route *route;

	if (!routes->n || !address->bits)
		return NULL;
	route = bsearch(address, routes->v, routes->n, sizeof(*route), compare_address);
	return route && !route->refusal ? route : NULL;
}

[[nodiscard]] static int refuse_gateways(
	struct nl *host, int parent, const struct host_routes *routes, struct err *err)
{
	cleanup_route_list struct route_list hops = {};

	if (routes->n && nl_route_list_hops(host, parent, &hops, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_route, hop, &hops) {
		struct host_route *route = find_route(routes, &hop->gateway);

		if (route)
			route->refusal = "it is a gateway of the node";
	}
	return 0;
}

/* --- the kernel's tables ------------------------------------------------------------------ */

[[nodiscard]] static int delete_other_routes(
	struct nl *host, int link, const struct host_routes *routes, struct err *err)
{
	cleanup_route_list struct route_list present = {};

	if (nl_route_list_hops(host, link, &present, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_route, old, &present) {
		struct host_route *route = find_route(routes, &old->destination);

		if (old->proto != LINK_PROTO || old->table != RT_TABLE_MAIN ||
			old->destination.length != old->destination.bits)
			continue;
		if (route && ip_address_equal(&route->source, &old->source))
			route->has_route = true;
		else if (nl_route_del(host, old, err) < 0)
			return err_wrap(err, "deleting the route to %s",
				ip_address_text(&old->destination).s);
	}
	return 0;
}

static void refuse_routed_elsewhere(
	struct nl *host, int parent, const struct host_routes *routes)
{
	LIST_FOR_EACH (struct host_route, route, routes)
		if (!route->refusal && !route->has_route &&
			!nl_route_is_direct(host, parent, &route->address))
			route->refusal =
				"the node has the address itself, or another route to it";
}

[[nodiscard]] static int delete_other_neighbors(
	struct nl *host, int link, const struct host_routes *routes, struct err *err)
{
	cleanup_neighbor_list struct neighbor_list present = {};

	if (nl_neighbor_list_permanent(host, link, &present, err) < 0)
		return -1;
	for (size_t i = 0; i < present.n; i++) {
		struct host_route *route = find_route(routes, &present.v[i].address);

		if (route)
			route->has_neighbor =
				strcasecmp(route->child->mac, present.v[i].mac) == 0;
		else if (nl_neighbor_remove(host, link, &present.v[i], err) < 0)
			return err_wrap(err, "deleting the neighbor %s",
				ip_address_text(&present.v[i].address).s);
	}
	return 0;
}

[[nodiscard]] static int add_missing(
	struct nl *host, int link, const struct host_route *wanted, struct err *err)
{
	struct link_neighbor neighbor = {.address = wanted->address, .proto = LINK_PROTO};
	const struct link_route route = {
		.destination = wanted->address,
		.source = wanted->source,
		.ifindex = link,
		.table = RT_TABLE_MAIN,
		.scope = ip_prefix_is_v6(&wanted->address) ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK,
		.proto = LINK_PROTO,
		.type = RTN_UNICAST,
	};

	if (wanted->refusal || (wanted->has_route && wanted->has_neighbor))
		return 0;
	memcpy(neighbor.mac, wanted->child->mac, sizeof(wanted->child->mac));
	if ((!wanted->has_neighbor && nl_neighbor_set(host, link, &neighbor, err) < 0) ||
		(!wanted->has_route && nl_route_add(host, &route, err) < 0))
		return err_wrap(
			err, "adding the route to %s", ip_address_text(&wanted->address).s);
	return 0;
}

/* A route that cannot be added does not keep the others from it. */
int host_routes_apply(
	struct nl *host, int parent, int link, struct host_routes *routes, struct err *err)
{
	struct err later;
	int rc = 0;

	sort_routes(routes);
	if (refuse_gateways(host, parent, routes, err) < 0 ||
		delete_other_routes(host, link, routes, err) < 0)
		return -1;
	refuse_routed_elsewhere(host, parent, routes);
	if (delete_other_neighbors(host, link, routes, err) < 0)
		return -1;
	for (size_t i = 0; i < routes->n; i++)
		if (add_missing(host, link, &routes->v[i], rc < 0 ? &later : err) < 0)
			rc = -1;
	return rc;
}
