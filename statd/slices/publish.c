/* SPDX-License-Identifier: Apache-2.0 */
/*
 * publish_place() decides for each device in which logical pool it is offered, or why in none,
 * from the tables, the configured pools and the known problems of devices. The slices are
 * created from the columns that users see, so both always agree.
 *
 * An allocation ties its device to a pool: a workload that got the device from one pool must not
 * see it move to another. If allocations contradict each other, or name a pool that no longer
 * exists, the device is not offered until they are deleted.
 *
 * A device and its parts (a physical function and its virtual functions) are offered together
 * only with counters, which the scheduler adds up: the whole consumes all, a part one. Without
 * them the parts are offered alone. The scheduler counts only devices that are offered, so a whole
 * is hidden while a claim has a part that is hidden.
 *
 * The parts that the API would refuse are determined when a device changes, and not each time
 * that it is placed. They do not depend on the pool.
 */
#include "statd/slices/publish.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "common/base/hash.h"
#include "common/record/json_member.h"
#include "statd/slices/slice_form.h"
#include "statd/slices/slice_limits.h"
#include "statd/tables/overlap.h"

/* --- flaws -------------------------------------------------------------------------------- */

#define NOTE_MAX 1000 /* bytes: less than the column takes */

struct flaw {
	UT_hash_handle hh; /* by device */
	char *device, *note;
	bool hides;
	uint64_t
		refused; /* slice_part_digest() of what the server refused; 0: our own check did */
};

static void flaw_drop(struct flaws *flaws, struct flaw *flaw)
{
	if (!flaw)
		return;
	HASH_DEL(flaws->flaws, flaw);
	free(flaw->device);
	free(flaw->note);
	free(flaw);
}

void flaws_fini(struct flaws *flaws)
{
	HASH_FOR_EACH (struct flaw, flaw, flaws->flaws)
		flaw_drop(flaws, flaw);
	strlist_fini(&flaws->without_router);
}

static struct flaw *flaw_of(const struct flaws *flaws, const char *device)
{
	return HASH_GET(flaws->flaws, device);
}

/* Takes note. */
static struct flaw *flaw_set(struct flaws *flaws, const char *device, char *note, bool hides)
{
	struct flaw *flaw;

	flaw_drop(flaws, flaw_of(flaws, device));
	flaw = NEW(struct flaw, .device = xstrdup(device), .note = note, .hides = hides);
	HASH_ADD_KEYPTR(hh, flaws->flaws, flaw->device, strlen(flaw->device), flaw);
	return flaw;
}

/* n as the counters of a set, at least 1. */
static json_t *count_parts(int64_t n)
{
	cleanup_free char *text = xasprintf("%" PRId64, MAX(n, (int64_t)1));

	return json_pack("{s:{s:s}}", "parts", "value", text);
}

#define OWN_ATTRIBUTES 2 /* that each device gets here */

/* Those of the configuration come first, because the last ones are left out of a slice that has no room. They do not
 * replace what the manager reports. */
static json_t *all_attributes(const struct device *device, const char *pool, const char *manager,
	const struct multus_device *multus, const struct packed *configured)
{
	json_t *attributes = device->attributes ? packed_open(device->attributes) : json_object();

	if (configured) {
		json_t *both = packed_open(configured);

		(void)json_object_update_new(both, attributes);
		attributes = both;
	}
	(void)json_object_set_new(attributes, "pool", json_pack("{s:s}", "string", pool));
	(void)json_object_set_new(
		attributes, "deviceManager", json_pack("{s:s}", "string", manager));
	if (!multus)
		return attributes;
	(void)json_object_set_new(
		attributes, MULTUS_DEVICE_ID, json_pack("{s:s}", "string", multus->device_id));
	(void)json_object_set_new(
		attributes, MULTUS_RESOURCE_NAME, json_pack("{s:s}", "string", multus->resource_name));
	return attributes;
}

static json_t *open_device(const struct device_row *row, const char *pool, const struct multus_device *multus,
	const struct packed *configured)
{
	const struct device *device = row->device;
	json_t *object = json_pack("{s:s, s:o}", "name", row->name, "attributes",
		all_attributes(device, pool, row->manager, multus, configured));

	if (packed_size(device->capacity) > 0)
		(void)json_object_set_new(object, "capacity", packed_open(device->capacity));
	if (device->allow_multiple.v)
		(void)json_object_set_new(object, "allowMultipleAllocations", json_true());
	if (row->counter_set)
		(void)json_object_set_new(object, "consumesCounters",
			json_pack("[{s:s, s:o}]", "counterSet", row->counter_set, "counters",
				count_parts(device->parts.set ? device->parts.v : 1)));
	return object;
}

void flaws_refuse(struct flaws *flaws, const struct device_row *row, const char *why)
{
	json_auto_t *device = open_device(row, "", NULL, NULL);
	struct flaw *flaw = flaw_set(flaws, row->name,
		xasprintf("device cannot be published: %.*s", NOTE_MAX / 2, why), true);

	flaw->refused = slice_part_digest(device);
}

static void flaws_check(struct flaws *flaws, const struct device_row *row)
{
	struct flaw *flaw = flaw_of(flaws, row->name);
	char *note = NULL;
	json_auto_t *device = NULL;
	int outcome;

	if (!flaw && slice_limits_pass(row->name, row->device->attributes, row->device->capacity, OWN_ATTRIBUTES))
		return;
	device = open_device(row, "", NULL, NULL);
	if (flaw && flaw->refused && flaw->refused == slice_part_digest(device))
		return;
	flaw_drop(flaws, flaw);
	outcome = slice_limits_apply(device, &note);
	if (outcome != 0)
		(void)flaw_set(flaws, row->name, note, outcome < 0);
}

static void flaws_sweep(struct flaws *flaws, const struct tables *tables)
{
	HASH_FOR_EACH (struct flaw, flaw, flaws->flaws)
		if (!device_row_get(tables, flaw->device))
			flaw_drop(flaws, flaw);
}

/* --- placement ---------------------------------------------------------------------------- */

/* Names in a note; with 64 bytes each it stays well under the column's 1024. */
#define NOTE_MAX_POOLS 8

static char *note_pools(const char *text, const struct strlist *names)
{
	struct buf note = BUF_INIT;

	buf_puts(&note, text);
	for (size_t i = 0; i < MIN(names->n, (size_t)NOTE_MAX_POOLS); i++)
		buf_printf(&note, "%s %s", i ? "," : ":", names->v[i]);
	if (names->n > NOTE_MAX_POOLS)
		buf_printf(&note, " and %zu more", names->n - NOTE_MAX_POOLS);
	return buf_take(&note);
}

/* first is the first allocation of the device, which has at least one. A pod for which Multus has yet to attach it
 * must find it as it was prepared. */
static void place_allocated(
	const struct pool_list *pools, const struct tables *tables, const struct alloc_row *first, struct placement *ret)
{
	cleanup_strlist struct strlist names = {};
	const struct pool *pool;

	FOR_EACH_ALLOC_ROW_WITH (row, tables, ALLOC_BY_DEVICE, first->device_name)
		strlist_add_once(&names, row->logical_pool ? row->logical_pool : "");
	pool = names.n == 1 ? pool_find(pools, names.v[0]) : NULL;
	if (strlist_has(&names, "")) {
		ret->note = xstrdup("device has an allocation from no pool");
	} else if (names.n > 1) {
		ret->note = note_pools("device has allocations from multiple pools", &names);
		ret->level = LOG_ERROR;
	} else if (!pool || !pool->filter) {
		cleanup_free char *text = xasprintf("device has an allocation from a %s that is not configured",
			pool_title_by_name(pools, first->logical_pool).noun);

		ret->note = note_pools(text, &names);
	} else {
		ret->pool = pool_published_name(pool);
		ret->multus = multus_copy(first->multus);
	}
}

static void place_free(
	const struct pool_list *pools, const struct device_row *row, struct placement *ret)
{
	const struct manager_type *manager = manager_type_parse(row->manager);
	cleanup_strlist struct strlist names = {};
	const struct pool *pool = pool_resolve(pools, manager, row->device, &names);
	struct err err;

	if (!pool) {
		const char *kind = row->device->infiniband.v ? POOL_INFINIBAND : row->device->parts.set ? POOL_PHYSICAL : NULL;

		ret->note = kind ? xasprintf("device matches no pool that offers %s", kind) : xstrdup("device matches no pool");
		return;
	}
	if (pool_multus(pool, manager, row->device, &ret->multus, &err) < 0) {
		ret->note = xstrdup(err.message);
		return;
	}
	ret->pool = pool_published_name(pool);
	if (names.n > 1) {
		ret->note = note_pools(pool->is_network ? "device matches multiple networks" : "device matches multiple pools", &names);
		ret->level = LOG_ERROR;
	}
}

static void hide(struct placement *p, char *why)
{
	free(p->note);
	p->note = why;
	p->pool = NULL;
}

static void add_warning(const char *note, bool hides, struct placement *ret)
{
	cleanup_free char *placed = ret->note;

	if (hides)
		ret->pool = NULL;
	ret->note = placed && !hides ? xasprintf("%s; %s", note, placed) : xstrdup(note);
	if (strlen(ret->note) > NOTE_MAX) {
		ret->note[NOTE_MAX] = '\0';
		str_sanitize(ret->note); /* what is cut may have been in a character */
	}
	ret->level = MIN(ret->level, LOG_WARN);
}

static void warn_of_replaced(const struct device *device, struct placement *ret)
{
	json_auto_t *configured = packed_open(ret->attributes), *reported = packed_open(device->attributes);

	JSON_FOR_EACH_MEMBER (name, unused, configured) {
		cleanup_free char *note = json_object_get(reported, name)
			? xasprintf("attribute '%s' of the configuration is left out: the device has its own", name) : NULL;

		if (note)
			add_warning(note, false, ret);
	}
}

/* With attributes of the configuration, what has no room depends on the pool, so it is not among the flaws. */
static void mind_attributes(const struct pool_list *pools, const struct flaw *flaw, const struct device_row *row,
	struct placement *ret)
{
	cleanup_free char *note = NULL;
	json_auto_t *device = NULL;
	int outcome;

	if (!ret->pool)
		return;
	ret->attributes = pool_attributes(pools, ret->pool, manager_type_parse(row->manager), row->device);
	if (flaw && (flaw->hides || !ret->attributes)) {
		add_warning(flaw->note, flaw->hides, ret);
	} else if (ret->attributes) {
		warn_of_replaced(row->device, ret);
		device = open_device(row, ret->pool, ret->multus, ret->attributes);
		outcome = slice_limits_apply(device, &note);
		if (outcome != 0)
			add_warning(note, outcome < 0, ret);
	}
}

static bool needs_runtime(const struct device_row *row, const struct multus_device *multus)
{
	return !multus && device_needs_attach(manager_type_parse(row->manager), row->device);
}

/* The publisher logs this once for all devices. */
static void mind_fronts(const struct flaws *flaws, const struct device_row *row, struct placement *ret)
{
	if (!ret->pool || !(flaws->no_kubelet || (flaws->no_runtime && needs_runtime(row, ret->multus))))
		return;
	hide(ret, xstrdup(flaws->no_kubelet ? flaws->no_kubelet : PUBLISH_NO_RUNTIME));
	ret->level = LOG_DEBUG;
}

static void mind_router(const struct flaws *flaws, struct placement *ret)
{
	if (!ret->pool || !strlist_has(&flaws->without_router, ret->pool))
		return;
	hide(ret, xstrdup(PUBLISH_NO_ROUTER));
	ret->level = LOG_DEBUG;
}

static void mind_children(const struct tables *tables, const struct device_row *row, struct placement *ret)
{
	const char *child = ret->pool ? overlap_find_child(tables, row->device) : NULL;

	if (child)
		hide(ret, xasprintf("device stays on the host, for its child %s", child));
}

static void mind_parent(const struct tables *tables, const struct device_row *row, struct placement *ret)
{
	const struct alloc_row *held = ret->pool ? overlap_find_parent(tables, row->device) : NULL;

	if (held)
		hide(ret, xasprintf("device is a part of %s, which a claim has", held->device_name));
}

static bool is_spare(const struct flaws *flaws, const struct device *device)
{
	if (!device->form.set)
		return false;
	return flaws->no_shares ? device->allow_multiple.v : device->form.v == FORM_SPARE;
}

/* Without regard to its parts, or to the device that it is a part of. */
static void place_alone(const struct tables *tables, const struct pool_list *pools,
	const struct flaws *flaws, const struct device_row *row, struct placement *ret)
{
	const struct table_row *allocation =
		table_index_first(tables->allocations, ALLOC_BY_DEVICE, row->name);

	if (is_spare(flaws, row->device)) {
		*ret = (struct placement){.level = LOG_DEBUG,
			.note = xstrdup("device is not offered to new claims, because the setting \"shared\" has changed")};
		return;
	}
	*ret = (struct placement){.level = LOG_INFO};
	if (allocation)
		place_allocated(pools, tables, alloc_row_of(allocation), ret);
	else
		place_free(pools, row, ret);
	mind_attributes(pools, flaw_of(flaws, row->name), row, ret);
	mind_children(tables, row, ret);
	mind_parent(tables, row, ret);
	mind_fronts(flaws, row, ret);
	mind_router(flaws, ret);
}

static bool is_hidden(const struct tables *tables, const struct pool_list *pools,
	const struct flaws *flaws, const struct device_row *part)
{
	struct placement p;
	bool hidden;

	place_alone(tables, pools, flaws, part, &p);
	hidden = !p.pool;
	placement_fini(&p);
	return hidden;
}

/* The name of a part that a claim has and that is not offered, or no longer in the inventory; NULL: none. */
static const char *find_hidden_part(const struct tables *tables, const struct pool_list *pools,
	const struct flaws *flaws, const struct device_row *whole)
{
	FOR_EACH_ALLOC_ROW (a, tables) {
		const struct device_row *part = device_row_get(tables, a->device_name);
		const struct device *device = part ? part->device : a->prepared;

		if (device && str_equal(device->part_of, whole->name) &&
			(!part || is_hidden(tables, pools, flaws, part)))
			return a->device_name;
	}
	return NULL;
}

static void place_whole(const struct tables *tables, const struct pool_list *pools,
	const struct flaws *flaws, const struct device_row *row, struct placement *ret)
{
	const char *part;

	if (flaws->no_counters) {
		hide(ret, xstrdup("device is not offered beside its parts: " PUBLISH_NO_COUNTERS));
		return;
	}
	part = find_hidden_part(tables, pools, flaws, row);
	if (part)
		hide(ret, xasprintf("a claim has %s, a part of the device that is not offered", part));
	else
		ret->counter_set = row->name;
}

static void place_part(const struct tables *tables, const struct device *part, struct placement *ret)
{
	const struct device_row *whole = device_row_get(tables, part->part_of);

	if (whole && whole->pool && whole->device->parts.set)
		ret->counter_set = part->part_of;
	else if (table_index_first(tables->allocations, ALLOC_BY_DEVICE, part->part_of))
		hide(ret, xasprintf("device is a part of %s, which a claim has", part->part_of));
}

void publish_place(const struct tables *tables, const struct pool_list *pools,
	const struct flaws *flaws, const struct device_row *row, struct placement *ret)
{
	place_alone(tables, pools, flaws, row, ret);
	if (!ret->pool)
		return;
	if (row->device->part_of)
		place_part(tables, row->device, ret);
	else if (row->device->parts.set)
		place_whole(tables, pools, flaws, row, ret);
}

void placement_fini(struct placement *placement)
{
	free(placement->note);
	free(placement->attributes);
	multus_free(placement->multus);
	*placement = (struct placement){};
}

static bool is_same_multus(const struct multus_device *a, const struct multus_device *b)
{
	return a && b ? rec_equal(&rec_multus_device, a, b) : a == b;
}

static void annotate(
	struct table *devices, const struct device_row *row, const struct placement *p)
{
	struct device_row noted;
	struct err err = ERR_INIT;
	int outcome;

	if (str_equal(row->pool, p->pool) && str_equal(row->note, p->note) &&
		is_same_multus(row->multus, p->multus) && str_equal(row->counter_set, p->counter_set) &&
		packed_equal(row->own_attributes, p->attributes))
		return;
	if (p->note && !str_equal(row->note, p->note))
		log_record(p->level,
			FIELDS(F("device", row->name), F("manager", row->manager), F("pool", p->pool)),
			"%s", p->note);
	rec_copy(&rec_device_row, &noted, row);
	str_replace(&noted.pool, p->pool);
	str_replace(&noted.note, p->note);
	multus_free(noted.multus);
	noted.multus = multus_copy(p->multus);
	str_replace(&noted.counter_set, p->counter_set);
	free(noted.own_attributes);
	noted.own_attributes = packed_copy(p->attributes);
	outcome = table_update(devices, &noted, &err);
	assert(outcome >= 0); /* the row is in the caller's hands */
}

static void annotate_row(struct tables *tables, const struct pool_list *pools,
	const struct flaws *flaws, const struct device_row *row)
{
	struct placement p;

	publish_place(tables, pools, flaws, row, &p);
	annotate(tables->devices, row, &p);
	placement_fini(&p);
}

static void annotate_parts(struct tables *tables, const struct pool_list *pools,
	const struct flaws *flaws, const char *whole)
{
	FOR_EACH_DEVICE_ROW (row, tables)
		if (str_equal(row->device->part_of, whole))
			annotate_row(tables, pools, flaws, row);
}

/* A part was claimed or is free again. Nearly always both are offered, and the whole stays as it is. */
static void annotate_whole_of(struct tables *tables, const struct pool_list *pools,
	const struct flaws *flaws, const struct device_row *part)
{
	cleanup_free char *name = xstrdup(part->device->part_of);
	const struct device_row *whole = device_row_get(tables, name);
	bool was_offered;

	if (!whole || (part->pool && whole->pool))
		return;
	was_offered = whole->pool != NULL;
	annotate_row(tables, pools, flaws, whole);
	whole = device_row_get(tables, name);
	if ((whole->pool != NULL) != was_offered)
		annotate_parts(tables, pools, flaws, name);
}

/* A claim has got a parent, or has freed it. That is rare, so the children of all parents are placed again. */
static void annotate_children(struct tables *tables, const struct pool_list *pools, const struct flaws *flaws)
{
	FOR_EACH_DEVICE_ROW (row, tables)
		if (row->device->parent)
			annotate_row(tables, pools, flaws, row);
}

void publish_annotate_device(struct tables *tables, const struct pool_list *pools,
	const struct flaws *flaws, const char *name)
{
	const struct device_row *row = device_row_get(tables, name);

	if (!row)
		return;
	if (overlap_find_child(tables, row->device))
		annotate_children(tables, pools, flaws);
	annotate_row(tables, pools, flaws, row);
	row = device_row_get(tables, name);
	if (row->device->parts.set)
		annotate_parts(tables, pools, flaws, name);
	else if (row->device->part_of)
		annotate_whole_of(tables, pools, flaws, row);
}

/* Wholes come first: their parts depend on where they are. */
void publish_annotate(struct tables *tables, const struct pool_list *pools, struct flaws *flaws)
{
	db_begin(tables->db);
	TABLE_FOR_EACH (at, tables->devices) {
		if (at->revision > flaws->checked)
			flaws_check(flaws, device_row_of(at));
		if (device_row_of(at)->device->parts.set)
			annotate_row(tables, pools, flaws, device_row_of(at));
	}
	FOR_EACH_DEVICE_ROW (row, tables)
		if (!row->device->parts.set)
			annotate_row(tables, pools, flaws, row);
	flaws_sweep(flaws, tables);
	flaws->checked = db_revision(tables->db); /* the columns written here need no second check */
	db_commit(tables->db);
}

/* --- devices ------------------------------------------------------------------------------ */

struct packed *publish_metadata(const struct device *device, const char *pool, const char *manager,
	const struct multus_device *multus, const struct packed *configured)
{
	json_auto_t *object = json_pack(
		"{s:s, s:o}", "name", device->name, "attributes", all_attributes(device, pool, manager, multus, configured));

	if (!multus) { /* draplugind knows the devices that Multus attaches by these */
		(void)json_object_del(json_object_get(object, "attributes"), MULTUS_DEVICE_ID);
		(void)json_object_del(json_object_get(object, "attributes"), MULTUS_RESOURCE_NAME);
	}
	slice_limits_filter(object);
	return packed_new(json_object_get(object, "attributes"));
}

static const struct table_row *offered(const struct table_row *row)
{
	while (row && !device_row_of(row)->pool)
		row = table_next(row);
	return row;
}

const struct table_row *publish_first(const struct tables *tables)
{
	return offered(table_first(tables->devices));
}

const struct table_row *publish_next(const struct table_row *row)
{
	return offered(table_next(row));
}

bool publish_needs_runtime(const struct tables *tables)
{
	for (const struct table_row *at = publish_first(tables); at; at = publish_next(at))
		if (needs_runtime(device_row_of(at), device_row_of(at)->multus))
			return true;
	return false;
}

bool publish_has_counters(const struct device_row *row)
{
	return str_equal(row->counter_set, row->name);
}

json_t *publish_counters(const struct device_row *row)
{
	return json_pack("{s:s, s:o}", "name", row->name, "counters", count_parts(row->device->parts.v));
}

json_t *publish_device(const struct device_row *row)
{
	cleanup_free char *note = NULL;
	json_auto_t *device = open_device(row, row->pool, row->multus, row->own_attributes);

	return slice_limits_apply(device, &note) < 0 ? NULL : take_ptr(device);
}
