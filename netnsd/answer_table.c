/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A UDP server that listens on all addresses usually leaves the source of its answers to the kernel. The
 * kernel takes the address of the link that leads to the client, and a client that has called another
 * address discards the answer.
 *
 * A flow is the client's address and port, and the server's port. Each address of the pod has two sets of flows:
 *
 *	called  a request of the flow had the address as its destination
 *	sent    an answer of the flow had the address as its source, before any correction
 *
 * An answer gets the address in whose `called` its flow is, unless the flow is also in that address's `sent`. Then
 * the server can send from the address without help, as by IP_PKTINFO, and has chosen another one on purpose. If a
 * flow calls another address after it has had an answer, it leaves the earlier `called`.
 *
 * The kernel then routes the answer again, by the rules for its new source (common/manager/routing/answer_plan.c).
 * The packets of sockets that are bound to an address are neither recorded nor changed. To recognize them,
 * the kernel needs CONFIG_NFT_SOCKET. Without that option the rules see all UDP packets. The answers of a bound
 * socket then put its flow into `sent`, so that their source is not corrected.
 *
 * Connection tracking is not used: it would slow TCP down, and drops packets when its table is full. No
 * rule here drops a packet. If a set is full, a new client gets the source that the kernel has chosen.
 */
#include <linux/if_packet.h>
#include <netinet/in.h>

#include "netnsd/answer_marks.h"
#include "netnsd/nft.h"
#include "netnsd/tables.h"

#define CLIENT_TIMEOUT_S 60 /* after the last packet in either direction */
#define BOTH_PORTS       2
/* Priorities: linux/netfilter_ipv4.h. Connection tracking must see the new source, if a filter uses it. */
#define AFTER_FILTERS    200
#define BEFORE_CONNTRACK (-350)

#define REQUESTS "requests"
#define FORGET   "forget-other-calls"
#define ANSWERS  "answers"
#define CORRECT  ANSWER_TABLE_CHAIN

struct pod_address {
	struct ip_prefix ip;
	bool is_v6;
	struct nft_set called, sent;
};

static void udp_rule(struct nft *nft, const char *chain, const struct pod_address *a)
{
	nft_rule(nft, chain);
	nft_match_family(nft, a->is_v6);
	nft_match_protocol(nft, IPPROTO_UDP);
}

/* Begins a rule for packets that have, or do not have, the address at the pod's end. Loads their flow. */
static void flow_rule(struct nft *nft, const char *chain, enum nft_end end, enum nft_cmp_ops op,
	const struct pod_address *a)
{
	udp_rule(nft, chain, a);
	nft_load_address(nft, a->is_v6, end);
	nft_compare(nft, op, a->ip.bytes, a->ip.bits / 8);
	nft_load_flow(
		nft, a->is_v6, end == NFT_SOURCE ? NFT_DESTINATION : NFT_SOURCE, BOTH_PORTS);
}

static void record_requests(struct nft *nft, const struct pod_address *a)
{
	flow_rule(nft, REQUESTS, NFT_DESTINATION, NFT_CMP_EQ, a);
	nft_remember(nft, &a->called);
	nft_verdict(nft, NFT_CONTINUE, NULL);

	udp_rule(nft, REQUESTS, a);
	nft_load_flow(nft, a->is_v6, NFT_SOURCE, BOTH_PORTS);
	nft_in_set(nft, &a->sent);
	nft_verdict(nft, NFT_JUMP, FORGET);

	flow_rule(nft, FORGET, NFT_DESTINATION, NFT_CMP_NEQ, a);
	nft_forget(nft, &a->called);
	nft_verdict(nft, NFT_CONTINUE, NULL);
}

/* A multicast or broadcast on the link counts as a call to the address. A link-local client needs no help. */
static void record_group_requests(
	struct nft *nft, const struct pod_address *a, const char *link)
{
	const struct ip_prefix link_local = ip_prefix_from("fe80::");

	udp_rule(nft, REQUESTS, a);
	nft_match_link(nft, NFT_META_IIFNAME, NFT_CMP_EQ, link);
	nft_load_meta(nft, NFT_META_PKTTYPE);
	nft_compare_number(nft, NFT_CMP_NEQ, PACKET_HOST, 1);
	if (a->is_v6) {
		nft_load_address(nft, true, NFT_SOURCE);
		nft_compare(nft, NFT_CMP_LT, link_local.bytes, sizeof(link_local.bytes));
	}
	nft_load_flow(nft, a->is_v6, NFT_SOURCE, BOTH_PORTS);
	nft_remember(nft, &a->called);
	nft_verdict(nft, NF_ACCEPT, NULL);
}

/* The kernel chooses the source for a flow that calls any other address, such as that of a tunnel. */
static void forget_for_other_addresses(
	struct nft *nft, const struct strlist *addresses, bool is_v6)
{
	nft_rule(nft, REQUESTS);
	nft_match_family(nft, is_v6);
	for (size_t i = 0; i < addresses->n; i++) {
		const struct ip_prefix ip = ip_prefix_from(addresses->v[i]);

		if (ip_prefix_is_v6(&ip) != is_v6)
			continue;
		nft_load_address(nft, is_v6, NFT_DESTINATION);
		nft_compare(nft, NFT_CMP_NEQ, ip.bytes, ip.bits / 8);
	}
	nft_verdict(nft, NFT_GOTO, FORGET);
}

/* The flow has called the address, and the server has not sent from it. */
static void match_unanswered(struct nft *nft, const struct pod_address *a)
{
	nft_in_set(nft, &a->called);
	nft_not_in_set(nft, &a->sent);
}

/* The first answer from a called address stays as it is, also if the flow has called another address since. */
static void record_answers(struct nft *nft, const struct pod_address *a)
{
	flow_rule(nft, ANSWERS, NFT_SOURCE, NFT_CMP_EQ, a);
	match_unanswered(nft, a);
	nft_remember(nft, &a->sent);
	nft_verdict(nft, NF_ACCEPT, NULL);

	flow_rule(nft, ANSWERS, NFT_SOURCE, NFT_CMP_EQ, a);
	nft_remember(nft, &a->sent);
	nft_verdict(nft, NFT_CONTINUE, NULL);
}

static void correct_answers(struct nft *nft, const struct pod_address *a)
{
	flow_rule(nft, CORRECT, NFT_SOURCE, NFT_CMP_NEQ, a);
	match_unanswered(nft, a);
	nft_remember(nft, &a->called);
	nft_set_source(nft, &a->ip);
	nft_verdict(nft, NF_ACCEPT, NULL);
}

enum sockets { WILDCARD_SOCKETS, ALL_SOCKETS };

static void divert_udp(
	struct nft *nft, enum sockets sockets, const char *base_chain, const char *to)
{
	nft_add_chain(nft, to);
	nft_rule(nft, base_chain);
	nft_match_protocol(nft, IPPROTO_UDP);
	if (sockets == WILDCARD_SOCKETS)
		nft_match_wildcard_socket(nft);
	nft_verdict(nft, NFT_GOTO, to);
}

static int add_answer_table(struct nft *nft, const struct udp_answers *request,
	enum sockets sockets, struct err *err)
{
	const struct strlist *addresses = &request->addresses;

	nft_add_table(nft);
	nft_add_hook(nft, "input", NF_INET_LOCAL_IN, AFTER_FILTERS, NULL);
	if (answer_marks_add(nft, addresses, "input", BEFORE_CONNTRACK, err) < 0)
		return -1;
	divert_udp(nft, sockets, "input", REQUESTS);
	nft_add_route_hook(nft, "output", BEFORE_CONNTRACK);
	divert_udp(nft, sockets, "output", ANSWERS);
	nft_add_chain(nft, FORGET);
	nft_add_chain(nft, CORRECT);
	for (size_t i = 0; i < addresses->n; i++) {
		const char *link = strmap_get(&request->links, addresses->v[i]);
		struct pod_address a = {.ip = ip_prefix_from(addresses->v[i])};

		a.is_v6 = ip_prefix_is_v6(&a.ip);
		a.called = nft_add_flow_set(nft, a.is_v6, BOTH_PORTS, CLIENT_TIMEOUT_S);
		a.sent = nft_add_flow_set(nft, a.is_v6, BOTH_PORTS, CLIENT_TIMEOUT_S);
		record_requests(nft, &a);
		if (link)
			record_group_requests(nft, &a, link);
		record_answers(nft, &a);
		correct_answers(nft, &a);
	}
	forget_for_other_addresses(nft, addresses, false);
	forget_for_other_addresses(nft, addresses, true);
	nft_rule(nft, ANSWERS);
	nft_verdict(nft, NFT_GOTO, CORRECT);
	return 0;
}

static int commit_answer_table(struct nft *nft, const struct udp_answers *request,
	enum sockets sockets, struct err *err)
{
	if (request->addresses.n > 0 && add_answer_table(nft, request, sockets, err) < 0)
		return -1;
	return nft_commit(nft, "CONFIG_NF_TABLES_INET", err);
}

int answer_table_set(const void *request, struct drops *ret UNUSED, struct err *err)
{
	struct nft nft;

	if (nft_begin(&nft, NFPROTO_INET, NULL, err) < 0)
		return -1;
	if (commit_answer_table(&nft, request, WILDCARD_SOCKETS, err) == 0)
		return 0;
	if (err->kind != ERR_INVALID || nft_begin(&nft, NFPROTO_INET, NULL, err) < 0)
		return -1;
	return commit_answer_table(&nft, request, ALL_SOCKETS, err);
}
