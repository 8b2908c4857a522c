/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Pools of IP addresses for the interfaces of pods: ranges of subnets, as the host-local plugin of CNI has them, or
 * whatever an IPAM plugin of CNI or a DHCP server has. */

#include "common/record/address_range.h"
#include "common/wire/api.h"
#include "common/parameters/link_options.h"
#include "common/record/rec.h"

#define MAX_PER_NODE 65536

struct address_pool {
	char *name;
	/* one of these */
	struct REC_LIST(struct address_range) ranges;
	struct packed *ipam; /* the "ipam" of a network configuration of CNI */
	struct empty *dhcp;  /* a server in the device's network */
	struct REC_LIST(struct route_option) routes; /* of pods whose claims ask for no routes */
	struct rec_bool conflict_detection; /* unset: for ranges in a subnet of the node */
	/* of ranges, for operatord and from it */
	struct rec_bool node_local;
	struct rec_int per_node;
	struct strlist without_part; /* subnets of which it has none for this node */
	struct rec_bool reconciler_disabled; /* of whereabouts */
};
extern const struct rec_desc rec_address_pool;

struct address_pool_list {
	struct REC_LIST(struct address_pool) pools;
};
/* NULL: there is none of this name. */
const struct address_pool *address_pool_find(const struct address_pool_list *pools, const char *name);
/* Whether any of them has a plugin, or DHCP. */
bool address_pools_have_plugin(const struct address_pool_list *pools);
bool address_pools_have_dhcp(const struct address_pool_list *pools);

/* Fails with the reason if no claim may use this valid pool. */
int address_pool_check_safe(const struct address_pool *pool, struct err *err);
/* Fails with ERR_BUSY if the operator has no addresses of a family for this node. */
int address_pool_check_part(const struct address_pool *pool, struct err *err);
/* The name of its plugin, the caller's; NULL: it has none. */
char *address_pool_plugin(const struct address_pool *pool);

/* The addresses of all its ranges. */
struct ip_set address_pool_set(const struct address_pool *pool);

/* A free address with the length of its subnet, the caller's to free: the first behind `last`, which was given last,
 * so that an address is given again as late as possible. in_use: addresses of any subnets. last may be NULL. NULL: all
 * are in use. */
char *address_range_next(const struct address_range *r, const struct ip_set *in_use, const char *last);
