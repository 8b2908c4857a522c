/* SPDX-License-Identifier: Apache-2.0 */
/* Only bus/pci and devices of sysfs are read, because containers and sandboxes have no more: not kernel/iommu_groups. */
#include "common/netdev/sysfs/vfio.h"

#include <limits.h>
#include <string.h>

#include "common/base/util.h"
#include "common/netdev/sysfs/sysfs.h"

#define GROUPS       "devices/virtual/vfio"
#define CLASS_BRIDGE 0x0604 /* PCI_CLASS_BRIDGE_PCI, linux/pci_ids.h */
#define NO_IOMMU                                                                               \
	"turn the IOMMU on in the firmware and on the kernel's command line (intel_iommu=on), or set allowNoIOMMU in the pool, which needs CONFIG_VFIO_NOIOMMU"

static bool read_group(int devices, const char *addr, unsigned *ret)
{
	cleanup_free char *path = xasprintf("%s/iommu_group", addr);
	char name[16];
	struct err none;
	int64_t number;

	if (sysfs_read_link(devices, path, name, sizeof(name), &none) < 0 ||
		parse_i64(name, 0, INT_MAX, &number) < 0)
		return false;
	*ret = (unsigned)number;
	return true;
}

struct search {
	const char *addr;
	unsigned group;
	struct err *err;
	int rc;
};

static bool check_member(void *ctx, int devices, const char *name)
{
	struct search *s = ctx;
	cleanup_close int device = -1;
	char driver[PCI_TEXT_SIZE];
	struct err none;
	unsigned group;
	int64_t class;

	if (!pci_addr_ok(name) || strcmp(name, s->addr) == 0 ||
		!read_group(devices, name, &group) || group != s->group ||
		(device = sysfs_open_dir(devices, name, &none)) < 0 ||
		pci_driver_read(device, driver, &none) < 0 || strcmp(driver, "pci-stub") == 0 ||
		(sysfs_read_number(device, "class", 0, UINT32_MAX, &class, &none) == 0 &&
			class >> 8 == CLASS_BRIDGE))
		return true;
	s->rc = err_set(s->err, ERR_INVALID,
		"function %s shares IOMMU group %u with %s, which driver %s uses: the adapter or its slot does not isolate functions (ACS)",
		s->addr, s->group, name, driver);
	return false;
}

/* 1: it is in no group. */
[[nodiscard]] static int check_alone(
	int sys_fd, const char *addr, unsigned *ret_group, struct err *err)
{
	cleanup_close int devices = pci_open_devices(sys_fd, err);
	struct search s = {.addr = addr, .err = err};

	if (devices < 0)
		return -1;
	if (!read_group(devices, addr, &s.group))
		return 1;
	*ret_group = s.group;
	return sysfs_for_each(devices, PCI_DEVICES, DT_UNKNOWN, check_member, &s, err) < 0
		       ? -1
		       : s.rc;
}

[[nodiscard]] static int refuse_no_iommu(const char *addr, struct err *err)
{
	return err_set(err, ERR_INVALID,
		"no IOMMU protects the node from function %s: " NO_IOMMU, addr);
}

/* Without an IOMMU the group exists only after the bind. */
int vfio_check_bind(int sys_fd, const char *addr, bool no_iommu, struct err *err)
{
	unsigned group;
	int rc;

	if (!sysfs_has(sys_fd, "bus/pci/drivers/vfio-pci"))
		return err_set(err, ERR_INVALID,
			"the node has not loaded the module vfio-pci: run 'modprobe vfio-pci', and name it in /etc/modules-load.d");
	rc = check_alone(sys_fd, addr, &group, err);
	return rc > 0 && !no_iommu ? refuse_no_iommu(addr, err) : MIN(rc, 0);
}

int vfio_group_of(
	int sys_fd, const char *addr, bool no_iommu, struct vfio_group *ret, struct err *err)
{
	const int rc = check_alone(sys_fd, addr, &ret->number, err);
	cleanup_free char *unsafe = NULL;

	if (rc != 0)
		return rc < 0 ? -1 : refuse_no_iommu(addr, err);
	unsafe = xasprintf(GROUPS "/noiommu-%u", ret->number);
	ret->lacks_iommu = sysfs_has(sys_fd, unsafe);
	return ret->lacks_iommu && !no_iommu ? refuse_no_iommu(addr, err) : 0;
}

/* The directory exists without CONFIG_VFIO_DEVICE_CDEV, too, and has no file `dev` then. */
int vfio_cdev_of(int sys_fd, const char *addr, unsigned *ret, struct err *err)
{
	cleanup_free char *path = xasprintf(PCI_DEVICES "/%s/vfio-dev", addr), *dev = NULL;

	if (sysfs_find_numbered(sys_fd, path, "vfio", ret))
		dev = xasprintf("%s/vfio%u/dev", path, *ret);
	if (dev && sysfs_has(sys_fd, dev))
		return 0;
	return err_set(err, ERR_INVALID,
		"this kernel has no file for function %s in /dev/vfio/devices (CONFIG_VFIO_DEVICE_CDEV): take vfioInterface out of the pool",
		addr);
}

/* vfio-pci enables a function from its first open to its last close: vfio_pci_core_enable(), drivers/vfio/pci/vfio_pci_core.c.
 * That shows both interfaces, and needs no access to /dev. */
bool vfio_is_open(int sys_fd, const char *addr)
{
	cleanup_free char *path = xasprintf(PCI_DEVICES "/%s/enable", addr);
	struct err none;
	int64_t users;

	return sysfs_read_number(sys_fd, path, 0, INT_MAX, &users, &none) == 0 && users > 0;
}

/* --- numbers of files --------------------------------------------------------------------- */

static bool read_minor(int at, const char *group_dir, unsigned *ret)
{
	cleanup_free char *path = xasprintf("%s/dev", group_dir);
	const char *colon;
	struct err none;
	char text[32];
	int64_t number;

	if (sysfs_read_text(at, path, text, sizeof(text), &none) < 0)
		return false;
	colon = strchr(text, ':');
	if (!colon || parse_i64(colon + 1, 0, INT_MAX, &number) < 0)
		return false;
	*ret = (unsigned)number;
	return true;
}

bool vfio_group_number(int sys_fd, const char *addr, unsigned *ret_group, unsigned *ret_minor)
{
	cleanup_free char *function = xasprintf(PCI_DEVICES "/%s", addr);
	cleanup_free char *safe = NULL, *unsafe = NULL;

	if (!read_group(sys_fd, function, ret_group))
		return false;
	safe = xasprintf(GROUPS "/%u", *ret_group);
	unsafe = xasprintf(GROUPS "/noiommu-%u", *ret_group);
	return read_minor(sys_fd, safe, ret_minor) || read_minor(sys_fd, unsafe, ret_minor);
}

static bool read_device_number(int at, const char *function, unsigned *ret)
{
	cleanup_free char *path = xasprintf("%s/vfio-dev", function);

	return sysfs_find_numbered(at, path, "vfio", ret);
}

bool vfio_device_number(int sys_fd, const char *addr, unsigned *ret)
{
	cleanup_free char *function = xasprintf(PCI_DEVICES "/%s", addr);

	return read_device_number(sys_fd, function, ret);
}

bool vfio_numbers_have(const struct vfio_numbers *numbers, unsigned number)
{
	LIST_FOR_EACH (const unsigned, each, numbers)
		if (*each == number)
			return true;
	return false;
}

static bool add_group_number(void *ctx, int dir, const char *name)
{
	struct vfio_numbers *to = ctx;
	unsigned number;

	if (read_minor(dir, name, &number))
		LIST_ADD(to, number);
	return true;
}

/* The directory is missing while there is no group. */
void vfio_group_numbers(int sys_fd, struct vfio_numbers *to)
{
	struct err none;

	(void)sysfs_for_each_in(sys_fd, GROUPS, DT_UNKNOWN, add_group_number, to, &none);
}

static bool add_device_number(void *ctx, int dir, const char *name)
{
	struct vfio_numbers *to = ctx;
	unsigned number;

	if (read_device_number(dir, name, &number))
		LIST_ADD(to, number);
	return true;
}

void vfio_device_numbers(int sys_fd, struct vfio_numbers *to)
{
	struct err none;

	(void)sysfs_for_each_in(sys_fd, PCI_DEVICES, DT_UNKNOWN, add_device_number, to, &none);
}
