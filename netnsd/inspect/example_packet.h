/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The packets that a connection needs, as frames in which only some bits are known. They are never sent. */

#include <net/ethernet.h>
#include <net/if.h>

#include "common/wire/api_diagnosis.h"

enum tracking_state { STATE_NEW, STATE_ESTABLISHED, STATE_UNTRACKED };

struct example_packet {
	enum packet_purpose purpose;
	uint8_t family;   /* NFPROTO_IPV4, NFPROTO_IPV6 or NFPROTO_ARP */
	uint8_t protocol; /* IPPROTO_* */
	size_t transport; /* offset of that protocol's header; 0: it has none */
	uint8_t bytes[96], known[96];
	enum tracking_state state;
	bool is_inbound, is_answer, is_to_group;
	const char *link; /* by which it arrives or leaves */
	uint32_t ifindex;
	bool is_ethernet;
	bool may_be_rerouted; /* it may pass the hook output with another link */
};

#define MAX_EXAMPLE_PACKETS 7

/* Lists the request first. protocol: IPPROTO_TCP, IPPROTO_UDP, IPPROTO_SCTP, or IPPROTO_ICMP for a ping of either family. 
 * request->peer, ->connection, ->ways->address and ->ways->out->link must be set. Returns the number of packets. */
size_t example_packets(const struct netns_inspect *request, uint8_t protocol,
	struct example_packet out[static MAX_EXAMPLE_PACKETS]);
