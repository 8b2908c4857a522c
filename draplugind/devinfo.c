/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The directory belongs to all device plugins of the node, each with its own resources. It is in memory, so a file is
 * not synced.
 */
#include "draplugind/devinfo.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/wire/check.h"
#include "draplugind/tree.h"

#define DEVINFO_VERSION "1.1.0"

char *devinfo_name(const char *resource_name, const char *device_id)
{
	struct err none;
	char *name;

	if (check_resource_name(resource_name, &none) < 0 || check_pci_addr(device_id, &none) < 0)
		return NULL;
	name = xasprintf("%s-%s-device.json", resource_name, device_id);
	*strchr(name, '/') = '-';
	return name;
}

static int open_dir(const char *dir, struct err *err)
{
	const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd < 0 ? err_errno(err, errno, "directory of DeviceInfo files, %s", dir) : fd;
}

int devinfo_write(const char *dir, const struct multus_device *device, const char *representor, struct err *err)
{
	cleanup_free char *name = devinfo_name(device->resource_name, device->device_id);
	cleanup_free char *text = NULL;
	cleanup_close int fd = -1;
	json_t *info;

	if (!name)
		return 0;
	fd = open_dir(dir, err);
	if (fd < 0)
		return -1;
	info = json_pack("{s:s, s:s, s:{s:s, s:s*}}", "type", "pci", "version", DEVINFO_VERSION, "pci", "pci-address",
		device->device_id, "representor-device", representor);
	text = json_dumps(info, JSON_COMPACT);
	json_decref(info);
	if (tree_holds(fd, name, text, strlen(text)))
		return 0;
	if (file_write_unsynced(fd, name, text, strlen(text), 0444, err) < 0)
		return err_wrap(err, "directory of DeviceInfo files, %s", dir);
	return 0;
}

int devinfo_remove(const char *dir, const struct strlist *names, struct err *err)
{
	cleanup_close int fd = -1;

	if (names->n == 0)
		return 0;
	fd = open_dir(dir, err);
	if (fd < 0)
		return err->sys == ENOENT ? 0 : -1;
	for (size_t i = 0; i < names->n; i++)
		if (unlinkat(fd, names->v[i], 0) < 0 && errno != ENOENT)
			return err_errno(err, errno, "removing %s/%s", dir, names->v[i]);
	return 0;
}
