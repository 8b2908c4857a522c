/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/sysfs/pci_function.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/netdev/sysfs/pci_link.h"
#include "common/netdev/sysfs/sysfs.h"

static size_t span_hex(const char *text)
{
	return strspn(text, "0123456789abcdef");
}

bool pci_addr_ok(const char *addr)
{
	const size_t domain = span_hex(addr);

	return domain >= 4 && domain <= 8 && strlen(addr) == domain + 8 &&
	       addr[domain] == ':' && span_hex(addr + domain + 1) == 2 &&
	       addr[domain + 3] == ':' && span_hex(addr + domain + 4) == 2 &&
	       addr[domain + 6] == '.' && addr[domain + 7] >= '0' && addr[domain + 7] <= '7';
}

void pci_device_addr(const char *device, char out[static PCI_ADDR_SIZE])
{
	char *last;

	(void)snprintf(out, PCI_ADDR_SIZE, "%s", device);
	for (char *p = out; *p; p++)
		if (*p == '-')
			*p = ':';
	last = strrchr(out, ':');
	if (last)
		*last = '.';
}

void pci_device_name(const char *addr, char out[static PCI_ADDR_SIZE])
{
	(void)snprintf(out, PCI_ADDR_SIZE, "%s", addr);
	for (char *p = out; *p; p++)
		if (*p == ':' || *p == '.')
			*p = '-';
}

int pci_open(const char *root, struct err *err)
{
	return sysfs_open_dir(AT_FDCWD, root, err);
}

int pci_open_devices(int sys_fd, struct err *err)
{
	const int fd = sysfs_open_dir(sys_fd, PCI_DEVICES, err);

	if (fd < 0)
		err->kind = ERR_UNAVAILABLE;
	return fd;
}

/* --- the function of a link --------------------------------------------------------------- */

struct search {
	const char *if_name;
	char addr[PCI_ADDR_SIZE];
};

static bool stop_at_name(void *ctx, int devices, const char *name)
{
	struct search *s = ctx;
	char path[PCI_ADDR_SIZE + sizeof("/net/") + IFNAMSIZ];

	if (!pci_addr_ok(name))
		return true;
	(void)snprintf(path, sizeof(path), "%s/net/%s", name, s->if_name);
	if (!sysfs_has(devices, path))
		return true;
	(void)snprintf(s->addr, sizeof(s->addr), "%s", name);
	return false;
}

/* As stop_at_name(), behind devices of other buses. Virtual functions are many. */
static bool stop_at_name_below(void *ctx, int devices, const char *name)
{
	struct search *s = ctx;
	cleanup_close int device = -1;
	struct pci_link link;
	struct err none;

	if (!pci_addr_ok(name) || (device = sysfs_open_dir(devices, name, &none)) < 0 ||
		sysfs_has(device, "physfn") || !pci_link_find(device, s->if_name, &link))
		return true;
	(void)snprintf(s->addr, sizeof(s->addr), "%s", name);
	return false;
}

int pci_addr_of_link(int sys_fd, const char *if_name, char out[static PCI_ADDR_SIZE], struct err *err)
{
	struct search s = {.if_name = if_name};

	*out = '\0';
	if (sysfs_for_each_in(sys_fd, PCI_DEVICES, DT_UNKNOWN, stop_at_name, &s, err) < 0)
		return -1;
	if (!*s.addr &&
		sysfs_for_each_in(sys_fd, PCI_DEVICES, DT_UNKNOWN, stop_at_name_below, &s, err) < 0)
		return -1;
	if (!*s.addr)
		return err_set(err, ERR_NOT_FOUND, "no PCI device has a link of this name");
	memcpy(out, s.addr, sizeof(s.addr));
	return 0;
}

void pci_function_read(int sys_fd, const char *if_name, struct pci_function *ret)
{
	cleanup_close int devices = -1, device = -1;
	struct pci_link link;
	struct err none;

	*ret = (struct pci_function)PCI_FUNCTION_INIT;
	if (pci_addr_of_link(sys_fd, if_name, ret->addr, &none) < 0 ||
		(devices = pci_open_devices(sys_fd, &none)) < 0 ||
		(device = sysfs_open_dir(devices, ret->addr, &none)) < 0)
		return;
	if (sysfs_read_link(device, "physfn", ret->pf_addr, sizeof(ret->pf_addr), &none) < 0)
		memcpy(ret->pf_addr, ret->addr, sizeof(ret->pf_addr));
	(void)pci_driver_read(device, ret->driver, &none);
	(void)pci_id_read(device, "vendor", ret->vendor, &none);
	(void)pci_id_read(device, "device", ret->device_id, &none);
	pci_place_read(devices, device, ret->addr, &ret->around);
	pci_children_read(device, &ret->around);
	if (pci_link_find(device, if_name, &link))
		ret->link_speed = link.speed;
}

/* --- its properties ----------------------------------------------------------------------- */

int pci_driver_read(int device, char out[static PCI_TEXT_SIZE], struct err *err)
{
	if (sysfs_read_link(device, "driver", out, PCI_TEXT_SIZE, err) == 0)
		return 0;
	if (err->sys == ENOENT)
		return err_set(err, ERR_UNAVAILABLE, "no driver is bound to it");
	return -1;
}

int pci_id_read(int device, const char *name, char out[static PCI_TEXT_SIZE], struct err *err)
{
	if (sysfs_read_text(device, name, out, PCI_TEXT_SIZE, err) < 0)
		return -1;
	return *out ? 0 : err_set(err, ERR_INVALID, "%s: is empty", name);
}

/* The length of "pci0000:00", a domain and a bus; 0: it is none. */
static size_t span_root(const char *text)
{
	const size_t domain = str_has_prefix(text, "pci") ? span_hex(text + 3) : 0;

	if (domain < 4 || domain > 8 || text[3 + domain] != ':' ||
		span_hex(text + domain + 4) != 2)
		return 0;
	return text[domain + 6] == '/' ? domain + 6 : 0;
}

/* ".../devices/pci0000:00/0000:00:01.0/...": the first that is one. There may be a controller
 * before it, and another root below (VMD). */
static void read_pcie_root(int devices, const char *addr, char out[static PCI_TEXT_SIZE])
{
	char target[PATH_MAX];
	const ssize_t n = readlinkat(devices, addr, target, sizeof(target) - 1);

	*out = '\0';
	if (n < 0)
		return;
	target[n] = '\0';
	for (const char *at = strchr(target, '/'); at; at = strchr(at + 1, '/')) {
		const size_t len = span_root(at + 1);

		if (!len)
			continue;
		memcpy(out, at + 1, len);
		out[len] = '\0';
		return;
	}
}

static bool keep_name(void *ctx, int dir UNUSED, const char *name)
{
	(void)snprintf(ctx, PCI_TEXT_SIZE, "%s", name);
	return false;
}

void pci_place_read(int devices, int device, const char *addr, struct pci_surroundings *ret)
{
	int64_t numa_node;
	struct err none;

	if (sysfs_read_number(device, "numa_node", 0, INT_MAX, &numa_node, &none) == 0)
		ret->numa_node = (int)numa_node;
	read_pcie_root(devices, addr, ret->pcie_root);
}

void pci_children_read(int device, struct pci_surroundings *ret)
{
	struct err none;

	if (sysfs_has(device, "infiniband"))
		(void)sysfs_for_each_in(device, "infiniband", DT_UNKNOWN, keep_name, ret->rdma, &none);
	if (sysfs_has(device, "ptp"))
		(void)sysfs_for_each_in(device, "ptp", DT_UNKNOWN, keep_name, ret->ptp_clock, &none);
}
