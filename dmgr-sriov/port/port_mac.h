/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The MAC address of a virtual function during and after a claim. It has two: that of its link, and that of its port, to which
 * the adapter delivers frames and with which the spoof check compares. In all functions, link is the function's link on the
 * host, which is updated; its name is "" if there is none.
 */

#include "common/netdev/netlink/nl.h"
#include "common/wire/api_device.h"
#include "dmgr-sriov/pci/pci.h"
#include "dmgr-sriov/state/state.h"

/* The address that port and link have during the claim, borrowed; NULL: they are not changed. */
const char *port_mac_wanted(const struct device_alloc *a, const struct vf_state *state);

/* For a function that the claim has not changed yet: sets state->mac_untried if the claim will write the port's address. */
void port_mac_plan(const struct device_alloc *a, struct vf_state *state);
/* Finds out whether the port is locked, and saves that in state. Changes only the link's address. */
[[nodiscard]] int port_mac_try(struct nl *host, const struct device_alloc *a,
	struct link_info *link, struct vf_state *state, struct err *err);
/* Gives both the wanted address. is_setup: the port may not have been written yet. */
[[nodiscard]] int port_mac_set(struct nl *host, const struct device_alloc *a,
	const struct pci_vf *vf, struct link_info *link, const struct vf_state *state,
	bool is_setup, struct err *err);
/* Gives the port alone this address, while a pod has the function. */
[[nodiscard]] int port_mac_lock(
	struct nl *host, const struct pci_vf *vf, const char *mac, struct err *err);
/* Before the kernel's driver gets the function back, which would start with the port's address. */
[[nodiscard]] int port_mac_unlock(struct nl *host, const struct pci_vf *vf,
	const struct vf_state *state, struct err *err);
/* Restores both, whatever a pod or a CNI plugin has set. */
[[nodiscard]] int port_mac_restore(struct nl *host, const struct device_alloc *a,
	const struct pci_vf *vf, struct link_info *link, const struct vf_state *state,
	struct err *err);

/* Gives the port this address, which it had before a pod had its physical function. own: that of its link, or "". */
[[nodiscard]] int port_mac_return(struct nl *host, const struct pci_vf *vf, const char *mac,
	const char *own, struct err *err);
