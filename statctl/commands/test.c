/* SPDX-License-Identifier: Apache-2.0 */
/* The command "test": whether each network carries packets. */
#include "statctl/commands/commands.h"
#include "statctl/proving/test_report.h"
#include "statctl/proving/testing.h"
#include "statctl/relay/relay.h"

int run_test(struct statctl *s, const struct request *request, struct err *err)
{
	const struct test_choice choice = {
		.networks = request->operands,
		.namespace =
			request->multus->namespace ? request->multus->namespace : "default",
		.node = request->node,
		.sample = (size_t)request->sample,
	};
	json_t *rows;

	if (request->cluster)
		relay_open();
	rows = request->cluster ? cluster_test(&choice, err) : host_test(s, &choice, err);
	if (!rows)
		return -1;
	return test_report_print(rows, request->format) ? EXIT_DEGRADED : EXIT_SUCCESS;
}
