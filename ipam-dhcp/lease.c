/* SPDX-License-Identifier: Apache-2.0 */
#include "ipam-dhcp/lease.h"

#include <arpa/inet.h>

struct in_addr lease_mask(uint8_t length)
{
	return (struct in_addr){htonl(length ? UINT32_MAX << (32 - length) : 0)};
}

struct ip_prefix lease_prefix(struct in_addr address, uint8_t length)
{
	struct ip_prefix prefix = {.bits = 32, .length = length};

	memcpy(prefix.bytes, &address, sizeof(address));
	return prefix;
}

struct ip_text lease_text(struct in_addr address)
{
	const struct ip_prefix ip = lease_prefix(address, 32);

	return ip_address_text(&ip);
}

/* The subnet of some leases is the address alone. Then the gateway is in none. */
static struct route_option route_of(const struct ip_prefix *own, const struct lease_route *route)
{
	const struct ip_prefix destination = lease_prefix(route->destination, route->length);
	const struct ip_prefix gateway = lease_prefix(route->gateway, 32);
	const bool has_gateway = route->gateway.s_addr != 0;
	const bool is_outside = has_gateway && !ip_prefix_has(own, &gateway);

	return (struct route_option){
		.destination = rec_ip_new(ip_prefix_text(&destination).s),
		.gateway = has_gateway ? rec_ip_new(ip_address_text(&gateway).s) : NULL,
		.on_link = {is_outside, is_outside},
	};
}

void lease_result(const struct lease *lease, struct address_result *ret)
{
	const struct ip_prefix own = lease_prefix(lease->address, lease->length);

	*ret = (struct address_result){.mtu = {lease->mtu, lease->mtu != 0}, .seconds = {lease->seconds, true}};
	strlist_add(&ret->addresses, ip_prefix_text(&own).s);
	for (size_t i = 0; i < lease->n_dns_servers; i++)
		strlist_add_once(&ret->dns_servers, lease_text(lease->dns_servers[i]).s);
	ret->routes.v = xcalloc(lease->n_routes, sizeof(*ret->routes.v));
	for (size_t i = 0; i < lease->n_routes; i++)
		ret->routes.v[ret->routes.n++] = route_of(&own, &lease->routes[i]);
}
