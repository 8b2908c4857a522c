/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One connection over a socket pair, whose other end writes bytes. Time is the test's own: a
 * timer that is to run for seconds ends when the test says so.
 */
#include <check.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/record/mp.h"
#include "common/wire/rpc_internal.h"
#include "tests/unit/unit.h"

#define MAX_MESSAGE 100

static struct {
	uv_loop_t loop;
	struct rpc_conn *conn;
	struct rpc_listen def;
	int peer;
	uv_timer_t *message_timer; /* that runs, if one does */
	uv_timer_cb on_message_timer;
	int n_calls, n_notified;
	bool ended;
	char reason[ERR_MESSAGE_MAX];
} t;

/* --- timers ------------------------------------------------------------------------------- */

int __real_uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout, uint64_t repeat);
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout, uint64_t repeat);

int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout, uint64_t repeat)
{
	if (timeout == RPC_MESSAGE_MS) {
		t.message_timer = timer;
		t.on_message_timer = cb;
	}
	return __real_uv_timer_start(timer, cb, timeout, repeat);
}

static bool is_waiting(void)
{
	return t.message_timer && uv_is_active((uv_handle_t *)t.message_timer);
}

/* --- both ends ---------------------------------------------------------------------------- */

static void on_status(
	void *ctx UNUSED, struct rpc_call *call, const void *request UNUSED, int *fds UNUSED)
{
	struct err err;

	t.n_calls++;
	(void)err_set(&err, ERR_BUSY, "not now");
	rpc_reply_err(call, &err);
}

static void on_state(void *ctx UNUSED, struct rpc_call *call UNUSED,
	const void *request UNUSED, int *fds UNUSED)
{
	t.n_notified++;
}

static const struct rpc_service services[] = {{API_STATUS, on_status}, {API_FRONT_STATE, on_state}};

static void on_end(void *owner UNUSED, struct rpc_conn *conn UNUSED)
{
	t.ended = true;
}

static void on_close(void *ctx UNUSED, struct rpc_conn *conn UNUSED, const char *reason)
{
	(void)snprintf(t.reason, sizeof(t.reason), "%s", reason);
}

static void set_up(void)
{
	int pair[2];

	memset(&t, 0, sizeof(t));
	t.def = (struct rpc_listen){.name = "test",
		.services = services,
		.n_services = ARRAY_SIZE(services),
		.max_message = MAX_MESSAGE,
		.events = {.on_close = on_close}};
	ck_assert_int_eq(uv_loop_init(&t.loop), 0);
	ck_assert_int_eq(
		socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair), 0);
	t.conn = rpc_conn_new(&t.loop, &pair[0], &t.def, NULL, on_end, NULL);
	t.peer = pair[1];
}

static void tear_down(void)
{
	if (!t.ended)
		rpc_conn_free(t.conn);
	(void)uv_run(&t.loop, UV_RUN_DEFAULT);
	ck_assert_int_eq(uv_loop_close(&t.loop), 0);
	(void)close(t.peer);
}

/* Until the connection has done what it does with it. */
static void say(const void *bytes, size_t len)
{
	ck_assert_int_eq(write(t.peer, bytes, len), (ssize_t)len);
	(void)uv_run(&t.loop, UV_RUN_NOWAIT);
	(void)uv_run(&t.loop, UV_RUN_NOWAIT);
}

#define SAY(text) say(text, sizeof(text) - 1)

static void assert_ended(const char *why)
{
	ck_assert_msg(t.ended && strstr(t.reason, why), "ended %d: %s", t.ended, t.reason);
}

static void assert_answered(const char *why)
{
	char answer[512];
	const ssize_t n = read(t.peer, answer, sizeof(answer));

	ck_assert_int_gt(n, 0);
	ck_assert_ptr_nonnull(memmem(answer, (size_t)n, why, strlen(why)));
}

#define CALL         "\x94\x00\x01\xa6status\x90"
#define NOTIFICATION "\x93\x02\xab" "front.state\x91\x81\xa5state\xa1x"

/* ------------------------------------------------------------------------------------------ */

START_TEST(each_kind_is_served)
{
	SAY(CALL);
	assert_answered("not now");
	SAY(NOTIFICATION);
	ck_assert_int_eq(t.n_calls, 1);
	ck_assert_int_eq(t.n_notified, 1);
	ck_assert(!t.ended);
}
END_TEST

START_TEST(call_that_comes_as_a_notification_is_not_served)
{
	SAY("\x93\x02\xa6status\x90");
	ck_assert_int_eq(t.n_calls, 0);
	assert_ended("status: is a call, and came as a notification");
}
END_TEST

START_TEST(notification_that_comes_as_a_call_is_answered)
{
	SAY("\x94\x00\x05\xab" "front.state\x91\x81\xa5state\xa1x");
	ck_assert_int_eq(t.n_notified, 0);
	assert_answered("is a notification, and came as a call");
	SAY(CALL);
	ck_assert_int_eq(t.n_calls, 1);
}
END_TEST

#define MESSAGE(text) text, sizeof(text) - 1
#define NOT_RPC       "a message is not MessagePack-RPC"

/* What cannot be served: is answered with an error, or ends the connection, or, with neither, is ignored. */
static const struct {
	const char *bytes;
	size_t len;
	const char *answer, *end;
} refused[] = {
	{MESSAGE("\x94\x00\x01\xa3" "abc\x90"), "there is no method abc on this socket", NULL},
	{MESSAGE("\x94\x00\x01\xa8pod.sync\x90"), "there is no method pod.sync on this socket", NULL},
	{MESSAGE("\x94\x00\x01\xa6status\x93\x80\x80\x80"), "status: params must be an array of one map", NULL},
	{MESSAGE("\x94\x00\x01\xa6status\x91\x07"), "status: ", NULL},
	{MESSAGE("\x93\x02\xa3" "abc\x90"), NULL, NULL},
	{MESSAGE("\x93\x02\xab" "front.state\x91\x80"), NULL, "front.state: "},
	{MESSAGE("\x94\x01\x01\xc0\x80"), NULL, "it answers a call that was never made"},
	{MESSAGE("\x94\x03\x01\xa6status\x90"), NULL, NOT_RPC},
	{MESSAGE("\x93\x00\x01\xa6status"), NULL, NOT_RPC},
	{MESSAGE("\x94\x00\xa1x\xa6status\x90"), NULL, NOT_RPC},
	{MESSAGE("\x94\x00\x01\x07\x90"), NULL, NOT_RPC},
	{MESSAGE("\x07"), NULL, NOT_RPC},
};

START_TEST(message_that_is_not_served)
{
	say(refused[_i].bytes, refused[_i].len);
	ck_assert_int_eq(t.n_calls + t.n_notified, 0);
	if (refused[_i].end) {
		assert_ended(refused[_i].end);
		return;
	}
	if (refused[_i].answer)
		assert_answered(refused[_i].answer);
	SAY(CALL); /* the connection goes on */
	ck_assert_int_eq(t.n_calls, 1);
	assert_answered("not now");
}
END_TEST

START_TEST(message_that_is_not_completed_ends_the_connection)
{
	SAY("\x94\x00");
	ck_assert(is_waiting());
	t.on_message_timer(t.message_timer);
	(void)uv_run(&t.loop, UV_RUN_NOWAIT);
	assert_ended("not complete");
}
END_TEST

/* However long a peer goes on, and whatever of the next message has come with one. */
START_TEST(each_message_has_its_own_time)
{
	SAY(CALL);
	ck_assert(!is_waiting());
	SAY("\x94\x00");
	ck_assert(is_waiting());
	t.message_timer = NULL;
	SAY("\x01\xa6status\x90\x94");
	ck_assert(is_waiting());
	SAY("\x00\x01\xa6status\x90");
	ck_assert(!is_waiting());
	ck_assert_int_eq(t.n_calls, 3);
}
END_TEST

START_TEST(message_is_no_longer_than_its_socket_takes)
{
	static const char begin[] = "\x94\x00\x01\xa6status\x91\x81\xa1x\xd9\x60";

	SAY(begin);
	assert_ended("at most 100 bytes");
}
END_TEST

/* The begin of a message, with a descriptor that is closed here. */
static void send_fd(int fd)
{
	union {
		char bytes[CMSG_SPACE(sizeof(int))];
		struct cmsghdr head;
	} control = {.head = {.cmsg_level = SOL_SOCKET,
			     .cmsg_type = SCM_RIGHTS,
			     .cmsg_len = CMSG_LEN(sizeof(int))}};
	struct iovec iov = {(char[]){'\x94'}, 1};
	const struct msghdr msg = {.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = control.bytes,
		.msg_controllen = sizeof(control.bytes)};

	memcpy(CMSG_DATA(&control.head), &fd, sizeof(int));
	ck_assert_int_eq(sendmsg(t.peer, &msg, 0), 1);
	(void)close(fd);
}

/* As on a kernel that lets them through. */
START_TEST(descriptor_that_nothing_takes_ends_the_connection)
{
	int pipe_ends[2];
	char byte;

	ck_assert_int_eq(pipe2(pipe_ends, O_CLOEXEC), 0);
	send_fd(pipe_ends[1]);
	(void)uv_run(&t.loop, UV_RUN_NOWAIT);
	(void)uv_run(&t.loop, UV_RUN_NOWAIT);
	assert_ended("no method of this socket accepts any");
	ck_assert_int_eq(read(pipe_ends[0], &byte, 1), 0); /* it was closed */
	(void)close(pipe_ends[0]);
}
END_TEST

/* One whose close may wait comes behind the one that ends the connection. */
START_TEST(descriptor_that_is_not_read_any_more_does_not_linger)
{
	const int lingering = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct linger linger = {.l_onoff = 1, .l_linger = 3600};
	socklen_t len = sizeof(linger);

	ck_assert_int_eq(setsockopt(lingering, SOL_SOCKET, SO_LINGER, &linger, len), 0);
	send_fd(dup(STDERR_FILENO));
	send_fd(dup(lingering));
	(void)uv_run(&t.loop, UV_RUN_NOWAIT);
	(void)uv_run(&t.loop, UV_RUN_NOWAIT);
	assert_ended("no method of this socket accepts any");
	ck_assert_int_eq(getsockopt(lingering, SOL_SOCKET, SO_LINGER, &linger, &len), 0);
	ck_assert_int_eq(linger.l_onoff, 0);
	(void)close(lingering);
}
END_TEST

START_TEST(end_of_the_peer_is_seen_before_it_is_read)
{
	ck_assert(rpc_conn_is_alive(t.conn));
	(void)close(t.peer);
	ck_assert(!rpc_conn_is_alive(t.conn));
	t.peer = open("/dev/null", O_RDONLY | O_CLOEXEC);
}
END_TEST

START_TEST(what_the_peer_sent_before_it_ended_counts)
{
	SAY(CALL); /* its answer is not read, so the socket ends with an error */
	ck_assert_int_eq(write(t.peer, NOTIFICATION, sizeof(NOTIFICATION) - 1), sizeof(NOTIFICATION) - 1);
	(void)close(t.peer);
	(void)uv_run(&t.loop, UV_RUN_NOWAIT);
	(void)uv_run(&t.loop, UV_RUN_NOWAIT);
	t.peer = open("/dev/null", O_RDONLY | O_CLOEXEC);
	ck_assert_int_eq(t.n_notified, 1);
	assert_ended("Connection reset by peer");
}
END_TEST

static Suite *suite(void)
{
	Suite *s = suite_create("rpc_conn");
	TCase *c = tcase_create("connection");

	tcase_add_checked_fixture(c, set_up, tear_down);
	tcase_add_test(c, each_kind_is_served);
	tcase_add_test(c, call_that_comes_as_a_notification_is_not_served);
	tcase_add_test(c, notification_that_comes_as_a_call_is_answered);
	tcase_add_loop_test(c, message_that_is_not_served, 0, (int)ARRAY_SIZE(refused));
	tcase_add_test(c, message_that_is_not_completed_ends_the_connection);
	tcase_add_test(c, each_message_has_its_own_time);
	tcase_add_test(c, message_is_no_longer_than_its_socket_takes);
	tcase_add_test(c, descriptor_that_nothing_takes_ends_the_connection);
	tcase_add_test(c, descriptor_that_is_not_read_any_more_does_not_linger);
	tcase_add_test(c, end_of_the_peer_is_seen_before_it_is_read);
	tcase_add_test(c, what_the_peer_sent_before_it_ended_counts);
	suite_add_tcase(s, c);
	return s;
}

int main(void)
{
	return unit_run(suite());
}
