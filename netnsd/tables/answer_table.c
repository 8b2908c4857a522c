/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A UDP server that listens on all addresses usually leaves the source of its answers to the kernel. The
 * kernel takes the address of the link that leads to the client, and a client that has called another
 * address discards the answer.
 *
 * Packets on the loopback, and those of an address's direct peers (common/manager/routing/direct_peers.h), need no help
 * and get no entry. For the others there are these sets of flows:
 *
 *	called  for each address: the flow's last request had it as its destination
 *	sent    the pod has sent the flow from this address by itself, as a client or by IP_PKTINFO
 *
 * A request of a flow in `sent` is not recorded. The answer of a wildcard socket gets the address in whose `called`
 * its flow is, and the kernel routes it again by the rules for that source. To recognize such a socket, the kernel
 * needs CONFIG_NFT_SOCKET. Without that option, the first answer of a bound socket puts its flow into `sent`.
 *
 * Connection tracking is not used: it would slow all packets down, and drops some when its table is full. No
 * rule here drops a packet. If a set is full, a new client gets the source that the kernel has chosen.
 */
#include <linux/if_packet.h>
#include <netinet/in.h>

#include "common/netdev/links/pod_marks.h"
#include "common/netdev/netlink/nl.h"
#include "common/wire/direct_spans.h"
#include "netnsd/tables/answer_marks.h"
#include "netnsd/tables/tables.h"

#define CORRECTED "corrected"

enum sockets { WILDCARD_SOCKETS, ALL_SOCKETS };

static void accept_loopback(struct nft *nft, const char *chain, enum nft_meta_keys link)
{
	nft_rule(nft, chain);
	nft_match_meta(nft, link, NFT_CMP_EQ, LOOPBACK_INDEX);
	nft_verdict(nft, NF_ACCEPT, NULL);
}

/* Most packets end at this rule. A direct peer may have called another address before. */
static void accept_direct(
	const struct answer_rules *r, struct pod_address *a, enum nft_end peer)
{
	const bool arrives = peer == NFT_SOURCE;

	if (a->direct.keys.n == 0)
		return;
	address_rule(r->nft, arrives ? ARRIVING : LEAVING, 0,
		arrives ? NFT_DESTINATION : NFT_SOURCE, NFT_CMP_EQ, a);
	nft_load_address(r->nft, a->family->is_v6, peer);
	nft_in_spans(r->nft, &a->direct);
	nft_load_flow(r->nft, a->family->is_v6, peer, FLOW_BOTH_PORTS);
	LIST_FOR_EACH (const struct pod_address, other, &r->addresses)
		if (other != a && other->family == a->family)
			(arrives ? nft_forget : nft_not_in_set)(r->nft, &other->called);
	nft_verdict(r->nft, NF_ACCEPT, NULL);
}

/* --- requests ----------------------------------------------------------------------------- */

/* A multicast or broadcast on the link counts as a call to the address. A link-local client needs no help. */
static void record_group_requests(
	struct nft *nft, const struct pod_address *a, const char *link)
{
	const struct ip_prefix link_local = ip_prefix_from("fe80::");

	nft_rule(nft, ARRIVING);
	nft_match_family(nft, a->family->is_v6);
	nft_match_protocol(nft, IPPROTO_UDP);
	nft_match_link(nft, NFT_META_IIFNAME, NFT_CMP_EQ, link);
	nft_load_meta(nft, NFT_META_PKTTYPE);
	nft_compare_number(nft, NFT_CMP_NEQ, PACKET_HOST, 1);
	if (a->family->is_v6) {
		nft_load_address(nft, true, NFT_SOURCE);
		nft_compare(nft, NFT_CMP_LT, link_local.bytes, sizeof(link_local.bytes));
	}
	nft_load_flow(nft, a->family->is_v6, NFT_SOURCE, FLOW_BOTH_PORTS);
	nft_remember(nft, &a->called);
	nft_verdict(nft, NFT_CONTINUE, NULL);
}

static void record_requests(
	const struct answer_rules *r, const struct strmap *group_links, enum sockets sockets)
{
	struct nft *nft = r->nft;

	LIST_FOR_EACH (const struct pod_address, a, &r->addresses) {
		address_rule(nft, ARRIVING, IPPROTO_UDP, NFT_DESTINATION, NFT_CMP_NEQ, a);
		nft_load_flow(nft, a->family->is_v6, NFT_SOURCE, FLOW_BOTH_PORTS);
		nft_forget(nft, &a->called);
		nft_verdict(nft, NFT_CONTINUE, NULL);
	}
	answer_marks_forget_tunnelled(r);
	ARRAY_FOR_EACH (const struct answer_family, f, r->families, 2) {
		if (!*f->sent.name)
			continue;
		nft_rule(nft, ARRIVING);
		nft_match_family(nft, f->is_v6);
		nft_load_flow(nft, f->is_v6, NFT_SOURCE, FLOW_WHOLE);
		nft_in_set(nft, &f->sent);
		nft_verdict(nft, NF_ACCEPT, NULL);
	}
	LIST_FOR_EACH (const struct pod_address, a, &r->addresses) {
		const char *link = strmap_get(group_links, ip_address_text(&a->ip).s);

		if (link)
			record_group_requests(nft, a, link);
		address_rule(nft, ARRIVING, IPPROTO_UDP, NFT_DESTINATION, NFT_CMP_EQ, a);
		if (sockets == WILDCARD_SOCKETS)
			nft_match_wildcard_socket(nft);
		nft_load_flow(nft, a->family->is_v6, NFT_SOURCE, FLOW_BOTH_PORTS);
		nft_remember(nft, &a->called);
		nft_verdict(nft, NFT_CONTINUE, NULL);
	}
	answer_marks_record(r);
}

/* --- answers ------------------------------------------------------------------------------ */

static void correct_answers(const struct answer_rules *r, enum sockets sockets)
{
	struct nft *nft = r->nft;

	/* the routing rules need no mark to take an answer away from eth0 */
	nft_add_chain(nft, CORRECTED);
	nft_rule(nft, CORRECTED);
	nft_match_meta(nft, NFT_META_OIFGROUP, NFT_CMP_NEQ, LINK_GROUP_ETH0);
	nft_verdict(nft, NFT_GOTO, STEER);
	LIST_FOR_EACH (const struct pod_address, a, &r->addresses) {
		address_rule(nft, LEAVING, IPPROTO_UDP, NFT_SOURCE, NFT_CMP_NEQ, a);
		if (sockets == WILDCARD_SOCKETS)
			nft_match_wildcard_socket(nft);
		nft_load_flow(nft, a->family->is_v6, NFT_DESTINATION, FLOW_BOTH_PORTS);
		nft_in_set(nft, &a->called);
		nft_remember(nft, &a->called);
		nft_set_source(nft, &a->ip);
		nft_verdict(nft, NFT_GOTO, CORRECTED);
	}
	LIST_FOR_EACH (const struct pod_address, a, &r->addresses) {
		address_rule(nft, LEAVING, 0, NFT_SOURCE, NFT_CMP_EQ, a);
		nft_load_flow(nft, a->family->is_v6, NFT_DESTINATION, FLOW_WHOLE);
		nft_remember(nft, &a->family->sent);
		nft_verdict(nft, NFT_CONTINUE, NULL);
	}
	nft_rule(nft, LEAVING);
	nft_verdict(nft, NFT_GOTO, STEER);
}

/* --- the table ---------------------------------------------------------------------------- */

/* A set keeps its flows over an update, so its name has the address. nft(8) reads no colon in a name. */
char *answer_set_name(const char *address)
{
	const struct ip_prefix ip = ip_prefix_from(address);
	char *name = xasprintf("called-%s", ip_address_text(&ip).s);

	for (char *colon = strchr(name, ':'); colon; colon = strchr(colon, ':'))
		*colon = '.';
	return name;
}

static void add_sets(struct answer_rules *r, struct pod_address *a)
{
	struct answer_family *f = &r->families[a->family->is_v6];
	cleanup_free char *name = answer_set_name(ip_address_text(&a->ip).s);

	a->called = nft_add_flow_set(r->nft, name, f->is_v6, FLOW_BOTH_PORTS, FLOW_TIMEOUT_S);
	if (!*f->sent.name)
		f->sent = family_set_add(r->nft, f, "sent");
}

static void add_rules(struct answer_rules *r, const struct strmap *links, enum sockets sockets)
{
	r->families[0] = (struct answer_family){.is_v6 = false};
	r->families[1] = (struct answer_family){.is_v6 = true};
	nft_add_hook(r->nft, ARRIVING, NF_INET_LOCAL_IN, AFTER_FILTERS, NULL);
	/* connection tracking must see the new source, if a filter uses it */
	nft_add_route_hook(r->nft, LEAVING, BEFORE_CONNTRACK);
	accept_loopback(r->nft, ARRIVING, NFT_META_IIF);
	accept_loopback(r->nft, LEAVING, NFT_META_OIF);
	LIST_FOR_EACH (struct pod_address, a, &r->addresses)
		add_sets(r, a);
	answer_marks_begin(r, BEFORE_CONNTRACK);
	for (int is_claimed = 1; is_claimed >= 0; is_claimed--)
		LIST_FOR_EACH (struct pod_address, a, &r->addresses)
			if ((*a->link != '\0') == is_claimed) {
				accept_direct(r, a, NFT_SOURCE);
				accept_direct(r, a, NFT_DESTINATION);
			}
	record_requests(r, links, sockets);
	correct_answers(r, sockets);
}

static bool is_claimed(const void *ctx UNUSED, const struct link_info *link)
{
	return link->numbers[LINK_GROUP] == LINK_GROUP_CLAIMED;
}

[[nodiscard]] static int find_links(const struct answer_rules *r, struct err *err)
{
	cleanup_link_list struct link_list links = {};
	cleanup_nl struct nl nl = {};

	if (nl_init(&nl, -1, err) < 0 ||
		nl_link_find_all(&nl, is_claimed, NULL, &links, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_info, link, &links) {
		cleanup_address_list struct address_list present = {};

		if (nl_address_list_all(&nl, link->ifindex, &present, err) < 0)
			return -1;
		LIST_FOR_EACH (const struct link_address, there, &present)
			LIST_FOR_EACH (struct pod_address, a, &r->addresses)
				if (ip_address_equal(&a->ip, &there->local))
					memcpy(a->link, link->name, sizeof(a->link));
	}
	return 0;
}

/* If eth0 has the only address of a family, the kernel cannot choose a wrong one. */
static void drop_lone_address(struct answer_rules *r)
{
	LIST_FOR_EACH (struct pod_address, a, &r->addresses) {
		size_t n_alike = 0;

		LIST_FOR_EACH (const struct pod_address, other, &r->addresses)
			n_alike += other->family == a->family;
		if (*a->link || n_alike > 1 || r->addresses.n == 1)
			continue;
		ip_set_fini(&a->direct.keys);
		*a = r->addresses.v[--r->addresses.n];
		return;
	}
}

/* Tries to keep the sets of the present table, and to do without CONFIG_NFT_SOCKET, before it gives up either. */
[[nodiscard]] static int commit_table(
	struct answer_rules *r, const struct strmap *links, struct err *err)
{
	if (find_links(r, err) < 0)
		return -1;
	drop_lone_address(r);
	for (int attempt = 0; attempt < (r->nft->exists ? 4 : 2); attempt++) {
		struct err unread;

		nft_begin(r->nft, attempt < 2);
		add_rules(r, links, attempt % 2 ? ALL_SOCKETS : WILDCARD_SOCKETS);
		if (nft_commit(r->nft, "CONFIG_NF_TABLES_INET", err) == 0)
			return 0;
		/* the socket may have further errors of that transaction */
		if (nft_open(r->nft, NFPROTO_INET, ANSWER_TABLE, false, &unread) < 0)
			break;
	}
	return -1;
}

int answer_table_set(struct nft *nft, const struct pod_table *t, struct err *err)
{
	const struct udp_answers *wanted = t->answers;
	struct answer_rules r = {.nft = nft};
	int rc;

	for (size_t i = 0; i < wanted->addresses.n; i++) {
		const struct ip_prefix ip = ip_prefix_from(wanted->addresses.v[i]);
		const bool is_v6 = ip_prefix_is_v6(&ip);
		cleanup_ip_set struct ip_set direct =
			udp_answers_direct(wanted, wanted->addresses.v[i]);

		LIST_ADD(&r.addresses,
			(struct pod_address){.ip = ip,
				.family = &r.families[is_v6],
				.direct = {.type = is_v6 ? NFT_KEY_IPV6 : NFT_KEY_IPV4,
					.keys = ip_set_of_family(&direct, is_v6)}});
	}
	rc = commit_table(&r, &wanted->links, err);
	LIST_FOR_EACH (struct pod_address, a, &r.addresses)
		ip_set_fini(&a->direct.keys);
	free(r.addresses.v);
	return rc;
}
