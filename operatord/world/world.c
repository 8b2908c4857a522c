/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A list marks what it reports as seen, and at its end the rest does not exist any more:
 *
 *	begin ─▶ event … event ─▶ synced ─▶ event …
 *	nothing seen   seen          the others are removed
 */
#include "operatord/world/world.h"

#include <string.h>
#include <time.h>

#include "common/record/json_member.h"
#include "operatord/world/cells.h"
#include "operatord/world/configs.h"

#define OUT_OF_SERVICE "node.kubernetes.io/out-of-service"
/* Addresses of a Node that count. A node writes its own status, and a compromised one could name a whole range. */
#define MAX_NODE_ADDRESSES 64
#define MAX_BOOT_ID        64 /* bytes */

/* --- JSON --------------------------------------------------------------------------------- */

static const json_t *metadata_of(const json_t *object)
{
	return json_object_get(object, "metadata");
}

JSON_MASK(manager_mask, {"manager", NULL}, {"time", NULL});
JSON_MASK(annotations_mask, {ANNOTATION_SHORTAGES, NULL}, {ANNOTATION_SILENT, NULL}, {ANNOTATION_SERVICES, NULL}, {ANNOTATION_NODES, NULL}, {ANNOTATION_LACKED, NULL},
	{ANNOTATION_LACKED_CODES, NULL}, {ANNOTATION_RANGES, NULL}, {ANNOTATION_BOOT, NULL}, {ANNOTATION_ADOPTED, NULL},
	{ANNOTATION_SOURCE, NULL}, {ANNOTATION_CHANGED, NULL}, {LEDGER_RELEASE, NULL});
JSON_MASK(metadata_mask, {"name", NULL}, {"uid", NULL}, {"resourceVersion", NULL}, {"generation", NULL},
	{"creationTimestamp", NULL}, {"managedFields", &manager_mask}, {"annotations", &annotations_mask});
JSON_MASK(config_mask, {"metadata", &metadata_mask}, {"spec", NULL}, {"status", NULL});
JSON_MASK(managed_conditions_mask, {"f:conditions", NULL});
JSON_MASK(managed_status_mask, {"f:status", &managed_conditions_mask});
JSON_MASK(managed_fields_mask, {"fieldsV1", &managed_status_mask});
JSON_MASK(cluster_metadata_mask, {"name", NULL}, {"uid", NULL}, {"resourceVersion", NULL}, {"generation", NULL},
	{"creationTimestamp", NULL}, {"managedFields", &managed_fields_mask}, {"annotations", NULL},
	{"deletionTimestamp", NULL}, {"finalizers", NULL});
JSON_MASK(cluster_config_mask, {"metadata", &cluster_metadata_mask}, {"spec", NULL}, {"status", NULL});
JSON_MASK(node_metadata_mask, {"name", NULL}, {"resourceVersion", NULL}, {"labels", NULL});
JSON_MASK(condition_mask, {"type", NULL}, {"status", NULL});
JSON_MASK(address_mask, {"type", NULL}, {"address", NULL});
JSON_MASK(boot_mask, {"bootID", NULL});
JSON_MASK(node_status_mask, {"conditions", &condition_mask}, {"addresses", &address_mask}, {"nodeInfo", &boot_mask});
JSON_MASK(taints_mask, {"taints", NULL}, {"unschedulable", NULL});
JSON_MASK(node_mask, {"metadata", &node_metadata_mask}, {"spec", &taints_mask}, {"status", &node_status_mask});
JSON_MASK(ledger_mask, {"metadata", &metadata_mask}, {"data", NULL});

const struct json_mask *world_mask(enum source source)
{
	if (source == SOURCE_LEDGER)
		return &ledger_mask;
	if (source == SOURCE_SERVICES)
		return services_mask;
	if (source == SOURCE_PODS)
		return &multus_pods_mask;
	if (source == SOURCE_API_SERVER)
		return cluster_hosts_mask;
	if (source == SOURCE_CLASSES)
		return classes_mask;
	if (source == SOURCE_CONFIGS || source == SOURCE_NETWORKS)
		return &cluster_config_mask;
	return source == SOURCE_NODES || source == SOURCE_CILIUM_NODES ? &node_mask : &config_mask;
}

/* --- nodes -------------------------------------------------------------------------------- */

static void read_node_addresses(struct world *w, struct row *row, const json_t *status)
{
	const json_t *list = json_object_get(status, "addresses");
	cleanup_ip_set struct ip_set before = row->node_addresses;

	row->node_addresses = (struct ip_set){};
	for (size_t i = 0; i < json_array_size(list) && row->node_addresses.n < MAX_NODE_ADDRESSES; i++) {
		const json_t *entry = json_array_get(list, i);
		const char *type = text_at(entry, "type");
		struct ip ip;

		if ((str_equal(type, "InternalIP") || str_equal(type, "ExternalIP")) &&
			ip_parse(text_at(entry, "address"), &ip))
			ip_set_append(&row->node_addresses, (struct ip_span){ip, ip});
	}
	ip_set_sort(&row->node_addresses);
	w->divided.is_current &= ip_set_equal(&before, &row->node_addresses);
}

/* The Cluster Autoscaler and Karpenter taint a node instead of cordoning it. */
static bool is_leaving(const json_t *spec)
{
	const json_t *taints = json_object_get(spec, "taints");

	return json_is_true(json_object_get(spec, "unschedulable")) ||
	       json_find_by(taints, "key", "ToBeDeletedByClusterAutoscaler") || json_find_by(taints, "key", "karpenter.sh/disrupted");
}

/* Reads a Node of Kubernetes. A node that has not reported yet is not down. */
static void node_status_event(struct world *w, struct row *row, const json_t *object)
{
	const json_t *ready = find_condition(json_object_get(object, "status"), "Ready");
	const bool is_down = ready && strcmp(text_at(ready, "status"), "True") != 0;
	const char *boot_id = text_at(json_at(object, "status", "nodeInfo"), "bootID");

	/* it has its whole deadline for what it has missed */
	if ((row->is_down && !is_down) || (row->boot_id && !str_equal(row->boot_id, boot_id)))
		row->since_ms = now_ms();
	str_replace(&row->boot_id, *boot_id && strlen(boot_id) <= MAX_BOOT_ID ? boot_id : NULL);
	row->is_leaving = is_leaving(json_object_get(object, "spec"));
	row->is_down = is_down;
	row->is_stopping = str_equal(text_at(ready, "status"), "False");
	row->is_out_of_service =
		is_down && json_find_by(json_object_get(json_object_get(object, "spec"), "taints"), "key", OUT_OF_SERVICE);
	read_node_addresses(w, row, json_object_get(object, "status"));
}

/* Reads the labels of a Node or a CiliumNode, which is NULL if it was deleted. Those of the Node have precedence, because a
 * CiliumNode may be left over from a Cilium that no longer runs. */
static void read_labels(struct world *w, struct row *row, enum source source, const json_t *object)
{
	struct labels labels, *of_source = source == SOURCE_NODES ? &row->node_labels : &row->cilium_labels;

	labels_init(&labels, json_object_get(metadata_of(object), "labels"));
	if (w->has_cilium) {
		labels_fini(of_source);
		*of_source = labels;
		labels_merge(&row->node_labels, &row->cilium_labels, &labels);
	}
	w->replan |= !labels_equal(&labels, &row->labels);
	labels_fini(&row->labels);
	row->labels = labels;
}

static void node_event(struct world *w, struct row *row, const json_t *object)
{
	w->replan |= !row->is_node;
	row->is_node = true;
	node_status_event(w, row, object);
	read_labels(w, row, SOURCE_NODES, object);
}

static void node_deleted(struct world *w, struct row *row)
{
	w->replan |= row->is_node;
	row->is_node = row->is_down = row->is_stopping = row->is_leaving = false;
	read_node_addresses(w, row, NULL);
	read_labels(w, row, SOURCE_NODES, NULL);
}

/* --- NodeConfigs -------------------------------------------------------------------------- */

/* When the object was last written, on our clock. So a new operator does not wait for all nodes
 * again that never report. */
static uint64_t written_ms(const json_t *object)
{
	const int64_t wall = wall_ms(), now = (int64_t)now_ms();
	const char *last = "";
	struct tm parts = {};

	JSON_FOR_EACH (entry, json_object_get(metadata_of(object), "managedFields"))
		if (strcmp(text_at(entry, "time"), last) > 0) /* all in UTC, in the same form */
			last = text_at(entry, "time");
	if (!strptime(last, "%Y-%m-%dT%H:%M:%SZ", &parts))
		return (uint64_t)now;
	return (uint64_t)(now - MAX(0, MIN(now, wall - (int64_t)timegm(&parts) * 1000)));
}

/* A new part does not change what a node thinks of its spec, so its last report stands until the next. */
static void take_report(struct row *row, const json_t *object, uint64_t spec)
{
	const bool was_stale = row->status.is_stale;
	const enum report before = row->report;
	const bool is_only_part = row->exists && row->write.is_only_part;

	node_status_read(&row->status, object);
	if (!is_only_part || !row->status.is_stale) {
		free(row->message);
		row->report = read_report(object, &row->message);
		row->report_beside_loss = row->report == REPORT_LOST_NETWORK ? read_report_beside_loss(object) : row->report;
		json_decref(row->lost);
		row->lost = row->report == REPORT_LOST_NETWORK ? read_lost(object) : NULL;
		json_decref(row->cut_off);
		row->cut_off = read_cut_off(object);
	}
	if (!row->exists)
		row->since_ms = written_ms(object);
	else if ((row->spec != spec && !is_only_part) || row->report != before)
		row->since_ms = now_ms();
	if (!was_stale)
		row->unanswered_ms = row->exists ? now_ms() : row->since_ms;
}

/* A hash of all that is read of a NodeConfig, except its addresses in use and its version. */
static uint64_t hash_beside_addresses(const json_t *object, uint64_t spec)
{
	const json_t *metadata = metadata_of(object), *status = json_object_get(object, "status");
	json_auto_t *facts = json_pack("[I b O? O? O? O? O?]", (json_int_t)spec, is_written_by_operator(object),
		json_object_get(metadata, "uid"), json_object_get(metadata, "generation"), json_object_get(metadata, "annotations"),
		json_object_get(status, "observedGeneration"), json_object_get(status, "conditions"));

	return json_hash(facts);
}

/* Most nodes report the same networks, so one copy saves memory, and time when they are counted. */
static void share_networks(struct world *w, struct node_status *status)
{
	if (json_equal(status->networks, w->networks)) {
		json_decref(status->networks);
		status->networks = json_incref(w->networks);
	} else if (status->networks && !status->lacks_networks) {
		json_decref(w->networks);
		w->networks = json_incref(status->networks);
	}
}

static void read_source(struct row *row, const char *text)
{
	const char *slash = text ? strchr(text, '/') : NULL;
	cleanup_free char *name = slash ? xmemdup0(text, (size_t)(slash - text)) : NULL;

	row->source_name = lasting_hash_of_text(name);
	row->source_generation = slash ? strtoll(slash + 1, NULL, 10) : 0;
}

static void read_compared_annotation(struct row *row, char **own, const char *text)
{
	if (str_equal(*own, text))
		return;
	str_replace(own, text);
	row->compared = NULL;
}

/* Returns as world_event() does. */
static bool object_event(struct world *w, struct row *row, const json_t *object)
{
	cleanup_free char *text = json_canonical(json_object_get(object, "spec"));
	const uint64_t spec = json_hash_of_text(text), rest = hash_beside_addresses(object, spec);
	const bool was_foreign = row->is_foreign;
	const char *uid = text_at(metadata_of(object), "uid");
	const bool is_news = !row->exists || !row->owner || row->rest != rest || row->write.expected != 0 ||
			     row->write.attempts > 0 || !json_has_same_keys(row->status.pods, json_at(object, "status", STATUS_PODS));

	row->rest = rest;
	take_report(row, object, spec);
	share_networks(w, &row->status);
	if (!row->exists || row->spec != spec) {
		free(row->text);
		row->text = take_ptr(text);
		row_read_spec(row, json_object_get(object, "spec"));
	}
	row->exists = true;
	row->is_adopted = is_written_by_operator(object) || str_equal(find_annotation(object, ANNOTATION_ADOPTED), uid);
	row->is_foreign = !row->is_adopted && !find_annotation(object, ANNOTATION_RANGES);
	row->compared = row->is_foreign == was_foreign ? row->compared : NULL;
	read_compared_annotation(row, &row->whole_ranges, find_annotation(object, ANNOTATION_RANGES));
	read_compared_annotation(row, &row->last_change, find_annotation(object, ANNOTATION_CHANGED));
	row->changed_in_boot = services_hash(find_annotation(object, ANNOTATION_BOOT));
	read_source(row, find_annotation(object, ANNOTATION_SOURCE));
	row->generation = json_integer_value(json_object_get(metadata_of(object), "generation"));
	row->version = version_of(object);
	if (row->version >= row->write.expected || !str_equal(row->uid, uid))
		row->write.expected = 0;
	str_replace(&row->uid, uid);
	row->spec = spec;
	row->has_annotations = json_object_get(metadata_of(object), "annotations") != NULL;
	str_replace(&row->shortages, find_annotation(object, ANNOTATION_SHORTAGES));
	str_replace(&row->silent, find_annotation(object, ANNOTATION_SILENT));
	row->services = services_hash(find_annotation(object, ANNOTATION_SERVICES));
	row->nodes = services_hash(find_annotation(object, ANNOTATION_NODES));
	return is_news;
}

/* version: by which it does not exist; what we have written later may still come. */
static void object_deleted(struct row *row, uint64_t version)
{
	row->exists = row->recreate = false;
	json_decref(take_ptr(row->lost));
	json_decref(take_ptr(row->cut_off));
	free(take_ptr(row->text));
	free(take_ptr(row->last_change));
	row_read_spec(row, NULL);
	node_status_fini(&row->status);
	if (version >= row->write.expected)
		row->write.expected = 0;
}

/* --- watches ------------------------------------------------------------------------------ */

void world_begin(struct world *w, enum source source)
{
	for (struct row *row = w->rows; row; row = row->hh.next)
		row->seen[source] = false;
	if (source == SOURCE_CONFIGS || source == SOURCE_NETWORKS)
		configs_begin(w, source);
	if (source == SOURCE_CLASSES)
		classes_begin(w);
	w->ledger.seen &= source != SOURCE_LEDGER;
	w->hosts.has_slice &= source != SOURCE_API_SERVER;
	if (source == SOURCE_SERVICES)
		services_begin(&w->services);
	if (source == SOURCE_PODS)
		multus_pods_begin(&w->multus_pods);
}

static void row_deleted(struct world *w, struct row *row, enum source source, uint64_t version)
{
	world_touch(w, row);
	if (source == SOURCE_NODES)
		node_deleted(w, row);
	else if (source == SOURCE_CILIUM_NODES)
		read_labels(w, row, source, NULL);
	else
		object_deleted(row, version);
	w->replan |= row->is_kept;
	row_drop_if_unused(w, row);
}

bool world_event(struct world *w, enum source source, enum kube_event event, const json_t *object)
{
	const char *name = text_at(metadata_of(object), "name");
	struct row *row;

	if (source == SOURCE_LEDGER) {
		world_ledger_event(w, event == KUBE_DELETED ? NULL : object, version_of(object));
		return true;
	}
	if (source == SOURCE_SERVICES) {
		services_event(&w->services, object, event == KUBE_DELETED);
		return w->services.is_outdated;
	}
	if (source == SOURCE_PODS)
		return multus_pods_event(&w->multus_pods, object, event == KUBE_DELETED);
	if (source == SOURCE_API_SERVER) {
		cluster_hosts_read_slice(&w->hosts, event == KUBE_DELETED ? NULL : object);
		return true;
	}
	if (source == SOURCE_CONFIGS || source == SOURCE_NETWORKS) {
		configs_event(w, source, event, object);
		return true;
	}
	if (source == SOURCE_CLASSES) {
		classes_event(w, event, object);
		return true;
	}
	row = world_row(w, name);
	row->seen[source] = true;
	world_touch(w, row);
	if (event == KUBE_DELETED)
		row_deleted(w, row, source, version_of(object));
	else if (source == SOURCE_NODES)
		node_event(w, row, object);
	else if (source == SOURCE_CILIUM_NODES)
		read_labels(w, row, source, object);
	else
		return object_event(w, row, object);
	return true;
}

void world_synced(struct world *w, enum source source, const char *resource_version)
{
	const uint64_t version = strtoull(resource_version, NULL, 10);

	w->synced[source] = true;
	if (source == SOURCE_SERVICES) {
		services_synced(&w->services);
		return;
	}
	if (source == SOURCE_PODS) {
		multus_pods_synced(&w->multus_pods);
		return;
	}
	if (source == SOURCE_API_SERVER) {
		if (!w->hosts.has_slice)
			cluster_hosts_read_slice(&w->hosts, NULL);
		return;
	}
	if (source == SOURCE_LEDGER) {
		world_ledger_synced(w, version);
		return;
	}
	if (source == SOURCE_CONFIGS || source == SOURCE_NETWORKS) {
		configs_synced(w, source);
		return;
	}
	if (source == SOURCE_CLASSES) {
		classes_synced(w);
		return;
	}
	FOR_EACH_NODE (row, w)
		if (source == SOURCE_OBJECTS && row->is_unstorable) /* a change of the CRD causes a new list */
			row->write.not_before_ms = row->write.attempts = 0;
	HASH_FOR_EACH (struct row, row, w->rows)
		if (!row->seen[source])
			row_deleted(w, row, source, version);
}

bool world_is_synced(const struct world *w)
{
	return w->synced[SOURCE_NODES] && w->synced[SOURCE_CONFIGS] && w->synced[SOURCE_OBJECTS] &&
	       w->synced[SOURCE_NETWORKS] && w->synced[SOURCE_SERVICES] && (!w->has_cilium || w->synced[SOURCE_CILIUM_NODES]) &&
	       (!w->multus_pods.is_watched || w->synced[SOURCE_PODS]);
}

bool world_has_hidden_fields(const struct world *w)
{
	for (const struct config *c = w->configs; c; c = c->hh.next)
		if (c->hidden)
			return true;
	return false;
}

void world_drop_unused(struct world *w)
{
	HASH_FOR_EACH (struct row, row, w->rows)
		row_drop_if_unused(w, row);
}

bool row_is_muted(const struct row *row)
{
	return row->is_node && !row->is_down && row->owner && row->owner->unstorable;
}

bool row_has_unconfirmed_withdrawal(const struct row *row)
{
	return !row->owner && !row->has_pools && row->status.is_stale;
}

const char *row_absence(const struct row *row)
{
	if (!row->is_node)
		return "was deleted";
	if (row->is_down)
		return "is not Ready";
	if (!row->exists || row->report == REPORT_NONE)
		return row_is_muted(row) ? "has no status while the CRD lacks fields" : "has not reported yet";
	if (row_has_unconfirmed_withdrawal(row))
		return "has not confirmed the removal of its networks";
	return row->is_silent ? "has stopped reporting" : NULL;
}

bool row_lacks_annotation(const struct row *row)
{
	if (row->lacks_services || row->lacks_nodes || row->lacks_ranges || !str_equal(row->shortages, row->wanted_shortages) ||
		!str_equal(row->silent, row->wanted_silent))
		return true;
	return !row->is_adopted && (!row->is_foreign || row_is_current(row));
}

void world_fini(struct world *w)
{
	world_cancel(w, &w->ledger.write);
	free(w->ledger.invalid);
	free(w->ledger.trouble);
	free(w->ledger.released);
	free(w->ledger.page_trouble);
	json_decref(w->networks);
	ip_set_fini(&w->divided.ranges);
	ip_set_fini(&w->divided.scarce);
	services_fini(&w->services);
	multus_pods_fini(&w->multus_pods);
	cluster_hosts_fini(&w->hosts);
	ip_set_fini(&w->reserved);
	ip_set_fini(&w->of_stateful_sets);
	configs_fini(w);
	classes_fini(w);
	HASH_FOR_EACH (struct row, row, w->rows) {
		world_cancel(w, &row->write);
		HASH_DELETE(hh, w->rows, row);
		row_free(row);
	}
}
