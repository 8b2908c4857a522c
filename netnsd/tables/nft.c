/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kernel handles a request before send(2) returns, so every answer is in the socket by then.
 *
 * A transaction that deletes something, or fails, makes the kernel wait for an RCU grace period. So a
 * table is deleted only if it exists, and that is asked first.
 *
 * All expressions use one register, which holds up to 16 bytes. The key of a flow continues in the next ones.
 */
#include <netinet/in.h> /* before the headers of the kernel */

#include "netnsd/tables/nft.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <libnftnl/chain.h>
#include <libnftnl/common.h>
#include <libnftnl/expr.h>
#include <libnftnl/object.h>
#include <libnftnl/rule.h>
#include <libnftnl/set.h>
#include <libnftnl/table.h>
#include <linux/if_ether.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <net/if.h>
#include <string.h>
#include <sys/socket.h>

#include "common/base/siphash.h"
#include "common/netdev/netlink/netlink.h"

#define MESSAGE_MAX      32768
#define KEYS_PER_MESSAGE 512 /* one takes up to 40 bytes */
#define KEY_MAX          16
#define COMPARED_MAX     32   /* spans without a set; a rule has room for two such lists */
#define ANSWER_MAX       1024 /* a table or counter; a longer one is not netclaim's */

#define KEY_TYPE_BITS 6     /* for each part of a key, in the type that nft(8) reads */
#define FLOW_GC_MS    10000 /* between two removals of expired keys */
#define IPV4_CHECKSUM 10    /* offset in the header */

/* --- messages ----------------------------------------------------------------------------- */

/* The message that is being built. It is all zero between two, because libmnl before 1.0.5 leaves the padding of attributes as it
 * is, and the digest covers that. A child pays for each page that it touches, so only what was used is cleared. */
alignas(struct nlmsghdr) static char draft[MESSAGE_MAX];

static struct nlmsghdr *message_begin(struct nft *nft, uint16_t type, uint16_t flags)
{
	return nftnl_nlmsg_build_hdr(draft, type, nft->family, flags, ++nft->n_messages);
}

static void message_end(struct nft *nft, const struct nlmsghdr *message)
{
	const uint16_t type = message->nlmsg_type;
	const uint64_t key[] = {nft->digest, type};

	if (NFNL_SUBSYS_ID(type) == NFNL_SUBSYS_NFTABLES &&
		(NFNL_MSG_TYPE(type) == NFT_MSG_NEWCHAIN ||
			NFNL_MSG_TYPE(type) == NFT_MSG_NEWSET ||
			NFNL_MSG_TYPE(type) == NFT_MSG_NEWSETELEM ||
			NFNL_MSG_TYPE(type) == NFT_MSG_NEWRULE))
		nft->digest = siphash24((const uint8_t *)key, message + 1,
			message->nlmsg_len - sizeof(*message));
	nft->last = nft->batch.len;
	buf_put(&nft->batch, message, message->nlmsg_len);
	memset(draft, 0, message->nlmsg_len);
}

[[nodiscard]] static int refuse(int sys, struct err *err)
{
	(void)err_errno(err, sys, "nftables");
	err->kind = ERR_INTERNAL;
	return -1;
}

/* Sends the batch and empties it. Returns the kernel's error as a negative errno, or else the first answer. */
static int exchange(struct nft *nft, struct nlmsghdr *answer)
{
	const int size = (int)nft->batch.len, on = 1;
	struct sockaddr_nl from = {};
	socklen_t from_size = sizeof(from);
	ssize_t n;

	(void)setsockopt(nft->fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size));
	(void)setsockopt(nft->fd, SOL_NETLINK, NETLINK_CAP_ACK, &on, sizeof(on));
	n = send(nft->fd, nft->batch.data, nft->batch.len, 0);
	nft->batch.len = 0;
	if (n >= 0)
		n = recvfrom(nft->fd, answer, ANSWER_MAX, MSG_DONTWAIT,
			(struct sockaddr *)&from, &from_size);
	if (n < 0)
		return -errno;
	if (from.nl_pid != 0 || (size_t)n < NLMSG_LENGTH(sizeof(int)) || answer->nlmsg_len > n)
		return -EBADMSG;
	return answer->nlmsg_type == NLMSG_ERROR ? *(const int *)NLMSG_DATA(answer) : 0;
}

union answer {
	struct nlmsghdr head;
	char bytes[ANSWER_MAX];
};

/* --- tables and counters ------------------------------------------------------------------ */

static void put_table(struct nft *nft, uint16_t type, uint16_t flags)
{
	struct nftnl_table *table = allocated(nftnl_table_alloc());
	struct nlmsghdr *message = message_begin(nft, type, flags);

	(void)nftnl_table_set_str(table, NFTNL_TABLE_NAME, nft->table);
	if (nft->is_update) /* the pod may have made it dormant */
		nftnl_table_set_u32(table, NFTNL_TABLE_FLAGS, 0);
	nftnl_table_nlmsg_build_payload(message, table);
	message_end(nft, message);
	nftnl_table_free(table);
}

static void put_counter(struct nft *nft, uint16_t type, uint16_t flags, enum drop_cause cause)
{
	struct nftnl_obj *counter = allocated(nftnl_obj_alloc());
	struct nlmsghdr *message = message_begin(nft, type, flags);

	nftnl_obj_set_str(counter, NFTNL_OBJ_TABLE, nft->table);
	nftnl_obj_set_str(counter, NFTNL_OBJ_NAME, drop_cause_names[cause]);
	nftnl_obj_set_u32(counter, NFTNL_OBJ_TYPE, NFT_OBJECT_COUNTER);
	nftnl_obj_set_u64(counter, NFTNL_OBJ_CTR_PKTS, (uint64_t)nft->drops.v[cause].v);
	nftnl_obj_nlmsg_build_payload(message, counter);
	message_end(nft, message);
	nftnl_obj_free(counter);
}

static void read_counter(struct nft *nft, enum drop_cause cause)
{
	struct nftnl_obj *counter = allocated(nftnl_obj_alloc());
	union answer answer;

	put_counter(nft, NFT_MSG_GETOBJ, 0, cause);
	if (exchange(nft, &answer.head) == 0 &&
		nftnl_obj_nlmsg_parse(&answer.head, counter) == 0)
		nft->drops.v[cause] = (struct rec_int){
			(int64_t)(nftnl_obj_get_u64(counter, NFTNL_OBJ_CTR_PKTS) & INT64_MAX),
			true};
	nftnl_obj_free(counter);
}

[[nodiscard]] static int lacks_nftables(int sys, struct err *err)
{
	return err_set(err, ERR_INVALID,
		"the node's kernel has no nftables (%s): run 'modprobe nf_tables'",
		strerror(sys));
}

int nft_open(
	struct nft *ret, uint16_t family, const char *table, bool is_for_link, struct err *err)
{
	union answer answer;
	int rc;

	*ret = (struct nft){.fd = netlink_open(NETLINK_NETFILTER, err),
		.family = family,
		.is_for_link = is_for_link};
	if (ret->fd < 0)
		return err->sys == EPROTONOSUPPORT ? lacks_nftables(err->sys, err) : -1;
	(void)snprintf(ret->table, sizeof(ret->table), "%s", table);
	put_table(ret, NFT_MSG_GETTABLE, 0);
	rc = exchange(ret, &answer.head);
	if (rc < 0 && rc != -ENOENT) /* EINVAL: nfnetlink does not know the subsystem */
		return rc == -EINVAL ? lacks_nftables(-rc, err) : refuse(-rc, err);
	ret->exists = rc == 0;
	for (int cause = 0; ret->exists && is_for_link && cause < DROP_MAX; cause++)
		read_counter(ret, (enum drop_cause)cause);
	return 0;
}

struct own_table nft_read_present(const struct nft *nft)
{
	cleanup_ruleset struct ruleset chains = {};
	struct err unread;

	if (query_chains(&chains, &unread) < 0)
		return (struct own_table){};
	return query_own_table(&chains,
		&(struct object_name){(uint8_t)nft->family, nft->table, nft->table},
		nft->is_for_link);
}

static void delete_rules(struct nft *nft)
{
	struct nftnl_rule *all = allocated(nftnl_rule_alloc());
	struct nlmsghdr *message = message_begin(nft, NFT_MSG_DELRULE, 0);

	(void)nftnl_rule_set_str(all, NFTNL_RULE_TABLE, nft->table);
	nftnl_rule_nlmsg_build_payload(message, all);
	message_end(nft, message);
	nftnl_rule_free(all);
}

static void begin_batch(struct nft *nft)
{
	message_end(nft, nftnl_batch_begin(draft, ++nft->n_messages));
}

void nft_begin(struct nft *nft, bool keeps_sets)
{
	nft->is_update = keeps_sets && nft->exists &&
			 query_set_names(nft->family, nft->table, &nft->old_sets);
	nft->digest = nft->n_sets = 0;
	nft->batch.len = 0;
	begin_batch(nft);
	if (nft->is_update)
		delete_rules(nft);
	else if (nft->exists)
		put_table(nft, NFT_MSG_DELTABLE, 0);
	put_table(nft, NFT_MSG_NEWTABLE, NLM_F_CREATE | (nft->is_update ? 0 : NLM_F_EXCL));
}

static void delete_old_sets(struct nft *nft)
{
	for (size_t i = 0; i < nft->old_sets.n; i++) {
		struct nftnl_set *set = allocated(nftnl_set_alloc());
		struct nlmsghdr *message = message_begin(nft, NFT_MSG_DELSET, 0);

		(void)nftnl_set_set_str(set, NFTNL_SET_TABLE, nft->table);
		(void)nftnl_set_set_str(set, NFTNL_SET_NAME, nft->old_sets.v[i]);
		nftnl_set_nlmsg_build_payload(message, set);
		message_end(nft, message);
		nftnl_set_free(set);
	}
	strlist_fini(&nft->old_sets);
}

static struct {
	nft_review_fn *review;
	void *ctx;
} diversion;

void nft_divert_commits(nft_review_fn *review, void *ctx)
{
	diversion.review = review;
	diversion.ctx = ctx;
}

/* Errors precede the acknowledgement of the last request. */
static int send_batch(struct nft *nft)
{
	struct nlmsghdr *last = (void *)(nft->batch.data + nft->last);
	union answer answer;

	last->nlmsg_flags |= NLM_F_ACK;
	message_end(nft, nftnl_batch_end(draft, ++nft->n_messages));
	return exchange(nft, &answer.head);
}

int nft_remove(struct nft *nft, struct err *err)
{
	int rc;

	begin_batch(nft);
	put_table(nft, NFT_MSG_DELTABLE, 0);
	rc = send_batch(nft);
	return rc < 0 && rc != -ENOENT ? refuse(-rc, err) : 0;
}

static void delete_chain(struct nft *nft, const char *name);

/* The chain of the digest has a rule, so that it shows when a program flushes the table. */
int nft_commit(struct nft *nft, const char *needs, struct err *err)
{
	struct own_table present = {};
	char digest[sizeof(present.digest)];
	int rc;

	delete_old_sets(nft);
	if (diversion.review)
		return diversion.review(diversion.ctx, &nft->batch, err);
	(void)snprintf(digest, sizeof(digest), DIGEST_CHAIN "%016" PRIx64, nft->digest);
	if (nft->exists)
		present = nft_read_present(nft);
	if (str_equal(present.digest, digest) && !present.is_flushed && !nft->must_write)
		return 0;
	if (nft->is_update && *present.digest && !str_equal(present.digest, digest))
		delete_chain(nft, present.digest);
	nft_add_chain(nft, digest);
	nft_rule(nft, digest);
	nft_verdict(nft, NFT_RETURN, NULL);
	rc = send_batch(nft);
	if (rc == -ENOENT || rc == -EOPNOTSUPP)
		return err_set(err, ERR_INVALID,
			"the node's kernel lacks a part of nftables (%s): it needs %s",
			strerror(-rc), needs);
	return rc < 0 ? refuse(-rc, err) : 0;
}

void nft_add_counter(struct nft *nft, enum drop_cause cause)
{
	put_counter(nft, NFT_MSG_NEWOBJ, NLM_F_CREATE, cause);
}

/* --- chains ------------------------------------------------------------------------------- */

/* Takes the chain. */
static void put_chain_message(struct nft *nft, struct nftnl_chain *chain, const char *name,
	uint16_t type, uint16_t flags)
{
	struct nlmsghdr *message = message_begin(nft, type, flags);

	(void)nftnl_chain_set_str(chain, NFTNL_CHAIN_TABLE, nft->table);
	(void)nftnl_chain_set_str(chain, NFTNL_CHAIN_NAME, name);
	nftnl_chain_nlmsg_build_payload(message, chain);
	message_end(nft, message);
	nftnl_chain_free(chain);
}

static void put_chain(struct nft *nft, struct nftnl_chain *chain, const char *name)
{
	put_chain_message(nft, chain, name, NFT_MSG_NEWCHAIN, NLM_F_CREATE);
}

static void delete_chain(struct nft *nft, const char *name)
{
	put_chain_message(nft, allocated(nftnl_chain_alloc()), name, NFT_MSG_DELCHAIN, 0);
}

void nft_add_chain(struct nft *nft, const char *name)
{
	put_chain(nft, allocated(nftnl_chain_alloc()), name);
}

static struct nftnl_chain *base_chain_new(const char *type, unsigned hook, int priority)
{
	struct nftnl_chain *chain = allocated(nftnl_chain_alloc());

	(void)nftnl_chain_set_str(chain, NFTNL_CHAIN_TYPE, type);
	nftnl_chain_set_u32(chain, NFTNL_CHAIN_HOOKNUM, hook);
	nftnl_chain_set_s32(chain, NFTNL_CHAIN_PRIO, priority);
	nftnl_chain_set_u32(chain, NFTNL_CHAIN_POLICY, NF_ACCEPT);
	return chain;
}

void nft_add_route_hook(struct nft *nft, const char *name, int priority)
{
	put_chain(nft, base_chain_new("route", NF_INET_LOCAL_OUT, priority), name);
}

void nft_add_hook(struct nft *nft, const char *name, unsigned hook, int priority,
	const struct strlist *links)
{
	struct nftnl_chain *chain = base_chain_new("filter", hook, priority);
	cleanup_free const char **names = links ? xcalloc(links->n + 1, sizeof(*names)) : NULL;

	for (size_t i = 0; links && i < links->n; i++)
		names[i] = links->v[i];
	if (names)
		(void)nftnl_chain_set_array(chain, NFTNL_CHAIN_DEVICES, names);
	put_chain(nft, chain, name);
}

/* --- sets --------------------------------------------------------------------------------- */

static struct nftnl_set *set_new(const struct nft *nft, const struct nft_set *of)
{
	struct nftnl_set *set = allocated(nftnl_set_alloc());

	(void)nftnl_set_set_str(set, NFTNL_SET_TABLE, nft->table);
	(void)nftnl_set_set_str(set, NFTNL_SET_NAME, of->name);
	return set;
}

/* Of intervals, each second key is the first one after an interval. */
static void put_keys(struct nft *nft, const struct nft_set *of, const char *keys, size_t n,
	size_t key_size, uint32_t flags)
{
	struct nlmsghdr *message = message_begin(nft, NFT_MSG_NEWSETELEM, NLM_F_CREATE);
	struct nftnl_set *set = set_new(nft, of);

	for (size_t i = 0; i < n; i++) {
		struct nftnl_set_elem *element = allocated(nftnl_set_elem_alloc());

		(void)nftnl_set_elem_set(
			element, NFTNL_SET_ELEM_KEY, keys + i * key_size, (uint32_t)key_size);
		if (flags & NFT_SET_INTERVAL && i % 2)
			nftnl_set_elem_set_u32(
				element, NFTNL_SET_ELEM_FLAGS, NFT_SET_ELEM_INTERVAL_END);
		nftnl_set_elem_add(set, element);
	}
	nftnl_set_elems_nlmsg_build_payload(message, set);
	message_end(nft, message);
	nftnl_set_free(set);
}

/* Gives *ret a number as its name, unless it has one. Pass the result to set_end(). */
static struct nftnl_set *set_begin(
	struct nft *nft, uint32_t type, size_t key_size, uint32_t flags, struct nft_set *ret)
{
	struct nftnl_set *set;

	nft->n_sets++;
	if (!*ret->name)
		(void)snprintf(ret->name, sizeof(ret->name), "set%u", nft->n_sets);
	set = set_new(nft, ret);
	nftnl_set_set_u32(set, NFTNL_SET_ID, nft->n_sets);
	nftnl_set_set_u32(set, NFTNL_SET_FLAGS, flags);
	nftnl_set_set_u32(set, NFTNL_SET_KEY_TYPE, type);
	nftnl_set_set_u32(set, NFTNL_SET_KEY_LEN, (uint32_t)key_size);
	return set;
}

static void set_end(struct nft *nft, struct nftnl_set *set)
{
	struct nlmsghdr *message = message_begin(nft, NFT_MSG_NEWSET, NLM_F_CREATE);

	nftnl_set_nlmsg_build_payload(message, set);
	message_end(nft, message);
	nftnl_set_free(set);
}

static size_t address_size(bool is_v6)
{
	return is_v6 ? 16 : 4;
}

/* The limit is the kernel's default: nft_dynset_init(). With a size of its own, the set would get its
 * whole hash table at once. */
struct nft_set nft_add_flow_set(
	struct nft *nft, const char *name, bool is_v6, enum nft_flow key, unsigned timeout_s)
{
	const uint32_t address = is_v6 ? NFT_KEY_IPV6 : NFT_KEY_IPV4;
	size_t size = address_size(is_v6);
	struct nft_set added = {};
	uint32_t type = address;
	struct nftnl_set *set;

	for (enum nft_flow part = FLOW_ONE_PORT; part <= key; part++) {
		type = type << KEY_TYPE_BITS | (part == FLOW_WHOLE ? address : NFT_KEY_PORT);
		size += part == FLOW_WHOLE ? address_size(is_v6) : NFT_REG32_SIZE;
	}
	(void)snprintf(added.name, sizeof(added.name), "%s", name ? name : "");
	strlist_remove(&nft->old_sets, added.name);
	set = set_begin(nft, type, size, NFT_SET_TIMEOUT | NFT_SET_EVAL, &added);
	nftnl_set_set_u64(set, NFTNL_SET_TIMEOUT, timeout_s * UINT64_C(1000));
	nftnl_set_set_u32(set, NFTNL_SET_GC_INTERVAL, FLOW_GC_MS);
	set_end(nft, set);
	return added;
}

static struct nft_set put_set(struct nft *nft, enum nft_key type, size_t key_size,
	const struct buf *keys, uint32_t flags)
{
	const size_t n = keys->len / key_size;
	struct nft_set added = {};
	struct nftnl_set *set = set_begin(nft, type, key_size, flags, &added);

	if (!flags) /* with a size the kernel chooses a table that need not grow */
		nftnl_set_set_u32(set, NFTNL_SET_DESC_SIZE, (uint32_t)n + 1);
	set_end(nft, set);
	for (size_t at = 0; at < n; at += KEYS_PER_MESSAGE)
		put_keys(nft, &added, keys->data + at * key_size, MIN(n - at, KEYS_PER_MESSAGE),
			key_size, flags);
	return added;
}

struct nft_set nft_add_set(
	struct nft *nft, enum nft_key type, size_t key_size, const struct buf *keys)
{
	return put_set(nft, type, key_size, keys, 0);
}

/* --- rules -------------------------------------------------------------------------------- */

void nft_rule(struct nft *nft, const char *chain)
{
	nft->rule = allocated(nftnl_rule_alloc());
	(void)nftnl_rule_set_str(nft->rule, NFTNL_RULE_TABLE, nft->table);
	(void)nftnl_rule_set_str(nft->rule, NFTNL_RULE_CHAIN, chain);
}

/* The rule owns the result. */
static struct nftnl_expr *add_expression(struct nft *nft, const char *type)
{
	struct nftnl_expr *e = allocated(nftnl_expr_alloc(type));

	nftnl_rule_add_expr(nft->rule, e);
	return e;
}

void nft_load_meta(struct nft *nft, enum nft_meta_keys key)
{
	struct nftnl_expr *e = add_expression(nft, "meta");

	nftnl_expr_set_u32(e, NFTNL_EXPR_META_KEY, key);
	nftnl_expr_set_u32(e, NFTNL_EXPR_META_DREG, NFT_REG_1);
}

static struct nftnl_expr *add_payload(
	struct nft *nft, enum nft_payload_bases base, size_t offset, size_t size)
{
	struct nftnl_expr *e = add_expression(nft, "payload");

	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_BASE, base);
	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_OFFSET, (uint32_t)offset);
	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_LEN, (uint32_t)size);
	return e;
}

void nft_load_payload(struct nft *nft, enum nft_payload_bases base, size_t offset, size_t size)
{
	nftnl_expr_set_u32(
		add_payload(nft, base, offset, size), NFTNL_EXPR_PAYLOAD_DREG, NFT_REG_1);
}

static size_t address_offset(bool is_v6, enum nft_end end)
{
	return (is_v6 ? 8 : 12) + (end == NFT_DESTINATION ? address_size(is_v6) : 0);
}

void nft_load_address(struct nft *nft, bool is_v6, enum nft_end end)
{
	nft_load_payload(nft, NFT_PAYLOAD_NETWORK_HEADER, address_offset(is_v6, end),
		address_size(is_v6));
}

/* A register has two numbers. This uses the one that the kernel lists, so that the rule can be compared. */
static void load_into_word(struct nftnl_expr *payload, size_t word)
{
	const size_t words = NFT_REG_SIZE / NFT_REG32_SIZE;

	nftnl_expr_set_u32(payload, NFTNL_EXPR_PAYLOAD_DREG,
		(uint32_t)(word % words ? NFT_REG32_00 + word : NFT_REG_1 + word / words));
}

void nft_load_flow(struct nft *nft, bool is_v6, enum nft_end end, enum nft_flow key)
{
	const enum nft_end other = end == NFT_SOURCE ? NFT_DESTINATION : NFT_SOURCE;
	const size_t size = address_size(is_v6), word = size / NFT_REG32_SIZE;

	nft_load_address(nft, is_v6, end);
	load_into_word(
		add_payload(nft, NFT_PAYLOAD_TRANSPORT_HEADER, end == NFT_SOURCE ? 0 : 2, 2),
		word);
	if (key >= FLOW_BOTH_PORTS)
		load_into_word(add_payload(nft, NFT_PAYLOAD_TRANSPORT_HEADER,
				       other == NFT_SOURCE ? 0 : 2, 2),
			word + 1);
	if (key == FLOW_WHOLE)
		load_into_word(add_payload(nft, NFT_PAYLOAD_NETWORK_HEADER,
				       address_offset(is_v6, other), size),
			word + 2);
}

void nft_load_state(struct nft *nft)
{
	struct nftnl_expr *e = add_expression(nft, "ct");

	nftnl_expr_set_u32(e, NFTNL_EXPR_CT_KEY, NFT_CT_STATE);
	nftnl_expr_set_u32(e, NFTNL_EXPR_CT_DREG, NFT_REG_1);
}

void nft_mask(struct nft *nft, const void *mask, size_t size)
{
	static const uint8_t zeros[KEY_MAX];
	struct nftnl_expr *e = add_expression(nft, "bitwise");

	nftnl_expr_set_u32(e, NFTNL_EXPR_BITWISE_SREG, NFT_REG_1);
	nftnl_expr_set_u32(e, NFTNL_EXPR_BITWISE_DREG, NFT_REG_1);
	nftnl_expr_set_u32(e, NFTNL_EXPR_BITWISE_LEN, (uint32_t)size);
	(void)nftnl_expr_set(e, NFTNL_EXPR_BITWISE_MASK, mask, (uint32_t)size);
	(void)nftnl_expr_set(e, NFTNL_EXPR_BITWISE_XOR, zeros, (uint32_t)size);
}

void nft_compare(struct nft *nft, enum nft_cmp_ops op, const void *value, size_t size)
{
	struct nftnl_expr *e = add_expression(nft, "cmp");

	nftnl_expr_set_u32(e, NFTNL_EXPR_CMP_SREG, NFT_REG_1);
	nftnl_expr_set_u32(e, NFTNL_EXPR_CMP_OP, op);
	(void)nftnl_expr_set(e, NFTNL_EXPR_CMP_DATA, value, (uint32_t)size);
}

void nft_compare_number(struct nft *nft, enum nft_cmp_ops op, unsigned value, size_t size)
{
	const uint8_t bytes[] = {(uint8_t)(value >> 8), (uint8_t)value};

	nft_compare(nft, op, bytes + sizeof(bytes) - size, size);
}

static struct nftnl_expr *add_lookup(struct nft *nft, const struct nft_set *set)
{
	struct nftnl_expr *e = add_expression(nft, "lookup");

	nftnl_expr_set_u32(e, NFTNL_EXPR_LOOKUP_SREG, NFT_REG_1);
	(void)nftnl_expr_set_str(e, NFTNL_EXPR_LOOKUP_SET, set->name);
	return e;
}

void nft_in_set(struct nft *nft, const struct nft_set *set)
{
	(void)add_lookup(nft, set);
}

void nft_not_in_set(struct nft *nft, const struct nft_set *set)
{
	nftnl_expr_set_u32(add_lookup(nft, set), NFTNL_EXPR_LOOKUP_FLAGS, NFT_LOOKUP_F_INV);
}

static void put_key(struct buf *keys, struct ip number, size_t size)
{
	const uint64_t halves[] = {htobe64(number.high), htobe64(number.low)};

	buf_put(keys, (const char *)halves + sizeof(halves) - size, size);
}

/* The kernel evaluates a comparison and a mask of four bytes without a call, and a range with three: nft_do_chain(). A mask
 * changes the register, so only the rule's last comparison, which is of the kind NFT_RANGE_EQ, may have one. */
static void compare_span(
	struct nft *nft, enum nft_range_ops op, struct ip_span span, size_t size)
{
	const struct ip_prefix subnet = ip_span_first_subnet(span);
	cleanup_buf struct buf ends = BUF_INIT;
	uint8_t mask[KEY_MAX];
	struct nftnl_expr *e;

	put_key(&ends, span.first, size);
	put_key(&ends, span.last, size);
	if (ip_compare(span.first, span.last) == 0) {
		nft_compare(
			nft, op == NFT_RANGE_EQ ? NFT_CMP_EQ : NFT_CMP_NEQ, ends.data, size);
		return;
	}
	if (op == NFT_RANGE_EQ && ip_compare(ip_span_of(&subnet).last, span.last) == 0) {
		for (size_t i = 0; i < size; i++)
			mask[i] = (uint8_t)~(ends.data[i] ^ ends.data[size + i]);
		nft_mask(nft, mask, size);
		nft_compare(nft, NFT_CMP_EQ, ends.data, size);
		return;
	}
	e = add_expression(nft, "range");
	nftnl_expr_set_u32(e, NFTNL_EXPR_RANGE_SREG, NFT_REG_1);
	nftnl_expr_set_u32(e, NFTNL_EXPR_RANGE_OP, op);
	(void)nftnl_expr_set(e, NFTNL_EXPR_RANGE_FROM_DATA, ends.data, (uint32_t)size);
	(void)nftnl_expr_set(e, NFTNL_EXPR_RANGE_TO_DATA, ends.data + size, (uint32_t)size);
}

static struct nft_set put_intervals(struct nft *nft, const struct nft_spans *spans, size_t size)
{
	static const uint8_t zeros[KEY_MAX];
	cleanup_buf struct buf keys = BUF_INIT;

	LIST_FOR_EACH (const struct ip_span, span, &spans->keys) {
		put_key(&keys, span->first, size);
		put_key(&keys, ip_after(span->last, 1), size);
	}
	/* an interval up to the highest key has no end */
	assert(keys.data);
	if (memcmp(keys.data + keys.len - size, zeros, size) == 0)
		keys.len -= size;
	return put_set(nft, spans->type, size, &keys, NFT_SET_INTERVAL);
}

/* The kernel finds a set by walking all sets of the table, so thousands of them take seconds. A short
 * list therefore gets no set: the value must be between its ends, and in none of its gaps. */
void nft_in_spans(struct nft *nft, struct nft_spans *spans)
{
	const size_t size = spans->type == NFT_KEY_PORT   ? 2
			    : spans->type == NFT_KEY_IPV4 ? 4
							  : KEY_MAX;
	const struct ip_span *v = spans->keys.v;
	const size_t n = spans->keys.n;

	if (n > COMPARED_MAX) {
		if (!*spans->set.name)
			spans->set = put_intervals(nft, spans, size);
		nft_in_set(nft, &spans->set);
		return;
	}
	for (size_t i = 1; i < n; i++)
		compare_span(nft, NFT_RANGE_NEQ,
			(struct ip_span){ip_after(v[i - 1].last, 1), ip_before(v[i].first)},
			size);
	compare_span(nft, NFT_RANGE_EQ, (struct ip_span){v[0].first, v[n - 1].last}, size);
}

void nft_over_rate(struct nft *nft, enum nft_limit_type unit, uint64_t per_s, uint32_t burst)
{
	struct nftnl_expr *e = add_expression(nft, "limit");

	nftnl_expr_set_u32(e, NFTNL_EXPR_LIMIT_TYPE, unit);
	nftnl_expr_set_u64(e, NFTNL_EXPR_LIMIT_RATE, per_s);
	nftnl_expr_set_u64(e, NFTNL_EXPR_LIMIT_UNIT, 1);
	nftnl_expr_set_u32(e, NFTNL_EXPR_LIMIT_BURST, burst);
	nftnl_expr_set_u32(e, NFTNL_EXPR_LIMIT_FLAGS, NFT_LIMIT_F_INV);
}

void nft_match_family(struct nft *nft, bool is_v6)
{
	if (nft->family == NFPROTO_NETDEV) {
		nft_load_meta(nft, NFT_META_PROTOCOL);
		nft_compare_number(nft, NFT_CMP_EQ, is_v6 ? ETH_P_IPV6 : ETH_P_IP, 2);
	} else {
		nft_load_meta(nft, NFT_META_NFPROTO);
		nft_compare_number(nft, NFT_CMP_EQ, is_v6 ? NFPROTO_IPV6 : NFPROTO_IPV4, 1);
	}
}

void nft_match_protocol(struct nft *nft, unsigned protocol)
{
	nft_load_meta(nft, NFT_META_L4PROTO);
	nft_compare_number(nft, NFT_CMP_EQ, protocol, 1);
}

void nft_match_meta(
	struct nft *nft, enum nft_meta_keys key, enum nft_cmp_ops op, uint32_t value)
{
	nft_load_meta(nft, key);
	nft_compare(nft, op, &value, sizeof(value));
}

void nft_match_link(
	struct nft *nft, enum nft_meta_keys key, enum nft_cmp_ops op, const char *link)
{
	char name[IFNAMSIZ] = {};

	(void)snprintf(name, sizeof(name), "%s", link);
	nft_load_meta(nft, key);
	nft_compare(nft, op, name, sizeof(name));
}

void nft_match_wildcard_socket(struct nft *nft)
{
	struct nftnl_expr *e = add_expression(nft, "socket");

	nftnl_expr_set_u32(e, NFTNL_EXPR_SOCKET_KEY, NFT_SOCKET_WILDCARD);
	nftnl_expr_set_u32(e, NFTNL_EXPR_SOCKET_DREG, NFT_REG_1);
	nft_compare_number(nft, NFT_CMP_EQ, 1, 1);
}

static struct nftnl_expr *change_set(
	struct nft *nft, enum nft_dynset_ops op, const struct nft_set *set)
{
	struct nftnl_expr *e = add_expression(nft, "dynset");

	nftnl_expr_set_u32(e, NFTNL_EXPR_DYNSET_SREG_KEY, NFT_REG_1);
	nftnl_expr_set_u32(e, NFTNL_EXPR_DYNSET_OP, op);
	(void)nftnl_expr_set_str(e, NFTNL_EXPR_DYNSET_SET_NAME, set->name);
	return e;
}

void nft_remember(struct nft *nft, const struct nft_set *set)
{
	(void)change_set(nft, NFT_DYNSET_OP_UPDATE, set);
}

void nft_remember_for(struct nft *nft, const struct nft_set *set, unsigned timeout_s)
{
	nftnl_expr_set_u64(change_set(nft, NFT_DYNSET_OP_UPDATE, set),
		NFTNL_EXPR_DYNSET_TIMEOUT, timeout_s * UINT64_C(1000));
}

void nft_forget(struct nft *nft, const struct nft_set *set)
{
	(void)change_set(nft, NFT_DYNSET_OP_DELETE, set);
}

void nft_set_source(struct nft *nft, const struct ip_prefix *address)
{
	const bool is_v6 = ip_prefix_is_v6(address);
	struct nftnl_expr *e = add_expression(nft, "immediate");

	nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_DREG, NFT_REG_1);
	(void)nftnl_expr_set(e, NFTNL_EXPR_IMM_DATA, address->bytes, address->bits / 8);
	e = add_payload(nft, NFT_PAYLOAD_NETWORK_HEADER, address_offset(is_v6, NFT_SOURCE),
		address_size(is_v6));
	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_SREG, NFT_REG_1);
	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_FLAGS, NFT_PAYLOAD_L4CSUM_PSEUDOHDR);
	if (is_v6)
		return;
	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_CSUM_TYPE, NFT_PAYLOAD_CSUM_INET);
	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_CSUM_OFFSET, IPV4_CHECKSUM);
}

void nft_verdict(struct nft *nft, int verdict, const char *chain)
{
	struct nftnl_expr *e = add_expression(nft, "immediate");
	struct nlmsghdr *message =
		message_begin(nft, NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND);

	nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_DREG, NFT_REG_VERDICT);
	nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_VERDICT, (uint32_t)verdict);
	if (chain)
		(void)nftnl_expr_set_str(e, NFTNL_EXPR_IMM_CHAIN, chain);
	nftnl_rule_nlmsg_build_payload(message, nft->rule);
	message_end(nft, message);
	nftnl_rule_free(take_ptr(nft->rule));
}

void nft_drop(struct nft *nft, enum drop_cause cause)
{
	struct nftnl_expr *e = add_expression(nft, "objref");

	nftnl_expr_set_u32(e, NFTNL_EXPR_OBJREF_IMM_TYPE, NFT_OBJECT_COUNTER);
	(void)nftnl_expr_set_str(e, NFTNL_EXPR_OBJREF_IMM_NAME, drop_cause_names[cause]);
	nft_verdict(nft, NF_DROP, NULL);
}

void nft_set_meta(struct nft *nft, enum nft_meta_keys key, uint32_t value)
{
	struct nftnl_expr *e = add_expression(nft, "immediate");

	nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_DREG, NFT_REG_1);
	nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_DATA, value);
	e = add_expression(nft, "meta");
	nftnl_expr_set_u32(e, NFTNL_EXPR_META_KEY, key);
	nftnl_expr_set_u32(e, NFTNL_EXPR_META_SREG, NFT_REG_1);
}
