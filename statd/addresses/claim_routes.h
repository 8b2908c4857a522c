/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What comes with a link's addresses: its routers, routes and MTU. These pure functions compute
 * that from the origin of each address, for a new pod and for a running one.
 */

#include "common/wire/api_address.h"
#include "statd/config/address_pool.h"
#include "statd/config/pool.h"

/* Where a link's addresses come from. */
struct address_source {
	const struct address_pool
		*pool; /* NULL: the link names none, or the node has none of that name */
	const struct address_result
		*offer; /* the answer of its plugin or DHCP server, or NULL */
	/* The link's network or pool, and the address pool in its parameters. Their gateways apply also if the
	 * link has its addresses from elsewhere. Each may be NULL. */
	const struct pool *network;
	const struct address_pool *of_network;
};
/* Without an offer. network may be NULL. */
struct address_source address_source_of(const struct address_pool_list *pools,
	const struct pool *network, const struct device_config *config);

/* Whether the source still gives addresses of the kind and subnet that the link has. */
bool routes_fit_source(const struct address_source *source, const struct device_config *config);

/* Replaces the link's routers, and its routes unless these are the claim's own. In a family for
 * which the link has no address in the pool's subnets it keeps the routes of `before`, which is
 * NULL for a new link. */
void routes_describe(const struct address_source *source, const struct device_config *before,
	struct device_config *config);
/* Whether a link that has no addresses yet may get a default route from its parameters, its address pool,
 * a plugin or a DHCP server. pools may be NULL. */
bool routes_may_have_default(
	const struct address_pool_list *pools, const struct device_config *config);
/* Sets or clears the MTU that the link has from its DHCP server. offer may be NULL. */
void routes_describe_mtu(const struct address_result *offer, struct device_config *config);

/* Replaces the default routes by those of the pod's annotation, as soon as the device has an address, or at once if it
 * has only SLAAC. */
void config_use_default_gateways(struct device_config *config);
/* Whether a link lacks a default route of this family, although a new pod with its parameters could get one. */
bool routes_miss_default(const struct device_config *config, bool v6);
/* Whether the link has an address of this family. */
bool config_has_family(const struct device_config *config, bool v6);
/* Whether this gateway of the annotation will never get its route. */
bool config_ignores_gateway(const struct device_config *config, const char *gateway);
#define DEFAULT_ROUTE_IS_OUTSIDE                                                               \
	"default-route: \"%s\" is in no subnet of the interface. Correct the gateway in the annotation, and create the pod again."
/* Refuses a gateway of the annotation that the link cannot reach, and a route with viaRouter that has got no gateway.
 * source: of the device's addresses, for the message. */
[[nodiscard]] int config_check_routers(
	const struct device_config *config, const char *source, struct err *err);

/* The subnet that this address of a range now has, if that is wider than its own and the link has no route to it. Else none. */
struct ip_prefix config_grown_subnet(const struct address_pool *pool,
	const struct device_config *config, const struct address_option *option);

/* Whether the device has an address of a range whose subnet the pool no longer has. It then keeps its routes of that family. */
bool config_has_former_subnet(
	const struct address_pool *pool, const struct device_config *config);
