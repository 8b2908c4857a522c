/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The field `subnets` of an address pool in a NodeConfig. A node's ranges are only its part, and
 * may show neither all subnets of the network nor their gateways. The field has the form of ranges:
 * first each range that names another gateway than its subnet has, then each subnet with its gateway.
 *
 * It is written only if the node's ranges say less, which keeps most NodeConfigs small.
 */

#include <jansson.h>

/* Returns that list for an element of spec.addressPools. The caller owns it. */
json_t *address_subnets_of(const json_t *pool);
/* Sets the field of a node's pool to such a list, or removes it if the pool's ranges say the same. */
void address_subnets_set(json_t *pool, const json_t *subnets);
