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

#include "common/base/log.h"
#include "common/kube/objects/network_addresses.h"
#include "common/kube/objects/own_fields.h"
#include "common/record/json_member.h"
#include "operatord/world/fallback.h"

#define OUT_OF_SERVICE "node.kubernetes.io/out-of-service"
/* Addresses of a Node that count. A node writes its own status, and a compromised one could name a whole range. */
#define MAX_NODE_ADDRESSES 64
#define MAX_BOOT_ID        64 /* bytes */

/* --- JSON --------------------------------------------------------------------------------- */

static const json_t *metadata_of(const json_t *object)
{
	return json_object_get(object, "metadata");
}

uint64_t version_of(const json_t *object)
{
	return strtoull(text_at(metadata_of(object), "resourceVersion"), NULL, 10);
}

JSON_MASK(manager_mask, {"manager", NULL}, {"time", NULL});
JSON_MASK(annotations_mask, {ANNOTATION_SHORTAGES, NULL}, {ANNOTATION_SERVICES, NULL}, {ANNOTATION_NODES, NULL}, {ANNOTATION_LACKED, NULL},
	{ANNOTATION_LACKED_CODES, NULL}, {ANNOTATION_RANGES, NULL}, {ANNOTATION_BOOT, NULL}, {ANNOTATION_ADOPTED, NULL},
	{ANNOTATION_SOURCE, NULL}, {ANNOTATION_RETRY, NULL}, {ANNOTATION_ACCEPT, NULL}, {LEDGER_RELEASE, NULL});
JSON_MASK(metadata_mask, {"name", NULL}, {"uid", NULL}, {"resourceVersion", NULL}, {"generation", NULL},
	{"creationTimestamp", NULL}, {"managedFields", &manager_mask}, {"annotations", &annotations_mask});
JSON_MASK(config_mask, {"metadata", &metadata_mask}, {"spec", NULL}, {"status", NULL});
JSON_MASK(managed_conditions_mask, {"f:conditions", NULL});
JSON_MASK(managed_status_mask, {"f:status", &managed_conditions_mask});
JSON_MASK(managed_fields_mask, {"fieldsV1", &managed_status_mask});
JSON_MASK(cluster_metadata_mask, {"name", NULL}, {"uid", NULL}, {"resourceVersion", NULL}, {"generation", NULL},
	{"creationTimestamp", NULL}, {"managedFields", &managed_fields_mask}, {"annotations", &annotations_mask});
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
	if (source == SOURCE_CONFIGS)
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

static void read_ranges(struct row *row, const json_t *spec)
{
	const json_t *address_pools = json_object_get(spec, "addressPools");

	free(row->address_pools);
	row->address_pools = address_pools ? json_canonical(address_pools) : NULL;
	row->has_pools = json_object_get(spec, "pools") || address_pools || json_object_get(spec, "networks");
	ip_set_fini(&row->ranges);
	row->ranges = address_ranges_of_spec(spec);
	row->compared = 0;
	row->has_spaces = false;
	JSON_FOR_EACH (pool, address_pools)
		row->has_spaces |= address_space_of_pool(pool) != 0;
}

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
	const bool is_only_part = row->exists && row->write.is_only_part &&
				  (row->write.step == STEP_ADDRESSES || spec == row->write.sending);

	node_status_read(&row->status, object);
	if (!is_only_part || !row->status.is_stale) {
		free(row->message);
		row->report = read_report(object, &row->message);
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

/* Returns as world_event() does. */
static bool object_event(struct world *w, struct row *row, const json_t *object)
{
	const uint64_t spec = json_hash(json_object_get(object, "spec")), rest = hash_beside_addresses(object, spec);
	const char *uid = text_at(metadata_of(object), "uid");
	const bool is_news = !row->exists || !row->owner || row->rest != rest || row->write.expected != 0 ||
			     row->write.attempts > 0;

	row->rest = rest;
	take_report(row, object, spec);
	share_networks(w, &row->status);
	if (!row->exists || row->spec != spec)
		read_ranges(row, json_object_get(object, "spec"));
	row->exists = true;
	row->is_adopted = is_written_by_operator(object) || str_equal(find_annotation(object, ANNOTATION_ADOPTED), uid);
	row->is_foreign = !row->is_adopted && !find_annotation(object, ANNOTATION_RANGES);
	row->whole_ranges = services_hash(find_annotation(object, ANNOTATION_RANGES));
	row->changed_in_boot = services_hash(find_annotation(object, ANNOTATION_BOOT));
	row_read_source(row, find_annotation(object, ANNOTATION_SOURCE));
	row->generation = json_integer_value(json_object_get(metadata_of(object), "generation"));
	row->version = version_of(object);
	if (row->version >= row->write.expected || !str_equal(row->uid, uid))
		row->write.expected = 0;
	str_replace(&row->uid, uid);
	row->spec = spec;
	row->has_annotations = json_object_get(metadata_of(object), "annotations") != NULL;
	str_replace(&row->shortages, find_annotation(object, ANNOTATION_SHORTAGES));
	row->services = services_hash(find_annotation(object, ANNOTATION_SERVICES));
	row->nodes = services_hash(find_annotation(object, ANNOTATION_NODES));
	return is_news;
}

/* version: by which it does not exist; what we have written later may still come. */
static void object_deleted(struct row *row, uint64_t version)
{
	row->exists = row->recreate = false;
	row->held = 0;
	json_decref(take_ptr(row->cut_off));
	read_ranges(row, NULL);
	node_status_fini(&row->status);
	if (version >= row->write.expected)
		row->write.expected = 0;
}

/* --- ClusterConfigs ----------------------------------------------------------------------- */

static void config_clear(struct config *c)
{
	free(c->uid);
	free(c->created);
	node_spec_fini(&c->spec);
	free(c->invalid);
	selector_fini(&c->selector);
	json_decref(c->fields);
	json_decref(c->guard);
}

static void config_free(struct world *w, struct config *c)
{
	fallback_free(w, c);
	HASH_DELETE(hh, w->configs, c);
	node_spec_fini(&c->good);
	json_decref(c->last_good);
	json_decref(c->stopped);
	world_cancel(w, &c->write);
	config_clear(c);
	json_decref(c->status);
	free(c->name);
	free(c->hidden);
	free(c);
	w->replan = w->has_new_specs = true;
}

static void read_spec(struct config *c, const json_t *object)
{
	const json_t *spec = json_object_get(object, "spec");
	struct err err;

	config_clear(c);
	c->uid = xstrdup(text_at(metadata_of(object), "uid"));
	c->created = xstrdup(text_at(metadata_of(object), "creationTimestamp"));
	node_spec_init(&c->spec, json_object_get(spec, "spec"));
	c->fields = own_fields_of(json_object_get(spec, "spec"));
	c->guard = own_fields_guard(json_object_get(spec, "spec"), "/spec/spec");
	c->whole_hash = json_hash(spec);
	c->invalid = NULL;
	if (selector_init(&c->selector, json_object_get(spec, "nodeSelector"), &err) == 0)
		return;
	c->invalid = xasprintf("spec.nodeSelector.%s", err.message);
	LOG(ERROR, FIELDS(F("config", c->name), F("err", c->invalid)),
		"invalid node selector: the configuration applies to no node");
}

static void check_fields(struct config *c, const json_t *object, bool is_same_generation)
{
	cleanup_free char *before = c->hidden, *text = NULL;

	c->hidden = own_fields_hidden(object, json_object_get(json_object_get(object, "spec"), "spec"), CONDITION_ROLLOUT,
		is_same_generation ? c->fields : NULL);
	if (c->hidden && !str_equal(c->hidden, before)) {
		text = own_fields_explain(CLUSTER_KIND, c->name, c->hidden);
		LOG(ERROR, NO_FIELDS, "%s. " UNTIL_FIELDS_RETURN, text);
	} else if (before && !c->hidden) {
		LOG(INFO, FIELDS(F("config", c->name)), "the configuration is complete again");
	}
}

static void config_event(struct world *w, const char *name, const json_t *object)
{
	const int64_t generation = json_integer_value(json_object_get(metadata_of(object), "generation"));
	struct config *c = HASH_GET(w->configs, name);
	bool is_known;

	if (!c) {
		c = NEW(struct config, .name = xstrdup(name));
		HASH_ADD_KEYPTR(hh, w->configs, c->name, strlen(c->name), c);
	}
	is_known = str_equal(c->uid, text_at(metadata_of(object), "uid"));
	check_fields(c, object, is_known && c->generation == generation);
	/* another spec has the same generation if the API server's data was restored from a backup */
	if (!is_known || (!c->hidden && c->whole_hash != json_hash(json_object_get(object, "spec")))) {
		read_spec(c, object);
		c->spec.check = w->check_spec;
		c->mistake = NULL;
		w->replan = w->has_new_specs = true;
	}
	c->version = version_of(object);
	if (!c->hidden || !is_known)
		c->generation = generation;
	fallback_read(c, object, is_known);
	json_decref(c->status);
	c->status = json_deep_copy(json_object_get(object, "status"));
	c->present = json_hash(c->status);
	c->seen = true;
	if (c->version >= c->write.expected)
		c->write.expected = 0;
}

/* --- watches ------------------------------------------------------------------------------ */

void world_begin(struct world *w, enum source source)
{
	for (struct row *row = w->rows; row; row = row->hh.next)
		row->seen[source] = false;
	for (struct config *c = w->configs; source == SOURCE_CONFIGS && c; c = c->hh.next)
		c->seen = false;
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
	if (source == SOURCE_CONFIGS) {
		if (event != KUBE_DELETED)
			config_event(w, name, object);
		else if (HASH_GET(w->configs, name))
			config_free(w, HASH_GET(w->configs, name));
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
	for (struct config *c = skip_fallbacks(w->configs), *next; c; c = next) {
		next = skip_fallbacks(c->hh.next);
		if (source == SOURCE_CONFIGS && !c->seen)
			config_free(w, c);
	}
	FOR_EACH_NODE (row, w)
		if (source == SOURCE_OBJECTS && row->is_unstorable) /* a change of the CRD causes a new list */
			row->write.not_before_ms = row->write.attempts = 0;
	HASH_FOR_EACH (struct row, row, w->rows)
		if (source != SOURCE_CONFIGS && !row->seen[source])
			row_deleted(w, row, source, version);
}

bool world_is_synced(const struct world *w)
{
	return w->synced[SOURCE_NODES] && w->synced[SOURCE_CONFIGS] && w->synced[SOURCE_OBJECTS] &&
	       w->synced[SOURCE_SERVICES] && (!w->has_cilium || w->synced[SOURCE_CILIUM_NODES]) &&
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
	if (row->lacks_services || row->lacks_nodes || !str_equal(row->shortages, row->wanted_shortages))
		return true;
	if (!row_is_current(row))
		return !row->is_adopted && !row->is_foreign;
	return !row->is_adopted || row->whole_ranges != row->variant->annotation_hash;
}

bool row_needs_part(const struct row *row)
{
	return row->new_pools && !row_is_current(row) &&
	       !(row->write.sent == row->new_pools && row->write.stored == row->spec);
}

const struct row *row_first_by_name(const struct row *so_far, const struct row *row)
{
	return so_far && strcmp(so_far->name, row->name) < 0 ? so_far : row;
}

void world_cancel(struct world *w, struct write *write)
{
	if (!write->call)
		return;
	kube_cancel(take_ptr(write->call));
	w->n_writes--;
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
	while (w->configs) /* a fallback comes after its ClusterConfig */
		config_free(w, w->configs);
	HASH_FOR_EACH (struct row, row, w->rows) {
		world_cancel(w, &row->write);
		HASH_DELETE(hh, w->rows, row);
		row_free(row);
	}
}
