/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The directory belongs to all device plugins of the node, each with its own resources. It is in memory, so a file is
 * not synced.
 */
#include "draplugind/devinfo.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/record/check.h"
#include "draplugind/tree.h"

#define DEVINFO_VERSION "1.1.0"

static void add_name(const char *key, const char *device_id, struct strlist *to)
{
	cleanup_free char *name = xasprintf("%s-%s-device.json", key, device_id);
	char *slash = strchr(name, '/');

	if (slash)
		*slash = '-';
	if (strlen(name) <= NAME_MAX)
		strlist_add(to, name);
}

void devinfo_names(const char *resource_name, const char *claim_name, const char *device_id, struct strlist *to)
{
	struct err none;

	if (check_resource_name(resource_name, &none) < 0 || check_pci_addr(device_id, &none) < 0)
		return;
	add_name(resource_name, device_id, to);
	if (claim_name)
		add_name(claim_name, device_id, to);
}

[[nodiscard]] static int open_dir(const char *dir, struct err *err)
{
	const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd < 0 ? err_errno(err, errno, "directory of DeviceInfo files, %s", dir) : fd;
}

static char *format_info(const struct prepared_device *device)
{
	cleanup_free char *representor = packed_text(device->attributes, "representor", "string");
	const struct device_access *access = device->access;
	json_auto_t *info = json_pack("{s:s, s:s, s:{s:s, s:s*, s:s*, s:s*}}", "type", "pci", "version", DEVINFO_VERSION, "pci",
		"pci-address", device->multus->device_id, "representor-device", representor,
		"rdma-device", access ? access->rdma : NULL, "vhost-net", access && access->vhost.v ? "/dev/vhost-net" : NULL);

	return json_dumps(info, JSON_COMPACT);
}

[[nodiscard]] static int write_all(const char *dir, const struct strlist *names, const char *text, struct err *err)
{
	cleanup_close int fd = open_dir(dir, err);

	if (fd < 0)
		return -1;
	if (!text)
		return err_set(err, ERR_INVALID, "DeviceInfo cannot be formatted");
	for (size_t i = 0; i < names->n; i++)
		if (!tree_holds(fd, names->v[i], text, strlen(text)) &&
			file_write_unsynced(fd, names->v[i], text, strlen(text), 0444, err) < 0)
			return err_wrap(err, "directory of DeviceInfo files, %s", dir);
	return 0;
}

int devinfo_write(const char *dir, const char *claim_name, const struct prepared_device *device, struct err *err)
{
	const struct multus_device *multus = device->multus;
	cleanup_free char *text = format_info(device);
	cleanup_strlist struct strlist names = {};

	devinfo_names(multus->resource_name, multus->contract.v == MULTUS_CDI ? claim_name : NULL, multus->device_id, &names);
	return names.n ? write_all(dir, &names, text, err) : 0;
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
