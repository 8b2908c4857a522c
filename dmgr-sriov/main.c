/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/sandbox.h"
#include "dmgr-sriov/selftest.h"
#include "dmgr-sriov/sriov.h"

int main(int argc, char **argv)
{
	struct sriov sriov = SRIOV_INIT;
	int status;

	if (argc > 1 && str_equal(argv[1], "selftest"))
		return selftest_main(argc - 1, argv + 1);
	status = manager_main(&sriov_ops, &sriov, &sriov.host, &sriov_privileges,
		"Device manager of netclaim for SR-IOV virtual functions; 'dmgr-sriov selftest' checks an adapter.", argc, argv);
	sriov_close(&sriov);
	return status;
}
