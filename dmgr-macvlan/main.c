/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-macvlan/macvlan.h"

int main(int argc, char **argv)
{
	struct macvlan m = {.links_fd = -1, .host_reports.fd = -1, .sys_fd = -1};
	const int status = manager_main(&macvlan_ops, &m, &m.host, &macvlan_privileges,
		"Device manager of netclaim for macvlan, ipvlan and VLAN interfaces.", argc,
		argv);

	macvlan_fini(&m);
	return status;
}
