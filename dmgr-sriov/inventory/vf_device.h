/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The device that a virtual function is to statd, with the attributes by which pools, device classes and claims select it.
 * The table in netclaim-dmgr-sriov(8) describes each. */

#include "common/wire/api_device.h"
#include "dmgr-sriov/state/state.h"

/* Creates the device from its state. max_mtu is the maximum of the link's driver; 0 if it cannot be
 * read: then the value in the state is used. The published attribute is at most the MTU of the
 * physical function. vf is NULL if the function cannot be read; then the attributes come from the
 * state alone. */
void vf_make_device(const struct vf_state *state, const struct pci_vf *vf, uint32_t max_mtu,
	struct device *ret);

/* Its attributes alone, a new object. */
struct packed *vf_attributes(const struct vf_state *state, const struct pci_vf *vf, uint32_t max_mtu);
