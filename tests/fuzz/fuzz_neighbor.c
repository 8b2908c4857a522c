/* SPDX-License-Identifier: Apache-2.0 */
/* A packet of ARP or IPv6, as a probe's socket receives it. What it claims is the same after netclaim has announced it. */
#include <assert.h>

#include "netnsd/inspect/neighbor_packets.h"
#include "tests/fuzz/fuzz.h"

static void check_family(bool is_v6, const uint8_t *data, size_t size)
{
	struct neighbor_claim claim, again;
	struct neighbor_packet packet;
	bool is_claim;

	if (!neighbor_packet_parse(is_v6, data, size, &claim))
		return;
	assert(ip_prefix_is_v6(&claim.address) == is_v6);
	packet = neighbor_packet_build(
		&(struct neighbor_request){claim.address, claim.address, claim.mac, NULL});
	is_claim = neighbor_packet_parse(is_v6, packet.bytes, packet.size, &again);
	assert(is_claim && again.has_mac && !again.is_answer);
	assert(ip_address_equal(&again.address, &claim.address));
	assert(memcmp(again.mac, claim.mac, ETH_ALEN) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	check_family(false, data, size);
	check_family(true, data, size);
	return 0;
}
