/* SPDX-License-Identifier: Apache-2.0 */
#include "common/base/child.h"

#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"

int child_start(child_main *run, void *ctx, struct err *err)
{
	cleanup_close int ours = -1, its = -1;
	const pid_t parent = getpid();
	int ends[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return err_errno(err, errno, "socketpair");
	ours = ends[0];
	its = ends[1];
	(void)signal(SIGCHLD, SIG_IGN);
	pid = fork();
	if (pid < 0)
		return err_errno(err, errno, "fork");
	if (pid > 0)
		return take_fd(&ours);
	close_fd(&ours);
	/* the parent may have exited before prctl() took effect */
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent)
		_exit(1);
	_exit(run(its, ctx));
}

int child_settle(int fd)
{
	const int first = STDERR_FILENO + 1;

	if ((fd != first && dup2(fd, first) < 0) || close_range((unsigned)first + 1, ~0U, 0) < 0)
		return -1;
	(void)malloc_trim(0); /* what its parent has freed; a child has no loop that would do this */
	return first;
}

/* --- messages ----------------------------------------------------------------------------- */

int child_failed(int sys, const char *what, struct err *err)
{
	return sys == EPIPE
		       ? err_set(err, ERR_UNAVAILABLE, "the process that %s has ended", what)
		       : err_errno(err, sys, "asking the process that %s", what);
}

union control {
	struct cmsghdr head;
	char space[CMSG_SPACE(sizeof(int))];
};

int child_send(int fd, const void *data, size_t len, int file)
{
	union control control = {};
	struct iovec iov = {(void *)(uintptr_t)data, len};
	struct msghdr message = {.msg_iov = &iov, .msg_iovlen = 1};

	if (file >= 0) {
		message.msg_control = control.space;
		message.msg_controllen = sizeof(control.space);
		control.head = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof(int)),
			.cmsg_level = SOL_SOCKET,
			.cmsg_type = SCM_RIGHTS};
		memcpy(CMSG_DATA(&control.head), &file, sizeof(file));
	}
	if (sendmsg(fd, &message, MSG_NOSIGNAL) >= 0)
		return 0;
	if (errno == ECONNRESET) /* closed with an unread message of ours */
		errno = EPIPE;
	return -1;
}

ssize_t child_receive(int fd, void *data, size_t size, int flags, int *ret_file)
{
	union control control = {};
	struct iovec iov = {data, size};
	struct msghdr message = {.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = control.space,
		.msg_controllen = sizeof(control.space)};
	ssize_t n;

	do
		n = recvmsg(fd, &message, flags | MSG_CMSG_CLOEXEC);
	while (n < 0 && errno == EINTR);
	if (n < 0 && errno == ECONNRESET)
		n = 0;
	*ret_file = -1;
	if (n > 0 && message.msg_controllen >= CMSG_LEN(sizeof(int)) &&
		control.head.cmsg_type == SCM_RIGHTS)
		memcpy(ret_file, CMSG_DATA(&control.head), sizeof(*ret_file));
	return n;
}

size_t child_next(int fd, void *data, size_t size)
{
	cleanup_close int none = -1;
	const ssize_t n = child_receive(fd, data, size, 0, &none);

	if (n < 0)
		LOG(ERROR, FIELDS(F("err", strerror(errno))),
			"a child process with root privileges exits: receiving a request failed");
	return n < 0 ? 0 : (size_t)n;
}

int child_answer(int fd, int sys, int file)
{
	if (child_send(fd, &sys, sizeof(sys), file) == 0)
		return 0;
	sys = errno; /* such as ETOOMANYREFS, which any process of the user can cause */
	return child_send(fd, &sys, sizeof(sys), -1);
}

int child_take_answer(int fd, int *ret_sys, int *ret_file)
{
	int sys = 0, file;
	const ssize_t n = child_receive(fd, &sys, sizeof(sys), MSG_DONTWAIT, &file);

	if (n < 0)
		return errno == EAGAIN ? 1 : -1;
	if (n != sizeof(sys)) {
		close_fd(&file);
		errno = EPIPE;
		return -1;
	}
	/* success without a descriptor: this process has reached its limit of descriptors */
	*ret_sys = sys == 0 && file < 0 ? EMFILE : sys;
	*ret_file = file;
	return 0;
}
