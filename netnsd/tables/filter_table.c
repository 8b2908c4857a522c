/* SPDX-License-Identifier: Apache-2.0 */
/*
 *	prerouting:  by one of the links ─▶ ingress ─▶ ingress-1 ─▶ ingress-2 ─▶ accept
 *	postrouting: by one of the links ─▶ egress  ─▶ egress-1  ─▶ egress-2  ─▶ accept
 *
 * The chains ingress and egress accept the packets of known connections, which include ICMP errors
 * about them, and what a link needs to work: neighbor discovery, multicast reports and DHCP. The
 * numbered chains are the filters. They return for an allowed connection, and drop at their end.
 *
 * The two hooks see local and forwarded packets alike, with the addresses and ports of the wire,
 * and with the link itself also if it is a port of a VRF. Links are matched by name, so the table is
 * in force before they exist. Only CAP_NET_ADMIN can rename them.
 *
 * The kernel accepts a packet for any of the pod's addresses on each link, and answers ARP there. So
 * packets for the device's addresses go to ingress from every link but the loopback.
 *
 * Connection tracking pairs no answer with a request to a multicast or broadcast address. So the senders
 * of such requests are kept in a set, and the protocol Discovery allows UDP to them.
 *
 * The frames of a packet socket pass neither hook. A table of the family netdev has the chains of egress again for them,
 * without any state. It knows them by their lack of a route, which no socket can forge.
 */
#include <netinet/in.h>
#include <stddef.h>

#include <linux/if_ether.h>
#include <linux/netfilter/nf_conntrack_common.h>

#include "common/record/check.h"
#include "netnsd/tables/nft.h"
#include "netnsd/tables/tables.h"

#define AFTER_CONNTRACK   (-150) /* and before DNAT: linux/netfilter_ipv4.h */
#define DESTINATION_PORT  2      /* offset in the headers of TCP, UDP and SCTP */
#define PROTOCOL_VRRP     112
#define DISCOVERY_S       10    /* SSDP lets a device wait for up to 5 s */
#define FIRST_CLIENT_PORT 32768 /* the default of ip_local_port_range */

static const struct direction {
	enum drop_cause cause; /* whose name the chains have */
	const char *base_chain;
	unsigned hook;
	enum nft_meta_keys link;
	size_t rules; /* offset in struct packet_filter */
	enum nft_end peer;
	uint8_t dhcp[2][4]; /* source and destination port of a client, in IPv4 and IPv6 */
} directions[] = {
	{DROP_INGRESS, "prerouting", NF_INET_PRE_ROUTING, NFT_META_IIFNAME,
		offsetof(struct packet_filter, ingress), NFT_SOURCE,
		{{0, 67, 0, 68}, {2, 35, 2, 34}}},
	{DROP_EGRESS, "postrouting", NF_INET_POST_ROUTING, NFT_META_OIFNAME,
		offsetof(struct packet_filter, egress), NFT_DESTINATION,
		{{0, 68, 0, 67}, {2, 34, 2, 35}}},
};

/* The chains of one direction, while they are built. */
struct chains {
	struct nft *nft;
	const struct direction *d;
	const struct netns_filter *request;
	struct nft_set seekers[2]; /* the senders of requests to a group, in IPv4 and IPv6 */
};

static const struct packet_rules *rules_of(
	const struct packet_filter *filter, const struct direction *d)
{
	return (const void *)((const char *)filter + d->rules);
}

/* --- the rules of a filter ---------------------------------------------------------------- */

/* An exception applies to its own block only. */
static void add_block(const struct ip_block *block, struct ip_set *to)
{
	cleanup_ip_set struct ip_set own = {}, except = {};
	struct ip_span span;

	for (size_t i = 0; i < block->except.n; i++)
		if (ip_span_of_subnet(block->except.v[i], &span))
			ip_set_append(&except, span);
	ip_set_sort(&except);
	if (ip_span_of_subnet(block->cidr, &span))
		ip_set_append(&own, span);
	ip_set_remove(&own, &except);
	ip_set_append_all(to, &own);
}

static struct nft_spans peers_of(const struct packet_rule *rule, bool is_v6)
{
	struct nft_spans peers = {.type = is_v6 ? NFT_KEY_IPV6 : NFT_KEY_IPV4};

	LIST_FOR_EACH (const struct packet_peer, peer, &rule->peers)
		if (is_ipv6(peer->block->cidr) == is_v6)
			add_block(peer->block, &peers.keys);
	ip_set_sort(&peers.keys);
	return peers;
}

/* A set of addresses merges ranges of ports as well. */
static struct nft_spans ports_of(const struct packet_rule *rule, enum transport transport)
{
	struct nft_spans ports = {.type = NFT_KEY_PORT};

	LIST_FOR_EACH (const struct packet_port, port, &rule->ports) {
		const int64_t last = port->last.set    ? port->last.v
				     : port->first.set ? port->first.v
						       : UINT16_MAX;

		if (port->protocol.v == transport)
			ip_set_append(
				&ports.keys, (struct ip_span){{.low = (uint64_t)port->first.v},
						     {.low = (uint64_t)last}});
	}
	ip_set_sort(&ports.keys);
	return ports;
}

static void match_addresses(struct nft *nft, enum nft_end end, struct nft_spans *addresses)
{
	const bool is_v6 = addresses->type == NFT_KEY_IPV6;

	nft_match_family(nft, is_v6);
	nft_load_address(nft, is_v6, end);
	nft_in_spans(nft, addresses);
}

static void match_transport(const struct chains *c, enum transport transport, bool is_v6)
{
	const unsigned protocols[TRANSPORT_MAX] = {[TRANSPORT_TCP] = IPPROTO_TCP,
		[TRANSPORT_UDP] = IPPROTO_UDP,
		[TRANSPORT_SCTP] = IPPROTO_SCTP,
		[TRANSPORT_ICMP] = is_v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP,
		[TRANSPORT_VRRP] = PROTOCOL_VRRP,
		[TRANSPORT_DISCOVERY] = IPPROTO_UDP};

	if (transport >= TRANSPORTS_WITH_PORTS)
		nft_match_family(c->nft, is_v6);
	nft_match_protocol(c->nft, protocols[transport]);
	if (transport != TRANSPORT_DISCOVERY)
		return;
	nft_load_flow(c->nft, is_v6, NFT_DESTINATION, FLOW_ONE_PORT);
	nft_in_set(c->nft, &c->seekers[is_v6]);
}

/* Adds one rule of nftables. peers and ports are NULL if they are not compared. */
static void allow(const struct chains *c, const char *chain, bool is_v6,
	struct nft_spans *peers, enum transport transport, struct nft_spans *ports)
{
	if ((peers && peers->keys.n == 0) || (ports && ports->keys.n == 0) ||
		(transport == TRANSPORT_DISCOVERY && !*c->seekers[is_v6].name))
		return;
	nft_rule(c->nft, chain);
	if (ports)
		match_transport(c, transport, is_v6);
	if (ports && transport != TRANSPORT_ICMP && transport != TRANSPORT_VRRP) {
		nft_load_payload(c->nft, NFT_PAYLOAD_TRANSPORT_HEADER, DESTINATION_PORT, 2);
		nft_in_spans(c->nft, ports);
	}
	if (peers)
		match_addresses(c->nft, c->d->peer, peers);
	nft_verdict(c->nft, NFT_RETURN, NULL);
}

static void add_rule(const struct chains *c, const char *chain, const struct packet_rule *rule)
{
	const enum transport n_transports = rule->ports.n ? TRANSPORT_MAX : 1;
	struct nft_spans peers[] = {peers_of(rule, false), peers_of(rule, true)};

	for (enum transport transport = 0; transport < n_transports; transport++) {
		const int n_families =
			rule->peers.n || transport >= TRANSPORTS_WITH_PORTS ? 2 : 1;
		struct nft_spans ports = ports_of(rule, transport);

		for (int is_v6 = 0; is_v6 < n_families; is_v6++)
			allow(c, chain, is_v6, rule->peers.n ? &peers[is_v6] : NULL, transport,
				rule->ports.n ? &ports : NULL);
		ip_set_fini(&ports.keys);
	}
	ip_set_fini(&peers[0].keys);
	ip_set_fini(&peers[1].keys);
}

/* Returns the given subnet together with the link's subnets of that family. With only_broadcast, each of the
 * link's subnets adds only its broadcast address. */
static struct nft_spans spans_of_link(
	const struct chains *c, const char *subnet, bool only_broadcast)
{
	const struct ip_prefix given = ip_prefix_from(subnet);
	struct nft_spans spans = {
		.type = ip_prefix_is_v6(&given) ? NFT_KEY_IPV6 : NFT_KEY_IPV4};

	ip_set_append(&spans.keys, ip_span_of(&given));
	for (size_t i = 0; i < c->request->addresses.n; i++) {
		struct ip_prefix own = ip_prefix_from(c->request->addresses.v[i]);

		if (only_broadcast)
			own = ip_broadcast_of(&own);
		if (own.bits == given.bits)
			ip_set_append(&spans.keys, ip_span_of(&own));
	}
	ip_set_sort(&spans.keys);
	return spans;
}

/* A pod that may send anything gets the answers of its neighbors to a discovery without a rule. That
 * holds for a client's port only, or else a server would open its port by announcing itself. */
static bool implies_discovery(const struct packet_filter *filter, const struct direction *d)
{
	return d->cause == DROP_INGRESS && filter->ingress.v && !filter->egress.v;
}

static void allow_implied_discovery(const struct chains *c, const char *chain)
{
	struct ip_span of_clients = {{.low = FIRST_CLIENT_PORT}, {.low = UINT16_MAX}};
	struct nft_spans ports = {.type = NFT_KEY_PORT, .keys = {&of_clients, 1}};

	for (int is_v6 = 0; is_v6 < 2; is_v6++) {
		struct nft_spans neighbors =
			spans_of_link(c, is_v6 ? "fe80::/10" : "169.254.0.0/16", false);

		allow(c, chain, is_v6, &neighbors, TRANSPORT_DISCOVERY, &ports);
		ip_set_fini(&neighbors.keys);
	}
}

static void add_filter(
	const struct chains *c, const struct packet_filter *filter, size_t number)
{
	const struct direction *d = c->d;
	struct nft *nft = c->nft;
	cleanup_free char *chain = xasprintf("%s-%zu", drop_cause_names[d->cause], number);

	nft_add_chain(nft, chain);
	LIST_FOR_EACH (const struct packet_rule, rule, rules_of(filter, d))
		add_rule(c, chain, rule);
	if (implies_discovery(filter, d))
		allow_implied_discovery(c, chain);
	nft_rule(nft, chain);
	nft_drop(nft, d->cause);
	nft_rule(nft, drop_cause_names[d->cause]);
	nft_verdict(nft, NFT_JUMP, chain);
}

/* --- what every filter allows ------------------------------------------------------------- */

static void accept_known(struct nft *nft, const char *chain)
{
	const uint32_t none = 0, known = NF_CT_STATE_BIT(IP_CT_ESTABLISHED) |
					 NF_CT_STATE_BIT(IP_CT_RELATED);

	nft_rule(nft, chain);
	nft_load_state(nft);
	nft_mask(nft, &known, sizeof(known));
	nft_compare(nft, NFT_CMP_NEQ, &none, sizeof(none));
	nft_verdict(nft, NF_ACCEPT, NULL);
}

static void accept_control(struct nft *nft, const char *chain, const struct direction *d)
{
	/* MLD and neighbor discovery (RFC 4443, RFC 4861), and MLDv2 (RFC 3810) */
	static const unsigned types[][2] = {{130, 137}, {143, 143}};

	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		nft_rule(nft, chain);
		nft_match_family(nft, true);
		nft_match_protocol(nft, IPPROTO_ICMPV6);
		nft_load_payload(nft, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1);
		nft_compare_number(nft, NFT_CMP_GTE, types[i][0], 1);
		nft_compare_number(nft, NFT_CMP_LTE, types[i][1], 1);
		nft_verdict(nft, NF_ACCEPT, NULL);
	}
	nft_rule(nft, chain);
	nft_match_family(nft, false);
	nft_match_protocol(nft, IPPROTO_IGMP);
	nft_verdict(nft, NF_ACCEPT, NULL);
	for (int is_v6 = 0; is_v6 < 2; is_v6++) {
		nft_rule(nft, chain);
		nft_match_family(nft, is_v6);
		nft_match_protocol(nft, IPPROTO_UDP);
		nft_load_payload(nft, NFT_PAYLOAD_TRANSPORT_HEADER, 0, sizeof(d->dhcp[0]));
		nft_compare(nft, NFT_CMP_EQ, d->dhcp[is_v6], sizeof(d->dhcp[0]));
		nft_verdict(nft, NF_ACCEPT, NULL);
	}
}

/* --- the table ---------------------------------------------------------------------------- */

static void add_own_addresses(
	struct nft *nft, const struct direction *d, const struct strlist *addresses)
{
	for (int is_v6 = 0; is_v6 < 2; is_v6++) {
		cleanup_ip_set struct ip_set own = {};
		struct ip ip;

		for (size_t i = 0; i < addresses->n; i++)
			if (is_ipv6(addresses->v[i]) == is_v6 && ip_parse(addresses->v[i], &ip))
				ip_set_append(&own, (struct ip_span){ip, ip});
		ip_set_sort(&own);
		if (own.n == 0)
			continue;
		nft_rule(nft, d->base_chain);
		nft_match_link(nft, d->link, NFT_CMP_NEQ, "lo");
		match_addresses(nft, NFT_DESTINATION,
			&(struct nft_spans){
				.type = is_v6 ? NFT_KEY_IPV6 : NFT_KEY_IPV4, .keys = own});
		nft_verdict(nft, NFT_GOTO, drop_cause_names[d->cause]);
	}
}

/* The requests go in the other direction. They are recorded after its filters have let them pass. */
static void record_seekers(struct chains *c)
{
	const struct direction *other = &directions[c->d == &directions[0]];
	cleanup_free char *chain = xasprintf("discovery-%s", other->base_chain);

	nft_add_hook(c->nft, chain, other->hook, AFTER_CONNTRACK + 1, NULL);
	for (int is_v6 = 0; is_v6 < 2; is_v6++) {
		struct nft_spans groups =
			spans_of_link(c, is_v6 ? "ff00::/8" : "224.0.0.0/3", true);

		c->seekers[is_v6] =
			nft_add_flow_set(c->nft, NULL, is_v6, FLOW_ONE_PORT, DISCOVERY_S);
		nft_rule(c->nft, chain);
		nft_match_protocol(c->nft, IPPROTO_UDP);
		match_addresses(c->nft, NFT_DESTINATION, &groups);
		nft_match_link(c->nft, other->link, NFT_CMP_EQ,
			c->request->links.n > 0 ? c->request->links.v[0] : "");
		nft_load_flow(c->nft, is_v6, NFT_SOURCE, FLOW_ONE_PORT);
		nft_remember(c->nft, &c->seekers[is_v6]);
		nft_verdict(c->nft, NF_ACCEPT, NULL);
		ip_set_fini(&groups.keys);
	}
}

static void add_filters(const struct chains *c)
{
	accept_control(c->nft, drop_cause_names[c->d->cause], c->d);
	for (size_t i = 0; i < c->request->filters.n; i++)
		if (rules_of(&c->request->filters.v[i], c->d)->v)
			add_filter(c, &c->request->filters.v[i], i + 1);
}

static void add_direction(
	struct nft *nft, const struct direction *d, const struct netns_filter *request)
{
	const char *chain = drop_cause_names[d->cause];
	struct chains c = {.nft = nft, .d = d, .request = request};
	bool has_discovery = false;
	size_t n = 0;

	LIST_FOR_EACH (const struct packet_filter, filter, &request->filters) {
		n += rules_of(filter, d)->v != NULL;
		has_discovery |=
			implies_discovery(filter, d) ||
			packet_rules_use_from(rules_of(filter, d), TRANSPORT_DISCOVERY);
	}
	if (n == 0)
		return;
	if (has_discovery)
		record_seekers(&c);
	nft_add_counter(nft, d->cause);
	nft_add_chain(nft, chain);
	accept_known(nft, chain);
	add_filters(&c);
	nft_add_hook(nft, d->base_chain, d->hook, AFTER_CONNTRACK, NULL);
	for (size_t i = 0; i < request->links.n; i++) {
		nft_rule(nft, d->base_chain);
		nft_match_link(nft, d->link, NFT_CMP_EQ, request->links.v[i]);
		nft_verdict(nft, NFT_GOTO, chain);
	}
	if (d->cause == DROP_INGRESS)
		add_own_addresses(nft, d, &request->addresses);
}

int filter_table_set(struct nft *nft, const struct pod_table *t, struct err *err)
{
	nft_begin(nft, false);
	for (size_t i = 0; i < ARRAY_SIZE(directions); i++)
		add_direction(nft, &directions[i], t->filter);
	return nft_commit(
		nft, "CONFIG_NF_TABLES_INET, and the module nft_ct" NFT_NEEDS_COUNTERS, err);
}

/* --- packet sockets ----------------------------------------------------------------------- */

#define FRAMES          "frames"
/* A bond drops a packet's route before its member gets it. The bond's hook sets this secmark instead, and the member's
 * removes it. Unlike the mark, no socket can set it. */
#define SECMARK_OF_BOND 0x6e636c6du

static void accept_routed(struct nft *nft, const char *bond)
{
	if (bond) {
		nft_rule(nft, FRAMES);
		nft_match_link(nft, NFT_META_OIFNAME, NFT_CMP_NEQ, bond);
		nft_match_meta(nft, NFT_META_SECMARK, NFT_CMP_EQ, SECMARK_OF_BOND);
		nft_set_meta(nft, NFT_META_SECMARK, 0);
		nft_verdict(nft, NF_ACCEPT, NULL);

		nft_rule(nft, FRAMES);
		nft_match_link(nft, NFT_META_OIFNAME, NFT_CMP_EQ, bond);
		nft_match_meta(nft, NFT_META_RTCLASSID, NFT_CMP_NEQ, UINT32_MAX);
		nft_set_meta(nft, NFT_META_SECMARK, SECMARK_OF_BOND);
		nft_verdict(nft, NF_ACCEPT, NULL);
	}
	nft_rule(nft, FRAMES); /* without a route, the load ends the rule */
	nft_match_meta(nft, NFT_META_RTCLASSID, NFT_CMP_NEQ, UINT32_MAX);
	nft_verdict(nft, NF_ACCEPT, NULL);
}

/* The kernel finds the headers by the protocol that the socket names, which need not be the frame's. */
static void pass_type(struct nft *nft, unsigned type, const char *chain)
{
	nft_rule(nft, FRAMES);
	nft_load_payload(nft, NFT_PAYLOAD_LL_HEADER, offsetof(struct ethhdr, h_proto), 2);
	nft_compare_number(nft, NFT_CMP_EQ, type, 2);
	if (chain)
		nft_match_family(nft, type == ETH_P_IPV6);
	nft_verdict(nft, chain ? NFT_GOTO : NF_ACCEPT, chain);
}

int frames_table_set(struct nft *nft, const struct pod_table *t, struct err *err)
{
	const struct chains c = {.nft = nft, .d = &directions[1], .request = t->frames};
	const struct strlist *links = &t->frames->links;
	const char *chain = drop_cause_names[DROP_EGRESS];
	cleanup_link_info struct link_info link = {};
	cleanup_nl struct nl nl = {};
	uint8_t mac[LINK_MAC_SIZE / 3];

	if (nl_init(&nl, -1, err) < 0 || nl_link_get(&nl, t->link, &link, err) < 0)
		return -1;
	if (nl_parse_mac(link.mac, mac) != ETH_ALEN)
		return err_set(err, ERR_INVALID, "%s is no Ethernet interface", link.name);
	nft_begin(nft, false);
	nft_add_counter(nft, DROP_EGRESS);
	nft_add_chain(nft, chain);
	add_filters(&c);
	nft_add_hook(nft, FRAMES, NF_NETDEV_EGRESS, -1, links);
	accept_routed(nft, links->n > 1 ? links->v[0] : NULL);
	pass_type(nft, ETH_P_IP, chain);
	pass_type(nft, ETH_P_IPV6, chain);
	pass_type(nft, ETH_P_ARP, NULL);
	if (links->n > 1)
		pass_type(nft, ETH_P_SLOW, NULL);
	nft_rule(nft, FRAMES);
	nft_drop(nft, DROP_EGRESS);
	return nft_commit(nft,
		"Linux 5.16 with CONFIG_NETFILTER_EGRESS, CONFIG_NF_TABLES_NETDEV and CONFIG_IP_ROUTE_CLASSID, and for a bond CONFIG_NETWORK_SECMARK",
		err);
}
