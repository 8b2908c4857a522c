/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Finds the fields that a configuration changes, and those of them that the plan has not tried. A field counts as tried
 * only if a trial is known to read it, and that trial was made. So a field that is added to a table is "not checked".
 * These are pure functions of two results of config_settings().
 */

#include "statctl/planning/node_plan_record.h"

enum plan_trial {
	TRIAL_INVENTORY =
		1 << 0, /* its manager has listed the devices for the planned configuration */
	TRIAL_CLAIMS =
		1 << 1, /* the claims of an example and of the running pods were planned */
	TRIAL_DEVICE = 1 << 2, /* these three are those of struct example_outcome */
	TRIAL_LINK = 1 << 3,
	TRIAL_ROUTES = 1 << 4,
	TRIAL_NO_PODS = 1 << 5, /* no running pod has asked for it */
};

/* For an entry of spec.networks or spec.pools. before is NULL for a new one. trials: enum plan_trial. Adds to both
 * lists; unchecked may be NULL. */
void fields_of_pool_compare(const json_t *before, const json_t *after, unsigned trials,
	struct strlist *changed, struct unchecked_fields *unchecked);

/* For all the rest of a spec. planned_sections: those of deviceManagerConfigs whose managers have planned.
 * routed: the address pools for which TRIAL_ROUTES was made. */
void fields_of_spec_compare(const json_t *before, const json_t *after,
	const struct strlist *planned_sections, const struct strlist *routed, bool has_pods,
	struct unchecked_fields *unchecked);
