/* SPDX-License-Identifier: Apache-2.0 */
/* The command "monitors": a row for each device that a claim sees without holding it. */
#include "statctl/commands/commands.h"

/* --- columns ---------------------------------------------------------------------------------- */

static void cell_claim(const void *row, struct buf *out)
{
	const struct monitor_row *m = row;

	buf_printf(out, "%s/%s", m->claim_namespace, m->claim_name);
}

static void cell_pod(const void *row, struct buf *out)
{
	const struct monitor_row *m = row;

	if (m->pod_name)
		buf_printf(out, "%s/%s", m->claim_namespace, m->pod_name);
}

static const struct output_column columns[] = {
	{.heading = "DEVICE", COLUMN_TEXT(struct monitor_row, device_name), .is_name = true},
	{.heading = "CLAIM", .text = cell_claim, .is_name = true},
	{.heading = "POD", .text = cell_pod, .is_name = true},
	{.heading = "REQUEST", COLUMN_TEXT(struct monitor_row, request), .is_name = true, .spare = 1},
	{.heading = "CLAIM-UID", COLUMN_TEXT(struct monitor_row, claim_uid), .is_name = true, .wide = true},
};
static const struct output_table table = {
	columns, ARRAY_SIZE(columns), sizeof(struct monitor_row), NULL};

/* --- the command ------------------------------------------------------------------------------ */

/* Removes the rows of devices that the operands do not name. */
static void choose(const struct request *request, struct monitors_result *r)
{
	size_t n = 0;

	for (size_t i = 0; i < r->monitors.n; i++)
		if (filter_name(request, r->monitors.v[i].device_name))
			r->monitors.v[n++] = r->monitors.v[i];
		else
			rec_fini(&rec_monitor_row, &r->monitors.v[i]);
	r->monitors.n = n;
}

int run_monitors(struct statctl *s, const struct request *request, struct err *err)
{
	const struct rec_desc *desc = api_method_info(API_MONITORS)->result;
	struct monitors_result r = {};

	if (output_table_sort(&table, NULL, 0, request->sort, err) < 0)
		return RUN_USAGE;
	if (statctl_call(s, API_MONITORS, NULL, &r, err) < 0)
		return -1;
	choose(request, &r);
	(void)output_table_sort(&table, r.monitors.v, r.monitors.n, request->sort, err);
	if (request->format == OUTPUT_JSON || request->format == OUTPUT_YAML)
		output_tree(request->format, rec_encode(desc, &r));
	else
		output_table_print(&table, r.monitors.v, r.monitors.n, request->format);
	rec_fini(desc, &r);
	return 0;
}
