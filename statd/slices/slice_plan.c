/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pool's slices carry a generation. A reader takes those of the highest one, and waits
 * until there are as many as each says that there are. So a change of a single slice is written
 * as it is, while one that concerns several gets a new generation, which is then written to all:
 * no reader ever mixes two states of the pool.
 *
 *	deleted   slices of another pool, of an older generation, with an index that is not
 *	          needed or that another has too, or with a name that has none
 *	replaced  slices whose devices, number of slices or generation changed
 *	created   what is missing
 *
 * in this order. The generation stays if none is created and at most one is replaced; else it
 * grows by one and all are replaced.
 *
 * When bringing a new generation to all slices is interrupted by an error, the next attempt goes
 * on with it: those that still have the old one are replaced, not deleted and made again. Only
 * this process knows that: after a restart they count as obsolete, as they do to any other
 * publisher.
 *
 * Slices are found again by the index that their names begin with. slice_order.h decides in which
 * order the scheduler meets the devices.
 */
#include "statd/slices/slice_plan.h"

#include <string.h>
#include <sys/random.h>

#include "statd/slices/faults.h"
#include "statd/slices/publish.h"
#include "statd/slices/slice_form.h"
#include "statd/slices/slice_order.h"

/* --- layout ------------------------------------------------------------------------------- */

size_t slice_count(size_t n_devices)
{
	return n_devices ? (n_devices + SLICE_MAX_DEVICES - 1) / SLICE_MAX_DEVICES : 1;
}

static int compare_hints(const void *a, const void *b)
{
	const struct slice_hint *ha = a, *hb = b;

	if (ha->name != hb->name)
		return ha->name < hb->name ? -1 : 1;
	return (ha->slice > hb->slice) - (ha->slice < hb->slice);
}

/* n_slices if there is no hint. */
static size_t find_hint(
	const struct slice_hint *hints, size_t n_hints, uint64_t name, size_t n_slices)
{
	size_t low = 0, high = n_hints;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (hints[middle].name < name)
			low = middle + 1;
		else
			high = middle;
	}
	return low < n_hints && hints[low].name == name ? hints[low].slice : n_slices;
}

void slice_layout(const uint64_t *names, size_t n_devices, struct slice_hint *hints,
	size_t n_hints, size_t *ret_slice)
{
	const size_t n_slices = slice_count(n_devices);
	cleanup_free size_t *filled = xcalloc(n_slices, sizeof(*filled));
	size_t free_slice = 0;

	qsort(hints, n_hints, sizeof(*hints), compare_hints);
	for (size_t i = 0; i < n_devices; i++) {
		size_t slice = find_hint(hints, n_hints, names[i], n_slices);

		if (slice < n_slices && filled[slice] < SLICE_MAX_DEVICES)
			filled[slice]++;
		else
			slice = n_slices;
		ret_slice[i] = slice;
	}
	for (size_t i = 0; i < n_devices; i++) {
		if (ret_slice[i] < n_slices)
			continue;
		while (filled[free_slice] == SLICE_MAX_DEVICES)
			free_slice++; /* n_slices were counted so that there is one */
		ret_slice[i] = free_slice;
		filled[free_slice]++;
	}
}

/* --- names -------------------------------------------------------------------------------- */

#define MIN_WIDTH 5
/* As the API server does it: a name is cut so that the random part ends it at 63. */
#define MAX_BASE  58
#define ALPHABET  "bcdfghjklmnpqrstvwxz2456789" /* spells no words */

unsigned slice_index_width(size_t n_slices)
{
	unsigned width = MIN_WIDTH;

	while (width < 16 && n_slices > 0 && (n_slices - 1) >> (4 * width))
		width++;
	return width;
}

long slice_name_index(const char *name, size_t n_slices)
{
	unsigned width = slice_index_width(n_slices);

	if (strspn(name, "0123456789abcdef") != width || name[width] != '-')
		return -1;
	return strtol(name, NULL, 16);
}

void slice_suffix_new(char ret[static SLICE_SUFFIX_SIZE])
{
	uint8_t bytes[SLICE_SUFFIX_SIZE - 1];

	if (getrandom(bytes, sizeof(bytes), 0) != (ssize_t)sizeof(bytes))
		abort(); /* a few bytes are always returned whole: random(4) */
	for (size_t i = 0; i < sizeof(bytes); i++)
		ret[i] = ALPHABET[bytes[i] % (sizeof(ALPHABET) - 1)];
	ret[sizeof(bytes)] = '\0';
}

char *slice_name(size_t index, size_t n_slices, const char *driver_name, const char *node_name,
	const char *suffix)
{
	cleanup_free char *base = xasprintf("%0*zx-%s-%s-", (int)slice_index_width(n_slices),
		index, driver_name, node_name);

	return xasprintf("%.*s%s", MAX_BASE, base, suffix);
}

/* --- operations --------------------------------------------------------------------------- */

/* It is not reached by counting: another client wrote it, and it leaves no higher one. */
static bool is_last_generation(int64_t generation)
{
	return generation == INT64_MAX;
}

static int64_t highest_generation(struct slice_record *const *records, size_t n)
{
	int64_t highest = 0;

	for (size_t i = 0; i < n; i++)
		if (records[i]->in_pool && !is_last_generation(records[i]->generation))
			highest = MAX(highest, records[i]->generation);
	return highest;
}

static bool is_current(
	const struct slice_record *record, int64_t highest, struct slice_bump bump)
{
	if (!record->in_pool)
		return false;
	return record->generation == highest ||
	       (bump.to == highest && record->generation == bump.from);
}

/* The slot that the record is of; NULL if it is obsolete. */
static struct slice_slot *slot_of(const struct slice_plan *plan,
	const struct slice_record *record, struct slice_bump bump)
{
	long index = slice_name_index(record->name, plan->n_slots);

	if (!is_current(record, plan->highest, bump) || index < 0 ||
		(size_t)index >= plan->n_slots || plan->slots[index].record)
		return NULL;
	return &plan->slots[index];
}

void slice_plan_match(struct slice_plan *ret, struct slice_record *const *records, size_t n,
	size_t n_slices, struct slice_bump bump)
{
	*ret = (struct slice_plan){
		.n_slots = n_slices,
		.slots = xcalloc(n_slices, sizeof(*ret->slots)),
		.obsolete = xcalloc(n + 1, sizeof(*ret->obsolete)),
		.highest = highest_generation(records, n),
	};
	/* another client went further: begin from there */
	if (bump.to < ret->highest)
		bump = (struct slice_bump){};
	ret->highest = MAX(ret->highest, bump.to);
	for (size_t i = 0; i < n; i++) {
		struct slice_slot *slot = slot_of(ret, records[i], bump);

		if (slot)
			slot->record = records[i];
		else
			ret->obsolete[ret->n_obsolete++] = records[i];
	}
	ret->generation = bump.to;
}
static size_t add_hints(
	struct slice_hint *hints, const struct slice_record *record, size_t slice)
{
	for (size_t i = 0; i < record->n_members; i++)
		hints[i] = (struct slice_hint){record->members[i], slice};
	return record->n_members;
}

/* Also from slices that are obsolete, for one that is made anew gets the same devices. A new array
 * of at most n_members. */
static struct slice_hint *collect_hints(
	const struct slice_plan *plan, size_t n_members, size_t *ret_n)
{
	struct slice_hint *hints = xcalloc(n_members + 1, sizeof(*hints));
	size_t n = 0;

	for (size_t i = 0; i < plan->n_slots; i++)
		if (plan->slots[i].record)
			n += add_hints(hints + n, plan->slots[i].record, i);
	for (size_t i = 0; i < plan->n_obsolete; i++) {
		long index = slice_name_index(plan->obsolete[i]->name, plan->n_slots);

		if (index >= 0 && (size_t)index < plan->n_slots && !plan->slots[index].record)
			n += add_hints(hints + n, plan->obsolete[i], (size_t)index);
	}
	*ret_n = n;
	return hints;
}

/* Counters need slices of their own. Behind the devices, so that these stay where they are. */
static void put_counters(struct slice_plan *plan, size_t n_slots_before,
	const struct table_row *const *rows, size_t n)
{
	size_t n_sets = 0;

	for (size_t i = 0; i < n; i++) {
		struct slice_slot *slot;

		if (!publish_has_counters(device_row_of(rows[i])))
			continue;
		slot = &plan->slots[n_slots_before + n_sets++ / SLICE_MAX_COUNTER_SETS];
		slot->has_counters = true;
		slot->rows[slot->n_rows++] = rows[i];
	}
}

/* slots: the slice that each device has so far. */
static void put_devices(struct slice_plan *plan, const struct tables *tables,
	const struct table_row *const *rows, const size_t *slots, size_t n, bool is_sorted)
{
	cleanup_free struct order_device *devices = xcalloc(n + 1, sizeof(*devices));
	cleanup_free size_t *order = xcalloc(n + 1, sizeof(*order));

	for (size_t i = 0; i < n; i++) {
		const struct device_row *row = device_row_of(rows[i]);

		devices[i] = (struct order_device){.pool = row->pool,
			.is_taken = !row->device->allow_multiple.v &&
				    table_index_first(tables->allocations, ALLOC_BY_DEVICE, row->name),
			.slice = slots[i]};
	}
	plan->moves_devices = slice_order(devices, n, is_sorted, order);
	for (size_t i = 0; i < n; i++) {
		struct slice_slot *slot = &plan->slots[devices[order[i]].slice];

		slot->rows[slot->n_rows++] = rows[order[i]];
	}
}

void slice_plan_init(struct slice_plan *ret, const struct tables *tables,
	struct slice_record *const *records, size_t n, struct slice_bump bump, bool is_sorted)
{
	const size_t max = table_count(tables->devices) + 1;
	cleanup_free const struct table_row **rows = xcalloc(max, sizeof(*rows));
	cleanup_free uint64_t *names = xcalloc(max, sizeof(*names));
	cleanup_free size_t *slots = xcalloc(max, sizeof(*slots));
	cleanup_free struct slice_hint *hints = NULL;
	size_t n_devices = 0, n_members = 0, n_hints, n_sets = 0;

	for (const struct table_row *row = publish_first(tables); row; row = publish_next(row)) {
		n_sets += publish_has_counters(device_row_of(row));
		names[n_devices] = slice_name_digest(row->key);
		rows[n_devices++] = row;
	}
	for (size_t i = 0; i < n; i++)
		n_members += records[i]->n_members;
	slice_plan_match(ret, records, n,
		slice_count(n_devices) + (n_sets + SLICE_MAX_COUNTER_SETS - 1) / SLICE_MAX_COUNTER_SETS,
		bump);
	ret->revision = table_revision(tables->devices);
	hints = collect_hints(ret, n_members, &n_hints);
	slice_layout(names, n_devices, hints, n_hints, slots);
	put_devices(ret, tables, rows, slots, n_devices, is_sorted);
	put_counters(ret, slice_count(n_devices), rows, n_devices);
}

static bool is_right(const struct slice_plan *plan, const struct slice_slot *slot)
{
	return !slot->changed && slot->record->generation == plan->generation &&
	       slot->record->count == (int64_t)plan->n_slots;
}

static void count_writes(struct slice_plan *plan)
{
	plan->n_changed = plan->n_missing = 0;
	for (size_t i = 0; i < plan->n_slots; i++)
		if (!plan->slots[i].record)
			plan->n_missing++;
		else if (!is_right(plan, &plan->slots[i]))
			plan->n_changed++;
}

void slice_plan_decide(struct slice_plan *plan)
{
	const bool is_resumed = plan->generation > 0;

	if (!is_resumed)
		plan->generation = plan->highest;
	count_writes(plan);
	if (is_resumed || (plan->n_missing == 0 && plan->n_changed <= 1))
		return;
	plan->generation++;
	count_writes(plan);
}

/* The steps: first each obsolete slice, then each that may be to replace, then each that may be
 * to create. */
enum slice_op slice_plan_next(const struct slice_plan *plan, size_t *at, size_t *ret_index)
{
	const size_t creations = plan->n_obsolete + plan->n_slots;

	for (; *at < creations + plan->n_slots; ++*at) {
		const struct slice_slot *slot;

		*ret_index = *at;
		if (*at < plan->n_obsolete)
			return SLICE_OP_DELETE;
		*ret_index = (*at - plan->n_obsolete) % plan->n_slots;
		slot = &plan->slots[*ret_index];
		if (*at >= creations && !slot->record)
			return SLICE_OP_CREATE;
		if (*at < creations && slot->record && !is_right(plan, slot))
			return SLICE_OP_REPLACE;
	}
	return SLICE_OP_NONE;
}

void slice_plan_fini(struct slice_plan *plan)
{
	free(plan->slots);
	free(plan->obsolete);
	*plan = (struct slice_plan){};
}

/* --- objects ------------------------------------------------------------------------------ */

json_t *slice_head(const char *driver_name, const char *node_name, const char *node_uid)
{
	json_t *head = json_pack("{s:s, s:s, s:{}, s:{s:s, s:s}}", "apiVersion",
		"resource.k8s.io/v1", "kind", "ResourceSlice", "metadata", "spec", "driver",
		driver_name, "nodeName", node_name);

	if (node_uid)
		(void)json_object_set_new(json_object_get(head, "metadata"), "ownerReferences",
			json_pack("[{s:s, s:s, s:s, s:s, s:b}]", "apiVersion", "v1", "kind",
				"Node", "name", node_name, "uid", node_uid, "controller", 1));
	return head;
}

static json_t *build_metadata(
	const json_t *head, const struct slice_record *record, const char *name)
{
	json_t *metadata = json_copy(json_object_get(head, "metadata")), *attached;

	(void)json_object_set_new(metadata, "name", json_string(name));
	if (!record)
		return metadata;
	attached = record->attached ? json_loads(record->attached, 0, NULL) : NULL;
	(void)json_object_update(metadata, attached);
	json_decref(attached);
	(void)json_object_set_new(metadata, "uid", json_string(record->uid));
	(void)json_object_set_new(
		metadata, "resourceVersion", json_string(record->resource_version));
	return metadata;
}

json_t *slice_build(
	const struct slice_plan *plan, size_t index, const json_t *head, const char *name)
{
	const struct slice_slot *slot = &plan->slots[index];
	json_t *object = json_copy((json_t *)(uintptr_t)head), *entries = json_array(),
	       *spec = json_copy(json_object_get(head, "spec"));

	for (size_t i = 0; i < slot->n_rows; i++) {
		const struct device_row *row = device_row_of(slot->rows[i]);
		json_t *entry = slot->has_counters ? publish_counters(row) : publish_device(row);

		if (!entry)
			continue;
		if (!slot->has_counters && !plan->no_taints)
			faults_add_taints(row, json_string_value(json_object_get(spec, "driver")), entry);
		(void)json_array_append_new(entries, entry);
	}
	(void)json_object_set_new(spec, "pool",
		json_pack("{s:O, s:I, s:I}", "name", json_object_get(spec, "nodeName"),
			"generation", (json_int_t)plan->generation, "resourceSliceCount",
			(json_int_t)plan->n_slots));
	if (json_array_size(entries) > 0)
		(void)json_object_set(
			spec, slot->has_counters ? "sharedCounters" : "devices", entries);
	json_decref(entries);
	(void)json_object_set_new(object, "spec", spec);
	(void)json_object_set_new(object, "metadata", build_metadata(head, slot->record, name));
	return object;
}
