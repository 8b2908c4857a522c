/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The child reads what a pod or its network has written, and drops capabilities before it does. So the parent checks the
 * child's answer like that of any peer. The answer is one message: the kind of an error and its text, or ERR_NONE and
 * the result as MessagePack.
 */
#include "netnsd/kernel/inquiry.h"

#include <signal.h>
#include <sys/socket.h>

#include "common/record/mp.h"
#include "netnsd/kernel/inside.h"

#define MAX_ANSWER 32768

struct inquiry {
	struct inquiries *all;
	struct rpc_call *call;
	uv_poll_t poll;
	uv_timer_t deadline;
	pid_t pid;
	int fd;
};

__attribute__((noreturn)) static void run_job(
	int fd, const struct rec_desc *desc, inquiry_job *job, const void *ctx, struct err *err)
{
	void *result = xcalloc(1, desc->size);
	const bool is_done = err->kind == ERR_NONE && job(ctx, result, err) == 0;
	struct buf answer = BUF_INIT;

	buf_put(&answer, &(uint8_t){is_done ? ERR_NONE : (uint8_t)err->kind}, 1);
	if (is_done)
		rec_pack(desc, result, &answer);
	else
		buf_puts(&answer, err->message);
	(void)send(fd, answer.data, answer.len, MSG_NOSIGNAL);
	_exit(0);
}

static int read_answer(int fd, const struct rec_desc *desc, void *result, struct err *err)
{
	cleanup_free char *answer = xcalloc(1, MAX_ANSWER + 1);
	const ssize_t n = recv(fd, answer, MAX_ANSWER, MSG_DONTWAIT);
	struct mp_cursor cursor = mp_cursor(answer + 1);

	if (n <= 1)
		return err_set(err, ERR_INTERNAL, "the child in the namespace died");
	if (answer[0] != ERR_NONE) {
		str_sanitize(answer + 1);
		return err_set(err, answer[0] == ERR_BUSY ? ERR_BUSY : ERR_UNAVAILABLE, "%s",
			answer + 1);
	}
	if (mp_scan(&(struct mp_scan){0}, answer + 1, (size_t)n - 1, MAX_ANSWER, err) != 1 ||
		mp_check(answer + 1, (size_t)n - 1, err) < 0)
		return err_set(err, ERR_INTERNAL,
			"the child in the namespace has sent an invalid answer");
	return rec_unpack(desc, &cursor, result, err);
}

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

/* result NULL: the call has failed. */
static void inquiry_end(struct inquiry *q, const void *result, const struct err *err)
{
	q->all->n_running[rpc_call_method(q->call)]--;
	if (result)
		rpc_reply(q->call, result, NULL);
	else
		rpc_reply_err(q->call, err);
	(void)uv_timer_stop(&q->deadline);
	uv_close((uv_handle_t *)&q->poll, on_poll_closed);
}

static void on_readable(uv_poll_t *poll, int status UNUSED, int events UNUSED)
{
	struct inquiry *q = poll->data;
	const struct rec_desc *desc = api_method_info(rpc_call_method(q->call))->result;
	cleanup_free void *result = xcalloc(1, desc->size);
	struct err err;

	inquiry_end(q, read_answer(q->fd, desc, result, &err) == 0 ? result : NULL, &err);
	rec_fini(desc, result);
}

/* The kill cannot hit another process: a child whose socket is still open has not exited, so its ID is not in use again. */
static void on_deadline(uv_timer_t *deadline)
{
	struct inquiry *q = deadline->data;
	struct err err;

	if (recv(q->fd, NULL, 0, MSG_DONTWAIT | MSG_PEEK) >= 0) {
		on_readable(&q->poll, 0, 0);
		return;
	}
	(void)kill(q->pid, SIGKILL);
	(void)err_set(&err, ERR_DEADLINE, "reading the pod's namespace took too long");
	inquiry_end(q, NULL, &err);
}

void inquiry_start(struct inquiries *all, struct rpc_call *call, unsigned max_running,
	int netns_fd, inquiry_job *job, const void *ctx)
{
	const enum api_method method = rpc_call_method(call);
	struct inquiry *q;
	struct err err;
	int fd = -1;
	const pid_t pid = all->n_running[method] < max_running
				  ? inside_fork(netns_fd, &fd, &err)
				  : err_set(&err, ERR_BUSY,
					    "netnsd checks %u other interfaces at the moment",
					    max_running);

	if (pid == 0)
		run_job(fd, api_method_info(method)->result, job, ctx, &err);
	if (pid < 0) {
		rpc_reply_err(call, &err);
		return;
	}
	all->n_running[method]++;
	q = NEW(struct inquiry, .all = all, .call = call, .pid = pid, .fd = fd);
	(void)uv_poll_init(all->loop, &q->poll, fd);
	(void)uv_timer_init(all->loop, &q->deadline);
	q->poll.data = q->deadline.data = q;
	(void)uv_poll_start(&q->poll, UV_READABLE, on_readable);
	uv_update_time(all->loop);
	(void)uv_timer_start(&q->deadline, on_deadline,
		api_method_info(method)->deadline_ms - INSIDE_REPLY_MS, 0);
}
