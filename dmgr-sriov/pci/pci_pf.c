/* SPDX-License-Identifier: Apache-2.0 */
/* Physical functions: those of a configured interface are found by the name of their link, which may be
 * behind a device of another bus. */
#include "dmgr-sriov/pci/pci_pf.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/util.h"
#include "common/netdev/sysfs/pci_link.h"
#include "common/netdev/sysfs/sysfs.h"
#include "common/record/check.h"

static bool count_virtfn(void *ctx, int dir UNUSED, const char *name)
{
	*(unsigned *)ctx += str_has_prefix(name, "virtfn");
	return true;
}

/* The functions are counted, because a read of sriov_numvfs waits for a write, which may take a minute (sriov_numvfs_show(),
 * drivers/pci/iov.c). */
[[nodiscard]] static int read_pf_numbers(int device, struct pci_pf *pf, struct err *err)
{
	int64_t total;

	if (sysfs_read_number(device, "sriov_totalvfs", 0, PCI_MAX_VFS, &total, err) < 0)
		return -1;
	pf->total_vfs = (unsigned)total;
	return sysfs_for_each_in(device, ".", DT_UNKNOWN, count_virtfn, &pf->num_vfs, err);
}

/* Each bind creates the link anew (driver_sysfs_add(), drivers/base/dd.c), and sysfs does not reuse inode numbers. */
static uint64_t read_binding(int device)
{
	struct stat st;

	return fstatat(device, "driver", &st, AT_SYMLINK_NOFOLLOW) == 0 ? st.st_ino : 0;
}

[[nodiscard]] static int read_pf_at(int devices, const char *addr, struct pci_pf *ret, struct err *err)
{
	struct err none;
	cleanup_close int device = pci_addr_ok(addr) ? sysfs_open_dir(devices, addr, &none) : -1;

	if (device < 0 || !sysfs_has(device, "sriov_totalvfs"))
		return err_set(err, ERR_NOT_FOUND, "there is no physical function %s", addr);
	(void)snprintf(ret->addr, sizeof(ret->addr), "%s", addr);
	pci_link_name(device, ret->name);
	(void)sysfs_read_link(device, "driver", ret->driver, sizeof(ret->driver), &none);
	ret->binding = read_binding(device);
	if (read_pf_numbers(device, ret, err) == 0)
		return 0;
	if (sysfs_has(device, "sriov_totalvfs") && err->kind == ERR_NOT_FOUND)
		err->kind = ERR_UNAVAILABLE;
	return err_wrap(err, "physical function %s", addr);
}

int pci_pf_read(int sys_fd, const char *addr, struct pci_pf *ret, struct err *err)
{
	cleanup_close int devices = pci_open_devices(sys_fd, err);

	*ret = (struct pci_pf){};
	return devices < 0 ? -1 : read_pf_at(devices, addr, ret, err);
}

int pci_pf_by_name(int sys_fd, const char *if_name, struct pci_pf *ret, struct err *err)
{
	cleanup_close int devices = pci_open_devices(sys_fd, err);
	char addr[PCI_ADDR_SIZE];

	*ret = (struct pci_pf){};
	if (devices < 0 || check_any_if_name(if_name, err) < 0)
		return -1;
	/* a longer name can only be an alternative one, which sysfs does not have */
	if (strlen(if_name) >= IFNAMSIZ)
		return err_set(err, ERR_NOT_FOUND, "no PCI device has a link of this name");
	if (pci_addr_of_link(sys_fd, if_name, addr, err) < 0)
		return -1;
	if (read_pf_at(devices, addr, ret, err) == 0)
		return 0;
	if (err->kind == ERR_NOT_FOUND)
		return err_set(err, ERR_NOT_FOUND,
			"its device %s has no SR-IOV capability, or the kernel lacks CONFIG_PCI_IOV",
			addr);
	return -1;
}
