/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Reads ClusterConfigs and Networks. */

#include "operatord/world/world.h"

/* Both take SOURCE_CONFIGS or SOURCE_NETWORKS. */
void configs_event(
	struct world *w, enum source source, enum kube_event event, const json_t *object);
void configs_begin(struct world *w, enum source source);
void configs_synced(struct world *w, enum source source);
void configs_fini(struct world *w);
/* Makes w->implicit unless it exists. */
void configs_add_implicit(struct world *w);
