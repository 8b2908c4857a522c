/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Warns of networks whose pods would start, but may not reach what the user expects. */

#include "statctl/planning/plan_report.h"

/* cilium: the data of Cilium's ConfigMap, or NULL. */
void network_warnings_add(
	struct plan_report *report, const struct planned_node *node, const json_t *cilium);
