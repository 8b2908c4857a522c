/* SPDX-License-Identifier: Apache-2.0 */
/*
 * No route of the pod is deleted, and only preferred_route.h changes one, so the pod is as it was when the link leaves.
 *
 * A route yields to others to the same destination by a higher metric. It is then used for sockets
 * that are bound to the link, and when the others are gone. A route that was learnt always yields. One
 * of the claim yields only if its metric is taken, and only to a default route or to the route of
 * another device; otherwise the claim contradicts the pod's network, and is refused.
 *
 * If a route is refused, the others are still added, and the link keeps its earlier route to that
 * destination.
 */
#include "common/manager/routing/link_routes.h"

#include <errno.h>
#include <linux/if_addr.h>
#include <sys/socket.h>

#include "common/manager/routing/link_rules.h"
#include "common/manager/routing/link_vrf.h"
#include "common/manager/routing/preferred_route.h"
#include "common/netdev/links/nl_rule.h"

#define MAX_SOURCE_RULES 256 /* that are looked at: a pod can add any number itself */

struct routing {
	struct nl *pod;
	int ifindex;
	const struct device_config *config;
	const struct link_origin *origin;
	uint32_t table;                   /* of routes that name none */
	bool is_own;                      /* that table is the link's alone */
	const struct route_list *dropped; /* those that have been deleted have the ifindex 0 */
	struct route_list *
		described; /* if not NULL, the routes are added to this list instead of the pod */
};

/* --- one route ---------------------------------------------------------------------------- */

int route_check_gateway(struct nl *pod, const struct link_route *route, struct err *err)
{
	const struct route_question packet = {
		.destination = route->gateway, .outgoing = route->ifindex};
	struct link_route way;
	struct err ignored;

	if (route->gateway.bits != 32 || nl_route_ask(pod, &packet, &way, &ignored) < 0 ||
		way.type != RTN_BROADCAST)
		return 0;
	return err_errno(err, EINVAL, "the gateway is a broadcast address");
}

[[nodiscard]] static int add_behind(const struct routing *r, struct link_route route,
	const struct route_rivals *rivals, struct err *err)
{
	if (rivals->is_there || rivals->highest_metric == UINT32_MAX)
		return 0;
	LIST_FOR_EACH (const struct link_route, old, r->dropped) {
		struct link_route in_place = route;

		if (ip_prefix_is_default(&old->destination) && route_is_preferred(old))
			continue; /* its place is in front of the pod's own route */
		in_place.metric = old->metric;
		if (ip_prefix_equal(&old->destination, &route.destination) &&
			old->table == route.table && old->metric >= route.metric &&
			old->metric < rivals->highest_metric &&
			nl_route_add(r->pod, &in_place, err) == 0)
			return 0;
	}
	if (rivals->n > 0)
		route.metric = MAX(route.metric, rivals->highest_metric + 1);
	return nl_route_add(r->pod, &route, err);
}

[[nodiscard]] static int add_yielding(
	const struct routing *r, const struct link_route *route, struct err *err)
{
	struct route_rivals rivals;

	if (nl_route_rivals(r->pod, route, LINK_PROTO, &rivals, err) < 0)
		return -1;
	return add_behind(r, *route, &rivals, err);
}

[[nodiscard]] static int add_as_asked(
	const struct routing *r, const struct link_route *route, struct err *err)
{
	struct route_rivals rivals;

	if (nl_route_add(r->pod, route, err) == 0)
		return 0;
	if (err->kind != ERR_CONFLICT ||
		nl_route_rivals(r->pod, route, LINK_PROTO, &rivals, err) < 0)
		return -1;
	if (!rivals.is_there && rivals.has_foreign &&
		!ip_prefix_is_default(&route->destination))
		return err_set(err, ERR_CONFLICT,
			"the pod has another route to it with the same metric");
	return add_behind(r, *route, &rivals, err);
}

static bool has_same_place(const struct link_route *a, const struct link_route *b)
{
	return a->ifindex == b->ifindex && a->table == b->table && a->metric == b->metric &&
	       ip_prefix_equal(&a->destination, &b->destination);
}

/* As in the pod, a route gets a higher metric than an earlier route of its link to the same destination. */
static void describe_route(struct route_list *to, struct link_route route)
{
	LIST_FOR_EACH (const struct link_route, earlier, to) {
		if (!has_same_place(earlier, &route))
			continue;
		if (ip_address_equal(&earlier->gateway, &route.gateway))
			return;
		route.metric++;
	}
	LIST_ADD(to, route);
}

static uint32_t metric_in_kernel(const struct link_route *route)
{
	return route->metric || !ip_prefix_is_v6(&route->destination) ? route->metric
								      : IPV6_METRIC;
}

[[nodiscard]] static int add_route(const struct routing *r, const struct link_route *wanted,
	bool is_learnt, struct err *err)
{
	const struct interface_options *options = config_interface(r->config);
	const bool is_default =
		ip_prefix_is_default(&wanted->destination) && wanted->table == r->table;
	const bool has_say = options->default_route.set && is_default && !r->is_own;
	struct link_route route = *wanted;

	if (has_say && options->default_route.v == DEFAULT_ROUTE_NONE)
		return 0;
	if (is_default && r->is_own)
		route.metric = metric_in_own_table(metric_in_kernel(&route));
	if (r->described) {
		const bool is_last = is_default && !r->is_own && (has_say || is_learnt);

		route.metric =
			is_last ? metric_in_own_table(route.metric) : metric_in_kernel(&route);
		describe_route(r->described, route);
		return 0;
	}
	if (has_say && options->default_route.v == DEFAULT_ROUTE_PREFERRED)
		return preferred_route_add(
			r->pod, &route, &learnt_of(r->config)->outranked, r->dropped, err);
	return has_say || is_learnt ? add_yielding(r, &route, err)
				    : add_as_asked(r, &route, err);
}

/* --- all routes of a table ---------------------------------------------------------------- */

static void route_of(
	const struct routing *r, const struct route_option *option, struct link_route *ret)
{
	const bool v6 = route_is_ipv6(option);

	*ret = (struct link_route){
		.destination = {.bits = v6 ? 128 : 32},
		.gateway = *rec_ip_prefix(option->gateway),
		.source = *rec_ip_prefix(option->source),
		.ifindex = r->ifindex,
		.table = option->table.v ? (uint32_t)option->table.v : r->table,
		.metric = (uint32_t)option->metric.v,
		.proto = LINK_PROTO,
		.type = RTN_UNICAST,
		.on_link = option->on_link.v,
	};
	if (!v6)
		ret->scope = option->scope.set ? (uint8_t)option->scope.v
			     : option->gateway ? (uint8_t)RT_SCOPE_UNIVERSE
					       : (uint8_t)RT_SCOPE_LINK;
	ret->metrics[RTAX_MTU] = (uint32_t)option->mtu.v;
	ret->metrics[RTAX_ADVMSS] = (uint32_t)option->adv_mss.v;
	if (!route_is_default(option))
		ret->destination = option->destination->prefix;
}

static bool has_address(const struct link_origin *origin, const struct ip_prefix *address)
{
	struct ip_prefix own;

	for (size_t i = 0; i < origin->addresses.n; i++)
		if (ip_prefix_parse(origin->addresses.v[i].local, &own) &&
			ip_address_equal(&own, address))
			return true;
	return false;
}

[[nodiscard]] static int inherit_route(
	const struct routing *r, struct link_route *route, struct err *err)
{
	if (ip_prefix_is_link_local(&route->destination))
		return 0;
	if (route->table == RT_TABLE_MAIN)
		route->table = r->table;
	if (!has_address(r->origin, &route->source))
		route->source = (struct ip_prefix){}; /* it is another link's on the host */
	if (add_route(r, route, true, err) < 0)
		return err_wrap(err, "interface.addressing: route of the host to %s",
			ip_prefix_text(&route->destination).s);
	return 0;
}

/* Whether the route cannot be used while the link is without its address from DHCP. */
static bool needs_withheld_lease(const struct device_config *c, const struct link_route *route)
{
	struct ip_prefix lease;
	size_t n_ipv4 = 0;

	if (!c->learnt || !config_withholds_lease(c) || ip_prefix_is_v6(&route->destination))
		return false;
	lease = c->learnt->lease->prefix;
	LIST_FOR_EACH (const struct address_option, option, &config_interface(c)->addresses)
		n_ipv4 += option->address->prefix.bits == lease.bits;
	return n_ipv4 == 1 || ip_prefix_has(&lease, &route->gateway) ||
	       ip_address_equal(&lease, &route->source);
}

/* Whether a configured route is meant to replace a dropped one. */
static bool is_successor(const struct routing *r, const struct route_option *option,
	const struct link_route *route, const struct link_route *old)
{
	const enum default_route mode = config_interface(r->config)->default_route.v;
	const bool is_preferred = mode == DEFAULT_ROUTE_PREFERRED;

	if (!ip_prefix_equal(&old->destination, &route->destination) ||
		needs_withheld_lease(r->config, route))
		return false;
	if (option->table.v && route->table != RT_TABLE_MAIN)
		return route->table == old->table;
	if (old->table == SOURCE_TABLES + (uint32_t)r->ifindex)
		return config_routes_by_source(r->config);
	if (!ip_prefix_is_default(&route->destination) || is_preferred)
		return true;
	/* a route that stayed preferred would take the traffic of the cluster */
	return !route_is_preferred(old) && mode != DEFAULT_ROUTE_NONE;
}

/* Asks whether the route is valid, by adding it where the old one still is. That changes nothing: the kernel checks a
 * route first, and then reports that the place is taken. */
[[nodiscard]] static int try_in_place_of(const struct routing *r, struct link_route route,
	const struct link_route *old, struct err *err)
{
	route.destination = old->destination;
	route.table = old->table;
	route.metric = old->metric;
	route.tos = old->tos;
	if (route_check_gateway(r->pod, &route, err) < 0)
		return -1;
	return nl_route_add(r->pod, &route, err) < 0 && err->kind != ERR_CONFLICT ? -1 : 0;
}

/* Whether a dropped route must stay, because its successor is refused. */
static bool must_stay(const struct routing *r, const struct link_route *old)
{
	bool has_refused = false;
	struct link_route route;
	struct err ignored;

	LIST_FOR_EACH (const struct route_option, option, &r->config->routes) {
		route_of(r, option, &route);
		if (!is_successor(r, option, &route, old))
			continue;
		if (try_in_place_of(r, route, old, &ignored) < 0)
			has_refused = true;
		else if (metric_in_kernel(&route) == old->metric ||
			 ip_address_equal(&route.gateway, &old->gateway))
			return false; /* of several routes to the destination, this one takes its place */
	}
	return has_refused;
}

[[nodiscard]] static int delete_dropped(const struct routing *r, struct err *err)
{
	LIST_FOR_EACH (struct link_route, old, r->dropped) {
		if (!old->ifindex || must_stay(r, old))
			continue;
		if (nl_route_del(r->pod, old, err) < 0)
			return err_wrap(err, "removing the route to %s",
				ip_prefix_text(&old->destination).s);
		old->ifindex = 0;
	}
	return 0;
}

/* Finds the refusals that add_route() would miss. It takes an old route with the same gateway for the new one, and
 * outside the main table the kernel accepts a broadcast address as gateway. A pod whose main table does not get such a
 * route may still start with it. */
[[nodiscard]] static int check_route(const struct routing *r, const struct route_option *option,
	const struct link_route *route, struct err *err)
{
	const struct interface_options *options = config_interface(r->config);
	const bool is_copy_of_main = r->is_own && !option->table.v &&
				     !options->source_routing_only.v &&
				     options->default_route.v != DEFAULT_ROUTE_NONE;

	if (r->described)
		return 0;
	LIST_FOR_EACH (const struct link_route, old, r->dropped)
		if (old->ifindex && is_successor(r, option, route, old) &&
			try_in_place_of(r, *route, old, err) < 0)
			return -1;
	return is_copy_of_main ? route_check_gateway(r->pod, route, err) : 0;
}

/* The error is that of the first route that is refused. */
[[nodiscard]] static int add_routes(const struct routing *r, bool with_gateway, struct err *err)
{
	const struct device_config *c = r->config;
	const bool inherits = config_interface(c)->addressing.v == ADDRESSING_INHERIT &&
			      !config_refuses_routes(c);
	const bool are_learnt = c->learnt && c->learnt->routes.v;
	struct link_route route;
	struct err later = {};
	int rc = 0;

	for (size_t i = 0; inherits && r->origin && i < r->origin->routes.n; i++) {
		origin_route_get(&r->origin->routes.v[i], r->ifindex, &route);
		if ((route.gateway.bits > 0) == with_gateway &&
			inherit_route(r, &route, err) < 0)
			return -1;
	}
	for (size_t i = 0; i < c->routes.n; i++) {
		struct err *why = rc == 0 ? err : &later;

		route_of(r, &c->routes.v[i], &route);
		if ((route.gateway.bits > 0) != with_gateway ||
			needs_withheld_lease(c, &route) ||
			(check_route(r, &c->routes.v[i], &route, why) == 0 &&
				add_route(r, &route, are_learnt, why) == 0))
			continue;
		if (rc == 0 && are_learnt)
			rc = err_wrap_setting(err, "the route to %s via %s",
				ip_prefix_text(&route.destination).s,
				c->routes.v[i].gateway ? c->routes.v[i].gateway->text
						       : "the link");
		else if (rc == 0)
			rc = err_wrap_setting(
				err, "routes[%zu] %s", i, c->routes.v[i].destination->text);
	}
	return rc;
}

/* Those without a gateway first: by them the gateways are reached. */
[[nodiscard]] static int fill_table(const struct routing *r, struct err *err)
{
	int rc = add_routes(r, false, err);
	struct err later;

	/* the kernel may now accept a successor whose gateway it could not reach before */
	if (delete_dropped(r, rc == 0 ? err : &later) < 0)
		rc = -1;
	return add_routes(r, true, rc == 0 ? err : &later) < 0 ? -1 : rc;
}

/* --- a table of its own ------------------------------------------------------------------- */

/* With sourceRoutingOnly every address has IFA_F_NOPREFIXROUTE, so the parameters decide. */
static bool wants_subnet_route(const struct device_config *config, const struct link_address *a)
{
	if (!config_interface(config)->source_routing_only.v)
		return !(a->flags & IFA_F_NOPREFIXROUTE);
	LIST_FOR_EACH (const struct address_option, option, &config->interface->addresses)
		if (ip_address_equal(&option->address->prefix, &a->local))
			return !option->no_prefix_route.v;
	return true;
}

/* As the kernel does in the main table. */
[[nodiscard]] static int add_subnet(
	const struct routing *r, const struct link_address *a, struct err *err)
{
	const struct link_route route = {
		.destination = ip_prefix_subnet(a->peer.bits ? &a->peer : &a->local),
		.ifindex = r->ifindex,
		.table = r->table,
		.scope = ip_prefix_is_v6(&a->local) ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK,
		.proto = LINK_PROTO,
		.type = RTN_UNICAST,
	};

	return wants_subnet_route(r->config, a) ? add_route(r, &route, true, err) : 0;
}

[[nodiscard]] static int add_source_rule(
	const struct routing *r, const struct link_address *a, struct err *err)
{
	struct link_rule rule = {.family = ip_prefix_family(&a->local),
		.source = ip_prefix_host(&a->local),
		.table = r->table,
		.proto = SOURCE_PROTO};

	return link_rule_add(r->pod, &rule, err);
}

[[nodiscard]] static int fill_own_table(
	struct routing r, const struct address_list *addresses, struct err *err)
{
	r.table = SOURCE_TABLES + (uint32_t)r.ifindex;
	r.is_own = true;
	LIST_FOR_EACH (const struct link_address, a, addresses)
		if (a->scope < RT_SCOPE_LINK &&
			(add_subnet(&r, a, err) < 0 ||
				(!r.described && add_source_rule(&r, a, err) < 0)))
			return err_wrap(err, "address %s", ip_prefix_text(&a->local).s);
	return fill_table(&r, err);
}

/* Removes the rules for this table, and for empty ones: the routes of a link have left with it. */
[[nodiscard]] static int remove_source_rules(
	struct nl *pod, int family, uint32_t table, struct err *err)
{
	cleanup_rule_list struct rule_list rules = {};

	if (nl_rule_list(pod, family, SOURCE_PROTO, &rules, err) < 0)
		return -1;
	for (size_t i = 0; i < MIN(rules.n, MAX_SOURCE_RULES); i++) {
		bool is_empty;

		if (nl_route_table_is_empty(pod, rules.v[i].table, &is_empty, err) < 0 ||
			((is_empty || rules.v[i].table == table) &&
				nl_rule_del(pod, &rules.v[i], err) < 0))
			return -1;
	}
	return 0;
}

[[nodiscard]] static int remove_unused_rules(struct nl *pod, struct err *err)
{
	if (remove_source_rules(pod, AF_INET, 0, err) < 0 ||
		remove_source_rules(pod, AF_INET6, 0, err) < 0)
		return err_wrap(err, "interface.sourceRouting");
	return 0;
}

int link_routes_clean(struct nl *pod, const struct device_config *config, struct err *err)
{
	if (config_interface(config)->default_route.v == DEFAULT_ROUTE_PREFERRED &&
		(preferred_route_restore(pod, AF_INET, err) < 0 ||
			preferred_route_restore(pod, AF_INET6, err) < 0))
		return -1;
	return config_routes_by_source(config) ? remove_unused_rules(pod, err) : 0;
}

struct dropping {
	struct routing routing;
	const struct link_change *change;
};

static bool is_dropped(const void *dropping, const struct link_route *route)
{
	const struct routing *r = &((const struct dropping *)dropping)->routing;
	const struct link_change *change = ((const struct dropping *)dropping)->change;
	const bool is_default = route->destination.length == 0;
	const bool inherits = config_interface(r->config)->addressing.v == ADDRESSING_INHERIT;
	struct link_route dropped;

	if (route->proto != LINK_PROTO && (!inherits || route_is_of_the_kernel(route)))
		return false;
	if (route->table == SOURCE_TABLES + (uint32_t)r->ifindex &&
		!config_routes_by_source(r->config))
		return true;
	if (is_default && strlist_has(&change->paths, "interface.defaultRoute"))
		return true;
	LIST_FOR_EACH (const struct route_option, option, &change->routes) {
		route_of(r, option, &dropped);
		if (ip_prefix_equal(&dropped.gateway, &route->gateway) &&
			ip_prefix_equal(&dropped.destination, &route->destination))
			return true;
	}
	return false;
}

/* Whether the change may leave the link without the preferred route that it had in this family. */
static bool may_end_preference(
	const struct device_config *config, const struct link_change *change, bool v6)
{
	if (config_interface(config)->default_route.v != DEFAULT_ROUTE_PREFERRED)
		return strlist_has(&change->paths, "interface.defaultRoute");
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (route_is_default(route) && route_is_ipv6(route) == v6 && !route->table.v)
			return false;
	return true;
}

int link_routes_drop(struct nl *pod, int ifindex, const struct device_config *config,
	const struct link_change *change, struct route_list *dropped, struct err *err)
{
	const struct dropping dropping = {
		{.pod = pod, .ifindex = ifindex, .config = config, .dropped = dropped}, change};
	const bool inherits = config_interface(config)->addressing.v == ADDRESSING_INHERIT;
	const struct route_filter filter = {.ifindex = ifindex,
		.proto = inherits ? 0 : LINK_PROTO,
		.match = is_dropped,
		.ctx = &dropping};
	const uint32_t table = SOURCE_TABLES + (uint32_t)ifindex;

	if (change_has_rules(change) &&
		(remove_source_rules(pod, AF_INET, table, err) < 0 ||
			remove_source_rules(pod, AF_INET6, table, err) < 0))
		return err_wrap(err, "interface.sourceRouting");
	if (nl_route_find(pod, &filter, dropped, err) < 0 ||
		delete_dropped(&dropping.routing, err) < 0)
		return -1;
	for (int v6 = 0; v6 <= 1; v6++)
		if (may_end_preference(config, change, v6) &&
			preferred_route_restore(pod, v6 ? AF_INET6 : AF_INET, err) < 0)
			return -1;
	return 0;
}

/* --- all tables --------------------------------------------------------------------------- */

int link_routes_add_own_table(struct nl *pod, int ifindex, const struct device_config *config,
	const struct link_origin *origin, const struct route_list *dropped, struct err *err)
{
	const struct routing r = {pod, ifindex, config, origin, .dropped = dropped};
	cleanup_address_list struct address_list addresses = {};

	if (!config_routes_by_source(config))
		return 0;
	/* a link that was lost has left the rules of a table with another number */
	if (remove_unused_rules(pod, err) < 0)
		return -1;
	if (nl_address_list_all(pod, ifindex, &addresses, err) < 0 ||
		fill_own_table(r, &addresses, err) < 0)
		return err_wrap(err, "interface.sourceRouting");
	return 0;
}

int link_routes_add(struct nl *pod, int ifindex, const struct device_config *config,
	const struct link_origin *origin, const struct route_list *dropped, struct err *err)
{
	const struct interface_options *options = config_interface(config);
	struct routing r = {pod, ifindex, config, origin, RT_TABLE_MAIN, .dropped = dropped};
	struct err later;

	if (options->vrf && link_vrf_table(pod, options->vrf, &r.table, err) < 0)
		return err_wrap(err, "interface.vrf");
	if (options->source_routing_only.v || fill_table(&r, err) == 0)
		return link_routes_add_own_table(pod, ifindex, config, origin, dropped, err);
	(void)link_routes_add_own_table(pod, ifindex, config, origin, dropped, &later);
	return -1;
}

void link_routes_describe(int ifindex, const struct device_config *config,
	const struct link_origin *origin, const struct address_list *addresses,
	struct route_list *to)
{
	const struct route_list none = {};
	const struct routing r = {NULL, ifindex, config, origin, RT_TABLE_MAIN,
		.dropped = &none, .described = to};
	struct err never;

	if (!config_interface(config)->source_routing_only.v)
		(void)fill_table(&r, &never);
	if (config_routes_by_source(config))
		(void)fill_own_table(r, addresses, &never);
}
