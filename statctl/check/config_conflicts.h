/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Finds ClusterConfigs that cannot be in one cluster. The operator applies a ClusterConfig to no node
 * if an older ClusterConfig has one of its nodes. Without the labels of real nodes, that is certain
 * only if one of the two selects all nodes, or if their selectors are the same.
 */

#include "common/kube/documents/doc.h"

struct config_conflicts {
	json_t *names; /* a selector as text -> the first ClusterConfig that has it */
};

/* doc is a ClusterConfig, or values of the chart. A conflict with an earlier one is a warning if one of the
 * two is the chart's. Otherwise it is advice, because the files may be for several clusters. */
void config_conflicts_add(struct config_conflicts *c, const struct doc *doc,
	struct strlist *warnings, struct strlist *advice);
void config_conflicts_fini(struct config_conflicts *c);
