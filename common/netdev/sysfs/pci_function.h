/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A PCI function, as sysfs shows it (Documentation/ABI/testing/sysfs-bus-pci): what any network adapter has, whether
 * it has virtual functions or not. devices is a descriptor of PCI_DEVICES, device one of the function's directory.
 */

#include <net/if.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"

/* "0000:01:10.0"; a domain of a VMD controller has up to 8 digits (drivers/pci/controller/vmd.c) */
#define PCI_ADDR_SIZE 24
#define PCI_DEVICES   "bus/pci/devices"
#define PCI_TEXT_SIZE 65 /* an attribute in a ResourceSlice has at most 64 bytes */

#define PCI_CLASS_NETWORK 0x02 /* the first byte of `class`: linux/pci_ids.h */

/* Where it is in the node, and what belongs to it. */
struct pci_surroundings {
	char pcie_root[PCI_TEXT_SIZE]; /* "pci0000:00"; "": unknown */
	int numa_node;                 /* -1: unknown */
	char rdma[PCI_TEXT_SIZE];      /* its RDMA device: "mlx5_2"; "": none */
	char ptp_clock[PCI_TEXT_SIZE]; /* its own hardware clock: "ptp1"; "": none */
};
#define PCI_SURROUNDINGS_INIT {.numa_node = -1}

/* Texts are "" and numbers are -1 if they are unknown. */
struct pci_function {
	char addr[PCI_ADDR_SIZE];
	char pf_addr[PCI_ADDR_SIZE]; /* of its physical function; its own if it is no virtual one */
	char driver[PCI_TEXT_SIZE], vendor[PCI_TEXT_SIZE], device_id[PCI_TEXT_SIZE];
	struct pci_surroundings around;
	int64_t link_speed; /* Mb/s */
};
#define PCI_FUNCTION_INIT {.around = PCI_SURROUNDINGS_INIT, .link_speed = -1}

/* Whether it is written as the kernel writes one. */
bool pci_addr_ok(const char *addr);
/* "0000-03-00-1" -> "0000:03:00.1". For other names the result is undefined. */
void pci_device_addr(const char *device, char out[static PCI_ADDR_SIZE]);
/* "0000:03:00.1" -> "0000-03-00-1" */
void pci_device_name(const char *addr, char out[static PCI_ADDR_SIZE]);

/* A descriptor of sysfs. */
[[nodiscard]] int pci_open(const char *root, struct err *err);
/* Its PCI_DEVICES. ERR_UNAVAILABLE: a sysfs without it is not one device less. */
[[nodiscard]] int pci_open_devices(int sys_fd, struct err *err);

/* The function whose link this is, also if it is behind a device of another bus. */
[[nodiscard]] int pci_addr_of_link(int sys_fd, const char *if_name, char out[static PCI_ADDR_SIZE], struct err *err);
/* What is known of that function; nothing if no function has this link. */
void pci_function_read(int sys_fd, const char *if_name, struct pci_function *ret);

/* Parts of it. */
[[nodiscard]] int pci_driver_read(int device, char out[static PCI_TEXT_SIZE], struct err *err);
/* name: vendor or device. "0x8086" */
[[nodiscard]] int pci_id_read(int device, const char *name, char out[static PCI_TEXT_SIZE], struct err *err);
/* Each fills its part of *ret, which is as PCI_SURROUNDINGS_INIT has it: PCIe root and NUMA node; RDMA device and clock. */
void pci_place_read(int devices, int device, const char *addr, struct pci_surroundings *ret);
void pci_children_read(int device, struct pci_surroundings *ret);
