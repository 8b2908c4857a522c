/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The command "watch": the present rows, then each change, one per line. A present row has the
 * form of a change whose op is "present", so that programs need to parse only one form.
 */
#include <string.h>

#include "common/base/cli.h"
#include "statctl/commands/commands.h"

struct watch_output {
	const struct request *request;
	struct table_list_result rows; /* borrowed until the first event: for the filter */
};

static void print_device(const struct table_event *e)
{
	const struct device_row *d = e->device;
	cleanup_buf struct buf text = BUF_INIT;

	if (d->pool)
		buf_printf(&text, " pool=%s", d->pool);
	if (d->note)
		buf_printf(&text, " note=\"%s\"", d->note);
	output_line(d->note ? TINT_BAD : TINT_NONE, "%-7s device     %s manager=%s%s",
		table_op_names[e->op.v], d->name, d->manager,
		text.len ? text.data : "");
}

static void print_allocation(const struct table_event *e)
{
	const struct alloc_row *a = e->allocation;
	cleanup_free char *problems = alloc_problems(a);
	cleanup_buf struct buf text = BUF_INIT;

	alloc_device(a, &text);
	buf_printf(&text, " state=%s claim=", alloc_state_name(alloc_state(a)));
	alloc_claim(a, &text);
	buf_puts(&text, " pod=");
	alloc_pod(a, &text);

	if (a->sandbox_id)
		buf_printf(&text, " interface=%s sandbox=%s", a->pod_if_name, a->sandbox_id);
	if (problems)
		buf_printf(&text, " problem=\"%s\"", problems);
	output_line(alloc_tint(a), "%-7s allocation %s", table_op_names[e->op.v], text.data);
}

static bool is_wanted(const struct watch_output *w, const struct table_event *e)
{
	if (e->device)
		return filter_device(w->request, e->device, &w->rows);
	return e->allocation && filter_allocation(w->request, e->allocation);
}

static void print_event(const struct table_event *e, void *ctx)
{
	const struct watch_output *w = ctx;
	char time[RFC3339_SIZE];

	if (!is_wanted(w, e))
		return;
	if (w->request->format == OUTPUT_JSON) {
		output_json_line(rec_encode(api_method_info(API_TABLE_EVENT)->request, e));
	} else {
		/* The lines of one moment have the same time, in UTC like the logs. */
		printf("%s ", rfc3339_format(wall_ms(), true, time));
		if (e->device)
			print_device(e);
		else
			print_allocation(e);
	}
	output_flush();
}

static void print_rows(const struct table_list_result *rows, void *ctx)
{
	struct watch_output *w = ctx;

	w->rows = *rows;
	for (size_t i = 0; i < rows->devices.n; i++)
		print_event(&(struct table_event){.table = TABLE_DEVICES,
			     .revision = rows->revision,
			     .op = {TABLE_PRESENT, true},
			     .device = &rows->devices.v[i]},
			ctx);
	for (size_t i = 0; i < rows->allocations.n; i++)
		print_event(&(struct table_event){.table = TABLE_ALLOCATIONS,
			     .revision = rows->revision,
			     .op = {TABLE_PRESENT, true},
			     .allocation = &rows->allocations.v[i]},
			ctx);
	w->rows = (struct table_list_result){};
}

#define RECONNECT_MS 1000

int watch_table(
	struct statctl *s, const struct request *request, const char *table, struct err *err)
{
	const struct table_list list = {.table = table};
	struct watch_output output = {.request = request};
	const struct watcher watcher = {.rows = print_rows, .event = print_event, .ctx = &output};
	char shown[ERR_MESSAGE_MAX] = "";

	while (statctl_watch(s, &list, &watcher, err) < 0 && request->reconnect &&
		statctl_is_away(err)) {
		if (strcmp(shown, err->message) != 0)
			cli_print_error("statctl: %s Trying again.", err->message);
		(void)snprintf(shown, sizeof(shown), "%s", err->message);
		statctl_pause(s, RECONNECT_MS);
	}
	return -1;
}

int table_name_of(const char *operand, const char **ret, struct err *err)
{
	*ret = operand;
	if (str_equal(operand, "devices"))
		*ret = TABLE_DEVICES;
	else if (str_equal(operand, "allocations"))
		*ret = TABLE_ALLOCATIONS;
	else if (operand && strcmp(operand, TABLE_DEVICES) != 0 &&
		 strcmp(operand, TABLE_ALLOCATIONS) != 0)
		return err_set(err, ERR_INVALID,
			"there is no table \"%.64s\"; the tables are devices and allocations", operand);
	return 0;
}

int run_watch(struct statctl *s, const struct request *request, struct err *err)
{
	const struct request all = {.format = request->format,
		.operands = request->operands + (request->operands[0] ? 1 : 0),
		.reconnect = request->reconnect};
	const char *table;

	if (table_name_of(request->operands[0], &table, err) < 0)
		return RUN_USAGE;
	return watch_table(s, &all, table, err);
}
