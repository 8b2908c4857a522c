/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The default guard against spoofing, for a pool that does not set antiSpoofing. Only the pod's capabilities and what
 * the administrator has written or allowed exempt a link from it, never a claim.
 */

#include "statd/claims/claim.h"
#include "statd/config/pool.h"

/* Whether the guard of a device depends on a pod that was not read for it yet. */
bool plan_needs_capabilities(const struct plan *plan);
/* Adds the pod's capabilities to what is learnt of these devices. */
void plan_learn_capabilities(struct plan *plan, const json_t *pod);

/* Why the link gets no such guard, whatever antiSpoofing says; NULL: it is not exempt. pool may be NULL. */
const char *guard_exemption(const struct pool *pool, const struct alloc_row *row);
/* The value that row->is_guarded is to have. That of a bond's first member counts for the bond. */
struct rec_bool guard_wanted(const struct pool_list *pools, const struct alloc_row *row);
/* Fails if the claim asks for addresses that the guard would drop. */
[[nodiscard]] int guard_fits_row(const struct alloc_row *row, struct err *err);
/* Whether the kernel forms IPv6 addresses for the link in the prefixes that routers advertise. */
bool link_has_autoconf(const struct alloc_row *row);
