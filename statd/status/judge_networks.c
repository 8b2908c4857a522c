/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/status/judge_networks.h"

#include "common/base/siphash.h"
#include "common/kube/documents/json_hash.h"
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

/* The caller frees the result. */
static char *why_not_offered(const struct statd *s, const struct network *network)
{
	const struct peer *manager = &s->peers.peer[role_of(network)];
	char *reason;

	if (!manager->conn)
		return xasprintf("%s is not running", peer_role_name(role_of(network)));
	LIST_FOR_EACH (const struct lack, lack, &manager->lacks)
		if (network_has_entry(network, lack->entry))
			return xstrdup(lack->cause ? lack->cause : lack->message);
	reason = empty_pool_reason(
		s, LIST_FIND(&s->config.spec.pools.pools, name, network->name));
	return reason ? reason
		      : xstrdup("its devices are withheld; 'statctl devices' says why");
}

/* A fixed key keeps the hash stable across restarts. */
static uint32_t devices_id(const struct node_config *config)
{
	static const uint8_t key[SIPHASH_KEY_SIZE];
	json_auto_t *settings = json_pack("[O]", config->sections);
	cleanup_free char *text = NULL;

	LIST_FOR_EACH (const struct pool, pool, &config->spec.pools.pools)
		if (pool->filter)
			(void)json_array_append_new(
				settings, rec_encode(&rec_pool_filter, pool->filter));
	text = json_canonical(settings);
	return (uint32_t)siphash24(key, text, strlen(text));
}

void judge_networks(const struct statd *s, struct verdict *ret)
{
	json_auto_t *offered = json_object();

	if (!s->ready)
		return;
	ret->networks = json_object();
	if (s->config.spec.networks.n == 0)
		return;
	ret->devices_id = devices_id(&s->config);
	TABLE_FOR_EACH (at, s->tables.devices)
		if (device_row_of(at)->pool)
			(void)json_object_set_new(
				offered, device_row_of(at)->pool, json_true());
	/* A network is full, not lost, while pods from before a change of "shared" have all its devices. */
	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		const struct device_row *device = device_row_get(&s->tables, row->device_name);

		if (device && device->device->form.v == FORM_SPARE)
			(void)json_object_set_new(offered, row->logical_pool, json_true());
	}
	LIST_FOR_EACH (const struct network, network, &s->config.spec.networks) {
		cleanup_free char *problem = json_object_get(offered, network->name)
						     ? NULL
						     : why_not_offered(s, network);

		if (problem)
			str_sanitize(problem);
		(void)json_object_set_new(ret->networks, network->name,
			problem ? json_string(problem) : json_null());
	}
}
