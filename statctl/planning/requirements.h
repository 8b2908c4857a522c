/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Compares a cluster with what netclaim needs; docs/cluster.md has the same table. */

#include "statctl/planning/plan_report.h"

/* version: the API server's /version. values: those of the chart, or NULL. */
void require_of_server(struct plan_findings *to, const json_t *version, const json_t *values);
/* Whether netclaim's pods would run on this Node, by its operating system and architecture. */
bool node_fits_image(const json_t *node, const json_t *values);
/* plan may be NULL. */
void require_of_node(
	struct plan_findings *to, const json_t *node, const struct node_plan *plan);
