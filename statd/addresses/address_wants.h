/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The claims that wait for an address. The node reports them to the operator.
 *
 * The kubelet does not say that it has given up a pod. It repeats a refused prepare every 60 to
 * 90 s, so a want ends when its claim has not asked for twice that time, or is deleted.
 */

#include "common/record/rec.h"
#include "statd/config/address_pool.h"

#define ADDRESS_WANT_MS 180000

struct address_want {
	char *pool, *namespace, *claim;
	bool lacks[2];         /* IPv4, IPv6 */
	struct ip_set blocked; /* as in address_wants_block() */
	uint64_t asked_ms;     /* when the claim last asked, on the clock of now_ms() */
	uint64_t seen_ms;      /* when it last asked, or was looked up in the API server */
};

struct address_wants {
	struct address_want *v;
	size_t n;
	bool has_changed; /* since the node's status was last asked to follow */
};

/* Records whether a claim has found no address of this family. Does nothing for a pool with nodeLocal. */
void address_wants_set(struct address_wants *wants, const struct address_pool *pool,
	const char *namespace, const char *claim, bool is_v6, bool is_lacking);
/* Records addresses that a waiting claim cannot take, because its pod has them in another address space. The node reports
 * them as in use, so that the operator gives it others. */
void address_wants_block(struct address_wants *wants, const struct address_pool *pool,
	const char *namespace, const char *claim, const struct ip_set *addresses);
/* Ends all wants of a claim. */
void address_wants_end(struct address_wants *wants, const char *namespace, const char *claim);
/* Ends the wants whose time has passed, and those of pools that the operator does not divide. */
void address_wants_expire(
	struct address_wants *wants, const struct address_pool_list *pools, uint64_t at_ms);
/* Adds the subnets in which claims wait. */
void address_wants_subnets(const struct address_wants *wants,
	const struct address_pool_list *pools, struct strlist *to);
void address_wants_fini(struct address_wants *wants);

/* Whether the operator divides the ranges of this pool, which may be NULL; or of any of these. */
bool address_pool_is_divided(const struct address_pool *pool);
bool address_pools_are_divided(const struct address_pool_list *pools);
