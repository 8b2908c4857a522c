/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Gives claims addresses from the pools of the node's configuration.
 *
 * There is no list of what is in use: the addresses are in the parameters of the claims that have them, and so in the
 * node's records. A claim keeps its address as long as its device, and what frees the device frees the address.
 */

#include "common/wire/api_address.h"
#include "statd/addresses/address_wants.h"
#include "statd/addresses/freed_addresses.h"
#include "statd/addresses/remembered.h"
#include "statd/addresses/taken_addresses.h"
#include "statd/config/config.h"
#include "statd/tables/schema.h"

#define CURE_OF_ORDINAL "That pod has the address from an earlier range: delete it, so that it gets its new address"

/* What was given last, and what could not be given. */
struct address_turns {
	struct strmap last; /* subnet -> address */
	struct address_wants wants;
	struct taken_addresses taken;
	struct freed_addresses freed;
	struct remembered remembered; /* for the names of commands; empty in a cluster */
};
void address_turns_fini(struct address_turns *turns);

/* Who needs addresses, and what is in use beside the rows. */
struct address_use {
	struct address_owner owner;
	const struct alloc_row *replaced; /* its row does not count; NULL: none is replaced */
	struct strlist *given;            /* to other devices of the claim, which have no rows yet; what is given is added */
	bool has_hidden_fields;           /* the node writes no status, so the operator does not hear of it */
	bool has_operator;                /* the operator divides the node's ranges */
	const json_t *shortages;          /* address pool -> the operator's text on who has its addresses; may be NULL */
	const struct pool *network;       /* of the device; may be NULL */
};

/* Gives the device the addresses of the pool that its parameters name: one of each family that the pool has, which is
 * that of the pod's ordinal, or else the owner's last one, or else of the first range with a free one. It gives only the routers and routes if they name none, if the
 * pod's annotation names the addresses, or if a plugin or a DHCP server is asked later. ERR_INVALID: there is no such pool, it has
 * no address for this pod, or the interface has as many addresses as it can have. ERR_BUSY: no address is free. */
[[nodiscard]] int claim_take_addresses(const struct address_pool_list *pools, const struct tables *tables,
	const struct address_use *use, struct address_turns *turns, struct device_config *config, struct err *err);

/* An address of a range that has turned out to be taken. */
struct address_swap {
	size_t at;           /* its index in the parameters */
	uint64_t search_ms;  /* for how long addresses have been tried for this device */
	const char *namespace, *claim_name, *pod_uid;
	const struct pool *network; /* of the device; may be NULL */
};
/* Gives the device another address of the same family from its pool, and the routes for it. The node's addresses in turns must be up to
 * date. If none is free, ERR_BUSY while pods have some, and else ERR_CONFLICT. */
[[nodiscard]] int claim_replace_address(const struct address_pool_list *pools, const struct tables *tables, struct address_turns *turns,
	const struct address_swap *swap, struct device_config *config, struct err *err);

/* Fails if the interface cannot have that many addresses. */
[[nodiscard]] int config_add_addresses(struct device_config *config, const struct strlist *addresses, enum address_origin origin, struct err *err);

/* The address space of the device's address pool. If that pool was removed, the space that it had. NULL: the default one. */
const char *config_address_space(const struct address_pool_list *pools, const struct device_config *config);
/* Records the pool's address space, which is needed if the pool is removed. pool may be NULL. */
void config_take_address_space(const struct address_pool *pool, struct device_config *config);

/* An address of a range that both rows have in one address space; NULL if there is none. */
const struct rec_ip *rows_shared_address(const struct address_pool_list *pools, const struct alloc_row *row, const struct alloc_row *other);

/* The addresses of all claims that have a pool, each in its address space. Leases and pools with nodeLocal are left out. */
struct ip_set claim_pool_addresses(const struct address_pool_list *pools, const struct tables *tables);
/* Adds the addresses that are skipped in the ranges of pools without nodeLocal. */
void claim_add_skipped(const struct address_pool_list *pools, const struct taken_addresses *taken, struct ip_set *to);
/* How many more pods could get addresses from the pool's ranges, as far as the node knows. */
int64_t claim_count_free(const struct address_pool *pool, const struct tables *tables, const struct taken_addresses *taken);
