/* SPDX-License-Identifier: Apache-2.0 */
#include "common/container/files.h"

#include <limits.h>
#include <string.h>

#include "common/netdev/adapter/rdma_files.h"
#include "common/netdev/sysfs/pci_function.h"
#include "common/netdev/sysfs/sysfs.h"
#include "common/netdev/sysfs/vfio.h"

#define SET_PATH(files, which, ...)                                                            \
	(void)snprintf((files)->v[which].path, DEVICE_FILE_SIZE, __VA_ARGS__)

[[nodiscard]] static int open_function(int sys_fd, const char *addr, struct err *err)
{
	cleanup_free char *path = xasprintf(PCI_DEVICES "/%s", addr);
	cleanup_close int device = sysfs_open_dir(sys_fd, path, err);
	int64_t class;

	if (device < 0 || sysfs_read_number(device, "class", 0, UINT32_MAX, &class, err) < 0)
		return err_wrap(err, "function %s", addr);
	if (class >> 16 != PCI_CLASS_NETWORK)
		return err_set(err, ERR_INVALID, "function %s is no network function", addr);
	return take_fd(&device);
}

/* --- VFIO --------------------------------------------------------------------------------- */

/* The file of a group without an IOMMU has the usual name in the container, as with the SR-IOV device plugin. */
[[nodiscard]] static int find_vfio(int sys_fd, int device, const struct device_access *access,
	struct device_files *ret, struct err *err)
{
	char driver[PCI_TEXT_SIZE];
	struct vfio_group group;
	unsigned number;

	if (pci_driver_read(device, driver, err) < 0 || strcmp(driver, DRIVER_VFIO) != 0)
		return err_set(err, ERR_CONFLICT, "function %s is not bound to " DRIVER_VFIO,
			access->pci_addr);
	if (vfio_group_of(sys_fd, access->pci_addr, access->no_iommu.v, &group, err) < 0)
		return -1;
	if (access->vfio.v == VFIO_CDEV) {
		if (vfio_cdev_of(sys_fd, access->pci_addr, &number, err) < 0)
			return -1;
		SET_PATH(ret, DEVICE_FILE_VFIO, "/dev/iommu");
		SET_PATH(ret, DEVICE_FILE_VFIO_DEVICE, "/dev/vfio/devices/vfio%u", number);
		return 0;
	}
	SET_PATH(ret, DEVICE_FILE_VFIO, "/dev/vfio/vfio");
	SET_PATH(ret, DEVICE_FILE_VFIO_DEVICE, "/dev/vfio/%u", group.number);
	if (group.lacks_iommu)
		(void)snprintf(ret->v[DEVICE_FILE_VFIO_DEVICE].host_path, DEVICE_FILE_SIZE,
			"/dev/vfio/noiommu-%u", group.number);
	return 0;
}

/* --- RDMA --------------------------------------------------------------------------------- */

[[nodiscard]] static int find_rdma(int sys_fd, int device, const struct device_access *access,
	struct device_files *ret, struct err *err)
{
	struct rdma_files files;

	if (rdma_files_find(sys_fd, device, access->rdma, access->umad.v, &files, err) < 0)
		return -1;
	SET_PATH(ret, DEVICE_FILE_UVERBS, "/dev/infiniband/uverbs%u", files.uverbs);
	SET_PATH(ret, DEVICE_FILE_RDMA_CM, "/dev/infiniband/rdma_cm");
	if (access->umad.v)
		SET_PATH(ret, DEVICE_FILE_UMAD, "/dev/infiniband/umad%u", files.umad);
	return 0;
}

int device_files_find(int sys_fd, const struct device_access *access, struct device_files *ret,
	struct err *err)
{
	cleanup_close int device = -1;

	*ret = (struct device_files){};
	if (access->vhost.v) {
		SET_PATH(ret, DEVICE_FILE_VHOST, "/dev/vhost-net");
		SET_PATH(ret, DEVICE_FILE_TUN, "/dev/net/tun");
	}
	if (!access->vfio.set && !access->rdma)
		return 0;
	device = open_function(sys_fd, access->pci_addr, err);
	if (device < 0 || (access->vfio.set && find_vfio(sys_fd, device, access, ret, err) < 0))
		return -1;
	return access->rdma ? find_rdma(sys_fd, device, access, ret, err) : 0;
}
