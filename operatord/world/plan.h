/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Decides which ClusterConfig each node belongs to; a function of nodes and configurations alone.
 *
 * The configurations take their turn by age, and equally old ones by name. One that selects a
 * node which an earlier one has is conflicting: it gets no node at all, not even those that
 * nobody else selects, and stands in nobody's way.
 */

#include <stddef.h>

#include "common/kube/objects/selector.h"

#define PLAN_NONE SIZE_MAX

struct plan_node {
	const struct labels *labels;
	size_t owner; /* result: index of the configuration, or PLAN_NONE */
};

struct plan_config {
	const char *created, *name;      /* created: as the API server has it, in UTC */
	const struct selector *selector; /* NULL: selects no node */
	/* results */
	size_t n_nodes;   /* that it has */
	size_t contested; /* a node that an earlier one has, by which it is conflicting; PLAN_NONE: it is not */
};

/* Takes n log n steps for n nodes and configurations that select nodes by labels which they
 * have. Only a configuration with nothing but NotIn and DoesNotExist is compared with every
 * node. */
void plan_owners(struct plan_node *nodes, size_t n_nodes, struct plan_config *configs,
	size_t n_configs);
