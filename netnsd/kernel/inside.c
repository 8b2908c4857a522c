/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Entering a network namespace.
 *
 * This process itself, which has one thread, opens a socket: it enters the namespace, opens the
 * socket, connects it to the kernel (common/netdev/netlink/netlink.h) and returns, with system calls
 * that never wait. If it cannot return it exits, because nothing else may run in a pod's
 * namespace. A child could do this too, but at its exit the kernel waits for an RCU grace
 * period (delayed_put_task_struct(), kernel/exit.c), and the link that is moved next would wait
 * for that one and its own.
 */
#include "netnsd/kernel/inside.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/net_namespace.h>
#include <linux/openat2.h>
#include <linux/rtnetlink.h>
#include <linux/sockios.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/netdev/netlink/netlink.h"
#include "common/netdev/adapter/rdma.h"
#include "netnsd/kernel/dhcp_socket.h"

/* Numbers the host's namespace in this one, unless it has a number here: a request through a generic netlink
 * socket can then name the host's interfaces (RTM_NEWNSID, net/core/net_namespace.c). If that fails, the request
 * that needs the number does. */
struct number_request {
	struct nlmsghdr head;
	struct rtgenmsg body;
	alignas(NLA_ALIGNTO) struct nlattr fd_head;
	int fd;
	struct nlattr id_head;
	int id;
};

static void number_host(int host_netns)
{
	const uint16_t len = sizeof(struct nlattr) + sizeof(int);
	const struct number_request request = {
		.head = {.nlmsg_len = sizeof(request), .nlmsg_type = RTM_NEWNSID, .nlmsg_flags = NLM_F_REQUEST},
		.fd_head = {len, NETNSA_FD},
		.fd = host_netns,
		.id_head = {len, NETNSA_NSID},
		.id = NETNSA_NSID_NOT_ASSIGNED,
	};
	struct err ignored;
	cleanup_close int fd = netlink_open(NETLINK_ROUTE, &ignored);

	if (fd >= 0)
		(void)send(fd, &request, sizeof(request), 0);
}

static void leave(int own_netns)
{
	if (setns(own_netns, CLONE_NEWNET) == 0)
		return;
	LOG(ERROR, FIELDS(F("err", strerror(errno))), "cannot leave a pod's namespace; exiting");
	_exit(EXIT_FAILURE);
}

int inside_open_socket(int netns_fd, int own_netns, const struct netns_socket *wanted, struct err *err)
{
	static const int protocols[] = {
		[NETNS_ROUTE] = NETLINK_ROUTE, [NETNS_GENERIC] = NETLINK_GENERIC, [NETNS_RDMA] = NETLINK_RDMA};
	int fd;

	if (setns(netns_fd, CLONE_NEWNET) < 0)
		return err_errno(err, errno, "entering the namespace");
	if (wanted->protocol.v == NETNS_DHCP)
		fd = dhcp_socket_open(wanted, err);
	else
		fd = netlink_open(protocols[wanted->protocol.v], err);
	if (wanted->protocol.v == NETNS_GENERIC)
		number_host(own_netns);
	leave(own_netns);
	return fd;
}

int inside_open_file(int netns_fd, int own_netns, int dir_fd, const char *name)
{
	struct open_how how = {.flags = O_RDONLY | O_CLOEXEC, .resolve = RESOLVE_BENEATH};
	int fd;

	if (setns(netns_fd, CLONE_NEWNET) < 0)
		return -1;
	fd = (int)syscall(SYS_openat2, dir_fd, name, &how, sizeof(how));
	leave(own_netns);
	return fd;
}

/* A socket knows its namespace: no path is needed. */
int inside_create(int own_netns, struct err *err)
{
	cleanup_close int probe = -1;
	int fd = -1;

	if (unshare(CLONE_NEWNET) < 0)
		return err_errno(err, errno, "creating a network namespace");
	probe = netlink_open(NETLINK_ROUTE, err);
	if (probe >= 0) {
		fd = ioctl(probe, SIOCGSKNS);
		if (fd < 0)
			(void)err_errno(err, errno, "opening the new network namespace");
	}
	leave(own_netns);
	return fd;
}

/* --- RDMA devices ------------------------------------------------------------------------- */

int inside_return_rdma(const void *ctx, void *result UNUSED, struct err *err)
{
	const struct rdma_return *job = ctx;
	cleanup_nl struct nl nl = {};
	struct rdma_device device;
	bool is_exclusive;
	int rc;

	if (nl_init_rdma(&nl, -1, err) < 0 || rdma_is_exclusive(&nl, &is_exclusive, err) < 0)
		return -1;
	rc = is_exclusive ? rdma_find_by_index(&nl, job->index, &device, err) : 1;
	return rc == 0 ? rdma_move(&nl, job->index, job->own_netns, err) : MIN(rc, 0);
}
