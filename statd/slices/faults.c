/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A device that its manager could not free stays held by its claim, so no other claim gets it by mistake. It is a
 * fault as well, so that the scheduler does not choose it and a user sees why.
 */
#include "statd/slices/faults.h"

#include <assert.h>

struct found {
	const struct device_taints *taints;
	struct device_fault v[FAULT_MAX]; /* all borrowed */
	size_t n;
};

static const struct device_fault *find_fault(
	const struct device_fault *faults, size_t n, enum fault fault)
{
	for (size_t i = 0; i < n; i++)
		if (faults[i].fault.v == fault)
			return &faults[i];
	return NULL;
}

static void add(struct found *to, const struct device_row *row, enum fault fault, char *message)
{
	const struct device_fault *before = find_fault(row->faults.v, row->faults.n, fault);

	to->v[to->n++] = (struct device_fault){
		.fault = {fault, true},
		.message = message,
		.effect = {to->taints ? to->taints->effects[fault].v : TAINT_NONE, true},
		.since_ms = {before ? before->since_ms.v : wall_ms(), true},
	};
}

/* The allocation of the device that could not be freed; NULL: there is none. */
static const struct alloc_row *find_not_clean(const struct tables *tables, const char *device)
{
	FOR_EACH_ALLOC_ROW_WITH (row, tables, ALLOC_BY_DEVICE, device)
		if (problem_find(row, PROBLEM_NOT_CLEAN))
			return row;
	return NULL;
}

static void find_faults(const struct tables *tables, const struct device_row *row, struct found *ret)
{
	const struct alloc_row *held = find_not_clean(tables, row->name);
	const struct device *device = row->device;

	for (int fault = 0; device && fault < FAULT_NOT_CLEAN; fault++) {
		const struct device_fault *reported =
			find_fault(device->faults.v, device->faults.n, (enum fault)fault);

		if (reported)
			add(ret, row, (enum fault)fault, reported->message);
	}
	/* One share must not withdraw a whole network from the node. */
	if (held && !(device && device->form.set && device->allow_multiple.v))
		add(ret, row, FAULT_NOT_CLEAN, problem_find(held, PROBLEM_NOT_CLEAN)->message);
}

static bool is_equal(const struct device_row *row, const struct found *found)
{
	if (row->faults.n != found->n)
		return false;
	for (size_t i = 0; i < found->n; i++)
		if (row->faults.v[i].fault.v != found->v[i].fault.v ||
			row->faults.v[i].effect.v != found->v[i].effect.v ||
			!str_equal(row->faults.v[i].message, found->v[i].message))
			return false;
	return true;
}

static void annotate(struct tables *tables, const struct device_taints *taints,
	const struct device_row *row)
{
	struct found found = {.taints = taints};
	struct device_row changed, copy;
	struct err err = ERR_INIT;
	int outcome;

	find_faults(tables, row, &found);
	if (is_equal(row, &found))
		return;
	changed = *row;
	changed.faults.v = found.v;
	changed.faults.n = found.n;
	rec_copy(&rec_device_row, &copy, &changed);
	outcome = table_update(tables->devices, &copy, &err);
	assert(outcome >= 0); /* the row is in the caller's hands */
}

void faults_annotate(struct tables *tables, const struct device_taints *taints)
{
	db_begin(tables->db);
	FOR_EACH_DEVICE_ROW (row, tables)
		annotate(tables, taints, row);
	db_commit(tables->db);
}

void faults_annotate_device(
	struct tables *tables, const struct device_taints *taints, const char *name)
{
	const struct device_row *row = device_row_get(tables, name);

	if (row)
		annotate(tables, taints, row);
}

bool faults_change(const struct alloc_row *before, const struct alloc_row *after)
{
	return !str_equal(problem_text(before, PROBLEM_NOT_CLEAN), problem_text(after, PROBLEM_NOT_CLEAN));
}

/* --- what others make of them --------------------------------------------------------------- */

void faults_add_taints(const struct device_row *row, const char *driver_name, json_t *device)
{
	json_auto_t *taints = json_array();

	LIST_FOR_EACH (const struct device_fault, f, &row->faults) {
		cleanup_free char *key = xasprintf("%s/%s", driver_name, fault_names[f->fault.v]);
		char since[RFC3339_SIZE];

		/* a server that does not know the effect None refuses the device */
		if (f->effect.v == TAINT_NONE)
			continue;
		(void)json_array_append_new(taints,
			json_pack("{s:s, s:s, s:s}", "key", key, "effect",
				taint_effect_names[f->effect.v], "timeAdded",
				rfc3339_format(f->since_ms.v, false, since)));
	}
	if (json_array_size(taints) > 0)
		(void)json_object_set(device, "taints", taints);
}

char *faults_describe(const struct device_row *row)
{
	struct buf text = BUF_INIT;

	for (size_t i = 0; i < row->faults.n; i++)
		buf_printf(&text, "%s%s: %s", i ? "; " : "", fault_names[row->faults.v[i].fault.v],
			row->faults.v[i].message);
	return row->faults.n ? buf_take(&text) : NULL;
}
