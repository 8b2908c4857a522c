/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/proving/test_report.h"

#include "common/record/json_member.h"
#include "statctl/output/results.h"
#include "statctl/output/table.h"

static const char *const checks[] = {"address", "router", "otherNode", "mtu"};

/* A row of the table. */
struct test_row {
	const char *network, *node;
	const json_t *all;
};

static enum tint put_check(const void *row, size_t at, struct buf *out)
{
	const json_t *check = json_object_get(((const struct test_row *)row)->all, checks[at]);

	buf_puts(out, text_at(check, "summary"));
	return str_equal(text_at(check, "result"), RESULT_BAD) ? TINT_BAD : TINT_NONE;
}

static enum tint cell_address(const void *row, const void *ctx UNUSED, struct buf *out)
{
	return put_check(row, 0, out);
}

static enum tint cell_router(const void *row, const void *ctx UNUSED, struct buf *out)
{
	return put_check(row, 1, out);
}

static enum tint cell_other_node(const void *row, const void *ctx UNUSED, struct buf *out)
{
	return put_check(row, 2, out);
}

static enum tint cell_mtu(const void *row, const void *ctx UNUSED, struct buf *out)
{
	return put_check(row, 3, out);
}

static void print_table(const json_t *rows)
{
	static const struct output_column columns[] = {
		{.heading = "NETWORK", COLUMN_TEXT(struct test_row, network)},
		{.heading = "NODE", COLUMN_TEXT(struct test_row, node)},
		{.heading = "ADDRESS", .cell = cell_address},
		{.heading = "ROUTER", .cell = cell_router},
		{.heading = "OTHER NODE", .cell = cell_other_node},
		{.heading = "MTU", .cell = cell_mtu},
	};
	cleanup_free struct test_row *v = xcalloc(json_array_size(rows), sizeof(*v));

	JSON_FOR_EACH_AT (i, row, rows)
		v[i] = (struct test_row){text_at(row, "network"), text_at(row, "node"), row};
	output_table_print(
		&(struct output_table){columns, ARRAY_SIZE(columns), sizeof(*v), NULL}, v,
		json_array_size(rows), OUTPUT_TABLE);
}

/* Prints each reason of the checks with this result once for a network, with its nodes. */
static void print_reasons(const json_t *rows, const char *result, const char *label)
{
	json_auto_t *by_network = json_object();

	JSON_FOR_EACH (row, rows) {
		const char *network = text_at(row, "network"), *last = "";

		if (!json_object_get(by_network, network))
			(void)json_object_set_new(by_network, network, json_array());
		for (size_t i = 0; i < ARRAY_SIZE(checks); i++) {
			const json_t *check = json_object_get(row, checks[i]);

			if (str_equal(text_at(check, "result"), result) &&
				*text_at(check, "reason") &&
				!str_equal(text_at(check, "reason"), last))
				(void)group_by_reason(json_object_get(by_network, network),
					last = text_at(check, "reason"), text_at(row, "node"));
		}
	}
	JSON_FOR_EACH_MEMBER (network, groups, by_network)
		JSON_FOR_EACH (group, groups) {
			cleanup_free char *nodes =
				format_names(json_object_get(group, "nodes"));

			output_line(str_equal(result, RESULT_BAD) ? TINT_BAD : TINT_NONE,
				"%s: %s%s%s: %s", label, network, *nodes ? " on " : "", nodes,
				text_at(group, "reason"));
		}
}

static size_t count_checks(const json_t *rows, const char *result)
{
	size_t n = 0;

	JSON_FOR_EACH (row, rows)
		for (size_t i = 0; i < ARRAY_SIZE(checks); i++)
			n += str_equal(
				text_at(json_object_get(row, checks[i]), "result"), result);
	return n;
}

bool test_report_print(json_t *rows, enum output_format format)
{
	const size_t n_bad = count_checks(rows, RESULT_BAD),
		     n_open = count_checks(rows, RESULT_NOT_CHECKED),
		     n_good = count_checks(rows, RESULT_GOOD);

	if (format != OUTPUT_TABLE) {
		output_tree(format, json_pack("{ss so}", "result",
					    n_bad    ? RESULT_BAD
					    : n_open ? RESULT_NOT_CHECKED
						     : RESULT_GOOD,
					    "tests", rows));
		return n_bad > 0;
	}
	print_table(rows);
	output_blank();
	print_reasons(rows, RESULT_GOOD, "Note");
	print_reasons(rows, RESULT_NOT_CHECKED, "Not tested");
	print_reasons(rows, RESULT_BAD, "Failed");
	if (n_bad > 0)
		output_line(TINT_BAD, "%zu check%s failed.", n_bad, plural(n_bad));
	else if (n_open > 0)
		output_line(TINT_NONE, "%zu check%s passed, and %zu could not be made.", n_good,
			plural(n_good), n_open);
	else if (n_good == 1)
		output_line(TINT_GOOD, "The check passed.");
	else
		output_line(TINT_GOOD, "All %zu checks passed.", n_good);
	json_decref(rows);
	return n_bad > 0;
}
