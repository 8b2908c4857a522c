/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/routing/link_vrf.h"

#include "common/netdev/links/nl_route.h"

/* IFLA_GROUP of a VRF that was made here: "ncvr". Unlike an alias it can be set when a link is created. */
#define GROUP_MADE 0x6e637672

/* Tables below are those that others choose for themselves: CNI's plugins count from 1 and from 100. */
#define FIRST_TABLE 1000
#define LAST_TABLE  1999

[[nodiscard]] static int check_is_vrf(const struct link_info *link, const struct vrf_option *vrf, struct err *err)
{
	if (!link->vrf_table)
		return err_set(err, ERR_CONFLICT, "the pod has a link '%s' of kind '%s'", vrf->name, link->kind);
	if (vrf->table.v && vrf->table.v != link->vrf_table)
		return err_set(err, ERR_CONFLICT, "the pod's VRF '%s' has table %u, not %lld", vrf->name,
			link->vrf_table, (long long)vrf->table.v);
	return 0;
}

static bool has_table(const void *ctx, const struct link_info *link)
{
	return link->vrf_table == *(const uint32_t *)ctx;
}

/* Returns 1 if no VRF has it, and no route is in it. */
[[nodiscard]] static int is_free(struct nl *pod, uint32_t table, struct err *err)
{
	cleanup_link_info struct link_info other = {};
	bool is_empty;

	if (nl_route_table_is_empty(pod, table, &is_empty, err) < 0)
		return -1;
	if (!is_empty || nl_link_find(pod, has_table, &table, &other, err) == 0)
		return 0;
	return err->kind == ERR_NOT_FOUND ? 1 : -1;
}

[[nodiscard]] static int choose_table(struct nl *pod, const struct vrf_option *vrf, uint32_t *ret, struct err *err)
{
	int rc = vrf->table.v != 0;

	*ret = rc ? (uint32_t)vrf->table.v : FIRST_TABLE;
	while (rc == 0 && *ret <= LAST_TABLE) {
		rc = is_free(pod, *ret, err);
		*ret += rc == 0;
	}
	if (rc == 0)
		return err_set(err, ERR_BUSY, "the pod uses all tables from %d to %d", FIRST_TABLE, LAST_TABLE);
	return rc < 0 ? -1 : 0;
}

[[nodiscard]] static int open_vrf(struct nl *pod, const struct vrf_option *vrf, struct link_info *ret, struct err *err)
{
	uint32_t table;

	if (nl_link_get(pod, vrf->name, ret, err) == 0)
		return check_is_vrf(ret, vrf, err);
	if (err->kind != ERR_NOT_FOUND || choose_table(pod, vrf, &table, err) < 0 ||
		nl_link_add_vrf(pod, vrf->name, table, GROUP_MADE, err) < 0)
		return -1;
	return nl_link_get(pod, vrf->name, ret, err);
}

int link_vrf_join(struct nl *pod, const struct link_info *link, const struct vrf_option *vrf, struct err *err)
{
	cleanup_link_info struct link_info master = {};

	if (open_vrf(pod, vrf, &master, err) < 0)
		return -1;
	if (link->master == (uint32_t)master.ifindex)
		return 0;
	return nl_link_set_master(pod, link->ifindex, master.ifindex, err);
}

int link_vrf_table(struct nl *pod, const struct vrf_option *vrf, uint32_t *ret, struct err *err)
{
	cleanup_link_info struct link_info master = {};

	if (nl_link_get(pod, vrf->name, &master, err) < 0 || check_is_vrf(&master, vrf, err) < 0)
		return -1;
	*ret = master.vrf_table;
	return 0;
}

int link_vrf_drop(struct nl *pod, const struct vrf_option *vrf, struct err *err)
{
	cleanup_link_info struct link_info master = {}, port = {};

	if (nl_link_get(pod, vrf->name, &master, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (!master.vrf_table || master.numbers[LINK_GROUP] != GROUP_MADE)
		return 0;
	if (nl_link_find(pod, link_is_port_of, &master, &port, err) == 0)
		return 0;
	return err->kind == ERR_NOT_FOUND ? nl_link_del(pod, master.ifindex, err) : -1;
}
