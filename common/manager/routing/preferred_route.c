/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The pod's own default route stays as it is, so the preferred route needs a lower metric.
 *
 * In IPv4 the usual metric is 0 already. The preferred route then gets the same metric, and is put first. Of
 * such routes the kernel takes the next one as soon as the neighbor entry of a gateway is stale, but only
 * if both have the same scope (fib_select_default(), net/ipv4/fib_semantics.c). So it has the scope "site".
 *
 * In IPv6 routes with the same metric share the traffic. If no lower metric is free, the route yields, and is also
 * added as its two halves, which are more specific. netclaim 0.5 and earlier did that for every preferred route. It is
 * the last resort, because VPN clients add the same halves, or expect that only a default route covers everything.
 */
#include "common/manager/routing/preferred_route.h"

#include <linux/icmpv6.h>

#include "common/manager/routing/link_rules.h"
#include "common/netdev/netlink/nl.h"

/* The metric that a preferred link gives the routes of advertised routers. A configured route must not have it, because the
 * kernel ignores an advertisement whose route exists already. */
#define ADVERTISED_METRIC 1

/* A summary of the default routes in the table that is to get a preferred route. */
struct defaults {
	const struct link_route *own; /* the preferred route itself, if the table has it */
	uint32_t first_free; /* the lowest metric behind those of other preferred routes */
	uint32_t lowest,
		highest;    /* metrics of the rest; lowest is UINT32_MAX if there is none */
	bool has_preferred; /* of another link */
};

static bool is_default_or_half(const void *ctx UNUSED, const struct link_route *route)
{
	return route->destination.length <= 1;
}

static bool has_same_hop(const struct link_route *a, const struct link_route *b)
{
	return a->ifindex == b->ifindex && a->proto == b->proto &&
	       ip_address_equal(&a->gateway, &b->gateway);
}

bool route_is_preferred(const struct link_route *route)
{
	if (ip_prefix_is_v6(&route->destination))
		return route->pref == ICMPV6_ROUTER_PREF_HIGH && route->proto != RTPROT_RA;
	return route->scope == RT_SCOPE_SITE ||
	       (route->scope == RT_SCOPE_LINK && route->proto == LINK_PROTO);
}

static struct defaults sort_defaults(
	const struct route_list *routes, const struct link_route *wanted)
{
	struct defaults d = {
		.first_free = ip_prefix_is_v6(&wanted->destination) ? ADVERTISED_METRIC + 1 : 0,
		.lowest = UINT32_MAX};

	LIST_FOR_EACH (const struct link_route, route, routes) {
		if (route->destination.length > 0 ||
			(route->proto == RTPROT_RA && route->metric == ADVERTISED_METRIC))
			continue;
		if (has_same_hop(route, wanted)) {
			d.own = d.own ? d.own
				      : route; /* the kernel lists the first one first */
			continue;
		}
		d.highest = MAX(d.highest, route->metric);
		d.has_preferred |= route_is_preferred(route);
		if (route_is_preferred(route))
			d.first_free = MAX(d.first_free, route->metric + 1);
		else
			d.lowest = MIN(d.lowest, route->metric);
	}
	return d;
}

static int add_unless_there(struct nl *pod, const struct link_route *route, struct err *err)
{
	return nl_route_add(pod, route, err) < 0 && err->kind != ERR_CONFLICT ? -1 : 0;
}

/* Deletes the halves of the route, and its copies with another metric. */
static int delete_earlier_form(struct nl *pod, const struct route_list *routes,
	const struct link_route *kept, struct err *err)
{
	LIST_FOR_EACH (const struct link_route, route, routes)
		if (has_same_hop(route, kept) &&
			(route->destination.length > 0 || route->metric != kept->metric) &&
			nl_route_del(pod, route, err) < 0)
			return -1;
	return 0;
}

/* For a route that cannot be first. If another link has a preferred route, that one must stay in use, so no halves are added. */
static int add_last(struct nl *pod, const struct route_list *routes, struct link_route route,
	const struct defaults *d, struct err *err)
{
	route.metric = d->own ? d->own->metric : d->highest + 1;
	if (add_unless_there(pod, &route, err) < 0)
		return -1;
	if (d->has_preferred)
		return delete_earlier_form(pod, routes, &route, err);
	route.destination.length = 1;
	for (int half = 0; half < 2; half++) {
		route.destination.bytes[0] = half ? 0x80 : 0;
		if (add_unless_there(pod, &route, err) < 0)
			return -1;
	}
	return 0;
}

static int add_behind_preferred(struct nl *pod, const struct link_route *route, struct err *err)
{
	const bool v6 = ip_prefix_is_v6(&route->destination);
	const struct route_filter filter = {.family = ip_prefix_family(&route->destination),
		.table = route->table,
		.match = is_default_or_half};
	cleanup_route_list struct route_list routes = {0};
	struct link_route first = *route;
	struct defaults d;

	if (nl_route_find(pod, &filter, &routes, err) < 0)
		return -1;
	d = sort_defaults(&routes, route);
	if (d.own && (d.own->metric < d.lowest ||
			     (route_is_preferred(d.own) &&
				     (d.own->gateway.bits || d.own->metric == d.lowest))))
		return delete_earlier_form(pod, &routes, d.own, err);
	if (d.first_free > d.lowest || (v6 && d.first_free == d.lowest))
		return add_last(pod, &routes, first, &d, err);
	if (first.metric < d.first_free || first.metric >= d.lowest)
		first.metric = d.first_free;
	if (v6)
		first.pref = ICMPV6_ROUTER_PREF_HIGH;
	else if (first.gateway.bits)
		first.scope = RT_SCOPE_SITE;
	if ((v6 ? nl_route_add : nl_route_prepend)(pod, &first, err) < 0)
		return -1;
	return delete_earlier_form(pod, &routes, &first, err);
}

static bool has_half(const struct route_list *routes, const struct link_route *whole)
{
	LIST_FOR_EACH (const struct link_route, route, routes)
		if (route->destination.length > 0 && has_same_hop(route, whole))
			return true;
	return false;
}

int preferred_route_convert(struct nl *pod, int ifindex, int family, struct err *err)
{
	const struct route_filter filter = {
		family, ifindex, RT_TABLE_MAIN, .match = is_default_or_half};
	cleanup_route_list struct route_list routes = {0};

	if (nl_route_find(pod, &filter, &routes, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_route, route, &routes)
		if (route->destination.length == 0 && has_half(&routes, route) &&
			add_behind_preferred(pod, route, err) < 0)
			return -1;
	return 0;
}

/* --- among several preferred links -------------------------------------------------------- */

static bool is_of_link_among(
	struct nl *pod, const struct link_route *route, const struct strlist *names)
{
	struct link_info link = {0};
	struct err ignored;
	const bool is_among = nl_link_get_by_index(pod, route->ifindex, &link, &ignored) == 0 &&
			      strlist_has(names, link.name);

	link_info_fini(&link);
	return is_among;
}

/* Deletes the preferred routes of the outranked links that are in front of the wanted one, and lists them. */
static int displace(struct nl *pod, const struct link_route *wanted,
	const struct strlist *outranked, struct route_list *displaced, struct err *err)
{
	const struct route_filter filter = {.family = ip_prefix_family(&wanted->destination),
		.table = wanted->table,
		.proto = LINK_PROTO,
		.match = is_default_or_half};
	cleanup_route_list struct route_list routes = {0};

	if (nl_route_find(pod, &filter, &routes, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_route, route, &routes) {
		if (route->destination.length > 0)
			continue;
		if (has_same_hop(route, wanted))
			break;
		if ((!route_is_preferred(route) && !has_half(&routes, route)) ||
			!is_of_link_among(pod, route, outranked))
			continue;
		if (delete_earlier_form(pod, &routes, route, err) < 0 ||
			nl_route_del(pod, route, err) < 0)
			return -1;
		LIST_ADD(displaced, *route);
	}
	return 0;
}

int preferred_route_add(struct nl *pod, const struct link_route *route,
	const struct strlist *outranked, struct err *err)
{
	cleanup_route_list struct route_list displaced = {0};
	int rc = outranked->n > 0 ? displace(pod, route, outranked, &displaced, err) : 0;
	struct err later;

	if (rc == 0)
		rc = add_behind_preferred(pod, route, err);
	LIST_FOR_EACH (struct link_route, old, &displaced) {
		old->pref = ICMPV6_ROUTER_PREF_MEDIUM;
		if (old->scope == RT_SCOPE_SITE)
			old->scope = RT_SCOPE_UNIVERSE;
		if (add_behind_preferred(pod, old, rc == 0 ? err : &later) < 0)
			rc = -1;
	}
	return rc;
}
