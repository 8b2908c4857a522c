/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A process with CAP_NET_ADMIN over a namespace can send to every netlink socket in it: the
 * port is the socket's only address, and is read in /proc/net/netlink. Root in a pod could
 * answer the requests of a device manager before the kernel does. A socket that is connected to
 * port 0, the kernel's, has no other sender: the kernel refuses those with ECONNREFUSED
 * (netlink_getsockbyportid(), net/netlink/af_netlink.c).
 *
 * What was sent before the connect is in the queue and is dropped here. A sender that the
 * kernel let through just before may put its message there just after: so whatever reads an
 * answer compares the sender's port as well (common/netdev/netlink/nl.c).
 */
#include "common/netdev/netlink/netlink.h"

#include <errno.h>
#include <linux/netlink.h>
#include <sys/socket.h>

#include "common/base/util.h"

/* To bind: a port of the kernel's choice. To connect: port 0, the kernel. */
static const struct sockaddr_nl port_0 = {.nl_family = AF_NETLINK};

/* A queue that ran over is reported once, and then read on. */
static void empty_queue(int fd)
{
	while (recv(fd, NULL, 0, MSG_DONTWAIT) >= 0 || errno == EINTR || errno == ENOBUFS)
		;
}

int netlink_connect(int fd, struct err *err)
{
	if (connect(fd, (const struct sockaddr *)&port_0, sizeof(port_0)) < 0)
		return err_errno(err, errno, "connecting a netlink socket to the kernel");
	empty_queue(fd);
	return 0;
}

/* Bound, so that its port is assigned in this namespace and not by the first send. */
int netlink_open(int protocol, struct err *err)
{
	cleanup_close int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);

	if (fd < 0 || bind(fd, (const struct sockaddr *)&port_0, sizeof(port_0)) < 0)
		return err_errno(err, errno, "opening a netlink socket");
	if (netlink_connect(fd, err) < 0)
		return -1;
	return take_fd(&fd);
}
