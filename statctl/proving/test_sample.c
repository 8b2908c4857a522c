/* SPDX-License-Identifier: Apache-2.0 */
/* The nodes are sampled in a random order, which is the same for all networks, so that few nodes are asked and repeated runs
 * reach others. */
#include "statctl/proving/test_sample.h"

#include "common/base/random.h"
#include "common/kube/objects/network_object.h"
#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"
#include "statctl/relay/relay.h"
#include "statd/config/networks.h"

enum { TEST_NODES, TEST_CLUSTER_CONFIGS, TEST_NETWORKS, TEST_NODE_CONFIGS, N_TEST_LISTS };

/* The result lasts until the next call. */
static struct tested_network *network_named(struct test_sample *t, const char *name)
{
	struct tested_network *found = LIST_FIND(&t->networks, name, name);

	if (found)
		return found;
	LIST_ADD(&t->networks, (struct tested_network){.name = xstrdup(name)});
	return &t->networks.v[t->networks.n - 1];
}

static void note_ready_node(void *ctx, const json_t *node)
{
	struct test_sample *t = ctx;

	if (!object_is_ready(node))
		return;
	(void)json_object_set_new(
		t->node_positions, object_name(node), json_integer((json_int_t)t->nodes.n));
	LIST_ADD(&t->nodes, (struct tested_node){.name = xstrdup(object_name(node))});
}

struct tested_node *test_sample_find_node(const struct test_sample *t, const char *name)
{
	const json_t *position = json_object_get(t->node_positions, name);

	return position ? &t->nodes.v[json_integer_value(position)] : NULL;
}

/* The entries of this name, and the fields beside the networks. The caller owns the result. */
static json_t *part_of_spec(const json_t *spec, const char *name)
{
	json_t *part = json_copy((json_t *)(uintptr_t)spec), *entries = json_array();

	JSON_FOR_EACH (entry, json_object_get(spec, "networks"))
		if (str_equal(text_at(entry, "name"), name))
			(void)json_array_append_new(entries, json_shared(entry));
	(void)json_object_set_new(part, "networks", entries);
	return part;
}

/* The stop of another network's rollout does not hold this one back. */
static bool is_held_back(const json_t *config, const char *name)
{
	const json_t *status = json_object_get(config, "status");
	json_auto_t *last_good = status_open_fallback(status),
		    *good = part_of_spec(last_good, name),
		    *wanted = part_of_spec(json_at(config, "spec", "spec"), name);

	return status_why_stalled(status) && !json_equal(good, wanted);
}

static void note_networks(struct test_sample *t, const json_t *config, const char *kind)
{
	JSON_FOR_EACH (entry, json_object_get(json_at(config, "spec", "spec"), "networks")) {
		struct tested_network *network = network_named(t, text_at(entry, "name"));
		const json_t *status = json_find_by(
			json_at(config, "status", "networks"), "name", network->name);

		if (!network->why_outdated && is_held_back(config, network->name))
			network->why_outdated = xasprintf(
				"the latest change, because %s %.253s is not rolled out: see 'kubectl netclaim networks'",
				kind, object_name(config));
		network->has_fixed_address |= json_object_get(entry, "address") != NULL;
		JSON_FOR_EACH (family, json_object_get(status, "addresses")) {
			const int64_t n_free =
				json_integer_value(json_object_get(family, "free"));

			if (!network->free_addresses.set || n_free < network->free_addresses.v)
				network->free_addresses = (struct rec_int){n_free, true};
		}
	}
}

static void note_cluster_config(void *ctx, const json_t *config)
{
	note_networks(ctx, config, "ClusterConfig");
}

static void note_network_object(void *ctx, const json_t *object)
{
	json_auto_t *config = network_object_as_cluster_config(object);

	note_networks(ctx, config, NETWORK_KIND);
}

/* The node that the user has named comes first. If a sample has room for all nodes, they keep their order. */
static int64_t choose_rank(const struct test_sample *t, const char *node)
{
	if (str_equal(node, t->choice->node))
		return -1;
	return t->nodes.n > t->choice->sample ? (int64_t)(random_u64() >> 1) : 0;
}

static int64_t rank_of_node(const struct test_sample *t, const char *name)
{
	const struct tested_node *node = test_sample_find_node(t, name);

	return node ? node->rank : INT64_MAX;
}

static void add_to_sample(
	const struct test_sample *t, struct strlist *sample, const struct tested_node *node)
{
	strlist_add(sample, node->name);
	for (size_t i = sample->n - 1; i > 0 && rank_of_node(t, sample->v[i - 1]) > node->rank;
		i--) {
		char *later = sample->v[i - 1];

		sample->v[i - 1] = sample->v[i];
		sample->v[i] = later;
	}
	if (sample->n > t->choice->sample)
		free(sample->v[--sample->n]);
}

static void add_to_lacking(
	struct tested_network *network, const json_t *entry, const char *node)
{
	const bool is_lost = *text_at(entry, "offeredWith") != '\0';
	const char *reason = text_at(entry, "problem");

	LIST_FOR_EACH (struct lacking_nodes, group, &network->lacking)
		if (group->is_lost == is_lost && str_equal(group->reason, reason)) {
			strlist_add(&group->names, node);
			return;
		}
	LIST_ADD(&network->lacking,
		((struct lacking_nodes){.reason = xstrdup(reason), .is_lost = is_lost}));
	strlist_add(&network->lacking.v[network->lacking.n - 1].names, node);
}

static void note_refusal(struct tested_network *network, const json_t *config)
{
	const json_t *accepted =
		find_condition(json_object_get(config, "status"), CONDITION_ACCEPTED);

	if (!network->why_outdated && str_equal(text_at(accepted, "status"), "False"))
		network->why_outdated = xasprintf(
			"the latest change, because node %.253s refuses its NodeConfig: see 'kubectl netclaim status'",
			object_name(config));
}

static void note_node_config(void *ctx, const json_t *config)
{
	struct test_sample *t = ctx;
	const json_t *spec = json_object_get(config, "spec"),
		     *offered = find_condition(
			     json_object_get(config, "status"), CONDITION_OFFERED);
	const char *driver = text_at(spec, "driverName");
	struct tested_node *node = test_sample_find_node(t, object_name(config));

	if (!node || has_unconfirmed_withdrawal(config))
		return;
	node->rank = choose_rank(t, node->name);
	str_replace(&node->driver, *driver ? driver : CONFIG_DEFAULT_DRIVER);
	JSON_FOR_EACH (entry, json_object_get(spec, "pools"))
		strlist_add(&node->pools, text_at(entry, "name"));
	JSON_FOR_EACH (entry, json_object_get(spec, "networks")) {
		const char *name = text_at(entry, "name");

		strlist_add(&node->pools, name);
		if (!json_find_by(json_object_get(offered, CONDITION_NETWORKS), "name", name))
			strlist_add(&network_named(t, name)->unreported, node->name);
	}
	JSON_FOR_EACH (entry, json_object_get(offered, CONDITION_NETWORKS)) {
		struct tested_network *network = network_named(t, text_at(entry, "name"));
		const char *vf_pool = text_at(
			json_find_by(json_object_get(spec, "networks"), "name", network->name),
			"vfPool");

		note_refusal(network, config);
		if (*vf_pool)
			strlist_add_once(&network->vf_pools, vf_pool);
		if (*text_at(entry, "problem")) {
			add_to_lacking(network, entry, node->name);
			strlist_remove(&node->pools, network->name);
		} else {
			add_to_sample(t, &network->sample, node);
		}
	}
}

/* In a claim's status, the pool of a device is the name of its node. */
static void note_claim(void *ctx, const json_t *claim)
{
	struct test_sample *t = ctx;

	JSON_FOR_EACH (device, json_at(claim, "status", "devices")) {
		const char *name = text_at(json_object_get(device, "data"), "LogicalPool");
		const struct tested_node *node =
			test_sample_find_node(t, text_at(device, "pool"));
		struct tested_network *network = LIST_FIND(&t->networks, name, name);

		if (node && network && !strlist_has(&node->pools, name))
			strlist_add_once(&network->stranded, node->name);
	}
}

static bool all_nodes_have_chosen_networks(const struct test_sample *t)
{
	LIST_FOR_EACH (const struct tested_network, network, &t->networks)
		LIST_FOR_EACH (const struct tested_node, node, &t->nodes)
			if (test_choice_has(t->choice, network->name) &&
				!strlist_has(&node->pools, network->name))
				return false;
	return true;
}

[[nodiscard]] static int check_choice(const struct test_sample *t, struct err *err)
{
	const char *name = t->choice->node;
	const struct tested_node *node = name ? test_sample_find_node(t, name) : NULL;
	cleanup_strlist struct strlist known = {};

	if (name && (!node || !node->driver))
		return err_set(err, ERR_NOT_FOUND,
			"no node %.100s is Ready and has a configuration of netclaim", name);
	LIST_FOR_EACH (const struct tested_network, network, &t->networks)
		strlist_add(&known, network->name);
	return test_choice_check(t->choice, &known, err);
}

JSON_MASK(tested_name_mask, {"name", NULL});
JSON_MASK(tested_status_mask, {"conditions", NULL}, {"networks", NULL},
	{"observedGeneration", NULL});
JSON_MASK(tested_node_mask, {"metadata", &tested_name_mask}, {"status", &tested_status_mask});
JSON_MASK(tested_manager_mask, {"manager", NULL});
JSON_MASK(tested_metadata_mask, {"name", NULL}, {"generation", NULL},
	{"managedFields", &tested_manager_mask});
JSON_MASK(tested_network_mask, {"name", NULL}, {"vfPool", NULL});
JSON_MASK(tested_spec_mask, {"driverName", NULL}, {"pools", &tested_name_mask},
	{"addressPools", &tested_name_mask}, {"networks", &tested_network_mask});
JSON_MASK(tested_config_mask, {"metadata", &tested_metadata_mask}, {"spec", &tested_spec_mask},
	{"status", &tested_status_mask});
JSON_MASK(tested_group_mask, {"metadata", &tested_name_mask}, {"spec", NULL}, {"status", NULL});
JSON_MASK(tested_data_mask, {"LogicalPool", NULL});
JSON_MASK(tested_device_mask, {"pool", NULL}, {"data", &tested_data_mask});
JSON_MASK(tested_devices_mask, {"devices", &tested_device_mask});
JSON_MASK(tested_claim_mask, {"status", &tested_devices_mask});

static void find_stranded_nodes(struct test_sample *t)
{
	struct relay_list claims = {
		.path = PATH_CLAIMS, .mask = &tested_claim_mask, .each = note_claim, .ctx = t};

	if (all_nodes_have_chosen_networks(t))
		return;
	relay_read_lists(&claims, 1);
	t->claims_err = claims.err;
	relay_lists_fini(&claims, 1);
}

/* The NodeConfigs are read after the Nodes, so that each can be judged as it arrives. */
int test_sample_read(struct test_sample *ret, struct err *err)
{
	struct relay_list lists[N_TEST_LISTS] = {
		[TEST_NODES] = {.path = PATH_NODES,
			.mask = &tested_node_mask,
			.each = note_ready_node,
			.ctx = ret},
		[TEST_CLUSTER_CONFIGS] = {.path = PATH_CLUSTER_CONFIGS,
			.mask = &tested_group_mask,
			.each = note_cluster_config,
			.ctx = ret},
		[TEST_NETWORKS] = {.path = PATH_NETWORKS,
			.mask = &tested_group_mask,
			.each = note_network_object,
			.ctx = ret},
		[TEST_NODE_CONFIGS] = {.path = PATH_NODE_CONFIGS,
			.mask = &tested_config_mask,
			.each = note_node_config,
			.ctx = ret},
	};
	int rc = 0;

	ret->node_positions = json_object();
	relay_read_lists(lists, TEST_NODE_CONFIGS);
	relay_read_lists(&lists[TEST_NODE_CONFIGS], 1);
	for (int i = 0; rc == 0 && i < N_TEST_LISTS; i++)
		if (lists[i].err.kind != ERR_NONE &&
			((i != TEST_CLUSTER_CONFIGS && i != TEST_NETWORKS) ||
				lists[i].err.kind != ERR_NOT_FOUND)) {
			*err = lists[i].err;
			rc = -1;
		}
	relay_lists_fini(lists, N_TEST_LISTS);
	if (rc < 0 || check_choice(ret, err) < 0)
		return -1;
	find_stranded_nodes(ret);
	return 0;
}

void test_sample_fini(struct test_sample *sample)
{
	LIST_FOR_EACH (struct tested_node, node, &sample->nodes) {
		free(node->name);
		free(node->driver);
		strlist_fini(&node->pools);
	}
	LIST_FOR_EACH (struct tested_network, network, &sample->networks) {
		LIST_FOR_EACH (struct lacking_nodes, group, &network->lacking) {
			free(group->reason);
			strlist_fini(&group->names);
		}
		free(network->lacking.v);
		free(network->name);
		free(network->why_outdated);
		strlist_fini(&network->sample);
		strlist_fini(&network->vf_pools);
		strlist_fini(&network->stranded);
		strlist_fini(&network->unreported);
	}
	json_decref(sample->node_positions);
	free(sample->nodes.v);
	free(sample->networks.v);
}
