/* SPDX-License-Identifier: Apache-2.0 */
/* Prints a summary in at most 24 lines, whatever the size of the cluster. What has a problem comes first. */
#include "common/base/shorten.h"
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

static bool is_good(const struct summary_part *part)
{
	return part->verdict.result.v == CHECK_GOOD;
}

static void print_part(const char *label, const struct summary_part *part)
{
	const enum check_result result = part->verdict.result.v;

	output_field(label, check_result_tints[result], "%s%s",
		result == CHECK_NOT_MADE && !part->is_in_progress ? "not checked: " : "",
		part->verdict.reason);
}

static void print_rollouts(const struct summary_parts *rollouts)
{
	size_t n = 0;

	for (int good = 0; good < 2; good++)
		LIST_FOR_EACH (const struct summary_part, rollout, rollouts)
			if (is_good(rollout) == good && n++ < MAX_ROLLOUTS)
				print_part("rollout", rollout);
	if (n > MAX_ROLLOUTS)
		output_field("rollout", TINT_NONE, "and %zu more: see 'kubectl get ndcc,ncnet'",
			n - MAX_ROLLOUTS);
}

/* 0: it does not work, 1: it has another problem, 2: it has none. */
static int rank_of(const struct summary_network *network)
{
	if (!is_good(&network->part))
		return 0;
	return network->part.verdict.reason || network->n_waiting.v > 0 ? 1 : 2;
}

static struct network_row row_of(const struct summary_network *network)
{
	const char *problem = network->part.verdict.reason;

	return (struct network_row){
		.name = network->name,
		.nodes = xasprintf("%d/%d", network->offering, network->selected),
		.problem = str_shorten(problem ? problem : "", MAX_PROBLEM),
		.n_free = network->n_free,
		.n_waiting = network->n_waiting,
	};
}

static void print_networks(const struct summary *summary)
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

	if (summary->networks.n == 0)
		return;
	for (int rank = 0; rank <= 2; rank++)
		LIST_FOR_EACH (const struct summary_network, network, &summary->networks)
			if (rank_of(network) == rank && n < MAX_NETWORK_ROWS)
				rows[n++] = row_of(network);
	output_blank();
	output_table_print(
		&(struct output_table){columns, ARRAY_SIZE(columns), sizeof(*rows), NULL}, rows,
		n, OUTPUT_TABLE);
	if (summary->networks.n > n)
		output_line(TINT_NONE, "and %zu more network%s", summary->networks.n - n,
			plural(summary->networks.n - n));
	ARRAY_FOR_EACH (struct network_row, row, rows, n) {
		free(row->nodes);
		free(row->problem);
	}
}

static void print_pod_problems(const struct summary_pods *pods)
{
	if (pods->problems.n > 0)
		output_blank();
	for (size_t i = 0; i < pods->problems.n && i < MAX_PODS; i++) {
		cleanup_free char *problem =
			str_shorten(pods->problems.v[i].problem, MAX_PROBLEM);

		output_line(TINT_NONE, "pod %s: %s", pods->problems.v[i].pod, problem);
	}
}

void summary_print(const struct summary *summary)
{
	const struct summary_pods *pods = &summary->pods;
	const bool has_problem = summary_has_problem(summary);

	output_line(TINT_HEAD, "netclaim " NETCLAIM_VERSION " in this cluster");
	print_part("daemons", &summary->daemons);
	print_rollouts(&summary->rollouts);
	if (pods->not_checked)
		output_field("pods", TINT_NONE, "not checked: %s", pods->not_checked);
	else
		output_field("pods", pods->n_with_problems.v ? TINT_BAD : TINT_NONE,
			"%d with devices, %d with a problem%s", (int)pods->n_with_devices.v,
			(int)pods->n_with_problems.v,
			summary->daemons.verdict.result.v == CHECK_BAD
				? "; nodes where netclaim is not ready may have unreported problems"
				: "");
	if (pods->partly_checked)
		output_field("pods", TINT_NONE, "not checked fully: %s", pods->partly_checked);
	print_networks(summary);
	print_pod_problems(pods);
	output_blank();
	output_line(has_problem ? TINT_BAD : TINT_NONE,
		"%sFor more: kubectl netclaim networks, pods -A, explain NAMESPACE/POD, test, or --node=NODE status",
		has_problem ? "netclaim has a problem. " : "");
}
