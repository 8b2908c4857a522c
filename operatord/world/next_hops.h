/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Which settings decide about the routers that the pods of a network use: its gateways, subnets and routes, the
 * source of its addresses, and its link. Only a change of these settings can be blamed for pods that are cut off.
 */

#include <jansson.h>

/* Returns an object that has a hash of these settings for each network and pool, by name. The caller owns it.
 * spec is that of one node, and unchecked. The hashes are valid in this process only. */
[[nodiscard]] json_t *next_hops_of_spec(const json_t *spec);
/* Compares two such results for one network. For the name "" it compares all networks. */
[[nodiscard]] bool next_hops_differ(const json_t *a, const json_t *b, const char *network);
