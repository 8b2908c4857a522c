/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Physical functions, for provisioning: how many virtual functions one has, and can have.
 */

#include "dmgr-sriov/pci/pci.h"

struct pci_pf {
	char addr[PCI_ADDR_SIZE];
	char name[IFNAMSIZ]; /* its link; "": none */
	char driver[PCI_TEXT_SIZE];
	unsigned total_vfs, num_vfs;
	uint64_t binding; /* differs each time that a driver is bound; 0: none is */
};

[[nodiscard]] int pci_pf_read(int sys_fd, const char *addr, struct pci_pf *ret, struct err *err);
/* The physical function whose link this is. ERR_NOT_FOUND. */
[[nodiscard]] int pci_pf_by_name(int sys_fd, const char *if_name, struct pci_pf *ret, struct err *err);
