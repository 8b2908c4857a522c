/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The nodes are sampled in a random order, which is the same for all networks, so that few nodes are asked and repeated runs
 * reach others. The networks are tested in waves. Before each, the sampled nodes say how many devices and addresses are free.
 */
#include "common/base/random.h"
#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"
#include "statctl/output/results.h"
#include "statctl/proving/testing.h"
#include "statctl/proving/trial.h"
#include "statctl/relay/relay.h"
#include "statd/config/networks.h"

enum { TEST_NODES, TEST_CLUSTER_CONFIGS, TEST_NODE_CONFIGS, N_TEST_LISTS };

struct cluster_test {
	const struct test_choice *choice;
	struct relay_list lists[N_TEST_LISTS];
	json_t *nodes; /* name -> {"addresses", "rank"}, of those that are Ready; a sample has the lowest ranks */
	json_t *networks; /* name -> {"sample": [node, ...], "lacking": groups of the nodes that do not offer it, "lost": groups of the nodes that offered it until the configuration changed} */
	json_t *drivers;  /* node -> its driverName */
	json_t *vf_pools; /* network -> {its vfPool on some node: true} */
	json_t *rows;
};

/* The networks that are tested at the same time. */
struct wave {
	struct strlist networks, nodes;
	json_t *pools; /* node -> its `statctl pools`, or why that is unknown */
	json_t *taken; /* source of addresses -> the number of pods that use it */
	struct trial trials[MAX_OWN_PODS];
	size_t n, n_planned;
};

/* --- the sample --------------------------------------------------------------------------- */

static json_t *entry_of(struct cluster_test *t, const char *network)
{
	if (!json_object_get(t->networks, network))
		(void)json_object_set_new(t->networks, network,
			json_pack("{s[] s[] s[]}", "sample", "lacking", "lost"));
	return json_object_get(t->networks, network);
}

static void note_ready_node(void *nodes, const json_t *node)
{
	if (object_is_ready(node))
		(void)json_object_set_new(nodes, object_name(node),
			json_pack("{sO*}", "addresses", json_at(node, "status", "addresses")));
}

/* The node that the user has named comes first. If a sample has room for all nodes, they keep their order. */
static json_int_t choose_rank(const struct cluster_test *t, const char *node)
{
	if (str_equal(node, t->choice->node))
		return -1;
	return json_object_size(t->nodes) > t->choice->sample ? (json_int_t)(random_u64() >> 1)
							      : 0;
}

static json_int_t rank_of_node(const struct cluster_test *t, const char *node)
{
	return json_integer_value(json_at(t->nodes, node, "rank"));
}

static void add_to_sample(const struct cluster_test *t, json_t *sample, const char *node)
{
	size_t place = 0;

	JSON_FOR_EACH (other, sample)
		place += rank_of_node(t, json_string_value(other)) <= rank_of_node(t, node);
	(void)json_array_insert_new(sample, place, json_string(node));
	(void)json_array_remove(sample, t->choice->sample);
}

static void note_vf_pools(struct cluster_test *t, const json_t *config)
{
	JSON_FOR_EACH (network, json_at(config, "spec", "networks")) {
		const char *name = text_at(network, "name"), *pool = text_at(network, "vfPool");

		if (!*pool)
			continue;
		if (!json_object_get(t->vf_pools, name))
			(void)json_object_set_new(t->vf_pools, name, json_object());
		(void)json_object_set_new(
			json_object_get(t->vf_pools, name), pool, json_true());
	}
}

static void offer_node(void *ctx, const json_t *config)
{
	struct cluster_test *t = ctx;
	const json_t *offered =
		find_condition(json_object_get(config, "status"), CONDITION_OFFERED);
	const char *node = object_name(config),
		   *driver = text_at(json_object_get(config, "spec"), "driverName");

	if (!json_object_get(t->nodes, node) || has_unconfirmed_withdrawal(config))
		return;
	note_vf_pools(t, config);
	(void)json_object_set_new(
		json_object_get(t->nodes, node), "rank", json_integer(choose_rank(t, node)));
	(void)json_object_set_new(
		t->drivers, node, json_string(*driver ? driver : CONFIG_DEFAULT_DRIVER));
	JSON_FOR_EACH (network, json_object_get(offered, CONDITION_NETWORKS)) {
		json_t *entry = entry_of(t, text_at(network, "name")),
		       *sample = json_object_get(entry, "sample");

		if (*text_at(network, "problem"))
			(void)group_by_reason(
				json_object_get(entry,
					*text_at(network, "offeredWith") ? "lost" : "lacking"),
				text_at(network, "problem"), node);
		else
			add_to_sample(t, sample, node);
	}
}

/* --- what is free ------------------------------------------------------------------------- */

JSON_MASK(name_mask, {"name", NULL});
JSON_MASK(daemon_pod_mask, {"metadata", &name_mask});
JSON_MASK(daemon_pods_mask, {"items", &daemon_pod_mask});

static void ask_for_pools(struct wave *w)
{
	struct err err;

	for (size_t i = 0; i < w->nodes.n; i++)
		relay_send("get " PATH_DAEMON_PODS
			   "&fieldSelector=status.phase=Running,spec.nodeName=%s",
			w->nodes.v[i]);
	for (size_t i = 0; i < w->nodes.n; i++)
		(void)json_object_set_new(
			w->pools, w->nodes.v[i], relay_receive_json(&daemon_pods_mask, &err));
	for (size_t i = 0; i < w->nodes.n; i++) {
		const char *pod = object_name(
			json_array_get(json_at(w->pools, w->nodes.v[i], "items"), 0));

		if (*pod)
			relay_send("node %s pools", pod);
		else
			(void)json_object_set_new(w->pools, w->nodes.v[i],
				json_string("no pod of netclaim runs on this node"));
	}
	for (size_t i = 0; i < w->nodes.n; i++) {
		json_t *pools = json_is_string(json_object_get(w->pools, w->nodes.v[i]))
					? NULL
					: relay_receive_json(NULL, &err);

		if (pools || !json_is_string(json_object_get(w->pools, w->nodes.v[i])))
			(void)json_object_set_new(w->pools, w->nodes.v[i],
				pools ? pools
				      : json_sprintf(
						"netclaim does not answer on this node: %s",
						err.message));
	}
}

/* The operator counts the addresses of ranges that it divides, and a node those of its own ranges. */
static int64_t count_free_addresses(const struct cluster_test *t, const json_t *pool)
{
	const json_t *of_node = json_object_get(pool, "freeAddresses");
	int64_t fewest = INT64_MAX;

	JSON_FOR_EACH (config, t->lists[TEST_CLUSTER_CONFIGS].items)
		JSON_FOR_EACH (family,
			json_object_get(json_find_by(json_at(config, "status", "networks"),
						"name", text_at(pool, "name")),
				"addresses"))
			fewest = MIN(
				fewest, json_integer_value(json_object_get(family, "free")));
	return fewest == INT64_MAX && of_node ? json_integer_value(of_node) : fewest;
}

/* A node gets a fixed address as a range of one, so only the ClusterConfig shows it. */
static bool has_fixed_address(const struct cluster_test *t, const char *network)
{
	JSON_FOR_EACH (config, t->lists[TEST_CLUSTER_CONFIGS].items)
		JSON_FOR_EACH (
			entry, json_object_get(json_at(config, "spec", "spec"), "networks"))
			if (str_equal(text_at(entry, "name"), network) &&
				json_object_get(entry, "address"))
				return true;
	return false;
}

static void add_trial(
	const struct cluster_test *t, struct wave *w, const char *network, const char *node)
{
	const json_t *of_node = json_object_get(w->pools, node),
		     *found = json_find_by(json_object_get(of_node, "pools"), "name", network);
	json_auto_t *pool = found ? json_shared(found) : json_pack("{ss}", "name", network);
	const char *source = *text_at(json_object_get(pool, "settings"), "addressPool")
				     ? text_at(json_object_get(pool, "settings"), "addressPool")
				     : network;
	const int64_t n_taken = json_integer_value(json_object_get(w->taken, source));
	struct trial *trial = &w->trials[w->n++];

	trial_init(trial, node, pool, count_free_addresses(t, pool) - n_taken,
		t->choice->namespace);
	trial->node_addresses = json_at(t->nodes, node, "addresses");
	trial->pod.class = xasprintf("%s.%s", network, text_at(t->drivers, node));
	trial->is_unavailable =
		json_is_string(of_node) || json_object_get(pool, "whyUnavailable");
	if (json_is_string(of_node))
		str_replace(&trial->skipped, json_string_value(of_node));
	else if (!trial->is_unavailable && has_fixed_address(t, source))
		str_replace(&trial->skipped, SKIPPED_FIXED);
	if (!trial->skipped)
		(void)json_object_set_new(w->taken, source, json_integer(n_taken + 1));
}

/* --- one wave ----------------------------------------------------------------------------- */

/* The large packets go to the pod's peer, or else to a router that answers pings. Returns NULL if there is neither. */
static json_t *request_large_packets(struct wave *w, const struct trial *trial)
{
	json_t *to_peer = trial_choose_peer(w->trials, w->n, (size_t)(trial - w->trials));

	if (to_peer)
		return to_peer;
	JSON_FOR_EACH (router, json_object_get(trial->routers, "hosts"))
		if (json_is_true(json_object_get(router, "answers")))
			return json_pack("{sb}", "fullSize", true);
	return NULL;
}

static void send_packets(struct wave *w)
{
	struct own_pod *pods[MAX_OWN_PODS];
	json_t *requests[MAX_OWN_PODS];
	size_t n = 0;

	ARRAY_FOR_EACH (struct trial, trial, w->trials, w->n) {
		if (trial->skipped)
			continue;
		requests[n] = json_object();
		pods[n++] = &trial->pod;
	}
	if (n == 0)
		return;
	own_pods_start(pods, n);
	relay_progress("sending packets");
	own_pods_ask(pods, (const json_t *const *)requests, n);
	ARRAY_FOR_EACH (struct trial, trial, w->trials, w->n)
		trial->routers = take_ptr(trial->pod.answer);
	for (size_t i = 0; i < n; i++) {
		json_decref(requests[i]);
		requests[i] =
			request_large_packets(w, container_of(pods[i], struct trial, pod));
	}
	own_pods_ask(pods, (const json_t *const *)requests, n);
	ARRAY_FOR_EACH (struct trial, trial, w->trials, w->n)
		if (!trial->peer && trial->pod.answer) {
			json_decref(trial->routers);
			trial->routers = take_ptr(trial->pod.answer);
		}
	for (size_t i = 0; i < n; i++)
		json_decref(requests[i]);
	own_pods_delete();
}

static void add_row_without_pod(const struct cluster_test *t, const char *network,
	const json_t *nodes, const char *why, bool is_failure)
{
	cleanup_free char *names = format_names(nodes);
	const struct trial trial = {.network = (char *)(uintptr_t)network,
		.skipped = (char *)(uintptr_t)why,
		.is_unavailable = is_failure,
		.pod.node = names ? names : ""};

	(void)json_array_append_new(t->rows, trial_judge(&trial));
}

/* As in `helm test`, a network that only some nodes lack has not failed, unless a change took it from them. */
static void add_lacking_nodes(const struct cluster_test *t, const char *network)
{
	const json_t *lacking = json_at(t->networks, network, "lacking"),
		     *lost = json_at(t->networks, network, "lost");
	const bool is_offered = json_array_size(json_at(t->networks, network, "sample")) > 0;

	JSON_FOR_EACH (group, lost) {
		cleanup_free char *why = xasprintf(
			"the network was lost by a change: %s", text_at(group, "reason"));

		add_row_without_pod(t, network, json_object_get(group, "nodes"), why, true);
	}
	JSON_FOR_EACH (group, lacking)
		add_row_without_pod(t, network, json_object_get(group, "nodes"),
			text_at(group, "reason"), !is_offered);
	if (!is_offered && json_array_size(lacking) + json_array_size(lost) == 0)
		add_row_without_pod(t, network, NULL,
			"no node that is Ready has this network; 'kubectl netclaim networks' says why",
			true);
}

static void run_wave(const struct cluster_test *t, struct wave *w)
{
	json_auto_t *pools = json_object(), *taken = json_object();
	cleanup_free char *names = strlist_join(&w->networks, ", ");

	w->pools = pools;
	w->taken = taken;
	if (w->nodes.n > 0)
		relay_progress(
			"testing %s on %zu node%s", names, w->nodes.n, plural(w->nodes.n));
	ask_for_pools(w);
	for (size_t i = 0; i < w->networks.n; i++)
		JSON_FOR_EACH (node, json_at(t->networks, w->networks.v[i], "sample"))
			add_trial(t, w, w->networks.v[i], json_string_value(node));
	send_packets(w);
	for (size_t i = 0; i < w->networks.n; i++) {
		ARRAY_FOR_EACH (const struct trial, trial, w->trials, w->n)
			if (str_equal(trial->network, w->networks.v[i]))
				(void)json_array_append_new(t->rows, trial_judge(trial));
		add_lacking_nodes(t, w->networks.v[i]);
	}
	ARRAY_FOR_EACH (struct trial, trial, w->trials, w->n)
		trial_fini(trial);
	strlist_fini(&w->networks);
	strlist_fini(&w->nodes);
	*w = (struct wave){0};
}

/* Such networks take turns, so that the test holds one VF of a node at a time. */
static bool shares_vfs_with_wave(
	const struct cluster_test *t, const struct wave *w, const char *network)
{
	JSON_FOR_EACH_MEMBER (pool, unused, json_object_get(t->vf_pools, network))
		for (size_t i = 0; i < w->networks.n; i++)
			if (json_at(t->vf_pools, w->networks.v[i], pool))
				return true;
	return false;
}

static void run_waves(const struct cluster_test *t)
{
	struct wave wave = {0};

	JSON_FOR_EACH_MEMBER (network, entry, t->networks) {
		const json_t *sample = json_object_get(entry, "sample");

		if (!test_choice_has(t->choice, network))
			continue;
		if (wave.n_planned + json_array_size(sample) > MAX_OWN_PODS ||
			shares_vfs_with_wave(t, &wave, network))
			run_wave(t, &wave);
		wave.n_planned += json_array_size(sample);
		strlist_add(&wave.networks, network);
		JSON_FOR_EACH (node, sample)
			strlist_add_once(&wave.nodes, json_string_value(node));
	}
	run_wave(t, &wave);
}

/* --- all of it ---------------------------------------------------------------------------- */

JSON_MASK(tested_status_mask, {"conditions", NULL}, {"addresses", NULL}, {"networks", NULL},
	{"observedGeneration", NULL});
JSON_MASK(tested_node_mask, {"metadata", &name_mask}, {"status", &tested_status_mask});
JSON_MASK(tested_manager_mask, {"manager", NULL});
JSON_MASK(tested_metadata_mask, {"name", NULL}, {"generation", NULL},
	{"managedFields", &tested_manager_mask});
JSON_MASK(tested_network_mask, {"name", NULL}, {"vfPool", NULL});
JSON_MASK(tested_spec_mask, {"driverName", NULL}, {"pools", &name_mask},
	{"addressPools", &name_mask}, {"networks", &tested_network_mask});
JSON_MASK(tested_config_mask, {"metadata", &tested_metadata_mask}, {"spec", &tested_spec_mask},
	{"status", &tested_status_mask});
JSON_MASK(tested_group_mask, {"spec", NULL}, {"status", &tested_status_mask});

/* The NodeConfigs are read last, so that each can be judged as it arrives. */
static int read_networks(struct cluster_test *t, struct err *err)
{
	relay_read_lists(t->lists, TEST_NODE_CONFIGS);
	JSON_FOR_EACH (config, t->lists[TEST_CLUSTER_CONFIGS].items)
		JSON_FOR_EACH (
			network, json_object_get(json_at(config, "spec", "spec"), "networks"))
			(void)entry_of(t, text_at(network, "name"));
	relay_read_lists(&t->lists[TEST_NODE_CONFIGS], 1);
	for (int i = 0; i < N_TEST_LISTS; i++)
		if (t->lists[i].err.kind != ERR_NONE &&
			(i != TEST_CLUSTER_CONFIGS || t->lists[i].err.kind != ERR_NOT_FOUND)) {
			*err = t->lists[i].err;
			return -1;
		}
	if (t->choice->node && !json_object_get(t->drivers, t->choice->node))
		return err_set(err, ERR_NOT_FOUND,
			"no node %.100s is Ready and has a configuration of netclaim",
			t->choice->node);
	return test_choice_check(t->choice, t->networks, err);
}

json_t *cluster_test(const struct test_choice *choice, struct err *err)
{
	json_auto_t *nodes = json_object(), *networks = json_object(), *drivers = json_object();
	json_auto_t *vf_pools = json_object();
	struct cluster_test t = {
		.choice = choice,
		.lists =
			{
				[TEST_NODES] = {.path = PATH_NODES,
					.mask = &tested_node_mask,
					.each = note_ready_node,
					.ctx = nodes},
				[TEST_NODE_CONFIGS] = {.path = PATH_NODE_CONFIGS,
					.mask = &tested_config_mask,
					.each = offer_node,
					.ctx = &t},
				[TEST_CLUSTER_CONFIGS] = {.path = PATH_CLUSTER_CONFIGS,
					.mask = &tested_group_mask},
			},
		.nodes = nodes,
		.networks = networks,
		.drivers = drivers,
		.vf_pools = vf_pools,
	};

	if (read_networks(&t, err) == 0) {
		t.rows = json_array();
		run_waves(&t);
	}
	relay_lists_fini(t.lists, N_TEST_LISTS);
	return t.rows;
}
