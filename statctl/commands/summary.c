/* SPDX-License-Identifier: Apache-2.0 */
/* The commands "summary" and "report": the state of a whole cluster, on one screen or as an archive. */
#include "statctl/summary/summary.h"

#include "statctl/commands/commands.h"
#include "statctl/relay/relay.h"
#include "statctl/summary/archive.h"

int run_summary(struct statctl *s UNUSED, const struct request *request, struct err *err)
{
	cleanup_summary struct summary summary = {};

	if (!request->cluster)
		return wrong_usage(err,
			"summary is for a cluster: run 'kubectl netclaim summary', or 'statctl status' for this node");
	relay_open();
	summary = summary_make();
	if (request->format == OUTPUT_TABLE)
		summary_print(&summary);
	else
		output_tree(request->format, summary_encode(&summary));
	return summary_has_problem(&summary) ? EXIT_DEGRADED : EXIT_SUCCESS;
}

int run_report(struct statctl *s, const struct request *request, struct err *err)
{
	if (output_is_terminal())
		return wrong_usage(err,
			"report writes a tar archive: run 'statctl report >netclaim-report.tar'");
	if (!request->cluster)
		return archive_of_host(s, err);
	relay_open();
	archive_of_cluster(request->driver, request->node);
	return EXIT_SUCCESS;
}
