/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-rxqueue/rxqueue.h"
#include "dmgr-rxqueue/selftest.h"

int main(int argc, char **argv)
{
	struct rxqueue rxqueue = {.links_fd = -1, .channels_fd = -1, .sys_fd = -1, .io_uring_fd = -1};
	int status;

	if (argc > 1 && str_equal(argv[1], "selftest"))
		return selftest_main(argc - 1, argv + 1);
	status = manager_main(&rxqueue_ops, &rxqueue, &rxqueue.host, &rxqueue_privileges,
		"Device manager of netclaim for receive queues of network adapters.", argc, argv);
	rxqueue_fini(&rxqueue);
	return status;
}
