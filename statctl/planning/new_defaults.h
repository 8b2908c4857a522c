/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What the defaults of release 0.8.0 would do to a pod of an earlier release, and which values keep the pod as it is. */

#include "statctl/planning/node_plan_record.h"
#include "statd/config/config.h"

/* version: of the statd that runs on the node; it may be NULL. */
bool release_has_old_defaults(const char *version);

struct updated_row {
	const struct alloc_row *row;      /* as it is now */
	const struct node_config *config; /* the planned one */
	const struct node_plan *plan;     /* with the node's addresses and pools */
	bool is_refused;                  /* after a reboot */
};

/* Adds a sentence for each default. Each continues "this pod would". */
void new_defaults_describe(const struct updated_row *u, struct strlist *to);
