/* SPDX-License-Identifier: Apache-2.0 */
/* The command "allocations": a row for each device or share that a claim holds. */

#include <inttypes.h>
#include <string.h>

#include "common/record/json_member.h"
#include "common/wire/api_front.h"
#include "statctl/commands/commands.h"

enum alloc_state alloc_state(const struct alloc_row *a)
{
	switch (a->state.v) {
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

char *alloc_problems(const struct alloc_row *a)
{
	return problems_describe(a, PROBLEM_LOST, PROBLEM_NO_LEASE);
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

void alloc_addresses(const struct alloc_row *a, struct strlist *ret)
{
	const struct interface_options *planned = a->config ? config_interface(a->config) : NULL;

	for (size_t i = 0; i < a->addresses.n; i++)
		strlist_add_once(ret, a->addresses.v[i]);
	for (size_t i = 0; planned && !a->attached_ms.set && i < planned->addresses.n; i++)
		strlist_add_once(ret, planned->addresses.v[i].address->text);
}

/* --- columns ---------------------------------------------------------------------------------- */

static void cell_device(const void *row, struct buf *out)
{
	alloc_device(row, out);
}

static void cell_claim(const void *row, struct buf *out)
{
	alloc_claim(row, out);
}

/* The pod's cell has the namespace. */
static void cell_claim_brief(const void *row, struct buf *out)
{
	const struct alloc_row *a = row;
	cleanup_buf struct buf whole = BUF_INIT;

	alloc_claim(a, &whole);
	buf_puts(out, a->claim_namespace && a->claim_name && a->pod_name ? strchr(whole.data, '/') + 1 : whole.len ? whole.data : "");
}

static void cell_addresses(const void *row, struct buf *out)
{
	cleanup_strlist struct strlist all = {};

	alloc_addresses(row, &all);
	for (size_t i = 0; i < all.n; i++)
		buf_printf(out, "%s%s", i ? "," : "", all.v[i]);
}

/* The first address, of IPv4 if there is one, and the number of others: "10.0.0.2+1". */
static void cell_addresses_brief(const void *row, struct buf *out)
{
	cleanup_strlist struct strlist all = {};
	const char *first = NULL;

	alloc_addresses(row, &all);
	for (size_t i = 0; i < all.n; i++)
		if (!first || (strchr(first, ':') && !strchr(all.v[i], ':')))
			first = all.v[i];
	if (first)
		buf_put(out, first, strcspn(first, "/"));
	if (all.n > 1)
		buf_printf(out, "+%zu", all.n - 1);
}

/* ctx: the time, in milliseconds of the wall clock. */
static int64_t age_ms(const struct alloc_row *a, const void *ctx)
{
	return MAX(*(const int64_t *)ctx - a->state_ms.v, 0);
}

static enum tint cell_age(const void *row, const void *ctx, struct buf *out)
{
	static const struct {
		int64_t ms;
		char letter;
	} units[] = {{86400000, 'd'}, {3600000, 'h'}, {60000, 'm'}, {1000, 's'}};
	const struct alloc_row *a = row;
	size_t i = 0;

	if (!a->state_ms.set)
		return TINT_NONE;
	while (i + 1 < ARRAY_SIZE(units) && age_ms(a, ctx) < 2 * units[i].ms)
		i++;
	buf_printf(out, "%" PRId64 "%c", age_ms(a, ctx) / units[i].ms, units[i].letter);
	return TINT_NONE;
}

static enum tint key_age(const void *row, const void *ctx, struct buf *out)
{
	buf_printf(out, "%" PRId64, age_ms(row, ctx));
	return TINT_NONE;
}

static void cell_pod(const void *row, struct buf *out)
{
	alloc_pod(row, out);
}

static enum tint cell_state(const void *row, const void *ctx UNUSED, struct buf *out)
{
	buf_puts(out, alloc_state_name(alloc_state(row)));
	return alloc_tint(row);
}

static void cell_since(const void *row, struct buf *out)
{
	const struct alloc_row *a = row;
	char time[RFC3339_SIZE];

	if (a->state_ms.set)
		buf_puts(out, rfc3339_format(a->state_ms.v, false, time));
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

static void cell_parameters(const void *row, struct buf *out)
{
	const struct alloc_row *a = row;
	json_auto_t *tree = a->config ? rec_encode(&rec_device_config, a->config) : json_object();

	put_parameter("", tree, out);
}

static const struct output_column columns[] = {
	{.heading = "DEVICE", .text = cell_device, .is_name = true},
	{.heading = "POOL", COLUMN_TEXT(struct alloc_row, logical_pool), .is_name = true, .spare = 3},
	{.heading = "CLAIM", .text = cell_claim, .brief = cell_claim_brief, .is_name = true, .spare = 2},
	{.heading = "POD", .text = cell_pod, .is_name = true},
	{.heading = "STATE", .cell = cell_state, .spare = 1},
	{.heading = "IN-POD", COLUMN_TEXT(struct alloc_row, pod_if_name), .spare = 4},
	{.heading = "ADDRESS", .text = cell_addresses, .brief = cell_addresses_brief},
	{.heading = "AGE", .cell = cell_age, .sort_key = key_age},
	{.heading = "SINCE", .text = cell_since, .wide = true},
	{.heading = "MANAGER", COLUMN_TEXT(struct alloc_row, manager), .wide = true},
	{.heading = "CLAIM-UID", COLUMN_TEXT(struct alloc_row, claim_uid), .is_name = true, .wide = true},
	{.heading = "POD-UID", COLUMN_TEXT(struct alloc_row, pod_uid), .is_name = true, .wide = true},
	{.heading = "PARAMETERS", .text = cell_parameters, .wide = true},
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
	int64_t now = 0;
	const struct output_table table = {
		columns, ARRAY_SIZE(columns), sizeof(struct alloc_row), &now};
	const struct table_list list = {.table = TABLE_ALLOCATIONS};
	struct table_list_result rows = {};

	if (output_table_sort(&table, NULL, 0, request->sort, err) < 0)
		return RUN_USAGE;
	if (request->watch)
		return watch_table(s, request, TABLE_ALLOCATIONS, err);
	if (statctl_call(s, API_TABLE_LIST, &list, &rows, err) < 0)
		return -1;
	now = wall_ms();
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
