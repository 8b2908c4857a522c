/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The subnets in which a claim waits for an address. The node reports them to the operator.
 *
 * The kubelet does not say that it has given up a pod. It repeats a refused prepare every 60 to
 * 90 s, so a want ends when no claim has asked for twice that time.
 */

#include "common/record/rec.h"
#include "statd/config/address_pool.h"

#define ADDRESS_WANT_MS 180000

struct address_want {
	char *subnet;
	uint64_t until_ms; /* on the clock of now_ms() */
};

struct address_wants {
	struct address_want *v;
	size_t n;
	bool has_changed; /* since the node's status was last asked to follow */
};

/* A claim has found no address in this subnet of its pool. */
void address_wants_add(struct address_wants *wants, const char *subnet);
/* A claim has got an address of the pool and family that has this subnet. */
void address_wants_remove(struct address_wants *wants, const char *subnet);
/* Ends the wants whose time has passed, and those of subnets that are in no pool which the
 * operator divides. Returns the time at which the next one ends; 0 if none is left. */
uint64_t address_wants_expire(
	struct address_wants *wants, const struct address_pool_list *pools, uint64_t at_ms);
void address_wants_fini(struct address_wants *wants);

/* Whether the operator divides the ranges of any of these pools. */
bool address_pools_are_divided(const struct address_pool_list *pools);
