/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/adapter/rdma_files.h"

#include <dirent.h>
#include <limits.h>
#include <string.h>

#include "common/netdev/sysfs/pci_function.h"
#include "common/netdev/sysfs/sysfs.h"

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

[[nodiscard]] static int lacks_file(
	const char *rdma, const char *file, const char *module, struct err *err)
{
	return err_set(err, ERR_INVALID,
		"RDMA device %s has no file %s: run 'modprobe %s' on the node, and name it in /etc/modules-load.d",
		rdma, file, module);
}

int rdma_files_find(int sys_fd, int device, const char *rdma, bool needs_umad,
	struct rdma_files *ret, struct err *err)
{
	*ret = (struct rdma_files){};
	if (!find_entry(sys_fd, device, rdma, "infiniband_verbs", "uverbs", &ret->uverbs))
		return lacks_file(rdma, "uverbsN", "ib_uverbs", err);
	if (!sysfs_has(sys_fd, "devices/virtual/misc/rdma_cm"))
		return lacks_file(rdma, "rdma_cm", "rdma_ucm", err);
	if (needs_umad &&
		!find_entry(sys_fd, device, rdma, "infiniband_mad", "umad", &ret->umad))
		return lacks_file(rdma, "umadN", "ib_umad", err);
	return 0;
}

[[nodiscard]] static int open_function(int sys_fd, const char *addr, struct err *err)
{
	cleanup_free char *path = xasprintf(PCI_DEVICES "/%s", addr);

	return sysfs_open_dir(sys_fd, path, err);
}

int rdma_files_check(
	int sys_fd, const char *addr, const char *rdma, bool needs_umad, struct err *err)
{
	cleanup_close int device = open_function(sys_fd, addr, err);
	struct rdma_files files;

	return device < 0 ? -1 : rdma_files_find(sys_fd, device, rdma, needs_umad, &files, err);
}

bool rdma_files_uverbs(int sys_fd, const char *addr, const char *rdma, unsigned *ret)
{
	struct err none;
	cleanup_close int device = open_function(sys_fd, addr, &none);

	return device >= 0 &&
	       find_entry(sys_fd, device, rdma, "infiniband_verbs", "uverbs", ret);
}

bool rdma_files_umad(int sys_fd, const char *addr, const char *rdma, unsigned *ret)
{
	struct err none;
	cleanup_close int device = open_function(sys_fd, addr, &none);

	return device >= 0 && find_entry(sys_fd, device, rdma, "infiniband_mad", "umad", ret);
}
