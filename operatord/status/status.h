/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The status of a ClusterConfig or Network, which k8s/crds describes. */

#include "operatord/world/world.h"

#define CONDITION_EXHAUSTED "AddressesExhausted"

/* The present status with our fields as they should be; what others have there stays. now: wall
 * clock, for conditions that change. The caller's. */
json_t *status_make(const struct world *w, const struct config *c, int64_t wall_now_ms);
/* Whether the condition RolledOut of the present status is up to date. */
bool status_has_rollout(const struct world *w, const struct config *c);
