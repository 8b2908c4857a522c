/* SPDX-License-Identifier: Apache-2.0 */
#include "ipam-dhcp/lease.h"

#include <arpa/inet.h>

struct in_addr lease_mask(uint8_t length)
{
	return (struct in_addr){htonl(length ? UINT32_MAX << (32 - length) : 0)};
}

static char *text_of(struct in_addr address)
{
	char text[INET_ADDRSTRLEN];

	return xstrdup(inet_ntop(AF_INET, &address, text, sizeof(text)));
}

static char *prefix_of(struct in_addr address, uint8_t length)
{
	cleanup_free char *text = text_of(address);

	return xasprintf("%s/%u", text, length);
}

static bool is_in_subnet(const struct lease *lease, struct in_addr address)
{
	return ((lease->address.s_addr ^ address.s_addr) & lease_mask(lease->length).s_addr) == 0;
}

/* The subnet of some leases is the address alone. Then the gateway is in none. */
static struct route_option route_of(const struct lease *lease, const struct lease_route *route)
{
	const bool has_gateway = route->gateway.s_addr != 0;
	const bool is_outside = has_gateway && !is_in_subnet(lease, route->gateway);

	return (struct route_option){
		.destination = prefix_of(route->destination, route->length),
		.gateway = has_gateway ? text_of(route->gateway) : NULL,
		.on_link = {is_outside, is_outside},
	};
}

void lease_result(const struct lease *lease, struct address_result *ret)
{
	cleanup_free char *address = prefix_of(lease->address, lease->length);

	*ret = (struct address_result){.mtu = {lease->mtu, lease->mtu != 0}};
	strlist_add(&ret->addresses, address);
	ret->routes.v = xcalloc(lease->n_routes, sizeof(*ret->routes.v));
	for (size_t i = 0; i < lease->n_routes; i++)
		ret->routes.v[ret->routes.n++] = route_of(lease, &lease->routes[i]);
}
