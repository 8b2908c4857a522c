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
		.takes_last_device = request->takes_last_device,
		.namespace =
			request->multus->namespace ? request->multus->namespace : "default",
		.node = request->node,
		.sample = (size_t)request->sample,
	};
	struct test_rows rows = {};
	int status = -1;

	if (request->cluster)
		relay_open();
	if ((request->cluster ? cluster_test(&choice, &rows, err)
			      : host_test(s, &choice, &rows, err)) == 0) {
		test_report_print(&rows, request->cluster, request->format);
		status = test_report_result(&rows) == CHECK_BAD ? EXIT_DEGRADED : EXIT_SUCCESS;
	}
	test_rows_fini(&rows);
	return status;
}
