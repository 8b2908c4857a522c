/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/status/judge_networks.h"

#include "common/base/siphash.h"
#include "common/kube/documents/json_hash.h"
#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"
#include "statd/addresses/pool_subnets.h"
#include "statd/offer/examples.h"
#include "statd/offer/reach.h"
#include "statd/reconfigure/empty_pools.h"

static enum peer_role role_of(const struct network *network)
{
	return peer_role_of_manager(network_manager(network));
}

static bool is_lack_of_network(
	const struct statd *s, enum peer_role role, const struct lack *lack)
{
	LIST_FOR_EACH (const struct network, network, &s->config.spec.networks)
		if (role_of(network) == role && network_has_entry(network, lack->entry))
			return true;
	return false;
}

void judge_lacks_of_peers(
	const struct statd *s, struct lacks *of_networks, struct lacks *others)
{
	for (enum peer_role role = 0; role < PEER_ROLE_MAX; role++)
		LIST_FOR_EACH (const struct lack, lack, &s->peers.peer[role].lacks) {
			cleanup_free char *text =
				networks_describe_lack(&s->config.spec.networks, lack);

			(void)lacks_add(
				is_lack_of_network(s, role, lack) ? of_networks : others,
				lack->code, lack->entry, lack->subject, "%s: %s",
				peer_role_name(role), text);
		}
}

void judge_examples(const struct statd *s, struct lacks *to)
{
	LIST_FOR_EACH (const struct network, network, &s->config.spec.networks) {
		const char *problem = examples_problem(s, network);

		if (problem)
			(void)lacks_add(to,
				example_has_failed(s, network) ? LACK_NO_POD : "device-faults",
				network->name, NULL, "network %s: %s", network->name, problem);
	}
}

/* The caller frees the result. */
static char *why_not_offered(const struct statd *s, const struct network *network)
{
	const struct peer *manager = &s->peers.peer[role_of(network)];
	char *reason;

	if (strlist_has(&s->publisher.flaws.without_router, network->name))
		return xstrdup(PUBLISH_NO_ROUTER);
	if (!manager->conn)
		return xasprintf("%s is not running", peer_role_name(role_of(network)));
	LIST_FOR_EACH (const struct lack, lack, &manager->lacks)
		if (network_has_entry(network, lack->entry))
			return lack->cause
				       ? xstrdup(lack->cause)
				       : networks_describe_lack(&s->config.spec.networks, lack);
	reason = empty_pool_reason(
		s, LIST_FIND(&s->config.spec.pools.pools, name, network->name));
	if (reason)
		return reason;
	FOR_EACH_DEVICE_ROW (row, &s->tables) {
		const struct pool *pool = pool_resolve(&s->config.spec.pools,
			manager_type_parse(row->manager), row->device, NULL);

		if (row->note && pool &&
			str_equal(pool_published_name(pool), network_published_name(network)))
			return xasprintf("%s is not offered: %s", row->name, row->note);
	}
	return xstrdup("netclaim has just found its devices, and is about to offer them");
}

/* A fixed key keeps the hash stable across restarts. */
static uint32_t lasting_hash(const json_t *settings)
{
	cleanup_free char *text = json_canonical(settings);

	return (uint32_t)siphash_stable(text, strlen(text));
}

static uint32_t devices_id(const struct node_config *config)
{
	json_auto_t *settings = json_pack("[O]", config->sections);

	LIST_FOR_EACH (const struct pool, pool, &config->spec.pools.pools)
		if (pool->filter)
			(void)json_array_append_new(
				settings, rec_encode(&rec_pool_filter, pool->filter));
	return lasting_hash(settings);
}

/* The node's part of the addresses is left out, because it changes without a change of the network. */
static json_t *settings_id(const struct node_config_spec *spec, const struct network *network)
{
	const struct pool *pool = pool_find(&spec->pools, network->name);
	const struct address_pool *addresses =
		address_pool_named_in(&spec->address_pools, pool->parameters);
	json_auto_t *settings = json_pack(
		"[oo]", rec_encode(&rec_pool, pool), pool_subnets_and_gateways(addresses));

	for (size_t i = 0; addresses && i < addresses->routes.n; i++)
		(void)json_array_append_new(
			settings, rec_encode(&rec_route_option, &addresses->routes.v[i]));
	return json_sprintf("%08x", lasting_hash(settings));
}

/* A network is full, not lost, while pods from before a change of "shared" have all its devices. */
static bool has_devices(const struct statd *s, const struct network *network)
{
	FOR_EACH_DEVICE_ROW (row, &s->tables)
		if (str_equal(row->pool, network_published_name(network)))
			return true;
	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		const struct device_row *device = device_row_get(&s->tables, row->device_name);

		if (device && device->device->form.v == FORM_SPARE &&
			str_equal(row->logical_pool, network->name))
			return true;
	}
	return false;
}

char *why_network_is_unavailable(const struct statd *s, const struct network *network)
{
	char *problem = has_devices(s, network) ? xstrdup_opt(examples_problem(s, network))
						: why_not_offered(s, network);

	if (problem)
		str_sanitize(problem);
	return problem;
}

/* The operator removes a network from all nodes if none has a pod of it. So there is no count until all claims are known. */
static json_t *count_pods(const struct statd *s)
{
	json_auto_t *claims = json_object();
	json_t *counts;

	if (!s->cluster.object.is_operators || s->has_unreadable || s->broken.n > 0)
		return nullptr;
	counts = json_object();
	FOR_EACH_ALLOC_ROW (row, &s->tables)
		if (row->logical_pool)
			(void)json_object_set_new(
				json_get_or_add(claims, row->logical_pool, json_object),
				row->claim_uid, json_true());
	/* A NodeConfig from a backup may lack the network of a pod. */
	JSON_FOR_EACH_MEMBER (key, uids, claims)
		if (LIST_FIND(&s->config.spec.networks, name, key) ||
			!pool_find(&s->config.spec.pools, key))
			(void)json_object_set_new(
				counts, key, json_integer((json_int_t)json_object_size(uids)));
	return counts;
}

void judge_networks(const struct statd *s, struct verdict *ret)
{
	if (!s->ready)
		return;
	ret->networks = json_object();
	if (s->config.spec.networks.n == 0)
		return;
	ret->pods = count_pods(s);
	ret->devices_id = devices_id(&s->config);
	ret->settings_ids = json_object();
	LIST_FOR_EACH (const struct network, network, &s->config.spec.networks) {
		cleanup_free char *problem = why_network_is_unavailable(s, network);

		(void)json_object_set_new(ret->networks, network->name,
			problem ? json_string(problem) : json_null());
		(void)json_object_set_new(ret->settings_ids, network->name,
			settings_id(&s->config.spec, network));
		if (reach_is_lost(s, network->name))
			strlist_add(&ret->without_router, network->name);
	}
}
