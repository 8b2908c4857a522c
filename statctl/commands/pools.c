/* SPDX-License-Identifier: Apache-2.0 */
/* The command "pools": filter, number of devices and usage of each configured pool. */
#include "common/record/json_member.h"
#include "statctl/commands/commands.h"
#include "statctl/output/titles.h"

#define MAX_NAMED 8 /* devices in no pool that are named without -o wide */

static void show_unmatched(const struct strlist *names, enum output_format format)
{
	const size_t max = format == OUTPUT_WIDE ? names->n : MAX_NAMED;
	cleanup_buf struct buf text = BUF_INIT;

	if (names->n == 0)
		return;
	for (size_t i = 0; i < MIN(names->n, max); i++)
		buf_printf(&text, "%s%s", i ? ", " : "", names->v[i]);
	if (names->n > max)
		buf_printf(&text, " and %zu more", names->n - max);
	output_blank();
	output_line(TINT_BAD, "In no pool, so not published: %s", text.data);
}

static void show_empty(const struct pools_result *r)
{
	bool is_first = true;

	for (size_t i = 0; i < r->pools.n; i++) {
		if (!r->pools.v[i].why_empty)
			continue;
		if (is_first)
			output_blank();
		is_first = false;
		output_line(TINT_BAD, r->pools.v[i].is_network.v ? "Network %s has no device: %s" : "Pool %s is empty: %s", r->pools.v[i].name, r->pools.v[i].why_empty);
	}
}

static void show_vf_pools(const struct pools_result *r)
{
	bool is_first = true;

	LIST_FOR_EACH (const struct pool_status, p, &r->pools) {
		cleanup_free char *use = NULL;

		if (!p->vf_pool || vf_pool_find(r, p->vf_pool) != p)
			continue;
		if (is_first)
			output_blank();
		is_first = false;
		use = vf_pool_describe(r, p);
		output_line(TINT_NONE, "The VF pool %s has %s. TAKEN counts only the VFs of a network's own pods.", p->vf_pool, use);
	}
}

/* --- columns ---------------------------------------------------------------------------------- */

static void cell_devices(const void *row, struct buf *out)
{
	const struct pool_status *p = row;

	buf_printf(out, "%zu", p->devices.n);
}

static void cell_taken(const void *row, struct buf *out)
{
	const struct pool_status *p = row;

	buf_printf(out, "%zu", p->allocated.n);
}

/* A shared device that is taken may still have shares for more pods. */
static void cell_free(const void *row, struct buf *out)
{
	const struct pool_status *p = row;

	buf_printf(out, "%zu", p->free_devices.set ? (size_t)p->free_devices.v : p->devices.n - p->allocated.n);
}

/* The filter on one line: "deviceManagers=dummy ifNames=dummy0,dummy1". */
static void cell_filter(const void *row, struct buf *out)
{
	const struct pool_status *p = row;
	json_auto_t *filter = packed_open(p->filter);

	if (p->vf_pool)
		buf_printf(out, "vfPool=%s", p->vf_pool);
	if (!filter)
		buf_puts(out, "none: matches no device");
	else if (json_object_size(filter) == 0)
		buf_puts(out, out->len ? "" : "empty: matches every device");
	JSON_FOR_EACH_MEMBER (field, values, filter) {
		buf_printf(out, "%s%s=", out->len ? " " : "", field);
		JSON_FOR_EACH_AT (i, value, values)
			buf_printf(out, "%s%s", i ? "," : "", json_string_value(value));
	}
}

static const struct output_column columns[] = {
	{.heading = "POOL", COLUMN_TEXT(struct pool_status, name), .is_name = true},
	{.heading = "DEVICES", .text = cell_devices, .number = true},
	{.heading = "TAKEN", .text = cell_taken, .number = true},
	{.heading = "FREE", .text = cell_free, .number = true},
	{.heading = "FILTER", .text = cell_filter, .is_prose = true},
};
static const struct output_table table = {
	columns, ARRAY_SIZE(columns), sizeof(struct pool_status), NULL};

/* --- the command ------------------------------------------------------------------------------ */

/* Removes the pools that the operands do not name. */
[[nodiscard]] static int choose(const struct request *request, struct pools_result *r, struct err *err)
{
	size_t n = 0;

	if (filter_check(request, "pool", &table, r->pools.v, r->pools.n, err) < 0)
		return -1;
	for (size_t i = 0; i < r->pools.n; i++)
		if (filter_name(request, r->pools.v[i].name))
			r->pools.v[n++] = r->pools.v[i];
		else
			rec_fini(&rec_pool_status, &r->pools.v[i]);
	r->pools.n = n;
	return 0;
}

static void show(const struct request *request, struct pools_result *r)
{
	struct err err;

	(void)output_table_sort(&table, r->pools.v, r->pools.n, request->sort, &err);
	if (request->format == OUTPUT_JSON || request->format == OUTPUT_YAML) {
		output_tree(request->format, rec_encode(api_method_info(API_POOLS)->result, r));
		return;
	}
	output_table_print(&table, r->pools.v, r->pools.n, request->format);
	if (request->format != OUTPUT_NAME)
		show_empty(r);
	if (request->format == OUTPUT_NAME || request->operands[0])
		return;
	show_vf_pools(r);
	show_unmatched(&r->unmatched, request->format);
}

int run_pools(struct statctl *s, const struct request *request, struct err *err)
{
	struct pools_result r = {};
	int status;

	if (output_table_sort(&table, NULL, 0, request->sort, err) < 0)
		return RUN_USAGE;
	if (statctl_call(s, API_POOLS, NULL, &r, err) < 0)
		return -1;
	status = choose(request, &r, err);
	if (status == 0)
		show(request, &r);
	rec_fini(api_method_info(API_POOLS)->result, &r);
	return status;
}
