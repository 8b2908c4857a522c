/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/neighbor_packets.h"

#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/ip6.h>

#define ND_HOP_LIMIT 255
#define IPV4_BYTES   4

/* An advertisement has the same form as a solicitation, with flags. */
struct discovery {
	struct ip6_hdr ip;
	struct nd_neighbor_advert nd;
	struct nd_opt_hdr option;
	uint8_t mac[ETH_ALEN];
};
static_assert(sizeof(struct discovery) == NEIGHBOR_PACKET_MAX, "it has no padding");

static void build_arp(const struct neighbor_request *r, struct neighbor_packet *to)
{
	struct ether_arp arp = {.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN,
					IPV4_BYTES, htons(ARPOP_REQUEST)}};

	memcpy(arp.arp_sha, r->source_mac, ETH_ALEN);
	memcpy(arp.arp_spa, r->source.bytes, IPV4_BYTES);
	memcpy(arp.arp_tpa, r->target.bytes, IPV4_BYTES);
	memset(to->destination, 0xff, ETH_ALEN);
	to->size = sizeof(arp);
	memcpy(to->bytes, &arp, to->size);
}

/* RFC 4443, 2.3. The addresses are the last part of the header, so they and the message are one run of bytes. */
static uint16_t checksum_of(const struct discovery *d, size_t size)
{
	const uint8_t *bytes = (const uint8_t *)d;
	uint32_t sum = (uint32_t)(size - sizeof(d->ip)) + IPPROTO_ICMPV6;

	for (size_t at = offsetof(struct discovery, ip.ip6_src); at < size; at += 2)
		sum += (uint32_t)bytes[at] << 8 | bytes[at + 1];
	while (sum > UINT16_MAX)
		sum = (sum & UINT16_MAX) + (sum >> 16);
	return htons((uint16_t)~sum);
}

/* A solicitation to all goes to the target's solicited-node group (RFC 4291, 2.7.1), and an announcement to all nodes. */
static struct ip_prefix destination_of(const struct neighbor_request *r, bool announces)
{
	struct ip_prefix group = ip_prefix_from(announces ? "ff02::1" : "ff02::1:ff00:0");

	if (!announces)
		memcpy(group.bytes + 13, r->target.bytes + 13, 3);
	return r->target_mac ? r->target : group;
}

static void build_discovery(const struct neighbor_request *r, struct neighbor_packet *to)
{
	const bool announces = ip_address_equal(&r->source, &r->target);
	const struct ip_prefix destination = destination_of(r, announces);
	struct discovery d = {
		.option = {announces ? ND_OPT_TARGET_LINKADDR : ND_OPT_SOURCE_LINKADDR, 1}};

	to->size = r->source.bits ? sizeof(d) : offsetof(struct discovery, option);
	d.ip.ip6_vfc = 6 << 4;
	d.ip.ip6_plen = htons((uint16_t)(to->size - sizeof(d.ip)));
	d.ip.ip6_nxt = IPPROTO_ICMPV6;
	d.ip.ip6_hlim = ND_HOP_LIMIT;
	memcpy(&d.ip.ip6_src, r->source.bytes, sizeof(r->source.bytes));
	memcpy(&d.ip.ip6_dst, destination.bytes, sizeof(destination.bytes));
	d.nd.nd_na_type = announces ? ND_NEIGHBOR_ADVERT : ND_NEIGHBOR_SOLICIT;
	d.nd.nd_na_flags_reserved = announces ? ND_NA_FLAG_OVERRIDE : 0;
	memcpy(&d.nd.nd_na_target, r->target.bytes, sizeof(r->target.bytes));
	memcpy(d.mac, r->source_mac, ETH_ALEN);
	d.nd.nd_na_cksum = checksum_of(&d, to->size);
	memcpy(to->bytes, &d, to->size);
	to->destination[0] = to->destination[1] = 0x33; /* RFC 2464, 7 */
	memcpy(to->destination + 2, destination.bytes + 12, 4);
}

struct neighbor_packet neighbor_packet_build(const struct neighbor_request *request)
{
	struct neighbor_packet packet = {};

	(ip_prefix_is_v6(&request->target) ? build_discovery : build_arp)(request, &packet);
	if (request->target_mac)
		memcpy(packet.destination, request->target_mac, ETH_ALEN);
	return packet;
}

static bool parse_arp(const uint8_t *bytes, size_t size, struct neighbor_claim *ret)
{
	struct ether_arp arp;

	if (size < sizeof(arp))
		return false;
	memcpy(&arp, bytes, sizeof(arp));
	*ret = (struct neighbor_claim){.address = {.bits = 32, .length = 32},
		.has_mac = true,
		.is_answer = arp.arp_op == htons(ARPOP_REPLY)};
	memcpy(ret->address.bytes, arp.arp_spa, IPV4_BYTES);
	memcpy(ret->mac, arp.arp_sha, ETH_ALEN);
	return arp.arp_pro == htons(ETH_P_IP) && arp.arp_hln == ETH_ALEN &&
	       arp.arp_pln == IPV4_BYTES;
}

static bool parse_advertisement(const uint8_t *bytes, size_t size, struct neighbor_claim *ret)
{
	struct discovery d = {};

	if (size < offsetof(struct discovery, option))
		return false;
	memcpy(&d, bytes, MIN(size, sizeof(d)));
	*ret = (struct neighbor_claim){.address = {.bits = 128, .length = 128},
		.has_mac = size >= sizeof(d) && d.option.nd_opt_type == ND_OPT_TARGET_LINKADDR,
		.is_answer = d.nd.nd_na_flags_reserved & ND_NA_FLAG_SOLICITED};
	memcpy(ret->address.bytes, &d.nd.nd_na_target, sizeof(ret->address.bytes));
	memcpy(ret->mac, d.mac, ETH_ALEN);
	return d.ip.ip6_nxt == IPPROTO_ICMPV6 && d.ip.ip6_hlim == ND_HOP_LIMIT &&
	       d.nd.nd_na_type == ND_NEIGHBOR_ADVERT;
}

bool neighbor_packet_parse(
	bool is_v6, const uint8_t *bytes, size_t size, struct neighbor_claim *ret)
{
	return (is_v6 ? parse_advertisement : parse_arp)(bytes, size, ret);
}
