/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What containers get of a device beside its interface: device files, variables, and a limit for locked memory.
 *
 *	manager ─ device_needs ─▶ statd ─ device_access ─▶ draplugind's writer, netclaim-run
 *
 * Both records name kinds and identities, never a path or a number. The last process looks those up itself
 * (common/container/files.h).
 */

#include "common/parameters/link_options.h"

enum vfio_interface {
	VFIO_GROUP, /* /dev/vfio/vfio and the file of its IOMMU group */
	VFIO_CDEV,  /* /dev/iommu and its own file in /dev/vfio/devices */
};
extern const char *const vfio_interface_names[];

/* The name of an RDMA device: "mlx5_2". */
[[nodiscard]] int check_rdma_name(const char *text, struct err *err);

/* Of a prepared device, as its manager reports it. */
struct device_needs {
	struct rec_bool vfio; /* it is bound to vfio-pci, and alone in its IOMMU group */
	char *rdma;           /* its RDMA device; NULL: the claim has none */
	/* The kernel creates the interface anew when the RDMA device moves, as of InfiniBand: that moves first. */
	struct rec_bool rdma_first;
	struct rec_int
		rdma_index; /* the kernel's, if the RDMA device may be in the pod's namespace */
};
extern const struct rec_desc rec_device_needs;

struct device_access {
	char *pci_addr;                               /* NULL: it is no PCI function */
	struct REC_ENUM_OF(enum vfio_interface) vfio; /* unset: no files of VFIO */
	struct rec_bool no_iommu;                     /* a group without an IOMMU is accepted */
	struct rec_bool vhost;
	char *rdma;
	struct rec_bool umad;
	char *resource_name;     /* for the variables of the SR-IOV device plugin; NULL: none */
	struct rec_int memlock;  /* bytes */
	struct rec_bool is_lost; /* the claim's containers cannot start */
};
extern const struct rec_desc rec_device_access;
