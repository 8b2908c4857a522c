/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Devices that are SR-IOV virtual functions, or physical functions. The ctx of all operations is a struct sriov.
 */

#include "common/manager/damper.h"
#include "common/manager/manager.h"
#include "common/netdev/nl.h"
#include "common/netdev/uplink.h"
#include "dmgr-sriov/pci/pci.h"
#include "dmgr-sriov/pci/representors.h"
#include "dmgr-sriov/provision/rebind.h"
#include "dmgr-sriov/type.h"

/* A virtual function when sysfs was last read (look.h). */
struct seen_vf {
	char addr[PCI_ADDR_SIZE];
	char if_name[IFNAMSIZ]; /* its link; "": not on the host */
	int ifindex;            /* of that link when it was last on the host; 0: unknown */
	bool had_link;          /* its link was on the host then or earlier */
	bool is_used;           /* by the node, so it is not offered */
};

/* A physical function when its link was last on the host. */
struct seen_pf {
	char addr[PCI_ADDR_SIZE], name[IFNAMSIZ];
	int ifindex; /* 0: not on the host now */
	int64_t link_speed, mtu;
	struct uplink uplink;
	struct strlist altnames;
	struct representors representors;
	struct damper admin; /* bad: its link is down, which leaves its virtual functions without one */
	struct damper carrier;
	bool lost_carrier; /* carrier.is_bad as the log has it */
	struct damper presence; /* of the device; bad: the driver has detached the link from it */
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
	int links_fd; /* common/netdev/link_reports.h */
	int wake_fd;  /* readable when uevent_fd, links_fd or the provisioner's is */
	const char *sysfs_root; /* borrowed from the command line */
	struct provisioner *provisioner;
	struct rebinds rebinds;
	bool keeps_child; /* a claim may need it */
	bool has_had_nic; /* a claim has, or has had, a whole NIC */
	struct sriov_config config;
	bool has_waited;     /* the first inventory has waited for the drivers */

	struct pci_scan scan; /* of the running restore or inventory; before the first, what was read ahead */
	bool has_scan;        /* one of them is running */
	uint64_t scan_ms;     /* now_ms() when the oldest part of it was read */
	struct seen_vf *vfs; /* sorted by address */
	size_t n_vfs;
	struct seen_pf *pfs;
	size_t n_pfs;
	struct strmap driver_versions;   /* by driver */
	struct strlist asked_drivers;    /* whose version is that of the last look */
	struct strlist appeared; /* devices whose links have returned to the host, not reported yet */
	struct REC_LIST(struct pci_error) pci_errors;
	bool must_look_again; /* a fault is over, but not for long enough */
};

#define SRIOV_INIT                                                                             \
	{                                                                                      \
		.sys_fd = -1, .uevent_fd = -1, .links_fd = -1, .wake_fd = -1                   \
	}

extern const struct manager_ops sriov_ops;

/* The operations, grouped by file; common/manager/manager.h describes them. */

/* sriov.c */
int sriov_open(void *ctx, const char *sysfs_root, struct err *err);
int sriov_configure(void *ctx, const void *config, struct err *err);
void sriov_close(struct sriov *s);

/* discover.c */
int sriov_discover(void *ctx, struct device_list *ret, struct err *err);
manager_device_op sriov_restore;

/* look.c */
void sriov_read_ahead(void *ctx);
bool sriov_woken(void *ctx);
void sriov_take_appeared(void *ctx, struct strlist *ret);
void sriov_settle(void *ctx, const char *device);
void sriov_forget_seen(struct sriov *s);

/* verify.c */
int sriov_verify(void *ctx, struct manager_device *d, struct device_verdict *ret, struct err *err);

/* port_count.c */
void sriov_count_ports(void *ctx, const struct device_count *request, struct device_traffic *ret);

/* handover.c */
manager_device_op sriov_observe, sriov_setup, sriov_recover;
int sriov_free(void *ctx, struct manager_device *d, struct err *err);
int sriov_attach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct device_attach_result *ret, struct err *err);
int sriov_rdma(void *ctx, struct manager_device *d, const struct device_rdma *request,
	struct nl *pod, int pod_netns_fd, struct device *ret, struct err *err);
int sriov_detach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct err *err);
int sriov_reclaim(void *ctx, struct manager_device *d, struct err *err);
bool sriov_leftover(
	void *ctx, const struct link_info *link, const char *device, struct device *ret);
