/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What a DHCP server has leased: an address, for some time, and the routes that belong to it. */

#include <netinet/in.h>

#include "common/base/ip.h"
#include "common/wire/api_address.h"

#define LEASE_FOREVER UINT32_MAX /* as DHCP has it: RFC 2131, 3.3 */
#define MIN_LEASE_S   10 /* a shorter one would end before its renewal is repeated */
#define MAC_SIZE      6

struct lease_route {
	struct in_addr destination;
	uint8_t length;         /* of the destination's prefix */
	struct in_addr gateway; /* 0: the destination is on the link */
};

struct lease {
	struct in_addr address, server;
	uint8_t length; /* of the subnet's prefix */
	uint32_t seconds, renew_s, rebind_s; /* renew_s <= rebind_s <= seconds */
	uint16_t mtu;                        /* 0: the server names none */
	struct lease_route routes[MAX_LINK_ROUTES];
	size_t n_routes;
	struct in_addr dns_servers[MAX_DNS_SERVERS];
	size_t n_dns_servers;
	bool has_bad_routes; /* the option with routes is damaged, and was ignored */
};

/* Fills *ret with the address and the routes, as statd gets them; the caller frees it by its record. */
void lease_result(const struct lease *lease, struct address_result *ret);

/* Bits of the prefix of this length, in network order. */
struct in_addr lease_mask(uint8_t length);
/* An address in the forms of common/base/ip.h. */
struct ip_prefix lease_prefix(struct in_addr address, uint8_t length);
struct ip_text lease_text(struct in_addr address);
