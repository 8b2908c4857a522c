/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Splits a ClusterConfig or Network into its units. */

#include "operatord/world/world.h"

/* Stands for the base among the names of networks. */
#define BASE_KEY "-"

/* A new object with the revision of each unit of a spec by its key, the base first. */
json_t *spec_split(const json_t *spec);
const char *unit_key(const struct unit *u);
struct unit *config_find_unit(const struct config *c, const char *key);
/* Adds a network that the object does not declare. after is NULL for the first place. */
struct unit *config_add_unit(struct config *c, const char *network, const struct unit *after);
/* Gives each unit its revision in this spec. The other units are left out from now on. */
void config_declare_units(struct config *c, const json_t *spec);
