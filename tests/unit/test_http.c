/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The HTTP server of statd, with clients that misbehave. Time is the test's own: a connection's
 * deadline passes when the test says so.
 */
#include <check.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "common/metrics/http.h"
#include "tests/unit/unit.h"

#define DEADLINE_MS 10000
#define BODY_SIZE   (4u << 20) /* more than a socket takes at once */

static struct {
	uv_loop_t loop;
	struct http_server *server;
	char dir[32], address[64];
	uv_timer_t *deadline; /* of the last connection */
	uv_timer_cb on_deadline;
} t;

int __real_uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout, uint64_t repeat);
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout, uint64_t repeat);

int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout, uint64_t repeat)
{
	if (timeout == DEADLINE_MS) {
		t.deadline = timer;
		t.on_deadline = cb;
	}
	return __real_uv_timer_start(timer, cb, timeout, repeat);
}

/* --- requests ----------------------------------------------------------------------------- */

static const struct {
	const char *text;
	int status;
	const char *path;
} requests[] = {
	{"GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n", 200, "/metrics"},
	{"GET /metrics HTTP/1.0\r\n\r\n", 200, "/metrics"},
	{"GET /metrics?a=/b HTTP/1.1\r\n\r\n", 200, "/metrics"},
	{"GET / HTTP/1.1\r\n\r\nmore", 200, "/"},
	{"", 0, NULL},
	{"GET /metrics HTTP/1.1\r\nHost: a\r\n", 0, NULL},
	{"GET /metrics HTTP/1.1\n\n", 0, NULL},
	{"POST /metrics HTTP/1.1\r\n\r\n", 405, NULL},
	{"HEAD /metrics HTTP/1.1\r\n\r\n", 405, NULL},
	{"GETS /metrics HTTP/1.1\r\n\r\n", 405, NULL},
	{"\r\n\r\n", 400, NULL},
	{"GET\r\n\r\n", 400, NULL},
	{"GET \r\n\r\n", 400, NULL},
	{"GET /metrics\r\n\r\n", 400, NULL},
	{"GET  /metrics HTTP/1.1\r\n\r\n", 400, NULL},
	{" GET /metrics HTTP/1.1\r\n\r\n", 400, NULL},
	{"GET metrics HTTP/1.1\r\n\r\n", 400, NULL},
	{"GET http://a/metrics HTTP/1.1\r\n\r\n", 400, NULL},
	{"GET /metrics HTTP/2.0\r\n\r\n", 400, NULL},
	{"GET /metrics HTTP/1.\r\n\r\n", 400, NULL},
	{"GET /metrics HTTP/1.10\r\n\r\n", 400, NULL},
	{"GET /metrics HTTP/1.1 \r\n\r\n", 400, NULL},
	{"GET /\x01 HTTP/1.1\r\n\r\n", 400, NULL},
	{"PRI * HTTP/2.0\r\n\r\n", 400, NULL},
};

START_TEST(request)
{
	const char *path = NULL;
	size_t len = 0;

	ck_assert_int_eq(http_request_read(requests[_i].text, strlen(requests[_i].text), &path, &len),
		requests[_i].status);
	if (!requests[_i].path)
		return;
	ck_assert_uint_eq(len, strlen(requests[_i].path));
	ck_assert_mem_eq(path, requests[_i].path, len);
}
END_TEST

/* --- connections -------------------------------------------------------------------------- */

static void write_small(void *ctx UNUSED, struct buf *body)
{
	buf_puts(body, "small");
}

static void write_large(void *ctx UNUSED, struct buf *body)
{
	char part[4096];

	memset(part, 'x', sizeof(part));
	for (size_t i = 0; i < BODY_SIZE / sizeof(part); i++)
		buf_put(body, part, sizeof(part));
}

static const struct http_page pages[] = {
	{"/small", "text/plain", write_small, NULL}, {"/large", "text/plain", write_large, NULL}, {}};

static void set_up(void)
{
	struct err err;
	int fd;

	(void)snprintf(t.dir, sizeof(t.dir), "/tmp/test_http.XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(t.dir));
	(void)snprintf(t.address, sizeof(t.address), "unix:%s/s", t.dir);
	ck_assert_int_eq(uv_loop_init(&t.loop), 0);
	fd = http_listen(t.address, (gid_t)-1, &err);
	ck_assert_msg(fd >= 0, "%s", err.message);
	t.server = http_server_new(&t.loop, &fd, pages, NULL);
}

static void tear_down(void)
{
	http_server_free(t.server);
	(void)uv_run(&t.loop, UV_RUN_DEFAULT);
	ck_assert_int_eq(uv_loop_close(&t.loop), 0);
	(void)unlink(t.address + strlen("unix:"));
	(void)rmdir(t.dir);
}

/* Has the server do all that it can do now. */
static void turn(void)
{
	for (int i = 0; i < 8; i++)
		(void)uv_run(&t.loop, UV_RUN_NOWAIT);
}

static int client(void)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	(void)snprintf(address.sun_path, sizeof(address.sun_path), "%s",
		t.address + strlen("unix:"));
	ck_assert_int_eq(connect(fd, (const struct sockaddr *)&address, sizeof(address)), 0);
	turn();
	return fd;
}

static void say(int fd, const char *text)
{
	ck_assert_int_eq(send(fd, text, strlen(text), MSG_NOSIGNAL), (ssize_t)strlen(text));
	turn();
}

/* Reads up to the end, or what there is: then *ret_open is true. */
static void read_all(int fd, struct buf *ret, bool *ret_open)
{
	static char part[65536];
	ssize_t n;

	while ((n = recv(fd, part, sizeof(part), 0)) > 0) {
		buf_put(ret, part, (size_t)n);
		turn();
	}
	*ret_open = n < 0 && errno == EAGAIN;
}

static bool is_open(int fd)
{
	cleanup_buf struct buf rest = BUF_INIT;
	bool open;

	read_all(fd, &rest, &open);
	ck_assert_uint_eq(rest.len, 0);
	return open;
}

START_TEST(a_request_may_come_in_pieces)
{
	cleanup_close int fd = client();
	cleanup_buf struct buf answer = BUF_INIT;
	bool open;

	for (const char *c = "GET /small HTTP/1.1\r\n\r\n"; *c; c++) {
		ck_assert(is_open(fd));
		say(fd, (const char[]){*c, '\0'});
	}
	read_all(fd, &answer, &open);
	ck_assert(!open);
	ck_assert_str_eq(answer.data, "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\n"
				      "Content-Length: 5\r\nConnection: close\r\n\r\nsmall");
}
END_TEST

START_TEST(a_large_answer_arrives_whole)
{
	cleanup_close int fd = client();
	cleanup_buf struct buf answer = BUF_INIT;
	bool open;

	say(fd, "GET /large HTTP/1.1\r\n\r\n");
	read_all(fd, &answer, &open);
	ck_assert(!open);
	ck_assert_uint_eq(answer.len - (size_t)(strstr(answer.data, "\r\n\r\n") + 4 - answer.data),
		BODY_SIZE);
}
END_TEST

START_TEST(a_long_request_is_refused)
{
	cleanup_close int fd = client();
	cleanup_buf struct buf answer = BUF_INIT;
	char part[HTTP_MAX_REQUEST / 2 + 1];
	bool open;

	memset(part, 'x', sizeof(part) - 1);
	part[sizeof(part) - 1] = '\0';
	say(fd, part);
	ck_assert(is_open(fd));
	say(fd, part);
	say(fd, part); /* is read, too: otherwise the answer could be lost */
	read_all(fd, &answer, &open);
	ck_assert_ptr_nonnull(strstr(answer.data, "HTTP/1.1 431 "));
}
END_TEST

START_TEST(the_oldest_connection_makes_way)
{
	int fds[HTTP_MAX_CONNS + 1];

	for (size_t i = 0; i < HTTP_MAX_CONNS; i++)
		fds[i] = client();
	ck_assert(is_open(fds[0]));
	fds[HTTP_MAX_CONNS] = client();
	ck_assert(!is_open(fds[0]));
	for (size_t i = 1; i <= HTTP_MAX_CONNS; i++)
		ck_assert(is_open(fds[i]));
	for (size_t i = 0; i <= HTTP_MAX_CONNS; i++)
		(void)close(fds[i]);
}
END_TEST

START_TEST(a_connection_ends_at_its_deadline)
{
	cleanup_close int fd = client();

	say(fd, "GET /small HT");
	ck_assert(is_open(fd));
	t.on_deadline(t.deadline);
	turn();
	ck_assert(!is_open(fd));
}
END_TEST

START_TEST(a_client_that_never_stops_is_disconnected)
{
	cleanup_close int fd = client();
	cleanup_buf struct buf answer = BUF_INIT;
	char part[4096];
	bool open;

	memset(part, 'x', sizeof(part));
	say(fd, "GET /small HTTP/1.1\r\n\r\n");
	read_all(fd, &answer, &open);
	for (int i = 0; i < 17; i++) { /* more than 64 KiB */
		if (send(fd, part, sizeof(part), MSG_NOSIGNAL) < 0)
			break;
		turn();
	}
	ck_assert_int_eq(send(fd, part, sizeof(part), MSG_NOSIGNAL), -1);
	ck_assert_int_eq(errno, EPIPE);
}
END_TEST

/* --- addresses ---------------------------------------------------------------------------- */

static const char *const bad_addresses[] = {"", "9100", ":9100", "localhost:9100", "127.0.0.1", "127.0.0.1:",
	"127.0.0.1:0", "127.0.0.1:65536", "127.0.0.1:http", "::1:9100", "[::1]", "[::1:9100", "[]:9100", "]:9100",
	"[127.0.0.1]:9100"};

START_TEST(bad_address)
{
	struct err err;

	ck_assert_int_eq(http_listen(bad_addresses[_i], (gid_t)-1, &err), -1);
	ck_assert_int_eq(err.kind, ERR_INVALID);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("http");
	TCase *texts = tcase_create("texts"), *conns = tcase_create("connections");

	tcase_add_loop_test(texts, request, 0, ARRAY_SIZE(requests));
	tcase_add_loop_test(texts, bad_address, 0, ARRAY_SIZE(bad_addresses));
	suite_add_tcase(suite, texts);
	tcase_add_checked_fixture(conns, set_up, tear_down);
	tcase_add_test(conns, a_request_may_come_in_pieces);
	tcase_add_test(conns, a_large_answer_arrives_whole);
	tcase_add_test(conns, a_long_request_is_refused);
	tcase_add_test(conns, the_oldest_connection_makes_way);
	tcase_add_test(conns, a_connection_ends_at_its_deadline);
	tcase_add_test(conns, a_client_that_never_stops_is_disconnected);
	suite_add_tcase(suite, conns);
	return unit_run(suite);
}
