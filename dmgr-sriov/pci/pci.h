/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The inventory of SR-IOV virtual functions, as PCI sysfs shows it
 * (Documentation/ABI/testing/sysfs-bus-pci): also those whose link is in a pod, and those that
 * have none.
 */

#include "common/base/util.h"
#include "common/netdev/sysfs/pci_function.h"

struct uplink;

#define PCI_MAX_VFS 65535 /* TotalVFs of the SR-IOV capability has 16 bits */

/* A virtual function, or a physical one, whose pf_addr is its own address. Names of links are as they are, which
 * may be no UTF-8. */
struct pci_vf {
	char addr[PCI_ADDR_SIZE], pf_addr[PCI_ADDR_SIZE];
	char pf_name[IFNAMSIZ]; /* "": the physical function's link is not on the host */
	char pf_driver[PCI_TEXT_SIZE];
	unsigned id;            /* N of the physical function's virtfnN */
	char driver[PCI_TEXT_SIZE], vendor[PCI_TEXT_SIZE], device_id[PCI_TEXT_SIZE];
	char if_name[IFNAMSIZ];        /* its link in the namespace of this sysfs; "": none */
	struct pci_surroundings around;
	int64_t link_speed; /* of the physical function, Mb/s; -1: unknown, or down */
	int64_t pf_mtu;     /* of the physical function's link; -1: unknown */
	bool is_infiniband, has_sriov;
	bool is_nic;  /* a physical function that has no virtual ones now, or a function without SR-IOV */
	bool is_named; /* such a one that is offered because the configuration names it: nics_select() */
	uint64_t plug; /* of those: it differs after the function was removed and added again */
	unsigned total_vfs; /* of a physical function: how many virtual ones it can have */
	struct err *why;    /* of a scan: why not all of it can be read; NULL: it can */
	/* not from sysfs: scan_complete() */
	const struct uplink *uplink; /* NULL: unknown */
	const char *driver_version;  /* NULL: unknown */
	const char *representor;     /* its link in switchdev mode; NULL: none */
	uint32_t rx_queues, tx_queues; /* 0: unknown */
};

struct pci_scan {
	struct pci_vf *vfs; /* sorted by address */
	size_t n_vfs;
	struct strlist skipped; /* a note for the network functions that cannot be devices */
};

enum pci_scope {
	SCOPE_VIRTUAL,
	SCOPE_PHYSICAL, /* and the physical functions of Ethernet that have SR-IOV */
	SCOPE_ALL,      /* and all other functions of Ethernet and InfiniBand, as physical ones */
};

/* *ret is for pci_scan_fini(). */
[[nodiscard]] int pci_scan(int sys_fd, enum pci_scope scope, struct pci_scan *ret, struct err *err);
/* The same in a fraction of the time, if the kernel has sent no uevent since the earlier scan began: its virtual functions
 * that had a link are not read again. Physical functions and their links are. */
[[nodiscard]] int pci_scan_again(int sys_fd, enum pci_scope scope, const struct pci_scan *earlier,
	struct pci_scan *ret, struct err *err);
void pci_scan_fini(struct pci_scan *scan);
/* NULL: there was none of this address. */
const struct pci_vf *pci_scan_find(const struct pci_scan *scan, const char *addr);
/* One, as it is now. ERR_NOT_FOUND: it is no more, or no virtual function. */
[[nodiscard]] int pci_vf_read(int sys_fd, const char *addr, struct pci_vf *ret, struct err *err);
/* PCI_NAMES leaves out what only attributes need: IDs, place, and the port's speed, for which a driver may ask its firmware. */
enum pci_detail { PCI_ALL, PCI_NAMES };
/* The same without reading the other functions of the adapter, as long as its index and the name of its physical function's link are
 * still these. */
[[nodiscard]] int pci_vf_read_again(int sys_fd, const char *addr, unsigned id, const char *pf_name, enum pci_detail detail, struct pci_vf *ret,
	struct err *err);
/* The same for a physical function. */
[[nodiscard]] int pci_physical_read(int sys_fd, const char *addr, struct pci_vf *ret, struct err *err);
bool pci_is_physical(const struct pci_vf *vf);
/* Whether it is one that a pool can offer as a physical function. */
bool pci_is_port(const struct pci_vf *vf);

enum pci_kind {
	PCI_OTHER, /* or nothing */
	PCI_PF,    /* a network function that is no virtual one */
	PCI_VF,
};
/* What this address is now, and the name of its link; "": none. */
enum pci_kind pci_look(int sys_fd, const char *addr, char if_name[static IFNAMSIZ]);
/* Whether the function's link has a master, or another link on top of it. */
bool pci_has_upper(int sys_fd, const char *addr);
/* Whether a function with this driver never has a link: vfio-pci and its like. */
bool pci_driver_has_no_link(const char *driver);
