/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Plans a configuration for the nodes of a cluster, with a short-lived pod on each (statctl/relay/own_pods.h). */

#include "statctl/planning/plan_report.h"

/* The configuration of a file. */
struct planned_config {
	json_t *object; /* a ClusterConfig, a NodeConfig, or the chart's values; NULL if the file has only Networks */
	json_t *of_node; /* the same as a NodeConfig, whose networks may still have selectors */
	json_t *networks; /* the file's Network objects */
};

/* only_node may be NULL. *ret must be zeroed; call plan_report_fini() also after a failure. */
[[nodiscard]] int cluster_plan_make(const struct planned_config *planned, const char *only_node,
	struct plan_report *ret, struct err *err);
