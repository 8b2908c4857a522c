/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Joins the plans of nodes into the result of `plan`. statctl(1) describes its JSON. */

#include <jansson.h>

#include "statctl/output/output.h"

/* One node. All members are borrowed. */
struct planned_node {
	const char *name;
	const json_t *before, *after; /* network -> its network_settings() on this node */
	const json_t *plan;  /* of node_plan_make(); NULL: the node could not be asked */
	const char *failure; /* why not */
};

/* The arguments are the lists spec.networks, with the entries of all nodes. */
json_t *plan_report_new(const json_t *before, const json_t *after);
void plan_report_add_node(json_t *report, const struct planned_node *node);
/* Adds a node, or "" for the cluster itself, to a requirement that is not met or not checked. */
void plan_report_add_requirement(
	json_t *report, const char *result, const char *reason, const char *node);
void plan_report_warn(
	json_t *report, const char *network, const char *warning, const char *node);

/* Prints and frees the report. Returns whether the plan has a problem. */
bool plan_report_print(json_t *report, enum output_format format);
