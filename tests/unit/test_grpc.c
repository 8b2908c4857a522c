/* SPDX-License-Identifier: Apache-2.0 */
/* The gRPC server against a client made of nghttp2, both on one loop: what goes over the wire can be
 * cut, padded, delayed and wrong in every way that a well-behaved library would not do. */
#include <check.h>
#include <errno.h>
#include <nghttp2/nghttp2.h>
#include <pb_encode.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/wire/rpc.h"
#include "draplugind/grpc.h"
#include "proto/dra.pb.h"
#include "proto/health.pb.h"
#include "tests/unit/unit.h"

#define DEADLINE_MS   20000
#define MAX_STREAM_ID 512

/* --- the service under test: a claim comes back as it came ----------------------------------- */

struct service {
	struct grpc_call *held;
	uint64_t left_ms;
	unsigned n_calls, n_ended;
	bool is_careless; /* several streams may end */
};

static void echo(void *ctx, struct grpc_call *call, const void *request)
{
	struct service *s = ctx;

	s->n_calls++;
	s->left_ms = grpc_call_left_ms(call);
	grpc_reply(call, request);
}

static void hold(void *ctx, struct grpc_call *call, const void *request)
{
	struct service *s = ctx;

	(void)request;
	s->held = call;
}

static void refuse(void *ctx, struct grpc_call *call, const void *request)
{
	(void)ctx;
	(void)request;
	grpc_reply_error(call, GRPC_UNAVAILABLE, "100 % \xc3\xa4\n");
}

static void on_ended(void *ctx, const struct grpc_call *call)
{
	struct service *s = ctx;

	ck_assert(s->is_careless || s->held == call);
	s->held = NULL;
	s->n_ended++;
}

static const struct grpc_method methods[] = {
	{.path = "/test.Test/Watch", .request = &dra_claim_t_msg, .request_size = sizeof(dra_claim_t),
		.response = &dra_claim_t_msg, .handle = hold, .ended = on_ended},
	GRPC_METHOD("/test.Test/Echo", dra_claim_t, dra_claim_t, echo),
	GRPC_METHOD("/test.Test/Hold", dra_claim_t, dra_claim_t, hold),
	GRPC_METHOD("/test.Test/Fail", dra_claim_t, dra_claim_t, refuse),
};
static const struct grpc_service service_def = {"test", methods, ARRAY_SIZE(methods)};

/* --- the client -------------------------------------------------------------------------------- */

struct answer {
	char http_status[8], grpc_status[8], message[128];
	struct buf body;
	bool trailers_only, closed;
	uint32_t error_code;
};

struct request {
	const char *data;
	size_t len, sent;
	size_t step;     /* bytes a DATA frame, 0: as many as fit */
	bool unfinished; /* say no more after the data, but do not end the stream */
	bool late_end;   /* END_STREAM in an empty frame of its own */
};

struct client {
	int fd;
	nghttp2_session *session;
	size_t step; /* bytes a write, 0: all */
	size_t padding;
	struct answer answers[MAX_STREAM_ID];
	bool goaway, eof;
};

static struct fixture {
	char dir[32], path[64];
	uv_loop_t loop;
	struct grpc_server *server;
	struct service service;
	struct client client;
} t;

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
	size_t name_len, const uint8_t *value, size_t value_len, uint8_t flags, void *user)
{
	struct client *c = user;
	struct answer *a = &c->answers[frame->hd.stream_id];
	const char *n = (const char *)name, *v = (const char *)value;

	(void)session;
	(void)name_len;
	(void)value_len;
	(void)flags;
	if (strcmp(n, ":status") == 0) {
		ck_assert_uint_lt(strlen(v), sizeof(a->http_status));
		strcpy(a->http_status, v);
		a->trailers_only = frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
	} else if (strcmp(n, "grpc-status") == 0) {
		ck_assert_uint_lt(strlen(v), sizeof(a->grpc_status));
		strcpy(a->grpc_status, v);
	} else if (strcmp(n, "grpc-message") == 0) {
		(void)snprintf(a->message, sizeof(a->message), "%s", v);
	}
	return 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data,
	size_t len, void *user)
{
	struct client *c = user;

	(void)session;
	(void)flags;
	buf_put(&c->answers[id].body, data, len);
	return 0;
}

static int on_close(nghttp2_session *session, int32_t id, uint32_t error_code, void *user)
{
	struct client *c = user;

	(void)session;
	c->answers[id].closed = true;
	c->answers[id].error_code = error_code;
	return 0;
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *user)
{
	struct client *c = user;

	(void)session;
	if (frame->hd.type == NGHTTP2_GOAWAY)
		c->goaway = true;
	return 0;
}

static ssize_t on_padding(
	nghttp2_session *session, const nghttp2_frame *frame, size_t max_len, void *user)
{
	struct client *c = user;

	(void)session;
	return (ssize_t)MIN(frame->hd.length + c->padding, max_len);
}

static ssize_t on_wanted(nghttp2_session *session, int32_t id, uint8_t *to, size_t len,
	uint32_t *flags, nghttp2_data_source *source, void *user)
{
	struct request *r = source->ptr;
	size_t n = MIN(len, r->len - r->sent);

	(void)session;
	(void)id;
	(void)user;
	if (r->sent == r->len && r->unfinished)
		return NGHTTP2_ERR_DEFERRED;
	if (r->step)
		n = MIN(n, r->step);
	if (n)
		memcpy(to, r->data + r->sent, n);
	r->sent += n;
	if (r->sent == r->len && !r->unfinished && (!r->late_end || n == 0))
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	return (ssize_t)n;
}

static void client_open(struct client *c, const nghttp2_settings_entry *settings, size_t n)
{
	struct sockaddr_un to = {.sun_family = AF_UNIX};
	nghttp2_session_callbacks *on;

	memcpy(to.sun_path, t.path, strlen(t.path));
	c->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	ck_assert_int_eq(connect(c->fd, (const struct sockaddr *)&to, sizeof(to)), 0);
	ck_assert_int_eq(nghttp2_session_callbacks_new(&on), 0);
	nghttp2_session_callbacks_set_on_header_callback(on, on_header);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(on, on_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(on, on_close);
	nghttp2_session_callbacks_set_on_frame_recv_callback(on, on_frame);
	nghttp2_session_callbacks_set_select_padding_callback(on, on_padding);
	ck_assert_int_eq(nghttp2_session_client_new(&c->session, on, c), 0);
	nghttp2_session_callbacks_del(on);
	ck_assert_int_eq(
		nghttp2_submit_settings(c->session, NGHTTP2_FLAG_NONE, settings, n), 0);
}

static void client_close(struct client *c)
{
	if (c->fd >= 0)
		(void)close(c->fd);
	c->fd = -1;
	nghttp2_session_del(c->session);
	c->session = NULL;
	for (size_t i = 0; i < MAX_STREAM_ID; i++)
		buf_fini(&c->answers[i].body);
}

static void client_write(struct client *c, const uint8_t *data, size_t len)
{
	while (len > 0) {
		ssize_t n = send(c->fd, data, c->step ? MIN(c->step, len) : len, MSG_NOSIGNAL);

		if (n < 0 && errno == EPIPE)
			return;
		if (n > 0) {
			data += n;
			len -= (size_t)n;
		} else {
			ck_assert_int_eq(errno, EAGAIN);
		}
		(void)uv_run(&t.loop, UV_RUN_NOWAIT);
	}
}

/* Both sides do what they can do now. */
static void turn(struct client *c)
{
	const uint8_t *out;
	uint8_t in[4096];
	ssize_t n;

	while ((n = nghttp2_session_mem_send(c->session, &out)) > 0)
		client_write(c, out, (size_t)n);
	(void)uv_run(&t.loop, UV_RUN_NOWAIT);
	while ((n = recv(c->fd, in, sizeof(in), 0)) > 0)
		ck_assert_int_eq(nghttp2_session_mem_recv(c->session, in, (size_t)n), n);
	c->eof = n == 0 || (n < 0 && errno == ECONNRESET);
}

#define turn_until(c, condition)                                                               \
	do {                                                                                   \
		uint64_t end_ = now_ms() + DEADLINE_MS;                                        \
		while (!(condition)) {                                                         \
			turn(c);                                                               \
			ck_assert_msg(now_ms() < end_, "this never came: %s", #condition);     \
		}                                                                              \
	} while (0)

static nghttp2_nv nv(const char *name, const char *value)
{
	return (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value,
		strlen(name), strlen(value), NGHTTP2_NV_FLAG_NONE};
}

struct headers {
	const char *method, *path, *authority, *content_type, *timeout;
};

static int32_t submit(struct client *c, struct headers h, struct request *r)
{
	const nghttp2_data_provider data = {.source.ptr = r, .read_callback = on_wanted};
	nghttp2_nv headers[8];
	size_t n = 0;
	int32_t id;

	headers[n++] = nv(":method", h.method ? h.method : "POST");
	headers[n++] = nv(":scheme", "http");
	headers[n++] = nv(":path", h.path);
	headers[n++] = nv(":authority", h.authority ? h.authority : "localhost");
	headers[n++] = nv("content-type", h.content_type ? h.content_type : "application/grpc");
	headers[n++] = nv("te", "trailers");
	if (h.timeout)
		headers[n++] = nv("grpc-timeout", h.timeout);
	id = nghttp2_submit_request(c->session, NULL, headers, n, r ? &data : NULL, NULL);
	ck_assert_int_gt(id, 0);
	ck_assert_int_lt(id, MAX_STREAM_ID);
	return id;
}

/* A claim named c1 with its frame, and a second one behind it. */
static const char framed[] = "\0\0\0\0\4\x1a\2c1"
			     "\0\0\0\0\4\x1a\2c2";
#define FRAMED_LEN 9

static struct request one_message(void)
{
	return (struct request){.data = framed, .len = FRAMED_LEN};
}

/* Makes a call and returns its answer, complete. */
static struct answer *call_with(struct client *c, struct headers h, struct request r)
{
	struct answer *a = &c->answers[submit(c, h, &r)];

	turn_until(c, a->closed);
	return a;
}

static struct answer *call(struct client *c, const char *path)
{
	return call_with(c, (struct headers){.path = path}, one_message());
}

static void assert_echoed(const struct answer *a)
{
	ck_assert_str_eq(a->http_status, "200");
	ck_assert_str_eq(a->grpc_status, "0");
	ck_assert_uint_eq(a->error_code, NGHTTP2_NO_ERROR);
	ck_assert_uint_eq(a->body.len, FRAMED_LEN);
	ck_assert_mem_eq(a->body.data, framed, FRAMED_LEN);
}

static void assert_refused(const struct answer *a, const char *http, const char *grpc)
{
	ck_assert_str_eq(a->http_status, http);
	ck_assert_str_eq(a->grpc_status, grpc);
	ck_assert(a->trailers_only);
	ck_assert_uint_eq(a->body.len, 0);
	ck_assert_uint_eq(a->error_code, NGHTTP2_NO_ERROR);
}

static void setup_server(void)
{
	struct err err;
	int fd;

	strcpy(t.dir, "/tmp/test_grpc-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(t.dir));
	(void)snprintf(t.path, sizeof(t.path), "%s/s.sock", t.dir);
	ck_assert_int_eq(uv_loop_init(&t.loop), 0);
	fd = rpc_bind(t.path, getegid(), &err);
	ck_assert(fd >= 0 && rpc_admit(fd, &err) == 0);
	t.service = (struct service){};
	t.server = grpc_server_new(&t.loop, &fd, &service_def, &t.service);
}

static void setup(void)
{
	setup_server();
	t.client = (struct client){.fd = -1};
	client_open(&t.client, NULL, 0);
}

/* Nothing is left on the loop: all objects have gone. */
static void teardown(void)
{
	client_close(&t.client);
	if (t.server)
		grpc_server_free(t.server);
	t.server = NULL;
	(void)uv_run(&t.loop, UV_RUN_DEFAULT);
	ck_assert_int_eq(uv_loop_close(&t.loop), 0);
	ck_assert_int_eq(unlink(t.path), 0);
	ck_assert_int_eq(rmdir(t.dir), 0);
}

/* --- texts and numbers ----------------------------------------------------------------------- */

static const struct {
	const char *text;
	int r;
	uint64_t ms;
} timeouts[] = {
	{"45S", 0, 45000},
	{"10100m", 0, 10100},
	{"4996037u", 0, 4997},
	{"1n", 0, 1},
	{"1000000n", 0, 1},
	{"0n", 0, 0},
	{"2M", 0, 120000},
	{"99999999H", 0, UINT64_C(359999996400000)},
	{"", -1, 0},
	{"S", -1, 0},
	{"5", -1, 0},
	{"5s", -1, 0},
	{"-5S", -1, 0},
	{" 5S", -1, 0},
	{"123456789S", -1, 0},
};

START_TEST(test_timeout)
{
	uint64_t ms = 0;
	int r = grpc_timeout_parse(timeouts[_i].text, strlen(timeouts[_i].text), &ms);

	ck_assert_int_eq(r, timeouts[_i].r);
	ck_assert_uint_eq(ms, timeouts[_i].ms);
}
END_TEST

START_TEST(test_content_type)
{
	static const struct {
		const char *text;
		bool yes;
	} rows[] = {{"application/grpc", true}, {"application/grpc+proto", true},
		{"application/grpc;charset=x", true}, {"application/grpcx", false},
		{"application/json", false}, {"", false}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		ck_assert_int_eq(
			grpc_content_type(rows[i].text, strlen(rows[i].text)), rows[i].yes);
}
END_TEST

START_TEST(test_message_escape)
{
	cleanup_buf struct buf b = BUF_INIT;

	grpc_message_escape(&b, "a ~%\n\x7f\xc3\xa4");
	ck_assert_str_eq(b.data, "a ~%25%0A%7F%C3%A4");
}
END_TEST

/* As a kubelet expects it. */
START_TEST(test_health_on_the_wire)
{
	static const char expected[] = "\x0a\x1e\x0a\x12\x0a\x08worker-1\x12\x06"
				       "dummy0\x10\x01\x18\x80\xe2\xcf\xaa\x06\x20\x3c";
	health_device_health_t device = {
		.has_device = true,
		.device = {.pool_name = (char[]){"worker-1"}, .device_name = (char[]){"dummy0"}},
		.health = HEALTH_HEALTH_STATUS_HEALTHY,
		.last_updated_time = 1700000000,
		.health_check_timeout_seconds = 60,
	};
	const health_node_watch_resources_response_t response = {
		.devices_count = 1, .devices = &device};
	pb_byte_t bytes[64];
	pb_ostream_t out = pb_ostream_from_buffer(bytes, sizeof(bytes));

	ck_assert(pb_encode(&out, &health_node_watch_resources_response_t_msg, &response));
	ck_assert_uint_eq(out.bytes_written, sizeof(expected) - 1);
	ck_assert_mem_eq(bytes, expected, sizeof(expected) - 1);
}
END_TEST

START_TEST(test_prefix)
{
	struct grpc_prefix p = grpc_prefix_decode("\1\x01\x02\x03\x04");
	uint8_t bytes[GRPC_PREFIX_LEN];

	ck_assert_uint_eq(p.flag, 1);
	ck_assert_uint_eq(p.len, 0x01020304);
	grpc_prefix_encode(0xfffefdfc, bytes);
	ck_assert_mem_eq(bytes, "\0\xff\xfe\xfd\xfc", GRPC_PREFIX_LEN);
}
END_TEST

/* --- calls ----------------------------------------------------------------------------------- */

START_TEST(test_bytes_may_come_one_by_one)
{
	t.client.step = 1;
	assert_echoed(call(&t.client, "/test.Test/Echo"));
}
END_TEST

START_TEST(test_message_may_be_cut_and_padded)
{
	struct request r = one_message();

	r.step = 1;
	assert_echoed(call_with(&t.client, (struct headers){.path = "/test.Test/Echo"}, r));
	t.client.padding = 200;
	assert_echoed(call_with(&t.client, (struct headers){.path = "/test.Test/Echo"}, r));
	r.late_end = true;
	assert_echoed(call_with(&t.client, (struct headers){.path = "/test.Test/Echo"}, r));
}
END_TEST

START_TEST(test_exactly_one_message_is_taken)
{
	const struct headers h = {.path = "/test.Test/Echo"};
	struct request r = {.data = framed};

	for (size_t len = 0; len <= 2 * FRAMED_LEN; len++) {
		r.len = len;
		if (len == FRAMED_LEN)
			assert_echoed(call_with(&t.client, h, r));
		else
			assert_refused(call_with(&t.client, h, r), "200", "13");
	}
	ck_assert_uint_eq(t.service.n_calls, 1);
}
END_TEST

START_TEST(test_no_body_is_no_message)
{
	struct answer *a = &t.client.answers[submit(
		&t.client, (struct headers){.path = "/test.Test/Echo"}, NULL)];

	turn_until(&t.client, a->closed);
	assert_refused(a, "200", "13");
}
END_TEST

START_TEST(test_flags)
{
	const struct headers h = {.path = "/test.Test/Echo"};

	assert_refused(
		call_with(&t.client, h, (struct request){.data = "\1\0\0\0\0", .len = 5}),
		"200", "12");
	assert_refused(call_with(&t.client, h,
			       (struct request){.data = "\0\0\0\0\2\xff\xff", .len = 7}),
		"200", "13");
}
END_TEST

START_TEST(test_errors_are_trailers_alone)
{
	struct answer *a = call(&t.client, "/test.Test/Fail");

	assert_refused(a, "200", "14");
	ck_assert_str_eq(a->message, "100 %25 %C3%A4%0A");
	a = call(&t.client, "/v1alpha1.DRAResourceHealth/NodeWatchResources");
	assert_refused(a, "200", "12");
	assert_echoed(call(&t.client, "/test.Test/Echo"));
}
END_TEST

START_TEST(test_what_is_not_grpc)
{
	const char *path = "/test.Test/Echo";

	assert_refused(call_with(&t.client, (struct headers){.path = path, .method = "PUT"},
			       one_message()),
		"405", "13");
	assert_refused(call_with(&t.client,
			       (struct headers){.path = path, .content_type = "text/plain"},
			       one_message()),
		"415", "3");
	assert_refused(call_with(&t.client, (struct headers){.path = path, .timeout = "soon"},
			       one_message()),
		"400", "13");
}
END_TEST

START_TEST(test_deadline)
{
	const char *path = "/test.Test/Echo";

	assert_echoed(call(&t.client, path));
	ck_assert(t.service.left_ms == UINT64_MAX);
	assert_echoed(call_with(
		&t.client, (struct headers){.path = path, .timeout = "45S"}, one_message()));
	ck_assert_uint_le(t.service.left_ms, 45000);
	ck_assert_uint_gt(t.service.left_ms, 45000 - DEADLINE_MS);
	assert_echoed(call_with(
		&t.client, (struct headers){.path = path, .timeout = "0n"}, one_message()));
	ck_assert_uint_eq(t.service.left_ms, 0);
}
END_TEST

START_TEST(test_authority)
{
	const char *path = "/test.Test/Echo";
	struct answer *a;

	assert_echoed(call_with(&t.client,
		(struct headers){.path = path, .authority = "%2Fvar%2Flib%2Fkubelet%2Fx.sock"},
		one_message()));
	/* what grpc-go sent before it learnt to encode: HTTP forbids it */
	a = call_with(&t.client, (struct headers){.path = path, .authority = "/var/x.sock"},
		one_message());
	ck_assert_uint_eq(a->error_code, NGHTTP2_PROTOCOL_ERROR);
	assert_echoed(call(&t.client, path));
}
END_TEST

/* The client need not send the rest of what will not be read. */
START_TEST(test_an_early_refusal_ends_the_request)
{
	struct request r = {.data = "\0\0\x40\0\1", .len = 5, .unfinished = true};

	assert_refused(call_with(&t.client, (struct headers){.path = "/test.Test/Echo"}, r),
		"200", "8");
	assert_refused(
		call_with(&t.client, (struct headers){.path = "/no/method"}, r), "200", "12");
	assert_echoed(call(&t.client, "/test.Test/Echo"));
}
END_TEST

/* What is kept of unfinished requests is at most four of the largest. */
START_TEST(test_unfinished_requests_are_bounded)
{
	static char big[GRPC_PREFIX_LEN + GRPC_MAX_MESSAGE - 1];
	const struct answer *a = t.client.answers;
	struct request r[5];
	int32_t ids[5];
	int n_refused = 0;

	memcpy(big, "\0\0\x40\0\0", GRPC_PREFIX_LEN);
	for (int i = 0; i < 5; i++) {
		r[i] = (struct request){.data = big, .len = sizeof(big), .unfinished = true};
		ids[i] = submit(&t.client, (struct headers){.path = "/test.Test/Echo"}, &r[i]);
	}
	for (int i = 0; i < 5; i++)
		turn_until(&t.client, a[ids[i]].closed || r[i].sent == sizeof(big));
	turn_until(&t.client, a[ids[3]].closed || a[ids[4]].closed);
	for (int i = 0; i < 5; i++) {
		if (!a[ids[i]].closed)
			continue;
		assert_refused(&a[ids[i]], "200", "8");
		n_refused++;
	}
	ck_assert_int_le(n_refused, 2);
	assert_echoed(call(&t.client, "/test.Test/Echo"));
}
END_TEST

START_TEST(test_a_slow_reader_gets_all)
{
	const nghttp2_settings_entry settings[] = {{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 100}};
	cleanup_free char *name = xcalloc(1, 300001);
	struct buf message = BUF_INIT;
	uint8_t prefix[GRPC_PREFIX_LEN];
	struct answer *a;

	client_close(&t.client);
	t.client = (struct client){.fd = -1};
	client_open(&t.client, settings, ARRAY_SIZE(settings));
	memset(name, 'x', 300000);
	/* field 3, 300000 bytes */
	buf_put(&message, "\x1a\xe0\xa7\x12", 4);
	buf_puts(&message, name);
	grpc_prefix_encode((uint32_t)message.len, prefix);
	buf_put(&message, "12345", 5);
	memmove(message.data + 5, message.data, message.len - 5);
	memcpy(message.data, prefix, 5);
	a = call_with(&t.client, (struct headers){.path = "/test.Test/Echo"},
		(struct request){.data = message.data, .len = message.len});
	ck_assert_str_eq(a->grpc_status, "0");
	ck_assert_uint_eq(a->body.len, message.len);
	ck_assert_mem_eq(a->body.data, message.data, message.len);
	buf_fini(&message);
}
END_TEST

START_TEST(test_many_streams_at_once)
{
	struct request r[200];
	int32_t ids[200];

	for (int i = 0; i < 200; i++) {
		r[i] = one_message();
		ids[i] = submit(&t.client, (struct headers){.path = "/test.Test/Echo"}, &r[i]);
	}
	for (int i = 0; i < 200; i++) {
		turn_until(&t.client, t.client.answers[ids[i]].closed);
		assert_echoed(&t.client.answers[ids[i]]);
	}
}
END_TEST

START_TEST(test_pings_are_answered)
{
	for (int i = 0; i < 500; i++)
		ck_assert_int_eq(nghttp2_submit_ping(t.client.session, NGHTTP2_FLAG_NONE,
					 (const uint8_t *)"\2\4\x10\x10\t\x0e\7\7"),
			0);
	assert_echoed(call(&t.client, "/test.Test/Echo"));
	ck_assert(!t.client.goaway);
}
END_TEST

/* --- calls that outlive their streams -------------------------------------------------------- */

static struct answer *start_held(struct client *c, struct request *r)
{
	int32_t id;

	*r = one_message();
	id = submit(c, (struct headers){.path = "/test.Test/Hold"}, r);
	turn_until(c, t.service.held);
	return &c->answers[id];
}

static void answer_held(void)
{
	static char name[] = "c1";
	const dra_claim_t claim = {.name = name};

	grpc_reply(t.service.held, &claim);
	t.service.held = NULL;
}

START_TEST(test_an_answer_may_come_later)
{
	struct request r;
	struct answer *a = start_held(&t.client, &r);

	assert_echoed(call(&t.client, "/test.Test/Echo"));
	ck_assert(!a->closed);
	answer_held();
	turn_until(&t.client, a->closed);
	assert_echoed(a);
}
END_TEST

START_TEST(test_a_stream_may_be_reset_before_its_answer)
{
	struct request r;
	struct answer *a = start_held(&t.client, &r);

	ck_assert_int_eq(nghttp2_submit_rst_stream(t.client.session, NGHTTP2_FLAG_NONE,
				 (int32_t)(a - t.client.answers), NGHTTP2_CANCEL),
		0);
	assert_echoed(call(&t.client, "/test.Test/Echo"));
	answer_held();
	assert_echoed(call(&t.client, "/test.Test/Echo"));
}
END_TEST

START_TEST(test_a_connection_may_end_before_its_answer)
{
	struct request r;

	(void)start_held(&t.client, &r);
	client_close(&t.client);
	t.client = (struct client){.fd = -1};
	client_open(&t.client, NULL, 0);
	assert_echoed(call(&t.client, "/test.Test/Echo"));
	answer_held();
	assert_echoed(call(&t.client, "/test.Test/Echo"));
}
END_TEST

/* --- the end of a server --------------------------------------------------------------------- */

START_TEST(test_a_server_that_goes_answers_what_it_has)
{
	struct request held, partial = {.data = framed, .len = 3, .unfinished = true};
	struct answer *a = start_held(&t.client, &held), *b;

	b = &t.client.answers[submit(
		&t.client, (struct headers){.path = "/test.Test/Echo"}, &partial)];
	turn_until(&t.client, partial.sent == partial.len);
	turn(&t.client);
	grpc_server_free(take_ptr(t.server));
	turn_until(&t.client, t.client.goaway && b->closed);
	ck_assert_uint_eq(b->error_code, NGHTTP2_REFUSED_STREAM);
	ck_assert(!a->closed && !t.client.eof);
	answer_held();
	turn_until(&t.client, a->closed && t.client.eof);
	assert_echoed(a);
}
END_TEST

START_TEST(test_a_server_that_goes_leaves_idle_clients_at_once)
{
	assert_echoed(call(&t.client, "/test.Test/Echo"));
	grpc_server_free(take_ptr(t.server));
	turn_until(&t.client, t.client.eof);
	ck_assert(t.client.goaway);
}
END_TEST

/* --- streams --------------------------------------------------------------------------------- */

static struct answer *watch(struct request *r)
{
	struct answer *a;

	*r = one_message();
	a = &t.client.answers[submit(&t.client, (struct headers){.path = "/test.Test/Watch"}, r)];
	turn_until(&t.client, t.service.held);
	return a;
}

static void send_claim(char *name)
{
	grpc_send(t.service.held, &(const dra_claim_t){.name = name});
}

START_TEST(test_stream_of_messages)
{
	struct request r;
	struct answer *a = watch(&r);

	send_claim((char[]){"c1"});
	send_claim((char[]){"c2"});
	grpc_flush(t.service.held);
	turn_until(&t.client, a->body.len == 2 * FRAMED_LEN);
	ck_assert_mem_eq(a->body.data, framed, 2 * FRAMED_LEN);
	ck_assert(grpc_has_read(t.service.held));
	/* and later more */
	send_claim((char[]){"c1"});
	grpc_flush(t.service.held);
	turn_until(&t.client, a->body.len == 3 * FRAMED_LEN);
	ck_assert(!a->closed);
	grpc_reply_error(t.service.held, GRPC_UNKNOWN, "");
	t.service.held = NULL;
	turn_until(&t.client, a->closed);
	ck_assert_str_eq(a->http_status, "200");
	ck_assert_str_eq(a->grpc_status, "2");
	ck_assert_uint_eq(t.service.n_ended, 0);
	assert_echoed(call(&t.client, "/test.Test/Echo"));
}
END_TEST

START_TEST(test_stream_ends_with_its_client)
{
	struct request r;
	struct answer *a = watch(&r);
	const int32_t id = (int32_t)(a - t.client.answers);

	send_claim((char[]){"c1"});
	grpc_flush(t.service.held);
	turn_until(&t.client, a->body.len == FRAMED_LEN);
	ck_assert_int_eq(nghttp2_submit_rst_stream(
				 t.client.session, NGHTTP2_FLAG_NONE, id, NGHTTP2_CANCEL),
		0);
	turn_until(&t.client, t.service.n_ended == 1);
	/* and with its connection, without any message */
	(void)watch(&r);
	client_close(&t.client);
	while (t.service.n_ended < 2)
		(void)uv_run(&t.loop, UV_RUN_ONCE);
	client_open(&t.client, NULL, 0);
}
END_TEST

START_TEST(test_server_that_goes_ends_streams)
{
	struct request first, second;
	struct answer *a = watch(&first), *b;

	send_claim((char[]){"c1"});
	grpc_flush(t.service.held);
	turn_until(&t.client, a->body.len == FRAMED_LEN);
	t.service.held = NULL;
	b = watch(&second);
	t.service.is_careless = true;
	grpc_server_free(take_ptr(t.server));
	turn_until(&t.client, a->closed && b->closed);
	ck_assert_str_eq(a->grpc_status, "14");
	ck_assert_str_eq(b->grpc_status, "14");
	ck_assert_uint_eq(t.service.n_ended, 2);
}
END_TEST

static const struct {
	const char *bytes; /* a frame */
	size_t len;
	bool logged;
} last_frames[] = {
	/* DATA on stream 0, which nghttp2 reports to the client alone */
	{"\0\0\1\0\0\0\0\0\0x", 10, false},
	/* GOAWAY of grpc-go: the last stream is its own, number 1 */
	{"\0\0\x22\7\0\0\0\0\0\0\0\0\1\0\0\0\0client transport shutdown\n", 43, false},
	/* the same, with PROTOCOL_ERROR */
	{"\0\0\x8\7\0\0\0\0\0\0\0\0\1\0\0\0\1", 17, true},
};

START_TEST(test_last_frame_of_a_client)
{
	FILE *log = tmpfile();
	char text[1024];
	size_t n;

	ck_assert_ptr_nonnull(log);
	ck_assert_int_ge(dup2(fileno(log), STDERR_FILENO), 0);
	assert_echoed(call(&t.client, "/test.Test/Echo"));
	client_write(&t.client, (const uint8_t *)last_frames[_i].bytes, last_frames[_i].len);
	turn_until(&t.client, t.client.eof);
	ck_assert(t.client.goaway);
	rewind(log);
	n = fread(text, 1, sizeof(text) - 1, log);
	text[n] = '\0';
	ck_assert_msg(!!strstr(text, "invalid HTTP/2 frame") == last_frames[_i].logged, "%s", text);
	(void)fclose(log);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("grpc");
	TCase *wire = tcase_create("texts and numbers"), *tc = tcase_create("server");

	(void)signal(SIGPIPE, SIG_IGN); /* as every daemon does */
	tcase_add_loop_test(wire, test_timeout, 0, (int)ARRAY_SIZE(timeouts));
	tcase_add_test(wire, test_content_type);
	tcase_add_test(wire, test_message_escape);
	tcase_add_test(wire, test_prefix);
	tcase_add_test(wire, test_health_on_the_wire);
	suite_add_tcase(suite, wire);
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, test_bytes_may_come_one_by_one);
	tcase_add_test(tc, test_message_may_be_cut_and_padded);
	tcase_add_test(tc, test_exactly_one_message_is_taken);
	tcase_add_test(tc, test_no_body_is_no_message);
	tcase_add_test(tc, test_flags);
	tcase_add_test(tc, test_errors_are_trailers_alone);
	tcase_add_test(tc, test_what_is_not_grpc);
	tcase_add_test(tc, test_deadline);
	tcase_add_test(tc, test_authority);
	tcase_add_test(tc, test_an_early_refusal_ends_the_request);
	tcase_add_test(tc, test_unfinished_requests_are_bounded);
	tcase_add_test(tc, test_a_slow_reader_gets_all);
	tcase_add_test(tc, test_many_streams_at_once);
	tcase_add_test(tc, test_pings_are_answered);
	tcase_add_test(tc, test_an_answer_may_come_later);
	tcase_add_test(tc, test_a_stream_may_be_reset_before_its_answer);
	tcase_add_test(tc, test_a_connection_may_end_before_its_answer);
	tcase_add_test(tc, test_a_server_that_goes_answers_what_it_has);
	tcase_add_test(tc, test_a_server_that_goes_leaves_idle_clients_at_once);
	tcase_add_test(tc, test_stream_of_messages);
	tcase_add_test(tc, test_stream_ends_with_its_client);
	tcase_add_test(tc, test_server_that_goes_ends_streams);
	tcase_add_loop_test(tc, test_last_frame_of_a_client, 0, (int)ARRAY_SIZE(last_frames));
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
