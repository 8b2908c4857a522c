/* SPDX-License-Identifier: Apache-2.0 */
/* libnl has no library for this family, so the requests are built here. They have no header before their attributes. */
#include "common/netdev/adapter/rdma.h"

#include <errno.h>
#include <netlink/attr.h>
#include <rdma/rdma_netlink.h>
#include <string.h>

#include "common/netdev/netlink/nl_internal.h"
#include "common/netdev/netlink/patience.h"
#include "common/netdev/sysfs/sysfs.h"
#include "common/record/ip_set.h"

static struct nl_msg *request(int command, int flags)
{
	return allocated(nlmsg_alloc_simple(
		RDMA_NL_GET_TYPE(RDMA_NL_NLDEV, command), flags | NLM_F_REQUEST | NLM_F_ACK));
}

static struct nl_msg *request_for(int command, int flags, uint32_t index)
{
	struct nl_msg *msg = request(command, flags);

	nl_put_u32(msg, RDMA_NLDEV_ATTR_DEV_INDEX, index);
	return msg;
}

static void get_text(struct nl_msg *msg, int type, char *out, size_t size)
{
	const struct nlattr *attr = nlmsg_find_attr(nlmsg_hdr(msg), 0, type);

	*out = '\0';
	if (attr)
		(void)nla_strlcpy(out, attr, size);
}

/* --- the mode ----------------------------------------------------------------------------- */

static int on_system(struct nl_msg *msg, void *ctx)
{
	const struct nlattr *shared =
		nlmsg_find_attr(nlmsg_hdr(msg), 0, RDMA_NLDEV_SYS_ATTR_NETNS_MODE);

	*(bool *)ctx = shared && !nl_u8_or_0(shared);
	return NL_OK;
}

int rdma_is_exclusive(struct nl *nl, bool *ret, struct err *err)
{
	*ret = false;
	if (nl_ask(nl, request(RDMA_NLDEV_CMD_SYS_GET, 0), on_system, ret, err) < 0)
		return err_wrap(err, "reading the mode of RDMA");
	return 0;
}

/* --- finding a device --------------------------------------------------------------------- */

LIST_TYPE(devices, struct rdma_device);
#define cleanup_devices __attribute__((cleanup(devices_fini)))

static int add_device(struct nl_msg *msg, void *ctx)
{
	struct devices *devices = ctx;
	struct rdma_device d;

	d.index = nl_u32_or_0(nlmsg_find_attr(nlmsg_hdr(msg), 0, RDMA_NLDEV_ATTR_DEV_INDEX));
	get_text(msg, RDMA_NLDEV_ATTR_DEV_NAME, d.name, sizeof(d.name));
	get_text(msg, RDMA_NLDEV_ATTR_DEV_PROTOCOL, d.protocol, sizeof(d.protocol));
	LIST_ADD(devices, d);
	return NL_OK;
}

typedef bool matches_fn(struct nl *nl, const struct rdma_device *device, const void *sought);

[[nodiscard]] static int find(struct nl *nl, matches_fn *matches, const void *sought,
	struct rdma_device *ret, struct err *err)
{
	cleanup_devices struct devices all = {};
	struct nl_msg *msg = request(RDMA_NLDEV_CMD_GET, NLM_F_DUMP);

	if (nl_collect(nl, msg, add_device, &all, &all.n, sizeof(all.n), err) < 0)
		return err_wrap(err, "listing RDMA devices");
	LIST_FOR_EACH (const struct rdma_device, device, &all)
		if (matches(nl, device, sought)) {
			*ret = *device;
			return 0;
		}
	return 1;
}

static bool has_name(struct nl *nl UNUSED, const struct rdma_device *device, const void *name)
{
	return strcmp(device->name, name) == 0;
}

static bool has_index(struct nl *nl UNUSED, const struct rdma_device *device, const void *index)
{
	return device->index == *(const uint32_t *)index;
}

struct link_search {
	const char *if_name;
	bool found;
};

static int on_port(struct nl_msg *msg, void *ctx)
{
	struct link_search *search = ctx;
	char name[IFNAMSIZ];

	get_text(msg, RDMA_NLDEV_ATTR_NDEV_NAME, name, sizeof(name));
	search->found |= strcmp(name, search->if_name) == 0;
	return NL_OK;
}

/* The request fails for a device that has gone since it was listed. */
static bool has_link(struct nl *nl, const struct rdma_device *device, const void *if_name)
{
	struct nl_msg *msg = request_for(RDMA_NLDEV_CMD_PORT_GET, NLM_F_DUMP, device->index);
	struct link_search search = {.if_name = if_name};
	struct err gone;

	return nl_ask(nl, msg, on_port, &search, &gone) == 0 && search.found;
}

int rdma_find_by_name(struct nl *nl, const char *name, struct rdma_device *ret, struct err *err)
{
	return find(nl, has_name, name, ret, err);
}

int rdma_find_by_index(struct nl *nl, uint32_t index, struct rdma_device *ret, struct err *err)
{
	return find(nl, has_index, &index, ret, err);
}

int rdma_find_by_link(
	struct nl *nl, const char *if_name, struct rdma_device *ret, struct err *err)
{
	return find(nl, has_link, if_name, ret, err);
}

/* --- changing one ------------------------------------------------------------------------- */

/* Without a name: Linux 6.1 given both only renames, and reports success (nldev_set_doit()). */
int rdma_move(struct nl *nl, uint32_t index, int netns_fd, struct err *err)
{
	struct nl_msg *msg = request_for(RDMA_NLDEV_CMD_SET, 0, index);

	nl_put_u32(msg, RDMA_NLDEV_NET_NS_FD, (uint32_t)netns_fd);
	return NL_APPLY(nl, msg, err, "moving the RDMA device");
}

int rdma_rename(struct nl *nl, uint32_t index, const char *name, struct err *err)
{
	struct nl_msg *msg = request_for(RDMA_NLDEV_CMD_SET, 0, index);

	nl_put_text(msg, RDMA_NLDEV_ATTR_DEV_NAME, name, RDMA_NAME_SIZE);
	return NL_APPLY(nl, msg, err, "renaming the RDMA device to %s", name);
}

int rdma_add(
	struct nl *nl, const char *name, const char *kind, const char *if_name, struct err *err)
{
	struct nl_msg *msg = request(RDMA_NLDEV_CMD_NEWLINK, 0);

	nl_put_text(msg, RDMA_NLDEV_ATTR_DEV_NAME, name, RDMA_NAME_SIZE);
	nl_put_text(msg, RDMA_NLDEV_ATTR_LINK_TYPE, kind, IFNAMSIZ);
	nl_put_text(msg, RDMA_NLDEV_ATTR_NDEV_NAME, if_name, IFNAMSIZ);
	return NL_APPLY(nl, msg, err, "creating RDMA device %s on link '%s'", name, if_name);
}

int rdma_delete(struct nl *nl, uint32_t index, struct err *err)
{
	return NL_APPLY(nl, request_for(RDMA_NLDEV_CMD_DELLINK, 0, index), err,
		"deleting the RDMA device");
}

/* --- GIDs --------------------------------------------------------------------------------- */

/* A function has one port. Unused entries read as zeros, and their type cannot be read. The GID of an IPv4 address is the
 * address mapped to IPv6 (rdma_ip2gid(), include/rdma/ib_addr.h), as in a struct ip. */
int rdma_find_gid(int dir, const char *address)
{
	struct ip wanted, gid;
	char path[64], text[IP_TEXT_SIZE];
	struct err none;

	if (!ip_parse(address, &wanted))
		return -1;
	for (int i = 0;; i++) {
		(void)snprintf(path, sizeof(path), "ports/1/gids/%d", i);
		if (sysfs_read_text(dir, path, text, sizeof(text), &none) < 0)
			return -1;
		if (!ip_parse(text, &gid) || ip_compare(gid, wanted) != 0)
			continue;
		(void)snprintf(path, sizeof(path), "ports/1/gid_attrs/types/%d", i);
		if (sysfs_read_text(dir, path, text, sizeof(text), &none) == 0 &&
			strcmp(text, "RoCE v2") == 0)
			return i;
	}
}

int rdma_await_gid(int sys_fd, const char *path, const struct strlist *addresses)
{
	struct err missing;
	cleanup_close int dir = sysfs_open_dir(sys_fd, path, &missing);
	struct patience patience = {};

	if (dir < 0 || addresses->n == 0)
		return -1;
	missing.sys = EAGAIN;
	do {
		for (size_t i = 0; i < addresses->n; i++) {
			const int index = rdma_find_gid(dir, addresses->v[i]);

			if (index >= 0)
				return index;
		}
	} while (patience_waits(&patience, &missing));
	return -1;
}

bool rdma_guid_is_invalid(const char *guid)
{
	return *guid && (!guid[strspn(guid, "0:")] || !guid[strspn(guid, "fF:")] ||
				strcmp(guid, "0000:00ff:fe00:0000") == 0);
}
