/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A report contains the whole inventory of a manager. Its devices are sorted by name and
 * written, then the manager's rows whose names are not in the report are deleted. A report
 * without changes does not notify watchers.
 */
#include "statd/tables/inventory.h"

#include <assert.h>
#include <string.h>

#include "common/base/log.h"
#include "statd/config/pool.h"

struct report {
	const char *manager;
	const struct device **devices; /* sorted by name, each name once */
	size_t n;
};

/* Devices with equal names keep the order of the report. */
static int compare_devices(const void *a, const void *b)
{
	const struct device *const *da = a, *const *db = b;
	int order = strcmp((*da)->name, (*db)->name);

	return order ? order : (*da > *db) - (*da < *db);
}

static int compare_name(const void *name, const void *device)
{
	const struct device *const *d = device;

	return strcmp(name, (*d)->name);
}

static bool report_has(const struct report *r, const char *name)
{
	return r->n && bsearch(name, r->devices, r->n, sizeof(*r->devices), compare_name);
}

static void report_init(
	struct report *r, const struct manager_type *type, const struct device_list *list)
{
	size_t n = 0;

	*r = (struct report){
		.manager = type->name,
		.devices = xcalloc(list->devices.n, sizeof(*r->devices)),
	};
	LIST_FOR_EACH (const struct device, device, &list->devices) {
		if (device->name && *device->name)
			r->devices[n++] = device;
		else
			LOG(ERROR, FIELDS(F("manager", r->manager)),
				"device manager reported device without a name");
	}
	qsort(r->devices, n, sizeof(*r->devices), compare_devices);
	for (size_t i = 0; i < n; i++) {
		const char *name = r->devices[i]->name;

		if (r->n && strcmp(r->devices[r->n - 1]->name, name) == 0)
			LOG(ERROR, FIELDS(F("manager", r->manager), F("device", name)),
				"device manager reported two devices of this name");
		else
			r->devices[r->n++] = r->devices[i];
	}
}

/* Begins an empty row with those that statd/slices fills in. */
static void keep_columns(struct device_row *row, const struct device_row *old)
{
	const struct device_row kept = {
		.pool = old->pool, .note = old->note, .multus = old->multus, .faults = old->faults,
		.counter_set = old->counter_set};

	rec_copy(&rec_device_row, row, &kept);
}

static void put_device(
	struct tables *tables, const struct report *r, const struct device *device)
{
	const struct device_row *old = device_row_get(tables, device->name);
	struct device_row row = {};
	struct err err = ERR_INIT;
	int outcome;

	if (old && !str_equal(old->manager, r->manager)) {
		LOG(ERROR, FIELDS(F("manager", r->manager), F("device", device->name)),
			"the device is ignored: manager %s has one with the same name",
			old->manager);
		return;
	}
	if (old)
		keep_columns(&row, old);
	row.name = xstrdup(device->name);
	row.manager = xstrdup(r->manager);
	row.device = xcalloc(1, sizeof(*row.device));
	rec_copy(&rec_device, row.device, device);
	row.dev = packed_copy(row.device->state);
	outcome = old ? table_update(tables->devices, &row, &err)
		      : table_insert(tables->devices, &row, &err);
	assert(outcome >= 0); /* existence was checked above */
}

static void remove_missing(struct tables *tables, const struct report *r)
{
	const struct table_row *at =
		table_index_first(tables->devices, DEVICE_BY_MANAGER, r->manager);

	while (at) {
		const char *name = at->key;

		at = table_index_next(at, DEVICE_BY_MANAGER);
		if (!report_has(r, name))
			(void)table_delete(tables->devices, name);
	}
}

void inventory_report(struct tables *tables, const struct manager_type *manager,
	const struct device_list *list)
{
	cleanup_free char *initializer = schema_initializer(manager);
	struct report r;

	report_init(&r, manager, list);
	db_begin(tables->db);
	remove_missing(tables, &r);
	for (size_t i = 0; i < r.n; i++)
		put_device(tables, &r, r.devices[i]);
	table_initialized(tables->devices, initializer);
	db_commit(tables->db);
	free(r.devices);
}
