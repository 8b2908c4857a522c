/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The addresses of the shorthand spec.networks, as address pools. Pure functions of unchecked trees.
 * statd/config/networks.h expands the rest, which only a node needs to know.
 */

#include "common/kube/objects/address_pool_fields.h"

extern const struct rec_desc rec_shared_addresses; /* ADDRESS_POOL_SHARED_FIELDS */
/* Copies each field of the table that the network has, and `to` does not have yet. */
void network_copy_fields(json_t *to, const json_t *network, const struct rec_desc *table);

/* Whether it has subnet or address. Its field gateway then becomes a part of that range. */
bool network_has_own_range(const json_t *network);
/* The ranges that a network's subnet, range, address, gateway, ranges and exclude stand for, as a new
 * list, which may be empty. NULL: err names the invalid field. */
json_t *network_ranges(const json_t *network, struct err *err);
/* The address pool of a network, the caller's; NULL if it has no addresses of its own, or if
 * network_ranges() fails. Other mistakes give a pool that is invalid. */
json_t *network_address_pool(const json_t *network);
/* The same, but NULL unless the pool has valid ranges that the operator divides. */
json_t *network_divided_pool(const json_t *network);

/* A network's address is fixed if it is the only one of its family. Both functions take a result of
 * network_address_pool(). The first adds the pool's fixed addresses to a set. The second removes
 * those of other networks from the pool's ranges. */
void network_pool_add_fixed(const json_t *pool, struct ip_set *to);
void network_pool_leave_out_fixed(json_t *pool, const struct ip_set *fixed);

/* A spec with the same meaning, the caller's, in which each network with valid ranges that are
 * unique in the cluster names an address pool instead. It shares what is unchanged with spec. */
json_t *spec_with_address_pools(const json_t *spec);

/* The addresses of all such ranges of a spec, in either form, less those of StatefulSets. */
struct ip_set address_ranges_of_spec(const json_t *spec);
