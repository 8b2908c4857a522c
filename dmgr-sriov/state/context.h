/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The root struct: all state of dmgr-sriov. It is the ctx of all operations. */

#include "common/manager/inventory/damper.h"
#include "common/manager/manager.h"
#include "common/netdev/netlink/nl.h"
#include "common/netdev/adapter/uplink.h"
#include "dmgr-sriov/pci/pci.h"
#include "dmgr-sriov/pci/representors.h"
#include "dmgr-sriov/provision/rebind.h"
#include "dmgr-sriov/state/config.h"

/* A virtual function when sysfs was last read (inventory/seen.h). */
struct seen_vf {
	char addr[PCI_ADDR_SIZE];
	char if_name[IFNAMSIZ]; /* its link; "": not on the host */
	int ifindex;            /* of that link when it was last on the host; 0: unknown */
	bool had_link;          /* its link was on the host then or earlier */
	bool is_used;           /* by the node, so it is not offered */
};

/* A physical function when its link was last on the host. */
struct seen_pf {
	char addr[PCI_ADDR_SIZE], name[IFNAMSIZ], mac[LINK_MAC_SIZE];
	int ifindex; /* 0: not on the host now */
	int64_t link_speed, mtu;
	struct uplink uplink;
	struct strlist altnames;
	struct representors representors;
	struct damper
		admin; /* bad: its link is down, which leaves its virtual functions without one */
	struct damper carrier;
	bool is_reported;  /* by the kernel, and its ports were not read since */
	bool lost_carrier; /* carrier.is_bad as the log has it */
	struct damper
		presence; /* of the device; bad: the driver has detached the link from it */
};

struct seen_pfs {
	struct seen_pf *v;
	size_t n;
};

/* A PCI function that has had an error. */
struct pci_error {
	char addr[PCI_ADDR_SIZE];
	bool is_recovered;
	struct damper damper;
};

struct sriov {
	struct manager_host host;
	int sys_fd, uevent_fd;
	int links_fd;           /* common/netdev/links/link_reports.h */
	const char *sysfs_root; /* borrowed from the command line */
	struct provisioner *provisioner;
	struct rebinds rebinds;
	bool keeps_child; /* a claim may need it */
	bool has_had_nic; /* a claim has, or has had, a whole NIC */
	struct sriov_config config;
	bool has_waited; /* the first inventory has waited for the drivers */

	struct pci_scan
		scan; /* of the running restore or inventory; before the first, what was read ahead */
	bool has_scan;       /* one of them is running */
	uint64_t scan_ms;    /* now_ms() when the oldest part of it was read */
	struct seen_vf *vfs; /* sorted by address */
	size_t n_vfs;
	struct seen_pfs pfs;
	struct port_watch *port_watches; /* port/port_watch.h */
	struct strmap driver_versions;   /* by driver */
	struct strlist asked_drivers;    /* whose version is that of the last look */
	struct REC_LIST(struct pci_error) pci_errors;
	struct strlist proven_settings; /* handover/planned_settings.h */
	bool must_look_again;           /* a fault is over, but not for long enough */
};

#define SRIOV_INIT {.sys_fd = -1, .uevent_fd = -1, .links_fd = -1}
