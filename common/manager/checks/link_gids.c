/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/checks/link_gids.h"

#include <linux/rtnetlink.h>

#include "common/manager/link/link_setup.h"
#include "common/netdev/adapter/rdma.h"
#include "common/netdev/sysfs/sysfs.h"

/* Returns 0 if the GIDs can be read, and -1 if not. Returns 1 if there is nothing to check: the device uses InfiniBand or
 * iWARP, and only RoCE has a GID for each IP address. */
[[nodiscard]] static int check_readable(const struct device_alloc *a, int dir, struct err *err)
{
	const struct device_needs *needs = a->device->needs;
	cleanup_nl struct nl host = {};
	struct rdma_device device;
	int rc;

	if (needs->rdma_first.v) /* InfiniBand */
		return 1;
	if (nl_init_rdma(&host, -1, err) < 0 ||
		(rc = rdma_find_by_name(&host, needs->rdma, &device, err)) < 0)
		return -1;
	if (rc > 0)
		return err_set(err, ERR_NOT_FOUND,
			"the node does not see the RDMA device %s, as is usual in exclusive mode: 'ibv_devinfo -v' in the pod lists its GIDs",
			needs->rdma);
	if (!str_equal(device.protocol, "roce"))
		return 1;
	if (config_is_member(a->config))
		return err_set(err, ERR_INVALID,
			"a member of a bond has GIDs only while it is active");
	if (dir < 0 || !sysfs_has(dir, "ports/1/gids/0"))
		return err_set(err, ERR_NOT_FOUND, "sysfs has no GID table of %s", needs->rdma);
	if (sysfs_has(dir, "ports/2"))
		return err_set(err, ERR_INVALID, "%s has several ports", needs->rdma);
	return 0;
}

[[nodiscard]] static int sort_addresses(
	const struct link_inspection *k, int dir, struct link_findings *to, struct err *err)
{
	cleanup_address_list struct address_list all = {};

	if (!to->has_carrier.v)
		return err_set(err, ERR_BUSY, "the kernel may add GIDs only with a carrier");
	if (nl_address_list_all(k->pod, (int)to->ifindex.v, &all, err) < 0)
		return -1;
	for (size_t i = 0; i < all.n && to->with_gid.n + to->without_gid.n < MAX_LINK_ADDRESSES;
		i++) {
		const struct link_address *a = &all.v[i];
		const struct ip_text text = ip_prefix_text(&a->local);

		if (a->scope < RT_SCOPE_LINK && !a->is_tentative && !a->is_duplicate)
			strlist_add(rdma_find_gid(dir, text.s) >= 0 ? &to->with_gid
								    : &to->without_gid,
				text.s);
	}
	return 0;
}

void link_gids_find(const struct link_inspection *k, int dir, struct link_findings *to)
{
	struct err err;
	const int rc = check_readable(k->request->allocation, dir, &err);

	if (rc > 0 || (rc == 0 && sort_addresses(k, dir, to, &err) == 0))
		return;
	to->unread_gids = xstrdup(err.message);
	str_sanitize(to->unread_gids);
}
