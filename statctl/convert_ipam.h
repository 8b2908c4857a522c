/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The addresses and routes of a network, from the configuration of an IPAM plugin. */

#include "statctl/convert_fields.h"

/* Reads the field `ipam` of a main plugin. */
void convert_ipam(struct section *plugin);
/* Sets up source routing for the addresses that convert_ipam() has found. */
void convert_source_routing(const struct section *sbr);
/* Call after all plugins: lets a default route of the network replace the pod's own. */
void convert_default_route(const struct section *config);
