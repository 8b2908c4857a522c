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
 *
 * Writing sysctls, using nftables and moving an RDMA device may wait for kernel locks as long as another process
 * holds them, so a child enters the namespace, does that and exits. The child is a copy of this small process,
 * without exec: it has the same system call filter and capabilities, and may use the C library.
 *
 * Child and parent share a pair of sockets. The child's answer is one message, with an error
 * of kind ERR_NONE on success. If a child dies without an answer its end of the pair closes.
 * If it hangs in the kernel it is killed at the deadline and reaped later, because even SIGKILL
 * waits for a lock that the kernel holds.
 */
#include "netnsd/kernel/inside.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/net_namespace.h>
#include <linux/openat2.h>
#include <linux/rtnetlink.h>
#include <linux/sockios.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/netdev/netlink/netlink.h"
#include "common/netdev/adapter/rdma.h"
#include "netnsd/kernel/dhcp_socket.h"

/* --- messages between parent and child ---------------------------------------------------- */

struct answer {
	struct err err;
	struct drops drops;
};

/* Whether an answer arrives in time. */
static bool wait_for_answer(int from, unsigned limit_ms)
{
	const uint64_t end = now_ms() + limit_ms;
	struct pollfd p = {.fd = from, .events = POLLIN};

	for (uint64_t now = now_ms(); now < end; now = now_ms())
		if (poll(&p, 1, (int)(end - now)) > 0)
			return true;
	return false;
}

/* Returns 0 or the child's error, or an error if the child died. */
static int receive_answer(int from, struct drops *ret, struct err *err)
{
	struct answer answer;

	if (recv(from, &answer, sizeof(answer), MSG_DONTWAIT) != sizeof(answer))
		return err_set(err, ERR_INTERNAL, "the child in the namespace died");
	*err = answer.err;
	if (ret)
		*ret = answer.drops;
	return err->kind == ERR_NONE ? 0 : -1;
}

void inside_reap(void)
{
	while (waitpid(-1, NULL, WNOHANG) > 0)
		;
}

/* --- sockets ------------------------------------------------------------------------------ */

/* Numbers the host's namespace in this one, unless it has a number here: a request through a generic netlink
 * socket can then name the host's interfaces (RTM_NEWNSID, net/core/net_namespace.c). If that fails, the request
 * that needs the number does. */
struct number_request {
	struct nlmsghdr head;
	struct rtgenmsg body;
	_Alignas(NLA_ALIGNTO) struct nlattr fd_head;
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

/* --- the child ---------------------------------------------------------------------------- */

/* Like fork(2), but blocks signals in the child: the loop's handlers would write into the
 * loop's pipe, which the child shares with the parent, and a service manager that stops the
 * daemon signals both. */
static pid_t fork_quietly(void)
{
	sigset_t all, before;
	pid_t pid;

	(void)sigfillset(&all);
	(void)sigprocmask(SIG_SETMASK, &all, &before);
	pid = fork();
	if (pid == 0) {
		(void)signal(SIGTERM, SIG_DFL);
		(void)signal(SIGINT, SIG_DFL);
	}
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	return pid;
}

pid_t inside_fork(int netns_fd, int *ret_fd, struct err *err)
{
	const pid_t self = getpid();
	cleanup_close int ours = -1, theirs = -1;
	int pair[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
		return err_errno(err, errno, "socketpair");
	ours = pair[0];
	theirs = pair[1];
	pid = fork_quietly();
	if (pid < 0)
		return err_errno(err, errno, "fork");
	*ret_fd = take_fd(pid == 0 ? &theirs : &ours);
	if (pid > 0)
		return pid;
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != self)
		_exit(1);
	err_clear(err);
	if (setns(netns_fd, CLONE_NEWNET) < 0)
		(void)err_errno(err, errno, "entering the namespace");
	return 0;
}

int inside_keep_capabilities(uint32_t kept, struct err *err)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	const struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {{.effective = kept, .permitted = kept}};

	return syscall(SYS_capset, &header, sets) < 0 ? err_errno(err, errno, "dropping capabilities") : 0;
}

int inside_run(enum api_method method, int netns_fd, inside_job *job, const void *request, struct drops *ret,
	struct err *err)
{
	const unsigned limit_ms = api_method_info(method)->deadline_ms - INSIDE_REPLY_MS;
	struct answer answer = {.err = ERR_INIT};
	cleanup_close int fd = -1;
	const pid_t pid = inside_fork(netns_fd, &fd, &answer.err);

	if (pid == 0) {
		if (answer.err.kind == ERR_NONE && job(request, &answer.drops, &answer.err) == 0)
			err_clear(&answer.err);
		/* if sending fails, the parent sees a child that died without an answer */
		(void)send(fd, &answer, sizeof(answer), MSG_NOSIGNAL);
		_exit(0);
	}
	if (pid < 0) {
		*err = answer.err;
		return -1;
	}
	if (!wait_for_answer(fd, limit_ms)) {
		(void)kill(pid, SIGKILL);
		return err_set(err, ERR_DEADLINE, "the operation in the namespace took longer than %u ms", limit_ms);
	}
	return receive_answer(fd, ret, err);
}

/* --- RDMA devices ------------------------------------------------------------------------- */

struct rdma_job {
	int own_netns;
	uint32_t index;
};

static int return_rdma(const void *ctx, struct drops *ret UNUSED, struct err *err)
{
	const struct rdma_job *job = ctx;
	cleanup_nl struct nl nl = {0};
	struct rdma_device device;
	bool is_exclusive;
	int rc;

	if (nl_init_rdma(&nl, -1, err) < 0 || rdma_is_exclusive(&nl, &is_exclusive, err) < 0)
		return -1;
	rc = is_exclusive ? rdma_find_by_index(&nl, job->index, &device, err) : 1;
	return rc == 0 ? rdma_move(&nl, job->index, job->own_netns, err) : MIN(rc, 0);
}

int inside_return_rdma(int netns_fd, int own_netns, uint32_t index, struct err *err)
{
	const struct rdma_job job = {own_netns, index};

	return inside_run(API_NETNS_RDMA, netns_fd, return_rdma, &job, NULL, err);
}
