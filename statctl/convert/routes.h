/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The routes of a network, and the routing table that gets them. */

#include "statctl/convert/fields.h"

/* Reads the field `routes`, after the gateways are known. The caller owns the list; NULL if empty. */
json_t *convert_routes(struct section *ipam);
/* Sets up source routing for the addresses that convert_ipam() has found. */
void convert_source_routing(const struct section *sbr);
/* Call after all plugins: decides which routes the pod's main table gets. */
void convert_main_table(const struct section *config);
