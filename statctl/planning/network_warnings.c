/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/network_warnings.h"

#include "common/record/json_member.h"
#include "statd/addresses/pool_subnets.h"

/* The key has numbers with spaces or commas between them. Only 0 helps, because Cilium allows a listed VLAN only if its
 * interface exists when Cilium starts. */
static bool passes_all_vlans(const json_t *cilium)
{
	cleanup_free char *copy = xstrdup(text_at(cilium, "vlan-bpf-bypass"));
	char *rest = copy;

	for (const char *number; (number = strsep(&rest, " ,[]"));)
		if (str_equal(number, "0"))
			return true;
	return false;
}

static bool drops_ipv6(const json_t *cilium)
{
	return str_equal(text_at(cilium, "enable-host-firewall"), "true") &&
	       !str_equal(text_at(cilium, "enable-ipv6"), "true");
}

static bool needs_ipv6(const struct network *network, const struct address_pool *addresses)
{
	const struct device_config *parameters = network->pool.parameters;

	return network->router_advertisements.v || network->advertised_routes.v ||
	       pool_has_family(addresses, true) ||
	       (parameters && config_field_with_ipv6(parameters));
}

static bool names_router(const struct network *network, const struct address_pool *addresses)
{
	LIST_FOR_EACH (const struct address_range, range, &addresses->ranges)
		if (range->gateway)
			return true;
	LIST_FOR_EACH (const struct route_option, route, &addresses->routes)
		if (route->gateway)
			return true;
	return network->gateway || network->pool.gateways.n > 0 ||
	       network->router_advertisements.v ||
	       (network->pool.parameters && network->pool.parameters->routes.n > 0);
}

/* Returns the uplink's first subnet if none of the ranges is in a subnet of the uplink; otherwise none. */
static struct ip_prefix find_other_subnet(
	const struct planned_parent *uplink, const struct address_pool *addresses)
{
	struct ip_prefix first = {};

	for (size_t i = 0; i < uplink->addresses.n; i++) {
		const struct ip_prefix own = ip_prefix_from(uplink->addresses.v[i]);
		struct ip_span subnet;

		if (!own.bits || ip_prefix_is_link_local(&own))
			continue;
		subnet = ip_span_of(&own);
		LIST_FOR_EACH (const struct address_range, range, &addresses->ranges) {
			cleanup_ip_set struct ip_set set = address_range_set(range);

			if (ip_set_count_common(&set, &(struct ip_set){&subnet, 1}) > 0)
				return (struct ip_prefix){};
		}
		if (!first.bits)
			first = ip_prefix_subnet(&own);
	}
	return first;
}

static void warn_of_isolation(struct plan_findings *to, const struct planned_node *node,
	const struct network *network, const struct address_pool *addresses)
{
	const struct planned_pool *pool = LIST_FIND(&node->plan->pools, name, network->name);
	const struct device_config *parameters = network->pool.parameters;

	if (!pool || addresses->ranges.n == 0 || network->vlan.v != 0 ||
		(parameters && parameters->vlan.v != 0) || names_router(network, addresses))
		return;
	LIST_FOR_EACH (const struct planned_parent, parent, &pool->parents) {
		const struct ip_prefix other = find_other_subnet(parent, addresses);
		cleanup_free char *text = NULL;

		if (!parent->is_uplink.v || !other.bits)
			continue;
		text = xasprintf(
			"only pods will reach each other, because the network has neither a VLAN nor a gateway, and its addresses are outside %s, the subnet of the uplink %s; for the hosts of that LAN, correct the subnet",
			ip_prefix_text(&other).s, parent->name ? parent->name : "");
		plan_findings_add(to, CHECK_GOOD, text, node->name);
	}
}

/* A macvlan or ipvlan gets no frame from its parent. */
static void warn_of_node_as_gateway(struct plan_findings *to, const struct planned_node *node,
	const struct network *network, const struct address_pool *addresses)
{
	const struct planned_pool *pool = LIST_FIND(&node->plan->pools, name, network->name);

	if (!pool || network->host_access.v ||
		(network->type.v != NETWORK_MACVLAN && network->type.v != NETWORK_IPVLAN))
		return;
	LIST_FOR_EACH (const struct planned_parent, parent, &pool->parents)
		for (size_t i = 0; i < parent->addresses.n; i++) {
			const struct ip_prefix own = ip_prefix_from(parent->addresses.v[i]);
			cleanup_free char *text = NULL;

			if (!pool_has_gateway(addresses, &own))
				continue;
			text = xasprintf(
				"the gateway %s is the address of the node, which its own pods cannot reach on this network: correct the gateway",
				ip_address_text(&own).s);
			plan_findings_add(to, CHECK_GOOD, text, node->name);
		}
}

void network_warnings_add(
	struct plan_report *report, const struct planned_node *node, const json_t *cilium)
{
	if (!node->config || !node->plan)
		return;
	LIST_FOR_EACH (const struct network, network, &node->config->spec.networks) {
		const struct address_pool *addresses =
			address_pool_find(&node->config->spec.address_pools,
				network->address_pool ? network->address_pool : network->name);
		struct plan_findings *to = plan_findings_of(report, network->name);
		const bool passes_cilium =
			node->plan->has_cilium.v && (network->type.v == NETWORK_MACVLAN ||
							    network->type.v == NETWORK_IPVLAN);

		if (passes_cilium && drops_ipv6(cilium) && needs_ipv6(network, addresses))
			plan_findings_add(to, CHECK_GOOD,
				"Cilium's host firewall drops the IPv6 packets of this network if Cilium manages the parent, as it does the uplink: turn on ipv6.enabled in Cilium's values, or use a parent outside its devices",
				node->name);
		if (passes_cilium && network->vlan.set && !passes_all_vlans(cilium))
			plan_findings_add(to, CHECK_GOOD,
				"Cilium drops the frames of this VLAN if it manages the parent, as it does the uplink: set bpf.vlanBypass to [0] in Cilium's values",
				node->name);
		if (!addresses)
			continue;
		warn_of_isolation(to, node, network, addresses);
		warn_of_node_as_gateway(to, node, network, addresses);
		if (addresses->node_local.v && network->definitions.n > 0)
			plan_findings_add(to, CHECK_GOOD,
				"with nodeLocal, netclaim does not skip the addresses of Multus's pods: while such pods run, give the network a range that Multus does not use",
				NULL);
	}
}
