/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Programs expect the default route in use to be the only one with the ordinary metric: they replace it, or delete it and
 * add their own. So the preferred route gets that metric, and the routes of eth0 and of other claimed links are demoted:
 * DEMOTED_METRIC is added to theirs. No state is kept outside the table.
 *
 * The steps lose no packet, and each can follow a kill:
 *
 * 1. The route is added in front of eth0's. In IPv4 it gets the same metric and is put first.
 *    Of such routes the kernel takes the next one as soon as the neighbor entry of a gateway is stale, but only if both have
 *    the same scope (fib_select_default(), net/ipv4/fib_semantics.c). So it has the scope "site". In IPv6 routes with the
 *    same metric share the traffic, so it gets FRONT_METRIC, and is known by its high router preference.
 * 2. The other routes are demoted.
 * 3. In IPv6 the route moves to the ordinary metric.
 *
 * A route that cannot be copied, such as one with several next hops, is not demoted. Step 1 is then the last one.
 */
#include "common/manager/routing/preferred_route.h"

#include <linux/icmpv6.h>
#include <sys/socket.h>

#include "common/manager/origin/link_mark.h"
#include "common/manager/routing/link_rules.h"
#include "common/netdev/netlink/nl.h"

/* Demoted routes stay in front of the advertised routes of links that are not preferred: statd/addresses/link_sysctls.c. */
#define DEMOTED_METRIC  61000
#define DEMOTED_METRICS 4000
/* With the metric 1 a preferred link has its advertised routes. A configured route must not have it, because the
 * kernel ignores an advertisement whose route exists already. */
#define FRONT_METRIC    2
#define MAX_PLACES      16 /* consecutive metrics for the preferred routes of several links */

enum role {
	ROLE_PREFERRED,
	ROLE_OF_ETH0,  /* as the cluster's plugin has made it */
	ROLE_FALLBACK, /* another route that netclaim has added */
	ROLE_DEMOTED,
	ROLE_OF_POD,
	ROLE_OTHER, /* advertised on a claimed link */
};

struct ranked_route {
	struct link_route route;
	enum role role;
};

/* The default routes of one family in one table, in the kernel's order. */
LIST_TYPE(defaults, struct ranked_route);
#define cleanup_defaults __attribute__((cleanup(defaults_fini)))

/* --- reading ------------------------------------------------------------------------------ */

static bool is_demoted(uint32_t metric)
{
	return metric >= DEMOTED_METRIC && metric < DEMOTED_METRIC + DEMOTED_METRICS;
}

uint32_t metric_before_demotion(uint32_t metric)
{
	return is_demoted(metric) ? metric - DEMOTED_METRIC : metric;
}

bool route_is_preferred(const struct link_route *route)
{
	if (ip_prefix_is_v6(&route->destination))
		return route->pref == ICMPV6_ROUTER_PREF_HIGH && route->proto != RTPROT_RA;
	return route->scope == RT_SCOPE_SITE ||
	       (route->scope == RT_SCOPE_LINK && route->proto == LINK_PROTO);
}

static bool is_default_route(const void *ctx UNUSED, const struct link_route *route)
{
	return route->destination.length == 0;
}

static bool has_same_hop(const struct link_route *a, const struct link_route *b)
{
	return a->ifindex == b->ifindex && a->proto == b->proto &&
	       ip_address_equal(&a->gateway, &b->gateway);
}

static bool has_twin(const struct defaults *d, const struct link_route *route, uint32_t metric)
{
	LIST_FOR_EACH (const struct ranked_route, other, d)
		if (other->route.metric == metric && has_same_hop(&other->route, route))
			return true;
	return false;
}

static bool has_role(const struct defaults *d, enum role role)
{
	LIST_FOR_EACH (const struct ranked_route, entry, d)
		if (entry->role == role)
			return true;
	return false;
}

[[nodiscard]] static int read_copies(
	struct nl *pod, int family, struct route_list *to, struct err *err)
{
	const struct route_filter filter = {family, .table = CLUSTER_TABLE,
		.proto = CLUSTER_PROTO, .match = is_default_route};

	return nl_route_find(pod, &filter, to, err);
}

/* CLUSTER_TABLE has copies of eth0's routes. Before it exists, each link but a claimed one and a tunnel counts as eth0. */
static enum role role_of_foreign(
	struct nl *pod, const struct link_route *route, const struct route_list *copies)
{
	cleanup_link_info struct link_info link = {};
	struct err gone;

	if (copies->n > 0 && route->proto != RTPROT_RA) {
		LIST_FOR_EACH (const struct link_route, copy, copies)
			if (copy->ifindex == route->ifindex &&
				ip_address_equal(&copy->gateway, &route->gateway) &&
				(copy->metric == metric_in_own_table(route->metric) ||
					copy->metric == route->metric))
				return ROLE_OF_ETH0;
		return ROLE_OF_POD;
	}
	if (nl_link_get_by_index(pod, route->ifindex, &link, &gone) < 0 ||
		link_is_marked(&link))
		return route->proto == RTPROT_RA ? ROLE_OTHER : ROLE_OF_POD;
	return str_equal(link.kind, "tun") || str_equal(link.kind, "wireguard") ? ROLE_OF_POD
										: ROLE_OF_ETH0;
}

static enum role role_of(struct nl *pod, const struct link_route *route,
	const struct route_list *copies, const struct defaults *in_front)
{
	if (is_demoted(route->metric) && route->proto != RTPROT_RA)
		return ROLE_DEMOTED;
	/* in IPv4 all routes without a gateway have the form of a preferred one */
	if (route_is_preferred(route) &&
		(route->scope != RT_SCOPE_LINK || !has_role(in_front, ROLE_OF_ETH0)))
		return ROLE_PREFERRED;
	return route->proto == LINK_PROTO ? ROLE_FALLBACK : role_of_foreign(pod, route, copies);
}

/* eth0's route can exist twice, once demoted. Either a kill has interrupted step 2, or the pod has added a route with
 * the same gateway. After a kill, the preferred route comes first, unless step 1 has found no lower metric in IPv6. */
static void find_lookalikes(struct defaults *d)
{
	LIST_FOR_EACH (struct ranked_route, entry, d) {
		const struct link_route *route = &entry->route;

		if (entry->role == ROLE_PREFERRED)
			return;
		if (entry->role == ROLE_OF_ETH0 &&
			has_twin(d, route, DEMOTED_METRIC + route->metric) &&
			(!ip_prefix_is_v6(&route->destination) || route->metric > FRONT_METRIC))
			entry->role = ROLE_OF_POD;
	}
}

/* Replaces the contents of *d. */
[[nodiscard]] static int read_defaults(
	struct nl *pod, int family, uint32_t table, struct defaults *d, struct err *err)
{
	const struct route_filter filter = {family, .table = table, .match = is_default_route};
	cleanup_route_list struct route_list routes = {}, copies = {};

	defaults_fini(d);
	if (nl_route_find(pod, &filter, &routes, err) < 0 ||
		read_copies(pod, family, &copies, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_route, route, &routes) {
		const enum role role = role_of(pod, route, &copies, d);

		LIST_ADD(d, (struct ranked_route){*route, role});
	}
	find_lookalikes(d);
	return 0;
}

/* --- step 1 ------------------------------------------------------------------------------- */

/* Deletes the route's copies with another metric. */
[[nodiscard]] static int delete_earlier_form(struct nl *pod, const struct defaults *d,
	const struct link_route *kept, struct err *err)
{
	LIST_FOR_EACH (const struct ranked_route, entry, d)
		if (has_same_hop(&entry->route, kept) && entry->route.metric != kept->metric &&
			nl_route_del(pod, &entry->route, err) < 0)
			return -1;
	return 0;
}

/* Chooses the lowest metric behind the routes that stay in front, or the route's own if that is in front of eth0's, too.
 * The routes that were behind former_metric stay behind. A link that returns gets the first place if that is free. */
static uint32_t choose_metric(
	const struct defaults *d, const struct link_route *route, uint32_t former_metric)
{
	const bool v6 = ip_prefix_is_v6(&route->destination);
	const uint32_t ordinary = v6 ? IPV6_METRIC : 0;
	uint32_t first_free = v6 ? FRONT_METRIC : 0, of_eth0 = UINT32_MAX;
	bool is_in_use = true; /* no route but the pod's is in front */

	LIST_FOR_EACH (const struct ranked_route, entry, d) {
		const uint32_t metric = entry->route.metric;
		const bool is_second = former_metric == UINT32_MAX && metric > ordinary &&
				       metric < ordinary + MAX_PLACES;

		if (entry->role == ROLE_OTHER || has_same_hop(&entry->route, route))
			continue;
		is_in_use &= entry->role == ROLE_OF_POD;
		if (entry->role != ROLE_PREFERRED && entry->role != ROLE_OF_POD)
			of_eth0 = MIN(of_eth0, metric_before_demotion(metric));
		else if (metric <= MIN(former_metric, UINT32_MAX - MAX_PLACES) &&
			 (is_in_use || (entry->role == ROLE_PREFERRED && !is_second)))
			first_free = MAX(first_free, metric + 1);
	}
	return route->metric > first_free && route->metric < of_eth0 ? route->metric
								     : first_free;
}

/* Whether the first route with this metric is about to be demoted. */
static bool is_vacated(const struct defaults *d, uint32_t metric)
{
	LIST_FOR_EACH (const struct ranked_route, entry, d)
		if (entry->role != ROLE_OTHER && entry->route.metric == metric)
			return entry->role == ROLE_OF_ETH0 || entry->role == ROLE_FALLBACK;
	return false;
}

[[nodiscard]] static int add_in_front(
	struct nl *pod, const struct link_route *route, uint32_t former_metric, struct err *err)
{
	const bool v6 = ip_prefix_is_v6(&route->destination);
	cleanup_defaults struct defaults d = {};
	struct link_route first = *route;

	if (read_defaults(pod, ip_prefix_family(&route->destination), route->table, &d, err) <
		0)
		return -1;
	LIST_FOR_EACH (const struct ranked_route, entry, &d)
		if (entry->role == ROLE_PREFERRED && has_same_hop(&entry->route, route))
			return delete_earlier_form(pod, &d, &entry->route, err);
	first.metric = choose_metric(&d, route, former_metric);
	first.pref = v6 ? ICMPV6_ROUTER_PREF_HIGH : 0;
	if (!v6 && first.gateway.bits)
		first.scope = RT_SCOPE_SITE;
	for (int place = 0; place < MAX_PLACES; place++, first.metric++) {
		const bool shares = !v6 && is_vacated(&d, first.metric) &&
				    !has_twin(&d, &first, first.metric);

		if ((shares ? nl_route_prepend : nl_route_add)(pod, &first, err) == 0)
			return delete_earlier_form(pod, &d, &first, err);
		if (err->kind != ERR_CONFLICT)
			break;
	}
	return -1;
}

/* --- steps 2 and 3, and their reverse ----------------------------------------------------- */

/* Gives a route another metric, unless a different route has that one. */
[[nodiscard]] static int move_route(struct nl *pod, const struct defaults *d,
	const struct link_route *route, uint32_t metric, struct err *err)
{
	struct link_route moved = *route;

	moved.metric = metric;
	if (!has_twin(d, route, metric) && nl_route_add(pod, &moved, err) < 0)
		return err->kind == ERR_CONFLICT ? 0 : -1;
	if (nl_route_del(pod, route, err) < 0)
		return -1;
	/* The metric 0 matches any. If another manager was faster, the request has deleted the moved route. */
	if (route->metric == 0 && nl_route_add(pod, &moved, err) < 0 &&
		err->kind != ERR_CONFLICT)
		return -1;
	return 0;
}

/* The last route goes first, so that their order never changes. */
[[nodiscard]] static int demote_others(struct nl *pod, struct defaults *d, struct err *err)
{
	for (size_t i = d->n; i-- > 0;) {
		const struct link_route *route = &d->v[i].route;

		if ((d->v[i].role != ROLE_OF_ETH0 && d->v[i].role != ROLE_FALLBACK) ||
			route->metric >= DEMOTED_METRICS || route->is_partial ||
			route->proto == RTPROT_RA)
			continue;
		if (move_route(pod, d, route, DEMOTED_METRIC + route->metric, err) < 0)
			return -1;
		d->v[i].role = ROLE_DEMOTED;
	}
	return 0;
}

static bool is_at_front(const struct ranked_route *entry)
{
	return entry->role == ROLE_PREFERRED && entry->route.proto == LINK_PROTO &&
	       entry->route.metric < FRONT_METRIC + MAX_PLACES;
}

/* The routes stay at the front if another route would get ahead of them. */
[[nodiscard]] static int move_to_ordinary(
	struct nl *pod, const struct defaults *d, struct err *err)
{
	uint32_t end = IPV6_METRIC;

	LIST_FOR_EACH (const struct ranked_route, entry, d)
		end += is_at_front(entry);
	LIST_FOR_EACH (const struct ranked_route, entry, d)
		if (!is_at_front(entry) && entry->role != ROLE_DEMOTED &&
			entry->role != ROLE_OTHER &&
			entry->route.metric <
				(entry->role == ROLE_PREFERRED ? IPV6_METRIC : end))
			return 0;
	for (size_t i = d->n; i-- > 0;)
		if (is_at_front(&d->v[i]) && move_route(pod, d, &d->v[i].route, --end, err) < 0)
			return -1;
	return 0;
}

[[nodiscard]] static int take_ordinary_place(
	struct nl *pod, int family, uint32_t table, struct err *err)
{
	cleanup_defaults struct defaults d = {};

	if (read_defaults(pod, family, table, &d, err) < 0)
		return -1;
	if (table == RT_TABLE_MAIN && has_role(&d, ROLE_PREFERRED) &&
		demote_others(pod, &d, err) < 0)
		return -1;
	return family == AF_INET6 ? move_to_ordinary(pod, &d, err) : 0;
}

int preferred_route_complete(struct nl *pod, int family, struct err *err)
{
	cleanup_route_list struct route_list copies = {}, of_eth0 = {};
	struct route_filter filter = {
		family, .table = RT_TABLE_MAIN, .match = is_default_route};

	/* The routes of eth0 show whether step 2 is done, without a list of all that a routing daemon has learnt. */
	if (family == AF_INET && read_copies(pod, family, &copies, err) < 0)
		return -1;
	if (copies.n > 0) {
		filter.ifindex = copies.v[0].ifindex;
		if (nl_route_find(pod, &filter, &of_eth0, err) < 0)
			return -1;
		if (of_eth0.n == 0 || of_eth0.v[0].metric >= DEMOTED_METRICS)
			return 0;
	}
	return take_ordinary_place(pod, family, RT_TABLE_MAIN, err);
}

int preferred_route_restore(struct nl *pod, int family, struct err *err)
{
	cleanup_defaults struct defaults d = {};

	if (read_defaults(pod, family, RT_TABLE_MAIN, &d, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct ranked_route, entry, &d) {
		const struct link_route *route = &entry->route;

		if (entry->role == ROLE_PREFERRED ||
			(entry->role == ROLE_OF_POD &&
				!has_twin(&d, route, DEMOTED_METRIC + route->metric)))
			break;
		if (entry->role == ROLE_DEMOTED && !route->is_partial &&
			move_route(pod, &d, route, route->metric - DEMOTED_METRIC, err) < 0)
			return err_wrap(err, "restoring the metric of a default route");
	}
	return 0;
}

/* --- among several preferred links -------------------------------------------------------- */

static bool is_of_link_among(
	struct nl *pod, const struct link_route *route, const struct strlist *names)
{
	cleanup_link_info struct link_info link = {};
	struct err ignored;

	return nl_link_get_by_index(pod, route->ifindex, &link, &ignored) == 0 &&
	       strlist_has(names, link.name);
}

/* Deletes the preferred routes of the outranked links that are in front of the wanted one, and lists them. */
[[nodiscard]] static int displace(struct nl *pod, const struct link_route *wanted,
	const struct strlist *outranked, struct route_list *displaced, struct err *err)
{
	const struct route_filter filter = {.family = ip_prefix_family(&wanted->destination),
		.table = wanted->table,
		.proto = LINK_PROTO,
		.match = is_default_route};
	cleanup_route_list struct route_list routes = {};

	if (nl_route_find(pod, &filter, &routes, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_route, route, &routes) {
		if (has_same_hop(route, wanted))
			break;
		if (!route_is_preferred(route) || is_demoted(route->metric) ||
			!is_of_link_among(pod, route, outranked))
			continue;
		if (nl_route_del(pod, route, err) < 0)
			return -1;
		LIST_ADD(displaced, *route);
	}
	return 0;
}

static uint32_t lowest_metric(const struct route_list *routes, const struct link_route *like)
{
	uint32_t lowest = UINT32_MAX;

	LIST_FOR_EACH (const struct link_route, route, routes)
		if (route->table == like->table &&
			ip_prefix_equal(&route->destination, &like->destination))
			lowest = MIN(lowest, route->metric);
	return lowest;
}

int preferred_route_add(struct nl *pod, const struct link_route *route,
	const struct strlist *outranked, const struct route_list *dropped, struct err *err)
{
	cleanup_route_list struct route_list displaced = {};
	int rc = outranked->n > 0 ? displace(pod, route, outranked, &displaced, err) : 0;
	const uint32_t former_metric =
		MIN(lowest_metric(dropped, route), lowest_metric(&displaced, route));
	struct err later;

	if (rc == 0)
		rc = add_in_front(pod, route, former_metric, err);
	LIST_FOR_EACH (struct link_route, old, &displaced) {
		old->metric = 0;
		if (add_in_front(pod, old, UINT32_MAX, rc == 0 ? err : &later) < 0)
			rc = -1;
	}
	if (rc < 0)
		return -1;
	return take_ordinary_place(
		pod, ip_prefix_family(&route->destination), route->table, err);
}
