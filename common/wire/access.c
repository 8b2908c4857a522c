/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/access.h"

#include <string.h>

#include "common/record/check.h"

#define RDMA_NAME_MAX 63 /* IB_DEVICE_NAME_MAX, include/rdma/ib_verbs.h */

const char *const vfio_interface_names[] = {[VFIO_GROUP] = "group", [VFIO_CDEV] = "cdev", NULL};

/* The kernel accepts more, but the name becomes a part of paths and variables. */
int check_rdma_name(const char *text, struct err *err)
{
	const size_t len = strspn(
		text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.");

	if (len > 0 && len <= RDMA_NAME_MAX && !text[len] && *text != '.')
		return 0;
	return err_set(err, ERR_INVALID,
		"the name of an RDMA device must have 1 to %d letters, digits, '_', '-' and '.'",
		RDMA_NAME_MAX);
}

RECORD(rec_device_needs, struct device_needs, "needs", NULL,
	"what containers need of a prepared device",
	REC_BOOL(struct device_needs, vfio, "vfio", REC_OPTIONAL, "the files of VFIO"),
	REC_STR(struct device_needs, rdma, "rdma", REC_OPTIONAL, 0, check_rdma_name,
		"the files of this RDMA device"),
	REC_BOOL(struct device_needs, rdma_first, "rdmaFirst", REC_OPTIONAL,
		"device.rdma comes before device.attach"),
	REC_INT(struct device_needs, rdma_index, "rdmaIndex", REC_OPTIONAL, 0, UINT32_MAX,
		"of the RDMA device, if it may be in the pod's namespace"));

static const struct rec_field access_fields[] = {
	REC_STR(struct device_access, pci_addr, "pciAddress", REC_OPTIONAL, 0, check_pci_addr,
		"of the function"),
	REC_ENUM(struct device_access, vfio, "vfio", REC_OPTIONAL, enum vfio_interface,
		vfio_interface_names, "the files of this interface of VFIO"),
	REC_BOOL(struct device_access, no_iommu, "noIOMMU", REC_OPTIONAL,
		"also of a group without an IOMMU"),
	REC_BOOL(struct device_access, vhost, "vhost", REC_OPTIONAL,
		"/dev/vhost-net and /dev/net/tun"),
	REC_STR(struct device_access, rdma, "rdma", REC_OPTIONAL, 0, check_rdma_name,
		"the files of the function's RDMA device, which has this name"),
	REC_BOOL(struct device_access, umad, "umad", REC_OPTIONAL,
		"also its file for management"),
	REC_STR(struct device_access, resource_name, "resourceName", REC_OPTIONAL, 0,
		check_resource_name, "from which the names of the variables are made"),
	REC_INT(struct device_access, memlock, "memlock", REC_OPTIONAL, 1, MEMLOCK_UNLIMITED,
		"RLIMIT_MEMLOCK in bytes; the maximum: unlimited"),
	REC_BOOL(struct device_access, is_lost, "lost", REC_OPTIONAL,
		"the function is not as it was set up, so no container gets it"),
};

[[nodiscard]] static int check_access(const void *rec, struct err *err)
{
	const struct device_access *a = rec;

	if (!a->pci_addr && (a->vfio.set || a->rdma || a->resource_name))
		return err_set(err, ERR_INVALID, "pciAddress: is missing");
	return 0;
}
REC_DESC(rec_device_access, struct device_access, "access", access_fields, check_access,
	"what containers get of a device");
