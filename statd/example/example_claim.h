/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Plans a made-up claim for one device of a pool, with the code that plans real claims. Changes nothing. */

#include "statd/config/config.h"
#include "statd/tables/schema.h"

#define EXAMPLE_DEFINITION "example"

struct example_claim {
	const struct node_config_spec *spec;
	const struct pool *pool;
	const struct manager_type *manager;
	const struct device *device;
	/* Real claims may bring their own addresses, so it is no mistake that the pool's routes lack some. */
	bool may_bring_addresses;
	const char *
		annotation; /* of Multus, with one entry of the name EXAMPLE_DEFINITION; may be NULL */
	/* The second member, if the pool makes a bond. NULL: a copy of device, on another port. */
	const struct device *partner;
};

/* Fails if the node would refuse the claim. One namespace that the pool's limits allow is enough: others may be meant to
 * set their own VLAN or addresses. Unless ret is NULL, it receives the claim's allocation; call rec_fini() for it. */
[[nodiscard]] int example_claim_plan(
	const struct example_claim *example, struct alloc_row *ret, struct err *err);
