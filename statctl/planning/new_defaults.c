/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/new_defaults.h"

#include <string.h>

#include "common/record/json_member.h"
#include "common/record/pattern.h"
#include "statd/addresses/link_sysctls.h"
#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_limits.h"

bool release_has_old_defaults(const char *version)
{
	return version && strverscmp(version, "0.8") < 0;
}

/* The empty entry allows all that the earlier releases did. A network that has limits keeps its other restrictions. */
static void describe_refusal(
	const struct updated_row *u, const struct pool *pool, struct strlist *to)
{
	cleanup_strlist struct strlist own = {};
	cleanup_free char *paths = NULL, *addresses = NULL;
	cleanup_strlist struct strlist hosts = {};

	if (pool->limits.n == 0) {
		strlist_add(to,
			"be refused after a reboot; to allow what its claim asks for, set \"limits: [{}]\"");
		return;
	}
	row_list_own(u->row, &own);
	paths = strlist_join(&own, ", ");
	LIST_FOR_EACH (const struct address_option, option,
		&config_interface(u->row->config)->addresses)
		if (!config_was_given(u->row->config, option->address))
			strlist_printf(&hosts, "%s/%u",
				ip_address_text(&option->address->prefix).s,
				option->address->prefix.bits);
	addresses = strlist_join(&hosts, ", ");
	strlist_printf(to,
		"be refused after a reboot; to allow what its claim asks for, add \"parameters: [%s]\"%s%s%s to the limits for namespace %s",
		paths, hosts.n ? " and \"subnets: [" : "", addresses, hosts.n ? "]\"" : "",
		u->row->claim_namespace);
}

static bool is_global_ipv6(const char *address)
{
	const struct ip_prefix prefix = ip_prefix_from(address);

	return ip_prefix_is_v6(&prefix) && !ip_prefix_is_link_local(&prefix);
}

/* The pod's address may have come after the attach, so one of the node on the same parent counts, too. */
static bool may_have_formed_address(const struct updated_row *u)
{
	const struct planned_pool *pool =
		LIST_FIND(&u->plan->pools, name, u->row->logical_pool);
	cleanup_strlist struct strlist seen = {};

	strlist_add_all(&seen, &u->row->addresses);
	for (size_t i = 0; pool && i < pool->parents.n; i++)
		strlist_add_all(&seen, &pool->parents.v[i].addresses);
	LIST_FOR_EACH (const struct address_option, option,
		&config_interface(u->row->config)->addresses)
		strlist_remove(&seen, option->address->text);
	for (size_t i = 0; i < seen.n; i++)
		if (is_global_ipv6(seen.v[i]))
			return true;
	return false;
}

static bool has_node_in_subnet(const struct updated_row *u)
{
	LIST_FOR_EACH (const struct address_option, option,
		&config_interface(u->row->config)->addresses)
		for (size_t i = 0; i < u->plan->addresses.n; i++) {
			const struct ip_prefix own = ip_prefix_from(u->plan->addresses.v[i]);

			if (ip_prefix_has(&option->address->prefix, &own))
				return true;
		}
	return false;
}

/* The manager keeps the permanent addresses that a NIC has had on the host. */
static bool is_nic_with_address(const struct updated_row *u)
{
	const struct network *network =
		LIST_FIND(&u->config->spec.networks, name, u->row->logical_pool);
	json_auto_t *state = packed_open(u->row->prepared_device);

	return network && network->type.v == NETWORK_NIC &&
	       pattern_has_wildcard(network->parent) &&
	       config_interface(network->pool.parameters)->addressing.v != ADDRESSING_INHERIT &&
	       json_array_size(json_at(state, "Link", "Addresses")) > 0;
}

/* after: the row with the parameters that it would follow. */
static void describe_link(
	const struct updated_row *u, const struct alloc_row *after, struct strlist *to)
{
	const struct device_config *config = after->config;
	const bool is_command = str_equal(after->claim_namespace, RUN_NAMESPACE);

	if (!config_forwards(config))
		strlist_add(to,
			"no longer forward packets; for a router, set \"parameters: {interface: {forwarding: true}}\"");
	if (!strmap_get(&config->sysctl_ipv6, "accept_ra") &&
		!config_interface(config)->source_routing_only.v &&
		config_refuses_advertisements(config) && may_have_formed_address(u))
		strlist_add(to,
			"form no IPv6 address from router advertisements; to keep that, set \"routerAdvertisements: true\"");
	else if (link_refuses_autoconf(config) && !learnt_of(config)->no_autoconf.v &&
		 !strmap_get(&config->sysctl_ipv6, "autoconf") && may_have_formed_address(u))
		strlist_add(to,
			"form no IPv6 address beside the assigned one; to keep that, set \"parameters: {interfaceSysctlIPv6: {autoconf: 1}}\"");
	if (!is_command && !u->config->spec.nodes_via_eth0.set && !config->rdma.v &&
		!config_interface(config)->plain.v && has_node_in_subnet(u))
		strlist_add(to,
			"reach the nodes by eth0, where NetworkPolicies apply; to keep the present way, set \"nodeConfig: {nodesViaEth0: false}\"");
}

void new_defaults_describe(const struct updated_row *u, struct strlist *to)
{
	const struct pool *pool = pool_of_row(&u->config->spec, u->row);
	struct alloc_row after = *u->row;
	struct device_config followed = {};
	struct err ignored;

	if (!pool)
		return;
	if (u->is_refused)
		describe_refusal(u, pool, to);
	if (is_nic_with_address(u))
		strlist_printf(to,
			"not get its NIC after a reboot if the node gives that an address; to keep it, set \"parent: %s\"",
			u->row->prepared->kernel_if_name);
	if (follow_describe(&u->config->spec, u->row, &followed, &ignored) == 0)
		after.config = &followed;
	if (link_is_wired(&after))
		describe_link(u, &after, to);
	if (link_is_wired(&after) && !pool->anti_spoofing.set &&
		!config_forwards(after.config) &&
		!str_equal(after.claim_namespace, RUN_NAMESPACE))
		strlist_add(to,
			"send only from its own addresses after a reboot, unless it has NET_ADMIN; for a DHCP relay or another program that forges frames, set \"antiSpoofing: false\"");
	rec_fini(&rec_device_config, &followed);
}
