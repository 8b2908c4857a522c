/* SPDX-License-Identifier: Apache-2.0 */
/*
 * CAP_NET_ADMIN is for queue-create, which leases a queue: the kernel wants it over the initial user namespace; to change
 * RSS, rules and header split; to read the addresses of the pod's interface; and to create and delete a netkit device there.
 * The host's netlink sockets are open before the filter is on, and the pod's
 * come from statd.
 */
#include "dmgr-rxqueue/rxqueue.h"

#include <linux/capability.h>

#include "common/base/util.h"

static const int caps[] = {CAP_NET_ADMIN};

/* What stands in bus/pci are links into devices. */
static const struct file_rule files[] = {
	{"<sysfs-root>/bus/pci", FILE_LIST, 0},
	{"<sysfs-root>/devices", FILE_READ | FILE_LIST, 0},
	{"<runtime-dir>", FILE_CONNECT, 0755},
};

const struct privileges rxqueue_privileges = {
	.program = "dmgr-rxqueue",
	.caps = caps,
	.n_caps = ARRAY_SIZE(caps),
	.uses_ethtool = true,
	.reads_files = true,
	.files = files,
	.n_files = ARRAY_SIZE(files),
	.max_fds = 64, /* one connection, and the descriptors of the calls it may queue */
};
