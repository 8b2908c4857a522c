/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/example_packet.h"

#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <netinet/tcp.h>
#include <linux/netfilter.h>
#include <net/if_arp.h>
#include <string.h>

#define IPV4_HEADER 20
#define IPV6_HEADER 40
#define ND_SIZE     32 /* with the option that has the sender's MAC address */

/* The two ends of a packet. */
struct ends {
	struct ip_prefix own, peer;
	const struct way *way;
	bool is_inbound;
};

static void put(struct example_packet *p, size_t at, const void *bytes, size_t size)
{
	memcpy(p->bytes + at, bytes, size);
	memset(p->known + at, 0xff, size);
}

static void put_byte(struct example_packet *p, size_t at, unsigned value)
{
	put(p, at, &(uint8_t){(uint8_t)value}, 1);
}

static void put_short(struct example_packet *p, size_t at, unsigned value)
{
	put(p, at, &(uint16_t){htons((uint16_t)value)}, 2);
}

/* Only the pod's own MAC address is known. */
static void put_sender_mac(struct example_packet *p, size_t at, const struct ends *e)
{
	uint8_t mac[ETH_ALEN];

	if (!e->is_inbound && e->way->mac &&
		parse_hex_pairs(e->way->mac, mac, sizeof(mac)) == ETH_ALEN)
		put(p, at, mac, sizeof(mac));
}

static void put_address(
	struct example_packet *p, size_t at, const struct ends *e, bool is_source)
{
	const struct ip_prefix *address = is_source == e->is_inbound ? &e->peer : &e->own;

	put(p, at, address->bytes, address->bits / 8);
}

static struct example_packet frame(const struct ends *e, uint8_t family)
{
	struct example_packet p = {.family = family,
		.is_inbound = e->is_inbound,
		.link = e->way->link,
		.ifindex = (uint32_t)e->way->ifindex.v,
		.is_ethernet = e->way->mac && strlen(e->way->mac) == 3 * ETH_ALEN - 1};

	put_sender_mac(&p, ETH_ALEN, e);
	put_short(&p, ETH_HLEN - 2,
		family == NFPROTO_ARP    ? ETH_P_ARP
		: family == NFPROTO_IPV6 ? ETH_P_IPV6
					 : ETH_P_IP);
	return p;
}

static struct example_packet ip_packet(const struct ends *e, uint8_t protocol)
{
	const bool is_v6 = ip_prefix_is_v6(&e->own);
	struct example_packet p = frame(e, is_v6 ? NFPROTO_IPV6 : NFPROTO_IPV4);

	p.protocol = is_v6 && protocol == IPPROTO_ICMP ? IPPROTO_ICMPV6 : protocol;
	p.transport = ETH_HLEN + (is_v6 ? IPV6_HEADER : IPV4_HEADER);
	put_byte(&p, ETH_HLEN, is_v6 ? 0x60 : 0x45);
	put_byte(&p, ETH_HLEN + (is_v6 ? 6 : 9), p.protocol);
	put_address(&p, ETH_HLEN + (is_v6 ? 8 : 12), e, true);
	put_address(&p, ETH_HLEN + (is_v6 ? 24 : 16), e, false);
	if (!is_v6) { /* it is no fragment, but may have "don't fragment" */
		put_short(&p, ETH_HLEN + 6, 0);
		p.known[ETH_HLEN + 6] = 0xbf;
	}
	return p;
}

/* --- the connection ----------------------------------------------------------------------- */

/* turn: 0 is the request, 1 its answer, and 2 the client's next packet. */
static struct example_packet packet_of_turn(
	const struct ends *e, const struct connection *c, uint8_t protocol, int turn)
{
	static const uint8_t tcp_flags[] = {TH_SYN, TH_SYN | TH_ACK, TH_ACK};
	struct example_packet p = ip_packet(e, protocol);

	p.is_answer = turn == 1;
	p.purpose = p.is_answer ? PACKET_ANSWER : PACKET_REQUEST;
	p.state = turn == 0 ? STATE_NEW : STATE_ESTABLISHED;
	if (p.protocol == IPPROTO_ICMP || p.protocol == IPPROTO_ICMPV6) {
		const bool is_v6 = p.protocol == IPPROTO_ICMPV6;

		put_byte(&p, p.transport,
			p.is_answer ? (is_v6 ? ICMP6_ECHO_REPLY : ICMP_ECHOREPLY)
				    : (is_v6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO));
		return p;
	}
	put_short(&p, p.transport + (p.is_answer ? 2 : 0), EXAMPLE_CLIENT_PORT);
	if (c->port.set)
		put_short(&p, p.transport + (p.is_answer ? 0 : 2), (unsigned)c->port.v);
	if (protocol == IPPROTO_TCP)
		put_byte(&p, p.transport + offsetof(struct tcphdr, th_flags), tcp_flags[turn]);
	return p;
}

/* --- finding the next hop's MAC address --------------------------------------------------- */

static struct example_packet arp_packet(const struct ends *e, bool is_answer)
{
	struct example_packet p = frame(e, NFPROTO_ARP);

	put_short(&p, ETH_HLEN, ARPHRD_ETHER);
	put_short(&p, ETH_HLEN + 2, ETH_P_IP);
	put_short(&p, ETH_HLEN + 4, ETH_ALEN << 8 | 4);
	put_short(&p, ETH_HLEN + 6, is_answer ? ARPOP_REPLY : ARPOP_REQUEST);
	put_sender_mac(&p, ETH_HLEN + 8, e);
	put_address(&p, ETH_HLEN + 14, e, true);
	put_address(&p, ETH_HLEN + 24, e, false);
	return p;
}

/* A solicitation goes to a group, or to the neighbor itself. Its destination therefore stays unknown. */
static struct example_packet discovery_packet(const struct ends *e, bool is_answer)
{
	struct example_packet p = ip_packet(e, IPPROTO_ICMP);

	put_short(&p, ETH_HLEN + 4, ND_SIZE);
	put_byte(&p, ETH_HLEN + 7, UINT8_MAX);
	put_short(&p, p.transport,
		is_answer ? ND_NEIGHBOR_ADVERT << 8 : ND_NEIGHBOR_SOLICIT << 8);
	put_address(&p, p.transport + 8, e, is_answer);
	put_sender_mac(&p, p.transport + 26, e);
	if (!is_answer)
		memset(p.known + ETH_HLEN + 24, 0, sizeof(e->own.bytes));
	return p;
}

static size_t add_neighbor_packets(struct ends e, struct example_packet *out)
{
	size_t n = 0;

	if (e.way->gateway)
		e.peer = ip_prefix_from(e.way->gateway);
	if (e.way->role.v > ROLE_CLUSTER || e.way->next_hop.v == HOP_STATIC ||
		e.peer.bits != e.own.bits)
		return 0;
	for (int turn = 0; turn < 4; turn++, n++) {
		const bool is_answer = turn % 2;

		e.is_inbound = turn == 1 || turn == 2;
		out[n] = (ip_prefix_is_v6(&e.own) ? discovery_packet : arp_packet)(
			&e, is_answer);
		out[n].purpose = PACKET_NEIGHBOR;
		out[n].state = STATE_UNTRACKED;
		out[n].is_to_group = !is_answer;
	}
	return n;
}

size_t example_packets(const struct netns_inspect *request, uint8_t protocol,
	struct example_packet out[static MAX_EXAMPLE_PACKETS])
{
	const struct connection_ways *w = request->ways;
	const struct ends sending = {
		ip_prefix_from(w->address), ip_prefix_from(request->peer), w->out, false};
	const struct ends receiving = {sending.own, sending.peer, w->in, true};
	const int n_turns = w->in && w->in->link ? 3 : 1;
	size_t n = 0;

	for (int turn = 0; turn < n_turns; turn++, n++) {
		const bool is_inbound =
			n_turns > 1 && request->connection->is_inbound.v == (turn != 1);

		out[n] = packet_of_turn(is_inbound ? &receiving : &sending, request->connection,
			protocol, turn);
		out[n].is_to_group = w->is_group.v;
		out[n].may_be_rerouted =
			!is_inbound && w->unbound && !str_equal(w->unbound->link, w->out->link);
	}
	return n_turns > 1 ? n + add_neighbor_packets(sending, out + n) : n;
}
