/* SPDX-License-Identifier: Apache-2.0 */
/* CAP_NET_ADMIN creates and deletes links and routes. sysfs has the place of a parent's adapter in the node. */
#include "dmgr-macvlan/macvlan.h"

#include <linux/capability.h>

static const int caps[] = {CAP_NET_ADMIN};

static const struct file_rule files[] = {
	{"<sysfs-root>/bus/pci", FILE_LIST, 0},
	{"<sysfs-root>/devices", FILE_READ | FILE_LIST, 0},
	{"<runtime-dir>", FILE_CONNECT, 0755},
};

const struct privileges macvlan_privileges = {
	.program = "dmgr-macvlan",
	.caps = caps,
	.n_caps = ARRAY_SIZE(caps),
	.uses_ethtool = true,
	.uses_rdma = true,
	.reads_files = true,
	.files = files,
	.n_files = ARRAY_SIZE(files),
	/* one connection, the descriptors of the calls it may queue, MAX_ROUTER_WATCHES sockets in pods, and the last eighth, which calls may not use */
	.max_fds = 704,
};
