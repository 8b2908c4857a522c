/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The subnets in which a claim waits for an address. The node reports them to the operator. */

#include "common/wire/rec.h"

struct address_wants {
	struct strlist subnets;
	bool has_changed; /* since the node's status was last asked to follow */
};

/* A claim has found no address in this subnet of its pool. */
void address_wants_add(struct address_wants *wants, const char *subnet);
/* A claim has got an address of the pool and family that has this subnet. */
void address_wants_remove(struct address_wants *wants, const char *subnet);
void address_wants_fini(struct address_wants *wants);
