/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/kernel/kernel_query.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <netlink/msg.h>
#include <string.h>

#include "common/netdev/netlink/netlink.h"
#include "common/netdev/netlink/nl_internal.h"

#define DATAGRAM_MAX        65536
#define ELEMENTS_MAX_BYTES  (6u << 20) /* a full set of flows fits */
#define SOCKETS_MAX_BYTES   (1u << 20)
#define OWN_TABLE_MAX_BYTES (1u << 20) /* some thousand rules; the watch reads them often */

/* Takes the request. Appends the messages of the answer, and returns 0 or a negative errno. After -EMSGSIZE, which means more
 * than max bytes, the socket is of no further use. */
static int exchange(int fd, struct nl_msg *request, size_t max, struct buf *to)
{
	const struct nlmsghdr *sent = nlmsg_hdr(request);
	int rc = send(fd, sent, sent->nlmsg_len, 0) < 0 ? -errno : 1;
	bool has_changed = false;

	nlmsg_free(request);
	while (rc > 0) {
		struct sockaddr_nl from = {};
		socklen_t size = sizeof(from);
		struct nlmsghdr *m;
		int left;

		buf_reserve(to, DATAGRAM_MAX);
		m = (void *)(to->data + to->len);
		left = (int)recvfrom(
			fd, m, DATAGRAM_MAX, MSG_DONTWAIT, (struct sockaddr *)&from, &size);
		if (left < 0 || from.nl_pid != 0)
			return left < 0 ? -errno : -EBADMSG;
		to->len += NLMSG_ALIGN((size_t)left);
		for (; left > 0 && nlmsg_ok(m, left); m = nlmsg_next(m, &left)) {
			has_changed |= m->nlmsg_flags & NLM_F_DUMP_INTR;
			if ((m->nlmsg_type == NLMSG_DONE || m->nlmsg_type == NLMSG_ERROR) &&
				nlmsg_valid_hdr(m, sizeof(int)))
				rc = MIN(*(const int *)nlmsg_data(m), 0);
		}
		if (rc > 0 && to->len > max)
			return -EMSGSIZE;
	}
	return rc == 0 && has_changed ? -EINTR : rc;
}

/* --- nftables ----------------------------------------------------------------------------- */

static struct nl_msg *nft_request(int type, int flags, uint8_t family)
{
	return nl_request(NFNL_SUBSYS_NFTABLES << 8 | type, flags,
		&(struct nfgenmsg){.nfgen_family = family}, sizeof(struct nfgenmsg));
}

[[nodiscard]] static int read_objects(
	int fd, size_t n_types, struct ruleset *ret, struct err *err)
{
	static const int types[] = {
		NFT_MSG_GETTABLE, NFT_MSG_GETCHAIN, NFT_MSG_GETSET, NFT_MSG_GETRULE};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < MIN(n_types, ARRAY_SIZE(types)); i++)
		rc = exchange(fd, nft_request(types[i], NLM_F_DUMP, NFPROTO_UNSPEC),
			RULESET_MAX_BYTES, &ret->messages);
	if (rc == -EMSGSIZE)
		return err_set(err, ERR_BUSY, "the pod's rules take more than %u MiB",
			RULESET_MAX_BYTES >> 20);
	if (rc == -EINTR)
		return err_set(
			err, ERR_BUSY, "the pod has changed its rules while they were read");
	if (rc < 0 && rc != -EINVAL) /* nfnetlink does not know the subsystem */
		return err_errno(err, -rc, "reading the pod's rules");
	return ruleset_index(ret, err);
}

int query_ruleset(int fd, struct ruleset *ret, struct err *err)
{
	return read_objects(fd, SIZE_MAX, ret, err);
}

/* The socket stays open: closing it waits until the kernel has freed what the last transaction has replaced. */
int query_chains(struct ruleset *ret, struct err *err)
{
	const int fd = netlink_open(NETLINK_NETFILTER, err);

	return fd < 0 ? -1 : read_objects(fd, 2, ret, err);
}

/* Takes the request. A dump may be left unfinished, so it gets a socket of its own. */
static int dump_alone(struct nl_msg *request, size_t max, struct buf *to)
{
	struct err err;
	cleanup_close int fd = netlink_open(NETLINK_NETFILTER, &err);

	return exchange(fd, request, max, to);
}

bool query_set_names(uint16_t family, const char *table, struct strlist *to)
{
	struct nl_msg *request = nft_request(NFT_MSG_GETSET, NLM_F_DUMP, (uint8_t)family);
	cleanup_ruleset struct ruleset found = {};
	struct err err;

	nl_put_text(request, NFTA_SET_TABLE, table, NFT_NAME_MAXLEN);
	if (dump_alone(request, DATAGRAM_MAX, &found.messages) < 0 ||
		ruleset_index(&found, &err) < 0)
		return false;
	LIST_FOR_EACH (const struct ruleset_set, set, &found.sets)
		strlist_add(to, set->id.name);
	return true;
}

/* Adds the names of the table's chains that have a rule. false: they cannot be read. */
static bool list_filled_chains(const struct object_name *id, struct strlist *to)
{
	struct nl_msg *request = nft_request(NFT_MSG_GETRULE, NLM_F_DUMP, id->family);
	cleanup_buf struct buf rules = BUF_INIT;
	int left;

	nl_put_text(request, NFTA_RULE_TABLE, id->table, NFT_NAME_MAXLEN);
	if (dump_alone(request, OWN_TABLE_MAX_BYTES, &rules) < 0)
		return false;
	left = (int)rules.len;
	for (struct nlmsghdr *m = (void *)rules.data; left > 0 && nlmsg_ok(m, left);
		m = nlmsg_next(m, &left))
		if (NFNL_MSG_TYPE(m->nlmsg_type) == NFT_MSG_NEWRULE &&
			nlmsg_valid_hdr(m, sizeof(struct nfgenmsg)))
			strlist_add_once(
				to, attr_text(nlmsg_find_attr(
					    m, sizeof(struct nfgenmsg), NFTA_RULE_CHAIN)));
	return true;
}

struct own_table query_own_table(
	const struct ruleset *chains, const struct object_name *id, bool is_full)
{
	const struct ruleset_table *table = ruleset_table(chains, id);
	cleanup_strlist struct strlist filled = {};
	const bool has_rules = table && list_filled_chains(id, &filled);
	struct own_table found = {.is_flushed = !table || table->is_dormant};
	bool has_chain = false, has_filled_digest = false;

	LIST_FOR_EACH (const struct chain, chain, &chains->chains) {
		const bool is_filled = !has_rules || strlist_has(&filled, chain->id.name);

		if (chain->id.family != id->family || !str_equal(chain->id.table, id->table))
			continue;
		has_chain = true;
		if (!str_has_prefix(chain->id.name, DIGEST_CHAIN)) {
			found.is_flushed |= (is_full || chain->hook) && !is_filled;
		} else if (!has_filled_digest) { /* an update may have left an empty one */
			(void)snprintf(
				found.digest, sizeof(found.digest), "%s", chain->id.name);
			has_filled_digest = is_filled;
		}
	}
	found.is_flushed |= !has_chain || (*found.digest && !has_filled_digest);
	return found;
}

static struct nl_msg *element_request(const struct object_name *set, int flags)
{
	struct nl_msg *msg = nft_request(NFT_MSG_GETSETELEM, flags, set->family);

	nl_put_text(msg, NFTA_SET_ELEM_LIST_TABLE, set->table, NFT_NAME_MAXLEN);
	nl_put_text(msg, NFTA_SET_ELEM_LIST_SET, set->name, NFT_NAME_MAXLEN);
	return msg;
}

static const struct nlattr *elements_of(struct nlmsghdr *m)
{
	return NFNL_MSG_TYPE(m->nlmsg_type) == NFT_MSG_NEWSETELEM &&
			       nlmsg_valid_hdr(m, sizeof(struct nfgenmsg))
		       ? nlmsg_find_attr(
				 m, sizeof(struct nfgenmsg), NFTA_SET_ELEM_LIST_ELEMENTS)
		       : NULL;
}

static const struct nlattr *first_element(const struct buf *answer)
{
	struct nlmsghdr *m = (void *)answer->data;

	return m && nlmsg_ok(m, (int)answer->len) ? attr_next(elements_of(m), NULL) : NULL;
}

/* key NULL: the element "*", which matches all keys that no other one does. The kernel also finds the interval of a key. */
static int get_element(
	int fd, const struct ruleset_set *set, const uint8_t *key, struct buf *answer)
{
	struct nl_msg *msg = element_request(&set->id, 0);
	struct nlattr *list = nl_nest(msg, NFTA_SET_ELEM_LIST_ELEMENTS),
		      *element = nl_nest(msg, NFTA_LIST_ELEM);

	if (key) {
		struct nlattr *value = nl_nest(msg, NFTA_SET_ELEM_KEY);

		nl_put(msg, NFTA_DATA_VALUE, key, set->key_size);
		(void)nla_nest_end(msg, value);
	} else {
		nl_put_u32(msg, NFTA_SET_ELEM_FLAGS, htonl(NFT_SET_ELEM_CATCHALL));
	}
	(void)nla_nest_end(msg, element);
	(void)nla_nest_end(msg, list);
	answer->len = 0;
	return exchange(fd, msg, 2 * DATAGRAM_MAX, answer);
}

static bool is_empty_set(const struct ruleset_set *set)
{
	cleanup_buf struct buf answer = BUF_INIT;
	const int rc = dump_alone(element_request(&set->id, NLM_F_DUMP), 0, &answer);

	return (rc == 0 || rc == -EMSGSIZE) && !first_element(&answer);
}

size_t query_set_size(const struct ruleset_set *set)
{
	cleanup_buf struct buf answer = BUF_INIT;
	size_t n = 0;
	int left;

	if (set->n_keys > 0)
		return set->n_keys;
	(void)dump_alone(element_request(&set->id, NLM_F_DUMP), ELEMENTS_MAX_BYTES, &answer);
	left = (int)answer.len;
	for (struct nlmsghdr *m = (void *)answer.data; left > 0 && nlmsg_ok(m, left);
		m = nlmsg_next(m, &left)) {
		const struct nlattr *list = elements_of(m);

		for (const struct nlattr *e = attr_next(list, NULL); e; e = attr_next(list, e))
			n++;
	}
	return n;
}

enum truth query_set(
	void *ctx, const struct ruleset_set *set, const uint8_t *key, struct buf *ret_data)
{
	cleanup_buf struct buf answer = BUF_INIT;
	const struct nlattr *data;
	int rc;

	if (!key)
		return is_empty_set(set) ? TRUTH_NO : TRUTH_MAYBE;
	rc = get_element(*(int *)ctx, set, key, &answer);
	if (rc == -ENOENT && get_element(*(int *)ctx, set, NULL, &answer) < 0)
		return TRUTH_NO;
	if (rc < 0 && rc != -ENOENT)
		return TRUTH_MAYBE;
	data = attr_in(first_element(&answer), NFTA_SET_ELEM_DATA);
	if (data)
		buf_put(ret_data, data, data->nla_len);
	return TRUTH_YES;
}

/* --- sockets ------------------------------------------------------------------------------ */

/* port 0: any. */
static int list_sockets(
	enum transport protocol, int state, uint16_t port, uint8_t family, struct buf *to)
{
	const struct inet_diag_req_v2 request = {.sdiag_family = family,
		.sdiag_protocol = protocol == TRANSPORT_UDP   ? IPPROTO_UDP
				  : protocol == TRANSPORT_TCP ? IPPROTO_TCP
							      : IPPROTO_SCTP,
		.idiag_states = 1u << state,
		.id.idiag_sport = htons(port)};
	struct err err;
	cleanup_close int fd = netlink_open(NETLINK_SOCK_DIAG, &err);

	return exchange(fd,
		nl_request(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &request, sizeof(request)),
		SOCKETS_MAX_BYTES, to);
}

/* A socket of IPv6 also serves IPv4, unless it has IPV6_V6ONLY. */
static struct ip_prefix bound_address(struct nlmsghdr *m, bool for_v6)
{
	const struct inet_diag_msg *socket = nlmsg_data(m);
	const struct ip_prefix mapped = ip_prefix_from("::ffff:0:0/96"),
			       any = ip_prefix_from("::");
	const bool is_v6 = socket->idiag_family == AF_INET6;
	struct ip_prefix address = {.bits = is_v6 ? 128 : 32, .length = is_v6 ? 128 : 32},
			 v4 = ip_prefix_from("0.0.0.0");

	memcpy(address.bytes, socket->id.idiag_src, address.bits / 8);
	if (for_v6 || !is_v6 ||
		nl_u8_or_0(nlmsg_find_attr(m, sizeof(*socket), INET_DIAG_SKV6ONLY)) ||
		!(ip_prefix_has(&mapped, &address) || ip_address_equal(&any, &address)))
		return address;
	memcpy(v4.bytes, address.bytes + 12, 4);
	return v4;
}

void query_listener(const struct connection *c, const struct ip_prefix *address, int ifindex,
	struct netns_findings *to)
{
	const struct ip_prefix wildcard = {.bits = address->bits};
	cleanup_buf struct buf sockets = BUF_INIT;
	const int state = c->protocol.v == TRANSPORT_UDP ? TCP_CLOSE : TCP_LISTEN;
	int left;

	if (list_sockets(c->protocol.v, state, (uint16_t)c->port.v, AF_INET, &sockets) < 0 ||
		list_sockets(c->protocol.v, state, (uint16_t)c->port.v, AF_INET6, &sockets) < 0)
		return;
	to->listener.set = true;
	left = (int)sockets.len;
	for (struct nlmsghdr *m = (void *)sockets.data; left > 0 && nlmsg_ok(m, left);
		m = nlmsg_next(m, &left)) {
		const struct inet_diag_msg *socket = nlmsg_data(m);
		enum listener kind = LISTENER_ELSEWHERE;
		struct ip_prefix bound;

		if (m->nlmsg_type != SOCK_DIAG_BY_FAMILY ||
			!nlmsg_valid_hdr(m, sizeof(*socket)) ||
			ntohs(socket->id.idiag_sport) != c->port.v)
			continue;
		bound = bound_address(m, ip_prefix_is_v6(address));
		if (ip_address_equal(&bound, address) || ip_address_equal(&bound, &wildcard))
			kind = ip_address_equal(&bound, address) ? LISTENER_BOUND
								 : LISTENER_WILDCARD;
		else if (!to->listener_address)
			to->listener_address = xstrdup(ip_address_text(&bound).s);
		if (ifindex && socket->id.idiag_if && socket->id.idiag_if != (uint32_t)ifindex)
			kind = LISTENER_ELSEWHERE;
		to->listener.v = MAX(to->listener.v, kind);
	}
}
