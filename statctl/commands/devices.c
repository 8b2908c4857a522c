/* SPDX-License-Identifier: Apache-2.0 */
/* The command "devices": the inventory, with the state of each device. */
#include <string.h>

#include "common/record/json_member.h"
#include "statctl/commands/commands.h"

#define MAX_NAMED 4 /* devices of a manager in no pool that are named */

/* --- use -------------------------------------------------------------------------------------- */

struct use {
	size_t rows[ALLOC_STATE_MAX], total, problems;
};

static struct use use_of(const char *device, const struct table_list_result *rows)
{
	struct use use = {};

	LIST_FOR_EACH (const struct alloc_row, a, &rows->allocations) {
		if (strcmp(a->device_name, device) != 0)
			continue;
		use.rows[alloc_state(a)]++;
		use.total++;
		use.problems += alloc_tint(a) == TINT_BAD;
	}
	return use;
}

/* "free", "attached", or for a device with shares "2 attached, 1 prepared". */
static void format_use(const struct use *use, struct buf *out)
{
	if (use->total == 0)
		buf_puts(out, "free");
	for (int state = ALLOC_STATE_MAX; state-- > 0;) {
		/* for several shares the two permanent states are always shown */
		const bool lasts = state == ALLOC_ATTACHED || state == ALLOC_PREPARED;

		if (use->rows[state] == 0 && (use->total < 2 || !lasts))
			continue;
		if (out->len)
			buf_puts(out, ", ");
		if (use->total > 1)
			buf_printf(out, "%zu ", use->rows[state]);
		buf_puts(out, alloc_state_name((enum alloc_state)state));
	}
}

/* --- columns ---------------------------------------------------------------------------------- */

static void cell_interface(const void *row, struct buf *out)
{
	const struct device_row *d = row;

	if (d->device && d->device->kernel_if_name)
		buf_puts(out, d->device->kernel_if_name);
}

static enum tint cell_state(const void *row, const void *ctx, struct buf *out)
{
	const struct device_row *d = row;
	struct use use = use_of(d->name, ctx);

	format_use(&use, out);
	if (use.problems)
		return TINT_BAD;
	return use.rows[ALLOC_ATTACHED] ? TINT_GOOD : TINT_NONE;
}

void device_attribute(const struct device_row *d, const char *name, struct buf *out)
{
	json_auto_t *attributes = packed_open(d->device ? d->device->attributes : NULL);
	const json_t *attribute = json_object_get(attributes, name);
	const json_t *number = json_object_get(attribute, "int");

	if (number)
		buf_printf(out, "%lld", (long long)json_integer_value(number));
	else
		buf_puts(out, text_at(attribute, "string"));
}

#define ATTRIBUTE_CELL(function, name)                                                         \
	static void function(const void *row, struct buf *out)                                 \
	{                                                                                      \
		device_attribute(row, name, out);                                              \
	}
ATTRIBUTE_CELL(cell_pf, "pfName")
ATTRIBUTE_CELL(cell_pci, "resource.kubernetes.io/pciBusID")
ATTRIBUTE_CELL(cell_driver, "driver")
ATTRIBUTE_CELL(cell_numa, "numaNode")

/* The users of all shares of a device. */
static void put_users(const struct device_row *d, const struct table_list_result *rows,
	void (*user)(const struct alloc_row *a, struct buf *out), struct buf *out)
{
	for (size_t i = 0; i < rows->allocations.n; i++)
		if (strcmp(rows->allocations.v[i].device_name, d->name) == 0) {
			buf_puts(out, out->len ? "," : "");
			user(&rows->allocations.v[i], out);
		}
}

static enum tint cell_health(const void *row, const void *ctx UNUSED, struct buf *out)
{
	const struct device_row *d = row;

	for (size_t i = 0; i < d->faults.n; i++)
		buf_printf(out, "%s%s", i ? "," : "", fault_names[d->faults.v[i].fault.v]);
	if (d->faults.n)
		return TINT_BAD;
	buf_puts(out, "ok");
	return TINT_NONE;
}

static enum tint cell_claim(const void *row, const void *ctx, struct buf *out)
{
	put_users(row, ctx, alloc_claim, out);
	return TINT_NONE;
}

static enum tint cell_pod(const void *row, const void *ctx, struct buf *out)
{
	put_users(row, ctx, alloc_pod, out);
	return TINT_NONE;
}

static const struct output_column columns[] = {
	{.heading = "DEVICE", COLUMN_TEXT(struct device_row, name), .is_name = true},
	{.heading = "MANAGER", COLUMN_TEXT(struct device_row, manager), .spare = 2},
	{.heading = "POOL", COLUMN_TEXT(struct device_row, pool), .is_name = true},
	{.heading = "INTERFACE", .text = cell_interface, .spare = 1},
	{.heading = "STATE", .cell = cell_state},
	{.heading = "PF", .text = cell_pf, .wide = true},
	{.heading = "PCI", .text = cell_pci, .wide = true},
	{.heading = "DRIVER", .text = cell_driver, .wide = true},
	{.heading = "NUMA", .text = cell_numa, .wide = true},
	{.heading = "HEALTH", .cell = cell_health, .wide = true},
	{.heading = "CLAIM", .cell = cell_claim, .wide = true, .is_name = true},
	{.heading = "POD", .cell = cell_pod, .wide = true, .is_name = true},
};

/* --- devices in no pool ----------------------------------------------------------------------- */

static bool is_idle(const struct device_row *d, const struct table_list_result *rows)
{
	return !d->pool && use_of(d->name, rows).total == 0;
}

/* One line for the idle devices of a manager that are in no pool for the same reason. */
static void show_folded(const struct table_list_result *rows, const struct device_row *first)
{
	cleanup_buf struct buf names = BUF_INIT;
	size_t n = 0;

	LIST_FOR_EACH (const struct device_row, d, &rows->devices) {
		if (!is_idle(d, rows) || strcmp(d->manager, first->manager) != 0 ||
			!str_equal(d->note, first->note))
			continue;
		if (d < first)
			return; /* shown before */
		if (n++ < MAX_NAMED)
			buf_printf(&names, "%s%s", names.len ? ", " : "", d->name);
	}
	if (n > MAX_NAMED)
		buf_printf(&names, " and %zu more", n - MAX_NAMED);
	output_line(TINT_BAD, "%s: in no pool, so not published: %s%s%s%s", first->manager,
		names.data, first->note ? " (" : "", first->note ? first->note : "",
		first->note ? ")" : "");
}

/* Prints the table without the idle devices in no pool, which can be hundreds of virtual functions. */
static void show_short(const struct output_table *table, const struct table_list_result *rows)
{
	cleanup_free struct device_row *shown = xcalloc(rows->devices.n, sizeof(*shown));
	size_t n = 0;

	LIST_FOR_EACH (const struct device_row, d, &rows->devices)
		if (!is_idle(d, rows))
			shown[n++] = *d;
	output_table_print(table, shown, n, OUTPUT_TABLE);
	LIST_FOR_EACH (const struct device_row, d, &rows->devices)
		if (is_idle(d, rows))
			show_folded(rows, d);
		else if (d->note)
			output_line(TINT_BAD, "%s: %s", d->name, d->note);
}

/* Notes are printed below the table, because long texts would leave no space for the other
 * columns. */
static void show_long(const struct output_table *table, const struct table_list_result *rows,
	enum output_format format)
{
	output_table_print(table, rows->devices.v, rows->devices.n, format);
	LIST_FOR_EACH (const struct device_row, d, &rows->devices)
		if (d->note && format != OUTPUT_NAME)
			output_line(TINT_BAD, "%s: %s", d->name, d->note);
}

/* --- the command ------------------------------------------------------------------------------ */

[[nodiscard]] static int show(const struct request *request, struct table_list_result *rows, struct err *err)
{
	const struct output_table table = {
		columns, ARRAY_SIZE(columns), sizeof(struct device_row), rows};

	if (filter_check(request, "device", &table, rows->devices.v, rows->devices.n, err) < 0)
		return -1;
	filter_rows(request, rows);
	(void)output_table_sort(&table, rows->devices.v, rows->devices.n, request->sort, err);
	if (request->format == OUTPUT_JSON || request->format == OUTPUT_YAML)
		output_tree(request->format,
			rec_encode(api_method_info(API_TABLE_LIST)->result, rows));
	else if (request->format == OUTPUT_TABLE && !filter_is_set(request))
		show_short(&table, rows);
	else
		show_long(&table, rows, request->format);
	return 0;
}

/* Queries both tables: the allocations determine whether a device is free. */
int run_devices(struct statctl *s, const struct request *request, struct err *err)
{
	const struct output_table table = {.columns = columns, .n_columns = ARRAY_SIZE(columns)};
	const struct table_list both = {};
	struct table_list_result rows = {};
	int status;

	if (output_table_sort(&table, NULL, 0, request->sort, err) < 0)
		return RUN_USAGE;
	if (request->watch && (request->claim || request->pod))
		return wrong_usage(err,
			"the changes of devices cannot be chosen by claim or pod; 'statctl allocations --watch' can");
	if (request->watch)
		return watch_table(s, request, TABLE_DEVICES, err);
	if (statctl_call(s, API_TABLE_LIST, &both, &rows, err) < 0)
		return -1;
	status = show(request, &rows, err);
	rec_fini(api_method_info(API_TABLE_LIST)->result, &rows);
	return status;
}
