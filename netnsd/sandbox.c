/* SPDX-License-Identifier: Apache-2.0 */
/*
 * setns(2) requires CAP_SYS_ADMIN. A process that opens a netlink socket for configuration
 * needs CAP_NET_ADMIN, even if another process uses the socket: the kernel checks the opener
 * and the sender (netlink_ns_capable(), net/netlink/af_netlink.c). Root can write most sysctls
 * of an interface without it, but not all (devinet_sysctl_forward(), net/ipv4/devinet.c).
 */
#include "netnsd/sandbox.h"

#include <cap-ng.h>
#include <linux/capability.h>

#include "common/base/util.h"

/* CAP_NET_RAW is for netns.ask and netns.node.ask, and optional. */
static const int caps[] = {CAP_SYS_ADMIN, CAP_NET_ADMIN, CAP_NET_RAW};

static const struct file_rule files[] = {
	{"<proc-sys-net-dir>", FILE_READ | FILE_WRITE, 0},
	{"<proc-self-net>", FILE_READ, 0},
	{"<runtime-dir>", FILE_CONNECT, 0755},
};

static const char *const syscalls[] = {
	/* for the child */
	"clone",
	"kill",
	"wait4",
	"prctl",
	"capset", /* it can only drop capabilities */
	"close_range",
	/* in the namespace */
	"setns",
	"unshare",
	"socket", /* AF_NETLINK, AF_PACKET */
	"openat2",
};

const struct privileges netnsd_privileges = {
	.program = "netnsd",
	.caps = caps,
	.n_caps = ARRAY_SIZE(caps),
	.syscalls = syscalls,
	.n_syscalls = ARRAY_SIZE(syscalls),
	.files = files,
	.n_files = ARRAY_SIZE(files),
	/* one for each answer that statd has not read yet while it starts all pods of a node */
	.max_fds = 2048,
};

/* --- with --dhcp -------------------------------------------------------------------------- */

/* CAP_NET_RAW is for packet sockets. CAP_NET_ADMIN is for SIOCGSKNS, which returns a namespace that has no path. */
static const int dhcp_caps[] = {CAP_SYS_ADMIN, CAP_NET_ADMIN, CAP_NET_RAW};

static const struct file_rule dhcp_files[] = {
	{"<runtime-dir>", FILE_CONNECT, 0755},
};

static const char *const dhcp_syscalls[] = {
	"setns",
	"unshare",
	"socket", /* AF_PACKET, AF_NETLINK */
};

const struct privileges netnsd_dhcp_privileges = {
	.program = "netnsd --dhcp",
	.caps = dhcp_caps,
	.n_caps = ARRAY_SIZE(dhcp_caps),
	.syscalls = dhcp_syscalls,
	.n_syscalls = ARRAY_SIZE(dhcp_syscalls),
	.files = dhcp_files,
	.n_files = ARRAY_SIZE(dhcp_files),
	.max_fds = 2048,
};

struct privileges netnsd_choose_privileges(bool dhcp)
{
	struct privileges p = dhcp ? netnsd_dhcp_privileges : netnsd_privileges;

	if (!dhcp && (capng_get_caps_process() < 0 || !capng_have_capability(CAPNG_PERMITTED, CAP_NET_RAW)))
		p.n_caps--;
	return p;
}
