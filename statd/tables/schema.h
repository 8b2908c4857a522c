/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The two tables of statd: the devices that the managers report, and their allocations. Names,
 * keys and indexes are those of the Cilium Network Driver.
 */

#include <string.h>

#include "common/wire/manager_type.h"
#include "statd/tables/table.h"

/* The initializers that complete the tables (table_expect()): this one for the allocations, and
 * schema_initializer() of each enabled manager for the devices. */
#define INITIALIZER_RESTORE "restore"
/* "device-manager-<type>", the caller's. */
char *schema_initializer(const struct manager_type *manager);

struct tables {
	struct db *db;
	struct table *devices;     /* struct device_row, keyed by name */
	struct table *allocations; /* struct alloc_row, keyed by schema_alloc_key() */
	struct table *monitors;    /* struct monitor_row; holds no device */
};

/* Indexes of the devices table. */
enum device_index {
	DEVICE_BY_MANAGER, /* "manager" */
	DEVICE_BY_PARENT,  /* "parent"; not in the Cilium Network Driver */
};
/* Indexes of the allocations table. */
enum alloc_index {
	ALLOC_BY_CLAIM,  /* "claim-uid" */
	ALLOC_BY_DEVICE, /* "device-name" */
	ALLOC_BY_POD,    /* "pod-uid" */
	ALLOC_BY_SANDBOX, /* "sandbox-id"; not in the Cilium Network Driver */
	ALLOC_BY_PARENT,  /* "parent"; nor is this */
};
/* Indexes of the monitors table. */
enum monitor_index {
	MONITOR_BY_CLAIM, /* "claim-uid" */
};

void tables_init(struct tables *tables);
void tables_fini(struct tables *tables);

/* Writes LogicalPool/DeviceName/ShareID to out; NULL counts as "". The key is unique, because
 * none of the three can contain a slash. */
void schema_alloc_key(
	const char *logical_pool, const char *device, const char *share_id, struct buf *out);

/* NULL and "" both mean: no share. */
static inline bool same_share(const char *a, const char *b)
{
	return strcmp(a ? a : "", b ? b : "") == 0;
}

/* The records of rows with their types, borrowed; NULL if the row does not exist. */
const struct device_row *device_row_get(const struct tables *tables, const char *name);
/* Whether users and the kubelet see the device. They see a spare one only while a claim has it. */
bool device_is_listed(const struct tables *tables, const struct device_row *row);
const struct device_row *device_row_of(const struct table_row *row);
const struct alloc_row *alloc_row_of(const struct table_row *row);
const struct monitor_row *monitor_row_of(const struct table_row *row);

/* Loop over all allocations, or over those with this value in an index, and declare
 * `const struct alloc_row *row`. The outer `for` runs once, and only holds the position. */
#define FOR_EACH_ALLOC_ROW(row, tables)                                                        \
	ALLOC_ROWS_(row, table_first((tables)->allocations), table_next(row##_at))
#define FOR_EACH_ALLOC_ROW_WITH(row, tables, index, value)                                     \
	ALLOC_ROWS_(row, table_index_first((tables)->allocations, index, value),               \
		table_index_next(row##_at, index))
#define ALLOC_ROWS_(row, first, next)                                                          \
	for (const struct table_row *row##_at = (first); row##_at; row##_at = NULL)            \
		for (const struct alloc_row *row; (row = alloc_row_of(row##_at)); row##_at = (next))
/* The same for all devices. */
#define FOR_EACH_DEVICE_ROW(row, tables)                                                       \
	for (const struct table_row *row##_at = table_first((tables)->devices); row##_at;      \
		row##_at = NULL)                                                               \
		for (const struct device_row *row; (row = device_row_of(row##_at));            \
			row##_at = table_next(row##_at))
