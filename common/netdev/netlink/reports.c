/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/netlink/reports.h"

#include <errno.h>
#include <linux/netlink.h>
#include <poll.h>
#include <sys/socket.h>

#define REPORT_SIZE 16384 /* a link without virtual functions has some 2 KiB, a route with 250 next hops 8 KiB */

int reports_open(int protocol, const char *what, struct err *err)
{
	const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol);

	return fd < 0 ? err_errno(err, errno, "opening a socket for %s", what) : fd;
}

int reports_join(int fd, uint32_t groups, const char *what, struct err *err)
{
	const struct sockaddr_nl address = {.nl_family = AF_NETLINK, .nl_groups = groups};

	if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0)
		return err_errno(err, errno, "binding a socket for %s", what);
	return 0;
}

bool reports_are_waiting(int fd)
{
	struct pollfd waiting = {.fd = fd, .events = POLLIN};

	return poll(&waiting, 1, 0) != 0;
}

bool reports_drain(int fd, void (*each)(void *ctx, void *message, size_t len), void *ctx)
{
	alignas(struct nlmsghdr) char buffer[REPORT_SIZE + 1];
	struct sockaddr_nl from = {};
	bool is_complete = true;

	while (fd >= 0) {
		struct iovec iov = {.iov_base = buffer, .iov_len = REPORT_SIZE};
		struct msghdr msg = {.msg_name = &from,
			.msg_namelen = sizeof(from),
			.msg_iov = &iov,
			.msg_iovlen = 1};
		const ssize_t n = recvmsg(fd, &msg, MSG_DONTWAIT);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && errno == ENOBUFS) {
			is_complete = false;
			continue;
		}
		if (n <= 0)
			break;
		buffer[n] = '\0';
		if (msg.msg_flags & MSG_TRUNC)
			is_complete = false;
		else if (from.nl_pid == 0)
			each(ctx, buffer, (size_t)n);
	}
	return is_complete;
}
