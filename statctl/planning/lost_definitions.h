/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Finds the running pods whose annotation of Multus names a definition that no network would have after a change. */

#include <jansson.h>

#include "common/kube/documents/json_mask.h"
#include "statctl/planning/node_plan_record.h"

struct lost_definitions {
	/* The caller sets these, and zeroes the others. The lists are borrowed. */
	const json_t *before,
		*after; /* spec.networks; after is NULL if the chart ignores annotations */
	bool is_beside_multus; /* Multus gets the entries that netclaim does not know */
	bool is_unread;        /* the pods could not be listed */
	/* private */
	json_t *users; /* "NETWORK NAMESPACE/POD" -> the definition */
};

/* Whether a definition is removed at all. If not, no pod needs to be read. */
bool lost_definitions_exist(const struct lost_definitions *lost);

/* For a relay_list of running pods. */
extern const struct json_mask *const lost_definitions_pod_mask;
void lost_definitions_add_pod(void *lost, const json_t *pod);

/* Corrects the verdicts of a node's pods. */
void lost_definitions_apply(const struct lost_definitions *lost, struct node_plan *plan);
void lost_definitions_fini(struct lost_definitions *lost);
