/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operator's status of a ClusterConfig has the rollout and the networks, and `helm test` reads the same. NodeConfigs are
 * read only where they are made by hand or by Cilium's operator, and netclaim's pods only if the DaemonSet has unready pods.
 * The plugin judges the users' pods, with the code of its command `pods`.
 */
#include "statctl/summary/summary.h"

#include "common/kube/objects/node_config.h"
#include "common/kube/objects/own_fields.h"
#include "common/record/json_member.h"
#include "statctl/output/results.h"
#include "statctl/relay/relay.h"

#define RESULT_IN_PROGRESS "in-progress"
#define START_MS           60000 /* a younger pod of netclaim that is not ready is starting */

enum {
	OF_DAEMON_SETS,
	OF_OPERATOR,
	OF_CLUSTER_CONFIGS,
	N_FIRST_LISTS,
	OF_DAEMON_PODS = N_FIRST_LISTS,
	OF_NODE_CONFIGS,
	N_SUMMARY_LISTS
};

static json_t *make_part(const char *result, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

static json_t *make_part(const char *result, const char *fmt, ...)
{
	cleanup_buf struct buf text = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	str_sanitize(text.data);
	return json_pack("{ss ss}", "result", result, "message", text.data);
}

static int number_at(const json_t *object, const char *outer, const char *inner)
{
	return (int)json_integer_value(json_at(object, outer, inner));
}

/* Returns NULL unless the API server hides fields of the object. The arguments are those of own_fields.h. */
static json_t *judge_fields(
	const json_t *object, const json_t *spec, const char *kind, const char *type)
{
	cleanup_free char *hidden = own_fields_hidden(object, spec, type, NULL);
	cleanup_free char *why =
		hidden ? own_fields_explain(kind, object_name(object), hidden) : NULL;

	return why ? make_part(RESULT_BAD, REASON_FIELDS_HIDDEN ": %s", why) : NULL;
}

/* --- daemons ------------------------------------------------------------------------------ */

static int sum_of(const json_t *daemon_sets, const char *field)
{
	int sum = 0;

	JSON_FOR_EACH (set, daemon_sets)
		sum += number_at(set, "status", field);
	return sum;
}

static bool has_unready_daemons(const json_t *daemon_sets)
{
	return sum_of(daemon_sets, "numberReady") <
	       sum_of(daemon_sets, "desiredNumberScheduled");
}

struct unready_pods {
	json_t *nodes;
	bool has_old_pod; /* one that is neither starting nor ending */
};

static void add_unready_pod(void *ctx, const json_t *pod)
{
	const json_t *metadata = json_object_get(pod, "metadata");
	const char *node = text_at(json_object_get(pod, "spec"), "nodeName");
	struct unready_pods *unready = ctx;
	char recently[RFC3339_SIZE];

	if (object_is_ready(pod))
		return;
	if (*node)
		(void)json_array_append_new(unready->nodes, json_string(node));
	unready->has_old_pod |=
		strcmp(text_at(metadata, *text_at(metadata, "deletionTimestamp")
						 ? "deletionTimestamp"
						 : "creationTimestamp"),
			rfc3339_format(wall_ms() - START_MS, false, recently)) < 0;
}

/* The readiness probe of netclaim's pod is `statctl status`. An update stops at a pod that stays unready. */
static json_t *judge_daemons(const struct relay_list *sets, const struct relay_list *pods)
{
	const int wanted = sum_of(sets->items, "desiredNumberScheduled"),
		  updated = sum_of(sets->items, "updatedNumberScheduled");
	const struct unready_pods *unready = pods->ctx;
	const bool is_starting = has_unready_daemons(sets->items) &&
				 pods->err.kind == ERR_NONE && !unready->has_old_pod;
	const bool is_updating = updated < wanted && !unready->has_old_pod;
	cleanup_free char *names = format_names(unready->nodes),
			  *update = xasprintf("; an update has replaced %d of %d pod%s",
				  updated, wanted, plural((size_t)wanted));
	json_t *part;

	if (sets->err.kind != ERR_NONE)
		return make_part(RESULT_NOT_CHECKED, "%s", sets->err.message);
	part = make_part(is_updating || is_starting         ? RESULT_IN_PROGRESS
			 : has_unready_daemons(sets->items) ? RESULT_BAD
							    : RESULT_GOOD,
		"ready on %d of %d node%s%s%s%s", sum_of(sets->items, "numberReady"), wanted,
		plural((size_t)wanted), *names ? ", not on " : "", names,
		updated < wanted ? update
		: is_starting    ? "; netclaim is starting"
				 : "");
	(void)json_object_update_new(part, json_pack("{si si so}", "nodes", wanted, "ready",
						   sum_of(sets->items, "numberReady"),
						   "notReady", json_shared(unready->nodes)));
	return part;
}

/* --- ClusterConfigs ----------------------------------------------------------------------- */

static json_t *judge_fields_of_cluster(const json_t *config)
{
	return judge_fields(
		config, json_at(config, "spec", "spec"), "ClusterConfig", CONDITION_ROLLOUT);
}

/* Whether netclaim's operator has written the status for the present spec. */
static bool is_processed(const json_t *config)
{
	const json_t *status = json_object_get(config, "status");

	return find_condition(status, CONDITION_ROLLOUT) &&
	       json_equal(json_object_get(status, "observedGeneration"),
		       json_at(config, "metadata", "generation"));
}

static json_t *judge_rollout(const json_t *config, bool has_operator, bool is_restarting)
{
	const json_t *status = json_object_get(config, "status"),
		     *rollout = find_condition(status, CONDITION_ROLLOUT);
	const int selected = number_at(status, "nodes", "selected"),
		  ready = selected - number_at(status, "nodes", "notReady");
	const char *message = text_at(rollout, "message"), *name = object_name(config);
	json_t *hidden = judge_fields_of_cluster(config);

	if (hidden)
		return hidden;
	if (!has_operator)
		return make_part(RESULT_BAD,
			"netclaim-operator does not run, so nodes get no changes and no addresses, and the rest may be out of date");
	if (rollout && !json_object_get(status, "observedGeneration"))
		return make_part(RESULT_NOT_CHECKED,
			"the API server hides the status of ClusterConfig %s, probably because Cilium has replaced netclaim's CRDs: " ADVICE_APPLY_CRDS,
			name);
	if (!is_processed(config))
		return make_part(RESULT_IN_PROGRESS,
			"the operator has not processed ClusterConfig %s yet", name);
	if (selected == 0)
		return make_part(RESULT_NOT_CHECKED,
			"ClusterConfig %s selects no node: check its nodeSelector", name);
	if (str_equal(text_at(rollout, "status"), "True"))
		return make_part(RESULT_GOOD, "ClusterConfig %s is rolled out to %d node%s%s%s",
			name, ready, plural((size_t)ready), *message ? "; " : "", message);
	if (!str_equal(text_at(rollout, "reason"), "InProgress"))
		return make_part(RESULT_BAD, "ClusterConfig %s is stopped: %s", name, message);
	/* While its pod restarts, a node reports daemons as missing, and advises to enable them. */
	if (is_restarting)
		message = "the rollout goes on when netclaim's pods have restarted";
	return make_part(RESULT_IN_PROGRESS, "ClusterConfig %s was sent to %d of %d node%s%s%s",
		name, number_at(status, "nodes", "updated"), selected, plural((size_t)selected),
		*message ? "; " : "", message);
}

/* During a rollout, a new network is offered nowhere at first. A network for an empty group of nodes has no fault. */
static json_t *judge_network(const json_t *status, bool is_settled)
{
	const json_t *lacking = json_array_get(json_at(status, "nodes", "notOffering"), 0);
	const char *problem =
		json_string_value(json_array_get(json_object_get(status, "problems"), 0));
	cleanup_free char *text = lacking ? xasprintf("%s: %s", text_at(lacking, "node"),
						    text_at(lacking, "reason"))
					  : xstrdup_opt(problem);
	const int offering = number_at(status, "nodes", "offering"),
		  selected = number_at(status, "nodes", "selected");
	json_int_t n_free = -1;

	JSON_FOR_EACH (family, json_object_get(status, "addresses"))
		n_free = n_free < 0 ? json_integer_value(json_object_get(family, "free"))
				    : MIN(n_free, json_integer_value(
							  json_object_get(family, "free")));
	if (text)
		str_sanitize(text);
	return json_pack("{ss ss si si so* sI ss*}", "name", text_at(status, "name"), "result",
		offering > 0   ? RESULT_GOOD
		: !is_settled  ? RESULT_IN_PROGRESS
		: selected > 0 ? RESULT_BAD
			       : RESULT_NOT_CHECKED,
		"selected", selected, "offering", offering, "freeAddresses",
		n_free < 0 ? NULL : json_integer(n_free), "podsWaiting",
		json_integer_value(json_object_get(status, "podsWaiting")), "problem", text);
}

static void add_cluster_configs(json_t *summary, const struct relay_list *lists)
{
	const json_t *deployment = json_array_get(lists[OF_OPERATOR].items, 0);
	const struct unready_pods *unready = lists[OF_DAEMON_PODS].ctx;
	const bool is_restarting =
		!unready->has_old_pod &&
		str_equal(text_at(json_object_get(summary, "daemons"), "result"),
			RESULT_IN_PROGRESS);

	JSON_FOR_EACH (config, lists[OF_CLUSTER_CONFIGS].items) {
		json_t *rollout = judge_rollout(config,
			!deployment || number_at(deployment, "status", "availableReplicas") > 0,
			is_restarting);

		if (lists[OF_OPERATOR].err.kind != ERR_NONE &&
			str_equal(text_at(rollout, "result"), RESULT_GOOD))
			(void)json_object_update_new(rollout,
				make_part(RESULT_NOT_CHECKED,
					"%s, but it is unknown whether netclaim-operator still runs: %s",
					text_at(rollout, "message"),
					lists[OF_OPERATOR].err.message));
		(void)json_array_append_new(json_object_get(summary, "rollouts"), rollout);
		JSON_FOR_EACH (network, json_at(config, "status", "networks"))
			(void)json_array_append_new(json_object_get(summary, "networks"),
				judge_network(network, !str_equal(text_at(rollout, "result"),
							       RESULT_IN_PROGRESS)));
	}
}

/* Whether a ClusterConfig would wait for netclaim's operator for ever. Cilium's operator may serve it instead. */
static bool lacks_operator(const struct relay_list *lists)
{
	if (lists[OF_OPERATOR].err.kind != ERR_NONE ||
		json_array_size(lists[OF_OPERATOR].items) > 0)
		return false;
	JSON_FOR_EACH (config, lists[OF_CLUSTER_CONFIGS].items)
		if (!is_processed(config))
			return true;
	return false;
}

/* Reports each ClusterConfig with fields that do not reach the nodes, because the API server hides them or because Cilium's
 * operator does not pass them on. The NodeConfigs lack these fields, and so report no failure. */
static void add_lost_fields(json_t *summary, const json_t *configs)
{
	JSON_FOR_EACH (config, configs) {
		json_auto_t *own = own_fields_of(json_at(config, "spec", "spec"));
		json_t *part = judge_fields_of_cluster(config);

		if (!part && own && !is_processed(config))
			part = make_part(RESULT_BAD,
				"ClusterConfig %s has the field %s, which only netclaim-operator passes on to the nodes: install that operator in the place of Cilium's, or remove the field",
				object_name(config),
				json_object_iter_key(json_object_iter(own)));
		if (part)
			(void)json_array_append_new(json_object_get(summary, "rollouts"), part);
	}
}

/* --- NodeConfigs that were made by hand, or by Cilium's operator --------------------------- */

/* Only sums are kept, because a large cluster has many NodeConfigs. */
struct node_configs {
	size_t n, n_failed;
	char *first_failure; /* "NODE: MESSAGE" */
	json_t *networks;    /* by name */
	json_t *hidden;      /* the part for the first one with hidden fields, or NULL */
};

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

static void note_node_config(void *ctx, const json_t *config)
{
	const json_t *status = json_object_get(config, "status"),
		     *failed = find_failed_condition(status);
	struct node_configs *configs = ctx;

	if (has_unconfirmed_withdrawal(config))
		return;
	configs->n++;
	if (failed && configs->n_failed++ == 0)
		configs->first_failure =
			xasprintf("%s: %s", object_name(config), text_at(failed, "message"));
	if (!configs->hidden)
		configs->hidden = judge_fields(config, json_object_get(config, "spec"),
			"NodeConfig", CONDITION_ACCEPTED);
	JSON_FOR_EACH (network,
		json_object_get(find_condition(status, CONDITION_OFFERED), CONDITION_NETWORKS))
		count_network(configs->networks, network, object_name(config));
}

/* A cluster whose NodeConfigs are made by hand may lack the CRD of ClusterConfigs. */
static bool is_unread(const struct relay_list *cluster_configs)
{
	return cluster_configs->err.kind != ERR_NONE &&
	       cluster_configs->err.kind != ERR_NOT_FOUND;
}

static void add_node_configs(json_t *summary, const struct relay_list *list,
	const struct relay_list *cluster_configs)
{
	const bool has_cluster_config = json_array_size(cluster_configs->items) > 0;
	const struct node_configs *configs = list->ctx;
	const size_t n = configs->n, n_failed = configs->n_failed;
	json_t *part;

	JSON_FOR_EACH_MEMBER (name, network, configs->networks)
		(void)json_array_append_new(
			json_object_get(summary, "networks"), judge_network(network, true));
	if (list->err.kind != ERR_NONE)
		part = make_part(RESULT_NOT_CHECKED, "%s", list->err.message);
	else if (configs->hidden)
		part = json_incref(configs->hidden);
	else if (n_failed > 0)
		part = make_part(RESULT_BAD, "%zu of %zu NodeConfig%s %s that of %s", n_failed,
			n, plural(n),
			n_failed == 1 ? "is not applied," : "are not applied, such as",
			configs->first_failure);
	else if (is_unread(cluster_configs))
		return;
	else if (n == 0 && has_cluster_config)
		part = make_part(RESULT_BAD,
			"there is a ClusterConfig, but no node has a NodeConfig: install netclaim-operator, or check Cilium's operator and the nodeSelector");
	else
		part = make_part(RESULT_GOOD,
			"%s; %zu node%s a NodeConfig, and none reports a failure",
			has_cluster_config ? "netclaim-operator is not installed"
					   : "there is no ClusterConfig",
			n, n == 1 ? " has" : "s have");
	(void)json_array_append_new(json_object_get(summary, "rollouts"), part);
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

/* Reads the reply to "judge-pods". */
static json_t *receive_pods(void)
{
	struct err err;
	json_t *pods = relay_receive_json(NULL, &err);

	return pods ? pods
		    : json_pack("{si si s[] ss ss}", "withDevices", 0, "withProblems", 0,
			      "problems", "result", RESULT_NOT_CHECKED, "notChecked",
			      err.message);
}

json_t *summary_make(void)
{
	json_auto_t *unready_nodes = json_array(), *networks = json_object();
	struct unready_pods unready = {unready_nodes, false};
	struct node_configs node_configs = {.networks = networks};
	struct relay_list lists[N_SUMMARY_LISTS] = {
		[OF_DAEMON_SETS] = {.path = PATH_DAEMON_SETS, .mask = &status_only_mask},
		[OF_OPERATOR] = {.path = PATH_OPERATOR, .mask = &status_only_mask},
		[OF_CLUSTER_CONFIGS] = {.path = PATH_CLUSTER_CONFIGS,
			.mask = &cluster_config_mask},
		[OF_DAEMON_PODS] = {.path = NULL,
			.mask = &readiness_mask,
			.each = add_unready_pod,
			.ctx = &unready},
		[OF_NODE_CONFIGS] = {.path = NULL,
			.mask = &node_config_mask,
			.each = note_node_config,
			.ctx = &node_configs},
	};
	const struct relay_list *cluster_configs = &lists[OF_CLUSTER_CONFIGS];
	json_t *summary;

	relay_read_lists(lists, N_FIRST_LISTS);
	lists[OF_DAEMON_PODS].path =
		has_unready_daemons(lists[OF_DAEMON_SETS].items) ? PATH_DAEMON_PODS : NULL;
	if (json_array_size(cluster_configs->items) == 0 || lacks_operator(lists))
		lists[OF_NODE_CONFIGS].path = PATH_NODE_CONFIGS;
	relay_read_lists(lists + N_FIRST_LISTS, N_SUMMARY_LISTS - N_FIRST_LISTS);
	relay_send("judge-pods");
	summary = json_pack("{ss so s[] s[] so}", "version", NETCLAIM_VERSION, "daemons",
		judge_daemons(&lists[OF_DAEMON_SETS], &lists[OF_DAEMON_PODS]), "rollouts",
		"networks", "pods", receive_pods());
	if (is_unread(cluster_configs))
		(void)json_array_append_new(json_object_get(summary, "rollouts"),
			make_part(RESULT_NOT_CHECKED, "%s", cluster_configs->err.message));
	if (lists[OF_NODE_CONFIGS].path) {
		add_lost_fields(summary, cluster_configs->items);
		add_node_configs(summary, &lists[OF_NODE_CONFIGS], cluster_configs);
	} else {
		add_cluster_configs(summary, lists);
	}
	json_decref(node_configs.hidden);
	free(node_configs.first_failure);
	relay_lists_fini(lists, N_SUMMARY_LISTS);
	return summary;
}

bool summary_has_problem(const json_t *summary)
{
	return str_equal(text_at(json_object_get(summary, "daemons"), "result"), RESULT_BAD) ||
	       json_find_by(json_object_get(summary, "rollouts"), "result", RESULT_BAD) ||
	       json_find_by(json_object_get(summary, "networks"), "result", RESULT_BAD);
}
