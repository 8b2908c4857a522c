/* SPDX-License-Identifier: Apache-2.0 */
/* An entry is judged by planning its claim as a node does. The other checks repeat those of k8s/templates/multus.yaml. */
#include "statctl/convert/workloads.h"

#include "common/record/json_member.h"
#include "statctl/convert/verify.h"
#include "statd/example/example_claim.h"
#include "statd/plan/claim_annotation.h"
#include "statd/plan/claim_fit.h"

#define MAX_ENTRIES 32

static const struct workload_kind {
	const char *name;
	const char *path; /* of the pod in the object */
} kinds[] = {
	{"Pod", ""},
	{"Deployment", "spec.template."},
	{"StatefulSet", "spec.template."},
	{"DaemonSet", "spec.template."},
	{"ReplicaSet", "spec.template."},
	{"ReplicationController", "spec.template."},
	{"Job", "spec.template."},
	{"CronJob", "spec.jobTemplate.spec.template."},
};

static const struct workload_kind *find_kind(const char *name)
{
	ARRAY_FOR_EACH (const struct workload_kind, kind, kinds, ARRAY_SIZE(kinds))
		if (str_equal(kind->name, name))
			return kind;
	return NULL;
}

bool is_workload_kind(const char *kind)
{
	return find_kind(kind) != NULL;
}

/* --- reading ------------------------------------------------------------------------------ */

static const json_t *pod_in(const struct workload_kind *kind, const json_t *object)
{
	if (str_equal(kind->name, "CronJob"))
		object = json_at(object, "spec", "jobTemplate");
	return *kind->path ? json_at(object, "spec", "template") : object;
}

static const char *annotation_of(const json_t *pod, const char *key)
{
	return text_at(json_at(pod, "metadata", "annotations"), key);
}

static bool has_entries(const json_t *pod)
{
	const char *text = annotation_of(pod, MULTUS_NETWORKS);

	return text[strspn(text, " \t\r\n")] != '\0';
}

static bool needs_multus(const json_t *pod)
{
	const char *phase = text_at(json_object_get(pod, "status"), "phase");

	return (has_entries(pod) || *annotation_of(pod, MULTUS_DEFAULT)) &&
	       !json_is_true(json_at(pod, "spec", "hostNetwork")) &&
	       !str_equal(phase, "Succeeded") && !str_equal(phase, "Failed");
}

/* A Deployment's ReplicaSet has its name and the hash that its pods have as a label. The caller frees the result. */
static char *owner_key(const json_t *metadata, const char *namespace)
{
	const char *hash = text_at(json_object_get(metadata, "labels"), "pod-template-hash");

	JSON_FOR_EACH (owner, json_object_get(metadata, "ownerReferences")) {
		const char *kind = text_at(owner, "kind"), *name = text_at(owner, "name");

		if (!json_is_true(json_object_get(owner, "controller")))
			continue;
		if (str_equal(kind, "ReplicaSet") && *hash && strlen(name) > strlen(hash) &&
			str_has_suffix(name, hash))
			return xasprintf("Deployment %s/%.*s", namespace,
				(int)(strlen(name) - strlen(hash) - 1), name);
		return xasprintf("%s %s/%s", kind, namespace, name);
	}
	return NULL;
}

/* Returns whether it is the first pod of its controller with this annotation. */
static bool is_first_pod(struct workloads *all, const char *owner, const json_t *pod)
{
	cleanup_free char *key =
		xasprintf("%s\n%s", owner, annotation_of(pod, MULTUS_NETWORKS));

	return !json_object_get(all->seen, key) &&
	       json_object_set_new(all->seen, key, json_true()) == 0;
}

void workloads_read(struct workloads *all, const char *file, unsigned line, const char *kind,
	const json_t *object, const char *namespace)
{
	const json_t *metadata = json_object_get(object, "metadata");
	struct workload w = {.kind = find_kind(kind)};
	const json_t *pod = w.kind ? pod_in(w.kind, object) : NULL;
	cleanup_free char *owner = NULL;

	if (*text_at(metadata, "namespace"))
		namespace = text_at(metadata, "namespace");
	if (!needs_multus(pod))
		return;
	if (!all->seen)
		all->seen = json_object();
	owner = owner_key(metadata, namespace);
	if (owner && !is_first_pod(all, owner, pod))
		return;
	conversion_init(&w.conversion, file, line);
	free(w.conversion.object);
	w.conversion.object =
		xasprintf("%s %.63s/%.253s", kind, namespace, text_at(metadata, "name"));
	(void)json_object_set_new(all->seen, w.conversion.object, json_true());
	w.namespace = xstrdup(namespace);
	w.owner = take_ptr(owner);
	w.pod = json_pack("{s{so*} so*}", "metadata", "annotations",
		json_deep_copy(json_at(pod, "metadata", "annotations")), "spec",
		json_deep_copy(json_object_get(pod, "spec")));
	w.overlaps =
		str_equal(kind, "Deployment") &&
		!str_equal(text_at(json_at(object, "spec", "strategy"), "type"), "Recreate");
	all->v = array_grown(all->v, all->n, &all->max, sizeof(*all->v));
	all->v[all->n++] = w;
}

bool workload_is_repeated(const struct workloads *all, const struct workload *w)
{
	return w->owner && json_object_get(all->seen, w->owner);
}

void workloads_fini(struct workloads *all)
{
	LIST_FOR_EACH (struct workload, w, all) {
		conversion_fini(&w->conversion);
		json_decref(w->pod);
		free(w->namespace);
		free(w->owner);
	}
	free(all->v);
	json_decref(all->seen);
}

/* --- an entry ----------------------------------------------------------------------------- */

static const json_t *find_network(const json_t *networks, const char *definition)
{
	JSON_FOR_EACH (network, networks)
		if (json_has_text(json_object_get(network, "definitions"), definition))
			return network;
	return NULL;
}

/* The limits of a converted network only list namespaces. */
static bool allows_namespace(const json_t *network, const char *namespace)
{
	const json_t *limits = json_object_get(network, "limits");

	JSON_FOR_EACH (limit, limits)
		if (json_has_text(json_object_get(limit, "namespaces"), namespace))
			return true;
	return !limits;
}

/* The annotation of an example that has only this entry. The caller frees it. */
static char *format_entry(const struct selection *entry, const char *if_name)
{
	json_auto_t *list = json_pack("[{ss ss so ss* so*}]", "name", EXAMPLE_DEFINITION,
		"interface", if_name, "ips", json_of_strings(&entry->ips), "mac", entry->mac,
		"default-route",
		entry->has_default_route ? json_of_strings(&entry->gateways) : NULL);

	return allocated(json_dumps(list, JSON_COMPACT));
}

/* A network that a node would refuse has its own remark, so its entries pass. */
[[nodiscard]] static int plan_entry(
	const json_t *network, const char *annotation, struct alloc_row *ret, struct err *err)
{
	struct examples examples = {};
	struct node_config config;
	const struct pool *pool;
	int rc = 0;

	if (verify_decode(network, &config, err) < 0)
		return 0;
	pool = pool_find(&config.spec.pools, text_at(network, "name"));
	examples_list(&config, &examples);
	LIST_FOR_EACH (const struct example, each, &examples) {
		if (!pool || !pool_match_example(pool, each->manager, &each->device))
			continue;
		rc = example_claim_plan(&(struct example_claim){.spec = &config.spec,
						.pool = pool,
						.manager = each->manager,
						.device = &each->device,
						.annotation = annotation},
			ret, err);
		break;
	}
	examples_fini(&examples);
	config_fini(&config);
	return rc;
}

static void note_differences(const struct workload *w, const struct section *s,
	const struct selection *entry, const json_t *network, const struct alloc_row *row)
{
	if (w->overlaps && (entry->mac || entry->ips.n > 0))
		section_remark(s, MULTUS_NETWORKS, entry->mac ? REMARK_INCOMPLETE : REMARK_NOTE,
			"%.253s: during an update the old pod still has the fixed address%s: give the Deployment the strategy Recreate",
			entry->name,
			entry->mac ? ", so the new pod cannot start on the same node" : "");
	if (entry->ips.n > 0 &&
		(json_object_get(network, "subnet") || json_object_get(network, "ranges")))
		section_remark(s, MULTUS_NETWORKS, REMARK_NOTE,
			"%.253s: the pod gets only the addresses in \"ips\", whereas whereabouts adds one of its range",
			entry->name);
	if (row->config && !config_has_addresses(row->config) &&
		str_equal(text_at(network, "type"), "macvlan"))
		section_remark(s, MULTUS_NETWORKS, REMARK_NOTE,
			"%.253s: the interface gets no address: add \"ips\" to the entry, unless the pod sets one itself",
			entry->name);
}

struct planned {
	const json_t *network; /* NULL: the entry has none */
	char *if_name;
	struct alloc_row row;
};

[[nodiscard]] static int check_earlier(const struct planned *all, size_t at, struct err *err)
{
	for (size_t i = 0; i < at; i++) {
		if (str_equal(all[i].if_name, all[at].if_name))
			return err_set(err, ERR_INVALID, "two interfaces have the name \"%s\"",
				all[i].if_name);
		if (all[i].row.config && all[at].row.config &&
			all[i].network != all[at].network &&
			config_interface(all[at].row.config)->addresses.n > 0 &&
			!config_interface(all[at].row.config)->address_pool &&
			parameters_check_pair(
				all[at].row.config, all[i].row.config, all[i].if_name, err) < 0)
			return -1;
	}
	return 0;
}

static void judge_entry(struct workload *w, const struct section *s,
	const struct selections *entries, size_t at, const json_t *networks,
	struct planned *all)
{
	const struct selection *entry = &entries->v[at];
	cleanup_free char *name = xasprintf("%s/%s", entry->namespace, entry->name),
			  *alone = NULL;
	cleanup_strlist struct strlist warnings = {};
	struct planned *p = &all[at];
	struct err err;

	p->if_name = selection_if_name(entries, at);
	p->network = find_network(networks, name);
	if (!p->network && !strchr(entry->name, '/'))
		p->network = find_network(networks, entry->name);
	alone = format_entry(entry, p->if_name);
	if (!p->network)
		section_remark(s, MULTUS_NETWORKS, REMARK_INCOMPLETE,
			"the definition %.320s is not in the input or has an error, so the pod stays with Multus, and would not start without it",
			name);
	else if (!allows_namespace(p->network, w->namespace))
		section_remark(s, MULTUS_NETWORKS, REMARK_INCOMPLETE,
			"the pod would not start, because --namespace-isolation closes %.320s to its namespace: add %.63s to the network's limits",
			name, w->namespace);
	else if (annotation_check_keys(entries, entry, &warnings, &err) < 0)
		section_remark(s, MULTUS_NETWORKS, REMARK_INCOMPLETE,
			"the pod would not start: %s", err.message);
	else if (plan_entry(p->network, alone, &p->row, &err) < 0 ||
		 check_earlier(all, at, &err) < 0)
		section_remark(s, MULTUS_NETWORKS, REMARK_INCOMPLETE,
			"the pod would not start: network %zu (%.320s): %s", at + 1, name,
			err.message);
	else
		note_differences(w, s, entry, p->network, &p->row);
}

/* --- the pod ------------------------------------------------------------------------------ */

static int64_t amount_of(const json_t *container, const char *resource)
{
	const json_t *amount =
		json_object_get(json_at(container, "resources", "limits"), resource);

	return json_is_string(amount) ? strtol(json_string_value(amount), NULL, 10)
				      : json_integer_value(amount);
}

static void judge_requests(const struct workload *w, const struct section *spec,
	const struct planned *all, size_t n)
{
	cleanup_strlist struct strlist resources = {};

	ARRAY_FOR_EACH (const struct planned, p, all, n)
		if (*text_at(p->network, "replacesResource"))
			strlist_add_once(&resources, text_at(p->network, "replacesResource"));
	for (size_t i = 0; i < resources.n; i++) {
		int64_t n_left = 0, n_containers = 0;

		ARRAY_FOR_EACH (const struct planned, p, all, n)
			n_left += str_equal(
				text_at(p->network, "replacesResource"), resources.v[i]);
		JSON_FOR_EACH (container, json_at(w->pod, "spec", "containers")) {
			n_left -= MIN(
				MAX(amount_of(container, resources.v[i]), 0), MAX_ENTRIES + 1);
			n_containers += amount_of(container, resources.v[i]) > 0;
		}
		if (n_left < 0)
			section_remark(spec, "containers", REMARK_INCOMPLETE,
				"the pod would stay Pending, because it requests more of %s than its annotation has entries for: add an entry for each device",
				resources.v[i]);
		else if (n_containers > 1)
			section_remark(spec, "containers", REMARK_NOTE,
				"several containers request %s, and only the first gets the device files and variables: use claims if the others need them",
				resources.v[i]);
	}
}

static void judge_placement(const struct workload *w, const struct section *spec)
{
	const char *scheduler = text_at(json_object_get(w->pod, "spec"), "schedulerName");

	if (*annotation_of(w->pod, "kubernetes.io/config.mirror"))
		section_remark(spec, NULL, REMARK_INCOMPLETE,
			"a static pod can have no claim, so it would not start without Multus: make it a DaemonSet");
	else if (*scheduler && !str_equal(scheduler, "default-scheduler"))
		section_remark(spec, "schedulerName", REMARK_INCOMPLETE,
			"the pod would not start unless %.253s supports the extended resources of DRA: to leave such pods to Multus, set multusAnnotation.schedulers",
			scheduler);
	else if (*w->kind->path && *text_at(json_object_get(w->pod, "spec"), "nodeName"))
		section_remark(spec, "nodeName", REMARK_NOTE,
			"becomes an affinity to that node, so the pod waits for the scheduler");
}

void workload_judge(struct workload *w, const json_t *networks)
{
	cleanup_free char *of_annotations = xasprintf("%smetadata.annotations", w->kind->path),
			  *of_spec = xasprintf("%sspec", w->kind->path);
	const struct section annotations = section_open(&w->conversion, NULL, of_annotations),
			     spec = section_open(&w->conversion, NULL, of_spec);
	struct planned all[MAX_ENTRIES] = {};
	struct selections entries = {};
	struct err err;

	if (*annotation_of(w->pod, MULTUS_DEFAULT))
		section_remark(&annotations, MULTUS_DEFAULT, REMARK_INCOMPLETE,
			"only Multus serves this annotation; without it, eth0 of the pod would be in the cluster's network");
	if (!has_entries(w->pod))
		return;
	if (annotation_parse(
		    annotation_of(w->pod, MULTUS_NETWORKS), w->namespace, &entries, &err) < 0 ||
		(entries.n > MAX_ENTRIES &&
			err_set(&err, ERR_INVALID, "has more than %d networks", MAX_ENTRIES) <
				0)) {
		section_remark(&annotations, MULTUS_NETWORKS, REMARK_INCOMPLETE,
			"the pod would not start: %s", err.message);
	} else if (entries.n > 0) {
		for (size_t i = 0; i < entries.n; i++)
			judge_entry(w, &annotations, &entries, i, networks, all);
		judge_requests(w, &spec, all, entries.n);
		judge_placement(w, &spec);
	}
	ARRAY_FOR_EACH (struct planned, p, all, MAX_ENTRIES) {
		free(p->if_name);
		rec_fini(&rec_alloc_row, &p->row);
	}
	selections_fini(&entries);
}
