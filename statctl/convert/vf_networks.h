/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Gives the networks of the type sriov the VFs of their resources. */

#include "statctl/convert/networks.h"

/* networks is from converted_networks_list(). Returns the list `networks` of the output, the caller's: a network has one
 * entry for each nodeSelector of its resource, and these follow each other. Remarks are added to the definitions and
 * the resources; a resource that no network uses keeps only its errors. */
json_t *vf_networks_complete(
	struct converted_networks *all, const json_t *networks, struct vf_resources *resources);
