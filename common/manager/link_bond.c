/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A bond exists only in the pod, and nothing is stored of it. Each member comes with a call of its own, in
 * any order, and possibly from another manager:
 *
 *	attach:  move it in, down ─▶ find or create the bond ─▶ join ─▶ the first: set the bond up
 *	detach:  the first: delete the bond ─▶ move it out, restore it ─▶ delete an empty bond
 *
 * Joining brings a member up in the same request. So a member that is up has joined, and is the pod's to
 * change; after a kill, one that is down joins again. A bond has its group from its creation on, so one
 * that a kill has left is recognised.
 *
 * Returning a member does not depend on the bond. The kernel releases a link that leaves the namespace
 * (bond_slave_netdev_event(), drivers/net/bonding/bond_main.c), and what the bond or the pod has changed
 * of it is restored on the host.
 */
#include "common/manager/link_bond.h"

#include <errno.h>
#include <string.h>

#include "common/manager/link/link_setup.h"
#include "common/parameters/parameter.h"
#include "common/netdev/links/nl_bond.h"
#include "common/netdev/netlink/patience.h"
#include "common/wire/api.h"

/* The request for a member's own link. It borrows from that for the bond. */
struct member_request {
	struct device_attach request;
	struct device_alloc alloc;
	struct bare_config bare;
	char name[IFNAMSIZ];
};

static void member_request_init(const struct device_attach *a, struct member_request *ret)
{
	ret->alloc = *a->allocation;
	ret->alloc.config = config_of_member(a->allocation->config, &ret->bare);
	ret->request = *a;
	ret->request.allocation = &ret->alloc;
	ret->request.if_name = config_member_name(a->allocation->config, ret->name);
	ret->request.stage.v = attach_enters(a) ? ATTACH_DOWN : ATTACH_UPDATE;
}

static bool is_bond(const struct link_info *link)
{
	return strcmp(link->kind, LINK_KIND_BOND) == 0;
}

static bool is_made_bond(const struct link_info *link)
{
	return is_bond(link) && link->numbers[LINK_GROUP] == LINK_GROUP_CLAIMED;
}

/* --- detach ------------------------------------------------------------------------------- */

static bool is_bond_or_port(const void *ctx UNUSED, const struct link_info *link)
{
	return link->master || is_bond(link);
}

static bool has_members(const struct link_list *links, const struct link_info *bond)
{
	for (size_t i = 0; i < links->n; i++)
		if (links->v[i].master == (uint32_t)bond->ifindex)
			return true;
	return false;
}

/* The pod may have changed the name, the mark or the group of its bond, and may have made others. */
static bool is_to_be_deleted(const struct link_list *links, const struct link_info *link,
	const char *mark, const char *name)
{
	if (!mark)
		return is_made_bond(link) && !has_members(links, link);
	return is_bond(link) && (link_mark_is(link->alias, mark) ||
					(is_made_bond(link) && strcmp(link->name, name) == 0));
}

/* Deletes one bond at most: that with this mark or name, or, if both are NULL, an empty one. A failure is
 * only logged, because the namespace may end at any moment. */
static void delete_bond(struct nl *pod, const char *mark, const char *name)
{
	cleanup_link_list struct link_list links = {};
	struct err err;
	int rc = nl_link_find_all(pod, is_bond_or_port, NULL, &links, &err);

	for (size_t i = 0; i < links.n; i++)
		if (is_to_be_deleted(&links, &links.v[i], mark, name)) {
			rc = nl_link_del(pod, links.v[i].ifindex, &err);
			break;
		}
	if (rc < 0 && err.kind != ERR_NOT_FOUND)
		LOG(WARN, FIELDS(F("err", err.message)),
			"a bond stays in the pod's network namespace");
}

/* The bond ends with the first member, whose allocation holds its addresses. */
int bond_member_detach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct err *err)
{
	struct member_request member;
	int rc;

	member_request_init(a, &member);
	if (config_is_first_member(a->allocation->config))
		delete_bond(ends->pod, d->mark, a->if_name);
	rc = d->ops->detach(ctx, d, &member.request, ends, err);
	delete_bond(ends->pod, NULL, NULL);
	return rc;
}

/* --- attach ------------------------------------------------------------------------------- */

static void add_setting(struct new_bond *to, int attr, bool is_set, int64_t value)
{
	if (is_set)
		to->settings[to->n_settings++] = (struct bond_setting){attr, (uint32_t)value};
}

/* What the claim does not set would have the default of the node's module. */
[[nodiscard]] static int create_bond(
	struct nl *pod, const struct device_attach *a, struct err *err)
{
	const struct device_config *config = a->allocation->config;
	const struct bond_options *o = config->bond;
	const enum bond_mode mode = bond_mode(o);
	struct new_bond bond = {
		.name = a->if_name,
		.group = LINK_GROUP_CLAIMED,
		.mtu = (uint32_t)config_interface(config)->mtu.v,
	};

	add_setting(&bond, IFLA_BOND_MODE, true, mode);
	add_setting(&bond, IFLA_BOND_MIIMON, true, bond_miimon_ms(o));
	add_setting(&bond, IFLA_BOND_UPDELAY, true, o->up_delay_ms.v);
	add_setting(&bond, IFLA_BOND_DOWNDELAY, true, o->down_delay_ms.v);
	add_setting(&bond, IFLA_BOND_FAIL_OVER_MAC, true, o->fail_over_mac.v);
	add_setting(&bond, IFLA_BOND_XMIT_HASH_POLICY, true, o->hash.v);
	add_setting(&bond, IFLA_BOND_ALL_SLAVES_ACTIVE, true, o->all_active.v);
	add_setting(&bond, IFLA_BOND_AD_LACP_RATE, mode == BOND_8023AD, o->lacp_rate.v);
	add_setting(&bond, IFLA_BOND_TLB_DYNAMIC_LB, o->dynamic_lb.set, o->dynamic_lb.v);
	return nl_bond_add(pod, &bond, err);
}

/* By its member first, because the pod may have renamed it. Returns 1 if there is none. */
[[nodiscard]] static int find_bond(struct nl *pod, const char *name,
	const struct link_info *member, struct link_info *ret, struct err *err)
{
	if (member->master && nl_link_get_by_index(pod, (int)member->master, ret, err) == 0 &&
		is_made_bond(ret))
		return 0;
	link_info_fini(ret);
	if (nl_link_get(pod, name, ret, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 1 : -1;
	return is_made_bond(ret)
		       ? 0
		       : err_set(err, ERR_CONFLICT, "the pod has another link of this name");
}

/* igbvf cannot add the bond's VLAN 0 if its port was reset while the function was down: EINVAL. The
 * failed attempt closes the function, which resets it (igbvf_down()). */
[[nodiscard]] static int enslave(struct nl *pod, int member, int bond, struct err *err)
{
	if (nl_link_set_master(pod, member, bond, err) == 0)
		return 0;
	return err->sys == EINVAL ? nl_link_set_master(pod, member, bond, err) : -1;
}

[[nodiscard]] static int join(struct nl *pod, const struct link_info *member,
	const struct link_info *bond, struct err *err)
{
	const bool has_joined = member->master == (uint32_t)bond->ifindex;
	int rc;

	if (!has_joined && member->up && nl_link_set_up(pod, member->ifindex, false, err) < 0)
		return -1;
	rc = has_joined ? PATIENTLY(nl_link_set_up(pod, member->ifindex, true, err), err)
			: PATIENTLY(enslave(pod, member->ifindex, bond->ifindex, err), err);
	return rc < 0 ? err_wrap(err, "adding member '%s'", member->name) : 0;
}

/* The bond is read again: it has the MAC address of a member now. */
[[nodiscard]] static int set_bond_up(const struct manager_device *d,
	const struct device_attach *a, const struct link_ends *ends, int ifindex,
	struct device_attach_result *ret, struct err *err)
{
	static const struct link_origin no_origin;
	cleanup_link_info struct link_info bond = {};

	if (nl_link_get_by_index(ends->pod, ifindex, &bond, err) < 0 ||
		(!bond.up && nl_link_set_alias(ends->pod, ifindex, d->mark, err) < 0) ||
		link_complete(ends, d->mark, &no_origin, a, &bond, ret, err) < 0)
		return -1;
	if (a->allocation->config->bond->fail_over_mac.v == BOND_MAC_OF_ACTIVE)
		free(take_ptr(ret->mac)); /* it changes with each failover */
	return 0;
}

/* own: the answer for the member's link. */
[[nodiscard]] static int add_to_bond(const struct manager_device *d,
	const struct device_attach *a, const struct link_ends *ends,
	const struct device_attach_result *own, struct device_attach_result *ret,
	struct err *err)
{
	const bool is_the_pods = own->was_there.v && a->may_be_there.v;
	cleanup_link_info struct link_info member = {}, bond = {};
	int rc = nl_link_get(ends->pod, own->if_name, &member, err);

	if (rc == 0)
		rc = find_bond(ends->pod, a->if_name, &member, &bond, err);
	ret->was_there.v = true;
	if (rc != 0 && is_the_pods &&
		(rc > 0 || err->kind == ERR_NOT_FOUND || err->kind == ERR_CONFLICT ||
			err->kind == ERR_NAME_TAKEN))
		return 0; /* the pod uses the member in another way */
	if (rc > 0)
		rc = create_bond(ends->pod, a, err) < 0
			     ? -1
			     : nl_link_get(ends->pod, a->if_name, &bond, err);
	if (rc < 0 || (!is_the_pods && join(ends->pod, &member, &bond, err) < 0))
		return -1;
	if (!config_is_first_member(a->allocation->config))
		return 0;
	return set_bond_up(d, a, ends, bond.ifindex, ret, err);
}

static void undo(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends)
{
	struct err err;

	if (bond_member_detach(ctx, d, a, ends, &err) < 0)
		LOG(ERROR, FIELDS(F("device", d->name), F("err", err.message)),
			"link could not be restored on the host");
	link_setup_clean(ends->pod, a->allocation->config, a->if_name);
}

int bond_member_attach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct device_attach_result *ret, struct err *err)
{
	struct device_attach_result own = {};
	struct link_ends without_cluster = *ends;
	struct member_request member;
	int rc;

	member_request_init(a, &member);
	without_cluster.node = NULL;
	rc = d->ops->attach(ctx, d, &member.request, &without_cluster, &own, err);
	if (rc == 0 && (rc = add_to_bond(d, a, ends, &own, ret, err)) < 0) {
		if (err->kind == ERR_NOT_FOUND) /* statd would take the device for missing */
			err->kind = ERR_BUSY;
		if (!a->may_be_there.v)
			undo(ctx, d, a, ends);
	}
	if (!ret->if_name)
		ret->if_name = xstrdup(a->if_name);
	ret->was_there = (struct rec_bool){own.was_there.v && ret->was_there.v, true};
	ret->member = take_ptr(own.if_name);
	ret->device = take_ptr(own.device);
	ret->note = take_ptr(own.note);
	if (!ret->outdated)
		ret->outdated = take_ptr(own.outdated);
	rec_fini(api_method_info(API_DEVICE_ATTACH)->result, &own);
	return rc < 0 ? err_wrap(err, "bond '%s'", a->if_name) : 0;
}
