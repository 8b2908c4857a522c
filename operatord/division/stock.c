/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/division/stock.h"

#include "common/kube/objects/address_parts.h"
#include "common/record/json_member.h"
#include "operatord/world/units.h"

/* For addressesPerNode and for pods that wait. statd accepts 64 ranges, for both families. */
#define MAX_SPANS_IF_NEEDED 24
/* Waiting pods of a node that count at a time. A compromised node could name any number. */
#define MAX_WAITING         256

struct stock stock_of(const struct row *row, const struct supply *supply)
{
	cleanup_ip_set struct ip_set own = ip_set_common(&row->draft.part, &supply->ranges);
	const uint64_t n = ip_set_count(&own);

	return (struct stock){.n = n,
		.n_unused = n - ip_set_count_common(&own, &row->status.in_use),
		.n_spans = own.n};
}

bool has_room(const struct row *row, const struct supply *supply)
{
	const struct stock stock = stock_of(row, supply);

	if (stock.n_spans > MAX_SPANS)
		return false;
	if (supply->per_node)
		return stock.n == supply->per_node;
	return supply->is_fixed ? stock.n == 0
				: part_has_room(stock.n, stock.n - stock.n_unused);
}

/* The supply of IPv4 comes first. */
const struct supply *other_family(const struct supply *supply)
{
	const struct piece *p = supply->piece;
	const size_t at = (size_t)(supply - p->supplies),
		     other = supply->is_v6 ? at - 1 : at + 1;

	return other < p->n_supplies && p->supplies[other].pool == supply->pool
		       ? &p->supplies[other]
		       : NULL;
}

/* Whether a pod of the node waits for a pool that the node's new spec does not have. */
static bool waits_for_unknown_pool(const struct row *row)
{
	JSON_FOR_EACH_MEMBER (name, count, row->status.waiting)
		if (!variant_has_address_pool(row->variant, name))
			return true;
	return false;
}

/* The report of a node names the subnets in which pods wait, but not their address space. */
static bool is_wanted(const struct row *row, const struct supply *supply)
{
	cleanup_ip_set struct ip_set wants = ip_set_in_space(&row->status.wants, supply->space);

	return ip_set_count_common(&wants, &supply->ranges) > 0;
}

/* A pod needs both families. It waits for IPv6 only when its node has an address of IPv4 for it, so
 * that two nodes cannot block each other. A node that reports no number counts as one pod. */
uint64_t pods_waiting(const struct row *row, const struct supply *supply)
{
	const struct supply *other;
	const json_t *reported;
	uint64_t n;

	if (row->status.wants.n == 0 || row->is_down || supply->per_node ||
		!variant_has_supply(row->variant, supply))
		return 0;
	reported = json_object_get(row->status.waiting, supply->pool);
	/* Pools can share a subnet. In an older spec the pool may have another name. */
	if (row->status.waiting && !reported &&
		(row->has_spec || supply->is_fixed || !waits_for_unknown_pool(row)))
		return 0;
	other = other_family(supply);
	if (!is_wanted(row, supply) && !(other && is_wanted(row, other)))
		return 0;
	n = reported && !supply->is_fixed
		    ? (uint64_t)MIN(json_integer_value(reported), MAX_WAITING)
		    : 1;
	return other && supply->is_v6 ? MIN(n, stock_of(row, other).n_unused) : n;
}

/* A waiting pod may be of another network that uses the same addresses. */
bool lacks_network(const struct row *row, const struct supply *supply)
{
	return supply->piece->network && row->status.lacks_networks &&
	       json_is_string(json_object_get(row->status.networks, supply->pool)) &&
	       !json_object_get(row->status.waiting, supply->pool);
}

bool is_emptying(const struct row *row)
{
	return row->is_leaving && !row->is_down && row->status.reports_wants &&
	       row->status.wants.n == 0;
}

bool draws_from(const struct row *row, const struct supply *supply)
{
	return variant_has_supply(row->variant, supply) && !lacks_network(row, supply) &&
	       (!(row->is_down || is_emptying(row)) || supply->per_node);
}

/* While a node does not report its addresses in use, as with Cilium's CRD, it
 * keeps the number of spans that it has. */
size_t max_spans(const struct row *row, const struct supply *supply)
{
	cleanup_ip_set struct ip_set held = {};

	if (row->status.reports_in_use)
		return MAX_SPANS_IF_NEEDED;
	held = ip_set_common(&row->holding.part, &supply->ranges);
	return MIN(MAX(held.n, (size_t)MAX_SPANS), (size_t)MAX_SPANS_IF_NEEDED);
}

void retire(struct row *row, const struct ip_set *addresses)
{
	ip_set_add(&row->draft.retired, addresses);
	ip_set_remove(&row->draft.part, addresses);
}

struct ip_set unused_of(
	const struct ip_set *addresses, const struct row *row, const struct supply *supply)
{
	struct ip_set unused = ip_set_common(addresses, &supply->ranges);

	ip_set_remove(&unused, &row->status.in_use);
	return unused;
}
