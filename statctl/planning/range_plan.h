/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Compares the ranges of a planned configuration with the pods and addresses of all nodes. Each node has planned its pods as
 * if it had the whole of each range. Only the pods that would get another address are stored by name.
 */

#include "common/record/ip_set.h"
#include "statctl/planning/plan_report.h"

struct range_plan {
	/* The caller sets these, and zeroes the others. */
	bool is_divided;         /* the operator divides the ranges among the nodes */
	struct ip_set hosts;     /* the addresses of Nodes; it need not be sorted */
	struct ip_set pod_cidrs; /* the pod subnets of Nodes; likewise */
	/* private */
	struct REC_LIST(struct range_supply) supplies;
	struct ip_set next_hops;                            /* of the nodes' routes */
	struct ip_set kept;                                 /* by running pods */
	struct REC_LIST(struct pod_address) holders, heirs; /* in the ranges of StatefulSets */
};

/* Call it after plan_report_add_node(). */
void range_plan_add_node(
	struct range_plan *plan, struct plan_report *report, const struct planned_node *node);
/* Adds what only all nodes together show. */
void range_plan_judge(struct range_plan *plan, struct plan_report *report);
void range_plan_fini(struct range_plan *plan);
