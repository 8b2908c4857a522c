/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The networks are tested in waves. Before each, the sampled nodes say how many devices and addresses are free. Then the pods
 * ping their routers and each other, and each node looks at its pods.
 */
#include "common/record/json_member.h"
#include "common/wire/api_internal.h"
#include "statctl/output/results.h"
#include "statctl/proving/test_sample.h"
#include "statctl/relay/relay.h"

struct asked_node {
	const char *name;
	char *daemon_pod;
	char *failure; /* why it has not answered; NULL: it has */
	struct pools_result pools;
	struct node_view view;
};

/* The networks that are tested at the same time. */
struct wave {
	struct {
		struct tested_network *v[MAX_OWN_PODS];
		size_t n;
	} networks;
	struct asked_node nodes[MAX_OWN_PODS];
	struct trial trials[MAX_OWN_PODS];
	size_t n_nodes, n, n_planned;
};

/* --- asking nodes ------------------------------------------------------------------------- */

JSON_MASK(name_mask, {"name", NULL});
JSON_MASK(daemon_pod_mask, {"metadata", &name_mask});
JSON_MASK(daemon_pods_mask, {"items", &daemon_pod_mask});

static void find_daemon_pods(struct asked_node *nodes, size_t n)
{
	ARRAY_FOR_EACH (const struct asked_node, node, nodes, n)
		relay_send("get " PATH_DAEMON_PODS
			   "&fieldSelector=status.phase=Running,spec.nodeName=%s",
			node->name);
	ARRAY_FOR_EACH (struct asked_node, node, nodes, n) {
		struct err err;
		json_auto_t *pods = relay_receive_json(&daemon_pods_mask, &err);
		const char *pod =
			object_name(json_array_get(json_object_get(pods, "items"), 0));

		if (*pod)
			node->daemon_pod = xstrdup(pod);
		else
			node->failure = xstrdup("no pod of netclaim runs on this node");
	}
}

[[nodiscard]] static int receive_record(const struct rec_desc *desc, void *ret, struct err *err)
{
	json_auto_t *tree = relay_receive_json(NULL, err);

	return tree ? rec_decode(desc, tree, REC_LENIENT, "", NULL, ret, err) : -1;
}

static void ask_for_pools(struct wave *w)
{
	struct err err;

	find_daemon_pods(w->nodes, w->n_nodes);
	ARRAY_FOR_EACH (const struct asked_node, node, w->nodes, w->n_nodes)
		if (node->daemon_pod)
			relay_send("node %s pools", node->daemon_pod);
	ARRAY_FOR_EACH (struct asked_node, node, w->nodes, w->n_nodes)
		if (node->daemon_pod &&
			receive_record(&rec_pools_result, &node->pools, &err) < 0)
			node->failure = xasprintf(
				"netclaim does not answer on this node: %s", err.message);
}

/* What depends on a view that cannot be read is not checked. */
static void ask_for_views(struct wave *w)
{
	struct err ignored;

	ARRAY_FOR_EACH (const struct asked_node, node, w->nodes, w->n_nodes)
		if (!node->failure)
			relay_send("view %s", node->daemon_pod);
	ARRAY_FOR_EACH (struct asked_node, node, w->nodes, w->n_nodes) {
		if (node->failure || receive_record(&rec_node_view, &node->view, &ignored) < 0)
			continue;
		ARRAY_FOR_EACH (struct trial, trial, w->trials, w->n)
			if (str_equal(trial->pod.node, node->name))
				trial->view =
					LIST_FIND(&node->view.pods, network, trial->network);
	}
}

static void asked_node_fini(struct asked_node *node)
{
	free(node->daemon_pod);
	free(node->failure);
	rec_fini(&rec_pools_result, &node->pools);
	rec_fini(&rec_node_view, &node->view);
}

/* --- nodes that lack a network ------------------------------------------------------------ */

/* A row for the nodes of this list, which may be NULL. */
static void add_row_without_pod(const struct tested_network *network,
	const struct strlist *nodes, const char *why, bool is_failure, struct test_rows *to)
{
	cleanup_free char *names = nodes ? format_strings(nodes) : NULL,
			  *skipped = xstrdup(why);

	if (!nodes || nodes->n > 0)
		trial_judge(&(struct trial){.network = network->name,
				    .skipped = skipped,
				    .is_unavailable = is_failure,
				    .pod.node = names ? names : ""},
			to);
}

/* Removes the group's nodes from the stranded ones, so that only nodes which the network does not select are left there. */
static void judge_lacking_group(
	struct tested_network *network, struct lacking_nodes *group, struct test_rows *to)
{
	cleanup_strlist struct strlist failing = {}, others = {};
	cleanup_free char *why = xasprintf("%s: %s",
		group->is_lost ? "the network was lost by a change"
			       : "running pods use the network, but the node lacks it",
		group->reason);

	for (size_t i = 0; i < group->names.n; i++) {
		const char *node = group->names.v[i];

		strlist_add(group->is_lost || strlist_has(&network->stranded, node) ? &failing
										    : &others,
			node);
		strlist_remove(&network->stranded, node);
	}
	add_row_without_pod(network, &failing, why, true, to);
	add_row_without_pod(network, &others, group->reason, network->sample.n == 0, to);
}

/* The node of --node gets a row even if the network is not for it. */
static void judge_named_node(
	const struct test_sample *t, const struct tested_network *network, struct test_rows *to)
{
	const struct tested_node *node =
		t->choice->node ? test_sample_find_node(t, t->choice->node) : NULL;
	cleanup_strlist struct strlist named = {};

	if (!node || strlist_has(&node->pools, network->name) ||
		strlist_has(&network->stranded, node->name))
		return;
	LIST_FOR_EACH (const struct lacking_nodes, group, &network->lacking)
		if (strlist_has(&group->names, node->name))
			return;
	strlist_add(&named, node->name);
	add_row_without_pod(
		network, &named, "the network does not select this node", false, to);
}

/* A network that only some nodes lack has not failed, unless a change took it from them, or their pods use it. */
static void judge_lacking_nodes(
	const struct test_sample *t, struct tested_network *network, struct test_rows *to)
{
	const bool is_offered = network->sample.n > 0;

	LIST_FOR_EACH (struct lacking_nodes, group, &network->lacking)
		judge_lacking_group(network, group, to);
	add_row_without_pod(network, &network->unreported,
		"the node has not reported the network: see 'kubectl netclaim status'", false,
		to);
	judge_named_node(t, network, to);
	add_row_without_pod(network, &network->stranded,
		"running pods use the network, but it no longer selects their node, so they cannot start there again after a reboot: correct the nodeSelector, the node's labels or its NodeConfig, or move the pods",
		true, to);
	if (t->claims_err.kind != ERR_NONE) {
		cleanup_free char *why = xasprintf(
			"whether pods use the network on nodes that do not have it: cannot list the ResourceClaims: %s",
			t->claims_err.message);

		add_row_without_pod(network, NULL, why, false, to);
	}
	if (!is_offered && network->lacking.n == 0)
		add_row_without_pod(network, NULL,
			"no node that is Ready has this network; 'kubectl netclaim networks' says why",
			true, to);
}

/* --- one wave ----------------------------------------------------------------------------- */

/* The operator counts the addresses of ranges that it divides, and a node those of its own ranges. */
static int64_t count_free_addresses(const struct wave *w, const struct tested_network *network,
	const struct pool_status *pool, const char *source)
{
	int64_t n = INT64_MAX;

	if (network->free_addresses.set)
		n = network->free_addresses.v;
	else if (pool && pool->free_addresses.set)
		n = pool->free_addresses.v;
	ARRAY_FOR_EACH (const struct trial, other, w->trials, w->n)
		n -= !other->skipped && str_equal(other->traits.address_source, source);
	return n;
}

static void add_trial(const struct test_sample *t, struct wave *w,
	const struct tested_network *network, const struct asked_node *node)
{
	const struct pool_status *pool = LIST_FIND(&node->pools.pools, name, network->name);
	const struct tested_node *configured = test_sample_find_node(t, node->name);
	struct trial_budget budget = {.takes_last_device = t->choice->takes_last_device,
		.namespace = t->choice->namespace};
	struct trial *trial = &w->trials[w->n];
	const struct tested_network *source;

	trial_init(trial, network->name, node->name, pool, t->choice->namespace);
	source = LIST_FIND(&t->networks, name, trial->traits.address_source);
	trial->traits.has_fixed_address |= source && source->has_fixed_address;
	budget.n_free_addresses =
		count_free_addresses(w, network, pool, trial->traits.address_source);
	trial_admit(trial, pool, &budget);
	trial->pod.class =
		xasprintf("%s.%s", network->name, configured ? configured->driver : "");
	if (node->failure) {
		str_replace(&trial->skipped, node->failure);
		trial->is_unavailable = true;
	}
	w->n++;
}

/* Asks the pods whose request is not NULL, and frees the requests. */
static void ask_pods(struct wave *w, json_t **requests)
{
	struct own_pod *pods[MAX_OWN_PODS] = {};

	for (size_t i = 0; i < w->n; i++)
		pods[i] = &w->trials[i].pod;
	own_pods_ask(pods, (const json_t *const *)requests, w->n);
	for (size_t i = 0; i < w->n; i++) {
		struct trial *trial = &w->trials[i];
		json_auto_t *answer = take_ptr(trial->pod.answer);
		struct probed_link link = {},
				   *kept = trial->peer ? &trial->to_peer : &trial->link;
		struct err err;

		json_decref(take_ptr(requests[i]));
		if (!answer)
			continue;
		if (rec_decode(&rec_probed_link, answer, REC_LENIENT, "", NULL, &link, &err) <
			0) {
			trial->pod.failure =
				xasprintf("the pod's answer is invalid: %s", err.message);
			continue;
		}
		rec_fini(&rec_probed_link, kept);
		*kept = link;
		trial->has_answered = true;
	}
}

/* The large packets go to the pod's peer, or else to a router that answers pings. Returns NULL if there is neither. */
static json_t *request_large_packets(struct wave *w, size_t at)
{
	struct probe_request request = {};
	json_t *tree = NULL;

	trial_choose_peer(w->trials, w->n, at, &request.peers);
	LIST_FOR_EACH (const struct probed_host, router, &w->trials[at].link.hosts)
		if (router->answers.v)
			request.full_size = (struct rec_bool){true, true};
	if (request.peers.n > 0 || request.full_size.v)
		tree = rec_encode(&rec_probe_request, &request);
	rec_fini(&rec_probe_request, &request);
	return tree;
}

static void send_packets(struct wave *w)
{
	struct own_pod *pods[MAX_OWN_PODS];
	json_t *requests[MAX_OWN_PODS] = {};
	size_t n = 0;

	for (size_t i = 0; i < w->n; i++) {
		struct trial *trial = &w->trials[i];
		const struct probe_request first = {
			.awaits_link = {!trial->traits.has_no_interface, true}};

		if (trial->skipped)
			continue;
		requests[i] = rec_encode(&rec_probe_request, &first);
		pods[n++] = &trial->pod;
	}
	if (n == 0)
		return;
	own_pods_start(pods, n);
	relay_progress("sending packets");
	ask_pods(w, requests);
	for (size_t i = 0; i < w->n; i++)
		requests[i] = request_large_packets(w, i);
	ask_pods(w, requests);
	ask_for_views(w);
	own_pods_delete();
}

static struct asked_node *node_of_wave(struct wave *w, const char *name)
{
	ARRAY_FOR_EACH (struct asked_node, node, w->nodes, w->n_nodes)
		if (str_equal(node->name, name))
			return node;
	w->nodes[w->n_nodes].name = name;
	return &w->nodes[w->n_nodes++];
}

static void run_wave(const struct test_sample *t, struct wave *w, struct test_rows *to)
{
	cleanup_strlist struct strlist networks = {};
	cleanup_free char *names = NULL;

	for (size_t i = 0; i < w->networks.n; i++)
		strlist_add(&networks, w->networks.v[i]->name);
	names = strlist_join(&networks, ", ");
	if (w->n_nodes > 0)
		relay_progress(
			"testing %s on %zu node%s", names, w->n_nodes, plural(w->n_nodes));
	ask_for_pools(w);
	for (size_t i = 0; i < w->networks.n; i++) {
		const struct tested_network *network = w->networks.v[i];

		for (size_t k = 0; k < network->sample.n; k++)
			add_trial(t, w, network, node_of_wave(w, network->sample.v[k]));
	}
	send_packets(w);
	for (size_t i = 0; i < w->networks.n; i++) {
		ARRAY_FOR_EACH (const struct trial, trial, w->trials, w->n)
			if (str_equal(trial->network, w->networks.v[i]->name))
				trial_judge(trial, to);
		judge_lacking_nodes(t, w->networks.v[i], to);
		if (w->networks.v[i]->why_outdated)
			add_row_without_pod(w->networks.v[i], NULL,
				w->networks.v[i]->why_outdated, false, to);
	}
	ARRAY_FOR_EACH (struct trial, trial, w->trials, w->n)
		trial_fini(trial);
	ARRAY_FOR_EACH (struct asked_node, node, w->nodes, w->n_nodes)
		asked_node_fini(node);
	memset(w, 0, sizeof(*w));
}

/* Such networks take turns, so that the test holds one VF of a node at a time. */
static bool shares_vfs_with_wave(const struct wave *w, const struct tested_network *network)
{
	for (size_t i = 0; i < w->networks.n; i++)
		for (size_t k = 0; k < network->vf_pools.n; k++)
			if (strlist_has(&w->networks.v[i]->vf_pools, network->vf_pools.v[k]))
				return true;
	return false;
}

static void run_waves(const struct test_sample *t, struct test_rows *to)
{
	cleanup_free struct wave *w = xcalloc(1, sizeof(*w));

	LIST_FOR_EACH (struct tested_network, network, &t->networks) {
		if (!test_choice_has(t->choice, network->name))
			continue;
		if (w->n_planned + network->sample.n > MAX_OWN_PODS ||
			w->networks.n == MAX_OWN_PODS || shares_vfs_with_wave(w, network))
			run_wave(t, w, to);
		w->n_planned += network->sample.n;
		w->networks.v[w->networks.n++] = network;
		for (size_t i = 0; i < network->sample.n; i++)
			(void)node_of_wave(w, network->sample.v[i]);
	}
	run_wave(t, w, to);
}

int cluster_test(const struct test_choice *choice, struct test_rows *ret, struct err *err)
{
	struct test_sample sample = {.choice = choice};
	const int rc = test_sample_read(&sample, err);

	if (rc == 0)
		run_waves(&sample, ret);
	test_sample_fini(&sample);
	return rc;
}
