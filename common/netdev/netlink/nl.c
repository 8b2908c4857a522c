/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One rtnetlink request and its answer, on libnl's sockets and messages.
 *
 * A request is sent with NLM_F_ACK; nl_talk() reads until the kernel has acknowledged it, refused
 * it or, for a dump, said that it is done. Answers to another request are skipped: they can
 * only be late ones, to a request that was given up after ANSWER_TIMEOUT. A pod may try to answer
 * in the kernel's place: the socket takes messages from the kernel only (common/netdev/netlink/netlink.h), the
 * sender of each is compared, and the number of the first request is random.
 *
 * libnl does not know extended acks (NETLINK_EXT_ACK, netlink(7)): the options are set by hand
 * and the error callback reads the text that follows the error.
 */
#include "common/netdev/netlink/nl.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/errno.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>
#include <string.h>
#include <sys/socket.h>

#include "common/base/random.h"
#include "common/netdev/netlink/netlink.h"
#include "common/netdev/netlink/nl_internal.h"

/* The kernel works on a request inside send(), so its answer is there at once; only one that
 * was dropped for want of buffer space is waited for. */
#define ANSWER_TIMEOUT_S 5
#define MAX_ERRNO        4095 /* include/linux/err.h */

/* --- the socket --------------------------------------------------------------------------- */

[[nodiscard]] static int set_option(
	int fd, int level, int name, const void *value, socklen_t len, struct err *err)
{
	if (setsockopt(fd, level, name, value, len) < 0)
		return err_errno(err, errno, "setting option %d of a rtnetlink socket", name);
	return 0;
}

[[nodiscard]] static int set_options(int fd, struct err *err)
{
	static const int flags[] = {NETLINK_EXT_ACK, NETLINK_CAP_ACK, NETLINK_GET_STRICT_CHK};
	const struct timeval timeout = {.tv_sec = ANSWER_TIMEOUT_S};
	const int on = 1;

	for (size_t i = 0; i < ARRAY_SIZE(flags); i++)
		if (set_option(fd, SOL_NETLINK, flags[i], &on, sizeof(on), err) < 0)
			return -1;
	return set_option(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout), err);
}

[[nodiscard]] static int init(struct nl *nl, int protocol, int fd, struct err *err)
{
	cleanup_close int own =
		fd < 0 ? netlink_open(protocol, err) : fcntl(fd, F_DUPFD_CLOEXEC, 0);
	int rc;

	*nl = (struct nl){.next_seq = (uint32_t)random_u64(), .is_pods = fd >= 0};
	if (own < 0)
		return fd < 0 ? -1 : err_errno(err, errno, "duplicating a netlink socket");
	if ((fd >= 0 && netlink_connect(own, err) < 0) || set_options(own, err) < 0)
		return -1;
	nl->sock = nl_socket_alloc();
	if (!nl->sock)
		return err_errno(err, ENOMEM, "making a netlink socket");
	rc = nl_socket_set_fd(nl->sock, protocol, own);
	if (rc < 0) {
		nl_fini(nl);
		return err_set(
			err, ERR_INTERNAL, "adopting a netlink socket: %s", nl_geterror(rc));
	}
	(void)take_fd(&own);
	return 0;
}

int nl_init(struct nl *nl, int fd, struct err *err)
{
	return init(nl, NETLINK_ROUTE, fd, err);
}

int nl_init_generic(struct nl *nl, int fd, struct err *err)
{
	return init(nl, NETLINK_GENERIC, fd, err);
}

int nl_init_rdma(struct nl *nl, int fd, struct err *err)
{
	const int rc = init(nl, NETLINK_RDMA, fd, err);

	if (rc < 0 && err->sys == EPROTONOSUPPORT)
		return err_set(err, ERR_INVALID, "the node's kernel has no RDMA: run 'modprobe ib_core'");
	return rc;
}

void nl_fini(struct nl *nl)
{
	nl_socket_free(nl->sock);
	nl->sock = NULL;
}

void nl_look_into(struct nl *nl, int netns_id)
{
	assert(!nl->is_pods);
	nl->is_pods = nl->looks_into = true;
	nl->netns_id = netns_id;
}

void nl_look_back(struct nl *nl)
{
	nl->is_pods = nl->looks_into = false;
}

void nl_put_netns(const struct nl *nl, struct nl_msg *msg, int attr)
{
	if (nl->looks_into)
		nl_put_u32(msg, attr, (uint32_t)nl->netns_id);
}

/* --- one request and its answer ----------------------------------------------------------- */

/* libnl calls this before it looks at anything else of a message. */
static int on_seq_check(struct nl_msg *msg, void *arg)
{
	const struct nl_answer *a = arg;
	const bool is_kernels = nlmsg_get_src(msg)->nl_pid == 0;

	return is_kernels && nlmsg_hdr(msg)->nlmsg_seq == a->seq ? NL_OK : NL_SKIP;
}

static int on_done(struct nl_msg *msg UNUSED, void *arg)
{
	struct nl_answer *a = arg;

	a->done = true;
	return NL_OK;
}

/* A dump that fails ends with the error: netlink_dump_done(), net/netlink/af_netlink.c. */
static int on_dump_done(struct nl_msg *msg, void *arg)
{
	const struct nlmsghdr *h = nlmsg_hdr(msg);
	struct nl_answer *a = arg;
	int error = 0;

	if (nlmsg_datalen(h) >= (int)sizeof(error))
		memcpy(&error, nlmsg_data(h), sizeof(error));
	if (error < 0)
		a->sys = error >= -MAX_ERRNO ? -error : EPROTO;
	return on_done(msg, arg);
}

/* The attributes follow the error: NETLINK_CAP_ACK keeps the request from being echoed. */
static void read_reason(struct nlmsgerr *e, struct nl_answer *a)
{
	const struct nlmsghdr *h = (const void *)((const char *)e - NLMSG_HDRLEN);
	const unsigned flags = NLM_F_ACK_TLVS | NLM_F_CAPPED;
	struct nlattr *text, *at;
	int len;

	if ((h->nlmsg_flags & flags) != flags || h->nlmsg_len < NLMSG_HDRLEN + sizeof(*e))
		return;
	len = (int)(h->nlmsg_len - NLMSG_HDRLEN - sizeof(*e));
	at = nla_find((const void *)(e + 1), len, NLMSGERR_ATTR_OFFS);
	if (at && nla_len(at) == sizeof(a->refused_at))
		a->refused_at = nla_get_u32(at);
	text = nla_find((const void *)(e + 1), len, NLMSGERR_ATTR_MSG);
	if (text)
		(void)nla_strlcpy(a->reason, text, sizeof(a->reason));
	str_sanitize(a->reason);
}

static int on_error(struct sockaddr_nl *from UNUSED, struct nlmsgerr *e, void *arg)
{
	struct nl_answer *a = arg;

	a->sys = e->error < 0 && e->error >= -MAX_ERRNO ? -e->error : EPROTO;
	a->done = true;
	read_reason(e, a);
	return NL_SKIP;
}

static int on_message(struct nl_msg *msg, void *arg)
{
	struct nl_answer *a = arg;

	if (a->end_ms && ++a->n_messages > NL_SHORT_LIST && now_ms() >= a->end_ms) {
		a->is_late = a->done = true;
		return NL_STOP;
	}
	return a->on_message ? a->on_message(msg, a->ctx) : NL_OK;
}

static void listen_for(struct nl_sock *sock, struct nl_answer *a)
{
	(void)nl_socket_modify_cb(sock, NL_CB_SEQ_CHECK, NL_CB_CUSTOM, on_seq_check, a);
	(void)nl_socket_modify_cb(sock, NL_CB_VALID, NL_CB_CUSTOM, on_message, a);
	(void)nl_socket_modify_cb(sock, NL_CB_FINISH, NL_CB_CUSTOM, on_dump_done, a);
	(void)nl_socket_modify_cb(sock, NL_CB_ACK, NL_CB_CUSTOM, on_done, a);
	(void)nl_socket_modify_err_cb(sock, NL_CB_CUSTOM, on_error, a);
}

static uint32_t next_seq(struct nl *nl)
{
	if (nl->next_seq == NL_AUTO_SEQ)
		nl->next_seq++;
	return nl->next_seq++;
}

static int exchange(struct nl *nl, struct nl_msg *msg, struct nl_answer *a)
{
	int rc;

	a->seq = next_seq(nl);
	nlmsg_hdr(msg)->nlmsg_seq = a->seq;
	nl_complete_msg(nl->sock, msg);
	rc = nl_send(nl->sock, msg);
	while (rc >= 0 && !a->done)
		rc = nl_recvmsgs_default(nl->sock);
	return rc;
}

/* While a list is not read to its end, the kernel refuses any other on this socket. */
static void drop_rest(const struct nl *nl)
{
	char start;

	while (recv(nl_socket_get_fd(nl->sock), &start, sizeof(start), MSG_DONTWAIT) > 0)
		;
}

/* The kernel lacked memory or was disturbed. Other errors describe the object or the request. */
static bool can_pass(int sys)
{
	return sys == ENOMEM || sys == ENOBUFS || sys == EIO || sys == EINTR || sys == EAGAIN ||
	       sys == EBUSY;
}

/* libnl asks for the size of each message before it reads it, which is a second system call. Only a list is that long, or a
 * link with many functions or names; one that does not fit is asked for again. */
int nl_talk(struct nl *nl, struct nl_msg *msg, struct nl_answer *a, struct err *err)
{
	const bool is_dump = (nlmsg_hdr(msg)->nlmsg_flags & NLM_F_DUMP) == NLM_F_DUMP;
	/* the types come in groups of four: new, delete, get and set */
	const bool is_read = (nlmsg_hdr(msg)->nlmsg_type & 3) == (RTM_GETLINK & 3);
	int rc = -NLE_MSG_TRUNC;

	if (nl->is_read_only && !is_read)
		return err_set(err, ERR_CONFLICT, "a plan changes nothing on the host");
	listen_for(nl->sock, a);
	if (!is_dump && !a->is_long) {
		nl_socket_disable_msg_peek(nl->sock);
		rc = exchange(nl, msg, a);
	}
	if (rc == -NLE_MSG_TRUNC) {
		nl_socket_enable_msg_peek(nl->sock);
		rc = exchange(nl, msg, a);
	}
	if (a->is_late && nl->looks_into) /* a pod's own socket is closed instead */
		drop_rest(nl);
	if (is_read && (a->sys ? can_pass(a->sys) : rc < 0 && rc != -NLE_DUMP_INTR))
		nl->n_failed_reads++;
	if (a->sys && a->reason[0])
		return err_errno(err, a->sys, "%s", a->reason);
	if (a->sys)
		return err_errno(err, a->sys, "the kernel refuses");
	if (a->is_late)
		return err_set(err, ERR_BUSY, "the answer is too long to be read in time");
	if (rc == -NLE_DUMP_INTR)
		return rc;
	if (rc < 0)
		return err_set(err, rc == -NLE_AGAIN ? ERR_DEADLINE : ERR_INTERNAL,
			"talking rtnetlink: %s", nl_geterror(rc));
	return 0;
}

int nl_ip_command(struct nl *nl, struct nl_msg *msg, bool is_v6, struct err *err)
{
	const int rc = nl_command(nl, msg, err);

	return rc < 0 && is_v6 && err->sys == EOPNOTSUPP ? err_kernel_needs(err, KERNEL_IPV6) : rc;
}

int nl_ask(struct nl *nl, struct nl_msg *msg, nl_each_fn *each, void *ctx, struct err *err)
{
	struct nl_answer a = {.on_message = each, .ctx = ctx};
	int rc = nl_talk(nl, msg, &a, err);

	nlmsg_free(msg);
	return rc;
}

int nl_command(struct nl *nl, struct nl_msg *msg, struct err *err)
{
	return nl_ask(nl, msg, NULL, NULL, err);
}

int nl_collect(struct nl *nl, struct nl_msg *msg, nl_each_fn *each, void *ctx, void *found, size_t size, struct err *err)
{
	cleanup_free void *before = xmemdup(found, size);
	const int tries = nl->is_pods ? NL_POD_DUMP_TRIES : NL_DUMP_TRIES;
	const uint64_t end_ms = nl->is_pods ? now_ms() + NL_POD_DUMP_MS : 0;
	int rc = -NLE_DUMP_INTR;

	for (int i = 0; i < tries && rc == -NLE_DUMP_INTR; i++) {
		struct nl_answer a = {.on_message = each, .ctx = ctx, .end_ms = end_ms};

		rc = nl_talk(nl, msg, &a, err);
		if (rc < 0)
			memcpy(found, before, size);
	}
	nlmsg_free(msg);
	if (rc != -NLE_DUMP_INTR)
		return rc;
	nl->n_failed_reads++;
	return err_set(err, ERR_BUSY, "they changed during each of %d tries", tries);
}

/* --- messages ----------------------------------------------------------------------------- */

void nl_msg_free_p(struct nl_msg **msg)
{
	nlmsg_free(*msg);
}

struct nl_msg *nl_request(int type, int flags, const void *body, size_t len)
{
	struct nl_msg *msg = allocated(nlmsg_alloc_simple(type, flags | NLM_F_REQUEST | NLM_F_ACK));

	memcpy(allocated(nlmsg_reserve(msg, len, NLMSG_ALIGNTO)), body, len);
	return msg;
}

struct nl_msg *nl_link_request(int type, int flags, int ifindex)
{
	return nl_request(type, flags, &(struct ifinfomsg){.ifi_index = ifindex}, sizeof(struct ifinfomsg));
}

struct nl_msg *nl_change(int ifindex)
{
	return nl_link_request(RTM_SETLINK, 0, ifindex);
}

void nl_put(struct nl_msg *msg, int attr, const void *data, size_t len)
{
	int rc = nla_put(msg, attr, (int)len, data);

	assert(rc == 0);
}

void nl_put_text(struct nl_msg *msg, int attr, const char *text, size_t size)
{
	assert(strlen(text) < size);
	nl_put(msg, attr, text, strlen(text) + 1);
}

void nl_put_u32(struct nl_msg *msg, int attr, uint32_t value)
{
	nl_put(msg, attr, &value, sizeof(value));
}

struct nlattr *nl_nest(struct nl_msg *msg, int attr)
{
	struct nlattr *nest = nla_nest_start(msg, attr);

	assert(nest);
	return nest;
}

const struct nlattr *nl_find_in(const struct nlattr *nest, int attr)
{
	return nest ? nla_find(nla_data(nest), nla_len(nest), attr) : NULL;
}

uint32_t nl_u32_or_0(const struct nlattr *attr)
{
	return attr && nla_len(attr) >= (int)sizeof(uint32_t) ? nla_get_u32(attr) : 0;
}

uint8_t nl_u8_or_0(const struct nlattr *attr)
{
	return attr && nla_len(attr) >= 1 ? nla_get_u8(attr) : 0;
}
