/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/proving/test_report.h"

#include "common/record/json_member.h"
#include "statctl/diagnosis/silence.h"
#include "statctl/output/results.h"
#include "statctl/output/table.h"

/* --- the result --------------------------------------------------------------------------- */

static bool has_result(const struct test_check *check, enum check_result result)
{
	return check->summary && check->verdict.result.v == result;
}

static size_t count_checks(const struct test_rows *rows, enum check_result result)
{
	size_t n = 0;

	LIST_FOR_EACH (const struct test_row, row, rows)
		for (size_t i = 0; i < N_TEST_SUBJECTS; i++)
			n += has_result(&row->checks[i], result);
	return n;
}

enum check_result test_report_result(const struct test_rows *rows)
{
	if (count_checks(rows, CHECK_BAD) > 0)
		return CHECK_BAD;
	return count_checks(rows, CHECK_GOOD) > 0 && count_checks(rows, CHECK_NOT_MADE) == 0
		       ? CHECK_GOOD
		       : CHECK_NOT_MADE;
}

static void put_counts(const struct test_rows *rows, struct buf *out)
{
	const size_t n_bad = count_checks(rows, CHECK_BAD),
		     n_open = count_checks(rows, CHECK_NOT_MADE),
		     n_good = count_checks(rows, CHECK_GOOD);

	if (n_bad > 0)
		buf_printf(out, "%zu check%s failed.", n_bad, plural(n_bad));
	else if (n_good == 0)
		buf_puts(out, "Not checked: no check could be made.");
	else if (n_open > 0)
		buf_printf(out, "%zu check%s passed, and %zu could not be made.", n_good,
			plural(n_good), n_open);
	else
		buf_printf(out, "All %zu checks passed.", n_good);
}

char *test_report_last_line(const struct test_rows *rows, bool is_cluster)
{
	cleanup_strlist struct strlist answered = {}, silent = {};
	cleanup_free char *names = NULL;
	struct buf line = BUF_INIT;

	LIST_FOR_EACH (const struct test_row, row, rows)
		if (row->outside_answers)
			strlist_add_once(&answered, row->network);
	LIST_FOR_EACH (const struct test_row, row, rows)
		if (!strlist_has(&answered, row->network))
			strlist_add_once(&silent, row->network);
	put_counts(rows, &line);
	if (answered.n == 0)
		buf_puts(&line, is_cluster ? " No host outside the cluster answered"
					   : " No other host answered");
	else
		buf_puts(&line, is_cluster ? " A host outside the cluster answered"
					   : " Another host answered");
	names = strlist_join(&silent, ", ");
	if (answered.n > 0 && silent.n > 0)
		buf_printf(&line, ", except on %s", names);
	buf_puts(&line, ".");
	return buf_take(&line);
}

/* --- for programs ------------------------------------------------------------------------- */

static json_t *tree_of_check(const struct test_check *check)
{
	json_t *causes = check->causes ? json_array() : NULL;

	for (unsigned i = 0; i < N_SILENCE_CAUSES; i++)
		if (check->causes & SILENCE_BIT(i))
			(void)json_array_append_new(
				causes, json_string(silence_cause_name((enum silence_cause)i)));
	return json_pack("{ss ss ss* so*}", "result",
		check_result_names[check->verdict.result.v], "summary", check->summary,
		"reason", check->verdict.reason, "causes", causes);
}

static json_t *tree_of_rows(const struct test_rows *rows)
{
	static const char *const names[N_TEST_SUBJECTS] = {[TEST_ADDRESS] = "address",
		[TEST_ROUTER] = "router",
		[TEST_OTHER_NODE] = "otherNode",
		[TEST_MTU] = "mtu"};
	json_t *tests = json_array();

	LIST_FOR_EACH (const struct test_row, row, rows) {
		json_t *test = json_pack("{ss ss}", "network", row->network, "node", row->node);

		for (size_t i = 0; i < N_TEST_SUBJECTS; i++)
			if (row->checks[i].summary)
				(void)json_object_set_new(
					test, names[i], tree_of_check(&row->checks[i]));
		(void)json_object_set_new(
			test, "outsideHostAnswered", json_boolean(row->outside_answers));
		(void)json_array_append_new(tests, test);
	}
	return json_pack("{ss so}", "result", check_result_names[test_report_result(rows)],
		"tests", tests);
}

/* --- for people --------------------------------------------------------------------------- */

#define CHECK_AT(subject) .offset = offsetof(struct test_row, checks[subject])

static enum tint cell_check(const void *member, const void *ctx UNUSED, struct buf *out)
{
	const struct test_check *check = member;

	buf_puts(out, check->summary ? check->summary : "");
	return has_result(check, CHECK_BAD) ? TINT_BAD : TINT_NONE;
}

static void print_table(const struct test_rows *rows)
{
	static const struct output_column columns[] = {
		{.heading = "NETWORK", COLUMN_TEXT(struct test_row, network)},
		{.heading = "NODE", COLUMN_TEXT(struct test_row, node)},
		{.heading = "ADDRESS", .cell = cell_check, CHECK_AT(TEST_ADDRESS)},
		{.heading = "ROUTER", .cell = cell_check, CHECK_AT(TEST_ROUTER)},
		{.heading = "OTHER NODE", .cell = cell_check, CHECK_AT(TEST_OTHER_NODE)},
		{.heading = "MTU", .cell = cell_check, CHECK_AT(TEST_MTU)},
	};

	output_table_print(
		&(struct output_table){columns, ARRAY_SIZE(columns), sizeof(*rows->v), NULL},
		rows->v, rows->n, OUTPUT_TABLE);
}

/* Prints each reason of the checks with this result once for a network, with its nodes. */
static void print_reasons(
	const struct test_rows *rows, enum check_result result, const char *label)
{
	json_auto_t *by_network = json_object();

	LIST_FOR_EACH (const struct test_row, row, rows) {
		json_t *groups = json_get_or_add(by_network, row->network, json_array);
		const char *last = NULL;

		for (size_t i = 0; i < N_TEST_SUBJECTS; i++) {
			const char *reason = row->checks[i].verdict.reason;

			if (!has_result(&row->checks[i], result) || !reason ||
				str_equal(reason, last))
				continue;
			(void)group_by_reason(groups, reason, row->node);
			last = reason;
		}
	}
	JSON_FOR_EACH_MEMBER (network, groups, by_network)
		JSON_FOR_EACH (group, groups) {
			cleanup_free char *nodes =
				format_names(json_object_get(group, "nodes"));

			output_line(result == CHECK_BAD ? TINT_BAD : TINT_NONE,
				"%s: %s%s%s: %s", label, network, *nodes ? " on " : "", nodes,
				text_at(group, "reason"));
		}
}

void test_report_print(const struct test_rows *rows, bool is_cluster, enum output_format format)
{
	cleanup_free char *last_line = test_report_last_line(rows, is_cluster);

	if (format != OUTPUT_TABLE) {
		output_tree(format, tree_of_rows(rows));
		return;
	}
	print_table(rows);
	output_blank();
	print_reasons(rows, CHECK_NOT_MADE, "Not tested");
	print_reasons(rows, CHECK_BAD, "Failed");
	output_line(check_result_tints[test_report_result(rows)], "%s", last_line);
}
