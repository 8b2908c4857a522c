/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/claim_fence.h"

#include "statd/addresses/link_sysctls.h"
#include "statd/plan/claim_follow.h"

static bool has_source(const struct device_config *config, const struct route_option *route)
{
	const struct interface_options *options = config_interface(config);

	LIST_FOR_EACH (const struct address_option, own, &options->addresses)
		if (route->source ? ip_address_equal(
					    &own->address->prefix, &route->source->prefix)
				  : rec_ip_is_v6(own->address) == route_is_ipv6(route))
			return true;
	return options->addressing.v == ADDRESSING_INHERIT ||
	       (options->addressing.v == ADDRESSING_SLAAC && route_is_ipv6(route));
}

/* Whether a route of the link may send from the address of eth0. The answers then arrive on the link. */
static bool borrows_source(const struct device_config *config)
{
	for (size_t i = 0; config && i < config->routes.n; i++)
		if (!has_source(config, &config->routes.v[i]))
			return true;
	return false;
}

static enum fence fence_wanted(const struct device_config *config)
{
	if (config_forwards(config) || config_interface(config)->plain.v)
		return FENCE_NONE;
	return borrows_source(config) ? FENCE_FORWARDING : FENCE_ALL;
}

enum fence fence_of(const struct alloc_row *row)
{
	return row->answers ? (enum fence)row->answers->fence.v : FENCE_NONE;
}

static bool has_fence(const struct alloc_row *row)
{
	return row->answers && row->answers->fence.set;
}

bool fence_is_outdated(const struct alloc_row *row)
{
	return link_is_wired(row) &&
	       (!has_fence(row) || fence_of(row) != fence_wanted(row->config));
}

void fence_follow(struct alloc_row *row, bool is_in_use)
{
	const enum fence wanted = fence_wanted(row->config);

	if (!fence_is_outdated(row))
		return;
	if (is_in_use && !has_fence(row))
		follow_protections(row);
	if (!row->answers)
		row->answers = xcalloc(1, sizeof(*row->answers));
	if (fence_of(row) != wanted)
		row->answers->is_due = (struct rec_bool){true, true};
	row->answers->fence = (struct rec_int){wanted, true};
}

void fence_add_link(const struct alloc_row *row, struct udp_answers *to)
{
	if (fence_of(row) >= FENCE_FORWARDING)
		strlist_add_once(&to->not_forwarding, row->pod_if_name);
	if (fence_of(row) == FENCE_ALL)
		strlist_add_once(&to->not_for_eth0, row->pod_if_name);
}

bool fence_stops_ipv6(const struct tables *tables, const struct alloc_row *row)
{
	if (!link_is_wired(row) || !config_interface(row->config)->plain.v)
		return false;
	FOR_EACH_ALLOC_ROW_WITH (other, tables, ALLOC_BY_POD, row->pod_uid)
		if (config_forwards(other->config))
			return false;
	return true;
}
