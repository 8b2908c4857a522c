/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Pools of IP addresses for the interfaces of pods: ranges of subnets, as the host-local plugin of CNI has them, or
 * whatever an IPAM plugin of CNI or a DHCP server has. */

#include "common/kube/objects/address_pool_fields.h"
#include "statd/config/title.h"

extern const struct rec_desc rec_address_pool;

struct address_pool_list {
	struct REC_LIST(struct address_pool) pools;
};
/* NULL: there is none of this name, or an argument is NULL. */
const struct address_pool *address_pool_find(const struct address_pool_list *pools, const char *name);
const struct address_pool *address_pool_named_in(
	const struct address_pool_list *pools, const struct device_config *config);
struct title address_pool_title(const struct address_pool *pool);

/* Loops over interface.addresses of a configuration, which may be NULL. */
#define FOR_EACH_ADDRESS(option, config)                                                       \
	LIST_FOR_EACH (                                                                        \
		const struct address_option, option, &config_interface(config)->addresses)

/* Fails with the reason if no claim may use this valid pool. */
[[nodiscard]] int address_pool_check_safe(const struct address_pool *pool, struct err *err);
/* Fails with ERR_BUSY if the operator has no addresses of a family for this node. */
[[nodiscard]] int address_pool_check_part(const struct address_pool *pool, struct err *err);
/* The name of its plugin, the caller's; NULL: it has none. */
char *address_pool_plugin(const struct address_pool *pool);

/* Whether its addresses come from ranges, even if the node has no part of them. pool may be NULL. */
bool address_pool_has_ranges(const struct address_pool *pool);
/* The addresses of all its ranges that are for any pod, without their address space. */
struct ip_set address_pool_set(const struct address_pool *pool);
/* Adds the addresses of the ranges of StatefulSets in the address space of this name, which may be NULL. */
void address_pools_add_reserved(const struct address_pool_list *pools, const char *space, struct ip_set *to);

/* Whether the name ends as that of a StatefulSet's pod does, like "db-0". name may be NULL. */
bool pod_name_ordinal(const char *name, int64_t *ret);
/* The range of this family that is reserved for the pod's StatefulSet; NULL: none. The names may be NULL. */
const struct address_range *address_pool_range_of_pod(
	const struct address_pool *pool, const char *namespace, const char *pod_name, bool v6);
/* Address n of a range, from 0, with the length of its subnet. The caller frees it. NULL: it has fewer. */
char *address_range_at(const struct address_range *r, uint64_t n);

/* A free address with the length of its subnet, the caller's to free: the first behind `last`, which was given last,
 * so that an address is given again as late as possible. in_use: addresses of any subnets. last may be NULL. NULL: all
 * are in use. */
char *address_range_next(const struct address_range *r, const struct ip_set *in_use, const char *last);
