/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The subnets of an address pool with ranges, and their gateways. The answers are the same on every
 * node, whichever addresses it may give out. Each function accepts a pool that is NULL.
 */

#include "statd/config/address_pool.h"

bool pool_has_family(const struct address_pool *pool, bool v6);
/* The subnet that has this address, or none. Of nested subnets, that with the address's own length counts. */
struct ip_prefix pool_subnet_of(
	const struct address_pool *pool, const struct ip_prefix *address);
/* An address has the gateway of its subnet, unless its range names another. NULL: there is none. */
const struct rec_ip *pool_gateway_of(
	const struct address_pool *pool, const struct ip_prefix *address);
/* Whether the address is the gateway of any subnet or range. */
bool pool_has_gateway(const struct address_pool *pool, const struct ip_prefix *address);
/* Appends the gateways of all subnets and ranges. The caller sorts the set. */
void pool_append_gateways(const struct address_pool *pool, struct ip_set *to);
/* Returns an object whose keys are the pool's subnets and gateways. The caller owns it. */
json_t *pool_subnets_and_gateways(const struct address_pool *pool);
