/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One socket: bytes and descriptors to whole messages, and back.
 *
 * Reading. Bytes gather in one buffer and a scanner (mp.h) keeps its place in the message that
 * is under way. Descriptors gather in a queue beside it: the kernel hands them over no later than
 * the first byte that was sent with them, and may hand over earlier bytes with them, so they cannot
 * be tied to a read. Each message's method says how many it takes from the queue; when the last
 * complete message has taken its own and no byte is left over, the queue must be empty. Where no
 * method takes any, none are accepted. A peer may have arranged that closing one blocks, so they
 * are closed with care.
 *
 * Writing. A message goes out at once if nothing waits before it, else it queues until the
 * socket takes it. A peer that lets more than a bound pile up is dropped.
 *
 * Ending. A stream that breaks is only marked, and ends on a timer of its own: so no callback of a
 * user's runs inside a call that the user made.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/wire/rpc_internal.h"

/* At a time: as much again as there is of a message already. */
#define READ_BYTES_MIN ((size_t)16 << 10)
#define READ_BYTES_MAX ((size_t)256 << 10) /* about what the kernel keeps for a socket */

#define MAX_SENT_FDS 253 /* with one message: SCM_MAX_FD of the kernel's include/net/scm.h */

#ifndef SO_PASSRIGHTS
#define SO_PASSRIGHTS 83 /* include/uapi/asm-generic/socket.h */
#endif

struct out_message {
	struct out_message *next;
	struct buf bytes;
	size_t sent;
	int fds[RPC_MAX_FDS];
	size_t n_fds;
};

/* --- the socket --------------------------------------------------------------------------- */

bool rpc_can_refuse_fds(void)
{
	cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int now;
	socklen_t len = sizeof(now);

	return getsockopt(fd, SOL_SOCKET, SO_PASSRIGHTS, &now, &len) == 0;
}

void rpc_refuse_fds(int fd)
{
	const int off = 0;

	(void)setsockopt(fd, SOL_SOCKET, SO_PASSRIGHTS, &off, sizeof(off));
}

int rpc_peer_of(int fd, struct rpc_peer *ret, struct err *err)
{
	struct ucred cred;
	socklen_t len = sizeof(cred);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &len) < 0)
		return err_errno(err, errno, "reading the user of the peer");
	*ret = (struct rpc_peer){.pid = cred.pid, .uid = cred.uid, .gid = cred.gid};
	return 0;
}

/* A socket with SO_LINGER would keep close(2) waiting for as long as its maker likes. That is why all
 * descriptors are received, also where none are accepted: one that is not received is closed by the
 * kernel, in this process, which then waits. A file of a FUSE server can still make close(2) wait;
 * only SO_PASSRIGHTS keeps it out. */
void rpc_close_received(int *fds, size_t n)
{
	const struct linger none = {};

	for (size_t i = 0; i < n; i++) {
		if (fds[i] >= 0)
			(void)setsockopt(fds[i], SOL_SOCKET, SO_LINGER, &none, sizeof(none));
		close_fd(&fds[i]);
	}
}

bool rpc_few_fds_left(int fd)
{
	struct rlimit limit;

	return getrlimit(RLIMIT_NOFILE, &limit) == 0 &&
	       (rlim_t)fd >= limit.rlim_cur - limit.rlim_cur / 8;
}

/* recvmsg(2); *ret_cut: the kernel had no descriptor for one that was sent. */
static ssize_t receive(int fd, void *data, size_t size, int fds[static MAX_SENT_FDS],
	size_t *ret_n_fds, bool *ret_cut)
{
	union {
		char bytes[CMSG_SPACE(sizeof(int) * MAX_SENT_FDS)];
		struct cmsghdr align;
	} control;
	struct iovec iov = {data, size};
	struct msghdr msg = {.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = control.bytes,
		.msg_controllen = sizeof(control.bytes)};
	const ssize_t n = recvmsg(fd, &msg, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);

	*ret_n_fds = 0;
	*ret_cut = n > 0 && (msg.msg_flags & MSG_CTRUNC);
	for (struct cmsghdr *c = n > 0 ? CMSG_FIRSTHDR(&msg) : NULL; c; c = CMSG_NXTHDR(&msg, c)) {
		const size_t len = c->cmsg_len - CMSG_LEN(0);

		if (c->cmsg_level != SOL_SOCKET || c->cmsg_type != SCM_RIGHTS)
			continue;
		memcpy(fds + *ret_n_fds, CMSG_DATA(c), len);
		*ret_n_fds += len / sizeof(int);
	}
	return n;
}

/* --- ending ------------------------------------------------------------------------------- */

static void on_end_timer(uv_timer_t *timer)
{
	struct rpc_stream *s = timer->data;

	s->on_broken(s);
}

void rpc_stream_break(struct rpc_stream *s, const char *reason)
{
	if (s->broken)
		return;
	s->broken = true;
	(void)snprintf(s->reason, sizeof(s->reason), "%s", reason);
	(void)uv_poll_stop(&s->poll);
	(void)uv_timer_start(&s->end_timer, on_end_timer, 0, 0);
}

void rpc_stream_fail(struct rpc_stream *s, const char *fmt, ...)
{
	char reason[ERR_MESSAGE_MAX];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(reason, sizeof(reason), fmt, ap);
	va_end(ap);
	LOG(WARN, FIELDS(F("peer", s->name), F("err", reason)), "dropping a connection");
	rpc_stream_break(s, reason);
}

/* A buffer grows by doubling. A message that waits takes no more than its bytes. */
static void trim(struct buf *message)
{
	message->cap = message->len + 1;
	message->data = xrealloc(message->data, message->cap, 1);
}

/* The memory of a message. Of a short one the struct is the larger part. */
static size_t out_size(const struct out_message *m)
{
	return sizeof(*m) + m->bytes.cap;
}

static void out_free(struct out_message *m)
{
	for (size_t i = 0; i < m->n_fds; i++)
		close_fd(&m->fds[i]);
	buf_fini(&m->bytes);
	free(m);
}

/* What has not been read may have descriptors, which the kernel would close together with the socket.
 * Nothing comes after the shutdown. */
static void drop_unread(int fd)
{
	int fds[MAX_SENT_FDS];
	char data[4096];
	size_t n_fds;
	ssize_t n;
	bool cut;

	(void)shutdown(fd, SHUT_RDWR);
	do {
		n = receive(fd, data, sizeof(data), fds, &n_fds, &cut);
		rpc_close_received(fds, n_fds);
	} while (n > 0 || (n < 0 && errno == EINTR));
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct rpc_stream *s = handle->data;

	if (--s->open_handles == 0)
		s->on_closed(s);
}

void rpc_stream_fini(struct rpc_stream *s)
{
	s->broken = true;
	while (s->out_head) {
		struct out_message *m = s->out_head;

		s->out_head = m->next;
		out_free(m);
	}
	rpc_close_received(s->in_fds, s->n_in_fds);
	mp_doc_fini(&s->message);
	buf_fini(&s->in);
	(void)uv_poll_stop(&s->poll);
	drop_unread(s->fd);
	close_fd(&s->fd);
	uv_close((uv_handle_t *)&s->poll, on_handle_closed);
	uv_close((uv_handle_t *)&s->end_timer, on_handle_closed);
	uv_close((uv_handle_t *)&s->message_timer, on_handle_closed);
}

/* --- writing ------------------------------------------------------------------------------ */

static void watch(struct rpc_stream *s);

/* The kernel counts the descriptors that all processes of this user have sent and nobody has received, and
 * compares them with the limit of this process alone. So a pod with this user can cause it, and it is
 * no reason to end the connection. */
static void send_without_fds(struct rpc_stream *s, struct out_message *m)
{
	struct err err;

	(void)err_set(&err, ERR_BUSY,
		"the kernel passes on no descriptor: processes of user %u have sent too many that are not received yet",
		(unsigned)getuid());
	s->out_bytes -= out_size(m);
	while (m->n_fds > 0)
		close_fd(&m->fds[--m->n_fds]);
	s->on_refused(s, &m->bytes, &err);
	s->out_bytes += out_size(m);
}

/* 1: all of it went; 0: the socket is full; -1: the stream is broken. */
static int send_some(struct rpc_stream *s, struct out_message *m)
{
	while (m->sent < m->bytes.len) {
		union {
			char bytes[CMSG_SPACE(sizeof(int) * RPC_MAX_FDS)];
			struct cmsghdr head;
		} control = {};
		struct iovec iov = {m->bytes.data + m->sent, m->bytes.len - m->sent};
		struct msghdr msg = {.msg_iov = &iov, .msg_iovlen = 1};
		ssize_t n;

		/* descriptors ride on the first byte of their message */
		if (m->n_fds && m->sent == 0) {
			control.head = (struct cmsghdr){.cmsg_level = SOL_SOCKET,
				.cmsg_type = SCM_RIGHTS,
				.cmsg_len = CMSG_LEN(sizeof(int) * m->n_fds)};
			memcpy(CMSG_DATA(&control.head), m->fds, sizeof(int) * m->n_fds);
			msg.msg_control = control.bytes;
			msg.msg_controllen = CMSG_SPACE(sizeof(int) * m->n_fds);
		}
		n = sendmsg(s->fd, &msg, MSG_DONTWAIT | MSG_NOSIGNAL);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && errno == EAGAIN)
			return 0;
		if (n < 0 && errno == ETOOMANYREFS && m->n_fds) {
			send_without_fds(s, m);
			continue;
		}
		if (n < 0) {
			rpc_stream_break(s, strerror(errno));
			return -1;
		}
		m->sent += (size_t)n;
	}
	return 1;
}

static void flush_out(struct rpc_stream *s)
{
	while (s->out_head && !s->broken) {
		struct out_message *m = s->out_head;

		if (send_some(s, m) <= 0)
			break;
		s->out_bytes -= out_size(m);
		s->out_head = m->next;
		if (!s->out_head)
			s->out_tail = &s->out_head;
		out_free(m);
	}
	watch(s);
}

static int add_fds(struct out_message *m, const int *fds, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		int fd = fcntl(fds[i], F_DUPFD_CLOEXEC, 3);

		if (fd < 0)
			return -1;
		m->fds[m->n_fds++] = fd;
	}
	return 0;
}

void rpc_stream_send(struct rpc_stream *s, struct buf *message, const int *fds, size_t n_fds)
{
	struct out_message *m = xcalloc(1, sizeof(*m));

	m->bytes = *message;
	*message = (struct buf)BUF_INIT;
	if (s->broken) {
		out_free(m);
		return;
	}
	if (add_fds(m, fds, n_fds) < 0) {
		out_free(m);
		rpc_stream_fail(s, "cannot duplicate a descriptor for it: %s", strerror(errno));
		return;
	}
	trim(&m->bytes);
	s->out_bytes += out_size(m);
	if (s->out_head && s->out_bytes > s->max_unread) {
		out_free(m);
		rpc_stream_fail(s, "it does not read its messages");
		return;
	}
	*s->out_tail = m;
	s->out_tail = &m->next;
	flush_out(s);
}

/* --- reading ------------------------------------------------------------------------------ */

/* An idle connection holds no buffer. */
static void drop_empty(struct buf *b)
{
	if (b->len == 0)
		buf_fini(b);
}

int rpc_stream_take(struct rpc_stream *s, size_t n, int fds[static RPC_MAX_FDS])
{
	mp_doc_fini(&s->message);
	buf_shift(&s->in, s->scan.at);
	drop_empty(&s->in);
	(void)uv_timer_stop(&s->message_timer);
	s->scan = (struct mp_scan){};

	for (size_t i = 0; i < RPC_MAX_FDS; i++)
		fds[i] = -1;
	if (n > s->n_in_fds) {
		rpc_stream_fail(s, "a message lacks %zu of its descriptors", n - s->n_in_fds);
		return -1;
	}
	memcpy(fds, s->in_fds, n * sizeof(int));
	s->n_in_fds -= n;
	memmove(s->in_fds, s->in_fds + n, s->n_in_fds * sizeof(int));
	return 0;
}

/* Whether the message at the front of the buffer is there whole. */
static bool is_whole(struct rpc_stream *s)
{
	struct err err;
	int r = mp_scan(&s->scan, s->in.data, s->in.len, s->max_message, &err);

	if (r > 0 && mp_check(mp_open(&s->message, s->in.data, s->scan.at), &err) < 0)
		r = -1;
	if (r < 0)
		rpc_stream_fail(s, "%s", err.message);
	return r > 0;
}

static void parse_in(struct rpc_stream *s)
{
	while (s->in.len > 0 && !s->broken) {
		if (!is_whole(s))
			return;
		s->on_message(s, &s->message.root);
	}
	if (s->n_in_fds > 0 && !s->broken)
		rpc_stream_fail(s, "it sent descriptors that belong to no message");
}

static void on_message_timer(uv_timer_t *timer)
{
	rpc_stream_fail(
		timer->data, "a message that it began is not complete after %d s", RPC_MESSAGE_MS / 1000);
}

/* After a read: a peer that says nothing for long has sent whole messages. */
static void watch_message(struct rpc_stream *s)
{
	if (s->broken || s->in.len == 0)
		(void)uv_timer_stop(&s->message_timer);
	else if (!uv_is_active((uv_handle_t *)&s->message_timer))
		(void)uv_timer_start(&s->message_timer, on_message_timer, RPC_MESSAGE_MS, 0);
}

static void queue_fds(struct rpc_stream *s, int *fds, size_t n, bool cut)
{
	const size_t kept = s->takes_fds ? MIN(n, RPC_MAX_QUEUED_FDS - s->n_in_fds) : 0;

	memcpy(s->in_fds + s->n_in_fds, fds, kept * sizeof(int));
	s->n_in_fds += kept;
	rpc_close_received(fds + kept, n - kept);
	if (n > 0 && !s->takes_fds)
		rpc_stream_fail(s, "it sent descriptors, but no method of this socket accepts any");
	else if (s->n_in_fds == RPC_MAX_QUEUED_FDS)
		rpc_stream_fail(s, "it sends too many descriptors");
	else if (cut) /* there was room for as many as can be sent */
		rpc_stream_fail(s, "no descriptor is left for one that it sends");
}

/* Whether there was anything to read. */
static bool read_some(struct rpc_stream *s)
{
	const size_t room = MIN(MAX(s->in.len, READ_BYTES_MIN), READ_BYTES_MAX);
	int fds[MAX_SENT_FDS];
	size_t n_fds;
	ssize_t n;
	bool cut;

	buf_reserve(&s->in, room);
	n = receive(s->fd, s->in.data + s->in.len, room, fds, &n_fds, &cut);
	if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
		drop_empty(&s->in);
		return false;
	}
	if (n <= 0) {
		rpc_stream_break(s, n == 0 ? "it closed the connection" : strerror(errno));
		return false;
	}
	s->in.len += (size_t)n;
	queue_fds(s, fds, n_fds, cut);
	parse_in(s);
	watch_message(s);
	return true;
}

/* The socket has an error: its peer ended without having read all. libuv polls it no longer and calls every
 * error EBADF. What the peer sent before is there still, and then the reason. */
static void read_rest(struct rpc_stream *s)
{
	while (!s->broken && read_some(s))
		;
	rpc_stream_break(s, "it closed the connection");
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
	struct rpc_stream *s = poll->data;

	if (s->broken)
		return;
	if (status < 0) {
		read_rest(s);
		return;
	}
	if (events & UV_WRITABLE)
		flush_out(s);
	if ((events & (UV_READABLE | UV_DISCONNECT)) && !s->broken)
		read_some(s);
}

/* To start what runs is two system calls for a message that was sent at once, as most are. */
static void watch(struct rpc_stream *s)
{
	const int events = UV_READABLE | UV_DISCONNECT | (s->out_head ? UV_WRITABLE : 0);

	if (s->broken || s->watched == events)
		return;
	s->watched = events;
	(void)uv_poll_start(&s->poll, events, on_poll);
}

void rpc_stream_init(struct rpc_stream *s, uv_loop_t *loop, int *fd)
{
	s->fd = take_fd(fd);
	s->out_tail = &s->out_head;
	if (uv_poll_init(loop, &s->poll, s->fd) < 0)
		out_of_memory();
	(void)uv_timer_init(loop, &s->end_timer);
	(void)uv_timer_init(loop, &s->message_timer);
	s->poll.data = s->end_timer.data = s->message_timer.data = s;
	s->open_handles = 3;
	watch(s);
}
