/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The spec of a SriovNetwork, converted as the definition that the SR-IOV Network Operator makes of it. */

#include "statctl/convert/vf_resources.h"

#define SRIOV_NETWORK_KIND "SriovNetwork"

/* Reads all fields but networkNamespace. name is that of the object. */
void convert_sriov_network(struct section *spec, const char *name);
