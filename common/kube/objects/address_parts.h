/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Moves a node's part of the address ranges from a newer spec into an older one. So a node gets
 * addresses while it runs an older spec: because a rollout has not reached it, or because it
 * refuses the newer spec.
 */

#include <jansson.h>
#include <stdint.h>

/* Both arguments are the addressPools of a NodeConfig, and may be NULL. Returns the older pools with
 * the ranges of the newer ones, owned by the caller, or NULL if that changes nothing.
 *
 * A pool takes the ranges of the newer pool that shares a subnet and the address space with it, and has the same name or one
 * that the older spec lacks. It keeps its families, its gateways, its ranges of StatefulSets and all other settings. */
json_t *address_pools_with_parts(const json_t *older, const json_t *newer);

/* Whether a node's part of n addresses is large enough while so many of them are in use. */
static inline bool part_has_room(uint64_t n, uint64_t n_used)
{
	return n - n_used > n / 4;
}
