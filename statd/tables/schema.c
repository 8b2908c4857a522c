/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The definitions of the tables. The order of each list of indexes is that of the enum in
 * the header.
 */
#include "statd/tables/schema.h"

static void device_key(const void *rec, struct buf *out)
{
	const struct device_row *row = rec;

	buf_puts(out, row->name);
}

static const char *device_manager(const void *rec)
{
	const struct device_row *row = rec;

	return row->manager;
}

static const char *device_parent(const void *rec)
{
	const struct device_row *row = rec;

	return row->device ? row->device->parent : NULL;
}

static const struct table_index_def device_indexes[] = {
	[DEVICE_BY_MANAGER] = {"manager", device_manager},
	[DEVICE_BY_PARENT] = {"parent", device_parent},
};

static const struct table_def devices_def = {
	.name = TABLE_DEVICES,
	.rec = &rec_device_row,
	.key = device_key,
	.indexes = device_indexes,
	.n_indexes = ARRAY_SIZE(device_indexes),
};

static void alloc_key(const void *rec, struct buf *out)
{
	const struct alloc_row *row = rec;

	schema_alloc_key(row->logical_pool, row->device_name, row->share_id, out);
}

static const char *alloc_claim(const void *rec)
{
	const struct alloc_row *row = rec;

	return row->claim_uid;
}

static const char *alloc_device(const void *rec)
{
	const struct alloc_row *row = rec;

	return row->device_name;
}

static const char *alloc_pod(const void *rec)
{
	const struct alloc_row *row = rec;

	return row->pod_uid;
}

static const char *alloc_sandbox(const void *rec)
{
	const struct alloc_row *row = rec;

	return row->sandbox_id && *row->sandbox_id ? row->sandbox_id : NULL;
}

static const char *alloc_parent(const void *rec)
{
	const struct alloc_row *row = rec;

	return row->prepared ? row->prepared->parent : NULL;
}

static const struct table_index_def alloc_indexes[] = {
	[ALLOC_BY_CLAIM] = {"claim-uid", alloc_claim},
	[ALLOC_BY_DEVICE] = {"device-name", alloc_device},
	[ALLOC_BY_POD] = {"pod-uid", alloc_pod},
	[ALLOC_BY_SANDBOX] = {"sandbox-id", alloc_sandbox},
	[ALLOC_BY_PARENT] = {"parent", alloc_parent},
};

static const struct table_def allocations_def = {
	.name = TABLE_ALLOCATIONS,
	.rec = &rec_alloc_row,
	.key = alloc_key,
	.indexes = alloc_indexes,
	.n_indexes = ARRAY_SIZE(alloc_indexes),
};

static void monitor_key(const void *rec, struct buf *out)
{
	const struct monitor_row *row = rec;

	/* the request last: it may have a slash */
	buf_printf(out, "%s/%s/%s/%s", row->claim_uid, row->device_name,
		row->share_id ? row->share_id : "", row->request);
}

static const char *monitor_claim(const void *rec)
{
	const struct monitor_row *row = rec;

	return row->claim_uid;
}

static const struct table_index_def monitor_indexes[] = {
	[MONITOR_BY_CLAIM] = {"claim-uid", monitor_claim},
};

static const struct table_def monitors_def = {
	.name = "monitors",
	.rec = &rec_monitor_row,
	.key = monitor_key,
	.indexes = monitor_indexes,
	.n_indexes = ARRAY_SIZE(monitor_indexes),
};

char *schema_initializer(const struct manager_type *manager)
{
	return xasprintf("device-manager-%s", manager->name);
}

void tables_init(struct tables *tables)
{
	tables->db = db_new();
	tables->devices = table_new(tables->db, &devices_def);
	tables->allocations = table_new(tables->db, &allocations_def);
	tables->monitors = table_new(tables->db, &monitors_def);
}

void tables_fini(struct tables *tables)
{
	db_free(tables->db);
	*tables = (struct tables){};
}

void schema_alloc_key(
	const char *logical_pool, const char *device, const char *share_id, struct buf *out)
{
	buf_printf(out, "%s/%s/%s", logical_pool ? logical_pool : "", device ? device : "",
		share_id ? share_id : "");
}

bool device_is_listed(const struct tables *tables, const struct device_row *row)
{
	return row->pool || !row->device || row->device->form.v != FORM_SPARE ||
	       table_index_first(tables->allocations, ALLOC_BY_DEVICE, row->name);
}

const struct device_row *device_row_get(const struct tables *tables, const char *name)
{
	return table_get(tables->devices, name);
}

const struct device_row *device_row_of(const struct table_row *row)
{
	return row ? row->rec : NULL;
}

const struct alloc_row *alloc_row_of(const struct table_row *row)
{
	return row ? row->rec : NULL;
}

const struct monitor_row *monitor_row_of(const struct table_row *row)
{
	return row ? row->rec : NULL;
}
