/* SPDX-License-Identifier: Apache-2.0 */
#include "netclaim-run/environment.h"

#include <errno.h>
#include <string.h>
#include <sys/resource.h>

#include "common/container/variables.h"
#include "common/netdev/sysfs/pci_function.h"

/* The command sees all files of the node, but one that is missing is reported here, not by the command. */
[[nodiscard]] static int add_device(
	const struct prepared_device *device, struct strlist *to, struct err *err)
{
	cleanup_close int sys_fd = pci_open("/sys", err);
	cleanup_free char *variable = NULL;
	struct device_files files;

	if (sys_fd < 0 || device_files_find(sys_fd, device->access, &files, err) < 0)
		return err_wrap(err, "device %s", device->device);
	if (!device->access->resource_name)
		return 0;
	for (int i = 0; i < DEVICE_FILE_MAX; i++)
		if (*files.v[i].host_path)
			memcpy(files.v[i].path, files.v[i].host_path, DEVICE_FILE_SIZE);
	variable = variable_of_device(device->access, &files);
	strlist_add(to, variable);
	return 0;
}

static void put_all(struct buf *to, const struct strlist *variables)
{
	for (size_t i = 0; i < variables->n; i++)
		buf_put(to, variables->v[i], strlen(variables->v[i]) + 1);
}

/* A bond is named once. */
static bool is_further_member(const struct run_result *devices, size_t at)
{
	const struct prepared_device *device = &devices->devices.v[at];
	cleanup_free char *member =
		packed_text(device->attributes, ATTRIBUTE_BOND_MEMBER, "string");

	for (size_t i = 0; member && i < at; i++)
		if (str_equal(devices->devices.v[i].if_name, device->if_name))
			return true;
	return false;
}

static void put_addresses_without_interface(const struct run_result *devices, struct buf *to)
{
	cleanup_strlist struct strlist all = {};
	cleanup_free char *text = NULL;

	LIST_FOR_EACH (const struct prepared_device, device, &devices->devices)
		if (!device->if_name)
			strlist_add_all(&all, &device->addresses);
	if (all.n == 0)
		return;
	text = strlist_join(&all, " ");
	buf_printf(to, "NETCLAIM_VFIO_ADDRESSES=%s", text);
	buf_put(to, "", 1);
}

int environment_of(const struct run_result *devices, struct buf *to, struct err *err)
{
	cleanup_strlist struct strlist of_devices = {}, of_resources = {};
	const char *space = "";
	int rc = 0;

	buf_puts(to, "NETCLAIM_INTERFACES=");
	for (size_t i = 0; rc == 0 && i < devices->devices.n; i++) {
		const struct prepared_device *device = &devices->devices.v[i];

		if (device->if_name && !is_further_member(devices, i)) {
			buf_printf(to, "%s%s", space, device->if_name);
			space = " ";
		}
		if (device->access)
			rc = add_device(device, &of_devices, err);
	}
	buf_put(to, "", 1);
	put_addresses_without_interface(devices, to);
	variables_of_resources(&of_devices, &of_resources);
	put_all(to, &of_devices);
	put_all(to, &of_resources);
	return rc;
}

int environment_raise_limit(const struct run_result *devices, pid_t pid, struct err *err)
{
	struct rlimit limit;
	rlim_t wanted = 0;

	for (size_t i = 0; i < devices->devices.n; i++) {
		const struct device_access *access = devices->devices.v[i].access;

		if (access && access->memlock.set)
			wanted = MAX(wanted, access->memlock.v == MEMLOCK_UNLIMITED
						     ? RLIM_INFINITY
						     : (rlim_t)access->memlock.v);
	}
	if (getrlimit(RLIMIT_MEMLOCK, &limit) < 0 || wanted <= limit.rlim_cur)
		return 0;
	limit = (struct rlimit){wanted, MAX(wanted, limit.rlim_max)};
	if (prlimit(pid, RLIMIT_MEMLOCK, &limit, NULL) < 0)
		return err_errno(
			err, errno, "raising the command's limit to the pool's memlockLimit");
	return 0;
}
