/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A child is created in the pod and deleted there, so nothing is moved and nothing restored.
 *
 *	create, down ─▶ mark ─▶ limit its rate ─▶ the claim's settings, up (common/manager/link/link_setup.h)
 *
 * The kernel cannot set an alias when it creates a link. A child that a kill has left without a mark is found by its index.
 *
 * The settings of ethtool(8) need a socket that only the host has. A child with such settings is therefore created there, in a
 * group of its own, and moved. What a kill has left in that group is deleted at the next start.
 */
#include <errno.h>
#include <inttypes.h>
#include <linux/if_link.h>
#include <string.h>

#include "common/base/log.h"
#include "common/manager/link_ethtool.h"
#include "common/manager/link_made.h"
#include "common/manager/link_stand_in.h"
#include "common/manager/origin/link_restore.h"
#include "common/manager/link/link_setup.h"
#include "common/netdev/links/nl_child.h"
#include "common/record/json_member.h"
#include "dmgr-macvlan/bridge_port.h"
#include "dmgr-macvlan/child_rdma.h"
#include "dmgr-macvlan/host_access.h"
#include "dmgr-macvlan/macvlan.h"
#include "dmgr-macvlan/node_links.h"
#include "dmgr-macvlan/siblings.h"
#include "dmgr-macvlan/vlan_link.h"

#define GROUP_ON_HOST 0x6e636c63 /* "nclc" */
#define INDEX_STEP    10000      /* to another one, which no other child has as its first */
#define INDEX_TRIES   5

static struct link_origin origin_of(const struct manager_device *d)
{
	const struct child_state *s = d->state;

	return (struct link_origin){
		.name = d->alloc->device->name,
		.ifindex = s->ifindex,
		.kind = (char *)(uintptr_t)child_kind(s->type.v),
	};
}

/* The kernel keeps the MTU of other children within their parent's. It lets these have any, and the larger frames are lost. */
static bool needs_mtu_limit(const struct child_state *s)
{
	return s->type.v == CHILD_BRIDGE || s->type.v == CHILD_IPVLAN;
}

/* --- creating ----------------------------------------------------------------------------- */

static bool has_index(struct nl *nl, int ifindex)
{
	cleanup_link_info struct link_info link = {};
	struct err none;

	return nl_link_get_by_index(nl, ifindex, &link, &none) == 0;
}

/* The kernel looks for the index on the host as well, and for the name if there is no index (__rtnl_newlink()). */
static int choose_index(const struct link_ends *ends, const struct child_state *s)
{
	int ifindex = (int)s->ifindex.v;

	for (int i = 1; i < INDEX_TRIES &&
			(has_index(ends->pod, ifindex) || has_index(ends->host, ifindex));
		i++)
		ifindex += INDEX_STEP;
	return ifindex;
}

static const uint32_t kernel_modes[] = {
	[MODE_PRIVATE] = MACVLAN_MODE_PRIVATE,
	[MODE_VEPA] = MACVLAN_MODE_VEPA,
	[MODE_BRIDGE] = MACVLAN_MODE_BRIDGE,
	[MODE_PASSTHRU] = MACVLAN_MODE_PASSTHRU,
	[MODE_SOURCE] = MACVLAN_MODE_SOURCE,
	[MODE_L2] = IPVLAN_MODE_L2,
	[MODE_L3] = IPVLAN_MODE_L3,
	[MODE_L3S] = IPVLAN_MODE_L3S,
};

#define KERNEL_ENOTSUPP 524 /* include/linux/errno.h; it is not in the C library's headers */

/* The causes that are left are links which netclaim has not made, or which end with a namespace. */
[[nodiscard]] static int explain(const struct child_state *s, struct err *err)
{
	const char *type = child_kind(s->type.v);

	if (err->sys == EOPNOTSUPP && strstr(err->message, "Unknown device type"))
		return err_set(err, ERR_INVALID,
			"the node's kernel has no %s: run 'modprobe %s'", type,
			s->type.v == CHILD_VLAN ? "8021q" : type);
	if (err->sys == KERNEL_ENOTSUPP && s->mode.v == MODE_L3S)
		return err_kernel_needs(err, "CONFIG_IPVLAN_L3S");
	if (err->sys == EEXIST && s->type.v == CHILD_VLAN) {
		(void)err_set(err, ERR_CONFLICT,
			"parent %s: VLAN %" PRId64
			" exists already, on the node or in another namespace",
			s->parent, s->vlan.v);
		return vlan_name_ways(err);
	}
	if (err->sys == EBUSY)
		return err_set(err, ERR_CONFLICT,
			"parent %s: it cannot have children of %s beside those of %s, which another program has made",
			s->parent, type,
			child_type_names[s->type.v == CHILD_IPVLAN ? CHILD_MACVLAN
								   : CHILD_IPVLAN]);
	if (err->sys == EINVAL && s->mode.v == MODE_PASSTHRU)
		return err_set(err, ERR_CONFLICT,
			"parent %s: a child in mode passthru must be the only one, and it has another",
			s->parent);
	if (err->kind == ERR_NOT_FOUND)
		err->kind = ERR_CONFLICT;
	return err_wrap(err, "parent %s", s->parent);
}

int macvlan_tidy(void *ctx, struct err *err)
{
	struct macvlan *m = ctx;

	if (nl_link_del_group(&m->host.nl, GROUP_ON_HOST, err) < 0 &&
		err->kind != ERR_NOT_FOUND)
		return -1;
	return 0;
}

[[nodiscard]] static int create_on_host(struct macvlan *m, const struct manager_device *d,
	const struct link_ends *ends, const struct new_child *in_pod, struct err *err)
{
	struct new_child child = *in_pod;
	char name[IFNAMSIZ];
	struct err later;

	link_travel_name(name);
	child.name = name;
	child.netns_fd = -1;
	child.group = GROUP_ON_HOST;
	if (nl_child_add(ends->host, &child, err) < 0)
		return explain(d->state, err);
	if (link_set_ethtool(&m->host, d->alloc, name, err) == 0 &&
		nl_link_move(ends->host, child.ifindex, in_pod->netns_fd, in_pod->name,
			child.ifindex, err) == 0)
		return 0;
	(void)link_name_is_taken(ends->pod, in_pod->name, err);
	if (macvlan_tidy(m, &later) < 0)
		LOG(ERROR, FIELDS(F("device", d->name), F("err", later.message)),
			"its link stays on the host until the next start");
	return -1;
}

static void delete_in_pod(struct nl *pod, const struct manager_device *d, int ifindex)
{
	struct err err;

	if (nl_link_del(pod, ifindex, &err) < 0 && err.kind != ERR_NOT_FOUND)
		LOG(ERROR, FIELDS(F("device", d->name), F("err", err.message)),
			"its link stays in the pod");
}

/* The caller sets the parent. */
static struct new_child describe_child(const struct child_state *s, const char *if_name)
{
	static const uint16_t flags[] = {[IPVLAN_BRIDGE] = 0,
		[IPVLAN_PRIVATE] = IPVLAN_F_PRIVATE,
		[IPVLAN_VEPA] = IPVLAN_F_VEPA};

	return (struct new_child){
		.kind = child_kind(s->type.v),
		.name = if_name,
		.mac = s->mac,
		.netns_fd = -1,
		.mode = kernel_modes[s->mode.v],
		.flags = flags[s->flag.v],
		.vlan = (uint16_t)s->vlan.v,
		.sources = &s->sources,
	};
}

/* Resets the parent's lowest and highest MTU to its present one. */
static void forget_earlier_mtus(struct child *child, struct rec_int mtu)
{
	child->parent_mtu = (struct parent_mtu){.now = mtu, .lowest = mtu, .highest = mtu};
}

[[nodiscard]] static int create(struct macvlan *m, struct manager_device *d,
	const char *if_name, const struct link_ends *ends, struct link_info *ret,
	struct err *err)
{
	cleanup_link_info struct link_info parent = {};
	struct child *known = child_find(m, d->mark);
	const struct child_state *s = d->state;
	struct new_child child = describe_child(s, if_name);
	char port[IFNAMSIZ];

	if (child_choose_parent(m, d, err) < 0 || lower_open(m, s, &parent, err) < 0 ||
		node_links_check(&m->host, &parent, s, err) < 0)
		return -1;
	child.parent = parent.ifindex;
	child.netns_fd = ends->pod_netns_fd;
	child.ifindex = choose_index(ends, s);
	known->fitted_mtu = parent.numbers[LINK_MTU];
	forget_earlier_mtus(known, (struct rec_int){known->fitted_mtu, true});
	known->was_compared = true;
	if (needs_mtu_limit(s) && child_check_mtu(d->alloc->config, s, &parent, err) < 0)
		return -1;
	if (s->type.v == CHILD_BRIDGE &&
		bridge_port_describe(m, d->mark, &parent, port, &child, err) < 0)
		return -1;
	if (d->alloc->config && d->alloc->config->ethtool) {
		if (create_on_host(m, d, ends, &child, err) < 0)
			return -1;
	} else if (nl_child_add(ends->host, &child, err) < 0) {
		return link_name_is_taken(ends->pod, if_name, err) ? -1 : explain(s, err);
	}
	if (nl_link_get_by_index(ends->pod, child.ifindex, ret, err) == 0)
		return 0;
	delete_in_pod(ends->pod, d, child.ifindex);
	return -1;
}

/* A virtual link has features, and a veth also channels. Its driver has none of the other operations of ethtool. */
[[nodiscard]] static int plan_ethtool(struct manager_device *d, struct err *err)
{
	const struct ethtool_options *o = d->alloc->config ? d->alloc->config->ethtool : NULL;
	const struct child_state *s = d->state;
	json_auto_t *groups = o ? rec_encode(&rec_ethtool_options, o) : NULL;

	JSON_FOR_EACH_MEMBER (group, settings, groups) {
		if (json_object_size(settings) + json_array_size(settings) == 0)
			continue;
		if (!str_equal(group, "features") &&
			!(str_equal(group, "channels") && s->type.v == CHILD_BRIDGE))
			return err_set(err, ERR_INVALID,
				"ethtool.%s: a virtual interface does not have this setting: remove it, and set it on the parent",
				group);
		str_replace(&d->note,
			"only the real interface can tell whether it supports the settings of ethtool");
	}
	return 0;
}

/* Creates the child on a veth instead of its parent. A VLAN interface beside it shows whether the kernel can make the one
 * that the child would be on. */
[[nodiscard]] static int add_stand_in(struct macvlan *m, struct manager_device *d,
	const char *if_name, const struct link_ends *ends, struct err *err)
{
	cleanup_link_info struct link_info lower = {}, veth = {};
	const struct child_state *s = d->state;
	struct child_state of_vlan = {
		.type = {CHILD_VLAN, true}, .vlan = s->vlan, .parent = s->parent};
	struct new_child child, vlan = describe_child(&of_vlan, "stand-in.vlan");

	if (child_check_example(m, d, &lower, err) < 0 ||
		link_stand_in_add(ends, s->type.v == CHILD_BRIDGE ? if_name : "stand-in",
			lower.numbers[LINK_MTU], &veth, err) < 0)
		return -1;
	if (d->host->plans && plan_ethtool(d, err) < 0)
		return -1;
	if (s->type.v == CHILD_BRIDGE)
		return 0;
	child = describe_child(s, if_name);
	child.parent = vlan.parent = veth.ifindex;
	if (child_is_on_vlan(s) && lower.vlan != s->vlan.v) {
		if (nl_child_add(ends->pod, &vlan, err) < 0)
			return explain(&of_vlan, err);
		if (vlan_link_try(ends->pod, &veth, vlan.name, s->type.v, err) < 0)
			return -1;
	}
	if (nl_link_set_up(ends->pod, veth.ifindex, true, err) < 0)
		return -1;
	return nl_child_add(ends->pod, &child, err) < 0 ? explain(s, err) : 0;
}

/* Only a plan warns of the present pods: they must not stop the rollout of the change. They are checked last, because any other
 * cause would remain after they have left. */
int macvlan_stand_in(void *ctx, struct manager_device *d, const char *if_name,
	const struct link_ends *ends, struct err *err)
{
	if (add_stand_in(ctx, d, if_name, ends, err) < 0)
		return -1;
	return d->host->plans ? siblings_check_change(ctx, d->state, err) : 0;
}

/* The checks of siblings and of the node's links keep it from changing the mode of other ipvlans. */
int macvlan_lan_probe(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct err *err)
{
	cleanup_link_info struct link_info example = {}, lower = {}, link = {};
	struct child_state *s = d->state;
	struct new_child child;

	if (child_check_example(ctx, d, &example, err) < 0 ||
		siblings_check(ctx, s, d->mark, err) < 0 ||
		lower_open(ctx, s, &lower, err) < 0 ||
		node_links_check(d->host, &lower, s, err) < 0)
		return -1;
	str_replace(&s->mac, a->lan_probe->mac);
	child = describe_child(s, a->if_name);
	child.parent = lower.ifindex;
	child.netns_fd = ends->pod_netns_fd;
	child.ifindex = choose_index(ends, s);
	if (nl_child_add(ends->host, &child, err) < 0)
		return explain(s, err);
	if (nl_link_get_by_index(ends->pod, child.ifindex, &link, err) < 0 ||
		(link.addr_gen_mode >= 0 && nl_link_set_addr_gen_mode(ends->pod, link.ifindex,
						    IN6_ADDR_GEN_MODE_NONE, err) < 0))
		return -1;
	return nl_link_set_up(ends->pod, link.ifindex, true, err);
}

/* --- setting up --------------------------------------------------------------------------- */

[[nodiscard]] static int mark(
	struct nl *pod, const struct manager_device *d, struct link_info *link, struct err *err)
{
	const uint32_t group = link->numbers[LINK_GROUP];

	if (link_mark_is(link->alias, d->mark))
		return 0;
	(void)snprintf(link->alias, sizeof(link->alias), "%s", d->mark);
	return nl_link_set_alias_and_group(
		pod, link->ifindex, d->mark, group == GROUP_ON_HOST ? 0 : group, err);
}

/* Returns a note if the link has no limit, which the caller frees. A link that is up is the pod's to change, so it is only
 * read, to find out whether an earlier note still applies. */
static char *limit_rate(struct nl *pod, const struct child_state *s, struct child *child,
	const struct link_info *link)
{
	struct err err;
	int rc;

	if (!s->rate.set || (link->up && !child->has_note))
		return NULL;
	rc = link->up ? nl_link_check_rate_limit(pod, link, &err)
		      : nl_link_limit_rate(pod, link, (uint64_t)s->rate.v, &err);
	if (!link->up)
		child->lacks_tbf = rc < 0 && (err.sys == ENOENT || err.sys == EOPNOTSUPP);
	if (rc == 0)
		return NULL;
	return xasprintf("the booked bandwidth is not enforced: %s%s", err.message,
		child->lacks_tbf ? " (the kernel needs sch_tbf)" : "");
}

/* statd replaces its note by that of an answer, so this one must name all that the pod lacks now. of_rate and of_access
 * may be NULL. Returns NULL if the pod lacks nothing; the caller frees the note. */
static char *join_notes(const struct macvlan *m, const struct child_state *s,
	const char *of_rate, const char *of_access)
{
	cleanup_free char *of_rdma = child_rdma_note(m, s);
	const char *const notes[] = {of_rdma, of_rate, of_access};
	struct buf all = BUF_INIT;

	for (size_t i = 0; i < ARRAY_SIZE(notes); i++)
		if (notes[i])
			buf_printf(&all, "%s%s", all.len ? "; " : "", notes[i]);
	return all.len ? buf_take(&all) : NULL;
}

/* A port that works stays on its bridge. Another one joins the present parent of its group. */
[[nodiscard]] static int connect_port(struct macvlan *m, struct manager_device *d,
	struct child *child, struct link_info *ret_bridge, struct err *err)
{
	cleanup_link_info struct link_info port = {};
	struct nl *host = &m->host.nl;
	const char *why;
	int rc;

	if (child_read_port(m, child, &port, err) < 0)
		return -1;
	rc = bridge_port_examine(host, child, &port, ret_bridge, &why, err);
	if (rc <= 0)
		return rc < 0 ? -1 : bridge_port_raise_mtu(host, &port, ret_bridge, err);
	link_info_fini(ret_bridge);
	if (child_choose_parent(m, d, err) < 0 || parent_open(m, d->state, ret_bridge, err) < 0)
		return -1;
	return bridge_port_join(host, d, &port, ret_bridge, err);
}

/* link_ends.max_mtu limits an MTU that is being set; this lowers one that the link has already. */
[[nodiscard]] static int limit_mtu(struct nl *pod, const struct manager_device *d,
	const struct link_info *link, const struct link_info *parent,
	struct device_attach_result *to, struct err *err)
{
	const struct device_config *config = d->alloc->config;
	const uint32_t most = parent->numbers[LINK_MTU];
	const bool has_mtu = config_interface(config)->mtu.set;

	if (has_mtu ? child_check_mtu(config, d->state, parent, err) == 0
		    : !config || !config->learnt || config->learnt->mtu.v <= most)
		return 0;
	if (has_mtu && !to->outdated)
		to->outdated = xstrdup(err->message);
	return nl_link_set_number(pod, link->ifindex, LINK_MTU, most, err);
}

/* Returns the parent's MTU if this attach changes the link's MTU, and an unset value otherwise. parent is all zeros if the
 * caller has not read it. */
static struct rec_int mtu_to_follow(struct macvlan *m, const struct manager_device *d,
	const struct device_attach *a, const struct link_info *parent)
{
	struct parent_mtu mtu = {};

	if (!a->change || !strlist_has(&a->change->paths, "interface.mtu"))
		return (struct rec_int){};
	if (parent->ifindex)
		return (struct rec_int){parent->numbers[LINK_MTU], true};
	(void)macvlan_view(m, d, &mtu);
	return mtu.now;
}

/* Whether this attach restores the link's IPv6 settings: by a full setup, or by an update after which statd sets the sysctls. */
static bool restores_ipv6(const struct device_attach *a, const struct link_info *link)
{
	if (attach_enters(a) && !link->up)
		return true;
	return a->change && strlist_has(&a->change->paths, CHANGE_IPV6_RESET) &&
	       !config_field_with_ipv6(a->allocation->config);
}

[[nodiscard]] static int complete(struct macvlan *m, struct manager_device *d,
	struct child *child, const struct device_attach *a, struct link_ends ends,
	struct link_info *link, struct device_attach_result *ret, struct err *err)
{
	cleanup_free char *of_rate = limit_rate(ends.pod, d->state, child, link);
	cleanup_free char *of_access = NULL;
	cleanup_neighbor_list struct neighbor_list of_node = {};
	struct link_origin origin = origin_of(d);
	const struct child_state *s = d->state;
	cleanup_free struct packed *state = NULL;
	cleanup_link_info struct link_info parent = {};
	const bool is_port = child->type == CHILD_BRIDGE;
	bool stays_down, returns_device;
	struct rec_int mtu;

	if (is_port && connect_port(m, d, child, &parent, err) < 0) {
		if (err->kind == ERR_NOT_FOUND) /* statd would take the child for missing */
			err->kind = ERR_CONFLICT;
		return -1;
	}
	if (!is_port && needs_mtu_limit(s) &&
		nl_link_get_by_index(ends.host, (int)link->far_lower, &parent, err) < 0 &&
		err->kind != ERR_NOT_FOUND)
		return -1;
	if (child->was_down && nl_link_set_up(ends.pod, link->ifindex, false, err) < 0)
		return -1;
	link->up &= !child->was_down;
	if (restores_ipv6(a, link))
		child->lost_ipv6 = mtu_is_below_ipv6(child->parent_mtu.now);
	stays_down = !link->up && attach_keeps_down(a);
	if (!stays_down)
		of_access = host_access_attach(m, child, d->alloc->config, &of_node);
	ends.of_node = &of_node;
	ends.max_mtu = parent.numbers[LINK_MTU];
	child_set_parent(m, child, is_port ? parent.ifindex : (int)link->far_lower);
	/* Set the MTU again: the process that saw the parent's dip may have been killed during this repair. */
	if (a->change && attach_enters(a) && !link->up &&
		link->numbers[LINK_MTU] < IPV6_MTU_MIN &&
		config_field_with_ipv6(d->alloc->config))
		strlist_add_once(&a->change->paths, "interface.mtu");
	origin.numbers[LINK_MTU] = mtu = mtu_to_follow(m, d, a, &parent);
	if (mtu.set)
		child->fitted_mtu = mtu.v;
	d->fitted_mtu = (struct rec_int){child->fitted_mtu, child->fitted_mtu > 0};
	if (link_complete(&ends, d->mark, &origin, a, link, ret, err) < 0 ||
		(parent.ifindex && limit_mtu(ends.pod, d, link, &parent, ret, err) < 0))
		return -1;
	/* Keep the lowest and highest MTU after a failure, so that the retry sets the MTU again. */
	if (mtu.set && !ret->outdated)
		forget_earlier_mtus(child, mtu);
	if (!*child->mac)
		(void)snprintf(
			child->parent_mac, sizeof(child->parent_mac), "%.17s", link->mac);
	child_move_to(m, d, child->parent);
	state = rec_packed(&rec_child_state, s);
	returns_device = !packed_equal(state, d->alloc->device->state);
	/* Renew the note if hostAccess was checked, if the link is new in the pod, or if the answer has the
	 * device, which makes statd replace its note anyway. Otherwise statd keeps the old note. */
	if (returns_device || !stays_down || !ret->was_there.v) {
		ret->note = join_notes(m, s, of_rate, of_access);
		/* statd drops its note if the answer has the device and no note */
		returns_device |= child->has_note && !ret->note;
		child->has_note = ret->note != NULL;
	}
	if (returns_device) {
		ret->device = xcalloc(1, sizeof(*ret->device));
		child_make_device(d->name, s, parent_find(m, s->parent), ret->device);
	}
	ret->lacks_host_route.v = ret->lacks_host_route.set =
		of_access && !child->is_partly_routed;
	return 0;
}

static void leave_pod(struct macvlan *m, const struct manager_device *d)
{
	struct child *child = child_find(m, d->mark);

	if (!child)
		return;
	host_access_detach(m, child);
	child_set_parent(m, child, 0);
	child->port_ifindex = 0;
}

/* --- the operations ----------------------------------------------------------------------- */

[[nodiscard]] static int find_in_pod(const struct manager_device *d,
	const struct device_attach *a, const struct link_ends *ends, struct link_info *ret,
	struct err *err)
{
	const struct link_origin origin = origin_of(d);
	const struct child_state *s = d->state;

	if (s->type.v == CHILD_BRIDGE)
		return bridge_port_find_end(ends, d->mark, ret, err);
	return (a->may_be_there.v ? link_find_made : link_find)(
		ends->pod, d->mark, &origin, a->if_name, ret, err);
}

int macvlan_attach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct device_attach_result *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	const struct child_state *s = d->state;
	struct child *child = child_find(ctx, d->mark);
	int found;

	if (!s->ifindex.set || !child)
		return err_set(err, ERR_NOT_FOUND, "it is not prepared");
	if (child->was_down && a->stage.v == ATTACH_UPDATE)
		return err_set(err, ERR_NOT_FOUND, "its link has been down with its parent");
	found = find_in_pod(d, a, ends, &link, err);
	if (found < 0 && (err->kind != ERR_NOT_FOUND || !attach_enters(a) ||
				 create(ctx, d, a->if_name, ends, &link, err) < 0))
		return -1;
	if (mark(ends->pod, d, &link, err) == 0 &&
		complete(ctx, d, child, a, *ends, &link, ret, err) == 0)
		return 0;
	/* in a pod that runs already it stays, however the pod has changed it */
	if (found < 0 || !a->may_be_there.v) {
		leave_pod(ctx, d);
		delete_in_pod(ends->pod, d, link.ifindex);
		link_setup_clean(ends->pod, d->alloc->config, a->if_name);
	}
	return err_locate(err, "setting up '%s' on parent %s", a->if_name, s->parent);
}

int macvlan_detach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct err *err)
{
	const struct link_origin origin = origin_of(d);
	const struct child_state *s = d->state;

	leave_pod(ctx, d);
	if (s->type.v == CHILD_BRIDGE)
		return bridge_port_delete(ctx, d->mark, err);
	return link_delete_made(ends->pod, d->mark, &origin, a->if_name, err);
}

/* A child vanishes with the pod's namespace. A port is deleted now, because the next pod may have its MAC address. */
int macvlan_reclaim(void *ctx, struct manager_device *d, struct err *err)
{
	const struct child_state *s = d->state;

	leave_pod(ctx, d);
	return s->type.v == CHILD_BRIDGE && bridge_port_delete(ctx, d->mark, err) < 0 ? -1 : 1;
}
