/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A list marks what it reports as seen, and at its end the rest does not exist any more:
 *
 *	begin ─▶ event … event ─▶ synced ─▶ event …
 *	nothing seen   seen          the others are removed
 */
#include "operatord/world.h"

#include <assert.h>
#include <string.h>
#include <time.h>

#include "common/base/log.h"
#include "common/kube/network_addresses.h"
#include "common/record/address_range.h"
#include "common/record/json_member.h"
#include "operatord/ledger.h"
#include "operatord/plan.h"

#define MESSAGE_MAX 200 /* bytes of a node's message that are kept */
#define MAX_IN_USE  8192 /* addresses of a node's report that count: one of each family for a manager's most devices */
/* Addresses of a Node that count. A node writes its own status, and a compromised one could name a whole range. */
#define MAX_NODE_ADDRESSES 64
#define MAX_WANTS          128 /* subnets of a node's report that count */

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
JSON_MASK(metadata_mask, {"name", NULL}, {"uid", NULL}, {"resourceVersion", NULL}, {"generation", NULL},
	{"creationTimestamp", NULL}, {"managedFields", &manager_mask});
JSON_MASK(config_mask, {"metadata", &metadata_mask}, {"spec", NULL}, {"status", NULL});
JSON_MASK(node_metadata_mask, {"name", NULL}, {"resourceVersion", NULL}, {"labels", NULL});
JSON_MASK(condition_mask, {"type", NULL}, {"status", NULL});
JSON_MASK(address_mask, {"type", NULL}, {"address", NULL});
JSON_MASK(node_status_mask, {"conditions", &condition_mask}, {"addresses", &address_mask});
JSON_MASK(node_mask, {"metadata", &node_metadata_mask}, {"status", &node_status_mask});
JSON_MASK(ledger_mask, {"metadata", &node_metadata_mask}, {"data", NULL});

const struct json_mask *world_mask(enum source source)
{
	if (source == SOURCE_LEDGER)
		return &ledger_mask;
	return source == SOURCE_NODES || source == SOURCE_READINESS ? &node_mask : &config_mask;
}

const json_t *find_condition(const json_t *status, const char *type)
{
	JSON_FOR_EACH (condition, json_object_get(status, "conditions"))
		if (strcmp(text_at(condition, "type"), type) == 0)
			return condition;
	return NULL;
}

/* --- rows --------------------------------------------------------------------------------- */

static struct row *row_get(struct world *w, const char *name)
{
	struct row *row = HASH_GET(w->rows, name);

	if (row)
		return row;
	row = xcalloc(1, sizeof(*row));
	row->name = xstrdup(name);
	HASH_ADD_KEYPTR(hh, w->rows, row->name, strlen(row->name), row);
	return row;
}

static void row_free(struct row *row)
{
	labels_fini(&row->labels);
	free(row->name);
	free(row->uid);
	free(row->message);
	ip_set_fini(&row->node_addresses);
	ip_set_fini(&row->ranges);
	ip_set_fini(&row->in_use);
	ip_set_fini(&row->wants);
	holding_fini(&row->holding);
	holding_fini(&row->draft);
	free(row);
}

/* One whose write is under way stays until there is an answer: world_plan() looks again. */
static void drop_if_unused(struct world *w, struct row *row)
{
	if (row->is_node || row->is_down || row->exists || row->write.call || !holding_is_empty(&row->holding) ||
		row->node_addresses.n > 0)
		return;
	assert(w->rows);
	HASH_DELETE(hh, w->rows, row);
	row_free(row);
}

/* --- nodes -------------------------------------------------------------------------------- */

static void read_node_addresses(struct row *row, const json_t *status)
{
	const json_t *list = json_object_get(status, "addresses");

	ip_set_fini(&row->node_addresses);
	for (size_t i = 0; i < json_array_size(list) && row->node_addresses.n < MAX_NODE_ADDRESSES; i++) {
		const json_t *entry = json_array_get(list, i);
		const char *type = text_at(entry, "type");
		struct ip ip;

		if ((str_equal(type, "InternalIP") || str_equal(type, "ExternalIP")) &&
			ip_parse(text_at(entry, "address"), &ip))
			ip_set_append(&row->node_addresses, (struct ip_span){ip, ip});
	}
	ip_set_sort(&row->node_addresses);
}

/* Reads a Node of Kubernetes. A node that has not reported yet is not down. */
static void node_status_event(struct row *row, const json_t *object)
{
	const json_t *ready = find_condition(json_object_get(object, "status"), "Ready");
	const bool is_down = ready && strcmp(text_at(ready, "status"), "True") != 0;

	if (row->is_down && !is_down) /* it has its whole deadline for what it has missed */
		row->since_ms = now_ms();
	row->is_down = is_down;
	read_node_addresses(row, json_object_get(object, "status"));
}

static void node_status_deleted(struct row *row)
{
	row->is_down = false;
	ip_set_fini(&row->node_addresses);
}

static void node_event(struct world *w, struct row *row, const json_t *object)
{
	struct labels labels;

	if (!w->has_cilium)
		node_status_event(row, object);
	labels_init(&labels, json_object_get(metadata_of(object), "labels"));
	if (row->is_node && labels_equal(&labels, &row->labels)) {
		labels_fini(&labels);
		return;
	}
	labels_fini(&row->labels);
	row->labels = labels;
	row->is_node = w->replan = true;
}

static void node_deleted(struct world *w, struct row *row)
{
	w->replan |= row->is_node;
	row->is_node = false;
	if (!w->has_cilium)
		node_status_deleted(row);
	labels_fini(&row->labels);
}

/* --- NodeConfigs -------------------------------------------------------------------------- */

enum report read_report(const json_t *object, const json_t **ret_reason)
{
	const json_t *status = json_object_get(object, "status");
	const json_t *observed = json_object_get(status, "observedGeneration");
	const json_t *accepted = find_condition(status, "Accepted");
	const json_t *applied = find_condition(status, "Applied");

	*ret_reason = NULL;
	if (!observed)
		return REPORT_NONE;
	if (!json_equal(observed, json_object_get(metadata_of(object), "generation")))
		return REPORT_PENDING;
	*ret_reason = accepted;
	if (strcmp(text_at(accepted, "status"), "False") == 0)
		return REPORT_REFUSED;
	*ret_reason = applied;
	if (strcmp(text_at(accepted, "status"), "True") != 0)
		return REPORT_PENDING;
	if (strcmp(text_at(applied, "status"), "True") == 0)
		return REPORT_APPLIED;
	return strcmp(text_at(applied, "reason"), REASON_NO_ADDRESSES) == 0 ? REPORT_NO_ADDRESSES : REPORT_PENDING;
}

static void set_message(struct row *row, const json_t *condition)
{
	free(take_ptr(row->message));
	if (!condition || row->report == REPORT_APPLIED)
		return;
	row->message = xasprintf("%s: %.*s", text_at(condition, "reason"), MESSAGE_MAX,
		text_at(condition, "message"));
	str_sanitize(row->message);
}

static void read_in_use(struct row *row, const json_t *object)
{
	const json_t *status = json_object_get(object, "status");
	const json_t *list = json_object_get(status, STATUS_IN_USE);
	cleanup_ip_set struct ip_set all = {0};

	row->is_in_use_current = false;
	if (!list || !spans_decode(list, &all))
		return;
	ip_set_fini(&row->in_use);
	row->in_use = ip_set_take(&all, MAX_IN_USE, MAX_IN_USE);
	row->reports_in_use = true;
	row->is_in_use_current = all.n == 0 && row->report != REPORT_REFUSED &&
				 json_integer_value(json_object_get(status, "observedGeneration")) == row->generation;
}

/* An older definition of the NodeConfig drops the subnets. The pods may then wait in any. */
static void read_wants(struct row *row, const json_t *status)
{
	const json_t *condition = find_condition(status, CONDITION_ADDRESSES);
	const json_t *subnets = json_object_get(condition, CONDITION_SUBNETS);
	struct ip_span span;

	ip_set_fini(&row->wants);
	row->reports_wants = condition != NULL;
	if (!str_equal(text_at(condition, "status"), "False"))
		return;
	if (!subnets)
		ip_set_append(&row->wants, (struct ip_span){.last = {UINT64_MAX, UINT64_MAX}});
	for (size_t i = 0; i < MIN(json_array_size(subnets), (size_t)MAX_WANTS); i++)
		if (ip_span_of_subnet(json_string_value(json_array_get(subnets, i)), &span))
			ip_set_append(&row->wants, span);
	ip_set_sort(&row->wants);
}

static void read_ranges(struct row *row, const json_t *spec)
{
	row->has_pools = json_object_get(spec, "pools") || json_object_get(spec, "addressPools") || json_object_get(spec, "networks");
	ip_set_fini(&row->ranges);
	row->ranges = address_ranges_of_spec(spec);
	row->compared = 0;
}

/* When the object was last written, on our clock. So a new operator does not wait for all nodes
 * again that never report. */
static uint64_t written_ms(const json_t *object)
{
	const int64_t wall = wall_ms(), now = (int64_t)now_ms();
	const char *last = "";
	struct tm parts = {0};

	JSON_FOR_EACH (entry, json_object_get(metadata_of(object), "managedFields"))
		if (strcmp(text_at(entry, "time"), last) > 0) /* all in UTC, in the same form */
			last = text_at(entry, "time");
	if (!strptime(last, "%Y-%m-%dT%H:%M:%SZ", &parts))
		return (uint64_t)now;
	return (uint64_t)(now - MAX(0, MIN(now, wall - (int64_t)timegm(&parts) * 1000)));
}

static void object_event(struct row *row, const json_t *object)
{
	const uint64_t spec = json_hash(json_object_get(object, "spec"));
	const char *uid = text_at(metadata_of(object), "uid");
	const json_t *condition;
	const enum report report = read_report(object, &condition);

	if (!row->exists)
		row->since_ms = written_ms(object);
	else if (row->spec != spec || row->report != report)
		row->since_ms = now_ms();
	if (!row->exists || row->spec != spec)
		read_ranges(row, json_object_get(object, "spec"));
	row->exists = true;
	row->is_foreign = !is_written_by_operator(object);
	row->generation = json_integer_value(json_object_get(metadata_of(object), "generation"));
	row->version = version_of(object);
	if (row->version >= row->write.expected || !str_equal(row->uid, uid))
		row->write.expected = 0;
	str_replace(&row->uid, uid);
	row->spec = spec;
	row->report = report;
	set_message(row, condition);
	read_in_use(row, object);
	read_wants(row, json_object_get(object, "status"));
}

/* version: by which it does not exist; what we have written later may still come. */
static void object_deleted(struct row *row, uint64_t version)
{
	row->exists = row->recreate = false;
	row->held = 0;
	read_ranges(row, NULL);
	read_wants(row, NULL);
	ip_set_fini(&row->in_use);
	row->reports_in_use = row->is_in_use_current = false;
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
}

static void config_free(struct world *w, struct config *c)
{
	HASH_DELETE(hh, w->configs, c);
	world_cancel(w, &c->write);
	config_clear(c);
	json_decref(c->status);
	free(c->name);
	free(c);
	w->replan = true;
}

static struct config *config_find(const struct world *w, const char *name)
{
	return HASH_GET(w->configs, name);
}

static void read_spec(struct config *c, const json_t *object)
{
	const json_t *spec = json_object_get(object, "spec");
	struct err err;

	config_clear(c);
	c->uid = xstrdup(text_at(metadata_of(object), "uid"));
	c->created = xstrdup(text_at(metadata_of(object), "creationTimestamp"));
	node_spec_init(&c->spec, json_object_get(spec, "spec"));
	c->whole_hash = json_hash(spec);
	c->invalid = NULL;
	if (selector_init(&c->selector, json_object_get(spec, "nodeSelector"), &err) == 0)
		return;
	c->invalid = xasprintf("spec.nodeSelector.%s", err.message);
	LOG(ERROR, FIELDS(F("config", c->name), F("err", c->invalid)),
		"invalid node selector: the configuration applies to no node");
}

static void config_event(struct world *w, const char *name, const json_t *object)
{
	struct config *c = config_find(w, name);
	const char *uid = text_at(metadata_of(object), "uid");

	if (!c) {
		c = xcalloc(1, sizeof(*c));
		c->name = xstrdup(name);
		HASH_ADD_KEYPTR(hh, w->configs, c->name, strlen(c->name), c);
	}
	/* another spec has the same generation if the API server's data was restored from a backup */
	if (!str_equal(c->uid, uid) || c->whole_hash != json_hash(json_object_get(object, "spec"))) {
		read_spec(c, object);
		w->replan = true;
	}
	c->version = version_of(object);
	c->generation = json_integer_value(json_object_get(metadata_of(object), "generation"));
	json_decref(c->status);
	c->status = json_deep_copy(json_object_get(object, "status"));
	c->seen = true;
	if (c->version >= c->write.expected)
		c->write.expected = 0;
}

/* --- the ledger --------------------------------------------------------------------------- */

static void take_holding(void *ctx, const char *node, struct holding *holding)
{
	struct row *row = row_get(ctx, node);

	row->draft = *holding;
}

/* The drafts hold the new content for a moment, so that rows whose part is the same are known. object NULL: it is deleted. */
static void ledger_event(struct world *w, const json_t *object, uint64_t version)
{
	struct world_ledger *l = &w->ledger;
	struct err err;

	for (struct row *row = w->rows; row; row = row->hh.next)
		holding_fini(&row->draft);
	free(take_ptr(l->invalid));
	if (ledger_decode(text_at(json_object_get(object, "data"), LEDGER_KEY), take_holding, w, &err) < 0) {
		l->invalid = xasprintf("ConfigMap " LEDGER_NAME ": " LEDGER_KEY ": %s", err.message);
		str_sanitize(l->invalid);
		LOG(ERROR, FIELDS(F("err", l->invalid)), "no addresses are divided until this is corrected, or the ConfigMap is deleted");
	}
	for (struct row *row = w->rows; row && !l->invalid; row = row->hh.next) {
		if (!ip_set_equal(&row->holding.part, &row->draft.part))
			row->compared = 0;
		holding_copy(&row->holding, &row->draft);
	}
	l->exists = l->seen = object != NULL;
	l->version = version;
	l->is_usable = w->synced[SOURCE_LEDGER] && !l->invalid;
	if (version >= l->write.expected)
		l->write.expected = 0;
}

static void ledger_synced(struct world *w, uint64_t version)
{
	free(take_ptr(w->ledger.trouble));
	if (!w->ledger.seen)
		ledger_event(w, NULL, version);
	w->ledger.is_usable = !w->ledger.invalid;
}

void world_doubt_ledger(struct world *w)
{
	w->synced[SOURCE_LEDGER] = w->ledger.is_usable = false;
}

const char *world_ledger_problem(const struct world *w)
{
	const struct world_ledger *l = &w->ledger;

	if (l->invalid)
		return l->invalid;
	return l->is_due || !l->is_usable ? l->trouble : NULL;
}

/* --- watches ------------------------------------------------------------------------------ */

void world_begin(struct world *w, enum source source)
{
	for (struct row *row = w->rows; row; row = row->hh.next)
		row->seen[source] = false;
	for (struct config *c = w->configs; source == SOURCE_CONFIGS && c; c = c->hh.next)
		c->seen = false;
	w->ledger.seen &= source != SOURCE_LEDGER;
}

static void row_deleted(struct world *w, struct row *row, enum source source, uint64_t version)
{
	if (source == SOURCE_NODES)
		node_deleted(w, row);
	else if (source == SOURCE_READINESS)
		node_status_deleted(row);
	else
		object_deleted(row, version);
	drop_if_unused(w, row);
}

void world_event(struct world *w, enum source source, enum kube_event event, const json_t *object)
{
	const char *name = text_at(metadata_of(object), "name");
	struct row *row;

	if (source == SOURCE_LEDGER) {
		ledger_event(w, event == KUBE_DELETED ? NULL : object, version_of(object));
		return;
	}
	if (source == SOURCE_CONFIGS) {
		if (event != KUBE_DELETED)
			config_event(w, name, object);
		else if (config_find(w, name))
			config_free(w, config_find(w, name));
		return;
	}
	row = row_get(w, name);
	row->seen[source] = true;
	if (event == KUBE_DELETED)
		row_deleted(w, row, source, version_of(object));
	else if (source == SOURCE_NODES)
		node_event(w, row, object);
	else if (source == SOURCE_READINESS)
		node_status_event(row, object);
	else
		object_event(row, object);
}

void world_synced(struct world *w, enum source source, const char *resource_version)
{
	const uint64_t version = strtoull(resource_version, NULL, 10);

	w->synced[source] = true;
	if (source == SOURCE_LEDGER) {
		ledger_synced(w, version);
		return;
	}
	HASH_FOR_EACH (struct config, c, w->configs)
		if (source == SOURCE_CONFIGS && !c->seen)
			config_free(w, c);
	HASH_FOR_EACH (struct row, row, w->rows)
		if (source != SOURCE_CONFIGS && !row->seen[source])
			row_deleted(w, row, source, version);
}

bool world_is_synced(const struct world *w)
{
	return w->synced[SOURCE_NODES] && w->synced[SOURCE_CONFIGS] && w->synced[SOURCE_OBJECTS] &&
	       (!w->has_cilium || w->synced[SOURCE_READINESS]);
}

/* --- the plan ----------------------------------------------------------------------------- */

struct arrays {
	struct plan_node *nodes;
	struct row **rows; /* of nodes */
	size_t n_nodes;
	struct plan_config *configs;
	struct config **owners; /* of configs */
	size_t n_configs;
};

static void fill(struct arrays *a, struct world *w)
{
	const size_t n_rows = HASH_COUNT(w->rows) + 1, n_configs = HASH_COUNT(w->configs) + 1;

	*a = (struct arrays){
		.nodes = xcalloc(n_rows, sizeof(*a->nodes)),
		.rows = xcalloc(n_rows, sizeof(struct row *)),
		.configs = xcalloc(n_configs, sizeof(*a->configs)),
		.owners = xcalloc(n_configs, sizeof(struct config *)),
	};
	for (struct row *row = w->rows; row; row = row->hh.next)
		if (row->is_node) {
			a->rows[a->n_nodes] = row;
			a->nodes[a->n_nodes++].labels = &row->labels;
		}
	for (struct config *c = w->configs; c; c = c->hh.next) {
		a->owners[a->n_configs] = c;
		a->configs[a->n_configs++] = (struct plan_config){.created = c->created,
			.name = c->name,
			.selector = c->invalid ? NULL : &c->selector};
	}
}

static void apply(const struct arrays *a, struct world *w)
{
	for (struct row *row = w->rows; row; row = row->hh.next)
		row->owner = NULL;
	for (size_t i = 0; i < a->n_nodes; i++)
		if (a->nodes[i].owner != PLAN_NONE)
			a->rows[i]->owner = a->owners[a->nodes[i].owner];
	for (size_t i = 0; i < a->n_configs; i++) {
		const size_t node = a->configs[i].contested;

		a->owners[i]->contested = node == PLAN_NONE ? NULL : a->rows[node];
	}
}

static void find_owners(struct world *w)
{
	struct arrays a;

	fill(&a, w);
	plan_owners(a.nodes, a.n_nodes, a.configs, a.n_configs);
	apply(&a, w);
	free(a.nodes);
	free(a.rows);
	free(a.configs);
	free(a.owners);
}

/* Release 0.2.0 has given each node the spec as it is. */
static bool has_spec_of(const struct row *row, const struct config *c)
{
	return row->exists && (row->spec == c->spec.hash || row->spec == node_spec_hash(&c->spec, &row->ranges));
}

/* A configuration whose selector became invalid keeps the nodes that have its spec. */
static bool is_kept(const struct world *w, const struct row *row)
{
	for (const struct config *c = w->configs; row->is_node && c; c = c->hh.next)
		if (c->invalid && has_spec_of(row, c))
			return true;
	return false;
}

static void compare(const struct world *w, struct row *row)
{
	const struct config *c = row->owner;

	row->is_kept = !c && is_kept(w, row);
	if (!c || row->compared == c->spec.hash)
		return;
	row->compared = c->spec.hash;
	row->wanted = node_spec_hash(&c->spec, &row->holding.part);
	row->has_spec = (row->exists && row->spec == row->wanted) || has_spec_of(row, c);
}

void world_plan(struct world *w)
{
	struct row *row, *next;

	HASH_ITER(hh, w->rows, row, next)
		drop_if_unused(w, row);
	if (w->replan)
		find_owners(w);
	w->replan = false;
	for (row = w->rows; row; row = row->hh.next)
		compare(w, row);
}

bool row_is_current(const struct row *row)
{
	return row->exists &&
	       (row->spec == row->wanted || (row->write.sent == row->wanted && row->write.stored == row->spec));
}

void world_cancel(struct world *w, struct write *write)
{
	if (!write->call)
		return;
	kube_cancel(write->call);
	write->call = NULL;
	w->n_writes--;
}

void world_fini(struct world *w)
{
	world_cancel(w, &w->ledger.write);
	free(w->ledger.invalid);
	free(w->ledger.trouble);
	HASH_FOR_EACH (struct config, c, w->configs)
		config_free(w, c);
	HASH_FOR_EACH (struct row, row, w->rows) {
		world_cancel(w, &row->write);
		HASH_DELETE(hh, w->rows, row);
		row_free(row);
	}
}
