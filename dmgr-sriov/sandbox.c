/* SPDX-License-Identifier: Apache-2.0 */
/*
 * CAP_NET_ADMIN moves links and sets the VLAN of a virtual function's port. sysfs is read for
 * as long as the process lives, and written by nobody but the child, which needs no capability
 * for it: the file is root's.
 */
#include "dmgr-sriov/sandbox.h"

#include <linux/capability.h>

#include "common/base/util.h"

static const int caps[] = {CAP_NET_ADMIN};

/* What stands in bus/pci are links into devices. */
static const struct file_rule files[] = {
	{"<sysfs-root>/bus/pci", FILE_LIST, 0},
	{"<sysfs-root>/devices", FILE_READ | FILE_LIST, 0},
	{"<runtime-dir>", FILE_CONNECT, 0755},
};

const struct privileges sriov_privileges = {
	.program = "dmgr-sriov",
	.caps = caps,
	.n_caps = ARRAY_SIZE(caps),
	.syscalls = (const char *const[]){"bpf"}, /* common/netdev/links/tcx.h */
	.n_syscalls = 1,
	.uses_ethtool = true,
	.uses_rdma = true,
	.reads_files = true,
	.files = files,
	.n_files = ARRAY_SIZE(files),
	/* one connection, the descriptors of the calls it may queue, MAX_ROUTER_WATCHES sockets in pods, and the last eighth, which calls may not use */
	.max_fds = 704,
};

static const struct file_rule provision_files[] = {
	{"<sysfs-root>/bus/pci", FILE_WRITE, 0},
	{"<sysfs-root>/devices", FILE_READ | FILE_WRITE, 0},
};

static const char *const provision_syscalls[] = {
	"openat",     /* sriov_numvfs, driver_override, unbind and drivers_probe */
	"readlinkat", /* a function's driver */
	"clone",      /* a process for each request */
	"prctl",
};

const struct privileges sriov_provision_privileges = {
	.program = "dmgr-sriov's child",
	.syscalls = provision_syscalls,
	.n_syscalls = ARRAY_SIZE(provision_syscalls),
	.files = provision_files,
	.n_files = ARRAY_SIZE(provision_files),
	.max_fds = 16,
};
