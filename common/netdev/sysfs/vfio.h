/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A PCI function and VFIO, as sysfs shows them (Documentation/driver-api/vfio.rst). The file of an IOMMU group gives access to
 * all its members, so a function is handed out only if no other member has a driver.
 */

#include "common/netdev/sysfs/pci_function.h"

struct vfio_group {
	unsigned number;
	bool lacks_iommu; /* its file is noiommu-N, and who opens it can write all memory */
};

/* Fails unless the function can be bound to vfio-pci for one claim. no_iommu: also on a node without an IOMMU. */
[[nodiscard]] int vfio_check_bind(int sys_fd, const char *addr, bool no_iommu, struct err *err);
/* The group of a function that is bound to it. Fails unless its file may be given to one claim. */
[[nodiscard]] int vfio_group_of(
	int sys_fd, const char *addr, bool no_iommu, struct vfio_group *ret, struct err *err);
/* N of its file /dev/vfio/devices/vfioN. */
[[nodiscard]] int vfio_cdev_of(int sys_fd, const char *addr, unsigned *ret, struct err *err);
/* Whether a process has the bound function open. Unbinding would wait for it, and no signal ends that. */
bool vfio_is_open(int sys_fd, const char *addr);

/* The IOMMU group of a function that is bound to vfio-pci, and the minor number of the group's file. */
bool vfio_group_number(int sys_fd, const char *addr, unsigned *ret_group, unsigned *ret_minor);
/* N of its device vfioN, which is also the minor number of that file. */
bool vfio_device_number(int sys_fd, const char *addr, unsigned *ret);

struct vfio_numbers {
	unsigned *v; /* the caller frees it */
	size_t n;
};
bool vfio_numbers_have(const struct vfio_numbers *numbers, unsigned number);
/* These add the minor numbers of all groups, and those of all PCI functions. */
void vfio_group_numbers(int sys_fd, struct vfio_numbers *to);
void vfio_device_numbers(int sys_fd, struct vfio_numbers *to);
