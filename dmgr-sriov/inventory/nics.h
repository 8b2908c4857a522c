/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Whole NICs: PCI functions that the configuration names in `nics`, and that have no virtual functions. To all operations such a
 * function is a physical one. It has no parts, so any pool can offer it, and it can be bound to vfio-pci.
 */

#include "dmgr-sriov/state/context.h"
#include "dmgr-sriov/state/state.h"

/* What a scan must read. */
enum pci_scope nics_scope(const struct sriov *s);
/* Removes the physical functions that are not to be offered from such a scan, and sets is_named of the others. */
void nics_select(struct sriov *s, struct pci_scan *scan);
/* ERR_CONFLICT if the node has an IP address on the link of this NIC or physical function. That is no obstacle if `nics` names
 * exactly this adapter, or if a pool hands such addresses to pods. */
[[nodiscard]] int nics_check_addresses(
	struct sriov *s, const char *addr, const struct link_info *link, struct err *err);
/* Adds a note for each entry of `nics` that names nothing in s->scan. */
void nics_note_missing(struct sriov *s, struct device_list *to);

/* Whether the function at the address of a claim's NIC was plugged in after the setup. It has nothing of the claim. */
bool nic_was_replugged(const struct vf_state *state, const struct pci_vf *now);
/* Whether the NIC of a claim was unplugged, and is not back: its address has no function, or one with another MAC address. */
bool nic_was_unplugged(struct sriov *s, const struct vf_state *state);
