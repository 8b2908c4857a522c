/* SPDX-License-Identifier: Apache-2.0 */
#include "netclaim-run/child.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/util.h"
#include "netclaim-run/mounts.h"

#define NETNS_DIR "/run/netns" /* ip-netns(8) */

[[nodiscard]] static int open_netns(const char *netns, struct err *err)
{
	cleanup_free char *path =
		strchr(netns, '/') ? xstrdup(netns) : xasprintf(NETNS_DIR "/%s", netns);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0 && errno == ENOENT)
		return err_set(err, ERR_NOT_FOUND,
			"there is no network namespace %s: 'ip netns add %s' makes one", path, netns);
	return fd < 0 ? err_errno(err, errno, "network namespace %s", path) : fd;
}

static int bring_loopback_up(void)
{
	cleanup_close int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct ifreq request = {.ifr_name = "lo", .ifr_flags = IFF_UP};

	return fd < 0 ? -1 : ioctl(fd, SIOCSIFFLAGS, &request);
}

static int enter(int netns_fd)
{
	if (netns_fd >= 0)
		return setns(netns_fd, CLONE_NEWNET);
	return unshare(CLONE_NEWNET) < 0 ? -1 : bring_loopback_up();
}

/* The child: answers with 0 or an errno when it is in the namespace, then waits for the text of
 * resolv.conf and the variables, each with its NUL. */
static _Noreturn void wait_and_exec(int netns_fd, const char *netns_name, int parent, char **command)
{
	const int failed = enter(netns_fd) < 0 ? errno : 0;
	char *message;
	struct err err;
	ssize_t n;

	if (write(parent, &failed, sizeof(failed)) != sizeof(failed) || failed)
		_exit(RUN_FAILED);
	n = recv(parent, NULL, 0, MSG_PEEK | MSG_TRUNC);
	message = n > 0 ? xcalloc(1, (size_t)n + 1) : NULL;
	if (!message || recv(parent, message, (size_t)n, 0) != n)
		_exit(RUN_FAILED);
	for (char *at = message + strlen(message) + 1; at < message + n; at += strlen(at) + 1)
		(void)putenv(at);
	if (mounts_follow_network(netns_name, *message ? message : NULL, &err) < 0)
		fprintf(stderr, "netclaim-run: %s; the command sees the files of the host\n", err.message);
	(void)execvp(command[0], command);
	fprintf(stderr, "netclaim-run: %s: %s\n", command[0], strerror(errno));
	_exit(errno == ENOENT ? RUN_NOT_FOUND : RUN_CANNOT_EXEC);
}

[[nodiscard]] static int fork_child(struct child *child, const char *netns_name, char **command, struct err *err)
{
	int ends[2], failed = 0;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return err_errno(err, errno, "starting the command");
	child->pid = fork();
	if (child->pid == 0) {
		/* the devices are given back when this program ends: the command ends with it */
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		(void)close(ends[0]); /* or its end would never be seen */
		wait_and_exec(child->netns_fd, netns_name, ends[1], command);
	}
	(void)close(ends[1]);
	child->go_fd = ends[0];
	if (child->pid < 0)
		return err_errno(err, errno, "starting the command");
	if (read(child->go_fd, &failed, sizeof(failed)) != sizeof(failed) || failed)
		return err_errno(err, failed ? failed : EPIPE, "entering the network namespace");
	return 0;
}

int child_prepare(struct child *child, const char *netns, char **command, struct err *err)
{
	cleanup_free char *path = NULL;

	*child = (struct child){.netns_fd = -1, .go_fd = -1};
	if (netns && (child->netns_fd = open_netns(netns, err)) < 0)
		return -1;
	if (!*command)
		return 0;
	if (fork_child(child, netns && !strchr(netns, '/') ? netns : NULL, command, err) < 0)
		return -1;
	if (child->netns_fd >= 0)
		return 0;
	path = xasprintf("/proc/%d/ns/net", (int)child->pid);
	child->netns_fd = open(path, O_RDONLY | O_CLOEXEC);
	return child->netns_fd < 0 ? err_errno(err, errno, "%s", path) : 0;
}

void child_go(struct child *child, const struct buf *resolver, const struct buf *variables)
{
	cleanup_buf struct buf message = BUF_INIT;

	if (resolver->len > 0)
		buf_put(&message, resolver->data, resolver->len);
	buf_put(&message, "", 1);
	buf_put(&message, variables->data, variables->len);
	if (child->go_fd >= 0)
		(void)send(child->go_fd, message.data, message.len, MSG_NOSIGNAL);
	close_fd(&child->go_fd);
}
