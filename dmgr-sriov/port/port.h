/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The port of a virtual function before, during and after a claim: its VLAN, and what else a claim
 * can set through the physical function (struct vf_options). vf is the current state of the function.
 * The MAC address is recorded here, and set and restored by port_mac.h.
 *
 * Only what a claim changes is recorded and restored. Each setting is read back, because some adapters
 * accept what they do not do; one that the adapter does not report is refused, because it could not
 * be restored. The kernel reports all ports of an adapter at once, which costs a firmware call for
 * each on mlx5 and bnxt. So the port is not read for a claim that sets nothing of it, unless the
 * function has no link or Multus attaches it.
 */

#include "common/netdev/netlink/nl.h"
#include "common/wire/api_device.h"
#include "dmgr-sriov/pci/pci.h"
#include "dmgr-sriov/state/state.h"

/* What the port is to have; the rest is not changed. */
struct port_wish {
	bool has_vlan, has_numbers;
	bool has_mac; /* vf.mac; interface.hardwareAddr needs no port */
	bool by_cni; /* but a CNI plugin may change it: all of the port is recorded and restored */
	struct vf_vlan vlan;
	struct rec_int numbers[VF_NUMBER_MAX];
};
struct port_wish port_wish_of(const struct device_alloc *a);
/* Adds a phrase for each setting that the port reports with another value: "VLAN 0 instead of 20". Returns whether the
 * function's frames no longer reach the claim's network. */
bool port_list_differences(const struct port_wish *w, const struct vf_port *now, struct strlist *to);

/* Whether the claim sets anything of the port; VLAN 0 means no VLAN. If not, the port is not changed. */
bool port_is_claimed(const struct device_alloc *a);

/* Saves what the claim changes in state->port_vlan and state->port, unless it is saved already; of a device that a CNI
 * plugin attaches all that the port has. Saves its MAC address if the claim or its pod can change it. link is
 * the function's link; its name is "" if there is none on the host. ERR_INVALID: the adapter does not
 * have a setting that the claim asks for. */
[[nodiscard]] int port_record(struct nl *host, const struct device_alloc *a, const struct pci_vf *vf,
	const struct link_info *link, struct vf_state *state, struct err *err);
/* Sets what the claim asks for, and checks that the adapter has it then. After a failure some of it may be
 * set. */
[[nodiscard]] int port_set(
	struct nl *host, const struct device_alloc *a, const struct pci_vf *vf, struct err *err);
/* Returns 1 unless the port shows other settings than the claim asks for. */
[[nodiscard]] int port_is_as_claimed(struct nl *host, const struct device_alloc *a, const struct pci_vf *vf, struct err *err);
/* Restores what the claim has changed, except what another program has changed since; of a device that a CNI plugin
 * attached everything. What state does not have is unknown; the port is then in no VLAN. Fails unless the port can be read
 * afterwards and is out of the claim's VLAN, trust and spoof check. */
[[nodiscard]] int port_restore(struct nl *host, const struct device_alloc *a, const struct pci_vf *vf,
	const struct vf_state *state, struct err *err);
/* Gives the port the settings that most adapters begin with, for a leftover of an unknown claim: no VLAN,
 * no trust, no limits. */
[[nodiscard]] int port_leave(
	struct nl *host, const struct device_alloc *a, const struct pci_vf *vf, struct err *err);
/* Switches the spoof check on or off, if the port shows one that differs. */
[[nodiscard]] int port_restore_spoof_check(
	struct nl *host, const struct device_alloc *a, const struct pci_vf *vf, bool is_on, struct err *err);
