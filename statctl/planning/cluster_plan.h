/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Plans a configuration for the nodes of a cluster, with a short-lived pod on each (statctl/relay/own_pods.h). */

#include <jansson.h>

#include "common/base/err.h"

/* The configuration of a file. */
struct planned_config {
	json_t *object;  /* a ClusterConfig, a NodeConfig, or the chart's values */
	json_t *of_node; /* the same as a NodeConfig, whose networks may still have selectors */
};

/* only_node may be NULL. Returns a plan_report.h, or NULL after a failure. */
json_t *cluster_plan_make(
	const struct planned_config *planned, const char *only_node, struct err *err);
