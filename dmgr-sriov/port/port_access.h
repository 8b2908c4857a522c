/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Reads and writes the port of a virtual function, one setting at a time. Both wait a moment for an adapter that is resetting
 * (common/netdev/netlink/patience.h), and fail with ERR_BUSY after that. vf is the current state of the function.
 */

#include "common/netdev/netlink/nl.h"
#include "dmgr-sriov/pci/pci.h"

/* The settings of a port: those of enum vf_number, and these. */
enum { PORT_VLAN = VF_NUMBER_MAX, PORT_MAC, PORT_GUIDS, PORT_SETTINGS };
/* The parameter of a claim for each: "vf.trust". */
extern const char *const port_parameters[PORT_SETTINGS];

/* Returns 1 if the port is beyond those that the kernel lists; err has the details. */
[[nodiscard]] int port_read(
	struct nl *host, const struct pci_vf *vf, struct vf_port *ret, struct err *err);
/* Whether port_read() has failed because the driver has no port for the function. Nothing can have changed it then. */
bool port_is_not_shown(const struct err *err);

/* Sets one setting to its value in `wanted`; with one rate also the other. The error begins with the parameter. ERR_INVALID:
 * the adapter refuses it for good. */
[[nodiscard]] int port_write(struct nl *host, const struct pci_vf *vf, int setting,
	const struct vf_port *wanted, struct err *err);
