/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/cluster_plan.h"

#include "common/kube/objects/network_addresses.h"
#include "common/kube/objects/network_nodes.h"
#include "common/kube/objects/node_config.h"
#include "common/record/check.h"
#include "common/record/json_member.h"
#include "common/record/packed.h"
#include "statctl/planning/lost_definitions.h"
#include "statctl/planning/network_change.h"
#include "statctl/planning/network_objects_plan.h"
#include "statctl/planning/network_warnings.h"
#include "statctl/planning/range_plan.h"
#include "statctl/planning/requirements.h"
#include "statctl/relay/own_pods.h"
#include "statctl/relay/relay.h"
#include "statd/config/config.h"

#define CONFIG_OF_CHART "netclaim"

enum {
	LIST_NODES,
	LIST_CLUSTER_CONFIGS,
	LIST_NETWORKS,
	LIST_NODE_CONFIG,
	LIST_CILIUM,
	N_LISTS
};

/* A spec, and the nodes that get it. */
struct config_side {
	const json_t *spec; /* NULL: there is none */
	struct selector selector;
	const char *only_node; /* that of a NodeConfig, or NULL */
};

/* A Node in few bytes, because a large cluster has many. */
struct kept_node {
	struct packed *object; /* without its labels and conditions */
	struct labels labels;
	bool is_ready;
};

struct cluster_plan {
	const struct planned_config *planned;
	const json_t *values; /* NULL: the file is no values of the chart */
	struct config_side before, after;
	struct planned_objects objects;
	const json_t *present; /* the object that the planned one would replace, or NULL */
	json_t *fallback; /* its last good spec, which is before.spec; NULL unless it is stalled */
	json_t *replaced; /* node -> the JSON text of the spec of a NodeConfig that the operator has not made, and would replace or delete */
	struct {
		struct kept_node *v;
		size_t n;
	} nodes;
	const char *only_node;
	struct relay_list lists[N_LISTS];
	json_t *cilium; /* its ConfigMap, or NULL */
	struct plan_report *report;
	struct range_plan ranges;
	struct lost_definitions definitions;
	size_t n_done, n_answers;
	char *failure; /* of the first node that has not answered */
};

/* A node that is affected. */
struct node_job {
	const struct kept_node *kept;
	json_t *node;
	json_t *by_hand;        /* its spec in `replaced`, or NULL */
	json_t *before, *after; /* network -> settings */
	json_t *request;        /* for its agent */
	bool is_configured;     /* it has a configuration now */
	bool is_selected;       /* by the planned configuration */
	struct own_pod pod;
};

/* --- what a node gets --------------------------------------------------------------------- */

/* NULL if the configuration is not for this node. */
static const json_t *spec_of_side(const struct config_side *side, const struct node_job *job)
{
	return side->spec && selector_matches(&side->selector, &job->kept->labels) &&
			       (!side->only_node || str_equal(side->only_node, job->pod.node))
		       ? side->spec
		       : nullptr;
}

/* The spec in force of the ClusterConfig that has the node, or NULL. The caller owns it. */
static json_t *spec_of_owner(const struct cluster_plan *p, const struct node_job *job)
{
	JSON_FOR_EACH (config, p->lists[LIST_CLUSTER_CONFIGS].items) {
		const json_t *status = json_object_get(config, "status");
		struct selector selector;
		json_t *fallback;
		struct err err;
		bool selects;

		if (find_condition(status, CONDITION_CONFLICT) ||
			selector_init(
				&selector, json_at(config, "spec", "nodeSelector"), &err) < 0)
			continue;
		selects = selector_matches(&selector, &job->kept->labels);
		selector_fini(&selector);
		if (selects)
			return (fallback = status_open_fallback(status))
				       ? fallback
				       : json_incref(json_at(config, "spec", "spec"));
	}
	return nullptr;
}

/* Chooses the first entry of each name that selects the node, as the operator does. Adds their settings to `settings`, and
 * returns the node's spec. own is that of its configuration, or NULL, and objects has the entries of the Networks. */
static json_t *spec_of_node(
	const json_t *own, const json_t *objects, const struct node_job *job, json_t *settings)
{
	json_auto_t *spec = spec_with_objects(own, objects);
	const json_t *entries = json_object_get(spec, "networks");
	cleanup_free bool *is_chosen = xcalloc(json_array_size(entries) + 1, sizeof(bool));

	JSON_FOR_EACH_AT (i, entry, entries) {
		struct selector selector;
		struct err err;

		if (json_object_get(settings, text_at(entry, "name")) ||
			network_selector_init(&selector, entry, &err) < 0)
			continue;
		is_chosen[i] = selector_matches(&selector, &job->kept->labels);
		if (is_chosen[i])
			(void)json_object_set_new(
				settings, text_at(entry, "name"), settings_of_entry(entry));
		selector_fini(&selector);
	}
	return spec_with_networks(spec, is_chosen);
}

static bool has_planned_network(const struct cluster_plan *p, const struct node_job *job)
{
	JSON_FOR_EACH (entry, p->objects.new)
		if (json_object_get(job->before, text_at(entry, "name")) ||
			json_object_get(job->after, text_at(entry, "name")))
			return true;
	return false;
}

static void job_fini(struct node_job *job)
{
	json_decref(job->node);
	json_decref(job->by_hand);
	json_decref(job->before);
	json_decref(job->after);
	json_decref(job->request);
	own_pod_fini(&job->pod);
}

/* Returns NULL if the node has no NodeConfig that was made by hand. The caller owns the result. */
static json_t *open_replaced(const struct cluster_plan *p, const char *node)
{
	return json_loads(text_at(p->replaced, node), JSON_ALLOW_NUL, NULL);
}

/* Returns false if the plan does not concern the node. */
static bool job_init(
	const struct cluster_plan *p, const struct kept_node *kept, struct node_job *ret)
{
	json_t *node = packed_open(kept->object), *spec = open_replaced(p, object_name(node));
	json_auto_t *of_owner = nullptr;
	const json_t *before, *after;

	*ret = (struct node_job){.kept = kept,
		.node = node,
		.by_hand = spec,
		.before = json_object(),
		.after = json_object(),
		.pod.node = object_name(node)};
	before = spec_of_side(&p->before, ret);
	after = spec_of_side(&p->after, ret);
	ret->is_selected = after != NULL;
	if (!before && !after && p->planned->networks)
		before = after = of_owner = spec_of_owner(p, ret);
	json_decref(spec_of_node(
		spec ? spec : before, spec ? nullptr : p->objects.before, ret, ret->before));
	ret->request = json_pack("{s{ss ss s{ss} so}}", "plan", "apiVersion",
		CONFIG_API_VERSION, "kind", CONFIG_KIND, "metadata", "name", object_name(node),
		"spec", spec_of_node(after, p->objects.after, ret, ret->after));
	ret->is_configured = spec || before || json_object_size(ret->before) > 0;
	if (spec || (!of_owner && (before || after)) || has_planned_network(p, ret))
		return true;
	job_fini(ret);
	return false;
}

/* --- asking the nodes --------------------------------------------------------------------- */

/* Whether a pool of the node's hand-made NodeConfig is missing from the planned configuration. */
static bool loses_pool(const struct cluster_plan *p, const struct node_job *job)
{
	JSON_FOR_EACH (pool, json_object_get(job->by_hand, "pools"))
		if (!json_find_by(json_object_get(p->after.spec, "pools"), "name",
			    text_at(pool, "name")))
			return true;
	return false;
}

/* The operator applies a ClusterConfig to no node if it selects a node of an older one. */
static void require_free_node(struct cluster_plan *p, const struct node_job *job)
{
	const struct labels *labels = &job->kept->labels;

	if (!p->after.spec || !selector_matches(&p->after.selector, labels) ||
		(p->before.spec && selector_matches(&p->before.selector, labels)))
		return;
	JSON_FOR_EACH (config, p->lists[LIST_CLUSTER_CONFIGS].items) {
		cleanup_free char *reason = NULL;
		struct selector selector;
		struct err invalid;

		if (selector_init(
			    &selector, json_at(config, "spec", "nodeSelector"), &invalid) < 0)
			continue;
		if (selector_matches(&selector, labels))
			reason = xasprintf(
				"the ClusterConfig %.253s selects the same node, so the newer of the two would apply to no node: change a nodeSelector, or delete that ClusterConfig first",
				object_name(config));
		if (reason)
			plan_findings_add(
				&p->report->requirements, CHECK_BAD, reason, job->pod.node);
		selector_fini(&selector);
	}
}

static void add_node(
	struct cluster_plan *p, const struct node_job *job, const struct planned_node *node)
{
	struct plan_report *report = p->report;

	plan_report_add_node(report, node);
	range_plan_add_node(&p->ranges, report, node);
	network_warnings_add(report, node, json_object_get(p->cilium, "data"));
	if (loses_pool(p, job))
		plan_findings_add(&report->requirements, CHECK_NOT_MADE,
			"the operator would replace or delete a NodeConfig that was made by hand; copy the pools that you still need to the value nodeConfig",
			node->name);
	if (job->is_configured && node->plan && !node->plan->has_statd.v)
		plan_findings_add(&report->findings, CHECK_NOT_MADE,
			"statd does not answer, so the node's running pods are unknown",
			node->name);
	require_free_node(p, job);
	require_of_node(&report->requirements, job->node, node->plan);
}

static void add_job(struct cluster_plan *p, const struct node_job *job)
{
	struct planned_node node = {.name = job->pod.node,
		.before = job->before,
		.after = job->after,
		.failure = job->pod.failure};
	struct node_config config;
	struct node_plan plan = {};
	struct err err;

	if (config_decode(json_object_get(job->request, "plan"), NULL, NULL, &config, &err) ==
		0)
		node.config = &config;
	if (!node.failure && node_plan_decode(job->pod.answer, &plan, &err) < 0)
		node.failure = err.message;
	if (!node.failure) {
		lost_definitions_apply(&p->definitions, &plan);
		node.plan = &plan;
		p->n_answers++;
	} else if (!p->failure) {
		p->failure = xasprintf("on %s: %s", node.name, node.failure);
	}
	add_node(p, job, &node);
	node_plan_fini(&plan);
	config_fini(&config);
}

static void run_jobs(struct cluster_plan *p, struct node_job *jobs, size_t n)
{
	struct own_pod *pods[MAX_OWN_PODS];
	const json_t *requests[MAX_OWN_PODS];
	size_t n_pods = 0;

	ARRAY_FOR_EACH (struct node_job, job, jobs, n) {
		if (!job->kept->is_ready) {
			job->pod.failure = xstrdup("the node is not Ready");
			continue;
		}
		requests[n_pods] = job->request;
		pods[n_pods++] = &job->pod;
	}
	if (n_pods > 0) {
		if (p->n_done > 0)
			relay_progress("%zu of the cluster's %zu nodes are done", p->n_done,
				p->nodes.n);
		relay_progress(
			"planning on %zu node%s, with a pod on each", n_pods, plural(n_pods));
		own_pods_start(pods, n_pods);
		own_pods_ask(pods, requests, n_pods);
		own_pods_delete();
	}
	ARRAY_FOR_EACH (struct node_job, job, jobs, n) {
		add_job(p, job);
		job_fini(job);
	}
}

/* Returns whether the planned configuration selects any node. */
static bool plan_nodes(struct cluster_plan *p)
{
	struct node_job jobs[MAX_OWN_PODS];
	bool selects_node = false;
	size_t n = 0;

	for (size_t i = 0; i < p->nodes.n; i++) {
		const json_t *node;

		if (!job_init(p, &p->nodes.v[i], &jobs[n]))
			continue;
		node = jobs[n].node;
		selects_node |= jobs[n].is_selected;
		if (!node_fits_image(node, p->values)) {
			const json_t *info = json_at(node, "status", "nodeInfo");
			cleanup_free char *reason = xasprintf(
				"netclaim would not run there, because its image is not for %.20s/%.20s; see the value image.architectures",
				text_at(info, "operatingSystem"),
				text_at(info, "architecture"));

			plan_findings_add(&p->report->requirements, CHECK_NOT_MADE, reason,
				object_name(node));
			job_fini(&jobs[n]);
		} else if (++n == MAX_OWN_PODS) {
			run_jobs(p, jobs, n);
			p->n_done = i + 1;
			n = 0;
		}
	}
	run_jobs(p, jobs, n);
	return selects_node;
}

/* With --node, other nodes may have what this one is not selected for. Without it, plan_subject_result() judges the networks. */
static void judge_unselected(struct cluster_plan *p, bool selects_node)
{
	static const char other_nodes[] = "it does not select this node: plan without --node";

	if (!selects_node && json_array_size(json_object_get(p->after.spec, "pools")) > 0)
		plan_findings_add(&p->report->findings,
			p->only_node ? CHECK_NOT_MADE : CHECK_BAD,
			p->only_node
				? other_nodes
				: "it selects no node: compare its nodeSelector, or the name of a NodeConfig, with 'kubectl get nodes --show-labels'",
			NULL);
	LIST_FOR_EACH (struct plan_subject, subject, &p->report->subjects)
		if (p->only_node && subject->stays && subject->n_selected == 0)
			plan_findings_add(
				&subject->findings, CHECK_NOT_MADE, other_nodes, NULL);
}

/* --- the two configurations --------------------------------------------------------------- */

static const json_t *find_object(const json_t *objects, const char *name)
{
	JSON_FOR_EACH (object, objects)
		if (str_equal(object_name(object), name))
			return object;
	return NULL;
}

[[nodiscard]] static int choose_sides(
	struct cluster_plan *p, bool is_of_one_node, struct err *err)
{
	const json_t *object = p->planned->object;
	const json_t *present = find_object(
		p->lists[is_of_one_node ? LIST_NODE_CONFIG : LIST_CLUSTER_CONFIGS].items,
		p->values ? CONFIG_OF_CHART : object_name(object));
	json_auto_t *of_values =
		json_pack("{sO*}", "matchLabels", json_object_get(p->values, "nodeSelector"));
	const json_t *spec = is_of_one_node ? json_object_get(present, "spec")
					    : json_at(present, "spec", "spec");

	planned_objects_init(&p->objects, p->lists[LIST_NETWORKS].items, p->planned->networks);
	if (!object)
		return 0;
	p->present = present;
	p->fallback = status_open_fallback(json_object_get(present, "status"));
	p->before.spec = p->fallback ? p->fallback : spec;
	p->after.spec = json_object_get(p->planned->of_node, "spec");
	if (is_of_one_node) {
		p->before.only_node = p->after.only_node = object_name(object);
		return 0;
	}
	(void)selector_init(&p->before.selector, json_at(present, "spec", "nodeSelector"), err);
	if (selector_init(&p->after.selector,
		    p->values ? of_values : json_at(object, "spec", "nodeSelector"), err) < 0)
		return err_wrap(err, "nodeSelector");
	return 0;
}

/* values may be NULL. */
static bool runs_operator(const json_t *values)
{
	return json_array_size(json_object_get(values, "networks")) > 0 ||
	       json_array_size(json_at(values, "nodeConfig", "pools")) > 0 ||
	       json_is_true(json_at(values, "operator", "enabled"));
}

static void note_if_replaced(void *replaced, const json_t *config)
{
	json_auto_t *fallback = status_open_fallback(json_object_get(config, "status"));
	cleanup_free char *spec =
		json_dumps(fallback ? fallback : json_object_get(config, "spec"), JSON_COMPACT);

	if (spec && !is_written_by_operator(config))
		(void)json_object_set_new(replaced, object_name(config), json_string(spec));
}

static void keep_addresses(struct range_plan *ranges, const json_t *node)
{
	struct ip_span span;

	JSON_FOR_EACH (address, json_at(node, "status", "addresses"))
		if (ip_parse(text_at(address, "address"), &span.first))
			ip_set_append(&ranges->hosts, (struct ip_span){span.first, span.first});
	JSON_FOR_EACH (subnet, json_at(node, "spec", "podCIDRs"))
		if (json_is_string(subnet) &&
			ip_span_of_subnet(json_string_value(subnet), &span))
			ip_set_append(&ranges->pod_cidrs, span);
}

static void keep_node(void *ctx, const json_t *node)
{
	struct kept_node kept = {.is_ready = object_is_ready(node)};
	struct cluster_plan *p = ctx;

	if (p->only_node && !str_equal(object_name(node), p->only_node))
		return;
	keep_addresses(&p->ranges, node);
	kept.object = packed_take(json_pack("{s{ss} s{sO*}}", "metadata", "name",
		object_name(node), "status", "nodeInfo", json_at(node, "status", "nodeInfo")));
	labels_init(&kept.labels, json_at(node, "metadata", "labels"));
	LIST_ADD(&p->nodes, kept);
}

/* Any tenant can create a ConfigMap with the name of Cilium's, so the one in kube-system is preferred. */
static void keep_cilium_config(void *ctx, const json_t *map)
{
	struct cluster_plan *p = ctx;

	if (p->cilium && !str_equal(text_at(json_object_get(map, "metadata"), "namespace"),
				 "kube-system"))
		return;
	json_decref(p->cilium);
	p->cilium = json_shared(map);
}

/* An entry of each network that the planned nodes have now. The caller owns the result. */
static json_t *list_present_networks(const struct cluster_plan *p)
{
	json_t *all = json_array();

	(void)json_array_extend(all, json_object_get(p->before.spec, "networks"));
	(void)json_array_extend(all, p->objects.old);
	JSON_FOR_EACH_MEMBER (node, text, p->replaced) {
		json_auto_t *spec = !p->only_node || str_equal(node, p->only_node)
					    ? open_replaced(p, node)
					    : NULL;

		JSON_FOR_EACH (entry, json_object_get(spec, "networks"))
			if (!json_find_by(all, "name", text_at(entry, "name")))
				(void)json_array_append_new(all, json_shared(entry));
	}
	return all;
}

JSON_MASK(planned_manager_mask, {"manager", NULL});
JSON_MASK(planned_metadata_mask, {"name", NULL}, {"labels", NULL});
JSON_MASK(config_metadata_mask, {"name", NULL}, {"creationTimestamp", NULL},
	{"managedFields", &planned_manager_mask});
JSON_MASK(planned_status_mask, {"conditions", NULL}, {"nodeInfo", NULL}, {"addresses", NULL});
JSON_MASK(planned_spec_mask, {"podCIDRs", NULL});
JSON_MASK(planned_node_mask, {"metadata", &planned_metadata_mask}, {"spec", &planned_spec_mask},
	{"status", &planned_status_mask});
JSON_MASK(config_condition_mask, {"type", NULL}, {"status", NULL}, {"message", NULL},
	{STATUS_LAST_GOOD, NULL});
JSON_MASK(config_status_mask, {"conditions", &config_condition_mask}, {STATUS_LAST_GOOD, NULL});
JSON_MASK(planned_config_mask, {"metadata", &config_metadata_mask}, {"spec", NULL},
	{"status", &config_status_mask});
JSON_MASK(cilium_data_mask, {"vlan-bpf-bypass", NULL}, {"enable-host-firewall", NULL},
	{"enable-ipv6", NULL});
JSON_MASK(cilium_metadata_mask, {"namespace", NULL});
JSON_MASK(cilium_mask, {"metadata", &cilium_metadata_mask}, {"data", &cilium_data_mask});

/* Before the installation the cluster lacks the CRDs. */
[[nodiscard]] static int read_cluster(struct cluster_plan *p, struct err *err)
{
	relay_read_lists(p->lists, N_LISTS);
	for (int i = LIST_NODES; i <= LIST_NODE_CONFIG; i++)
		if (p->lists[i].err.kind != ERR_NONE && p->lists[i].err.kind != ERR_NOT_FOUND) {
			*err = p->lists[i].err;
			return -1;
		}
	if (p->only_node && p->nodes.n == 0)
		return err_set(
			err, ERR_NOT_FOUND, "the cluster has no node %.100s", p->only_node);
	return 0;
}

/* The path of a list, or of its item with this name. A name that would break the query selects all items. The caller frees the result. */
static char *path_of_named(const char *list, const char *name)
{
	struct err invalid;

	return name && check_dns_subdomain(name, &invalid) == 0
		       ? xasprintf("%s?fieldSelector=metadata.name=%s", list, name)
		       : xstrdup(list);
}

static void read_users_of_definitions(struct cluster_plan *p, const json_t *present)
{
	const json_t *of_chart = json_object_get(p->values, "multusAnnotation");
	struct lost_definitions *lost = &p->definitions;
	struct relay_list pods = {.path = "/api/v1/pods?fieldSelector=status.phase=Running",
		.mask = lost_definitions_pod_mask,
		.each = lost_definitions_add_pod,
		.ctx = lost};

	lost->before = present;
	if (!p->values || json_is_true(json_object_get(of_chart, "enabled")))
		lost->after = json_object_get(p->after.spec, "networks");
	lost->is_beside_multus = json_is_true(json_object_get(of_chart, "besideMultus"));
	if (!lost_definitions_exist(lost))
		return;
	relay_read_lists(&pods, 1);
	lost->is_unread = pods.err.kind != ERR_NONE;
	relay_lists_fini(&pods, 1);
}

/* Whether pods on any node may need other addresses. */
static bool takes_addresses_away(const struct cluster_plan *p)
{
	json_auto_t *old = spec_with_objects(p->before.spec, p->objects.old),
		    *new = spec_with_objects(p->after.spec, p->objects.new);
	cleanup_ip_set struct ip_set before = address_ranges_of_spec(old),
				     after = address_ranges_of_spec(new);

	ip_set_remove(&before, &after);
	return before.n > 0;
}

/* The cause may be one that only packets show, and the planned configuration may still have it. */
static void note_if_stalled(const struct cluster_plan *p)
{
	const char *why = status_why_stalled(json_object_get(p->present, "status"));
	cleanup_free char *reason =
		why ? xasprintf(
			      "whether this change solves the problem of the present configuration: %s",
			      why)
		    : NULL;

	if (p->fallback)
		plan_findings_add(&p->report->findings, CHECK_GOOD,
			"the present configuration has a problem, so this plan shows the changes from the last good one",
			NULL);
	if (reason)
		plan_findings_add(&p->report->findings, CHECK_NOT_MADE, reason, NULL);
}

/* The nodes plan all their networks. Those that the file does not have are shown only if it harms them. */
static void drop_other_networks(struct cluster_plan *p, const json_t *planned)
{
	for (size_t i = p->report->subjects.n; i-- > 0;) {
		const struct plan_subject *s = &p->report->subjects.v[i];

		if ((!p->planned->object || json_find_by(p->objects.after, "name", s->name)) &&
			s->stays && !json_find_by(planned, "name", s->name) &&
			s->losing.n + s->stopping.n + s->new_defaults.n == 0)
			plan_report_drop_subject(p->report, i);
	}
}

static void plan_cluster(struct cluster_plan *p, const json_t *version)
{
	json_auto_t *present = list_present_networks(p),
		    *planned = spec_with_objects(p->after.spec, p->objects.new);

	plan_report_init(p->report, present, json_object_get(planned, "networks"));
	planned_objects_check_names(
		&p->objects, p->lists[LIST_CLUSTER_CONFIGS].items, p->after.spec, p->report);
	note_if_stalled(p);
	require_of_server(&p->report->requirements, version, p->values);
	read_users_of_definitions(p, present);
	judge_unselected(p, plan_nodes(p));
	range_plan_judge(&p->ranges, p->report);
	if (p->only_node && p->ranges.is_divided && takes_addresses_away(p))
		plan_findings_add(&p->report->findings, CHECK_NOT_MADE,
			"the ranges lose addresses, and the pods of the other nodes were not counted: plan without --node",
			NULL);
	drop_other_networks(p, json_object_get(planned, "networks"));
	lost_definitions_fini(&p->definitions);
}

int cluster_plan_make(const struct planned_config *planned, const char *only_node,
	struct plan_report *ret, struct err *err)
{
	const bool is_of_one_node = str_equal(text_at(planned->object, "kind"), CONFIG_KIND);
	cleanup_free char *node_config = path_of_named(
		PATH_NODE_CONFIGS, is_of_one_node ? object_name(planned->object) : only_node);
	cleanup_free char *nodes = path_of_named(PATH_NODES, only_node);
	json_auto_t *replaced = json_object();
	struct cluster_plan p = {
		.planned = planned,
		.report = ret,
		.ranges.is_divided = !is_of_one_node,
		.replaced = replaced,
		.only_node = only_node,
		.values = *text_at(planned->object, "kind") ? NULL : planned->object,
		.lists =
			{
				[LIST_NODES] = {.path = nodes,
					.mask = &planned_node_mask,
					.each = keep_node,
					.ctx = &p},
				[LIST_CLUSTER_CONFIGS] =
					{.path = is_of_one_node ? NULL : PATH_CLUSTER_CONFIGS,
						.mask = &planned_config_mask},
				[LIST_NETWORKS] = {.path = is_of_one_node ? nullptr
									  : PATH_NETWORKS,
					.mask = &planned_config_mask},
				[LIST_NODE_CONFIG] = {.path = is_of_one_node ? node_config
									     : NULL,
					.mask = &planned_config_mask},
				[LIST_CILIUM] =
					{.path = "/api/v1/configmaps?fieldSelector=metadata.name=cilium-config",
						.mask = &cilium_mask,
						.each = keep_cilium_config,
						.ctx = &p},
			},
	};
	json_auto_t *version = NULL;
	int rc = -1;

	if (runs_operator(p.values) || planned->networks)
		p.lists[LIST_NODE_CONFIG] = (struct relay_list){.path = node_config,
			.mask = &planned_config_mask,
			.each = note_if_replaced,
			.ctx = replaced};
	relay_send("get /version");
	version = relay_receive_json(NULL, err);
	if (version && read_cluster(&p, err) == 0 &&
		choose_sides(&p, is_of_one_node, err) == 0) {
		plan_cluster(&p, version);
		rc = 0;
	}
	if (p.failure && p.n_answers == 0)
		rc = err_set(
			err, ERR_UNAVAILABLE, "no node could make the plan; %s", p.failure);
	planned_objects_fini(&p.objects);
	range_plan_fini(&p.ranges);
	LIST_FOR_EACH (struct kept_node, node, &p.nodes) {
		free(node->object);
		labels_fini(&node->labels);
	}
	free(p.nodes.v);
	json_decref(p.cilium);
	json_decref(p.fallback);
	free(p.failure);
	selector_fini(&p.before.selector);
	selector_fini(&p.after.selector);
	relay_lists_fini(p.lists, N_LISTS);
	return rc;
}
