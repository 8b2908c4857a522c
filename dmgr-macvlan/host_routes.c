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

#include "common/manager/link_rules.h"
#include "common/netdev/nl_hosts.h"
#include "common/netdev/nl_neighbor.h"
#include "common/netdev/nl_route.h"

void host_routes_fini(struct host_routes *routes)
{
	free(routes->v);
	*routes = (struct host_routes){0};
}

/* --- what is wanted ----------------------------------------------------------------------- */

static bool read_subnet(const struct link_address *a, struct ip_span *ret)
{
	return a->scope < RT_SCOPE_LINK && !a->is_tentative && !*a->peer &&
	       ip_span_of_subnet(a->local, ret);
}

/* Pods keep the source as a neighbor, so it must be an address that stays: the oldest, and no
 * temporary or virtual one. The kernel lists the oldest of IPv4 first, and that of IPv6 last. */
static bool choose_source(const struct address_list *own, struct ip address, struct ip *ret)
{
	const bool is_v6 = ip_is_v6(address);
	struct ip_span subnet;

	for (size_t i = 0; i < own->n; i++) {
		const struct link_address *a = &own->v[is_v6 ? own->n - 1 - i : i];

		if (read_subnet(a, &subnet) && ip_compare(subnet.first, address) <= 0 &&
			ip_compare(address, subnet.last) <= 0 && ip_parse(a->local, ret) &&
			ip_is_v6(*ret) == is_v6)
			return true;
	}
	return false;
}

static void want_route(struct host_routes *to, const struct child *child,
	const struct address_list *own, struct ip address)
{
	struct host_route route = {.address = address, .child = child};

	if (!choose_source(own, address, &route.source))
		return;
	to->v = array_grown(to->v, to->n, &to->allocated, sizeof(route));
	to->v[to->n++] = route;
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
	struct ip_span subnet;
	struct ip address;

	for (size_t i = 0; i < child->addresses.n; i++)
		if (ip_parse(child->addresses.v[i], &address))
			want_route(to, child, own, address);
	for (size_t i = 0; child->has_eui64 && i < own->n; i++)
		if (read_subnet(&own->v[i], &subnet) && subnet.first.high == subnet.last.high &&
			subnet.last.low - subnet.first.low == UINT64_MAX)
			want_route(to, child, own,
				(struct ip){subnet.first.high, eui64_of(child->mac)});
}

/* Of two children with one address, the one that was attached later comes first, and gets the route. */
static int compare_routes(const void *a, const void *b)
{
	const struct host_route *ra = a, *rb = b;
	const int order = ip_compare(ra->address, rb->address);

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
		if (n == 0 || ip_compare(routes->v[n - 1].address, routes->v[i].address) != 0)
			routes->v[n++] = routes->v[i];
	routes->n = n;
}

static int compare_address(const void *address, const void *route)
{
	return ip_compare(
		*(const struct ip *)address, ((const struct host_route *)route)->address);
}

/* NULL: it is not wanted, or it is refused. */
static struct host_route *find_route(
	const struct host_routes *routes, const struct link_host *host)
{
	struct host_route *route;
	struct ip address;

	if (!routes->n || !ip_parse(host->address, &address))
		return NULL;
	route = bsearch(&address, routes->v, routes->n, sizeof(*route), compare_address);
	return route && !route->refusal ? route : NULL;
}

static int refuse_gateways(
	struct nl *host, int parent, const struct host_routes *routes, struct err *err)
{
	cleanup_host_list struct host_list gateways = {0};

	if (routes->n && nl_hosts_gateways(host, parent, &gateways, err) < 0)
		return -1;
	for (size_t i = 0; i < gateways.n; i++) {
		struct host_route *route = find_route(routes, &gateways.v[i]);

		if (route)
			route->refusal = "it is a gateway of the node";
	}
	return 0;
}

/* --- the kernel's tables ------------------------------------------------------------------ */

static struct link_route route_to(const char *address, const char *source)
{
	const bool is_v6 = strchr(address, ':');
	struct link_route route = {
		.table = RT_TABLE_MAIN,
		.scope = is_v6 ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK,
		.proto = LINK_PROTO,
		.type = RTN_UNICAST,
	};

	(void)snprintf(route.destination, sizeof(route.destination), "%.*s/%d", IP_TEXT_SIZE,
		address, is_v6 ? 128 : 32);
	(void)snprintf(route.source, sizeof(route.source), "%s", source);
	return route;
}

static int delete_other_routes(
	struct nl *host, int link, const struct host_routes *routes, struct err *err)
{
	cleanup_host_list struct host_list present = {0};
	char source[IP_TEXT_SIZE];

	if (nl_hosts_routed(host, link, LINK_PROTO, &present, err) < 0)
		return -1;
	for (size_t i = 0; i < present.n; i++) {
		const struct link_route old = route_to(present.v[i].address, "");
		struct host_route *route = find_route(routes, &present.v[i]);

		if (route && strcmp(ip_format(route->source, source), present.v[i].source) == 0)
			route->has_route = true;
		else if (nl_route_del(host, link, &old, err) < 0)
			return err_wrap(err, "deleting the route to %s", present.v[i].address);
	}
	return 0;
}

static void refuse_routed_elsewhere(
	struct nl *host, int parent, const struct host_routes *routes)
{
	char address[IP_TEXT_SIZE];

	LIST_FOR_EACH (struct host_route, route, routes)
		if (!route->refusal && !route->has_route &&
			!nl_host_is_on_link(host, parent, ip_format(route->address, address)))
			route->refusal =
				"the node has the address itself, or another route to it";
}

static int delete_other_neighbors(
	struct nl *host, int link, const struct host_routes *routes, struct err *err)
{
	cleanup_host_list struct host_list present = {0};

	if (nl_hosts_permanent(host, link, &present, err) < 0)
		return -1;
	for (size_t i = 0; i < present.n; i++) {
		struct host_route *route = find_route(routes, &present.v[i]);

		if (route)
			route->has_neighbor =
				strcasecmp(route->child->mac, present.v[i].mac) == 0;
		else if (nl_host_forget(host, link, present.v[i].address, err) < 0)
			return err_wrap(err, "deleting the neighbor %s", present.v[i].address);
	}
	return 0;
}

static int add_missing(
	struct nl *host, int link, const struct host_route *wanted, struct err *err)
{
	struct link_neighbor neighbor = {.proto = LINK_PROTO};
	char source[IP_TEXT_SIZE];
	struct link_route route;

	if (wanted->refusal || (wanted->has_route && wanted->has_neighbor))
		return 0;
	route = route_to(ip_format(wanted->address, neighbor.address),
		ip_format(wanted->source, source));
	memcpy(neighbor.mac, wanted->child->mac, sizeof(wanted->child->mac));
	if ((!wanted->has_neighbor && nl_neighbor_set(host, link, &neighbor, err) < 0) ||
		(!wanted->has_route && nl_route_add(host, link, &route, err) < 0))
		return err_wrap(err, "adding the route to %s", neighbor.address);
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
