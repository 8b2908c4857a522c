/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A VPN that adds 0.0.0.0/1 and 128.0.0.0/1 must get what the pod itself sends from a claimed link's address, but not
 * the answers to clients behind the link's router. Routing rules can only guess by the source port
 * (common/manager/routing/answer_plan.c). Where that guess is wrong, these rules mark the packet, and the kernel routes
 * it again. The next chain removes the mark, so neither the pod's firewall nor the node sees it. A packet that has a
 * mark of the pod is left alone.
 *
 * Only packets to and from hosts outside the link's subnet are examined. Each family has four sets:
 *
 *	called     UDP flows whose first packet arrived on a claimed link: the pod answers them
 *	opened     UDP flows whose first packet the pod has sent, by any link: a reply does not make them `called`
 *	serving    TCP ports that have accepted a connection
 *	tunnelled  TCP flows whose packets arrive on another link, such as the tunnel
 *
 * A SYN and an echo request are never answers. No rule drops a packet, and without a VPN a mark changes no route.
 */
#include "netnsd/answer_marks.h"

#include <netinet/icmp6.h>
#include <netinet/tcp.h>
#include <string.h>

#include "common/netdev/links/pod_marks.h"
#include "common/netdev/netlink/nl.h"

#define UDP_TIMEOUT_S 180 /* after the last packet in either direction */
#define TCP_TIMEOUT_S                                                                          \
	(5 * 24 * 3600) /* as long as connection tracking keeps an idle connection */
/* The peer's next packet restores an entry, and closed connections must not fill the set. */
#define TUNNELLED_TIMEOUT_S 600
#define TCP_FLAGS           13 /* offset in the header */
#define ICMP_ECHO           8  /* RFC 792 */
#define ONE_PORT            1
#define BOTH_PORTS          2

#define MARK   "mark-packets"
#define UNMARK "remove-marks"
#define LEFT   "record-opened"

struct family {
	struct nft *nft;
	bool is_v6;
	const char *arriving, *leaving, *own, *answer; /* chains */
	struct address_list addresses;
	struct nft_set called, opened, serving, tunnelled;
};

/* --- matching ----------------------------------------------------------------------------- */

static void protocol_rule(const struct family *f, const char *chain, unsigned protocol)
{
	nft_rule(f->nft, chain);
	nft_match_family(f->nft, f->is_v6);
	nft_match_protocol(f->nft, protocol);
}

static void match_meta(
	struct nft *nft, enum nft_meta_keys key, enum nft_cmp_ops op, uint32_t value)
{
	nft_load_meta(nft, key);
	nft_compare(nft, op, &value, sizeof(value));
}

static void match_flow(const struct family *f, enum nft_end peer, const struct nft_set *set)
{
	nft_load_flow(f->nft, f->is_v6, peer, BOTH_PORTS);
	nft_in_set(f->nft, set);
}

static void match_tcp_flags(struct nft *nft, unsigned syn_and_ack)
{
	nft_load_payload(nft, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS, 1);
	nft_mask(nft, &(const uint8_t){TH_SYN | TH_ACK}, 1);
	nft_compare_number(nft, NFT_CMP_EQ, syn_and_ack, 1);
}

static void match_client_port(struct nft *nft)
{
	nft_load_payload(nft, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 2);
	nft_compare_number(nft, NFT_CMP_GTE, FIRST_CLIENT_PORT, 2);
	nft_compare_number(nft, NFT_CMP_LTE, LAST_CLIENT_PORT, 2);
}

/* Compares the loaded address. */
static void compare_subnet(struct nft *nft, enum nft_cmp_ops op, const struct ip_prefix *own)
{
	const struct ip_prefix subnet = ip_prefix_subnet(own);
	struct ip_prefix mask = *own;

	memset(mask.bytes, 0xff, sizeof(mask.bytes));
	mask = ip_prefix_subnet(&mask);
	nft_mask(nft, mask.bytes, own->bits / 8);
	nft_compare(nft, op, subnet.bytes, own->bits / 8);
}

/* From this address on there are only multicast, broadcast and link-local addresses. */
static void compare_with_end_of_routed(const struct family *f, enum nft_cmp_ops op)
{
	const struct ip_prefix end = ip_prefix_from(f->is_v6 ? "fe80::" : "224.0.0.0");

	nft_compare(f->nft, op, end.bytes, end.bits / 8);
}

static void match_address(const struct family *f, enum nft_end end, const struct ip_prefix *own)
{
	nft_match_family(f->nft, f->is_v6);
	nft_load_address(f->nft, f->is_v6, end);
	nft_compare(f->nft, NFT_CMP_EQ, own->bytes, own->bits / 8);
}

/* The packet has the pod's address at this end, and a host outside its subnet at the other. */
static void match_routed(const struct family *f, enum nft_end end, const struct ip_prefix *own)
{
	match_address(f, end, own);
	nft_load_address(f->nft, f->is_v6, end == NFT_SOURCE ? NFT_DESTINATION : NFT_SOURCE);
	compare_with_end_of_routed(f, NFT_CMP_LT);
	compare_subnet(f->nft, NFT_CMP_NEQ, own);
}

/* --- chains ------------------------------------------------------------------------------- */

static void record_arrivals(const struct family *f)
{
	protocol_rule(f, f->arriving, IPPROTO_UDP);
	match_meta(f->nft, NFT_META_IIFGROUP, NFT_CMP_EQ, LINK_GROUP_CLAIMED);
	nft_load_flow(f->nft, f->is_v6, NFT_SOURCE, BOTH_PORTS);
	nft_not_in_set(f->nft, &f->opened);
	nft_remember(f->nft, &f->called);
	nft_verdict(f->nft, NFT_RETURN, NULL);

	protocol_rule(f, f->arriving, IPPROTO_TCP);
	match_meta(f->nft, NFT_META_IIFGROUP, NFT_CMP_NEQ, LINK_GROUP_CLAIMED);
	nft_load_flow(f->nft, f->is_v6, NFT_SOURCE, BOTH_PORTS);
	nft_remember(f->nft, &f->tunnelled);
	nft_verdict(f->nft, NFT_RETURN, NULL);
}

static void sort_tcp(const struct family *f)
{
	protocol_rule(f, f->leaving, IPPROTO_TCP);
	match_tcp_flags(f->nft, TH_SYN);
	nft_verdict(f->nft, NFT_GOTO, f->own);

	protocol_rule(f, f->leaving, IPPROTO_TCP);
	match_flow(f, NFT_DESTINATION, &f->tunnelled);
	nft_remember(f->nft, &f->tunnelled);
	nft_verdict(f->nft, NFT_GOTO, f->own);

	protocol_rule(f, f->leaving, IPPROTO_TCP);
	match_tcp_flags(f->nft, TH_SYN | TH_ACK);
	match_client_port(f->nft);
	nft_load_flow(f->nft, f->is_v6, NFT_SOURCE, ONE_PORT);
	nft_remember(f->nft, &f->serving);
	nft_verdict(f->nft, NFT_GOTO, f->answer);

	protocol_rule(f, f->leaving, IPPROTO_TCP);
	match_meta(f->nft, NFT_META_OIFGROUP, NFT_CMP_NEQ, LINK_GROUP_CLAIMED);
	nft_load_flow(f->nft, f->is_v6, NFT_SOURCE, ONE_PORT);
	nft_in_set(f->nft, &f->serving);
	nft_remember(f->nft, &f->serving);
	nft_verdict(f->nft, NFT_GOTO, f->answer);
}

static void sort_datagrams(const struct family *f)
{
	protocol_rule(f, f->leaving, IPPROTO_UDP);
	match_flow(f, NFT_DESTINATION, &f->called);
	nft_remember(f->nft, &f->called);
	nft_verdict(f->nft, NFT_GOTO, f->answer);

	protocol_rule(f, f->leaving, IPPROTO_UDP);
	nft_verdict(f->nft, NFT_GOTO, f->own);

	protocol_rule(f, f->leaving, f->is_v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);
	nft_load_payload(f->nft, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1);
	nft_compare_number(f->nft, NFT_CMP_EQ, f->is_v6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO, 1);
	nft_verdict(f->nft, NFT_GOTO, f->own);
}

static void end_with_mark(struct nft *nft, uint32_t mark)
{
	nft_set_mark(nft, mark);
	nft_verdict(nft, NF_ACCEPT, NULL);
}

/* Only a packet on its way to a router is marked. A program may have sent any other packet to this link by IP_PKTINFO.
 * A mark makes the kernel route the packet again without that choice, so the packet would lose its link. */
static void mark_own(const struct family *f)
{
	nft_rule(f->nft, f->own);
	match_meta(f->nft, NFT_META_OIFGROUP, NFT_CMP_NEQ, LINK_GROUP_CLAIMED);
	nft_verdict(f->nft, NF_ACCEPT, NULL);
	for (int is_tcp = 0; is_tcp < 2; is_tcp++) {
		protocol_rule(f, f->own, is_tcp ? IPPROTO_TCP : IPPROTO_UDP);
		match_client_port(f->nft);
		nft_verdict(f->nft, NF_ACCEPT, NULL);
	}
	LIST_FOR_EACH (const struct link_address, a, &f->addresses) {
		nft_rule(f->nft, f->own);
		match_address(f, NFT_SOURCE, &a->local);
		if (a->local.length < a->local.bits) {
			nft_load_next_hop(f->nft, f->is_v6);
			compare_subnet(f->nft, NFT_CMP_EQ, &a->local);
		}
		end_with_mark(f->nft, MARK_OWN);
	}
	if (!f->is_v6)
		return;
	nft_rule(f->nft, f->own);
	nft_load_next_hop(f->nft, true);
	compare_with_end_of_routed(f, NFT_CMP_GTE);
	end_with_mark(f->nft, MARK_OWN);
}

/* Answers from every port are marked, because a wildcard socket gets its route before its packet has a source. */
static void mark_answers(const struct family *f)
{
	nft_rule(f->nft, f->answer);
	match_meta(f->nft, NFT_META_OIFGROUP, NFT_CMP_NEQ, LINK_GROUP_CLAIMED);
	end_with_mark(f->nft, MARK_ANSWER);
}

static void add_address(const struct family *f, const char *input, const struct ip_prefix *own)
{
	nft_rule(f->nft, input);
	match_routed(f, NFT_DESTINATION, own);
	nft_verdict(f->nft, NFT_JUMP, f->arriving);

	nft_rule(f->nft, MARK);
	match_routed(f, NFT_SOURCE, own);
	match_meta(f->nft, NFT_META_MARK, NFT_CMP_EQ, 0);
	nft_verdict(f->nft, NFT_GOTO, f->leaving);

	nft_rule(f->nft, LEFT);
	nft_match_protocol(f->nft, IPPROTO_UDP);
	match_routed(f, NFT_SOURCE, own);
	nft_load_flow(f->nft, f->is_v6, NFT_DESTINATION, BOTH_PORTS);
	nft_not_in_set(f->nft, &f->called);
	nft_remember(f->nft, &f->opened);
	nft_verdict(f->nft, NF_ACCEPT, NULL);
}

static void add_family(struct family *f, const char *input)
{
	const char *const chains[] = {f->arriving, f->leaving, f->own, f->answer};

	if (f->addresses.n == 0)
		return;
	for (size_t i = 0; i < ARRAY_SIZE(chains); i++)
		nft_add_chain(f->nft, chains[i]);
	f->called = nft_add_flow_set(f->nft, f->is_v6, BOTH_PORTS, UDP_TIMEOUT_S);
	f->opened = nft_add_flow_set(f->nft, f->is_v6, BOTH_PORTS, UDP_TIMEOUT_S);
	f->serving = nft_add_flow_set(f->nft, f->is_v6, ONE_PORT, TCP_TIMEOUT_S);
	f->tunnelled = nft_add_flow_set(f->nft, f->is_v6, BOTH_PORTS, TUNNELLED_TIMEOUT_S);
	record_arrivals(f);
	sort_tcp(f);
	sort_datagrams(f);
	mark_own(f);
	mark_answers(f);
	LIST_FOR_EACH (const struct link_address, a, &f->addresses)
		add_address(f, input, &a->local);
}

static void add_hooks(struct nft *nft, int after_priority)
{
	static const uint32_t marks[] = {MARK_OWN, MARK_ANSWER};

	nft_add_route_hook(nft, MARK, after_priority + 1);
	nft_add_hook(nft, UNMARK, NF_INET_LOCAL_OUT, after_priority + 2, NULL);
	nft_add_hook(nft, LEFT, NF_INET_POST_ROUTING, 0, NULL);
	for (size_t i = 0; i < ARRAY_SIZE(marks); i++) {
		nft_rule(nft, UNMARK);
		match_meta(nft, NFT_META_MARK, NFT_CMP_EQ, marks[i]);
		end_with_mark(nft, 0);
	}
}

/* --- the pod's addresses ------------------------------------------------------------------ */

static bool is_claimed(const void *ctx UNUSED, const struct link_info *link)
{
	return link->numbers[LINK_GROUP] == LINK_GROUP_CLAIMED;
}

/* Reads the subnets of the wanted addresses from the claimed links, because the request has only the addresses. */
static int read_addresses(
	const struct strlist *wanted, struct family families[static 2], struct err *err)
{
	cleanup_link_list struct link_list links = {0};
	cleanup_nl struct nl nl = {0};

	if (nl_init(&nl, -1, err) < 0 ||
		nl_link_find_all(&nl, is_claimed, NULL, &links, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_info, link, &links) {
		cleanup_address_list struct address_list present = {0};

		if (nl_address_list_all(&nl, link->ifindex, &present, err) < 0)
			return -1;
		LIST_FOR_EACH (const struct link_address, a, &present)
			if (strlist_has(wanted, ip_address_text(&a->local).s))
				LIST_ADD(&families[ip_prefix_is_v6(&a->local)].addresses, *a);
	}
	return 0;
}

/* The rules must not depend on the order in which the links were made. */
static int compare_addresses(const void *a, const void *b)
{
	const struct link_address *x = a, *y = b;

	return memcmp(x->local.bytes, y->local.bytes, sizeof(x->local.bytes));
}

int answer_marks_add(struct nft *nft, const struct strlist *addresses, const char *input,
	int after_priority, struct err *err)
{
	struct family families[] = {
		{nft, false, "arriving-ipv4", "leaving-ipv4", "own-ipv4",
			.answer = "answer-ipv4"},
		{nft, true, "arriving-ipv6", "leaving-ipv6", "own-ipv6",
			.answer = "answer-ipv6"},
	};
	const int rc = read_addresses(addresses, families, err);

	ARRAY_FOR_EACH (struct family, f, families, ARRAY_SIZE(families))
		if (f->addresses.n > 1)
			qsort(f->addresses.v, f->addresses.n, sizeof(*f->addresses.v),
				compare_addresses);
	if (rc == 0 && families[0].addresses.n + families[1].addresses.n > 0) {
		add_hooks(nft, after_priority);
		add_family(&families[0], input);
		add_family(&families[1], input);
	}
	address_list_fini(&families[0].addresses);
	address_list_fini(&families[1].addresses);
	return rc;
}
