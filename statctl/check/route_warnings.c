/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/check/route_warnings.h"

#include "common/record/check.h"

static void add_subnet_of(struct ip_set *to, struct ip_prefix address)
{
	struct ip_span span = ip_span_of(&address);

	ip_set_add(to, &(struct ip_set){&span, 1});
}

void address_pool_add_subnets(const struct address_pool *pool, struct ip_set *to)
{
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges)
		add_subnet_of(to, range->subnet->prefix);
}

/* Whether the link sends everything to one peer, or has no subnet in which a router could be. */
static bool needs_no_router(const struct interface_options *options)
{
	LIST_FOR_EACH (const struct address_option, address, &options->addresses)
		if (address->peer)
			return true;
	return options->addressing.v == ADDRESSING_UNNUMBERED ||
	       (options->ipvlan && options->ipvlan->mode.v != IPVLAN_L2);
}

static bool leads_to_gateway(
	const struct device_config *config, const struct route_option *route)
{
	LIST_FOR_EACH (const struct route_option, other, &config->routes)
		if (ip_prefix_has(&route->destination->prefix, rec_ip_prefix(other->gateway)))
			return true;
	return false;
}

static bool is_on_link(const struct device_config *config, const struct route_option *route,
	const struct ip_set *subnets)
{
	static const char *const never_routed[] = {
		"224.0.0.0/3", "169.254.0.0/16", "ff00::/8", "fe80::/10"};
	cleanup_ip_set struct ip_set rest = {}, near = {};

	if (route_is_default(route))
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(never_routed); i++)
		add_subnet_of(&near, ip_prefix_from(never_routed[i]));
	LIST_FOR_EACH (
		const struct address_option, address, &config_interface(config)->addresses)
		add_subnet_of(&near, address->address->prefix);
	add_subnet_of(&rest, route->destination->prefix);
	ip_set_remove(&rest, &near);
	ip_set_remove(&rest, subnets);
	return rest.n == 0 || leads_to_gateway(config, route);
}

char *route_why_doubtful(const struct device_config *config, const struct route_option *route,
	const struct ip_set *subnets)
{
	if (route->gateway || route->via_router.v || route->scope.v || route->on_link.v ||
		needs_no_router(config_interface(config)) || is_on_link(config, route, subnets))
		return NULL;
	return xasprintf(
		"the route to %s has no gateway, so it reaches only hosts on the link itself: add gateway, or viaRouter: true for the router of the range or DHCP lease; if the hosts are on the link, add scope: 253",
		route->destination->text);
}

/* Whether the network or a range has a gateway for this route, or with NULL for any. network may be NULL. */
static bool has_gateway(const struct address_pool *pool, const struct pool *network,
	const struct route_option *route)
{
	const bool takes_any = !route || route_has_any_family(route);

	for (size_t i = 0; network && i < network->gateways.n; i++)
		if (takes_any || is_ipv6(network->gateways.v[i]) == route_is_ipv6(route))
			return true;
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges)
		if (range->gateway &&
			(takes_any || rec_ip_is_v6(range->gateway) == route_is_ipv6(route)))
			return true;
	return false;
}

static char *why_no_dhcp_router(const struct device_config *config,
	const struct address_pool *source, const struct pool *network)
{
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (source && source->dhcp && route->via_router.v && !route->gateway &&
			route_is_ipv6(route) && !has_gateway(source, network, route))
			return xasprintf(
				"the route to %s has viaRouter, but DHCP names no IPv6 router, so no pod starts: give the route a gateway",
				route->destination->text);
	return NULL;
}

/* Its routes get the gateway of the network, a range or a plugin, but not that of a DHCP server. */
char *address_pool_why_doubtful(const struct address_pool *pool, const struct pool *network)
{
	cleanup_ip_set struct ip_set subnets = {};
	struct device_config config = {};
	char *why = NULL;

	if (!pool || pool->ipam || pool->without_part.n > 0)
		return NULL;
	config.routes.v = pool->routes.v;
	config.routes.n = pool->routes.n;
	address_pool_add_subnets(pool, &subnets);
	why = why_no_dhcp_router(&config, pool, network);
	LIST_FOR_EACH (const struct route_option, route, &pool->routes)
		if (!why && !has_gateway(pool, network, route))
			why = route_why_doubtful(&config, route, &subnets);
	return why;
}

/* An IPv6 router may advertise a default route. */
static bool may_get_default_route(const struct pool *pool, const struct address_pool *source)
{
	const struct device_config *config = pool->parameters;
	const bool has_own = config->routes.n > 0;

	if (!has_own && (config->routes.v || (source->routes.v && source->routes.n == 0)))
		return false; /* "routes: []" */
	ARRAY_FOR_EACH (const struct route_option, route,
		has_own ? config->routes.v : source->routes.v,
		has_own ? config->routes.n : source->routes.n)
		if (route_is_default(route))
			return true;
	LIST_FOR_EACH (const struct address_range, range, &source->ranges)
		if (rec_ip_is_v6(range->subnet))
			return true;
	return !has_own && (source->ranges.n == 0 || has_gateway(source, pool, NULL));
}

char *pool_why_doubtful(const struct node_config_spec *spec, const struct pool *pool)
{
	const struct device_config *config = pool->parameters;
	const struct interface_options *options = config_interface(config);
	const struct address_pool *source =
		options->address_pool
			? address_pool_find(&spec->address_pools, options->address_pool)
			: NULL;
	cleanup_ip_set struct ip_set subnets = {};
	char *why = NULL;

	if (!config)
		return NULL;
	if (source)
		address_pool_add_subnets(source, &subnets);
	why = why_no_dhcp_router(config, source, pool);
	for (size_t i = 0; !why && i < config->routes.n; i++)
		why = route_why_doubtful(config, &config->routes.v[i], &subnets);
	if (why || !source || !options->default_route.set ||
		options->default_route.v == DEFAULT_ROUTE_NONE ||
		options->addressing.v == ADDRESSING_SLAAC ||
		may_get_default_route(pool, source))
		return why;
	return xasprintf(
		"defaultRoute: %s has no effect, because the interface gets no default route: %s",
		default_route_names[options->default_route.v],
		source->ranges.n > 0 && !has_gateway(source, pool, NULL)
			? "set gateway beside the subnet"
			: "add {destination: default, viaRouter: true} to routes");
}
