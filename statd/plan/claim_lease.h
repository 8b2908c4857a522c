/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* How DHCP servers know the devices of a plan, and whether their leases are kept for a successor. */

#include "statd/claims/claim.h"
#include "statd/config/address_pool.h"

/* Whether the pool has DHCP with sendHostName or hostName, and so keeps the lease of a client that returns. pool may be NULL. */
bool pool_knows_clients(const struct address_pool *pool);

/* Whether the pod's owner must be read to decide if the lease is kept. */
bool plan_needs_owner(const struct plan *plan, const struct address_pool_list *pools);
/* pod may be NULL. */
bool pod_is_of_stateful_set(const json_t *pod);
/* Adds to what is learnt of each device that gets a lease. returns: a successor has the same name. */
void plan_learn_clients(struct plan *plan, const struct address_pool_list *pools, bool returns);
/* Whether the address is withheld because a server has refused it, or its lease has expired. */
bool lease_is_over(const struct alloc_row *row);
