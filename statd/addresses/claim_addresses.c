/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/addresses/claim_addresses.h"

#include <inttypes.h>
#include <string.h>

#include "common/record/check.h"
#include "common/record/json_member.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/addresses/link_sysctls.h"

static const char *why_no_more(const struct address_use *use)
{
	if (use->has_hidden_fields)
		return "the node cannot ask for more while the API server hides fields of its configuration; 'kubectl netclaim status' says what to do";
	return "the node has asked for more; if this lasts, check that netclaim-operator runs, and run 'kubectl netclaim networks'";
}

/* --- what comes with an address ----------------------------------------------------------- */

static void add_route(struct device_config *to, const struct route_option *route)
{
	to->routes.v = xrealloc(to->routes.v, to->routes.n + 1, sizeof(*to->routes.v));
	rec_copy(&rec_route_option, &to->routes.v[to->routes.n++], route);
	config_learnt(to)->routes = (struct rec_bool){true, true};
}

static bool has_default_route(const struct device_config *config, bool v6)
{
	for (size_t i = 0; i < config->routes.n; i++)
		if (route_is_default(&config->routes.v[i]) && route_is_ipv6(&config->routes.v[i]) == v6)
			return true;
	return false;
}

/* These options are of no use without a default route. */
static void add_gateway(struct device_config *to, char *gateway)
{
	static char everything[] = "default";
	const struct interface_options *i = to->interface;

	if ((config_routes_by_source(to) || (i->default_route.set && i->default_route.v != DEFAULT_ROUTE_NONE)) &&
		to->routes.n < MAX_LINK_ROUTES && !has_default_route(to, is_ipv6(gateway)))
		add_route(to, &(struct route_option){.destination = everything, .gateway = gateway});
}

void config_use_default_gateways(struct device_config *config)
{
	const struct strlist *gateways = &learnt_of(config)->default_gateways;

	for (size_t i = 0; i < gateways->n && config_interface(config)->addresses.n > 0; i++) {
		size_t n = 0;

		if (config->routes.n == 0)
			config->learnt->routes = (struct rec_bool){true, true};
		LIST_FOR_EACH (struct route_option, route, &config->routes)
			if (route_is_default(route) && route_is_ipv6(route) == is_ipv6(gateways->v[i]))
				rec_fini(&rec_route_option, route);
			else
				config->routes.v[n++] = *route;
		config->routes.n = n;
		LIST_ADD(&config->routes, (struct route_option){.destination = xstrdup("default"), .gateway = xstrdup(gateways->v[i])});
	}
}

static bool subnet_has(const char *subnet_text, const char *text)
{
	struct ip_prefix subnet, other;

	return ip_prefix_parse(subnet_text, &subnet) && ip_prefix_parse(text, &other) && subnet.length <= other.length &&
	       ip_prefix_has(&subnet, &other);
}

static bool is_in_own_subnet(const struct device_config *config, const char *text)
{
	for (size_t i = 0; i < config->interface->addresses.n; i++)
		if (subnet_has(config->interface->addresses.v[i].address, text))
			return true;
	return false;
}

static bool is_neighbor(const struct device_config *config, const char *address)
{
	return is_in_own_subnet(config, address) || subnet_has("fe80::/10", address);
}

/* No router leads to multicast groups, to the link's own subnet, or to another route's gateway. */
static bool stays_on_link(const struct device_config *config, const struct route_option *route)
{
	const char *to = route->destination;

	if (route->scope.v != 0 || route->on_link.v)
		return true;
	for (size_t i = 0; i < config->routes.n && !route_is_default(route); i++)
		if (subnet_has(to, config->routes.v[i].gateway) && !is_in_own_subnet(config, config->routes.v[i].gateway))
			return true;
	return subnet_has("224.0.0.0/3", to) || subnet_has("ff00::/8", to) || subnet_has("fe80::/10", to) ||
	       is_in_own_subnet(config, to);
}

/* For the routes of a pool. "default" is of IPv4, unless the link has only IPv6. */
static void use_gateways(struct device_config *to, const struct strlist *gateways)
{
	for (size_t n = 0; n < gateways->n; n++)
		for (size_t i = 0; i < to->routes.n && is_neighbor(to, gateways->v[n]); i++) {
			struct route_option *route = &to->routes.v[i];
			const bool has_any_family = gateways->n == 1 && !route->source && strcmp(route->destination, "default") == 0;

			if (!route->gateway && (has_any_family || route_is_ipv6(route) == is_ipv6(gateways->v[n])) &&
				!stays_on_link(to, route))
				route->gateway = xstrdup(gateways->v[n]);
		}
}

static bool has_own_routes(const struct device_config *config)
{
	return config_refuses_routes(config) || (config->routes.n > 0 && !(config->learnt && config->learnt->routes.v));
}

/* Replaces the router of one family. router may be NULL. */
static void set_router(struct device_config *to, bool v6, const char *router)
{
	const char *routers[] = {v6 ? config_router(to, false) : router, v6 ? router : config_router(to, true)};
	struct strlist list = {0};

	if (str_equal(config_router(to, v6), router))
		return;
	for (size_t i = 0; i < ARRAY_SIZE(routers); i++)
		if (routers[i])
			strlist_add(&list, routers[i]);
	strlist_fini(&config_learnt(to)->routers);
	to->learnt->routers = list;
}

/* A DHCP server's router is the gateway of its default route. */
static void learn_routers(struct device_config *to, const struct address_result *result)
{
	for (size_t i = result->routes.n; i-- > 0;)
		if (route_is_default(&result->routes.v[i]) && result->routes.v[i].gateway)
			set_router(to, is_ipv6(result->routes.v[i].gateway), result->routes.v[i].gateway);
	for (size_t i = result->gateways.n; i-- > 0;)
		set_router(to, is_ipv6(result->gateways.v[i]), result->gateways.v[i]);
}

/* "default" is of IPv4, unless the link has only a router of IPv6. */
static void resolve_via_router(struct device_config *to)
{
	LIST_FOR_EACH (struct route_option, route, &to->routes) {
		const char *router = config_router(to, route_is_ipv6(route));

		if (!router && !route->gateway && !route->source && strcmp(route->destination, "default") == 0)
			router = config_router(to, true);
		if (!route->via_router.v || !router)
			continue;
		str_replace(&route->gateway, router);
		if (!is_neighbor(to, router))
			route->on_link = (struct rec_bool){true, true};
	}
}

int config_check_routers(const struct device_config *config, const char *source, struct err *err)
{
	LIST_FOR_EACH (const struct route_option, route, &config->routes)
		if (route->via_router.v && !route->gateway)
			return err_set(err, ERR_INVALID,
				"the route to %s has viaRouter, but %s names no %s router: give the route a gateway",
				route->destination, source, route_is_ipv6(route) ? "IPv6" : "IPv4");
	return 0;
}

/* The routes that the device has by now are those of its pool. */
static void learn_routes(struct device_config *to, const struct address_result *result)
{
	const bool has_routes = to->routes.n > 0;

	learn_routers(to, result);
	resolve_via_router(to);
	if (!has_own_routes(to)) {
		use_gateways(to, &result->gateways);
		for (size_t i = 0; !has_routes && i < result->routes.n; i++)
			add_route(to, &result->routes.v[i]);
		for (size_t i = 0; i < result->gateways.n; i++)
			add_gateway(to, result->gateways.v[i]);
	}
	config_use_default_gateways(to);
}

/* An address of IPv6 skips duplicate address detection, which takes a second: it has come from the one place that gives them out. */
int config_learn(struct device_config *config, const struct address_result *result, struct err *err)
{
	struct interface_options *i = config->interface;

	if (i->addresses.n + result->addresses.n > MAX_LINK_ADDRESSES)
		return err_set(err, ERR_INVALID,
			"parameters.interface.addresses: an interface has at most %d addresses, and %zu come from %s%s",
			MAX_LINK_ADDRESSES, result->addresses.n, i->address_pool ? "address pool " : "DHCP",
			i->address_pool ? i->address_pool : "");
	for (size_t n = 0; n < result->addresses.n; n++) {
		const bool v6 = is_ipv6(result->addresses.v[n]);

		LIST_ADD(&i->addresses,
			(struct address_option){.address = xstrdup(result->addresses.v[n]), .no_dad = {v6, v6}});
	}
	learn_routes(config, result);
	if (result->mtu.set && !i->mtu.set && (result->mtu.v >= IPV6_MTU_MIN || !link_needs_ipv6(config)))
		config_learnt(config)->mtu = result->mtu;
	return 0;
}

/* --- ranges ------------------------------------------------------------------------------- */

void address_turns_fini(struct address_turns *turns)
{
	strmap_fini(&turns->last);
	address_wants_fini(&turns->wants);
	freed_fini(&turns->freed);
	taken_addresses_fini(&turns->taken);
}

static void add_address(struct ip_set *to, const char *text)
{
	struct ip ip;

	if (ip_parse(text, &ip))
		ip_set_append(to, (struct ip_span){ip, ip});
}

static void add_addresses(struct ip_set *to, const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);

	for (size_t i = 0; i < options->addresses.n; i++)
		add_address(to, options->addresses.v[i].address);
}

static void add_gateways(struct ip_set *to, const struct address_pool *pool, const struct device_config *config)
{
	for (size_t i = 0; i < pool->routes.n; i++)
		add_address(to, pool->routes.v[i].gateway);
	for (size_t i = 0; i < config->routes.n; i++)
		add_address(to, config->routes.v[i].gateway);
	ip_set_sort(to);
}

/* The operator enlarges a part only if it has no unused address. */
static void keep_gateways(struct address_turns *turns, const struct address_pool *pool, const struct device_config *config)
{
	ip_set_fini(&turns->taken.gateways);
	add_gateways(&turns->taken.gateways, pool, config);
}

static bool is_same_row(const struct alloc_row *a, const struct alloc_row *b)
{
	return b && strcmp(a->claim_uid, b->claim_uid) == 0 && strcmp(a->device_name, b->device_name) == 0 &&
	       str_equal(a->share_id, b->share_id);
}

static void list_in_use(const struct tables *tables, const struct address_use *use,
	const struct device_config *own, struct ip_set *ret)
{
	FOR_EACH_ALLOC_ROW (row, tables)
		if (!is_same_row(row, use->replaced))
			add_addresses(ret, row->config);
	for (size_t i = 0; i < use->given->n; i++)
		add_address(ret, use->given->v[i]);
	add_addresses(ret, own);
	ip_set_sort(ret);
}

static bool is_for_any_pod(const struct address_range *range, bool v6)
{
	return !range->stateful_set && is_ipv6(range->subnet) == v6;
}

/* The owner's last address, or with NULL the one that was freed first. The caller frees it; NULL: there is none. */
static char *freed_address(const struct address_range *range, const struct ip_set *excluded,
	const struct address_owner *owner, const struct freed_addresses *freed)
{
	cleanup_ip_set struct ip_set unused = address_range_set(range);
	char text[IP_TEXT_SIZE];
	struct ip ip = {0};

	ip_set_remove(&unused, excluded);
	if (owner ? !freed_find_own(freed, owner, &unused, &ip) : !freed_find_oldest(freed, &unused, &ip))
		return NULL;
	return xasprintf("%s%s", ip_format(ip, text), strchr(range->subnet, '/'));
}

/* The next address of the first range that has one, which the caller frees; NULL: there is none. Those
 * that were freed come last, because their owners may return. */
static char *next_address(const struct address_pool *pool, bool v6, const struct ip_set *excluded, struct address_turns *turns)
{
	cleanup_ip_set struct ip_set not_new = {0};

	freed_list(&turns->freed, &not_new);
	ip_set_add(&not_new, excluded);
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges) {
		char *address;

		if (!is_for_any_pod(range, v6))
			continue;
		address = address_range_next(range, &not_new, strmap_get(&turns->last, range->subnet));
		if (!address)
			address = freed_address(range, excluded, NULL, &turns->freed);
		if (!address)
			continue;
		strmap_set(&turns->last, range->subnet, address);
		return address;
	}
	return NULL;
}

/* Addresses that were taken earlier come last: they may be free by now. owner: NULL if its last address is no choice. */
static char *choose_address(const struct address_pool *pool, bool v6, const struct ip_set *in_use,
	const struct address_owner *owner, struct address_turns *turns)
{
	cleanup_ip_set struct ip_set avoided = {0};
	char *address = NULL;

	ip_set_add(&avoided, in_use);
	taken_add_node(&turns->taken, &avoided);
	taken_add_answers(&turns->taken, TAKEN_SKIP_MS, &avoided);
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges)
		if (owner && !address && is_for_any_pod(range, v6))
			address = freed_address(range, &avoided, owner, &turns->freed);
	if (!address)
		address = next_address(pool, v6, &avoided, turns);
	if (!address)
		address = next_address(pool, v6, in_use, turns);
	return address;
}

/* One device that gets the addresses of a pool. */
struct pool_request {
	const struct address_pool *pool;
	const struct address_use *use;
	const struct tables *tables;
	struct ip_set in_use;   /* by rows, by the claim, and as gateways */
	struct ip_set excluded; /* these, and the ranges of StatefulSets */
	struct address_turns *turns;
};

static void set_wanted(const struct pool_request *r, bool v6, bool is_lacking)
{
	address_wants_set(&r->turns->wants, r->pool, r->use->owner.namespace, r->use->owner.claim_name, v6, is_lacking);
}

/* The row that has the node's only address of this pool and family; NULL if there are more addresses. */
static const struct alloc_row *find_sole_holder(const struct pool_request *r, bool v6, char out[static IP_TEXT_SIZE])
{
	cleanup_ip_set struct ip_set all = address_pool_set(r->pool), own = ip_set_of_family(&all, v6);

	if (ip_set_count(&own) != 1)
		return NULL;
	(void)ip_format(own.v[0].first, out);
	TABLE_FOR_EACH (at, r->tables->allocations) {
		cleanup_ip_set struct ip_set held = {0};

		add_addresses(&held, alloc_row_of(at)->config);
		ip_set_sort(&held);
		if (ip_set_has(&held, own.v[0].first))
			return alloc_row_of(at);
	}
	return NULL;
}

/* The message becomes an Event, so it names no pod of another namespace. */
static int refuse_full(const struct pool_request *r, bool v6, struct err *err)
{
	const char *shortage = text_at(r->use->shortages, r->pool->name);
	char address[IP_TEXT_SIZE];
	const struct alloc_row *holder = find_sole_holder(r, v6, address);
	cleanup_free char *who = NULL;

	if (!*shortage && r->use->has_operator && address_pool_is_divided(r->pool))
		shortage = why_no_more(r->use);
	if (holder && holder->pod_name && str_equal(holder->claim_namespace, r->use->owner.namespace))
		who = xasprintf(" (pod %s has %s)", holder->pod_name, address);
	return err_set(err, ERR_BUSY, "address pool %s has no free %s address%s%s%s", r->pool->name, v6 ? "IPv6" : "IPv4",
		who ? who : "", *shortage ? ": " : "", shortage);
}

static const struct address_range *range_of_ordinal(const struct pool_request *r, bool v6)
{
	return address_pool_range_of_pod(r->pool, r->use->owner.namespace, r->use->owner.pod_name, v6);
}

static int take_by_ordinal(
	const struct pool_request *r, const struct address_range *range, struct address_result *to, struct err *err)
{
	const char *pod_name = r->use->owner.pod_name;
	cleanup_ip_set struct ip_set all = address_range_set(range);
	cleanup_free char *address = NULL;
	int64_t ordinal = 0;
	struct ip ip = {0};

	(void)pod_name_ordinal(pod_name, &ordinal);
	address = address_range_at(range, (uint64_t)ordinal);
	if (!address)
		return err_set(err, ERR_INVALID,
			"address pool %s: the range of StatefulSet %s in %s has %" PRIu64 " addresses, and pod %s needs %" PRId64 ": raise its rangeEnd",
			r->pool->name, range->stateful_set, range->subnet, ip_set_count(&all), pod_name, ordinal + 1);
	if (strlist_has(r->use->given, address))
		return err_set(err, ERR_INVALID,
			"address pool %s has one address for pod %s, %s, and two of its devices ask for it: give each its own address pool",
			r->pool->name, pod_name, address);
	(void)ip_parse(address, &ip);
	if (ip_set_has(&r->in_use, ip))
		return err_set(err, ERR_BUSY,
			"address pool %s: pod %s waits for its address %s, which another device of this node or a gateway has",
			r->pool->name, pod_name, address);
	strlist_add(&to->addresses, address);
	return 0;
}

/* Adds an address of this family, if the pool has the family for this pod. */
static int take_of_family(const struct pool_request *r, bool v6, struct address_result *to, struct err *err)
{
	const struct address_range *reserved = range_of_ordinal(r, v6);
	cleanup_free char *address = NULL;
	bool has_family = false;

	if (reserved)
		return take_by_ordinal(r, reserved, to, err);
	LIST_FOR_EACH (const struct address_range, range, &r->pool->ranges)
		has_family |= is_for_any_pod(range, v6);
	if (!has_family)
		return 0;
	address = choose_address(r->pool, v6, &r->excluded, &r->use->owner, r->turns);
	set_wanted(r, v6, !address);
	if (!address)
		return refuse_full(r, v6, err);
	strlist_add(&to->addresses, address);
	return 0;
}

/* The range whose gateway an address has; NULL: the pool lacks its subnet. A StatefulSet's range without a gateway has
 * that of a range around it. A running pod may have an address that is no longer in any range of its subnet. */
static const struct address_range *range_of(const struct address_pool *pool, const char *address)
{
	const struct address_range *found = NULL, *of_subnet = NULL;
	struct ip ip = {0};

	(void)ip_parse(address, &ip);
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges) {
		const bool is_in_subnet = subnet_has(range->subnet, address);
		cleanup_ip_set struct ip_set set = address_range_set(range);

		if (ip_set_has(&set, ip) && (range->stateful_set ? range->gateway != NULL : !found))
			found = range;
		if (ip_set_has(&set, ip) || (!of_subnet && is_in_subnet))
			of_subnet = range;
	}
	return found ? found : of_subnet;
}

/* Replaces the routes that have come with the device's addresses. The pool's are the last ones, from first on. */
static void take_routes(const struct address_pool *pool, size_t first, struct device_config *config)
{
	const struct interface_options *options = config->interface;
	struct address_result result = {0};

	if (pool->routes.v && pool->routes.n == 0 && config->routes.n == 0)
		config_learnt(config)->routes = (struct rec_bool){.v = false, .set = true};
	if (!has_own_routes(config)) {
		while (config->routes.n > 0)
			rec_fini(&rec_route_option, &config->routes.v[--config->routes.n]);
		for (size_t i = 0; i < pool->routes.n; i++)
			add_route(config, &pool->routes.v[i]);
	}
	for (size_t i = first; i < options->addresses.n; i++) {
		const struct address_range *range = range_of(pool, options->addresses.v[i].address);

		if (range)
			set_router(config, is_ipv6(range->subnet), NULL);
		if (range && range->gateway)
			strlist_add(&result.gateways, range->gateway);
	}
	learn_routes(config, &result);
	strlist_fini(&result.gateways);
}

/* The addresses of a pool's ranges come last, that of IPv4 before that of IPv6. */
static size_t count_static(const struct address_pool *pool, const struct interface_options *options)
{
	size_t n = options->addresses.n;

	if (n > 0 && is_ipv6(options->addresses.v[n - 1].address))
		n--;
	return n > 0 && !is_ipv6(options->addresses.v[n - 1].address) && range_of(pool, options->addresses.v[n - 1].address) ? n - 1 : n;
}

/* Whether a new pod would get an address of this family in another subnet than the device has, or none. */
static bool has_left_family(const struct address_pool *pool, const struct interface_options *options, bool v6)
{
	bool differs = false;

	LIST_FOR_EACH (const struct address_range, range, &pool->ranges)
		differs |= is_ipv6(range->subnet) == v6;
	LIST_FOR_EACH (const struct address_option, option, &options->addresses) {
		if (is_ipv6(option->address) == v6 && range_of(pool, option->address))
			return false;
		differs |= is_ipv6(option->address) == v6;
	}
	return differs;
}

bool claim_fits_source(const struct address_pool *pool, const struct address_result *offer, const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);

	if (!pool)
		return !options->address_pool && (offer || options->addressing.v != ADDRESSING_DHCP);
	if (config->learnt && config->learnt->lease)
		return offer && pool->dhcp;
	LIST_FOR_EACH (const struct address_option, option, &options->addresses)
		if (range_of(pool, option->address))
			return true;
	return pool->ipam && offer;
}

void claim_take_routes(const struct address_pool *pool, const struct address_result *offer, const struct device_config *before,
	struct device_config *config)
{
	size_t n = 0;

	if (pool)
		take_routes(pool, count_static(pool, config->interface), config);
	if (offer && (!pool || pool->ranges.n == 0))
		learn_routes(config, offer);
	config_use_default_gateways(config);
	if (!pool || pool->ranges.n == 0 || has_own_routes(config))
		return;
	LIST_FOR_EACH (struct route_option, route, &config->routes)
		if (has_left_family(pool, config->interface, route_is_ipv6(route)))
			rec_fini(&rec_route_option, route);
		else
			config->routes.v[n++] = *route;
	config->routes.n = n;
	LIST_FOR_EACH (const struct route_option, route, &before->routes)
		if (has_left_family(pool, config->interface, route_is_ipv6(route)))
			add_route(config, route);
}

/* An address by ordinal needs no part from the operator. */
static int check_part(const struct pool_request *r, struct err *err)
{
	const struct strlist *subnets = &r->pool->without_part;
	bool needs_part = false;
	struct err why;

	for (size_t i = 0; i < subnets->n; i++) {
		if (range_of_ordinal(r, is_ipv6(subnets->v[i])))
			continue;
		set_wanted(r, is_ipv6(subnets->v[i]), true);
		needs_part = true;
	}
	if (!needs_part)
		return 0;
	if (*text_at(r->use->shortages, r->pool->name))
		return refuse_full(r, is_ipv6(subnets->v[0]), err);
	(void)address_pool_check_part(r->pool, &why);
	return err_set(err, ERR_BUSY, "%s: %s", why.message, why_no_more(r->use));
}

static int take_from_pool(
	const struct pool_request *r, struct device_config *config, struct address_result *ret, struct err *err)
{
	const struct address_pool *pool = r->pool;
	const size_t n_static = config->interface->addresses.n;
	cleanup_free char *source = xasprintf("address pool %s", pool->name);

	if (check_part(r, err) < 0 || address_pool_check_safe(pool, err) < 0)
		return -1;
	if (r->use->has_all_addresses) {
		take_routes(pool, 0, config);
		return config_check_routers(config, source, err);
	}
	if (take_of_family(r, false, ret, err) < 0 || take_of_family(r, true, ret, err) < 0)
		return -1;
	if (pool->ranges.n > 0 && ret->addresses.n == 0)
		return err_set(err, ERR_INVALID,
			"address pool %s has only ranges of StatefulSets, such as %s, and this pod is of none of them: add a range without statefulSet",
			pool->name, pool->ranges.v[0].stateful_set);
	if (n_static + MAX(ret->addresses.n, 1u) > MAX_LINK_ADDRESSES)
		return err_set(err, ERR_INVALID,
			"parameters.interface.addresses: an interface has at most %d addresses, and one is to come from address pool %s",
			MAX_LINK_ADDRESSES, pool->name);
	if (config_learn(config, ret, err) < 0)
		return -1;
	take_routes(pool, n_static, config);
	return pool->ranges.n > 0 ? config_check_routers(config, source, err) : 0;
}

int claim_take_addresses(const struct address_pool_list *pools, const struct tables *tables,
	const struct address_use *use, struct address_turns *turns, struct device_config *config, struct err *err)
{
	const char *name = config_interface(config)->address_pool;
	const struct address_pool *pool = name ? address_pool_find(pools, name) : NULL;
	struct pool_request request = {.pool = pool, .use = use, .tables = tables, .turns = turns};
	struct address_result result = {0};
	int rc;

	if (!name && config_interface(config)->addressing.v == ADDRESSING_DHCP)
		return 0;
	if (!name)
		return config_check_routers(config, "the claim has neither addressPool nor DHCP, so it", err);
	if (!pool)
		return err_set(err, ERR_INVALID,
			"parameters.interface.addressPool: the configuration of this node has no address pool \"%s\"", name);
	if (!pool->dhcp && config->learnt && config->learnt->client_mac)
		return err_set(err, ERR_INVALID,
			"parameters.interface.stableMAC: an ipvlan interface has the address of its parent, so this has an effect only with DHCP, which address pool %s does not have: remove it",
			name);
	address_wants_expire(&turns->wants, pools, now_ms());
	if (pool->ranges.n > 0)
		list_in_use(tables, use, config, &request.in_use);
	add_gateways(&request.in_use, pool, config);
	ip_set_add(&request.excluded, &request.in_use);
	address_pools_add_reserved(pools, &request.excluded);
	rc = take_from_pool(&request, config, &result, err);
	if (rc < 0)
		keep_gateways(turns, pool, config);
	strlist_add_all(use->given, &result.addresses);
	rec_fini(&rec_address_result, &result);
	ip_set_fini(&request.in_use);
	ip_set_fini(&request.excluded);
	return rc;
}

/* Says who has the addresses of a family. If no pod has one, waiting for a pod's end would not help. */
static int refuse_taken(const struct address_pool *pool, const char *tried, const struct ip_set *of_rows,
	const struct taken_addresses *taken, uint64_t search_ms, struct err *err)
{
	cleanup_ip_set struct ip_set all = address_pool_set(pool), ranges = ip_set_of_family(&all, is_ipv6(tried));
	cleanup_ip_set struct ip_set node = {0}, of_pods = {0}, of_node = {0};
	cleanup_free char *answers = NULL, *needed = NULL;
	char first[IP_TEXT_SIZE];
	struct ip_span own;

	(void)ip_parse(tried, &own.first);
	own.last = own.first;
	of_pods = ip_set_common(&ranges, of_rows);
	ip_set_remove(&of_pods, &(struct ip_set){&own, 1});
	taken_add_node(taken, &node);
	of_node = ip_set_common(&ranges, &node);
	if (of_node.n > 0)
		needed = xasprintf(", the node needs %" PRIu64 " as its own addresses or next hops, such as %s",
			ip_set_count(&of_node), ip_format(of_node.v[0].first, first));
	answers = taken_describe_answers(taken, &ranges, search_ms);
	return err_set(err, of_pods.n > 0 ? ERR_BUSY : ERR_CONFLICT,
		"address pool %s has no free %s address: pods have %" PRIu64 "%s%s%s", pool->name,
		is_ipv6(tried) ? "IPv6" : "IPv4", ip_set_count(&of_pods), needed ? needed : "", answers ? ", " : "",
		answers ? answers : "");
}

int claim_replace_address(const struct address_pool_list *pools, const struct tables *tables, struct address_turns *turns,
	const struct address_swap *swap, struct device_config *config, struct err *err)
{
	const struct address_pool *pool = address_pool_find(pools, config->interface->address_pool);
	char **address = &config->interface->addresses.v[swap->at].address;
	cleanup_ip_set struct ip_set of_rows = {0}, in_use = {0};
	struct strlist none = {0};
	char *other;

	list_in_use(tables, &(struct address_use){.given = &none}, config, &of_rows);
	ip_set_add(&in_use, &of_rows);
	add_gateways(&in_use, pool, config);
	address_pools_add_reserved(pools, &in_use);
	taken_add_node(&turns->taken, &in_use);
	taken_add_answers(&turns->taken, swap->search_ms, &in_use);
	other = choose_address(pool, is_ipv6(*address), &in_use, NULL, turns);
	address_wants_set(&turns->wants, pool, swap->namespace, swap->claim_name, is_ipv6(*address), !other);
	if (!other) {
		keep_gateways(turns, pool, config);
		return refuse_taken(pool, *address, &of_rows, &turns->taken, swap->search_ms, err);
	}
	free(*address);
	*address = other;
	take_routes(pool, swap->n_static, config);
	return config_check_routers(config, "the range of its address", err);
}

struct ip_set claim_pool_addresses(const struct address_pool_list *pools, const struct tables *tables)
{
	struct ip_set all = {0};

	FOR_EACH_ALLOC_ROW (row, tables) {
		const char *name = config_interface(row->config)->address_pool;
		const struct address_pool *pool = name ? address_pool_find(pools, name) : NULL;

		if (name && !row->leased && !(pool && pool->node_local.v))
			add_addresses(&all, row->config);
	}
	ip_set_sort(&all);
	return all;
}

void claim_add_skipped(const struct address_pool_list *pools, const struct taken_addresses *taken, struct ip_set *to)
{
	cleanup_ip_set struct ip_set all = {0};

	ip_set_add(&all, &taken->gateways);
	taken_add_node(taken, &all);
	taken_add_answers(taken, TAKEN_SKIP_MS, &all);
	for (size_t i = 0; i < pools->pools.n; i++) {
		cleanup_ip_set struct ip_set ranges = address_pool_set(&pools->pools.v[i]);
		cleanup_ip_set struct ip_set skipped = ip_set_common(&ranges, &all);

		if (!pools->pools.v[i].node_local.v)
			ip_set_add(to, &skipped);
	}
}
