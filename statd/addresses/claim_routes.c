/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/addresses/claim_routes.h"

#include "common/record/check.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/addresses/link_sysctls.h"
#include "statd/addresses/pool_subnets.h"

/* --- addresses ---------------------------------------------------------------------------- */

struct address_source address_source_of(const struct address_pool_list *pools,
	const struct pool *network, const struct device_config *config)
{
	return (struct address_source){.pool = address_pool_named_in(pools, config),
		.network = network,
		.of_network =
			network ? address_pool_named_in(pools, network->parameters) : NULL};
}

/* Whether the address takes its gateway from the subnets of the address pool. */
static bool follows_subnets(const struct device_config *config, const struct rec_ip *address)
{
	const enum address_origin origin = config_origin(config, address);

	return origin == ORIGIN_RANGE || origin == ORIGIN_ANNOTATION;
}

static bool is_in_pool(const struct address_pool *pool, const struct device_config *config,
	const struct rec_ip *address)
{
	return follows_subnets(config, address) && pool_subnet_of(pool, &address->prefix).bits;
}

bool config_has_family(const struct device_config *config, bool v6)
{
	FOR_EACH_ADDRESS (option, config)
		if (rec_ip_is_v6(option->address) == v6)
			return true;
	return false;
}

bool routes_fit_source(const struct address_source *source, const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);

	if (!source->pool)
		return !options->address_pool &&
		       (source->offer || options->addressing.v != ADDRESSING_DHCP);
	LIST_FOR_EACH (const struct address_option, option, &options->addresses) {
		const enum address_origin origin = config_origin(config, option->address);

		if (origin == ORIGIN_DHCP)
			return source->offer && source->pool->dhcp;
		if (origin == ORIGIN_PLUGIN)
			return source->offer && source->pool->ipam;
		if (is_in_pool(source->pool, config, option->address))
			return true;
	}
	return false;
}

bool config_has_former_subnet(
	const struct address_pool *pool, const struct device_config *config)
{
	FOR_EACH_ADDRESS (option, config)
		if (config_origin(config, option->address) == ORIGIN_RANGE &&
			!is_in_pool(pool, config, option->address))
			return true;
	return false;
}

/* Whether the pool's routes of this family are for other addresses than the link has. */
static bool is_outside_pool(
	const struct address_pool *pool, const struct device_config *config, bool v6)
{
	bool had_range = false;

	FOR_EACH_ADDRESS (option, config) {
		if (rec_ip_is_v6(option->address) != v6)
			continue;
		if (is_in_pool(pool, config, option->address))
			return false;
		had_range |= config_origin(config, option->address) == ORIGIN_RANGE;
	}
	return had_range || pool_has_family(pool, v6);
}

static bool subnet_has(const struct ip_prefix *subnet, const struct ip_prefix *other)
{
	return subnet->length <= other->length && ip_prefix_has(subnet, other);
}

static bool is_in(const char *subnet_text, const struct ip_prefix *other)
{
	const struct ip_prefix subnet = ip_prefix_from(subnet_text);

	return subnet_has(&subnet, other);
}

static bool is_in_own_subnet(const struct device_config *config, const struct ip_prefix *other)
{
	FOR_EACH_ADDRESS (option, config)
		if (subnet_has(&option->address->prefix, other))
			return true;
	return false;
}

static bool is_neighbor(const struct device_config *config, const struct ip_prefix *address)
{
	return is_in_own_subnet(config, address) || is_in("fe80::/10", address);
}

/* --- routers ------------------------------------------------------------------------------ */

static const char *first_of_family(const struct strlist *addresses, bool v6)
{
	for (size_t i = 0; i < addresses->n; i++)
		if (is_ipv6(addresses->v[i]) == v6)
			return addresses->v[i];
	return NULL;
}

/* Whether an address of the link leads to the gateway, and the pod is not that router itself. */
static bool can_use_gateway(const struct device_config *config, const char *text)
{
	const struct ip_prefix gateway = ip_prefix_from(text);
	bool is_reached = false;

	FOR_EACH_ADDRESS (option, config) {
		const struct ip_prefix *own = &option->address->prefix;

		if (ip_address_equal(own, &gateway))
			return false;
		is_reached |= is_in("fe80::/10", &gateway)
				      ? ip_prefix_is_v6(own)
				      : ip_prefix_has(own, &gateway) && !option->peer &&
						!option->no_prefix_route.v;
	}
	return is_reached;
}

/* The entry of the field gateways, or NULL. */
static const char *named_gateway(const struct address_source *source, bool v6)
{
	return source->network ? first_of_family(&source->network->gateways, v6) : NULL;
}

/* The same, but NULL unless the link can use it. */
static const char *usable_gateway(
	const struct address_source *source, const struct device_config *config, bool v6)
{
	const char *gateway = named_gateway(source, v6);

	return gateway && can_use_gateway(config, gateway) ? gateway : NULL;
}

/* The gateway of the offer's default route, or with is_any that of its first route that has one. */
static const char *router_in_routes(const struct address_result *offer, bool v6, bool is_any)
{
	for (size_t i = 0; offer && i < offer->routes.n; i++) {
		const struct route_option *route = &offer->routes.v[i];

		if ((is_any || route_is_default(route)) && route->gateway &&
			rec_ip_is_v6(route->gateway) == v6)
			return route->gateway->text;
	}
	return NULL;
}

/* For a link that has no ranges: the gateway that the network's ranges have for its subnet, unless the offer has a router. */
static const char *borrowed_gateway(
	const struct address_source *source, const struct device_config *config, bool v6)
{
	if (address_pool_has_ranges(source->pool) || usable_gateway(source, config, v6) ||
		router_in_routes(source->offer, v6, true) ||
		(source->offer && first_of_family(&source->offer->gateways, v6)))
		return NULL;
	FOR_EACH_ADDRESS (option, config) {
		const struct rec_ip *gateway =
			pool_gateway_of(source->of_network, &option->address->prefix);

		if (gateway && rec_ip_is_v6(gateway) == v6 &&
			can_use_gateway(config, gateway->text))
			return gateway->text;
	}
	return NULL;
}

/* The gateways of the link's ranges, in the order of its addresses. A family without one gets the network's
 * gateway, or else those of the offer. */
static void list_gateways(const struct address_source *source,
	const struct device_config *config, struct strlist *to)
{
	FOR_EACH_ADDRESS (option, config) {
		const struct rec_ip *gateway =
			follows_subnets(config, option->address)
				? pool_gateway_of(source->pool, &option->address->prefix)
				: NULL;

		if (gateway)
			strlist_add_once(to, gateway->text);
	}
	for (int v6 = 0; v6 < 2; v6++) {
		const char *gateway = usable_gateway(source, config, v6);

		if (!gateway)
			gateway = borrowed_gateway(source, config, v6);
		if (gateway && !first_of_family(to, v6))
			strlist_add(to, gateway);
	}
	for (size_t i = 0; source->offer && i < source->offer->gateways.n; i++)
		if (!usable_gateway(source, config, is_ipv6(source->offer->gateways.v[i])))
			strlist_add(to, source->offer->gateways.v[i]);
}

/* Whether the link gets addresses of this family whose subnets statd never learns. */
static bool has_unknown_addresses(const struct device_config *config, bool v6)
{
	const struct interface_options *options = config_interface(config);

	return options->addressing.v == ADDRESSING_INHERIT ||
	       (v6 && options->addressing.v == ADDRESSING_SLAAC);
}

/* A DHCP server names its routers only in routes: with classless routes, a client ignores the option Router (RFC 3442). */
static const char *find_router(const struct address_source *source,
	const struct strlist *gateways, const struct device_config *config, bool v6)
{
	const char *router = first_of_family(gateways, v6);

	if (!router)
		router = router_in_routes(source->offer, v6, false);
	if (!router && config_has_origin(config, ORIGIN_DHCP))
		router = router_in_routes(source->offer, v6, true);
	if (!router && has_unknown_addresses(config, v6))
		router = named_gateway(source, v6);
	return router;
}

static void set_routers(const struct address_source *source, const struct strlist *gateways,
	struct device_config *config)
{
	struct strlist routers = {};

	for (int v6 = 0; v6 < 2; v6++) {
		const char *router = is_outside_pool(source->pool, config, v6)
					     ? config_router(config, v6)
					     : find_router(source, gateways, config, v6);

		if (router)
			strlist_add(&routers, router);
	}
	if (routers.n == 0 && !config->learnt)
		return;
	strlist_fini(&config_learnt(config)->routers);
	config->learnt->routers = routers;
}

/* --- routes ------------------------------------------------------------------------------- */

static bool has_own_routes(const struct device_config *config)
{
	return config_refuses_routes(config) ||
	       (config->routes.n > 0 && !learnt_of(config)->routes.v);
}

static bool has_route(const struct device_config *config, const struct route_option *wanted)
{
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (rec_equal(&rec_route_option, route, wanted))
			return true;
	return false;
}

static void add_route(struct device_config *to, const struct route_option *route)
{
	LIST_ADD(&to->routes, (struct route_option){});
	rec_copy(&rec_route_option, &to->routes.v[to->routes.n - 1], route);
	config_learnt(to)->routes = (struct rec_bool){true, true};
}

static void add_default_route(struct device_config *to, const char *gateway)
{
	LIST_ADD(&to->routes, (struct route_option){.destination = rec_ip_new("default"),
				      .gateway = rec_ip_new(gateway)});
}

static void drop_routes(struct device_config *config, bool v6, bool only_default)
{
	size_t n = 0;

	LIST_FOR_EACH (struct route_option, route, &config->routes)
		if (route_is_ipv6(route) == v6 && (!only_default || route_is_default(route)))
			rec_fini(&rec_route_option, route);
		else
			config->routes.v[n++] = *route;
	config->routes.n = n;
}

/* The routes of the address pool take the place of those of a plugin or a DHCP server. */
static void take_written_routes(const struct address_pool *pool, struct device_config *config)
{
	if (has_own_routes(config))
		return;
	drop_routes(config, false, false);
	drop_routes(config, true, false);
	if (config->learnt)
		config->learnt->routes = (struct rec_bool){};
	for (size_t i = 0; pool && i < pool->routes.n; i++)
		add_route(config, &pool->routes.v[i]);
	if (pool && pool->routes.v && pool->routes.n == 0)
		config_learnt(config)->routes = (struct rec_bool){.v = false, .set = true};
}

static bool takes_any_family(const struct route_option *route)
{
	return route_has_any_family(route) && !route->gateway && !route->source;
}

/* "default" is of IPv4, unless the link has only a router of IPv6. */
static void resolve_via_router(struct device_config *config)
{
	LIST_FOR_EACH (struct route_option, route, &config->routes) {
		const char *router = config_router(config, route_is_ipv6(route));

		if (!router && takes_any_family(route))
			router = config_router(config, true);
		if (!route->via_router.v || !router)
			continue;
		free(route->gateway);
		route->gateway = rec_ip_new(router);
		if (!is_neighbor(config, &route->gateway->prefix))
			route->on_link = (struct rec_bool){true, true};
	}
}

/* No router leads to multicast groups, to the link's own subnet, or to another route's gateway. */
static bool stays_on_link(const struct device_config *config, const struct route_option *route)
{
	const struct ip_prefix *to = &route->destination->prefix;

	if (route->scope.v != 0 || route->on_link.v)
		return true;
	if (route_is_default(route))
		return false;
	LIST_FOR_EACH (const struct route_option, other, &config->routes) {
		const struct ip_prefix *gateway = rec_ip_prefix(other->gateway);

		if (subnet_has(to, gateway) && !is_in_own_subnet(config, gateway))
			return true;
	}
	return is_in("224.0.0.0/3", to) || is_in("ff00::/8", to) || is_in("fe80::/10", to) ||
	       is_in_own_subnet(config, to);
}

/* "default" is of IPv4, unless the link has only a gateway of IPv6. */
static bool needs_gateway(const struct device_config *config, const struct route_option *route,
	bool v6, bool is_only_one)
{
	return !route->gateway && !stays_on_link(config, route) &&
	       (route_is_ipv6(route) == v6 || (is_only_one && takes_any_family(route)));
}

static void use_gateway(struct device_config *config, const char *text, bool is_only_one)
{
	const struct ip_prefix gateway = ip_prefix_from(text);

	if (!is_neighbor(config, &gateway))
		return;
	LIST_FOR_EACH (struct route_option, route, &config->routes)
		if (needs_gateway(config, route, is_ipv6(text), is_only_one))
			route->gateway = rec_ip_new(text);
}

/* Whether a running pod's route would have used its router so far. */
static bool had_router(
	const struct device_config *before, const struct route_option *route, bool v6)
{
	const char *text = config_router(before, v6);
	const struct ip_prefix router = ip_prefix_from(text);

	if (!text)
		return false;
	LIST_FOR_EACH (const struct route_option, old, &before->routes)
		if (str_equal(old->destination->text, route->destination->text) &&
			old->table.v == route->table.v && old->metric.v == route->metric.v &&
			old->gateway && !old->on_link.v && str_equal(old->gateway->text, text))
			return true;
	return is_neighbor(before, &router);
}

/* A running pod keeps its prefix length, so the gateway of a widened subnet may be outside its own.
 * Its routes must not silently become routes on the link. They get that gateway, which
 * add_grown_subnets() makes reachable. */
static void use_distant_gateway(const struct address_pool *pool,
	const struct device_config *before, struct device_config *config, const char *text,
	bool is_only_one)
{
	const struct ip_prefix gateway = ip_prefix_from(text);
	const struct ip_prefix lan =
		pool ? pool_subnet_of(pool, &gateway) : (struct ip_prefix){};
	struct device_config written = {};

	/* a route that covers the gateway must not stay on the link because another one has just got it */
	rec_copy(&rec_device_config, &written, config);
	LIST_FOR_EACH (struct route_option, route, &config->routes)
		if (needs_gateway(&written, route, is_ipv6(text), is_only_one) &&
			!subnet_has(&lan, &route->destination->prefix) &&
			had_router(before, route, is_ipv6(text)))
			route->gateway = rec_ip_new(text);
	rec_fini(&rec_device_config, &written);
}

static bool wants_default_route(const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);

	return options->default_route.set ? options->default_route.v != DEFAULT_ROUTE_NONE
					  : learnt_of(config)->needs_default.v;
}

/* These options are of no use without a default route. */
static bool lacks_default_route(const struct device_config *config, bool v6)
{
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (route_is_default(route) && route_is_ipv6(route) == v6)
			return false;
	return config_routes_by_source(config) || wants_default_route(config);
}

/* No site has more addresses than a /8, so a wider route to unicast addresses is a part of a default route. It would take the
 * internet from eth0, which a DHCP server's whole default route does not. */
static bool is_part_of_default(
	const struct device_config *config, const struct route_option *route)
{
	const struct ip_prefix *to = &route->destination->prefix;

	return config_has_origin(config, ORIGIN_DHCP) && !route_is_default(route) &&
	       !route_is_ipv6(route) && to->length < 8 && !is_in("224.0.0.0/3", to);
}

/* The network's gateway replaces the router of an offered default route. */
static void take_offered_routes(
	const struct address_source *source, struct device_config *config)
{
	LIST_FOR_EACH (const struct route_option, offered, &source->offer->routes) {
		const char *gateway = usable_gateway(source, config, route_is_ipv6(offered));
		const bool is_part = is_part_of_default(config, offered);
		struct route_option route = *offered;
		cleanup_free struct rec_ip *everything = is_part ? rec_ip_new("default") : NULL;
		cleanup_free struct rec_ip *replacement =
			gateway && (is_part || route_is_default(offered)) ? rec_ip_new(gateway)
									  : NULL;

		if (is_part && router_in_routes(source->offer, false, false))
			continue;
		if (is_part)
			route.destination = everything;
		if (replacement && route.gateway)
			route.gateway = replacement;
		if (!(replacement || is_part) || !has_route(config, &route))
			add_route(config, &route);
	}
}

static bool prefers_default_route(const struct device_config *config)
{
	return config_interface(config)->default_route.v == DEFAULT_ROUTE_PREFERRED;
}

/* The pod's connections stay on their links until defaultRoute changes. */
static bool stays_without_default(const struct device_config *config, bool v6)
{
	return learnt_of(config)->without_default[v6].v;
}

static void end_staying(const struct device_config *before, struct device_config *config)
{
	if (config->learnt && (!before || config_interface(before)->default_route.v !=
						  config_interface(config)->default_route.v))
		memset(config->learnt->without_default, 0,
			sizeof(config->learnt->without_default));
}

static void complete_routes(const struct address_source *source, const struct strlist *gateways,
	const struct device_config *before, struct device_config *config)
{
	const bool has_written_routes = config->routes.n > 0;

	for (size_t i = 0; i < gateways->n; i++)
		use_gateway(config, gateways->v[i], gateways->n == 1);
	for (size_t i = 0; before && i < gateways->n; i++) {
		const struct ip_prefix gateway = ip_prefix_from(gateways->v[i]);

		if (!is_neighbor(config, &gateway))
			use_distant_gateway(
				source->pool, before, config, gateways->v[i], gateways->n == 1);
	}
	if (source->offer && !has_written_routes)
		take_offered_routes(source, config);
	for (size_t i = 0; i < gateways->n && config->routes.n < MAX_LINK_ROUTES; i++) {
		const bool v6 = is_ipv6(gateways->v[i]);

		if (!lacks_default_route(config, v6) ||
			(stays_without_default(config, v6) &&
				borrowed_gateway(source, config, v6)))
			continue;
		add_default_route(config, gateways->v[i]);
		config_learnt(config)->routes = (struct rec_bool){true, true};
	}
}

/* The routes of the address pool have replaced the offer's, but defaultRoute asks for its default route. If a lease has
 * classless routes and none is a default route, the server offers none (RFC 3442). */
static void add_offered_default(
	const struct address_result *offer, bool v6, struct device_config *config)
{
	const char *router = router_in_routes(offer, v6, false);
	struct route_option *route;

	if (!router || !wants_default_route(config) || !lacks_default_route(config, v6) ||
		config->routes.n >= MAX_LINK_ROUTES || stays_without_default(config, v6))
		return;
	add_default_route(config, router);
	route = &config->routes.v[config->routes.n - 1];
	if (!is_neighbor(config, &route->gateway->prefix))
		route->on_link = (struct rec_bool){true, true};
}

static void keep_family(
	const struct device_config *before, bool v6, struct device_config *config)
{
	drop_routes(config, v6, false);
	for (size_t i = 0; before && i < before->routes.n; i++)
		if (route_is_ipv6(&before->routes.v[i]) == v6)
			add_route(config, &before->routes.v[i]);
}

static bool has_route_to(const struct device_config *config, const char *destination)
{
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (str_equal(route->destination->text, destination))
			return true;
	return false;
}

/* A claim's routes replace these, too. The address pool's own "routes: []" does not. */
static void add_discovery_routes(struct device_config *config)
{
	static const char *const destinations[DISCOVERY_ROUTES] = {
		"224.0.0.0/4", "255.255.255.255/32"};
	const struct learnt *learnt = learnt_of(config);

	if (!config_has_family(config, false) ||
		(config_refuses_routes(config) ? strlist_has(&learnt->pinned, "routes")
					       : has_own_routes(config)))
		return;
	if (!learnt->routes.set)
		config_learnt(config)->routes = (struct rec_bool){true, true};
	for (size_t i = 0; i < DISCOVERY_ROUTES && config->routes.n < MAX_LINK_ROUTES; i++)
		if (!has_route_to(config, destinations[i]))
			LIST_ADD(&config->routes,
				(struct route_option){
					.destination = rec_ip_new(destinations[i])});
}

struct ip_prefix config_grown_subnet(const struct address_pool *pool,
	const struct device_config *config, const struct address_option *option)
{
	const struct ip_prefix subnet = pool_subnet_of(pool, &option->address->prefix);

	if (config_origin(config, option->address) != ORIGIN_RANGE || !subnet.bits ||
		subnet.length >= option->address->prefix.length)
		return (struct ip_prefix){};
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (!route->gateway && !route->table.v && !route_is_default(route) &&
			subnet_has(&route->destination->prefix, &subnet))
			return (struct ip_prefix){};
	return subnet;
}

/* A running pod keeps its prefix length, so it gets a route on the link to the rest of its subnet. */
static void add_grown_subnets(const struct address_pool *pool, struct device_config *config)
{
	FOR_EACH_ADDRESS (option, config) {
		const struct ip_prefix subnet = config_grown_subnet(pool, config, option);
		cleanup_free struct rec_ip *to =
			subnet.bits ? rec_ip_new(ip_prefix_text(&subnet).s) : NULL;

		if (to && config->routes.n < MAX_LINK_ROUTES)
			add_route(config, &(struct route_option){.destination = to});
	}
}

void routes_describe(const struct address_source *source, const struct device_config *before,
	struct device_config *config)
{
	cleanup_strlist struct strlist gateways = {};

	if (config_driver(config)) /* the pod's program does the routing */
		return;
	end_staying(before, config);
	list_gateways(source, config, &gateways);
	set_routers(source, &gateways, config);
	take_written_routes(source->pool, config);
	resolve_via_router(config);
	if (!has_own_routes(config)) {
		complete_routes(source, &gateways, before, config);
		for (int v6 = 0; v6 < 2; v6++)
			if (is_outside_pool(source->pool, config, v6))
				keep_family(before, v6, config);
			else
				add_offered_default(source->offer, v6, config);
		add_grown_subnets(source->pool, config);
	}
	config_use_default_gateways(config);
	if (source->pool && source->pool->discovery.v)
		add_discovery_routes(config);
}

bool routes_may_have_default(
	const struct address_pool_list *pools, const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);
	const struct address_pool *pool = address_pool_named_in(pools, config);

	if (options->default_route.set)
		return options->default_route.v != DEFAULT_ROUTE_NONE;
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (route_is_default(route))
			return true;
	if (has_own_routes(config))
		return false;
	for (size_t i = 0; pool && i < pool->routes.n; i++)
		if (route_is_default(&pool->routes.v[i]))
			return true;
	if (options->source_routing.v || options->addressing.v == ADDRESSING_INHERIT)
		return true;
	return pool ? (pool->dhcp || pool->ipam) && !pool->routes.v
		    : options->addressing.v == ADDRESSING_DHCP;
}

void routes_describe_mtu(const struct address_result *offer, struct device_config *config)
{
	if (!offer)
		return;
	if (offer->mtu.set && !config_interface(config)->mtu.set &&
		(offer->mtu.v >= IPV6_MTU_MIN || !link_needs_ipv6(config)))
		config_learnt(config)->mtu = offer->mtu;
	else if (config->learnt)
		config->learnt->mtu = (struct rec_int){};
}

/* Whether the link gets addresses from a range, a DHCP server or a plugin, or has static ones. */
static bool gets_known_addresses(const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);

	return options->addresses.n > 0 || options->address_pool ||
	       options->addressing.v == ADDRESSING_DHCP;
}

/* Whether the link has only SLAAC addresses, and the gateway may be an IPv6 router. */
static bool is_slaac_gateway(const struct device_config *config, const char *text)
{
	const struct ip_prefix gateway = ip_prefix_from(text);

	return config_interface(config)->addressing.v == ADDRESSING_SLAAC &&
	       !gets_known_addresses(config) &&
	       (is_in("2000::/3", &gateway) || is_in("fc00::/7", &gateway) ||
		       is_in("fe80::/10", &gateway));
}

bool config_ignores_gateway(const struct device_config *config, const char *gateway)
{
	return !gets_known_addresses(config) && !is_slaac_gateway(config, gateway);
}

static void use_default_gateway(const char *gateway, struct device_config *config)
{
	const bool is_of_slaac = is_slaac_gateway(config, gateway);
	struct route_option route = {
		.destination = rec_ip_new("default"), .gateway = rec_ip_new(gateway)};

	/* the route is added before a router has advertised the subnet */
	if (is_of_slaac && !is_neighbor(config, &route.gateway->prefix))
		route.on_link = (struct rec_bool){true, true};
	if (is_of_slaac ? stays_without_default(config, true)
			: config_interface(config)->addresses.n == 0) {
		rec_fini(&rec_route_option, &route);
		return;
	}
	if (config->routes.n == 0)
		config->learnt->routes = (struct rec_bool){true, true};
	drop_routes(config, is_ipv6(gateway), true);
	LIST_ADD(&config->routes, route);
}

void config_use_default_gateways(struct device_config *config)
{
	const struct strlist *gateways = &learnt_of(config)->default_gateways;

	for (size_t i = 0; i < gateways->n; i++)
		use_default_gateway(gateways->v[i], config);
}

bool routes_miss_default(const struct device_config *config, bool v6)
{
	const char *annotated = first_of_family(&learnt_of(config)->default_gateways, v6);
	const bool has_router = config->routes.n > 0 && config_router(config, v6) &&
				config_interface(config)->default_route.set;

	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (route_is_default(route) && route_is_ipv6(route) == v6)
			return false;
	if (annotated && is_slaac_gateway(config, annotated))
		return true;
	return !has_own_routes(config) && lacks_default_route(config, v6) &&
	       (has_router || (prefers_default_route(config) && config_has_family(config, v6)));
}

/* Whether the link has addresses of the gateway's family, and no way to the gateway. */
static bool is_out_of_reach(const struct device_config *config, const char *text)
{
	const struct ip_prefix gateway = ip_prefix_from(text);

	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (!route->gateway &&
			(route_is_default(route) ||
				subnet_has(&route->destination->prefix, &gateway)))
			return false;
	return config_has_family(config, is_ipv6(text)) && !is_neighbor(config, &gateway);
}

int config_check_routers(
	const struct device_config *config, const char *source, struct err *err)
{
	const struct strlist *gateways = &learnt_of(config)->default_gateways;

	for (size_t i = 0; i < gateways->n; i++)
		if (is_out_of_reach(config, gateways->v[i]))
			return err_set(
				err, ERR_INVALID, DEFAULT_ROUTE_IS_OUTSIDE, gateways->v[i]);
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (route->via_router.v && !route->gateway)
			return err_set(err, ERR_INVALID,
				"the route to %s has viaRouter, but %s names no %s router: give the route a gateway",
				route->destination->text, source,
				route_is_ipv6(route) ? "IPv6" : "IPv4");
	return 0;
}
