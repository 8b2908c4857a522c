/* SPDX-License-Identifier: Apache-2.0 */
#include "common/container/variables.h"

#include <ctype.h>
#include <jansson.h>
#include <string.h>

#include "common/netdev/sysfs/pci_function.h"
#include "common/record/json_member.h"

#define RESOURCE_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

/* As the device plugin makes a name: hyphens stay. */
static void put_word(struct buf *to, const char *text)
{
	for (; *text; text++)
		buf_printf(
			to, "%c", strchr("/.:", *text) ? '_' : toupper((unsigned char)*text));
}

static const char *path_of(const struct device_files *files, enum device_file which)
{
	return *files->v[which].path ? files->v[which].path : NULL;
}

static char *info_of(const struct device_access *access, const struct device_files *files)
{
	json_auto_t *info = json_pack("{s:{s:s}}", "generic", "deviceID", access->pci_addr);

	if (access->rdma)
		(void)json_object_set_new(info, "rdma",
			json_pack("{s:s, s:s, s:s*, s:s}", "rdma_cm",
				path_of(files, DEVICE_FILE_RDMA_CM), "rdma_dev", access->rdma,
				"umad", path_of(files, DEVICE_FILE_UMAD), "uverbs",
				path_of(files, DEVICE_FILE_UVERBS)));
	if (access->vfio.set)
		(void)json_object_set_new(info, "vfio",
			json_pack("{s:s, s:s}", "dev-mount",
				path_of(files, DEVICE_FILE_VFIO_DEVICE), "mount",
				path_of(files, DEVICE_FILE_VFIO)));
	if (access->vhost.v)
		(void)json_object_set_new(info, "vhost",
			json_pack("{s:s, s:s}", "net-mount", path_of(files, DEVICE_FILE_VHOST),
				"tun-mount", path_of(files, DEVICE_FILE_TUN)));
	return allocated(json_dumps(info, JSON_COMPACT));
}

char *variable_of_device(const struct device_access *access, const struct device_files *files)
{
	cleanup_free char *info = info_of(access, files);
	struct buf text = BUF_INIT;

	buf_puts(&text, DEVICE_VARIABLE_PREFIX);
	put_word(&text, access->pci_addr);
	buf_puts(&text, "=");
	put_word(&text, access->resource_name);
	buf_printf(&text, " %s %s", access->pci_addr, info);
	return buf_take(&text);
}

/* A pod can set such a variable itself, and so change nothing but variables that it could set, too. */
static void add_device(json_t *resources, const char *variable)
{
	const char *value = strchr(variable, '=');
	const size_t len = value ? strspn(++value, RESOURCE_LETTERS) : 0;
	const char *info = len && value[len] == ' ' ? strchr(value + len + 1, ' ') : NULL;
	cleanup_free char *resource = NULL, *addr = NULL;
	json_t *tree;

	if (!str_has_prefix(variable, DEVICE_VARIABLE_PREFIX) || !info)
		return;
	resource = xmemdup0(value, len);
	addr = xmemdup0(value + len + 1, (size_t)(info - value) - len - 1);
	tree = pci_addr_ok(addr) ? json_loads(info, 0, NULL) : NULL;
	if (!tree)
		return;
	if (!json_object_get(resources, resource))
		(void)json_object_set_new(resources, resource, json_object());
	(void)json_object_set_new(json_object_get(resources, resource), addr, tree);
}

static void add_resource(const char *resource, json_t *devices, struct strlist *to)
{
	cleanup_free char *info = allocated(json_dumps(devices, JSON_COMPACT));
	cleanup_buf struct buf text = BUF_INIT;
	const char *before = "=";

	buf_printf(&text, "PCIDEVICE_%s", resource);
	JSON_FOR_EACH_MEMBER (addr, unused, devices) {
		buf_printf(&text, "%s%s", before, addr);
		before = ",";
	}
	strlist_add(to, text.data);
	text.len = 0;
	buf_printf(&text, "PCIDEVICE_%s_INFO=%s", resource, info);
	strlist_add(to, text.data);
}

void variables_of_resources(const struct strlist *of_devices, struct strlist *ret)
{
	json_t *resources = json_object(), *devices;
	const char *resource;

	for (size_t i = 0; i < of_devices->n; i++)
		add_device(resources, of_devices->v[i]);
	json_object_foreach (resources, resource, devices)
		add_resource(resource, devices, ret);
	json_decref(resources);
}
