/* SPDX-License-Identifier: Apache-2.0 */
#include "common/container/files.h"

#include <limits.h>
#include <string.h>

#include "common/netdev/sysfs/pci_function.h"
#include "common/netdev/sysfs/sysfs.h"
#include "common/netdev/sysfs/vfio.h"

#define SET_PATH(files, which, ...)                                                            \
	(void)snprintf((files)->v[which].path, DEVICE_FILE_SIZE, __VA_ARGS__)

static int open_function(int sys_fd, const char *addr, struct err *err)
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
static int find_vfio(int sys_fd, int device, const struct device_access *access,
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

struct soft_search {
	const char *rdma, *prefix;
	int64_t number; /* -1: not found */
};

static bool look_at_soft(void *ctx, int dir, const char *name)
{
	cleanup_free char *path = xasprintf("%s/ibdev", name);
	struct soft_search *s = ctx;
	char rdma[RDMA_NAME_SIZE];
	struct err none;

	if (str_has_prefix(name, s->prefix) &&
		sysfs_read_text(dir, path, rdma, sizeof(rdma), &none) == 0 &&
		strcmp(rdma, s->rdma) == 0 &&
		parse_i64(name + strlen(s->prefix), 0, INT_MAX, &s->number) < 0)
		s->number = -1;
	return s->number < 0;
}

/* The entries of these classes are below the function, whatever namespace its RDMA device is in and whatever a pod has named
 * it. Only a device in software is found by its name. */
static bool find_entry(int sys_fd, int device, const char *rdma, const char *class,
	const char *prefix, unsigned *ret)
{
	cleanup_free char *soft = xasprintf("devices/virtual/%s", class);
	struct soft_search search = {rdma, prefix, -1};
	struct err none;

	if (sysfs_has(device, "infiniband_verbs"))
		return sysfs_find_numbered(device, class, prefix, ret);
	(void)sysfs_for_each_in(sys_fd, soft, DT_UNKNOWN, look_at_soft, &search, &none);
	*ret = (unsigned)search.number;
	return search.number >= 0;
}

static int lacks_file(const char *rdma, const char *file, const char *module, struct err *err)
{
	return err_set(err, ERR_INVALID,
		"RDMA device %s has no file %s: run 'modprobe %s' on the node, and name it in /etc/modules-load.d",
		rdma, file, module);
}

static int find_rdma(int sys_fd, int device, const struct device_access *access,
	struct device_files *ret, struct err *err)
{
	unsigned number;

	if (!find_entry(sys_fd, device, access->rdma, "infiniband_verbs", "uverbs", &number))
		return lacks_file(access->rdma, "uverbsN", "ib_uverbs", err);
	SET_PATH(ret, DEVICE_FILE_UVERBS, "/dev/infiniband/uverbs%u", number);
	if (!sysfs_has(sys_fd, "devices/virtual/misc/rdma_cm"))
		return lacks_file(access->rdma, "rdma_cm", "rdma_ucm", err);
	SET_PATH(ret, DEVICE_FILE_RDMA_CM, "/dev/infiniband/rdma_cm");
	if (!access->umad.v)
		return 0;
	if (!find_entry(sys_fd, device, access->rdma, "infiniband_mad", "umad", &number))
		return lacks_file(access->rdma, "umadN", "ib_umad", err);
	SET_PATH(ret, DEVICE_FILE_UMAD, "/dev/infiniband/umad%u", number);
	return 0;
}

int device_files_find(int sys_fd, const struct device_access *access, struct device_files *ret,
	struct err *err)
{
	cleanup_close int device = -1;

	*ret = (struct device_files){0};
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
