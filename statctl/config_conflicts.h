/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Finds ClusterConfigs that cannot be in one cluster. The operator applies a ClusterConfig to no node
 * if an older ClusterConfig has one of its nodes. Without the labels of real nodes, that is certain
 * only if one of the two selects all nodes, or if their selectors are the same.
 */

#include "common/kube/doc.h"

struct config_conflicts {
	json_t *names; /* a selector as text -> the first ClusterConfig that has it */
};

/* doc is a ClusterConfig, or values of the chart. Adds a warning if it conflicts with an earlier one. */
void config_conflicts_add(
	struct config_conflicts *c, const struct doc *doc, struct strlist *warnings);
void config_conflicts_fini(struct config_conflicts *c);
