/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/proving/trial.h"

#include <strings.h>

#include "common/record/json_member.h"
#include "common/wire/api_front.h"
#include "statctl/planning/network_change.h"

/* --- whether a pod may be started --------------------------------------------------------- */

static bool has_setting(const json_t *settings, const char *name)
{
	return json_object_get(settings, name) || json_at(settings, "parameters", name);
}

/* The node may run another release, and has replaced some settings by a hash, so they are no struct network. */
static struct network_traits read_traits(
	const char *network, const json_t *settings, const char *namespace)
{
	const json_t *parameters = json_object_get(settings, "parameters");
	const char *type = text_at(settings, "type"), *pool = text_at(settings, "addressPool");

	return (struct network_traits){.address_source = xstrdup(*pool ? pool : network),
		.has_fixed_address = json_object_get(settings, "address") ||
				     json_at(parameters, "interface", "addresses") ||
				     json_at(parameters, "interface", "hardwareAddr") ||
				     json_at(parameters, "vf", "mac") ||
				     json_at(parameters, "vf", "guid") ||
				     json_object_get(parameters, "ipv4Addr") ||
				     json_object_get(parameters, "ipv6Addr"),
		.allows_namespace = network_allows_namespace(settings, namespace),
		.has_no_interface = str_equal(text_at(parameters, "driver"), DRIVER_VFIO),
		.is_within_node =
			json_is_true(json_object_get(settings, "nodeLocal")) ||
			strncasecmp(text_at(settings, "mode"), "l3", strlen("l3")) == 0,
		.is_on_bridge = str_equal(type, "bridge"),
		.shares_mac = str_equal(type, "ipvlan") || str_equal(type, "nic"),
		.has_vlan = has_setting(settings, "vlan"),
		.is_leased = json_is_true(json_object_get(settings, "dhcp")),
		.has_ingress = has_setting(settings, "ingress"),
		.has_egress = has_setting(settings, "egress")};
}

void trial_init(struct trial *ret, const char *network, const char *node,
	const struct pool_status *pool, const char *namespace)
{
	json_auto_t *settings = packed_open(pool ? pool->settings : NULL);

	*ret = (struct trial){
		.network = xstrdup(network),
		.traits = read_traits(network, settings, namespace),
		.pod.node = node,
		.why_no_peer = "the test has no other pod of this network",
	};
}

static char *why_skipped(const struct network_traits *traits, const struct pool_status *pool,
	const struct trial_budget *budget)
{
	if (!pool || !pool->settings)
		return xstrdup("the node does not have this network yet");
	if (pool->why_unavailable)
		return xstrdup(pool->why_unavailable);
	if (traits->has_fixed_address)
		return xstrdup(SKIPPED_FIXED);
	if (budget->n_free_addresses < 2)
		return xstrdup(
			"the network has fewer than two free addresses, and a test never takes the last one");
	if (pool->free_devices.v < 1)
		return xstrdup("the node has no free device of the network");
	if (pool->free_devices.v < 2 && !budget->takes_last_device)
		return xstrdup(
			"the node has fewer than two free devices of the network: add --last-device to let the test take the last one");
	if (!traits->allows_namespace)
		return xasprintf("its limits do not allow the namespace %s%s",
			budget->namespace,
			str_equal(budget->namespace, RUN_NAMESPACE)
				? ""
				: ": name one that they allow with -n");
	return NULL;
}

void trial_admit(
	struct trial *trial, const struct pool_status *pool, const struct trial_budget *budget)
{
	trial->skipped = why_skipped(&trial->traits, pool, budget);
	trial->is_unavailable = pool && pool->why_unavailable;
}

void trial_fini(struct trial *trial)
{
	free(trial->network);
	free(trial->traits.address_source);
	free(trial->skipped);
	rec_fini(&rec_probed_link, &trial->link);
	rec_fini(&rec_probed_link, &trial->to_peer);
	own_pod_fini(&trial->pod);
}

/* --- the peer ----------------------------------------------------------------------------- */

/* Adds the first address of the other pod in each of this pod's subnets. Without addresses the link-local one serves. */
static void add_addresses_in_reach(
	const struct probed_link *own, const struct probed_link *other, struct strlist *to)
{
	const struct ip_prefix link_local = ip_prefix_from(other->link_local);

	for (size_t i = 0; i < own->addresses.n; i++) {
		const struct ip_prefix subnet = ip_prefix_from(own->addresses.v[i]);

		for (size_t k = 0; k < other->addresses.n; k++) {
			const struct ip_prefix address = ip_prefix_from(other->addresses.v[k]);

			if (ip_prefix_has(&subnet, &address)) {
				strlist_add(to, ip_address_text(&address).s);
				break;
			}
		}
	}
	if (own->addresses.n == 0 && own->link_local && other->link_local)
		strlist_add(to, ip_address_text(&link_local).s);
}

static bool can_send_packets(const struct trial *trial)
{
	return trial->link.mtu.set && !trial_lacks_carrier(trial);
}

void trial_choose_peer(struct trial *all, size_t n, size_t at, struct strlist *ret)
{
	struct trial *own = &all[at];

	if (own->traits.is_within_node) {
		own->why_no_peer =
			"with nodeLocal, or with ipvlan in the mode l3, pods of two nodes are not neighbors";
		return;
	}
	for (size_t i = 1; can_send_packets(own) && !own->peer && i < n; i++) {
		const struct trial *other = &all[(at + i) % n];

		if (!str_equal(other->network, own->network) || !can_send_packets(other))
			continue;
		own->why_no_peer = "the test has no two pods with addresses in one subnet";
		add_addresses_in_reach(&own->link, &other->link, ret);
		if (ret->n > 0)
			own->peer = other;
	}
}
