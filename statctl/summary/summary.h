/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The state of a cluster on one screen, from the objects of the API server alone (statctl/relay/relay.h). */

#include "statctl/output/output.h"

/* The caller owns the result; statctl(1) describes it. What the user may not list is reported as not checked. */
json_t *summary_make(void);
/* Returns whether the cluster has a problem that does not pass by itself, apart from those of single pods. */
bool summary_has_problem(const json_t *summary);
void summary_print(const json_t *summary);
