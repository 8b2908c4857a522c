/* SPDX-License-Identifier: Apache-2.0 */
/* The command "traffic": the counters of each allocation, or with --watch their rates. */
#include <inttypes.h>
#include <string.h>

#include "common/base/cli.h"
#include "statctl/commands/commands.h"

#define INTERVAL_MS 1000

/* For the filters and cells that allocations have, too. */
static struct alloc_row allocation_of(const struct traffic_row *row)
{
	return (struct alloc_row){
		.device_name = row->device,
		.share_id = row->share_id,
		.manager = row->manager,
		.logical_pool = row->pool,
		.claim_namespace = row->namespace,
		.claim_name = row->claim_name,
		.claim_uid = row->claim_uid,
		.pod_name = row->pod_name,
		.pod_uid = row->pod_uid,
	};
}

/* --- columns ------------------------------------------------------------------------------ */

#define ALLOCATION_CELL(function, put)                                                         \
	static void function(const void *row, struct buf *out)                                 \
	{                                                                                      \
		const struct alloc_row allocation = allocation_of(row);                        \
                                                                                               \
		put(&allocation, out);                                                         \
	}
ALLOCATION_CELL(cell_device, alloc_device)
ALLOCATION_CELL(cell_claim, alloc_claim)
ALLOCATION_CELL(cell_pod, alloc_pod)

static void cell_in_pod(const void *row, struct buf *out)
{
	const struct traffic_row *t = row;

	buf_puts(out, t->of_port.v ? "(port)" : t->if_name ? t->if_name : "");
}

static enum tint cell_link(const void *row, const void *ctx UNUSED, struct buf *out)
{
	const struct traffic_row *t = row;

	if (!t->carrier.set)
		return TINT_NONE;
	buf_puts(out, t->carrier.v ? "up" : "down");
	return t->carrier.v ? TINT_GOOD : TINT_BAD;
}

static enum tint put_counter(const struct traffic_row *row, const struct request *request,
	enum counter which, struct buf *out)
{
	const struct counters *shown = request->watch ? row->rates : row->counters;

	if (shown && shown->v[which].set)
		buf_printf(out, "%" PRId64, shown->v[which].v);
	return TINT_NONE;
}

#define COUNTER_CELL(function, which)                                                          \
	static enum tint function(const void *row, const void *ctx, struct buf *out)           \
	{                                                                                      \
		return put_counter(row, ctx, which, out);                                      \
	}
COUNTER_CELL(cell_rx_bytes, COUNTER_RX_BYTES)
COUNTER_CELL(cell_rx_packets, COUNTER_RX_PACKETS)
COUNTER_CELL(cell_rx_drops, COUNTER_RX_DROPS)
COUNTER_CELL(cell_rx_errors, COUNTER_RX_ERRORS)
COUNTER_CELL(cell_tx_bytes, COUNTER_TX_BYTES)
COUNTER_CELL(cell_tx_packets, COUNTER_TX_PACKETS)
COUNTER_CELL(cell_tx_drops, COUNTER_TX_DROPS)
COUNTER_CELL(cell_tx_errors, COUNTER_TX_ERRORS)

static enum tint put_drops(const struct traffic_row *row, const struct request *request,
	enum drop_cause first, enum drop_cause last, struct buf *out)
{
	const struct drops *shown = request->watch ? row->drop_rates : row->drops;
	uint64_t sum = 0;
	bool is_set = false;

	for (unsigned cause = first; shown && cause <= last; cause++) {
		sum += (uint64_t)shown->v[cause].v;
		is_set |= shown->v[cause].set;
	}
	if (is_set)
		buf_printf(out, "%" PRIu64, sum);
	return TINT_NONE;
}

static enum tint cell_rx_filtered(const void *row, const void *ctx, struct buf *out)
{
	return put_drops(row, ctx, DROP_INGRESS, DROP_INGRESS, out);
}

static enum tint cell_tx_filtered(const void *row, const void *ctx, struct buf *out)
{
	return put_drops(row, ctx, DROP_EGRESS, DROP_BANDWIDTH, out);
}

#define FILTER_COLUMNS 2 /* the last ones, which are shown if a device has a filter */

static const struct output_column columns[] = {
	{.heading = "DEVICE", .text = cell_device, .is_name = true},
	{.heading = "POD", .text = cell_pod, .is_name = true},
	{.heading = "IN-POD", .text = cell_in_pod, .spare = 4},
	{.heading = "LINK", .cell = cell_link, .spare = 1},
	{.heading = "RX-BYTES", .cell = cell_rx_bytes, .number = true},
	{.heading = "RX-PKTS", .cell = cell_rx_packets, .number = true, .spare = 3},
	{.heading = "RX-DROP", .cell = cell_rx_drops, .number = true, .spare = 2},
	{.heading = "RX-ERR", .cell = cell_rx_errors, .number = true, .spare = 2},
	{.heading = "TX-BYTES", .cell = cell_tx_bytes, .number = true},
	{.heading = "TX-PKTS", .cell = cell_tx_packets, .number = true, .spare = 3},
	{.heading = "TX-DROP", .cell = cell_tx_drops, .number = true, .spare = 2},
	{.heading = "TX-ERR", .cell = cell_tx_errors, .number = true, .spare = 2},
	{.heading = "CLAIM", .text = cell_claim, .is_name = true, .wide = true},
	{.heading = "RX-FILTERED", .cell = cell_rx_filtered, .number = true, .spare = 1},
	{.heading = "TX-FILTERED", .cell = cell_tx_filtered, .number = true, .spare = 1},
};

static struct output_table table_of(const struct request *request)
{
	return (struct output_table){
		columns, ARRAY_SIZE(columns), sizeof(struct traffic_row), request};
}

/* --- one reading -------------------------------------------------------------------------- */

static void result_fini(struct traffic_result *r)
{
	rec_fini(api_method_info(API_TRAFFIC)->result, r);
}

/* Only the rows that the request names. */
[[nodiscard]] static int read_rows(struct statctl *s, const struct request *request,
	struct traffic_result *ret, struct err *err)
{
	size_t n = 0;

	if (statctl_call(s, API_TRAFFIC, NULL, ret, err) < 0)
		return -1;
	for (size_t i = 0; i < ret->allocations.n; i++) {
		const struct alloc_row allocation = allocation_of(&ret->allocations.v[i]);

		if (filter_allocation(request, &allocation))
			ret->allocations.v[n++] = ret->allocations.v[i];
		else
			rec_fini(&rec_traffic_row, &ret->allocations.v[i]);
	}
	ret->allocations.n = n;
	return 0;
}

static void print_rows(const struct request *request, struct traffic_result *r)
{
	const struct rec_desc *desc = api_method_info(API_TRAFFIC)->result;
	struct output_table table = table_of(request);
	bool has_filter = false;
	struct err none;

	(void)output_table_sort(
		&table, r->allocations.v, r->allocations.n, request->sort, &none);
	if (request->format == OUTPUT_JSON && request->watch) {
		output_json_line(rec_encode(desc, r));
		return;
	}
	if (request->format == OUTPUT_JSON || request->format == OUTPUT_YAML) {
		output_tree(request->format, rec_encode(desc, r));
		return;
	}
	LIST_FOR_EACH (const struct traffic_row, row, &r->allocations)
		has_filter |= row->drops != NULL;
	table.n_columns -= has_filter ? 0 : FILTER_COLUMNS;
	output_table_print(&table, r->allocations.v, r->allocations.n, request->format);
	for (size_t i = 0; request->format != OUTPUT_NAME && i < r->allocations.n; i++)
		if (r->allocations.v[i].problem)
			output_line(TINT_BAD, "%s: %s", r->allocations.v[i].device,
				r->allocations.v[i].problem);
}

/* --- rates -------------------------------------------------------------------------------- */

static const struct traffic_row *find_row(
	const struct traffic_result *r, const struct traffic_row *row)
{
	LIST_FOR_EACH (const struct traffic_row, other, &r->allocations)
		if (strcmp(other->device, row->device) == 0 &&
			str_equal(other->share_id, row->share_id) &&
			str_equal(other->claim_uid, row->claim_uid))
			return other;
	return NULL;
}

/* A counter that was reset has no rate. */
static struct rec_int rate_of(struct rec_int from, struct rec_int to, int64_t ms)
{
	const double rate = (double)(to.v - from.v) * 1000 / (double)ms;

	if (from.set && to.set && rate >= 0 && rate < (double)INT64_MAX)
		return (struct rec_int){(int64_t)(rate + 0.5), true};
	return (struct rec_int){};
}

static void set_rates(struct traffic_row *now, const struct traffic_row *before)
{
	const int64_t ms = before ? now->read_ms.v - before->read_ms.v : 0;

	if (ms <= 0 || !now->counters || !before->counters || now->rates)
		return;
	now->rates = xcalloc(1, sizeof(*now->rates));
	for (int c = 0; c < COUNTER_MAX; c++)
		now->rates->v[c] = rate_of(before->counters->v[c], now->counters->v[c], ms);
	if (!now->drops || !before->drops || now->drop_rates)
		return;
	now->drop_rates = xcalloc(1, sizeof(*now->drop_rates));
	for (int d = 0; d < DROP_MAX; d++)
		now->drop_rates->v[d] = rate_of(before->drops->v[d], now->drops->v[d], ms);
}

static void print_rates(const struct request *request, struct traffic_result *now,
	const struct traffic_result *before)
{
	const bool has_title =
		request->format == OUTPUT_TABLE && !output_settings()->no_headers;
	char time[RFC3339_SIZE];

	for (size_t i = 0; i < now->allocations.n; i++)
		set_rates(&now->allocations.v[i], find_row(before, &now->allocations.v[i]));
	if (has_title)
		output_line(
			TINT_NONE, "%s, per second:", rfc3339_format(wall_ms(), false, time));
	print_rows(request, now);
	if (has_title)
		output_blank();
	output_flush();
}

/* Returns only with an error. */
[[nodiscard]] static int watch_rates(
	struct statctl *s, const struct request *request, struct err *err)
{
	struct traffic_result before = {};
	bool has_read = false, is_away = false;

	for (;; statctl_pause(s, INTERVAL_MS)) {
		struct traffic_result now = {};
		const bool was_away = is_away;

		is_away = read_rows(s, request, &now, err) < 0;
		if (has_read && !is_away)
			print_rates(request, &now, &before);
		result_fini(&before);
		if (is_away && !(request->reconnect && statctl_is_away(err)))
			return -1;
		if (is_away && !was_away)
			cli_print_error("statctl: %s Trying again.", err->message);
		before = now;
		has_read = !is_away;
	}
}

/* --- the command -------------------------------------------------------------------------- */

int run_traffic(struct statctl *s, const struct request *request, struct err *err)
{
	const struct output_table table = table_of(request);
	struct traffic_result r = {};

	if (output_table_sort(&table, NULL, 0, request->sort, err) < 0)
		return RUN_USAGE;
	if (request->watch)
		return watch_rates(s, request, err);
	if (read_rows(s, request, &r, err) < 0)
		return -1;
	print_rows(request, &r);
	result_fini(&r);
	return 0;
}
