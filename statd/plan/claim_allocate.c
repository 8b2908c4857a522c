/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What only a scheduler can decide (selectors in CEL, constraints, alternatives) is refused by name: a
 * device that the user did not mean is worse than none.
 */
#include "statd/plan/claim_allocate.h"

#include <string.h>

#include "common/record/check.h"
#include "common/record/json_member.h"
#include "statd/plan/claim_capacity.h"
#include "statd/claims/claim_form.h"
#include "statd/claims/claim_internal.h"
#include "statd/claims/parameters.h"
#include "statd/slices/faults.h"
#include "statd/tables/overlap.h"

#define MAX_RESULTS 32 /* AllocationResultsMaxSize of resource.k8s.io/v1 */
#define MAX_NAME    253
#define MAX_STEM    59 /* a DNS label, less "-256" for the last of as many commands */

#define DEFAULT_COMMAND_PREFIX "run-" /* netclaim-run was started without --name */

/* --- what is wanted ----------------------------------------------------------------------- */

struct capacity {
	struct strmap requests;
};
struct exactly {
	struct capacity *capacity;
	char *class;
	char *mode;
	struct rec_int count;
};
struct request {
	char *name;
	struct exactly *exactly;
};
struct config {
	struct strlist requests;
	json_t *opaque;
};
struct devices {
	struct REC_LIST(struct request) requests;
	struct REC_LIST(struct config) config;
};

[[nodiscard]] static int check_mode(const char *text, struct err *err)
{
	return strcmp(text, "ExactCount") == 0
		       ? 0
		       : err_set(err, ERR_INVALID, "must be ExactCount without a scheduler");
}

static RECORD(rec_capacity, struct capacity, "capacity", NULL, "CapacityRequirements",
	REC_STRMAP(struct capacity, requests, "requests", REC_NUMERIC, MAX_RESULTS, NULL, "name -> quantity"));

static RECORD(rec_exactly, struct exactly, "a request that is served without a scheduler", NULL,
	"ExactDeviceRequest",
	REC_STR(struct exactly, class, "deviceClassName", REC_REQUIRED, MAX_NAME,
		check_dns_subdomain, "pool, or pool.driver"),
	REC_STR(struct exactly, mode, "allocationMode", REC_OPTIONAL, MAX_NAME, check_mode,
		"ExactCount"),
	REC_INT(struct exactly, count, "count", REC_OPTIONAL, 1, MAX_RESULTS, "1 if unset"),
	REC_SUB(struct exactly, capacity, "capacity", REC_OPTIONAL, struct capacity, &rec_capacity, "of a shared device"));

static RECORD(rec_request, struct request, "a request that is served without a scheduler", NULL,
	"DeviceRequest",
	REC_STR(struct request, name, "name", REC_REQUIRED, 63, check_dns_label, "of the request"),
	REC_SUB(struct request, exactly, "exactly", REC_REQUIRED, struct exactly, &rec_exactly,
		"what is wanted"));

static RECORD(rec_config, struct config, "config", NULL, "DeviceClaimConfiguration",
	REC_STRLIST(struct config, requests, "requests", REC_OPTIONAL, MAX_RESULTS, NULL,
		"empty: all"),
	REC_OBJECT(struct config, opaque, "opaque", REC_REQUIRED, "parameters for a driver"));

static RECORD(rec_devices, struct devices, "a claim that is served without a scheduler", NULL,
	"DeviceClaim",
	REC_RECS(struct devices, requests, "requests", REC_REQUIRED, MAX_RESULTS, struct request,
		&rec_request, "each gets devices of one pool"),
	REC_RECS(struct devices, config, "config", REC_OPTIONAL, MAX_RESULTS, struct config,
		&rec_config, "how they are set up"));

/* What a file asks for. */
struct wanted {
	struct devices devices;
	char *name;      /* of the claim or template; "": it has none */
	json_t *tree;    /* of these */
	json_t *classes; /* name -> config, of the file's DeviceClasses that a request names */
};

/* So that a mistake is reported with its place in the user's file. parent: what has the list config. */
[[nodiscard]] static int check_parameters(const struct allocate_rules *rules, const struct doc *doc, const char *path, const json_t *parent, struct err *err)
{
	JSON_FOR_EACH_AT (i, config, json_object_get(parent, "config")) {
		const json_t *opaque = json_object_get(config, "opaque");
		struct device_config parameters = {};
		const bool is_ours = strcmp(text_at(opaque, "driver"), rules->driver_name) == 0;
		const int rc = is_ours ? parameters_read(json_object_get(opaque, "parameters"), &parameters, err) : 0;

		rec_fini(&rec_device_config, &parameters);
		if (rc < 0 || (rc > 0 && !rules->warn_unknown))
			return err_wrap(err, "%s:%u: %s.config[%zu].opaque", doc_name(doc), line_at_path(doc, opaque, err->message), path, i);
	}
	return 0;
}

[[nodiscard]] static int check_form(const struct allocate_rules *rules, const struct doc *doc, const char *path, struct err *err)
{
	const struct claim_form_rules form = {rules->driver_name, .is_standalone = true};

	return claim_form_check(doc, path, &form, err);
}

/* Of a template the claim that it makes. */
[[nodiscard]] static int read_devices(const struct allocate_rules *rules, const struct doc *doc,
	const struct manifest_object *object, struct wanted *ret, struct err *err)
{
	const bool is_template = strcmp(object->kind, "ResourceClaimTemplate") == 0;
	cleanup_free char *path = xasprintf("%s%sspec.devices", object->path, is_template ? "spec." : "");
	const json_t *spec = json_object_get(doc_root(doc), "spec");

	if (!is_template && strcmp(object->kind, "ResourceClaim") != 0)
		return err_set(err, ERR_INVALID,
			"%s: kind: must be ResourceClaim or ResourceClaimTemplate%s%s",
			doc_name(doc), *object->kind ? ", not " : "", object->kind);
	if (check_form(rules, doc, object->path, err) < 0)
		return -1;
	ret->name = xstrdup(text_at(json_object_get(doc_root(doc), "metadata"), "name"));
	ret->tree = json_incref(json_object_get(is_template ? json_object_get(spec, "spec") : spec, "devices"));
	if (!ret->tree)
		return err_set(err, ERR_INVALID, "%s: %s: is required", doc_name(doc), path);
	if (rec_decode(&rec_devices, ret->tree, REC_STRICT, path, doc_source(doc), &ret->devices, err) < 0)
		return -1;
	return check_parameters(rules, doc, path, ret->tree, err);
}

[[nodiscard]] static int read_class(const struct allocate_rules *rules, const struct doc *doc,
	const struct manifest_object *object, struct wanted *ret, struct err *err)
{
	const char *name = text_at(json_object_get(doc_root(doc), "metadata"), "name");
	const json_t *spec = json_object_get(doc_root(doc), "spec");
	cleanup_free char *path = xasprintf("%sspec", object->path);
	bool is_requested = false;

	LIST_FOR_EACH (const struct request, r, &ret->devices.requests)
		is_requested |= strcmp(r->exactly->class, name) == 0;
	if (!is_requested)
		return 0;
	if (check_form(rules, doc, object->path, err) < 0 || check_parameters(rules, doc, path, spec, err) < 0)
		return -1;
	(void)json_object_set(ret->classes, name, json_object_get(spec, "config"));
	return 0;
}

typedef int object_reader(const struct allocate_rules *rules, const struct doc *doc,
	const struct manifest_object *object, struct wanted *ret, struct err *err);

[[nodiscard]] static int read_object(const struct allocate_rules *rules, const struct manifest *m,
	const struct manifest_object *object, object_reader *read, struct wanted *ret, struct err *err)
{
	struct doc *doc = NULL;
	int r = manifest_open(m, object, &claim_form_mask, rules->driver_name, &doc, err);

	if (r == 0)
		r = read(rules, doc, object, ret, err);
	doc_free(doc);
	return r;
}

[[nodiscard]] static int read_file(const struct allocate_rules *rules, const struct run_claim *file, struct wanted *ret, struct err *err)
{
	static const char *const kinds[] = {"ResourceClaim", "ResourceClaimTemplate", NULL};
	cleanup_manifest struct manifest m = {};
	const struct manifest_object *claim;

	if (manifest_parse(file->file, file->text, strlen(file->text), &m, err) < 0)
		return -1;
	claim = manifest_find(&m, kinds, err);
	if (!claim || read_object(rules, &m, claim, read_devices, ret, err) < 0)
		return -1;
	for (size_t i = 0; i < m.n_objects; i++)
		if (strcmp(m.objects[i].kind, "DeviceClass") == 0 &&
			read_object(rules, &m, &m.objects[i], read_class, ret, err) < 0)
			return -1;
	return 0;
}

/* --- choosing ----------------------------------------------------------------------------- */

static char *pool_of_class(const char *class, const char *driver_name)
{
	const size_t len = strlen(class), tail = strlen(driver_name);

	if (len > tail + 1 && class[len - tail - 1] == '.' &&
		strcmp(class + len - tail, driver_name) == 0)
		return xmemdup0(class, len - tail - 1);
	return xstrdup(class);
}

/* The pool of this name if it has a vfPool; else NULL. */
static const struct pool *find_in_vf_pool(const struct allocate_rules *rules, const char *name)
{
	const struct pool *pool = pool_find(rules->pools, name);

	return pool && pool->vf_pool ? pool : NULL;
}

/* Whether the list has the device, a part of it, or what it is a part of. */
static bool has_any_of(
	const struct allocate_rules *rules, const struct strlist *names, const struct device *device)
{
	for (size_t i = 0; i < names->n; i++) {
		const struct device_row *other = device_row_get(rules->tables, names->v[i]);

		if (strcmp(names->v[i], device->name) == 0 ||
			(other && devices_overlap(other->device, device)))
			return true;
	}
	return false;
}

static bool is_free(const struct allocate_rules *rules, const struct device *device)
{
	return !table_index_first(rules->tables->allocations, ALLOC_BY_DEVICE, device->name) &&
	       !overlap_find(rules->tables, device) && !has_any_of(rules, rules->taken, device);
}

static bool has_taint(const struct device_row *row)
{
	for (size_t i = 0; i < row->faults.n; i++)
		if (row->faults.v[i].effect.v != TAINT_NONE)
			return true;
	return false;
}

[[nodiscard]] static int refuse_faulty(const struct device_row *row, const char *noun, const char *pool, struct err *err)
{
	cleanup_free char *faults = faults_describe(row);

	return err_set(err, ERR_BUSY, "too few devices of %s \"%s\" are free and without a fault; device %s has %s",
		noun, pool, row->name, faults);
}

/* What has been chosen for a claim so far. */
struct choice {
	const struct allocate_rules *rules;
	const char *claim_uid;
	char *name; /* lasting_name() */
	json_t *results;
	struct strlist devices; /* that it has whole */
};

/* The result for this device; NULL: it is not free. Shares that are chosen at the same moment are added up when they are prepared. */
static json_t *take(const struct choice *c, const struct request *r, const struct device *device)
{
	const struct strmap none = {}, *requests = r->exactly->capacity ? &r->exactly->capacity->requests : &none;
	json_t *consumed = NULL;
	cleanup_free char *share_id = NULL;

	if ((device->allow_multiple.v || requests->n) && !(consumed = capacity_book(c->rules->tables, device, requests)))
		return NULL;
	if (!device->allow_multiple.v) {
		json_decref(take_ptr(consumed));
		if (!is_free(c->rules, device) || has_any_of(c->rules, &c->devices, device))
			return NULL;
	}
	if (consumed)
		share_id = xasprintf("%s-%zu", c->claim_uid, json_array_size(c->results));
	return allocated(json_pack("{ss ss ss ss ss* so*}", "request", r->name, "driver", c->rules->driver_name, "pool", c->rules->node_name,
		"device", device->name, "shareID", share_id, "consumedCapacity", consumed));
}

/* Whether one of the claim's devices, from this index on, is a VF of the same port. */
static bool has_port_of(const struct choice *c, size_t first, const struct device *device)
{
	for (size_t i = first; device->part_of && i < c->devices.n; i++)
		if (str_equal(device_row_get(c->rules->tables, c->devices.v[i])->device->part_of, device->part_of))
			return true;
	return false;
}

/* A claim cannot have a constraint here, and the members of a bond must be on different ports. */
static bool wants_other_ports(const struct devices *wanted, const struct request *r, const struct pool *pool)
{
	LIST_FOR_EACH (const struct config, config, &wanted->config)
		if (json_at(config->opaque, "parameters", "bond") && (config->requests.n == 0 || strlist_has(&config->requests, r->name)))
			return true;
	return pool && pool->parameters && pool->parameters->bond;
}

struct ranked_device {
	const struct device_row *row;
	size_t rank, position;
};

static int compare_candidates(const void *left, const void *right)
{
	const struct ranked_device *a = left, *b = right;

	if (a->rank != b->rank)
		return a->rank < b->rank ? -1 : 1;
	return (a->position > b->position) - (a->position < b->position);
}

/* The devices of a pool, in the order in which the request tries them. The caller frees the list. */
static struct ranked_device *list_candidates(const struct choice *c, const struct request *r, const char *pool, size_t *ret_n)
{
	const struct remembered *remembered = c->rules->remembered;
	struct ranked_device *v = xcalloc(table_count(c->rules->tables->devices) + 1, sizeof(*v));
	size_t n = 0;

	FOR_EACH_DEVICE_ROW (row, c->rules->tables) {
		if (!str_equal(row->pool, pool))
			continue;
		v[n] = (struct ranked_device){.row = row, .position = n,
			.rank = remembered ? remembered_rank_device(remembered, c->name, r->name, row->name) : 0};
		n++;
	}
	qsort(v, n, sizeof(*v), compare_candidates);
	*ret_n = n;
	return v;
}

[[nodiscard]] static int choose(struct choice *c, const struct devices *wanted, const struct request *r, struct err *err)
{
	const size_t n = r->exactly->count.set ? (size_t)r->exactly->count.v : 1;
	cleanup_free char *pool = pool_of_class(r->exactly->class, c->rules->driver_name);
	const struct pool *sharing = find_in_vf_pool(c->rules, pool);
	const size_t first = c->devices.n;
	const bool is_bond =
		n > 1 && wants_other_ports(wanted, r, pool_find(c->rules->pools, pool));
	const char *published = sharing ? sharing->vf_pool : pool;
	const struct device_row *faulty = NULL;
	const char *noun;
	size_t in_pool = 0, found = 0;
	cleanup_free struct ranked_device *candidates = list_candidates(c, r, published, &in_pool);

	for (size_t i = 0; i < in_pool && found < n; i++) {
		const struct device_row *row = candidates[i].row;
		json_t *result = is_bond && has_port_of(c, first, row->device) ? NULL : take(c, r, row->device);

		if (result && has_taint(row)) {
			faulty = row;
			json_decref(result);
		} else if (result) {
			(void)json_array_append_new(c->results, result);
			if (!row->device->allow_multiple.v)
				strlist_add(&c->devices, row->name);
			found++;
		}
	}
	if (found == n)
		return 0;
	noun = pool_title_by_name(c->rules->pools, pool).noun;
	if (in_pool == 0) /* only a pool that exists can get devices later */
		return err_set(err, !c->rules->pools || pool_find(c->rules->pools, pool) ? ERR_NOT_FOUND : ERR_INVALID,
			"no %s \"%s\" has devices; 'statctl pools' lists the %ss", noun, pool, noun);
	if (faulty)
		return refuse_faulty(faulty, noun, pool, err);
	return err_set(err, ERR_BUSY, "needs %zu device%s%s, but %s \"%s\" has %zu available (%zu in total%s)",
		n, plural(n), r->exactly->capacity ? " with this capacity left" : is_bond ? " on different ports" : "", noun, pool, found,
		in_pool, sharing ? ", which it shares with the others of its vfPool" : "");
}

[[nodiscard]] static int choose_all(struct choice *c, const struct devices *wanted, struct err *err)
{
	for (size_t i = 0; i < wanted->requests.n; i++)
		if (choose(c, wanted, &wanted->requests.v[i], err) < 0)
			return err_wrap(err, "request %s", wanted->requests.v[i].name);
	return 0;
}

static json_t *config_of(const struct allocate_rules *rules, const struct devices *wanted, const json_t *classes)
{
	json_t *list = json_array();

	LIST_FOR_EACH (const struct request, r, &wanted->requests) {
		cleanup_free char *pool = pool_of_class(r->exactly->class, rules->driver_name);

		if (find_in_vf_pool(rules, pool)) /* as the chart's DeviceClass does */
			(void)json_array_append_new(list, json_pack("{ss s[s] s{ss s{ss}}}", "source", "FromClass", "requests", r->name,
								  "opaque", "driver", rules->driver_name, "parameters", "pool", pool));
		JSON_FOR_EACH (entry, json_object_get(classes, r->exactly->class))
			(void)json_array_append_new(list, json_pack("{ss s[s] sO}", "source", "FromClass", "requests",
								  r->name, "opaque", json_object_get(entry, "opaque")));
	}
	LIST_FOR_EACH (const struct config, c, &wanted->config) {
		json_t *requests = json_array();

		for (size_t r = 0; r < c->requests.n; r++)
			(void)json_array_append_new(requests, json_string(c->requests.v[r]));
		(void)json_array_append_new(list, json_pack("{ss so sO}", "source", "FromClaim",
							  "requests", requests, "opaque", c->opaque));
	}
	return list;
}

static char *lasting_name(const struct allocate_owner *owner, const char *in_file)
{
	cleanup_free char *stem = dns_label_of(in_file, MAX_STEM);
	char *name;

	if (!stem || !str_has_prefix(owner->pod_name, DEFAULT_COMMAND_PREFIX)) {
		free(stem);
		stem = dns_label_of(owner->pod_name, MAX_STEM);
	}
	name = xstrdup(stem);
	for (unsigned n = 2; strlist_has(owner->names_in_use, name); n++) {
		free(name);
		name = xasprintf("%s-%u", stem, n);
	}
	return name;
}

const char *claim_allocated_name(const json_t *claim)
{
	return text_at(json_at(claim, "metadata", "annotations"), CLAIM_POD_CLAIM_NAME);
}

int claim_allocate(const struct allocate_rules *rules, const struct allocate_owner *owner,
	const struct run_claim *file, json_t **ret, struct strlist *chosen, struct err *err)
{
	struct choice choice = {.rules = rules, .claim_uid = owner->claim_name, .results = json_array()};
	struct wanted wanted = {.classes = json_object()};
	int r = read_file(rules, file, &wanted, err);

	if (r == 0)
		choice.name = lasting_name(owner, wanted.name);
	if (r == 0 && choose_all(&choice, &wanted.devices, err) < 0)
		r = err_wrap(err, "%s", file->file);
	if (r == 0) {
		*ret = json_pack("{ss ss s{ss ss ss s{ss}} s{sO} s{s{s{sO so}} s[{ss ss ss}]}}", "apiVersion",
			"resource.k8s.io/v1", "kind", "ResourceClaim", "metadata", "namespace",
			owner->namespace, "name", owner->claim_name, "uid", owner->claim_name,
			"annotations", CLAIM_POD_CLAIM_NAME, choice.name,
			"spec", "devices", wanted.tree, "status", "allocation", "devices", "results", choice.results, "config",
			config_of(rules, &wanted.devices, wanted.classes), "reservedFor", "resource", "pods", "name",
			owner->pod_name, "uid", owner->pod_uid);
		strlist_add_all(chosen, &choice.devices);
	}
	json_decref(choice.results);
	free(choice.name);
	strlist_fini(&choice.devices);
	rec_fini(&rec_devices, &wanted.devices);
	free(wanted.name);
	json_decref(wanted.tree);
	json_decref(wanted.classes);
	return r;
}
