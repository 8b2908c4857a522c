/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* A range of an address pool: a part of a subnet, as the host-local plugin of CNI has it. */

#include "common/record/ip_set.h"
#include "common/record/rec.h"

#define MAX_RANGES                                                                             \
	64 /* of a network, before the fixed addresses of other networks split them */
/* Each of up to 256 networks can have a fixed address in both families, which splits another network's range. */
#define MAX_POOL_RANGES (MAX_RANGES + 2 * 256)

struct address_range {
	struct rec_ip *subnet;       /* "10.20.0.0/24" */
	struct rec_ip *first, *last; /* NULL: all addresses that hosts can have */
	struct rec_ip *gateway;      /* never given to a pod; NULL: none */
	char *stateful_set; /* "namespace/name", for whose pods it is reserved; NULL: none */
};
extern const struct rec_desc rec_address_range;

/* The addresses of a subnet that hosts can have. */
struct ip_span subnet_hosts(const struct ip_prefix *subnet);
/* The addresses that pods can get. The range was decoded by its record. */
struct ip_set address_range_set(const struct address_range *r);

/* ip_space_of() an element of spec.addressPools. */
uint32_t address_space_of_pool(const json_t *pool);
/* Adds the addresses of all its ranges in that space, but for those of StatefulSets. Returns false, and adds nothing,
 * if they need not be unique in the cluster (no ranges, or nodeLocal), or if a
 * range is invalid, for which every node refuses the whole spec. */
bool address_ranges_of_pool(const json_t *pool, struct ip_set *to);
/* The addresses that the pools of a spec reserve for StatefulSets. All nodes may have them. */
struct ip_set address_ranges_reserved(const json_t *spec);

/* The addresses of one element of a pool's ranges, in the default space; none if it is invalid or of a StatefulSet. */
struct ip_set address_range_decode_set(const json_t *range);
/* Appends a copy of the range for each span, with the span as rangeStart and rangeEnd. */
void address_range_add_pieces(json_t *list, const json_t *range, const struct ip_set *spans);
