/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The Networks of a cluster before and after a plan. A node gets them behind the networks of its ClusterConfig. */

#include "statctl/planning/plan_report.h"

struct planned_objects {
	json_t *before, *after; /* the entries of all Networks, the oldest first */
	json_t *old, *new;      /* those of the planned Networks */
};

/* present has the cluster's Networks, and planned those of the file. Either may be NULL. */
void planned_objects_init(
	struct planned_objects *ret, const json_t *present, const json_t *planned);
void planned_objects_fini(struct planned_objects *objects);
/* A copy of spec, which may be NULL, with these further networks. The caller owns it. */
json_t *spec_with_objects(const json_t *spec, const json_t *entries);
/* Reports the names that the operator would not serve, because a Network and a ClusterConfig both have them. planned_spec may be NULL. */
void planned_objects_check_names(const struct planned_objects *objects,
	const json_t *cluster_configs, const json_t *planned_spec, struct plan_report *report);
