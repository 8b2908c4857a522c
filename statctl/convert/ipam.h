/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The addresses of a network, from the configuration of an IPAM plugin. */

#include "statctl/convert/fields.h"

/* Reads the field `ipam` of a main plugin. */
void convert_ipam(struct section *plugin);
