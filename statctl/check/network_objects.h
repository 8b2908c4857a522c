/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* A Network is checked as the only network of a node. */

#include "common/kube/documents/manifest.h"

bool manifest_has_network(const struct manifest_object *o);
/* The node's configuration, which the caller owns. The addresses that the network takes from others may be
 * in no file, so it has a stand-in for them. */
json_t *node_of_network(const json_t *object);
/* Adds the mistakes that this configuration does not show. */
void network_check_object(const struct doc *doc);
/* Replaces the paths of that configuration with those of the object. */
void network_fix_paths(const struct doc *doc, struct strlist *messages);
