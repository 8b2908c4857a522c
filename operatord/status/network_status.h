/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The counts and the health of a network, which k8s/crds describes. The metrics have the same figures. */

#include "operatord/world/world.h"

/* Both need a finished decision, and return a new value. The list has the networks of a ClusterConfig or Network. */
json_t *network_status(const struct world *w, const struct unit *u);
json_t *network_status_list(const struct world *w, const struct config *c);
