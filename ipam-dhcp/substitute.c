/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An ipvlan child has its parent's MAC address. A server with a reservation for that address, or
 * with a lease without a client identifier, takes the child for the node. The child must not answer
 * such an offer: in dnsmasq (src/rfc2131.c) a REQUEST takes over the node's lease, and a DECLINE
 * deletes the lease and disables the reservation for a while. So the child asks again as another
 * client. That also helps any device if the server's range includes an address of the node.
 *
 * The link's own address is tried first, because a switch with DHCP snooping may drop a message
 * whose "chaddr" is not the source of the frame.
 */
#include "ipam-dhcp/substitute.h"

#include <string.h>

#include "common/base/siphash.h"

#define MAC_MULTICAST 0x01
#define MAC_LOCAL     0x02

/* Stored leases depend on the result, so it must be the same in every release. */
static void derive_mac(const char *device, unsigned index, uint8_t ret[static MAC_SIZE])
{
	const uint8_t key[SIPHASH_KEY_SIZE] = {(uint8_t)index};
	const uint64_t hash = siphash24(key, device, strlen(device));

	for (unsigned i = 0; i < MAC_SIZE; i++)
		ret[i] = (uint8_t)(hash >> 8 * i);
	ret[0] = (uint8_t)((ret[0] & ~MAC_MULTICAST) | MAC_LOCAL);
}

void substitute_set(struct client_id *id, const uint8_t mac[static MAC_SIZE])
{
	memcpy(id->mac, mac, MAC_SIZE);
	memcpy(id->duid_mac, mac, MAC_SIZE);
	id->text = NULL;
	id->is_substitute = true;
}

void substitute_use(struct client_id *id, unsigned index)
{
	uint8_t mac[MAC_SIZE];

	derive_mac(id->device, index, mac);
	substitute_set(id, mac);
}

void substitute_restore(struct client_id *id, const uint8_t mac[static MAC_SIZE])
{
	uint8_t derived[MAC_SIZE];

	for (unsigned i = 0; i < MAX_SUBSTITUTES; i++) {
		derive_mac(id->device, i, derived);
		if (memcmp(derived, mac, MAC_SIZE) == 0)
			substitute_use(id, i);
	}
}
