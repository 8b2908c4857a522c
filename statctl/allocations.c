/* SPDX-License-Identifier: Apache-2.0 */
/* The command "allocations": a row for each device or share that a claim holds. */

#include "common/record/json_member.h"
#include "statctl/commands.h"

enum alloc_state alloc_state(const struct alloc_row *a)
{
	switch (alloc_row_state(a)) {
	case STATE_HELD: return ALLOC_HELD;
	case STATE_PREPARING: return ALLOC_PREPARING;
	case STATE_ATTACHING: return ALLOC_ATTACHING;
	case STATE_ATTACHED: return ALLOC_ATTACHED;
	case STATE_DETACHING: return ALLOC_DETACHING;
	case STATE_RELEASING: return ALLOC_RELEASING;
	case STATE_PREPARED: break;
	}
	if (a->multus)
		return ALLOC_MULTUS;
	return a->has_left.v ? ALLOC_DETACHED : ALLOC_PREPARED;
}

const char *alloc_state_name(enum alloc_state state)
{
	static const char *const names[ALLOC_STATE_MAX] = {
		[ALLOC_HELD] = "held",
		[ALLOC_PREPARING] = "preparing",
		[ALLOC_RELEASING] = "releasing",
		[ALLOC_PREPARED] = "prepared",
		[ALLOC_DETACHED] = "detached",
		[ALLOC_MULTUS] = "attached by Multus",
		[ALLOC_DETACHING] = "detaching",
		[ALLOC_ATTACHING] = "attaching",
		[ALLOC_ATTACHED] = "attached",
	};

	return names[state];
}

/* An older statd has no list. */
char *alloc_problems(const struct alloc_row *a)
{
	return a->problems.n > 0 ? problems_describe(a, PROBLEM_LOST, PROBLEM_NO_LEASE) : xstrdup_opt(alloc_row_problem(a));
}

enum tint alloc_tint(const struct alloc_row *a)
{
	cleanup_free char *problems = alloc_problems(a);

	if (problems)
		return TINT_BAD;
	return alloc_state(a) == ALLOC_ATTACHED ? TINT_GOOD : TINT_NONE;
}

void alloc_device(const struct alloc_row *a, struct buf *out)
{
	buf_puts(out, a->device_name);
	if (a->share_id && *a->share_id)
		buf_printf(out, "/%s", a->share_id);
}

static void put_object(const char *namespace, const char *name, const char *uid, struct buf *out)
{
	if (namespace && name)
		buf_printf(out, "%s/%s", namespace, name);
	else
		buf_puts(out, uid ? uid : "");
}

void alloc_claim(const struct alloc_row *a, struct buf *out)
{
	/* the claims of a command have their UIDs as names */
	const bool is_of_command = str_equal(a->claim_namespace, RUN_NAMESPACE) && str_equal(a->claim_name, a->claim_uid) && a->pod_name;

	put_object(a->claim_namespace, is_of_command ? a->pod_name : a->claim_name, a->claim_uid, out);
}

void alloc_pod(const struct alloc_row *a, struct buf *out)
{
	put_object(a->claim_namespace, a->pod_name, a->pod_uid, out);
}

/* --- columns ---------------------------------------------------------------------------------- */

static enum tint cell_device(const void *row, const void *ctx UNUSED, struct buf *out)
{
	alloc_device(row, out);
	return TINT_NONE;
}

static enum tint cell_claim(const void *row, const void *ctx UNUSED, struct buf *out)
{
	alloc_claim(row, out);
	return TINT_NONE;
}

static enum tint cell_pod(const void *row, const void *ctx UNUSED, struct buf *out)
{
	alloc_pod(row, out);
	return TINT_NONE;
}

static enum tint cell_state(const void *row, const void *ctx UNUSED, struct buf *out)
{
	buf_puts(out, alloc_state_name(alloc_state(row)));
	return alloc_tint(row);
}

static enum tint cell_since(const void *row, const void *ctx UNUSED, struct buf *out)
{
	const struct alloc_row *a = row;
	char time[RFC3339_SIZE];

	if (a->state_ms.set)
		buf_puts(out, rfc3339_format(a->state_ms.v, false, time));
	return TINT_NONE;
}

/* Appends each value with its path: "interface.mtu=9000". A list is one value. */
static void put_parameter(const char *path, const json_t *value, struct buf *out)
{
	cleanup_free char *text = NULL;

	JSON_FOR_EACH_MEMBER (name, inner, value) {
		cleanup_free char *longer = xasprintf("%s%s%s", path, *path ? "." : "", name);

		put_parameter(longer, inner, out);
	}
	if (json_is_object(value))
		return;
	if (!json_is_string(value))
		text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
	buf_printf(out, "%s%s=%s", out->len ? " " : "", path, text ? text : json_string_value(value));
}

static enum tint cell_parameters(const void *row, const void *ctx UNUSED, struct buf *out)
{
	const struct alloc_row *a = row;
	json_auto_t *tree = a->config ? rec_encode(&rec_device_config, a->config) : json_object();

	put_parameter("", tree, out);
	return TINT_NONE;
}

static const struct output_column columns[] = {
	{.heading = "DEVICE", .cell = cell_device, .is_name = true},
	{.heading = "POOL", COLUMN_TEXT(struct alloc_row, logical_pool), .is_name = true},
	{.heading = "CLAIM", .cell = cell_claim, .is_name = true},
	{.heading = "POD", .cell = cell_pod, .is_name = true},
	{.heading = "STATE", .cell = cell_state},
	{.heading = "IN-POD", COLUMN_TEXT(struct alloc_row, pod_if_name)},
	{.heading = "SINCE", .cell = cell_since},
	{.heading = "MANAGER", COLUMN_TEXT(struct alloc_row, manager), .wide = true},
	{.heading = "CLAIM-UID", COLUMN_TEXT(struct alloc_row, claim_uid), .is_name = true, .wide = true},
	{.heading = "POD-UID", COLUMN_TEXT(struct alloc_row, pod_uid), .is_name = true, .wide = true},
	{.heading = "PARAMETERS", .cell = cell_parameters, .wide = true},
};

/* --- the command ------------------------------------------------------------------------------ */

static void show_problems(const struct table_list_result *rows)
{
	for (size_t i = 0; i < rows->allocations.n; i++) {
		cleanup_free char *problem = alloc_problems(&rows->allocations.v[i]);
		cleanup_buf struct buf device = BUF_INIT;

		alloc_device(&rows->allocations.v[i], &device);
		if (problem)
			output_line(TINT_BAD, "%s%s: %s", device.data,
				problem_find(&rows->allocations.v[i], PROBLEM_LOST) ? " is lost" : "", problem);
	}
}

int run_allocations(struct statctl *s, const struct request *request, struct err *err)
{
	const struct rec_desc *desc = api_method_info(API_TABLE_LIST)->result;
	const struct output_table table = {
		columns, ARRAY_SIZE(columns), sizeof(struct alloc_row), NULL};
	const struct table_list list = {.table = TABLE_ALLOCATIONS};
	struct table_list_result rows = {0};

	if (output_table_sort(&table, NULL, 0, request->sort, err) < 0)
		return RUN_USAGE;
	if (request->watch)
		return watch_table(s, request, TABLE_ALLOCATIONS, err);
	if (statctl_call(s, API_TABLE_LIST, &list, &rows, err) < 0)
		return -1;
	filter_rows(request, &rows);
	(void)output_table_sort(
		&table, rows.allocations.v, rows.allocations.n, request->sort, err);
	if (request->format == OUTPUT_JSON || request->format == OUTPUT_YAML)
		output_tree(request->format, rec_encode(desc, &rows));
	else
		output_table_print(
			&table, rows.allocations.v, rows.allocations.n, request->format);
	if (request->format == OUTPUT_TABLE || request->format == OUTPUT_WIDE)
		show_problems(&rows);
	rec_fini(desc, &rows);
	return 0;
}
