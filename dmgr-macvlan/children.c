/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Preparing a child changes nothing in the kernel, but for the VLAN interface that it may need (vlan_link.h). It decides what the link will be, and refuses what the kernel would refuse in
 * the pod, or would accept at the cost of other children: the mode of ipvlan is one for all children of a parent
 * (ipvlan_set_port_mode(), drivers/net/ipvlan/ipvlan_main.c). siblings.h checks that, and node_links.h the node's own links.
 *
 * The list of prepared children is made anew from statd's records after each connection. A new entry takes
 * over what the former entry had recorded about its parent's past, such as an MTU that fell and rose again.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>

#include "common/base/log.h"
#include "common/base/quantity.h"
#include "common/netdev/adapter/rdma_files.h"
#include "dmgr-macvlan/bridge_port.h"
#include "dmgr-macvlan/child_rdma.h"
#include "dmgr-macvlan/host_access.h"
#include "dmgr-macvlan/macvlan.h"
#include "dmgr-macvlan/node_links.h"
#include "dmgr-macvlan/parent_choice.h"
#include "dmgr-macvlan/siblings.h"
#include "dmgr-macvlan/vlan_link.h"

/* A child has an index of its own in the pod, by which it is found whatever the pod has changed. The pod's other links count from 1. */
#define FIRST_INDEX 1000

/* --- the prepared children ---------------------------------------------------------------- */

/* Such a child counts against the devices that its group offers. */
static bool changes_offer(const struct macvlan *m, const struct child *c)
{
	LIST_FOR_EACH (const struct macvlan_iface, iface, &m->config.ifaces)
		if (child_has_other_form(c, iface))
			return true;
	return false;
}

/* The child's parent may have changed, and changed back, while statd was not running. */
static void take_over_events(const struct macvlan *m, struct child *c)
{
	const struct child *former = LIST_FIND(&m->former_children, mark, c->mark);

	if (!former)
		return;
	c->parent_mtu = former->parent_mtu;
	c->lost_ipv6 = former->lost_ipv6;
	c->was_compared = former->was_compared;
	c->was_down = former->was_down;
	c->routed_families = former->routed_families;
}

static void keep(struct macvlan *m, const struct manager_device *d)
{
	const struct child_state *s = d->state;
	struct child *c = child_find(m, d->mark);

	if (!c) {
		LIST_ADD(&m->children, (struct child){.mark = xstrdup(d->mark)});
		c = &m->children.v[m->children.n - 1];
		c->has_note = d->alloc->has_note.v;
		c->lost_ipv6 = d->alloc->view && mtu_is_below_ipv6(d->alloc->view->mtu);
		take_over_events(m, c);
	}
	c->has_note |= d->note != NULL;
	c->type = s->type.v;
	c->mode = s->mode.v;
	c->flag = s->flag.v;
	c->vlan = (int)s->vlan.v;
	c->is_on_vlan = child_is_on_vlan(s);
	c->on_node_vlan = s->on_node_vlan.v;
	c->ifindex = (int)s->ifindex.v;
	host_access_take_addresses(c, d->alloc->config);
	(void)snprintf(c->parent, sizeof(c->parent), "%s", s->parent);
	(void)snprintf(c->mac, sizeof(c->mac), "%s", s->mac ? s->mac : "");
	(void)snprintf(c->group, sizeof(c->group), "%s", s->group ? s->group : "");
	c->is_parent_given = s->is_parent_given.v;
	c->is_share = d->alloc->share_id != NULL;
	m->host.is_changed |= changes_offer(m, c);
	host_access_choose(m, c);
}

static void child_fini(struct child *c)
{
	free(c->mark);
	strlist_fini(&c->addresses);
}

static void drop(struct macvlan *m, struct child *c)
{
	child_fini(c);
	*c = m->children.v[--m->children.n];
}

void children_drop_former(struct macvlan *m)
{
	LIST_FOR_EACH (struct child, c, &m->former_children)
		child_fini(c);
	free(take_ptr(m->former_children.v));
	m->former_children.n = 0;
}

void macvlan_forget(void *ctx)
{
	struct macvlan *m = ctx;

	children_drop_former(m);
	m->former_children = m->children;
	m->children.v = NULL;
	m->children.n = 0;
	m->is_restored = true; /* statd's list follows in the same call */
}

static int free_index(const struct macvlan *m)
{
	cleanup_free bool *is_taken = xcalloc(m->children.n + 1, sizeof(*is_taken));
	int first = 0;

	for (size_t i = 0; i < m->children.n; i++) {
		const int at = m->children.v[i].ifindex - FIRST_INDEX;

		if (at >= 0 && (size_t)at < m->children.n)
			is_taken[at] = true;
	}
	while (is_taken[first])
		first++;
	return FIRST_INDEX + first;
}

/* --- what the child will be --------------------------------------------------------------- */

void child_move_to(struct macvlan *m, struct manager_device *d, const char *parent)
{
	struct child_state *s = d->state;
	const struct parent *seen;

	if (strcmp(s->parent, parent) == 0)
		return;
	seen = parent_find(m, parent);
	str_replace(&s->parent, parent);
	str_replace(&s->parent_device, seen && *seen->device ? seen->device : NULL);
}

int child_choose_parent(struct macvlan *m, struct manager_device *d, struct err *err)
{
	struct child_state *s = d->state;
	struct child *c = child_find(m, d->mark);
	char parent[IFNAMSIZ];

	if (!parent_of_group(m, s->group, parent))
		return 0;
	if (!*parent)
		return err_set(err, ERR_CONFLICT, "the parent of %s is not on this node now",
			s->group);
	s->is_parent_given = iface_gives_parent(iface_of_group(m, s->group));
	child_move_to(m, d, parent);
	if (c) {
		memcpy(c->parent, parent, sizeof(parent));
		c->is_parent_given = s->is_parent_given.v;
	}
	return 0;
}

/* What neither the configuration nor the claim has chosen is as the node's own ipvlan interfaces have it. */
[[nodiscard]] static int follow_node(struct macvlan *m, struct manager_device *d, bool has_mode,
	bool has_flag, struct err *err)
{
	cleanup_link_info struct link_info parent = {}, vlan = {};
	struct child_state *s = d->state;
	struct node_ipvlan other;

	if (parent_open(m, s, &parent, err) < 0)
		return -1;
	if (s->vlan.set &&
		vlan_link_get(&m->host.nl, parent.ifindex, (int)s->vlan.v, &vlan, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (node_ipvlan_find(&m->host, s->vlan.set ? &vlan : &parent, s, &other, err) < 0)
		return -1;
	if (!*other.name)
		return 0;
	if (!has_mode && s->mode.v != other.mode)
		LOG(INFO, FIELDS(F("device", d->name), F("claim", d->alloc->claim_uid)),
			"its ipvlan mode is %s, like that of the node's interface '%s'",
			child_mode_names[other.mode], other.name);
	if (!has_mode)
		s->mode.v = other.mode;
	if (!has_flag)
		s->flag.v = other.flag;
	return 0;
}

[[nodiscard]] static int choose_type_and_mode(
	struct macvlan *m, struct manager_device *d, struct err *err)
{
	const struct ipvlan_options *ipvlan = config_interface(d->alloc->config)->ipvlan;
	struct child_state *s = d->state;
	const bool has_mode = s->mode.set || (ipvlan && ipvlan->mode.set),
		   has_flag = ipvlan && ipvlan->flag.set;
	const bool has_type = s->type.set;

	if (child_choose(s, d->alloc->config, err) != 0)
		return -1;
	/* the claim's choice may exclude the devices of another entry */
	m->host.is_changed |=
		m->config.ifaces.n > 1 &&
		(s->type.v == CHILD_VLAN || (!has_type && s->type.v == CHILD_IPVLAN));
	return s->flag.set && !(has_mode && has_flag)
		       ? follow_node(m, d, has_mode, has_flag, err)
		       : 0;
}

static bool has_own_mac(const struct child_state *s)
{
	return s->type.v == CHILD_BRIDGE ||
	       (s->type.v == CHILD_MACVLAN && s->mode.v != MODE_PASSTHRU);
}

/* It is chosen now, so that it stays when the pod gets a new sandbox, and is the one that a DHCP server has seen. */
[[nodiscard]] static int choose_mac(
	const struct device_config *config, struct child_state *s, struct err *err)
{
	unsigned char b[ETH_ALEN];

	str_replace(&s->mac, config_mac(config));
	if (s->mac || !has_own_mac(s))
		return 0;
	if (getrandom(b, sizeof(b), 0) != (ssize_t)sizeof(b))
		return err_errno(err, errno, "getrandom");
	s->mac = xasprintf("%02x:%02x:%02x:%02x:%02x:%02x", (b[0] & 0xfcu) | 0x02u, b[1], b[2],
		b[3], b[4], b[5]);
	return 0;
}

[[nodiscard]] static int choose_rate(
	const struct device_alloc *a, struct child_state *s, struct err *err)
{
	const char *booked = strmap_get(&a->consumed_capacity, CAPACITY_BANDWIDTH);
	struct quantity bits = {};

	if (booked && quantity_parse(booked, &bits, err) < 0)
		return err_wrap(err, "capacity " CAPACITY_BANDWIDTH);
	if ((bits.whole || bits.nanos) && bits.whole < 8000)
		return err_set(err, ERR_INVALID,
			"capacity " CAPACITY_BANDWIDTH
			": %s is in bits per second, and too little: write it like 100M",
			booked);
	s->rate = (struct rec_int){(int64_t)bits.whole, bits.whole > 0};
	return 0;
}

[[nodiscard]] static int choose(struct macvlan *m, struct manager_device *d, struct err *err)
{
	const struct device_config *config = d->alloc->config;
	const struct child *known = child_find(m, d->mark);
	struct child_state *s = d->state;
	char number[24];

	if (choose_type_and_mode(m, d, err) < 0 || choose_mac(config, s, err) < 0 ||
		choose_rate(d->alloc, s, err) < 0)
		return -1;
	s->ifindex = (struct rec_int){known ? known->ifindex : free_index(m), true};
	if (d->alloc->share_id) {
		(void)snprintf(number, sizeof(number), "%" PRId64, s->ifindex.v - FIRST_INDEX);
		free(s->if_name);
		s->if_name = child_if_name(s, number);
	}
	return 0;
}

/* --- what is refused ---------------------------------------------------------------------- */

int child_check_mtu(const struct device_config *config, const struct child_state *s,
	const struct link_info *parent, struct err *err)
{
	const int64_t mtu = config_interface(config)->mtu.v;

	if (mtu <= parent->numbers[LINK_MTU])
		return 0;
	return err_set(err, ERR_INVALID,
		"interface.mtu: %" PRId64 " is more than the %u of parent %s", mtu,
		parent->numbers[LINK_MTU], s->parent);
}

[[nodiscard]] static int check_options(const struct device_config *config,
	const struct child_state *s, const struct link_info *parent, struct err *err)
{
	if (child_check_mtu(config, s, parent, err) < 0)
		return -1;
	if (has_own_mac(s) && s->mac && strcasecmp(s->mac, parent->mac) == 0)
		return err_set(err, ERR_INVALID,
			"interface.hardwareAddr: %s is the address of parent %s, and a %s needs its own",
			s->mac, s->parent, child_kind(s->type.v));
	return child_check_options(
		s, config, err); /* the mode may be that of the node's links */
}

/* --- the operations ----------------------------------------------------------------------- */

int macvlan_restore(
	void *ctx, struct manager_device *d, struct device *ret, struct err *err UNUSED)
{
	const struct child_state *s = d->state;

	if (s->ifindex.set)
		keep(ctx, d);
	child_make_device(d->name, s, parent_find(ctx, s->parent), ret);
	return 0;
}

/* A child that is prepared again, as after a boot, stays what it was, on the present parent of its group. */
int macvlan_setup(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	cleanup_link_info struct link_info parent = {};
	struct child_state *s = d->state;
	const bool is_new = !s->ifindex.set;

	if ((is_new ? choose : child_choose_parent)(ctx, d, err) < 0 ||
		siblings_check(ctx, s, d->mark, err) < 0 ||
		child_rdma_choose(ctx, d, err) < 0 || lower_open(ctx, s, &parent, err) < 0 ||
		check_options(d->alloc->config, s, &parent, err) < 0 ||
		node_links_check(d->host, &parent, s, err) < 0)
		return -1;
	if (is_new && child_is_on_vlan(s) && !vlan_link_is_own(&parent))
		s->on_node_vlan = (struct rec_bool){true, true};
	return macvlan_restore(ctx, d, ret, err);
}

int child_check_example(
	struct macvlan *m, struct manager_device *d, struct link_info *ret, struct err *err)
{
	cleanup_link_info struct link_info vlan = {};
	const bool was_changed = m->host.is_changed;
	const struct child_state *s = d->state;
	const int rc = choose(m, d, err);
	bool is_lower = !child_is_on_vlan(s);

	m->host.is_changed = was_changed;
	if (rc < 0 || child_rdma_choose(m, d, err) < 0 || parent_open(m, s, ret, err) < 0)
		return -1;
	if (s->rdma && s->rdma_function &&
		rdma_files_check(m->sys_fd, s->rdma_function, s->rdma, d->alloc->config->umad.v,
			err) < 0)
		return -1;
	if (!is_lower &&
		vlan_link_get(&m->host.nl, ret->ifindex, (int)s->vlan.v, &vlan, err) == 0 &&
		!vlan_link_is_own(&vlan)) {
		link_info_fini(ret);
		*ret = vlan;
		vlan = (struct link_info){};
		is_lower = true;
	}
	if (check_options(d->alloc->config, s, ret, err) < 0)
		return -1;
	return is_lower ? node_links_check(d->host, ret, s, err) : 0;
}

int macvlan_free(void *ctx, struct manager_device *d, struct err *err)
{
	struct macvlan *m = ctx;
	struct child *c = child_find(m, d->mark);
	const struct child_state *s = d->state;
	bool had_access;

	if (!c)
		return 0;
	if (c->type == CHILD_BRIDGE && bridge_port_delete(m, c->mark, err) < 0)
		return -1;
	had_access = c->has_access;
	host_access_detach(m, c);
	/* the inventory may have a note on it */
	m->host.is_changed |= m->lacks_parent || changes_offer(m, c);
	drop(m, c);
	return child_is_on_vlan(s) || (had_access && !host_access_is_needed(m, s->parent)) ? 1
											   : 0;
}
