/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/address_holders.h"

#include "common/record/json_member.h"
#include "common/wire/api_front.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/addresses/pool_subnets.h"
#include "statd/plan/claim_follow.h"

static bool is_in_span(const char *text, struct ip ip)
{
	struct ip_span span;

	return text && ip_span_parse(text, &span) && ip_set_has(&(struct ip_set){&span, 1}, ip);
}

static bool is_in_spans(const struct strlist *spans, struct ip ip)
{
	for (size_t i = 0; i < spans->n; i++)
		if (is_in_span(spans->v[i], ip))
			return true;
	return false;
}

static bool is_gateway_of(
	const struct route_option *routes, size_t n, const struct ip_prefix *address)
{
	for (size_t i = 0; i < n; i++)
		if (routes[i].gateway && ip_address_equal(&routes[i].gateway->prefix, address))
			return true;
	return false;
}

/* The gateways that the network has beside those of an address pool. */
static bool is_router_of_network(const struct pool *network, const struct ip_prefix *address)
{
	const struct device_config *given = network->parameters;

	return is_in_spans(&network->gateways, ip_of(address)) ||
	       (given && is_gateway_of(given->routes.v, given->routes.n, address));
}

bool address_is_in_ranges(
	const struct node_config *config, const struct address_pool *pool, struct ip ip)
{
	cleanup_ip_set struct ip_set part = address_pool_set(pool);

	if (ip_set_has(&part, ip))
		return true;
	ip.space = ip_space_of(pool->address_space);
	JSON_FOR_EACH (span, json_object_get(config->whole_ranges, pool->name))
		if (is_in_span(json_string_value(span), ip))
			return true;
	return false;
}

static bool is_of_other_stateful_set(const struct address_pool *pool,
	const struct alloc_row *row, const struct rec_ip *address)
{
	const struct address_range *own = address_pool_range_of_pod(
		pool, row->claim_namespace, row->pod_name, rec_ip_is_v6(address));

	LIST_FOR_EACH (const struct address_range, range, &pool->ranges) {
		cleanup_ip_set struct ip_set set = address_range_set(range);

		if (range->stateful_set && range != own &&
			ip_set_has(&set, ip_of(&address->prefix)))
			return true;
	}
	return false;
}

char *address_configured_holder(const struct node_config *config, const struct alloc_row *row,
	const struct rec_ip *address)
{
	const struct address_source source = source_of_row(&config->spec, row);
	const struct address_pool *own = source.pool ? source.pool : source.of_network;
	const struct ip ip = ip_of(&address->prefix);

	if (source.network && is_router_of_network(source.network, &address->prefix))
		return xasprintf("it is a gateway of %s", pool_title(source.network).s);
	LIST_FOR_EACH (const struct address_pool, pool, &config->spec.address_pools.pools) {
		if (!str_equal(pool->address_space, own ? own->address_space : NULL))
			continue;
		if (pool_has_gateway(pool, &address->prefix) ||
			is_gateway_of(pool->routes.v, pool->routes.n, &address->prefix))
			return xasprintf("it is a gateway of %s", address_pool_title(pool).s);
		if (is_of_other_stateful_set(pool, row, address))
			return xasprintf(
				"%s reserves it for a StatefulSet", address_pool_title(pool).s);
		if (pool != source.pool && pool != source.of_network &&
			!str_equal(row->claim_namespace, RUN_NAMESPACE) &&
			address_is_in_ranges(config, pool, ip))
			return xasprintf("it belongs to %s", address_pool_title(pool).s);
	}
	if (own && own->address_space)
		return NULL;
	if (is_in_spans(&config->node_addresses, ip) ||
		is_in_spans(&config->service_addresses, ip))
		return xstrdup("a node or a Service of the cluster has it");
	return NULL;
}
