/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The hook egress of the family netdev precedes the qdisc, and also sees the frames of packet sockets
 * that bypass the qdisc. It does not see those of AF_XDP sockets.
 *
 * A packet socket chooses the protocol and the header offsets that the kernel assumes for its frame. So
 * the rules read the frame's own bytes, at fixed offsets from its start. A load beyond the frame ends
 * a rule, so rules accept what is known to be harmless, and each chain ends in `others`, which drops.
 *
 *	sources ─┬─▶ arp-sender ──────────┬─▶ others
 *	         ├─▶ ipv4-sender ─────────┤
 *	         └─▶ ipv6 ◀─▶ ipv6-own ───┘
 */
#include <linux/if_addr.h>
#include <linux/if_link.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>

#include "common/netdev/links/nl_bond.h"
#include "common/netdev/links/nl_child.h"
#include "common/record/check.h"
#include "netnsd/tables/nft.h"
#include "netnsd/tables/tables.h"

/* Offsets in a frame. Those behind the header of IPv4 hold if it has no options. */
enum {
	FRAME_SOURCE = 6,
	FRAME_TYPE = 12,
	PAYLOAD = ETH_HLEN,
	ARP_SENDER_MAC = PAYLOAD + 8,
	ARP_SENDER = PAYLOAD + 14,
	V4_FRAGMENT = PAYLOAD + 6,
	V4_PROTOCOL = PAYLOAD + 9,
	V4_SOURCE = PAYLOAD + 12,
	V4_DATA = PAYLOAD + 20,
	V6_LENGTH = PAYLOAD + 4,
	V6_NEXT = PAYLOAD + 6,
	V6_SOURCE = PAYLOAD + 8,
	V6_DATA = PAYLOAD + 40,
	V6_EXTENDED = V6_DATA + 8, /* behind an extension header of the least size */
	ND_TARGET = V6_DATA + 8,
};

enum { MLD_QUERY = 130, MLD_REPORT, MLD_DONE, ND_RS, ND_NS = 135, ND_NA, MLD2_REPORT = 143 };
enum { ICMP4_REDIRECT = 5, ICMP4_ROUTER_ADVERTISEMENT = 9 };
enum { DHCP_SERVER = 67, DHCP_CLIENT, DHCP6_CLIENT = 546 };

#define SOURCES "sources"
#define OTHERS  "others"

#define IPV4_WITHOUT_OPTIONS 0x45 /* the first byte of the header */
#define ID_SIZE 8 /* of an interface identifier, the second half of an IPv6 address */

static const uint8_t unspecified[16];

struct guard {
	struct nft *nft;
	struct nft_set macs, ipv4, ipv6, ids;
	bool is_bond;
};

/* --- the link's own addresses ------------------------------------------------------------- */

struct own {
	struct buf macs, ipv4, ipv6, ids;
};

static void add_once(struct buf *keys, const void *key, size_t size)
{
	for (size_t at = 0; at < keys->len; at += size)
		if (memcmp(keys->data + at, key, size) == 0)
			return;
	buf_put(keys, key, size);
}

/* SLAAC gives a link the identifier of its link-local address in each prefix. */
static void add_address(struct own *own, const struct ip_prefix *ip, bool autoconf)
{
	add_once(ip->bits == 32 ? &own->ipv4 : &own->ipv6, ip->bytes, ip->bits / 8);
	if (autoconf && ip->bits == 128 && ip->bytes[0] == 0xfe && ip->bytes[1] == 0x80)
		add_once(&own->ids, ip->bytes + ID_SIZE, ID_SIZE);
}

/* A link that is down has no link-local address yet. It usually gets that of RFC 4291, appendix A. */
[[nodiscard]] static int add_link(
	struct own *own, const struct link_info *link, bool autoconf, struct err *err)
{
	uint8_t mac[LINK_MAC_SIZE / 3];

	if (nl_parse_mac(link->mac, mac) != ETH_ALEN)
		return err_set(err, ERR_INVALID, "%s is no Ethernet interface", link->name);
	add_once(&own->macs, mac, ETH_ALEN);
	if (strcmp(link->kind, "ipvlan") != 0) /* that address would be its parent's */
		add_address(own,
			&(struct ip_prefix){.bits = 128,
				.bytes = {0xfe, 0x80, [8] = mac[0] ^ 2, mac[1], mac[2], 0xff,
					0xfe, mac[3], mac[4], mac[5]}},
			autoconf);
	return 0;
}

/* A temporary address has lifetimes, and the prefix of an address from SLAAC. */
static bool is_advertised(const struct address_list *present, const struct link_address *a)
{
	LIST_FOR_EACH (const struct link_address, other, present)
		if (other->flags & IFA_F_MANAGETEMPADDR &&
			(other == a ||
				(a->is_temporary && ip_prefix_has(&other->local, &a->local))))
			return true;
	return false;
}

/* If the kernel does not show which link-local address it has made, each one counts. */
static bool is_generated(const struct link_info *link, const struct address_list *present,
	const struct link_address *a)
{
	if (!ip_prefix_is_v6(&a->local) || !ip_prefix_is_link_local(&a->local))
		return false;
	LIST_FOR_EACH (const struct link_address, other, present)
		if (ip_prefix_is_link_local(&other->local) &&
			link_address_is_of_the_kernel(other))
			return link_address_is_of_the_kernel(a);
	return link->addr_gen_mode != IN6_ADDR_GEN_MODE_NONE;
}

/* The request names the addresses that netclaim has given. The link may also have some that the pod has added. */
[[nodiscard]] static int read_own(struct nl *nl, const struct netns_guard *r,
	const struct link_info *link, const struct link_list *links, struct own *ret,
	struct err *err)
{
	cleanup_address_list struct address_list present = {};
	uint8_t mac[LINK_MAC_SIZE / 3];
	struct eth0 eth0 = {};
	struct ip_prefix ip;

	LIST_FOR_EACH (const struct link_info, each, links)
		if (add_link(ret, each, r->autoconf.v, err) < 0)
			return -1;
	if (nl_address_list_all(nl, link->ifindex, &present, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_address, address, &present)
		if (!address->is_duplicate && (is_generated(link, &present, address) ||
						      is_advertised(&present, address)))
			add_address(ret, &address->local, r->autoconf.v);
	for (size_t i = 0; i < r->addresses.n; i++)
		if (ip_prefix_parse(r->addresses.v[i], &ip))
			add_address(ret, &ip, false);
	if (r->guest_mac && nl_parse_mac(r->guest_mac, mac) == ETH_ALEN)
		add_once(&ret->macs, mac, ETH_ALEN);
	if (r->is_default.v && eth0_read(nl, &eth0, err) < 0)
		return -1;
	ARRAY_FOR_EACH (const struct ip_prefix, address, eth0.addresses, 2)
		if (address->bits)
			add_address(ret, address, false);
	return 0;
}

/* Takes the keys. */
static struct nft_set add_set(struct guard *g, enum nft_key type, size_t size, struct buf *keys)
{
	const struct nft_set set = nft_add_set(g->nft, type, size, keys);

	buf_fini(keys);
	return set;
}

/* --- matching ----------------------------------------------------------------------------- */

static void load(struct guard *g, size_t offset, size_t size)
{
	nft_load_payload(g->nft, NFT_PAYLOAD_LL_HEADER, offset, size);
}

static void match(
	struct guard *g, size_t offset, size_t size, enum nft_cmp_ops op, unsigned value)
{
	load(g, offset, size);
	nft_compare_number(g->nft, op, value, size);
}

static void match_bytes(struct guard *g, size_t offset, const void *bytes, size_t size)
{
	load(g, offset, size);
	nft_compare(g->nft, NFT_CMP_EQ, bytes, size);
}

static void match_set(struct guard *g, size_t offset, size_t size, const struct nft_set *set)
{
	load(g, offset, size);
	nft_in_set(g->nft, set);
}

/* An address of IPv6 is the link's own in two ways, so each rule that asks for one exists twice. */
static void match_own_ipv6(struct guard *g, size_t offset, bool by_id)
{
	if (by_id)
		match_set(g, offset + ID_SIZE, ID_SIZE, &g->ids);
	else
		match_set(g, offset, 16, &g->ipv6);
}

static void match_later_fragment(struct guard *g, size_t offset, const uint8_t mask[static 2])
{
	load(g, offset, 2);
	nft_mask(g->nft, mask, 2);
	nft_compare_number(g->nft, NFT_CMP_NEQ, 0, 2);
}

static void rule(struct guard *g, const char *chain)
{
	nft_rule(g->nft, chain);
}

static void accept_frame(struct guard *g)
{
	nft_verdict(g->nft, NF_ACCEPT, NULL);
}

static void end_chain(struct guard *g, const char *chain)
{
	rule(g, chain);
	nft_verdict(g->nft, NFT_GOTO, OTHERS);
}

/* --- ARP and IPv4 ------------------------------------------------------------------------- */

/* A probe for an address has none as its sender: RFC 5227. */
static void add_arp(struct guard *g, const char *chain)
{
	static const uint8_t sizes[] = {0x08, 0x00, ETH_ALEN, 4}; /* IPv4 over Ethernet */

	nft_add_chain(g->nft, chain);
	for (int is_probe = 0; is_probe < 2; is_probe++) {
		rule(g, chain);
		match_bytes(g, PAYLOAD + 2, sizes, sizeof(sizes));
		match_set(g, ARP_SENDER_MAC, ETH_ALEN, &g->macs);
		if (is_probe)
			match_bytes(g, ARP_SENDER, unspecified, 4);
		else
			match_set(g, ARP_SENDER, 4, &g->ipv4);
		accept_frame(g);
	}
	end_chain(g, chain);
}

static void add_ipv4(struct guard *g, const char *chain)
{
	static const uint8_t fragment_offset[] = {0x1f, 0xff};
	const unsigned without_options = IPV4_WITHOUT_OPTIONS, with_most_options = 0x4f;

	nft_add_chain(g->nft, chain);
	rule(g, chain);
	match(g, V4_PROTOCOL, 1, NFT_CMP_NEQ, IPPROTO_UDP);
	nft_compare_number(g->nft, NFT_CMP_NEQ, IPPROTO_ICMP, 1);
	match_set(g, V4_SOURCE, 4, &g->ipv4);
	accept_frame(g);

	rule(g, chain);
	match(g, PAYLOAD, 1, NFT_CMP_EQ, without_options);
	match(g, V4_PROTOCOL, 1, NFT_CMP_EQ, IPPROTO_UDP);
	match(g, V4_DATA, 2, NFT_CMP_NEQ, DHCP_SERVER);
	match(g, V4_DATA + 2, 2, NFT_CMP_NEQ, DHCP_CLIENT);
	match_set(g, V4_SOURCE, 4, &g->ipv4);
	accept_frame(g);

	rule(g, chain);
	match_later_fragment(g, V4_FRAGMENT, fragment_offset);
	match_set(g, V4_SOURCE, 4, &g->ipv4);
	accept_frame(g);

	/* the first byte has the size of the header, and so the place of the ICMP type */
	for (unsigned first = without_options; first <= with_most_options; first++) {
		const size_t n_words = first & 0xf;

		rule(g, chain);
		match(g, PAYLOAD, 1, NFT_CMP_EQ, first);
		match(g, V4_PROTOCOL, 1, NFT_CMP_EQ, IPPROTO_ICMP);
		match(g, PAYLOAD + 4 * n_words, 1, NFT_CMP_NEQ, ICMP4_REDIRECT);
		nft_compare_number(g->nft, NFT_CMP_NEQ, ICMP4_ROUTER_ADVERTISEMENT, 1);
		match_set(g, V4_SOURCE, 4, &g->ipv4);
		accept_frame(g);
	}

	rule(g, chain); /* a DHCP client that has no address yet */
	match(g, PAYLOAD, 1, NFT_CMP_EQ, without_options);
	match(g, V4_PROTOCOL, 1, NFT_CMP_EQ, IPPROTO_UDP);
	match(g, V4_DATA, 2, NFT_CMP_EQ, DHCP_CLIENT);
	match(g, V4_DATA + 2, 2, NFT_CMP_EQ, DHCP_SERVER);
	match_bytes(g, V4_SOURCE, unspecified, 4);
	accept_frame(g);
	end_chain(g, chain);
}

/* --- IPv6 --------------------------------------------------------------------------------- */

static void match_icmp6(struct guard *g, unsigned type)
{
	match(g, V6_NEXT, 1, NFT_CMP_EQ, IPPROTO_ICMPV6);
	match(g, V6_DATA, 1, NFT_CMP_EQ, type);
}

/* A solicitation or advertisement has no option, or one with the link's MAC address: RFC 4861. */
static void accept_discovery(struct guard *g, const char *chain, unsigned type, unsigned size)
{
	for (int has_option = 0; has_option < 2; has_option++) {
		for (int by_id = 0; by_id < (type == ND_NA ? 2 : 1); by_id++) {
			rule(g, chain);
			match_icmp6(g, type);
			match(g, V6_LENGTH, 2, NFT_CMP_EQ, has_option ? size + 8 : size);
			if (has_option)
				match_set(g, V6_DATA + size + 2, ETH_ALEN, &g->macs);
			if (type == ND_NA)
				match_own_ipv6(g, ND_TARGET, by_id);
			accept_frame(g);
		}
	}
}

/* next: the offset of the type of the header at data. Further extension headers could hide anything. */
static void accept_transport(struct guard *g, const char *chain, size_t next, size_t data)
{
	static const uint8_t examined[] = {IPPROTO_HOPOPTS, IPPROTO_UDP, IPPROTO_ROUTING,
		IPPROTO_FRAGMENT, IPPROTO_AH, IPPROTO_ICMPV6, IPPROTO_DSTOPTS};
	const bool is_fragment = next != V6_NEXT;

	for (int kind = 0; kind < 3; kind++) {
		rule(g, chain);
		if (is_fragment)
			match(g, V6_NEXT, 1, NFT_CMP_EQ, IPPROTO_FRAGMENT);
		if (kind == 0) {
			load(g, next, 1);
			for (size_t i = 0; i < ARRAY_SIZE(examined); i++)
				nft_compare_number(g->nft, NFT_CMP_NEQ, examined[i], 1);
		} else if (kind == 1) {
			match(g, next, 1, NFT_CMP_EQ, IPPROTO_UDP);
			match(g, data + 2, 2, NFT_CMP_NEQ, DHCP6_CLIENT);
		} else { /* errors and echoes */
			match(g, next, 1, NFT_CMP_EQ, IPPROTO_ICMPV6);
			match(g, data, 1, NFT_CMP_LT, MLD_QUERY);
		}
		accept_frame(g);
	}
}

static void match_after_hop_options(struct guard *g, unsigned protocol)
{
	match(g, V6_NEXT, 1, NFT_CMP_EQ, IPPROTO_HOPOPTS);
	match(g, V6_DATA, 2, NFT_CMP_EQ, protocol << 8); /* and the least length */
}

static void add_ipv6_own(struct guard *g, const char *chain)
{
	static const uint8_t fragment_offset[] = {0xff, 0xf8};

	nft_add_chain(g->nft, chain);
	accept_transport(g, chain, V6_NEXT, V6_DATA);
	accept_transport(g, chain, V6_DATA, V6_EXTENDED);
	rule(g, chain);
	match(g, V6_NEXT, 1, NFT_CMP_EQ, IPPROTO_FRAGMENT);
	match_later_fragment(g, V6_DATA + 2, fragment_offset);
	accept_frame(g);
	rule(g, chain); /* BIG TCP */
	match_after_hop_options(g, IPPROTO_TCP);
	accept_frame(g);
	accept_discovery(g, chain, ND_RS, 8);
	accept_discovery(g, chain, ND_NS, 24);
	accept_discovery(g, chain, ND_NA, 24);
}

static void add_ipv6(struct guard *g, const char *chain)
{
	static const unsigned reports[] = {MLD_REPORT, MLD_DONE, MLD2_REPORT};
	const char *own = "ipv6-own";

	add_ipv6_own(g, own);
	nft_add_chain(g->nft, chain);
	for (int by_id = 0; by_id < 2; by_id++) {
		rule(g, chain);
		match_own_ipv6(g, V6_SOURCE, by_id);
		nft_verdict(g->nft, NFT_JUMP, own);

		rule(g, chain); /* duplicate address detection */
		match_icmp6(g, ND_NS);
		match_bytes(g, V6_SOURCE, unspecified, 16);
		match_own_ipv6(g, ND_TARGET, by_id);
		accept_frame(g);
	}
	/* a link reports its groups before it has an address: RFC 3590 */
	for (size_t i = 0; i < ARRAY_SIZE(reports); i++) {
		for (int source = 0; source < 2; source++) {
			rule(g, chain);
			match_after_hop_options(g, IPPROTO_ICMPV6);
			match(g, V6_EXTENDED, 1, NFT_CMP_EQ, reports[i]);
			if (source)
				match_own_ipv6(g, V6_SOURCE, false);
			else
				match_bytes(g, V6_SOURCE, unspecified, 16);
			accept_frame(g);
		}
	}
	end_chain(g, chain);
}

/* --- frames ------------------------------------------------------------------------------- */

/* Most frames end at one of these rules, which need no set. The later rules would accept them, too. */
static void accept_common(
	struct guard *g, const struct own *own, const struct strlist *addresses)
{
	bool has_family[2] = {};

	for (size_t i = 0; i < addresses->n; i++) {
		const struct ip_prefix ip = ip_prefix_from(addresses->v[i]);
		const bool is_v6 = ip_prefix_is_v6(&ip);
		const unsigned type = is_v6 ? ETH_P_IPV6 : ETH_P_IP;
		uint8_t head[] = {
			[ETH_ALEN] = (uint8_t)(type >> 8), (uint8_t)type, IPV4_WITHOUT_OPTIONS};

		if (!ip.bits || has_family[is_v6])
			continue;
		has_family[is_v6] = true;
		memcpy(head, own->macs.data, ETH_ALEN);
		for (int is_tcp = 0; is_tcp <= is_v6; is_tcp++) {
			rule(g, SOURCES);
			match_bytes(g, FRAME_SOURCE, head, sizeof(head) - is_v6);
			if (is_v6) {
				match(g, V6_NEXT, 1, NFT_CMP_EQ,
					is_tcp ? IPPROTO_TCP : IPPROTO_UDP);
				match(g, V6_DATA + 2, 2, NFT_CMP_NEQ, DHCP6_CLIENT);
			} else {
				match(g, V4_PROTOCOL, 1, NFT_CMP_NEQ, IPPROTO_ICMP);
				match(g, V4_DATA, 2, NFT_CMP_NEQ, DHCP_SERVER);
				match(g, V4_DATA + 2, 2, NFT_CMP_NEQ, DHCP_CLIENT);
			}
			match_bytes(g, is_v6 ? V6_SOURCE : V4_SOURCE, ip.bytes, ip.bits / 8);
			accept_frame(g);
		}
	}
}

static void add_sources(struct guard *g, struct own *own, const struct strlist *addresses)
{
	static const struct {
		unsigned type;
		const char *chain;
		void (*add)(struct guard *g, const char *chain);
	} parts[] = {{ETH_P_IP, "ipv4-sender", add_ipv4}, {ETH_P_IPV6, "ipv6", add_ipv6},
		{ETH_P_ARP, "arp-sender", add_arp}};
	/* They could carry another source, or speak for the port of the switch. So could LLC. */
	static const unsigned forbidden[] = {ETH_P_8021Q, ETH_P_8021AD, ETH_P_QINQ1, ETH_P_RARP,
		ETH_P_MPLS_UC, ETH_P_MPLS_MC, ETH_P_PAUSE, ETH_P_SLOW, ETH_P_PAE};
	static const uint8_t slow_protocols[ETH_ALEN] = {0x01, 0x80, 0xc2, 0, 0, 2};
	const char *chain = SOURCES;

	accept_common(g, own, addresses);
	g->macs = add_set(g, NFT_KEY_MAC, ETH_ALEN, &own->macs);
	g->ipv4 = add_set(g, NFT_KEY_IPV4, 4, &own->ipv4);
	g->ipv6 = add_set(g, NFT_KEY_IPV6, 16, &own->ipv6);
	g->ids = add_set(g, NFT_KEY_BYTES, ID_SIZE, &own->ids);
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		parts[i].add(g, parts[i].chain);
		rule(g, chain);
		match(g, FRAME_TYPE, 2, NFT_CMP_EQ, parts[i].type);
		match_set(g, FRAME_SOURCE, ETH_ALEN, &g->macs);
		nft_verdict(g->nft, NFT_GOTO, parts[i].chain);
	}
	rule(g, chain);
	match_set(g, FRAME_SOURCE, ETH_ALEN, &g->macs);
	match(g, FRAME_TYPE, 2, NFT_CMP_GTE, ETH_P_802_3_MIN);
	for (size_t i = 0; i < ARRAY_SIZE(forbidden); i++)
		nft_compare_number(g->nft, NFT_CMP_NEQ, forbidden[i], 2);
	accept_frame(g);
	if (g->is_bond) { /* LACP has the address that a member had before it joined */
		rule(g, chain);
		match_bytes(g, 0, slow_protocols, ETH_ALEN);
		match(g, FRAME_TYPE, 2, NFT_CMP_EQ, ETH_P_SLOW);
		accept_frame(g);
	}
}

/*
 * A frame of the pod's own has the type PACKET_HOST, which no socket can change. One that a bridge forwards keeps the type
 * of its arrival. Only NET_ADMIN can create a bridge, as KubeVirt's agent does for a pod that lacks it.
 */
static void add_others(struct guard *g, const struct netns_guard *r)
{
	uint8_t mac[LINK_MAC_SIZE / 3] = {};

	nft_add_counter(g->nft, DROP_SPOOFING);
	nft_add_chain(g->nft, OTHERS);
	if (r->is_default.v || !r->anti_spoofing.v) {
		rule(g, OTHERS);
		if (r->anti_spoofing.v) {
			nft_load_meta(g->nft, NFT_META_PKTTYPE);
			nft_compare_number(g->nft, NFT_CMP_NEQ, PACKET_HOST, 1);
		}
		if (r->only_mac && nl_parse_mac(r->only_mac, mac))
			match_bytes(g, FRAME_SOURCE, mac, ETH_ALEN);
		accept_frame(g);
	}
	rule(g, OTHERS);
	nft_drop(g->nft, DROP_SPOOFING);
}

/* --- bandwidth ---------------------------------------------------------------------------- */

#define LEAST_CLASS      32u
#define GSO_SIZE         65536u
/* nft_limit_init() refuses more, since it multiplies by the nanoseconds of a second */
#define MOST_BYTES_PER_S UINT64_C(14000000000)

/*
 * The qdisc shapes the traffic that passes it, and these limits leave room for its queue. A limit of
 * bytes allows a burst of a whole second. So each class of sizes, from one power of two to the next,
 * also has a limit of packets, which spreads such a burst at less than twice the rate.
 */
static void add_bandwidth(struct nft *nft, const struct link_info *link, uint64_t bits_per_s,
	const struct strlist *links)
{
	const uint32_t burst = (QUEUED_BURSTS + 1) * nl_rate_burst(link, bits_per_s) + GSO_SIZE;
	const uint64_t rate = bits_per_s / 8;
	const char *chain = "bandwidth";

	nft_add_counter(nft, DROP_BANDWIDTH);
	nft_add_hook(nft, chain, NF_NETDEV_EGRESS, 1, links);
	for (uint32_t size = LEAST_CLASS; size <= GSO_SIZE; size *= 2) {
		const uint32_t least = size == LEAST_CLASS ? 0 : size,
			       mask = size == LEAST_CLASS ? ~(2 * size - 1) : ~(size - 1);

		nft_rule(nft, chain);
		nft_load_meta(nft, NFT_META_LEN);
		nft_mask(nft, &mask, sizeof(mask));
		nft_compare(nft, NFT_CMP_EQ, &least, sizeof(least));
		nft_over_rate(nft, NFT_LIMIT_PKTS, rate / size + 1, burst / size + 1);
		nft_drop(nft, DROP_BANDWIDTH);
	}
	if (rate > MOST_BYTES_PER_S)
		return;
	nft_rule(nft, chain);
	nft_over_rate(nft, NFT_LIMIT_PKT_BYTES, rate, burst);
	nft_drop(nft, DROP_BANDWIDTH);
}

/* --- the table ---------------------------------------------------------------------------- */

static bool is_link_or_member(const void *ctx, const struct link_info *link)
{
	const struct link_info *own = ctx;

	return link->ifindex == own->ifindex || link->master == (uint32_t)own->ifindex;
}

int guard_table_set(struct nft *nft, const struct pod_table *t, struct err *err)
{
	const struct netns_guard *r = t->guard;
	struct guard g = {.nft = nft};
	cleanup_link_info struct link_info link = {};
	cleanup_link_list struct link_list links = {};
	cleanup_strlist struct strlist names = {};
	cleanup_nl struct nl nl = {};
	struct own own = {};

	if (nl_init(&nl, -1, err) < 0 ||
		(r->ifindex.set ? nl_link_get_by_index(&nl, (int)r->ifindex.v, &link, err)
				: nl_link_get(&nl, t->link, &link, err)) < 0 ||
		nl_link_find_all(&nl, is_link_or_member, &link, &links, err) < 0 ||
		(r->anti_spoofing.v && read_own(&nl, r, &link, &links, &own, err) < 0))
		return -1;
	LIST_FOR_EACH (const struct link_info, each, &links)
		strlist_add(&names, each->name);
	g.is_bond = strcmp(link.kind, LINK_KIND_BOND) == 0;
	nft_begin(nft, false);
	if (r->anti_spoofing.v || r->only_mac) {
		add_others(&g, r);
		nft_add_hook(nft, SOURCES, NF_NETDEV_EGRESS, 0, &names);
		if (r->anti_spoofing.v)
			add_sources(&g, &own, &r->addresses);
		end_chain(&g, SOURCES);
	}
	if (r->bits_per_s.set)
		add_bandwidth(nft, &link, (uint64_t)r->bits_per_s.v, &names);
	return nft_commit(nft,
		"Linux 5.16 with CONFIG_NETFILTER_EGRESS and CONFIG_NF_TABLES_NETDEV, and the module nft_limit" NFT_NEEDS_COUNTERS,
		err);
}
