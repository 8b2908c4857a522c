/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What a node has now, according to its statd and its kernel. */

#include "statctl/connection/statctl.h"
#include "statctl/planning/node_plan_record.h"

/* All members are zero if no statd runs. */
struct present_node {
	bool has_statd;
	struct table_list_result rows;
	struct pools_result pools;
	struct status_result status;
	struct config_result config;
};

/* *ret must be zeroed. Call present_node_fini() also after a failure. */
[[nodiscard]] int present_node_read(
	struct statctl *s, struct present_node *ret, struct err *err);
void present_node_fini(struct present_node *node);

/* Fills the members about NRI, Cilium and the node's addresses. */
[[nodiscard]] int present_node_describe(const struct statctl *s,
	const struct present_node *node, struct node_plan *to, struct err *err);
/* Fills the other members of a parent that has its name. */
void present_parent_describe(struct planned_parent *parent);
