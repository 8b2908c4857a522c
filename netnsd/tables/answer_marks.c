/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A tunnel that has the pod's default route gets all that the pod sends from a claimed link's address, except the
 * answers to clients behind the link's router. These rules mark such an answer if it is about to leave by another link.
 * The kernel then routes it again (common/manager/routing/answer_plan.c), and the next chain removes the mark. A packet
 * that has a mark of the pod is left alone.
 *
 *	inbound   flows whose first packet has arrived on a claimed link
 *	accepted  those of them that the pod has confirmed by a SYN-ACK
 *
 * Only a recorded flow is marked, so a lost entry or a full set never takes data out of a tunnel.
 *
 * With tcp_fwmark_accept the socket could replace the second set. But it would also keep the mark that a transparent
 * proxy gives a SYN, and that proxy's answers would never leave the pod.
 */
#include "netnsd/tables/answer_marks.h"

#include <netinet/icmp6.h>
#include <netinet/tcp.h>

#include "common/netdev/links/pod_marks.h"

#define TCP_FLAGS      13 /* offset in the header */
#define ICMP_ECHOREPLY 0  /* RFC 792 */

#define ARRIVING_OTHER "arriving-not-udp"
#define LEAVING_OTHER  "leaving-not-udp"
#define STRAY          "on-another-link"
#define UNMARK         "remove-mark"

#define FOR_EACH_FAMILY(f, r)                                                                  \
	ARRAY_FOR_EACH (const struct answer_family, f, (r)->families, 2)                       \
		if (*(f)->inbound.name)

static void protocol_rule(
	struct nft *nft, const char *chain, const struct answer_family *f, unsigned protocol)
{
	nft_rule(nft, chain);
	nft_match_protocol(nft, protocol);
	nft_match_family(nft, f->is_v6);
}

static void match_flags(struct nft *nft, unsigned mask, enum nft_cmp_ops op, unsigned value)
{
	nft_load_payload(nft, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS, 1);
	nft_mask(nft, &(const uint8_t){(uint8_t)mask}, 1);
	nft_compare_number(nft, op, value, 1);
}

/* The flow stays loaded. */
static void match_flow(struct nft *nft, const struct answer_family *f, enum nft_end peer,
	const struct nft_set *set)
{
	nft_load_flow(nft, f->is_v6, peer, FLOW_WHOLE);
	nft_in_set(nft, set);
}

/* --- recording ---------------------------------------------------------------------------- */

void answer_marks_forget_tunnelled(const struct answer_rules *r)
{
	FOR_EACH_FAMILY(f, r)
	{
		nft_rule(r->nft, ARRIVING);
		nft_match_meta(r->nft, NFT_META_IIFGROUP, NFT_CMP_NEQ, LINK_GROUP_CLAIMED);
		nft_match_family(r->nft, f->is_v6);
		nft_load_flow(r->nft, f->is_v6, NFT_SOURCE, FLOW_WHOLE);
		nft_forget(r->nft, &f->inbound);
		nft_verdict(r->nft, NFT_CONTINUE, NULL);
	}
}

/* If `sent` is full, the flow may be one that the pod has opened. The rule then ends at its attempt to add to that set. */
void answer_marks_record(const struct answer_rules *r)
{
	LIST_FOR_EACH (const struct pod_address, a, &r->addresses) {
		if (!*a->link)
			continue;
		address_rule(r->nft, ARRIVING, 0, NFT_DESTINATION, NFT_CMP_EQ, a);
		nft_match_meta(r->nft, NFT_META_IIFGROUP, NFT_CMP_EQ, LINK_GROUP_CLAIMED);
		nft_load_flow(r->nft, a->family->is_v6, NFT_SOURCE, FLOW_WHOLE);
		nft_not_in_set(r->nft, &a->family->inbound);
		nft_remember(r->nft, &a->family->sent);
		nft_forget(r->nft, &a->family->sent);
		nft_remember(r->nft, &a->family->inbound);
		nft_verdict(r->nft, NF_ACCEPT, NULL);
	}
}

/* A connection that ends keeps its entry for the set's short timeout. */
static void record_end(struct nft *nft, const char *chain, const struct answer_family *f,
	enum nft_end peer, unsigned flags)
{
	protocol_rule(nft, chain, f, IPPROTO_TCP);
	match_flags(nft, flags, NFT_CMP_NEQ, 0);
	match_flow(nft, f, peer, &f->accepted);
	nft_remember(nft, &f->accepted);
	nft_verdict(nft, NFT_CONTINUE, NULL);
}

static void record_connections(struct nft *nft, const struct answer_family *f)
{
	protocol_rule(nft, LEAVING_OTHER, f, IPPROTO_TCP);
	match_flags(nft, TH_SYN, NFT_CMP_NEQ, 0);
	nft_load_flow(nft, f->is_v6, NFT_DESTINATION, FLOW_WHOLE);
	nft_forget(nft, &f->accepted); /* an earlier connection may have had these ports */
	nft_in_set(nft, &f->inbound);
	match_flags(nft, TH_ACK, NFT_CMP_NEQ, 0);
	nft_load_flow(nft, f->is_v6, NFT_DESTINATION, FLOW_WHOLE);
	nft_remember_for(nft, &f->accepted, ACCEPTED_TIMEOUT_S);
	nft_verdict(nft, NFT_CONTINUE, NULL);

	record_end(nft, LEAVING_OTHER, f, NFT_DESTINATION, TH_FIN | TH_RST);
	record_end(nft, ARRIVING_OTHER, f, NFT_SOURCE, TH_RST);
}

/* --- marking ------------------------------------------------------------------------------ */

static void end_with_mark(struct nft *nft, uint32_t mark)
{
	nft_set_meta(nft, NFT_META_MARK, mark);
	nft_verdict(nft, NF_ACCEPT, NULL);
}

/* Only data renews a connection's entry, because an acknowledgement also follows its end. */
static void mark_answers(struct nft *nft, const struct answer_family *f)
{
	protocol_rule(nft, STRAY, f, IPPROTO_UDP);
	match_flow(nft, f, NFT_DESTINATION, &f->inbound);
	nft_remember(nft, &f->inbound);
	end_with_mark(nft, MARK_ANSWER);

	protocol_rule(nft, STRAY, f, IPPROTO_TCP);
	match_flow(nft, f, NFT_DESTINATION, &f->accepted);
	nft_set_meta(nft, NFT_META_MARK, MARK_ANSWER);
	match_flags(nft, TH_PUSH | TH_FIN, NFT_CMP_EQ, TH_PUSH);
	nft_load_flow(nft, f->is_v6, NFT_DESTINATION, FLOW_WHOLE);
	nft_remember_for(nft, &f->accepted, ACCEPTED_TIMEOUT_S);
	nft_verdict(nft, NF_ACCEPT, NULL);

	protocol_rule(nft, STRAY, f, f->is_v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);
	nft_load_payload(nft, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1);
	nft_compare_number(nft, NFT_CMP_EQ, f->is_v6 ? ICMP6_ECHO_REPLY : ICMP_ECHOREPLY, 1);
	end_with_mark(nft, MARK_ANSWER);
}

static void steer(struct nft *nft, const struct pod_address *a)
{
	address_rule(nft, STEER, 0, NFT_SOURCE, NFT_CMP_EQ, a);
	nft_match_link(nft, NFT_META_OIFNAME, NFT_CMP_NEQ, a->link);
	nft_match_meta(nft, NFT_META_MARK, NFT_CMP_EQ, 0);
	nft_verdict(nft, NFT_GOTO, STRAY);
}

/* --- chains ------------------------------------------------------------------------------- */

static void divert_other_protocols(
	struct nft *nft, const char *from, int verdict, const char *to)
{
	nft_add_chain(nft, to);
	nft_rule(nft, from);
	nft_load_meta(nft, NFT_META_L4PROTO);
	nft_compare_number(nft, NFT_CMP_NEQ, IPPROTO_UDP, 1);
	nft_verdict(nft, verdict, to);
}

void answer_marks_begin(struct answer_rules *r, int priority)
{
	struct nft *nft = r->nft;

	nft_add_chain(nft, STEER);
	nft_add_chain(nft, STRAY);
	divert_other_protocols(nft, ARRIVING, NFT_JUMP, ARRIVING_OTHER);
	divert_other_protocols(nft, LEAVING, NFT_GOTO, LEAVING_OTHER);
	LIST_FOR_EACH (const struct pod_address, a, &r->addresses) {
		struct answer_family *f = &r->families[a->family->is_v6];

		if (!*a->link)
			continue;
		steer(nft, a);
		if (*f->inbound.name)
			continue;
		f->inbound = family_set_add(nft, f, "inbound");
		f->accepted = family_set_add(nft, f, "accepted");
		record_connections(nft, f);
		mark_answers(nft, f);
	}
	nft_rule(nft, LEAVING_OTHER);
	nft_verdict(nft, NFT_GOTO, STEER);

	nft_rule(nft, ARRIVING_OTHER);
	nft_match_protocol(nft, IPPROTO_TCP);
	match_flags(nft, TH_SYN | TH_ACK, NFT_CMP_EQ, TH_SYN);
	nft_verdict(nft, NFT_RETURN, NULL);
	nft_rule(nft, ARRIVING_OTHER);
	nft_verdict(nft, NF_ACCEPT, NULL);

	nft_add_hook(nft, UNMARK, NF_INET_LOCAL_OUT, priority + 1, NULL);
	nft_rule(nft, UNMARK);
	nft_match_meta(nft, NFT_META_MARK, NFT_CMP_EQ, MARK_ANSWER);
	end_with_mark(nft, 0);
}
