/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the cluster's objects into the facts that judgement.c decides on, and encodes the result.
 *
 * The operator's status of a ClusterConfig or Network has the rollout and the networks, and `helm test` reads the same. NodeConfigs are
 * read only where they are made by hand or by Cilium's operator, and netclaim's pods only if the DaemonSet has unready pods.
 * The plugin judges the users' pods, with the code of its command `pods`.
 */
#include "statctl/summary/summary.h"

#include "common/kube/objects/network_health.h"
#include "common/kube/objects/network_object.h"
#include "common/kube/objects/node_config.h"
#include "common/kube/objects/own_fields.h"
#include "common/record/json_member.h"
#include "statctl/output/results.h"
#include "statctl/relay/page_reader.h"
#include "statctl/relay/relay.h"

#define START_MS 60000 /* a younger pod of netclaim that is not ready is starting */

enum {
	OF_DAEMON_SETS,
	OF_OPERATOR,
	OF_CLUSTER_CONFIGS,
	OF_NETWORKS,
	N_FIRST_LISTS,
	OF_DAEMON_PODS = N_FIRST_LISTS,
	OF_NODE_CONFIGS,
	N_SUMMARY_LISTS
};

struct reading {
	struct cluster_facts facts;
	json_t *configs; /* the ClusterConfigs, and the Networks in their form */
	json_t *unready_nodes;
	json_t *networks; /* of the NodeConfigs, by name, as network_health_judge() takes them */
	json_t *failures; /* node -> node_failures_read(), if it has any */
};

static struct rec_int read_int(const json_t *value)
{
	return (struct rec_int){.v = json_integer_value(value), .set = json_is_integer(value)};
}

/* For a count that is omitted if it is zero. */
static int number_at(const json_t *object, const char *outer, const char *inner)
{
	return (int)json_integer_value(json_at(object, outer, inner));
}

static struct listing listing_of(const struct relay_list *list)
{
	const bool has_failed = list->err.kind != ERR_NONE;

	return (struct listing){.is_read = list->path && !has_failed,
		.failure = has_failed ? list->err.message : NULL};
}

/* Returns NULL unless the API server hides fields of the object. The arguments are those of own_fields.h. */
static char *explain_hidden(
	const json_t *object, const json_t *spec, const char *kind, const char *type)
{
	cleanup_free char *hidden = own_fields_hidden(object, spec, type, NULL);

	return hidden ? own_fields_explain(kind, object_name(object), hidden) : NULL;
}

/* --- daemons and ClusterConfigs ----------------------------------------------------------- */

static struct daemon_facts read_daemon_sets(const struct relay_list *list)
{
	struct daemon_facts facts = {.sets = listing_of(list)};

	JSON_FOR_EACH (set, list->items) {
		if (!json_is_integer(json_at(set, "status", "desiredNumberScheduled")))
			facts.sets = (struct listing){
				.failure = "a DaemonSet of netclaim has no status"};
		facts.wanted += number_at(set, "status", "desiredNumberScheduled");
		facts.ready += number_at(set, "status", "numberReady");
		facts.updated += number_at(set, "status", "updatedNumberScheduled");
	}
	return facts;
}

static void read_daemon_pod(void *ctx, const json_t *pod)
{
	const json_t *metadata = json_object_get(pod, "metadata");
	const char *node = text_at(json_object_get(pod, "spec"), "nodeName"),
		   *deleted = text_at(metadata, "deletionTimestamp");
	struct reading *r = ctx;
	char recently[RFC3339_SIZE];

	if (object_is_ready(pod))
		return;
	if (*node)
		(void)json_array_append_new(r->unready_nodes, json_string(node));
	r->facts.daemons.has_old_pod |=
		strcmp(*deleted ? deleted : text_at(metadata, "creationTimestamp"),
			rfc3339_format(wall_ms() - START_MS, false, recently)) < 0;
}

static enum rollout_state read_rollout_state(const json_t *condition)
{
	if (!condition)
		return ROLLOUT_UNKNOWN;
	if (str_equal(text_at(condition, "status"), "True"))
		return ROLLOUT_COMPLETE;
	return str_equal(text_at(condition, "reason"), "InProgress") ? ROLLOUT_IN_PROGRESS
								     : ROLLOUT_STOPPED;
}

static void read_cluster_config(
	struct cluster_facts *facts, const json_t *config, bool is_network)
{
	const json_t *status = json_object_get(config, "status"),
		     *rollout = find_condition(status, CONDITION_ROLLOUT),
		     *spec = json_at(config, "spec", "spec");
	json_auto_t *own = own_fields_of(spec);

	LIST_ADD(&facts->configs,
		(struct cluster_config_facts){.name = object_name(config),
			.is_network = is_network,
			.message = text_at(rollout, "message"),
			.state = read_rollout_state(rollout),
			.generation = read_int(json_at(config, "metadata", "generation")),
			.observed_generation =
				read_int(json_object_get(status, "observedGeneration")),
			.selected = number_at(status, "nodes", "selected"),
			.not_ready = number_at(status, "nodes", "notReady"),
			.updated = number_at(status, "nodes", "updated"),
			.hidden = is_network ? nullptr
					     : explain_hidden(config, spec, "ClusterConfig",
						       CONDITION_ROLLOUT),
			.own_field = xstrdup_opt(json_object_iter_key(json_object_iter(own)))});
}

/* --- NodeConfigs that were made by hand, or by Cilium's operator --------------------------- */

/* Builds what the operator would write into status.networks. */
static void count_network(json_t *networks, const json_t *network, const char *node)
{
	const char *name = text_at(network, "name"), *problem = text_at(network, "problem");
	json_t *nodes;

	if (!json_object_get(networks, name))
		(void)json_object_set_new(networks, name,
			json_pack("{ss s{s[]}}", "name", name, "nodes", "notOffering"));
	nodes = json_at(networks, name, "nodes");
	(void)json_object_set_new(nodes, "selected",
		json_integer(json_integer_value(json_object_get(nodes, "selected")) + 1));
	(void)json_object_set_new(nodes, "offering",
		json_integer(
			json_integer_value(json_object_get(nodes, "offering")) + !*problem));
	if (*problem && json_array_size(json_object_get(nodes, "notOffering")) == 0)
		(void)json_array_append_new(json_object_get(nodes, "notOffering"),
			json_pack("{ss ss}", "node", node, "reason", problem));
}

/* NULL if the node runs its configuration, apart from networks and addresses that it lacks. */
static const json_t *find_failed_condition(const json_t *status)
{
	const json_t *accepted = find_condition(status, CONDITION_ACCEPTED),
		     *applied = find_condition(status, "Applied");
	const char *reason = text_at(applied, "reason");

	if (str_equal(text_at(accepted, "status"), "False"))
		return accepted;
	return str_equal(text_at(applied, "status"), "False") &&
			       !str_equal(reason, REASON_LACKS_NETWORK) &&
			       !str_equal(reason, REASON_NO_ADDRESSES)
		       ? applied
		       : NULL;
}

static void read_node_config(void *ctx, const json_t *config)
{
	const json_t *status = json_object_get(config, "status"),
		     *failed = find_failed_condition(status);
	const char *node = object_name(config);
	struct reading *r = ctx;
	struct node_config_facts *facts = &r->facts.nodes;

	if (has_unconfirmed_withdrawal(config))
		return;
	facts->n++;
	if (failed && facts->n_failed++ == 0)
		facts->first_failure = xasprintf("%s: %s", node, text_at(failed, "message"));
	if (!find_condition(status, CONDITION_ACCEPTED) && facts->n_silent++ == 0)
		facts->first_silent = xstrdup(node);
	if (!facts->hidden)
		facts->hidden = explain_hidden(config, json_object_get(config, "spec"),
			"NodeConfig", CONDITION_ACCEPTED);
	JSON_FOR_EACH (network,
		json_object_get(find_condition(status, CONDITION_OFFERED), CONDITION_NETWORKS))
		count_network(r->networks, network, node);
	(void)json_object_set_new(r->failures, node, node_failures_read(status));
}

/* --- networks and pods -------------------------------------------------------------------- */

/* status: an element of status.networks. Takes ownership of health. */
static void add_network(
	struct summary *summary, const json_t *status, json_t *health, bool is_complete)
{
	struct rec_int n_free = {};

	JSON_FOR_EACH (family, json_object_get(status, "addresses")) {
		const int64_t n = json_integer_value(json_object_get(family, "free"));

		n_free = (struct rec_int){.v = n_free.set ? MIN(n_free.v, n) : n, .set = true};
	}
	LIST_ADD(&summary->networks,
		(struct summary_network){.name = xstrdup(text_at(status, "name")),
			.part = judge_network(text_at(health, "result"),
				json_string_value(json_object_get(health, "message")),
				is_complete),
			.selected = number_at(status, "nodes", "selected"),
			.offering = number_at(status, "nodes", "offering"),
			.n_free = n_free,
			.n_waiting = {.v = json_integer_value(
					      json_object_get(status, "podsWaiting")),
				.set = true},
			.n_failing = read_int(json_object_get(status, "podsFailing")),
			.health = health});
}

static void add_networks_of_operator(
	struct summary *summary, const struct cluster_facts *facts, const json_t *configs)
{
	JSON_FOR_EACH_AT (i, config, configs) {
		struct summary_part rollout = judge_rollout(facts, &facts->configs.v[i]);

		JSON_FOR_EACH (network, json_at(config, "status", "networks"))
			add_network(summary, network,
				network_health_get(network, rollout.is_in_progress), true);
		check_verdict_fini(&rollout.verdict);
	}
}

/* Without an operator, nobody else has judged the networks. */
static void add_networks_of_nodes(struct summary *summary, const struct reading *r)
{
	JSON_FOR_EACH_MEMBER (name, network, r->networks) {
		struct network_facts facts = {};

		JSON_FOR_EACH_MEMBER (node, of_node, r->failures) {
			network_facts_add_failure(&facts, node, json_object_get(of_node, name));
		}
		add_network(summary, network, network_health_judge(network, &facts),
			r->facts.nodes.list.is_read);
		summary->networks.v[summary->networks.n - 1].n_failing = (struct rec_int){
			.v = facts.n_failing_pods, .set = facts.n_failing_pods > 0};
	}
}

static RECORD(rec_summary_pod, struct summary_pod, "pod", NULL, "a pod with a problem",
	REC_STR(struct summary_pod, pod, "pod", REC_REQUIRED, 0, NULL, "NAMESPACE/NAME"),
	REC_STR(struct summary_pod, problem, "problem", REC_REQUIRED, MAX_OBJECT_BYTES, NULL,
		"its first problem"));

static RECORD(rec_summary_pods, struct summary_pods, "pods", NULL, "the pods of a cluster",
	REC_INT(struct summary_pods, n_with_devices, "withDevices", REC_REQUIRED, 0, INT32_MAX,
		"how many have devices"),
	REC_INT(struct summary_pods, n_with_problems, "withProblems", REC_REQUIRED, 0,
		INT32_MAX, "how many have a problem"),
	REC_RECS(struct summary_pods, problems, "problems", REC_ALWAYS, 0, struct summary_pod,
		&rec_summary_pod, "the first of these"),
	REC_ENUM(struct summary_pods, result, "result", REC_REQUIRED, enum check_result,
		check_result_names, "of all pods"),
	REC_STR(struct summary_pods, partly_checked, "partlyChecked", REC_OPTIONAL, 0, NULL,
		"which lists were not read"),
	REC_STR(struct summary_pods, not_checked, "notChecked", REC_OPTIONAL, 0, NULL,
		"why no pod was checked"));

static struct summary_pods ask_for_pods(void)
{
	struct summary_pods pods = {};
	json_auto_t *reply = NULL;
	struct err err;

	relay_send("judge-pods");
	reply = relay_receive_json(NULL, &err);
	if (reply && rec_decode(&rec_summary_pods, reply, REC_LENIENT, "pods", NULL, &pods,
			     &err) == 0)
		return pods;
	return (struct summary_pods){.n_with_devices.set = true,
		.n_with_problems.set = true,
		.result = {.v = CHECK_NOT_MADE, .set = true},
		.not_checked = xstrdup(err.message)};
}

/* --- all of it ---------------------------------------------------------------------------- */

JSON_MASK(generation_mask, {"name", NULL}, {"generation", NULL}, {"creationTimestamp", NULL},
	{"deletionTimestamp", NULL});
JSON_MASK(status_only_mask, {"metadata", &generation_mask}, {"status", NULL});
JSON_MASK(conditions_mask, {"conditions", NULL}, {"observedGeneration", NULL});
JSON_MASK(node_name_mask, {"nodeName", NULL});
JSON_MASK(readiness_mask, {"metadata", &generation_mask}, {"spec", &node_name_mask},
	{"status", &conditions_mask});
/* Of managedFields, only the manager and the lists of own_fields.h. */
JSON_MASK(field_list_mask, {"f:" CONDITION_FIELDS, NULL});
JSON_MASK(managed_types_mask, {"k:{\"type\":\"" CONDITION_ROLLOUT "\"}", &field_list_mask},
	{"k:{\"type\":\"" CONDITION_ACCEPTED "\"}", &field_list_mask});
JSON_MASK(managed_conditions_mask, {"f:conditions", &managed_types_mask});
JSON_MASK(managed_status_mask, {"f:status", &managed_conditions_mask});
JSON_MASK(managed_mask, {"manager", NULL}, {"fieldsV1", &managed_status_mask});
JSON_MASK(managed_metadata_mask, {"name", NULL}, {"generation", NULL},
	{"managedFields", &managed_mask});
JSON_MASK(cluster_config_mask, {"metadata", &managed_metadata_mask}, {"spec", NULL},
	{"status", NULL});
JSON_MASK(node_config_mask, {"metadata", &managed_metadata_mask}, {"spec", NULL},
	{"status", &conditions_mask});

/* The facts borrow from the lists. */
static void read_cluster(struct reading *r, struct relay_list lists[N_SUMMARY_LISTS])
{
	struct cluster_facts *facts = &r->facts;
	const json_t *deployment;

	relay_read_lists(lists, N_FIRST_LISTS);
	facts->daemons = read_daemon_sets(&lists[OF_DAEMON_SETS]);
	facts->deployments = listing_of(&lists[OF_OPERATOR]);
	deployment = json_array_get(lists[OF_OPERATOR].items, 0);
	facts->has_operator = deployment != NULL;
	facts->is_operator_available = number_at(deployment, "status", "availableReplicas") > 0;
	facts->cluster_configs = listing_of(&lists[OF_CLUSTER_CONFIGS]);
	/* A cluster whose NodeConfigs are made by hand may lack the CRD of ClusterConfigs. */
	facts->cluster_configs.is_read |= lists[OF_CLUSTER_CONFIGS].err.kind == ERR_NOT_FOUND;
	JSON_FOR_EACH (config, lists[OF_CLUSTER_CONFIGS].items)
		read_cluster_config(facts, config, false);
	if (facts->cluster_configs.is_read && lists[OF_NETWORKS].err.kind != ERR_NOT_FOUND)
		facts->cluster_configs = listing_of(&lists[OF_NETWORKS]);
	(void)json_array_extend(r->configs, lists[OF_CLUSTER_CONFIGS].items);
	JSON_FOR_EACH (network, lists[OF_NETWORKS].items) {
		json_t *config = network_object_as_cluster_config(network);

		read_cluster_config(facts, config, true);
		(void)json_array_append_new(r->configs, config);
	}

	if (facts->daemons.ready < facts->daemons.wanted)
		lists[OF_DAEMON_PODS].path = PATH_DAEMON_PODS;
	if (needs_node_configs(facts))
		lists[OF_NODE_CONFIGS].path = PATH_NODE_CONFIGS;
	relay_read_lists(lists + N_FIRST_LISTS, N_SUMMARY_LISTS - N_FIRST_LISTS);
	facts->daemons.pods = listing_of(&lists[OF_DAEMON_PODS]);
	facts->daemons.unready_nodes = format_names(r->unready_nodes);
	facts->nodes.list = listing_of(&lists[OF_NODE_CONFIGS]);
}

static void reading_fini(struct reading *r)
{
	LIST_FOR_EACH (struct cluster_config_facts, config, &r->facts.configs) {
		free(config->hidden);
		free(config->own_field);
	}
	free(r->facts.configs.v);
	free(r->facts.daemons.unready_nodes);
	free(r->facts.nodes.first_failure);
	free(r->facts.nodes.first_silent);
	free(r->facts.nodes.hidden);
	json_decref(r->configs);
	json_decref(r->unready_nodes);
	json_decref(r->networks);
	json_decref(r->failures);
}

struct summary summary_make(void)
{
	struct reading r = {.configs = json_array(),
		.unready_nodes = json_array(),
		.networks = json_object(),
		.failures = json_object()};
	struct relay_list lists[N_SUMMARY_LISTS] = {
		[OF_DAEMON_SETS] = {.path = PATH_DAEMON_SETS, .mask = &status_only_mask},
		[OF_OPERATOR] = {.path = PATH_OPERATOR, .mask = &status_only_mask},
		[OF_CLUSTER_CONFIGS] = {.path = PATH_CLUSTER_CONFIGS,
			.mask = &cluster_config_mask},
		[OF_NETWORKS] = {.path = PATH_NETWORKS, .mask = &cluster_config_mask},
		[OF_DAEMON_PODS] = {.mask = &readiness_mask,
			.each = read_daemon_pod,
			.ctx = &r},
		[OF_NODE_CONFIGS] = {.mask = &node_config_mask,
			.each = read_node_config,
			.ctx = &r},
	};
	struct summary summary;

	read_cluster(&r, lists);
	summary = (struct summary){.daemons = judge_daemons(&r.facts.daemons),
		.n_nodes = r.facts.daemons.wanted,
		.n_ready = r.facts.daemons.ready,
		.unready_nodes =
			r.facts.daemons.sets.is_read ? json_incref(r.unready_nodes) : NULL,
		.rollouts = judge_rollouts(&r.facts),
		.pods = ask_for_pods()};
	if (needs_node_configs(&r.facts))
		add_networks_of_nodes(&summary, &r);
	else
		add_networks_of_operator(&summary, &r.facts, r.configs);
	reading_fini(&r);
	relay_lists_fini(lists, N_SUMMARY_LISTS);
	return summary;
}

void summary_fini(struct summary *summary)
{
	check_verdict_fini(&summary->daemons.verdict);
	json_decref(summary->unready_nodes);
	LIST_FOR_EACH (struct summary_part, rollout, &summary->rollouts)
		check_verdict_fini(&rollout->verdict);
	free(summary->rollouts.v);
	LIST_FOR_EACH (struct summary_network, network, &summary->networks) {
		free(network->name);
		check_verdict_fini(&network->part.verdict);
		json_decref(network->health);
	}
	free(summary->networks.v);
	rec_fini(&rec_summary_pods, &summary->pods);
}

bool summary_has_problem(const struct summary *summary)
{
	enum check_result worst = summary->daemons.verdict.result.v;

	LIST_FOR_EACH (const struct summary_part, rollout, &summary->rollouts)
		worst = check_result_worse(worst, rollout->verdict.result.v);
	LIST_FOR_EACH (const struct summary_network, network, &summary->networks)
		worst = check_result_worse(worst, network->part.verdict.result.v);
	return worst == CHECK_BAD;
}

/* --- JSON --------------------------------------------------------------------------------- */

static const char *result_name(const struct summary_part *part)
{
	return part->is_in_progress ? HEALTH_IN_PROGRESS
				    : check_result_names[part->verdict.result.v];
}

static json_t *encode_part(const struct summary_part *part)
{
	return json_pack(
		"{ss ss}", "result", result_name(part), "message", part->verdict.reason);
}

static json_t *encode_int(struct rec_int n)
{
	return n.set ? json_integer(n.v) : NULL;
}

json_t *summary_encode(const struct summary *summary)
{
	json_t *daemons = encode_part(&summary->daemons), *rollouts = json_array(),
	       *networks = json_array();

	if (summary->unready_nodes)
		(void)json_object_update_new(
			daemons, json_pack("{si si sO}", "nodes", summary->n_nodes, "ready",
					 summary->n_ready, "notReady", summary->unready_nodes));
	LIST_FOR_EACH (const struct summary_part, rollout, &summary->rollouts)
		(void)json_array_append_new(rollouts, encode_part(rollout));
	LIST_FOR_EACH (const struct summary_network, n, &summary->networks)
		(void)json_array_append_new(networks,
			json_pack("{ss ss si si so* so ss* so* sO}", "name", n->name, "result",
				result_name(&n->part), "selected", n->selected, "offering",
				n->offering, "freeAddresses", encode_int(n->n_free),
				"podsWaiting", encode_int(n->n_waiting), "problem",
				n->part.verdict.reason, "podsFailing", encode_int(n->n_failing),
				STATUS_HEALTH, n->health));
	return json_pack("{ss so so so so}", "version", NETCLAIM_VERSION, "daemons", daemons,
		"rollouts", rollouts, "networks", networks, "pods",
		rec_encode(&rec_summary_pods, &summary->pods));
}
