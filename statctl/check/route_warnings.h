/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The warnings of `check` about routes that a node accepts, and that probably lead nowhere. The caller frees each
 * result; NULL: there is no warning. */

#include "statd/config/config.h"

/* Checks one route of these parameters. subnets: those that the link's addresses may be in, beside its static ones. */
char *route_why_doubtful(const struct device_config *config, const struct route_option *route,
	const struct ip_set *subnets);
/* Adds the subnets of its ranges. */
void address_pool_add_subnets(const struct address_pool *pool, struct ip_set *to);

/* Checks the routes of an address pool, and returns the first warning. network: the pool of its name, or NULL. */
char *address_pool_why_doubtful(const struct address_pool *pool, const struct pool *network);
/* Checks the routes and defaultRoute in a pool's parameters, and returns the first warning. */
char *pool_why_doubtful(const struct node_config_spec *spec, const struct pool *pool);
