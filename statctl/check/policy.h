/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statctl/check/known_pools.h"

#define POLICY_LABEL "app.kubernetes.io/name=netclaim,app.kubernetes.io/component=limits"

/* A List with ValidatingAdmissionPolicies that refuse the claims and templates which the limits of these pools refuse,
 * each followed by its binding. There is one unless it would be too large. The caller's. classes: those in the files, by name. */
json_t *policy_of_limits(
	const struct known_pools *all, const json_t *classes, const char *driver);
