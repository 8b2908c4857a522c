/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The packets of ARP (RFC 826) and neighbor discovery (RFC 4861) on Ethernet, without their Ethernet header. Pure functions. */

#include <net/ethernet.h>

#include "common/base/ip.h"
#include "common/base/util.h"

#define NEIGHBOR_PACKET_MAX 72 /* an IPv6 header, a solicitation and one option */

struct neighbor_request {
	struct ip_prefix target;
	/* None makes it an ARP probe (RFC 5227, 2.1.1), or the solicitation of duplicate address detection (RFC 4862, 5.4.2).
	 * No host updates its cache from these. The target itself makes it an announcement. */
	struct ip_prefix source;
	const uint8_t *source_mac;
	const uint8_t *target_mac; /* NULL: all hosts are asked */
};

struct neighbor_packet {
	uint8_t destination[ETH_ALEN];
	uint8_t bytes[NEIGHBOR_PACKET_MAX];
	size_t size;
};
struct neighbor_packet neighbor_packet_build(const struct neighbor_request *request);

/* What a packet says: that a host has an address. */
struct neighbor_claim {
	struct ip_prefix address;
	uint8_t mac[ETH_ALEN];
	bool has_mac;   /* the answer to a unicast solicitation need not have it */
	bool is_answer; /* otherwise it is the host's own request */
};
/* Returns false for any other packet. */
bool neighbor_packet_parse(
	bool is_v6, const uint8_t *bytes, size_t size, struct neighbor_claim *ret);
