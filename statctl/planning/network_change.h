/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What a change of a network means for its running pods. A pure function of two results of network_settings(). */

#include <jansson.h>

#include "common/base/util.h"

/* The fields that differ, as the user writes them: "subnet", "parameters.interface.mtu". */
struct network_change {
	struct strlist all;
	struct strlist live; /* which running pods get */
	struct strlist kept; /* of which running pods keep the old value */
};

/* *ret must be zeroed. */
void network_change_find(const json_t *before, const json_t *after, struct network_change *ret);
void network_change_fini(struct network_change *change);

/* The settings of an entry of spec.networks, which may have a nodeSelector. The caller owns the result. */
json_t *settings_of_entry(const json_t *entry);
/* Whether the network's limits let pods of this namespace use it. */
bool network_allows_namespace(const json_t *settings, const char *namespace);
