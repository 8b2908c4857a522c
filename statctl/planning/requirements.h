/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Compares a cluster with what netclaim needs; docs/cluster.md has the same table. Each function adds to a plan_report.h. */

#include <jansson.h>
#include <stdbool.h>

/* version: the API server's /version. values: those of the chart, or NULL. */
void require_of_server(json_t *report, const json_t *version, const json_t *values);
/* Whether netclaim's pods would run on this Node, by its operating system and architecture. */
bool node_fits_image(const json_t *node, const json_t *values);
/* plan: of node_plan_make(), or NULL. */
void require_of_node(json_t *report, const json_t *node, const json_t *plan);
/* networks: name -> settings on this node. cilium: the data of Cilium's ConfigMap, or NULL. */
void warn_of_cilium(json_t *report, const char *node, const json_t *networks,
	const json_t *plan, const json_t *cilium);
