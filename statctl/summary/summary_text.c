/* SPDX-License-Identifier: Apache-2.0 */
/* Prints a summary in at most 24 lines, whatever the size of the cluster. What has a problem comes first. */
#include "common/base/shorten.h"
#include "common/record/json_member.h"
#include "statctl/output/results.h"
#include "statctl/output/table.h"
#include "statctl/summary/summary.h"

#define MAX_ROLLOUTS     2
#define MAX_NETWORK_ROWS 6
#define MAX_PODS         4
#define MAX_PROBLEM                                                                            \
	100 /* bytes of a problem in a list; the commands in the last line show all of it */

struct network_row {
	const char *name;
	char *nodes, *problem;
	struct rec_int n_free, n_waiting;
};

static void print_part(const char *label, const json_t *part)
{
	const char *result = text_at(part, "result");

	output_field(label,
		str_equal(result, RESULT_BAD)    ? TINT_BAD
		: str_equal(result, RESULT_GOOD) ? TINT_GOOD
						 : TINT_NONE,
		"%s%s", str_equal(result, RESULT_NOT_CHECKED) ? "not checked: " : "",
		text_at(part, "message"));
}

static void print_rollouts(const json_t *rollouts)
{
	size_t n = 0;

	for (int is_good = 0; is_good < 2; is_good++)
		JSON_FOR_EACH (rollout, rollouts)
			if (str_equal(text_at(rollout, "result"), RESULT_GOOD) == is_good &&
				n++ < MAX_ROLLOUTS)
				print_part("rollout", rollout);
	if (n > MAX_ROLLOUTS)
		output_field("rollout", TINT_NONE, "and %zu more: see 'kubectl get ndcc'",
			n - MAX_ROLLOUTS);
}

/* 0: no node offers it, 1: it has another problem, 2: it has none. */
static int rank_of(const json_t *network)
{
	if (!str_equal(text_at(network, "result"), RESULT_GOOD))
		return 0;
	return *text_at(network, "problem") ||
			       json_integer_value(json_object_get(network, "podsWaiting")) > 0
		       ? 1
		       : 2;
}

static struct network_row row_of(const json_t *network)
{
	const json_t *n_free = json_object_get(network, "freeAddresses");

	return (struct network_row){
		.name = text_at(network, "name"),
		.nodes = xasprintf("%d/%d",
			(int)json_integer_value(json_object_get(network, "offering")),
			(int)json_integer_value(json_object_get(network, "selected"))),
		.problem = str_shorten(text_at(network, "problem"), MAX_PROBLEM),
		.n_free = {json_integer_value(n_free), n_free != NULL},
		.n_waiting = {json_integer_value(json_object_get(network, "podsWaiting")),
			true},
	};
}

static void print_networks(const json_t *networks)
{
	static const struct output_column columns[] = {
		{.heading = "NETWORK", COLUMN_TEXT(struct network_row, name)},
		{.heading = "NODES", COLUMN_TEXT(struct network_row, nodes)},
		{.heading = "FREE ADDRESSES", COLUMN_INT(struct network_row, n_free)},
		{.heading = "WAITING", COLUMN_INT(struct network_row, n_waiting)},
		{.heading = "PROBLEM", COLUMN_TEXT(struct network_row, problem)},
	};
	struct network_row rows[MAX_NETWORK_ROWS];
	size_t n = 0;

	if (json_array_size(networks) == 0)
		return;
	for (int rank = 0; rank <= 2; rank++)
		JSON_FOR_EACH (network, networks)
			if (rank_of(network) == rank && n < MAX_NETWORK_ROWS)
				rows[n++] = row_of(network);
	output_blank();
	output_table_print(
		&(struct output_table){columns, ARRAY_SIZE(columns), sizeof(*rows), NULL}, rows,
		n, OUTPUT_TABLE);
	if (json_array_size(networks) > n)
		output_line(TINT_NONE, "and %zu more network%s", json_array_size(networks) - n,
			plural(json_array_size(networks) - n));
	ARRAY_FOR_EACH (struct network_row, row, rows, n) {
		free(row->nodes);
		free(row->problem);
	}
}

static void print_pod_problems(const json_t *problems)
{
	if (json_array_size(problems) > 0)
		output_blank();
	JSON_FOR_EACH_AT (i, each, problems) {
		cleanup_free char *problem = str_shorten(text_at(each, "problem"), MAX_PROBLEM);

		if (i < MAX_PODS)
			output_line(TINT_NONE, "pod %s: %s", text_at(each, "pod"), problem);
	}
}

void summary_print(const json_t *summary)
{
	const json_t *pods = json_object_get(summary, "pods");
	const int n_problems = (int)json_integer_value(json_object_get(pods, "withProblems"));
	const bool has_problem = summary_has_problem(summary);

	output_line(TINT_HEAD, "netclaim %s in this cluster", text_at(summary, "version"));
	print_part("daemons", json_object_get(summary, "daemons"));
	print_rollouts(json_object_get(summary, "rollouts"));
	if (*text_at(pods, "notChecked"))
		output_field("pods", TINT_NONE, "not checked: %s", text_at(pods, "notChecked"));
	else
		output_field("pods", n_problems ? TINT_BAD : TINT_NONE,
			"%d with devices, %d with a problem%s",
			(int)json_integer_value(json_object_get(pods, "withDevices")),
			n_problems,
			str_equal(text_at(json_object_get(summary, "daemons"), "result"),
				RESULT_BAD)
				? "; nodes where netclaim is not ready may have unreported problems"
				: "");
	if (*text_at(pods, "partlyChecked"))
		output_field("pods", TINT_NONE, "not checked fully: %s",
			text_at(pods, "partlyChecked"));
	print_networks(json_object_get(summary, "networks"));
	print_pod_problems(json_object_get(pods, "problems"));
	output_blank();
	output_line(has_problem ? TINT_BAD : TINT_NONE,
		"%sFor more: kubectl netclaim networks, pods -A, test, or --node=NODE status",
		has_problem ? "netclaim has a problem. " : "");
}
