/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sysctls, nftables and RDMA devices may wait for kernel locks as long as another process holds them, so a child does that work.
 * The child is a copy of this small process, without exec: it has the same system call filter, and may use the C library.
 * If it hangs in the kernel it is killed at the deadline and reaped later, because even SIGKILL waits for such a lock.
 *
 * The child reads what a pod or its network has written, so the parent checks the child's answer like that of any peer. The
 * answer is one message: a struct outcome, then the text of an error, or the result as MessagePack.
 */
#include "netnsd/kernel/inquiry.h"

#include <errno.h>
#include <linux/capability.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "common/record/mp.h"

#define MAX_ANSWER 32768
/* A child has so much less time than its method, so that the caller receives the error. */
#define REPLY_MS   300

struct outcome {
	int kind; /* enum err_kind */
	int sys;
};

struct inquiry {
	struct inquiries *all;
	struct rpc_call *call;
	uv_poll_t poll;
	uv_timer_t deadline;
	pid_t pid;
	int fd, result_fd;
};

static const struct api_method_info *method_of(const struct rpc_call *call)
{
	return api_method_info(rpc_call_method(call));
}

/* --- the child ---------------------------------------------------------------------------- */

/* kept has the bit 1 << CAP_* of each. */
[[nodiscard]] static int keep_capabilities(uint32_t kept, struct err *err)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	const struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {
		{.effective = kept, .permitted = kept}};

	return syscall(SYS_capset, &header, sets) < 0
		       ? err_errno(err, errno, "dropping capabilities")
		       : 0;
}

int inquiry_drop_privileges(struct err *err)
{
	return keep_capabilities(0, err);
}

[[nodiscard]] static int close_inherited(
	int answer_fd, const struct inquiry_order *order, struct err *err)
{
	for (int first = STDERR_FILENO + 1;;) {
		int kept = answer_fd >= first ? answer_fd : INT_MAX;

		if (order->netns_fd >= first)
			kept = MIN(kept, order->netns_fd);
		ARRAY_FOR_EACH (const int, fd, order->fds, INQUIRY_MAX_FDS)
			if (*fd >= first)
				kept = MIN(kept, *fd);
		if (kept > first && close_range((unsigned)first, (unsigned)kept - 1, 0) < 0)
			return err_errno(err, errno, "closing descriptors");
		if (kept == INT_MAX)
			return 0;
		first = kept + 1;
	}
}

[[nodiscard]] static int confine(
	int answer_fd, const struct inquiry_order *order, struct err *err)
{
	if (close_inherited(answer_fd, order, err) < 0)
		return -1;
	if (order->open)
		order->open(order->ctx, false);
	if (setns(order->netns_fd, CLONE_NEWNET) < 0)
		return err_errno(err, errno, "entering the namespace");
	(void)close(order->netns_fd);
	if (order->open)
		order->open(order->ctx, true);
	return keep_capabilities(order->is_unprivileged ? 0 : 1u << CAP_NET_ADMIN, err);
}

__attribute__((noreturn)) static void run_job(
	int fd, const struct rec_desc *desc, const struct inquiry_order *order)
{
	void *result = xcalloc(1, desc->size);
	struct buf answer = BUF_INIT;
	struct err err = ERR_INIT;

	if (confine(fd, order, &err) == 0 && order->job(order->ctx, result, &err) == 0) {
		buf_put(&answer, &(struct outcome){ERR_NONE, 0}, sizeof(struct outcome));
		rec_pack(desc, result, &answer);
	} else {
		buf_put(&answer, &(struct outcome){(int)err.kind, err.sys},
			sizeof(struct outcome));
		buf_puts(&answer, err.message);
	}
	(void)send(fd, answer.data, answer.len, MSG_NOSIGNAL);
	_exit(0);
}

/* Like fork(2), but blocks signals in the child: the loop's handlers would write into the loop's pipe, which the child shares
 * with the parent, and a service manager that stops the daemon signals both. */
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

/* Returns the child's ID, and sets *ret_fd to the socket of its answer. */
static pid_t start_child(const struct rpc_call *call, const struct inquiry_order *order,
	int *ret_fd, struct err *err)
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
	if (pid == 0 && (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != self))
		_exit(1);
	if (pid == 0)
		run_job(theirs, method_of(call)->result, order);
	*ret_fd = take_fd(&ours);
	return pid;
}

void inquiry_reap(void)
{
	while (waitpid(-1, NULL, WNOHANG) > 0)
		;
}

/* --- its answer --------------------------------------------------------------------------- */

[[nodiscard]] static int read_answer(
	int fd, const struct rec_desc *desc, void *result, struct err *err)
{
	cleanup_free char *answer = allocated(malloc(MAX_ANSWER + 1));
	const ssize_t n = recv(fd, answer, MAX_ANSWER, MSG_DONTWAIT);
	char *body = answer + sizeof(struct outcome);
	cleanup_mp_doc struct mp_doc doc = {};
	struct outcome outcome;
	size_t size;

	if (n <= (ssize_t)sizeof(outcome))
		return err_set(err, ERR_INTERNAL, "the child in the namespace died");
	answer[n] = '\0';
	size = (size_t)n - sizeof(outcome);
	memcpy(&outcome, answer, sizeof(outcome));
	if (outcome.kind > ERR_NONE && outcome.kind < ERR_KIND_MAX) {
		str_sanitize(body);
		(void)err_set(err, (enum err_kind)outcome.kind, "%s", body);
		err->sys = MAX(outcome.sys, 0);
		return -1;
	}
	if (outcome.kind != ERR_NONE ||
		mp_read(&doc, body, size, MAX_ANSWER, err) != (ssize_t)size)
		return err_set(err, ERR_INTERNAL,
			"the child in the namespace has sent an invalid answer");
	return rec_unpack(desc, &doc.root, result, err);
}

/* The kill cannot hit another process: a child whose socket is still open has not exited, so its ID is not in use again. */
static void reply_or_kill(struct rpc_call *call, pid_t pid, int fd, const int *result_fd)
{
	const struct api_method_info *method = method_of(call);
	cleanup_free void *result = xcalloc(1, method->result->size);
	struct err err;
	int rc;

	if (recv(fd, NULL, 0, MSG_DONTWAIT | MSG_PEEK) >= 0 || errno != EAGAIN) {
		rc = read_answer(fd, method->result, result, &err);
	} else {
		(void)kill(pid, SIGKILL);
		rc = err_set(&err, ERR_DEADLINE,
			"the operation in the namespace took longer than %u ms",
			method->deadline_ms - REPLY_MS);
	}
	if (rc == 0)
		rpc_reply(call, result, result_fd);
	else
		rpc_reply_err(call, &err);
	rec_fini(method->result, result);
}

void inquiry_run(struct rpc_call *call, const struct inquiry_order *order)
{
	const uint64_t end_ms = now_ms() + method_of(call)->deadline_ms - REPLY_MS;
	cleanup_close int fd = -1;
	struct err err;
	const pid_t pid = start_child(call, order, &fd, &err);

	if (pid < 0) {
		rpc_reply_err(call, &err);
		return;
	}
	for (uint64_t now = now_ms(); now < end_ms; now = now_ms())
		if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, (int)(end_ms - now)) >
			0)
			break;
	reply_or_kill(call, pid, fd, NULL);
}

/* --- beside other calls ------------------------------------------------------------------- */

static void inquiry_free(uv_handle_t *deadline)
{
	free(deadline->data);
}

static void on_poll_closed(uv_handle_t *poll)
{
	struct inquiry *q = poll->data;

	close_fd(&q->fd);
	uv_close((uv_handle_t *)&q->deadline, inquiry_free);
}

static void inquiry_end(struct inquiry *q)
{
	q->all->n_running--;
	reply_or_kill(q->call, q->pid, q->fd, &q->result_fd);
	close_fd(&q->result_fd);
	(void)uv_timer_stop(&q->deadline);
	uv_close((uv_handle_t *)&q->poll, on_poll_closed);
}

static void on_readable(uv_poll_t *poll, int status UNUSED, int events UNUSED)
{
	inquiry_end(poll->data);
}

static void on_deadline(uv_timer_t *deadline)
{
	inquiry_end(deadline->data);
}

void inquiry_start(
	struct inquiries *all, struct rpc_call *call, const struct inquiry_order *order)
{
	struct inquiry *q;
	struct err err;
	int fd = -1;
	const pid_t pid = all->n_running < all->max_running
				  ? start_child(call, order, &fd, &err)
				  : err_set(&err, ERR_BUSY,
					    "netnsd checks %u other interfaces at the moment",
					    all->max_running);

	if (pid < 0) {
		rpc_reply_err(call, &err);
		return;
	}
	all->n_running++;
	q = NEW(struct inquiry, .all = all, .call = call, .pid = pid, .fd = fd,
		.result_fd = order->result_fd ? take_fd(order->result_fd) : -1);
	(void)uv_poll_init(all->loop, &q->poll, fd);
	(void)uv_timer_init(all->loop, &q->deadline);
	q->poll.data = q->deadline.data = q;
	(void)uv_poll_start(&q->poll, UV_READABLE, on_readable);
	uv_update_time(all->loop);
	(void)uv_timer_start(
		&q->deadline, on_deadline, method_of(call)->deadline_ms - REPLY_MS, 0);
}
