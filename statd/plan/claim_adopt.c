/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/claim_adopt.h"

#include <string.h>

#include "common/record/check.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/addresses/pool_subnets.h"
#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_limits.h"

/* --- the origins of addresses, which an old record or status lacks ------------------------ */

/* Whether the addresses are the `ips` of an annotation. Only these keep the network's addressPool; a claim's own addresses replace it. */
static bool has_ips(const struct pool *pool, const struct alloc_row *row)
{
	return row_claim_sets(row, "interface.addresses") &&
	       !row_claim_sets(row, "interface.addressPool") &&
	       (row->is_of_limit.v ||
		       (pool && str_equal(config_interface(pool->parameters)->address_pool,
					row->config->interface->address_pool)));
}

/* The index of the first address from a range or a plugin. These were appended: at most one of IPv4,
 * and then one of IPv6, which has noDAD. */
static size_t find_appended(
	const struct address_pool *source, const struct interface_options *options)
{
	const struct address_option *v = options->addresses.v;
	size_t n = options->addresses.n;

	if (rec_ip_is_v6(v[n - 1].address) && v[n - 1].no_dad.v)
		n--;
	if (n == 0 || rec_ip_is_v6(v[n - 1].address))
		return n;
	return n == options->addresses.n || !address_pool_has_ranges(source) ||
			       pool_has_family(source, false)
		       ? n - 1
		       : n;
}

/* A claim's status does not say who has set the addresses. */
static bool only_earlier_are_in_pool(const struct address_pool *source,
	const struct interface_options *options, size_t first)
{
	bool is_in_pool[2] = {false, false};

	for (size_t i = 0; i < options->addresses.n; i++)
		is_in_pool[i >= first] |=
			pool_subnet_of(source, &options->addresses.v[i].address->prefix).bits !=
			0;
	return is_in_pool[0] && !is_in_pool[1];
}

static void adopt_origins(
	const struct pool *pool, const struct address_pool *source, struct alloc_row *row)
{
	struct device_config *config = row->config;
	const struct interface_options *options = config_interface(config);
	const bool has_plugin = row->offer || (source && source->ipam);
	size_t first;

	if (learnt_of(config)->lease) {
		config_set_origin(config, config->learnt->lease, ORIGIN_DHCP);
		return;
	}
	if (!options->address_pool || options->addresses.n == 0)
		return;
	first = find_appended(source, options);
	if (!has_plugin &&
		(has_ips(pool, row) || (!row->own_parameters && only_earlier_are_in_pool(source,
									options, first)))) {
		LIST_FOR_EACH (const struct address_option, option, &options->addresses)
			config_set_origin(config, option->address, ORIGIN_ANNOTATION);
		return;
	}
	for (size_t i = 0; i < options->addresses.n; i++)
		if (row->offer ? strlist_has(&row->offer->addresses,
					 options->addresses.v[i].address->text)
			       : i >= first)
			config_set_origin(config, options->addresses.v[i].address,
				has_plugin ? ORIGIN_PLUGIN : ORIGIN_RANGE);
}

/* --- the answer of a plugin or DHCP server, which a claim's status lacks ------------------ */

/* If the address pool has routes, only the gateways are known. */
static struct address_result *rebuild_offer(
	const struct address_pool *source, const struct device_config *config)
{
	struct address_result *offer = xcalloc(1, sizeof(*offer));

	LIST_FOR_EACH (const struct address_fact, fact, &config->learnt->addresses)
		strlist_add(&offer->addresses, fact->address->text);
	for (size_t i = 0; learnt_of(config)->routes.v && i < config->routes.n; i++) {
		const struct route_option *route = &config->routes.v[i];

		if (!source || source->routes.n == 0) {
			LIST_ADD(&offer->routes, *route);
			rec_copy(&rec_route_option, &offer->routes.v[i], route);
		} else if (route->gateway && !route->via_router.v) {
			strlist_add_once(&offer->gateways, route->gateway->text);
		}
	}
	for (size_t i = 0; source && i < source->routes.n; i++)
		if (source->routes.v[i].gateway)
			strlist_remove(&offer->gateways, source->routes.v[i].gateway->text);
	return offer;
}

static bool names_router(const struct address_result *offer, const char *router, bool is_lease)
{
	LIST_FOR_EACH (const struct route_option, route, &offer->routes)
		if ((is_lease || route_is_default(route)) &&
			str_equal(rec_ip_text(route->gateway), router))
			return true;
	return strlist_has(&offer->gateways, router);
}

/* A DHCP server names its router by a route. */
static void complete_offer(const struct learnt *learnt, struct address_result *offer)
{
	if (!offer->mtu.set)
		offer->mtu = learnt->mtu;
	for (size_t i = 0; i < learnt->routers.n; i++) {
		if (names_router(offer, learnt->routers.v[i], learnt->lease != NULL))
			continue;
		if (learnt->lease && offer->routes.n < MAX_LINK_ROUTES)
			LIST_ADD(&offer->routes,
				(struct route_option){.destination = rec_ip_new("0.0.0.0/0"),
					.gateway = rec_ip_new(learnt->routers.v[i])});
		else
			strlist_add(&offer->gateways, learnt->routers.v[i]);
	}
}

/* --- parameters --------------------------------------------------------------------------- */

/* A parameter is assumed to come from the pool if that has its value, and the claim does not set it. */
static void adopt_parameters(
	const struct pool *pool, const struct address_pool *source, struct alloc_row *row)
{
	struct device_config *config = row->config, defaults = {};
	struct err ignored;

	if (learnt_of(config)->of_pool.n + learnt_of(config)->pinned.n > 0)
		return;
	(void)defaults_read(pool, config, &defaults, &ignored);
	FOR_EACH_PARAMETER (at, &defaults) {
		if (!parameter_follows(&at))
			continue;
		if (row_claim_sets(row, at.path))
			strlist_add(&config_learnt(config)->pinned, at.path);
		else if (parameter_is_equal(config, &defaults, at.path))
			strlist_add(&config_learnt(config)->of_pool, at.path);
	}
	if (config_refuses_routes(config) &&
		!strlist_has(&config->learnt->of_pool, PATH_ROUTES) &&
		!(source && source->routes.v && source->routes.n == 0))
		strlist_add_once(&config->learnt->pinned, PATH_ROUTES);
	rec_fini(&rec_device_config, &defaults);
}

void row_adopt(const struct node_config_spec *spec, struct alloc_row *row)
{
	const struct address_pool *source = source_of_row(spec, row).pool;
	const struct pool *pool = pool_of_row(spec, row);
	const struct device_config *config = row->config;
	bool is_incomplete;

	if (!config)
		return;
	is_incomplete = learnt_of(config)->addresses.n == 0 || !row->offer;
	if (learnt_of(config)->addresses.n == 0)
		adopt_origins(pool, source, row);
	if (!row->offer && (config_has_origin(config, ORIGIN_DHCP) ||
				   config_has_origin(config, ORIGIN_PLUGIN)))
		row->offer = rebuild_offer(source, config);
	if (row->offer && is_incomplete)
		complete_offer(learnt_of(config), row->offer);
	adopt_parameters(pool, source, row);
}
