/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Puts the name of a network into a mistake or warning about a spec. The decoder names a place by
 * its path, such as spec.networks[2].vlan. That suits a file. But the operator gives a node only
 * some of the networks, and moves their ranges to spec.addressPools, so the indexes of a NodeConfig
 * are not the user's. spec is unchecked, and as it was before the expansion.
 */

#include <jansson.h>

#include "common/base/err.h"
#include "common/base/util.h"

/* For a NodeConfig: the name replaces the path, as in "network lan: vlan: ...". Returns the first such network, or NULL. */
const json_t *network_message_replace_paths(const json_t *spec, struct err *err);
/* For a file: the path stays, and the message ends with "[network lan]". */
void network_message_add_name(const json_t *spec, struct err *err);
void network_messages_add_names(const json_t *spec, struct strlist *messages);
