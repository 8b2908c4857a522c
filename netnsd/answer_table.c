/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A UDP server that listens on all addresses usually leaves the source of its answers to the kernel. The
 * kernel takes the address of the link that leads to the client, and a client that has called another
 * address discards the answer.
 *
 *	input:  a request to address N        ─▶ its client and ports enter set N, and leave the other sets
 *	output: client and ports are in set N ─▶ the source becomes address N
 *
 * The kernel then routes the answer again, by the rules for its new source (common/manager/answer_plan.c).
 * The packets of sockets that are bound to an address are neither recorded nor changed.
 *
 * Connection tracking is not used: it would slow TCP down, and drops packets when its table is full. No
 * rule here drops a packet. If a set is full, a new client gets the source that the kernel has chosen.
 */
#include <netinet/in.h>

#include "netnsd/nft.h"
#include "netnsd/tables.h"

#define CLIENT_TIMEOUT_S 60 /* after the last packet in either direction */
#define BOTH_PORTS       2
/* Priorities: linux/netfilter_ipv4.h. Connection tracking must see the new source, if a filter uses it. */
#define AFTER_FILTERS    200
#define BEFORE_CONNTRACK (-350)

#define REQUESTS "requests"
#define ANSWERS  "answers"

/* Begins a rule for packets that have, or do not have, this address of the pod at one end. */
static void rule_for_address(struct nft *nft, const char *chain, enum nft_end end,
	enum nft_cmp_ops op, const struct ip_prefix *address)
{
	nft_rule(nft, chain);
	nft_match_family(nft, ip_prefix_is_v6(address));
	nft_match_protocol(nft, IPPROTO_UDP);
	nft_load_address(nft, ip_prefix_is_v6(address), end);
	nft_compare(nft, op, address->bytes, address->bits / 8);
}

static void record_requests(
	struct nft *nft, const struct ip_prefix *address, const struct nft_set *clients)
{
	const bool is_v6 = ip_prefix_is_v6(address);

	rule_for_address(nft, REQUESTS, NFT_DESTINATION, NFT_CMP_EQ, address);
	nft_load_flow(nft, is_v6, NFT_SOURCE, BOTH_PORTS);
	nft_remember(nft, clients);
	nft_verdict(nft, NFT_CONTINUE, NULL);

	rule_for_address(nft, REQUESTS, NFT_DESTINATION, NFT_CMP_NEQ, address);
	nft_load_flow(nft, is_v6, NFT_SOURCE, BOTH_PORTS);
	nft_forget(nft, clients);
	nft_verdict(nft, NFT_CONTINUE, NULL);
}

static void correct_answers(
	struct nft *nft, const struct ip_prefix *address, const struct nft_set *clients)
{
	const bool is_v6 = ip_prefix_is_v6(address);

	rule_for_address(nft, ANSWERS, NFT_SOURCE, NFT_CMP_NEQ, address);
	nft_load_flow(nft, is_v6, NFT_DESTINATION, BOTH_PORTS);
	nft_in_set(nft, clients);
	nft_remember(nft, clients);
	nft_set_source(nft, address);
	nft_verdict(nft, NF_ACCEPT, NULL);
}

static void divert_wildcard_udp(struct nft *nft, const char *base_chain, const char *to)
{
	nft_add_chain(nft, to);
	nft_rule(nft, base_chain);
	nft_match_protocol(nft, IPPROTO_UDP);
	nft_match_wildcard_socket(nft);
	nft_verdict(nft, NFT_GOTO, to);
}

static void add_answer_table(struct nft *nft, const struct strlist *addresses)
{
	nft_add_table(nft);
	nft_add_hook(nft, "input", NF_INET_LOCAL_IN, AFTER_FILTERS, NULL);
	divert_wildcard_udp(nft, "input", REQUESTS);
	nft_add_route_hook(nft, "output", BEFORE_CONNTRACK);
	divert_wildcard_udp(nft, "output", ANSWERS);
	for (size_t i = 0; i < addresses->n; i++) {
		const struct ip_prefix address = ip_prefix_from(addresses->v[i]);
		const struct nft_set clients = nft_add_flow_set(
			nft, ip_prefix_is_v6(&address), BOTH_PORTS, CLIENT_TIMEOUT_S);

		record_requests(nft, &address, &clients);
		correct_answers(nft, &address, &clients);
	}
}

int answer_table_set(const void *request, struct drops *ret UNUSED, struct err *err)
{
	const struct udp_answers *r = request;
	struct nft nft;

	if (nft_begin(&nft, NFPROTO_INET, NULL, err) < 0)
		return -1;
	if (r->addresses.n > 0)
		add_answer_table(&nft, &r->addresses);
	return nft_commit(&nft, "CONFIG_NF_TABLES_INET, and the module nft_socket", err);
}
