/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* status.networks of a ClusterConfig, which k8s/crds describes. The metrics have the same figures. */

#include "operatord/world/world.h"

/* A new list, with one element for each name in spec.networks. Needs a finished decision. */
json_t *network_status_list(const struct world *w, const struct config *c);
