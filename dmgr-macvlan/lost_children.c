/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kernel deletes all children with their parent, and reports that only in their pods. So a
 * child is suspected when its parent is gone, and again when a link of that name comes or goes up.
 *
 * A VLAN interface also goes down with its parent. It comes up again by itself, without its routes
 * and its addresses of IPv6 (vlan_device_event(), net/8021q/vlan.c).
 *
 * A veth outlasts its bridge. It is suspected when its port does not work (bridge_port.h).
 */
#include <string.h>

#include "common/base/siphash.h"
#include "common/manager/checks/link_count.h"
#include "common/manager/routing/cluster_plan.h"
#include "common/record/check.h"
#include "dmgr-macvlan/bridge_port.h"
#include "dmgr-macvlan/macvlan.h"
#include "dmgr-macvlan/parent_choice.h"
#include "dmgr-macvlan/vlan_link.h"

struct child *child_find(const struct macvlan *m, const char *mark)
{
	return LIST_FIND(&m->children, mark, mark);
}

void child_suspect(struct macvlan *m, const struct child *child)
{
	struct link_mark mark;

	if (link_mark_parse(child->mark, &mark))
		suspects_add(&m->host.suspects, mark.device);
}

/* A running pod keeps a parent that the configuration no longer has. */
void parents_watch(const struct macvlan *m)
{
	cleanup_free int *indexes =
		xcalloc(m->parents.n + 2 * m->children.n + 1, sizeof(*indexes));
	bool is_missing = m->lacks_parent || m->watches_all;
	size_t n = 0;

	for (size_t i = 0; i < m->parents.n; i++)
		indexes[n++] = m->parents.v[i].ifindex;
	LIST_FOR_EACH (const struct child, c, &m->children) {
		is_missing |= c->waits_for_parent;
		if (c->parent_ifindex && !parent_by_index(m, c->parent_ifindex))
			indexes[n++] = c->parent_ifindex;
		if (c->port_ifindex)
			indexes[n++] = c->port_ifindex;
	}
	if (is_missing)
		link_reports_watch_all(m->links_fd);
	else
		link_reports_watch(m->links_fd, indexes, n);
}

static bool is_parent_of(const struct child *c, const struct link_report *report)
{
	return strcmp(c->parent, report->name) == 0 ||
	       strlist_has(&report->altnames, c->parent) || (c->is_on_vlan && report->is_vlan);
}

/* The claim's status has the address, and so has its packet filter. */
static bool has_other_mac(const struct child *c, const char *mac)
{
	return *c->parent_mac && *mac && strcmp(c->parent_mac, mac) != 0;
}

void child_set_parent(struct macvlan *m, struct child *c, int ifindex)
{
	cleanup_link_info struct link_info parent = {};
	struct err err;

	c->parent_ifindex = ifindex;
	c->waits_for_parent = c->was_down = false;
	if (!ifindex || m->lacks_parent || parent_by_index(m, ifindex))
		return;
	/* It may have changed before its reports began. A suspicion without a cause would make statd
	 * repeat a repair that fails after this attach. */
	parents_watch(m);
	if (nl_link_get_by_index(&m->host.nl, ifindex, &parent, &err) < 0 || !parent.up ||
		has_other_mac(c, parent.mac))
		child_suspect(m, c);
}

/* A port that is new to this process is read again after its reports have begun. */
int child_read_port(struct macvlan *m, struct child *c, struct link_info *ret, struct err *err)
{
	if (bridge_port_get(&m->host.nl, c->mark, ret, err) < 0)
		return -1;
	if (c->port_ifindex == ret->ifindex)
		return 0;
	c->port_ifindex = ret->ifindex;
	parents_watch(m);
	link_info_fini(ret);
	return bridge_port_get(&m->host.nl, c->mark, ret, err);
}

/* Returns as bridge_port_examine() does. */
[[nodiscard]] static int examine_port(
	struct macvlan *m, struct child *c, const char **ret_why, struct err *err)
{
	cleanup_link_info struct link_info port = {}, bridge = {};
	int rc;

	if (child_read_port(m, c, &port, err) < 0) {
		if (err->kind != ERR_NOT_FOUND)
			return -1;
		c->port_ifindex = 0;
		*ret_why = "was deleted";
		return 1;
	}
	rc = bridge_port_examine(&m->host.nl, c, &port, &bridge, ret_why, err);
	if (rc == 0)
		c->parent_ifindex = bridge.ifindex;
	return rc;
}

/* Without its bridge a port passes the pod's frames to the node itself, and without its VLAN to another
 * network. If it cannot be set down here, the repair does that. */
bool child_guard_port(struct macvlan *m, struct child *c)
{
	const char *why;
	struct err err;
	const int rc = examine_port(m, c, &why, &err);

	if (rc > 0 && c->port_ifindex)
		(void)nl_link_set_up(&m->host.nl, c->port_ifindex, false, &err);
	return rc == 0;
}

static void see_mtu(struct child *c, int64_t mtu)
{
	struct parent_mtu *seen = &c->parent_mtu;

	if (!seen->lowest.set || mtu < seen->lowest.v)
		seen->lowest = (struct rec_int){mtu, true};
	if (mtu > seen->highest.v)
		seen->highest = (struct rec_int){mtu, true};
	c->lost_ipv6 |= mtu < IPV6_MTU_MIN;
}

void lost_children_see(struct macvlan *m, const struct link_report *report)
{
	const bool is_up = !report->is_gone && report->flags & IFF_UP;

	LIST_FOR_EACH (struct child, c, &m->children) {
		const bool is_own = c->parent_ifindex == report->ifindex;

		if (c->port_ifindex &&
			(c->port_ifindex == report->ifindex || (is_own && c->vlan)) &&
			!child_guard_port(m, c))
			child_suspect(m, c);
		if (is_own && c->port_ifindex && report->has_new_path) {
			c->has_new_path = true;
			child_suspect(m, c);
		}
		if (is_own && report->mtu > 0)
			see_mtu(c, report->mtu);
		if (is_own && (report->is_gone ||
				      (!is_up && c->type == CHILD_VLAN && !c->was_down))) {
			c->was_down = c->type == CHILD_VLAN;
			child_suspect(m, c);
		} else if (is_own && (has_other_mac(c, report->mac) ||
					     (c->parent_mtu.now.set &&
						     report->mtu != c->parent_mtu.now.v))) {
			child_suspect(m, c);
		} else if (c->waits_for_parent && is_up && is_parent_of(c, report)) {
			c->waits_for_parent = false;
			child_suspect(m, c);
		}
	}
}

[[nodiscard]] static int read_parent_of_link(
	struct macvlan *m, const struct child *c, struct link_info *ret, struct err *err)
{
	int ifindex = c->parent_ifindex;

	if (c->is_on_vlan && nl_link_get_by_index(&m->host.nl, ifindex, ret, err) == 0)
		ifindex = (int)ret->lower;
	link_info_fini(ret);
	return nl_link_get_by_index(&m->host.nl, ifindex, ret, err);
}

static void follow_name(struct macvlan *m, struct child *c)
{
	cleanup_link_info struct link_info parent = {};
	struct err gone;

	if (!*c->group || !c->parent_ifindex || read_parent_of_link(m, c, &parent, &gone) < 0 ||
		strcmp(parent.name, c->parent) == 0 ||
		strlist_has(&parent.altnames, c->parent) ||
		check_if_name(parent.name, &gone) < 0)
		return;
	memcpy(c->parent, parent.name, sizeof(c->parent));
	child_suspect(m, c);
}

void children_follow_names(struct macvlan *m)
{
	LIST_FOR_EACH (struct child, c, &m->children)
		follow_name(m, c);
}

uint64_t macvlan_view(void *ctx, const struct manager_device *d, struct parent_mtu *ret_mtu)
{
	cleanup_link_info struct link_info lower = {};
	struct child *c = child_find(ctx, d->mark);
	struct macvlan *m = ctx;
	struct err gone;

	if (!c)
		return 0;
	c->parent_mtu.now = (struct rec_int){};
	if (c->parent_ifindex &&
		nl_link_get_by_index(&m->host.nl, c->parent_ifindex, &lower, &gone) == 0) {
		c->parent_mtu.now = (struct rec_int){lower.numbers[LINK_MTU], true};
		*ret_mtu = c->parent_mtu;
	}
	return siphash_stable(c->parent, strlen(c->parent)) +
	       (c->has_access ? 1 + c->sources + link_cluster_hash(&m->host.net, NULL) : 0);
}

/* ipvlan_device_event(), drivers/net/ipvlan/ipvlan_main.c */
bool macvlan_takes_parents_mtu(const struct manager_device *d)
{
	const struct child_state *s = d->state;

	return s->type.v == CHILD_IPVLAN;
}

static int explain_loss(const struct child_state *s, const struct link_info *parent,
	bool is_there, struct device_verdict *ret)
{
	const char *what = !parent->ifindex ? "does not exist" : !parent->up ? "is down" : NULL;

	ret->is_back = (struct rec_bool){!what, true};
	if (what && child_is_on_vlan(s))
		ret->lost = xasprintf("its parent %s, or the interface of VLAN %d on it, %s",
			s->parent, (int)s->vlan.v, what);
	else if (what)
		ret->lost = xasprintf("its parent %s %s", s->parent, what);
	else if (is_there)
		ret->lost = xasprintf("its parent %s has been down", s->parent);
	else
		ret->lost = xasprintf(
			"its link was deleted, as happens with its parent %s", s->parent);
	return 0;
}

/* Reads the link that the child is made on. The parent stands for a VLAN interface that the next attach creates. */
[[nodiscard]] static int read_lower(struct macvlan *m, const struct child *c,
	const char *parent, struct link_info *ret, struct err *err)
{
	cleanup_link_info struct link_info vlan = {};
	int rc;

	if (!*parent)
		return err_set(err, ERR_NOT_FOUND, "no interface matches");
	if (nl_link_get(&m->host.nl, parent, ret, err) < 0)
		return -1;
	if (!c->is_on_vlan || !ret->up)
		return 0;
	rc = vlan_link_get(&m->host.nl, ret->ifindex, c->vlan, &vlan, err);
	if (rc < 0 && err->kind == ERR_NOT_FOUND && !c->on_node_vlan)
		return 0;
	link_info_fini(ret);
	*ret = vlan;
	vlan = (struct link_info){};
	return rc;
}

/* The reports begin before a second read, so that its return is not missed. */
[[nodiscard]] static int read_parent(struct macvlan *m, struct child *c, bool has_link,
	struct link_info *ret, struct err *err)
{
	char parent[IFNAMSIZ];

	if (has_link || !parent_of_group(m, c->group, parent))
		memcpy(parent, c->parent, sizeof(parent));
	c->waits_for_parent = false;
	if (read_lower(m, c, parent, ret, err) == 0 && ret->up)
		return 0;
	link_info_fini(ret);
	*ret = (struct link_info){};
	link_reports_watch_all(m->links_fd);
	if (read_lower(m, c, parent, ret, err) < 0 && err->kind != ERR_NOT_FOUND)
		return -1;
	c->waits_for_parent = !ret->up;
	return 0;
}

static bool lacks_ipv6_address(struct macvlan *m, const struct device_alloc *a)
{
	cleanup_strlist struct strlist present = {};
	struct err gone;

	if (link_addresses_at_place(&m->host.nl, a->link, &present, &gone) < 0)
		return false;
	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(a->config)->addresses)
		if (rec_ip_is_v6(option->address) &&
			!strlist_has(&present, ip_prefix_text(&option->address->prefix).s))
			return true;
	return false;
}

/* Looks for a dip of the parent's MTU that happened before this process started, or while the kernel dropped its reports.
 * A child's MTU below IPV6_MTU_MIN counts as such a dip. A higher MTU may be the pod's own choice, and stays. An ipvlan
 * loses IPv6 if it is set up during the dip. Its MTU rises with its parent's, so the only trace is a missing IPv6 address. */
static void see_missed_mtu(struct macvlan *m, const struct device_alloc *a, struct child *c,
	const struct link_info *link)
{
	const int64_t mtu = link->numbers[LINK_MTU];

	if (c->was_compared || !a->view || !link->up)
		return;
	c->was_compared = true;
	if (mtu < IPV6_MTU_MIN && mtu < a->view->mtu.v &&
		mtu != config_interface(a->config)->mtu.v &&
		!(a->config && a->config->learnt && mtu == a->config->learnt->mtu.v))
		see_mtu(c, mtu);
	c->lost_ipv6 |= c->type == CHILD_IPVLAN && config_field_with_ipv6(a->config) &&
			lacks_ipv6_address(m, a);
}

/* A child that uses IPv6 gets it again by a repair. Until its parent allows that, it goes on with IPv4.
 * Any other child needs only its IPv6 sysctls again, and stays up meanwhile. */
static void verify_ipv6(struct macvlan *m, struct manager_device *d, struct child *c,
	struct device_verdict *ret)
{
	cleanup_link_info struct link_info lower = {};
	struct err gone;

	if (!c->lost_ipv6 ||
		nl_link_get_by_index(&m->host.nl, c->parent_ifindex, &lower, &gone) < 0)
		return;
	if (!config_field_with_ipv6(d->alloc->config)) {
		ret->is_ipv6_reset.v = ret->is_ipv6_reset.set =
			lower.numbers[LINK_MTU] >= IPV6_MTU_MIN;
		return;
	}
	c->was_down = lower.numbers[LINK_MTU] >= IPV6_MTU_MIN;
	if (c->was_down) {
		ret->lost = xasprintf(
			"the MTU of its parent %s has been too small for IPv6, so netclaim configures the interface again",
			c->parent);
		ret->is_back = (struct rec_bool){true, true};
	} else {
		free(ret->impaired); /* a lost route of hostAccess usually has the same cause */
		ret->impaired = xasprintf(
			"the interface cannot use IPv6 properly, because the MTU of its parent %s is less than %d",
			c->parent, IPV6_MTU_MIN);
	}
}

/* Until the attach has recorded the child's place in the pod, the port need not exist. */
[[nodiscard]] static int verify_port(struct macvlan *m, struct manager_device *d,
	struct child *c, struct device_verdict *ret, struct err *err)
{
	cleanup_link_info struct link_info parent = {};
	const struct child_state *s = d->state;
	const char *why = NULL;
	struct err unfit;
	const int rc = examine_port(m, c, &why, err);

	if (rc < 0 || !d->alloc->link)
		return MIN(rc, 0);
	if (rc == 0) {
		ret->has_new_path = (struct rec_bool){c->has_new_path, c->has_new_path};
		c->has_new_path = false;
		follow_name(m, c);
		verify_ipv6(m, d, c, ret);
		return 0;
	}
	if (read_parent(m, c, false, &parent, err) < 0)
		return -1;
	if (!parent.up)
		return explain_loss(s, &parent, false, ret);
	c->waits_for_parent = bridge_check(&parent, c->vlan, &unfit) < 0;
	ret->is_back = (struct rec_bool){!c->waits_for_parent, true};
	ret->lost = c->waits_for_parent
			    ? xasprintf("its parent %s %s", parent.name, unfit.message)
			    : xasprintf("its port on %s %s", s->parent, why);
	return 0;
}

int macvlan_verify(
	void *ctx, struct manager_device *d, struct device_verdict *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {}, parent = {};
	const struct child_state *s = d->state;
	struct child *c = child_find(ctx, d->mark);
	struct macvlan *m = ctx;
	bool is_there;

	if (!c || !d->alloc->in_sandbox.v)
		return 0;
	if (c->type == CHILD_BRIDGE)
		return verify_port(m, d, c, ret, err);
	is_there =
		d->alloc->link && link_at_place(&m->host.nl, d->alloc->link, &link, err) == 0;
	if (d->alloc->link && !is_there && err->kind != ERR_NOT_FOUND)
		return -1;
	c->parent_ifindex = is_there ? (int)link.far_lower : c->parent_ifindex;
	if (is_there)
		follow_name(m, c);
	if (is_there && !c->was_down && (link.up || c->type != CHILD_VLAN)) {
		if (!*c->mac && !*c->parent_mac) /* another process has attached it */
			(void)snprintf(c->parent_mac, sizeof(c->parent_mac), "%.17s", link.mac);
		ret->is_back = (struct rec_bool){has_other_mac(c, link.mac), true};
		if (c->has_access && c->lost_route)
			ret->impaired = xasprintf(
				"hostAccess: the node has no route to it: %s", c->lost_route);
		see_missed_mtu(m, d->alloc, c, &link);
		verify_ipv6(m, d, c, ret);
		return 0;
	}
	if (read_parent(m, c, is_there, &parent, err) < 0)
		return -1;
	/* the pod has set its link down, or nothing shows that one at an unknown place was lost */
	if (parent.up && !c->was_down &&
		(is_there || (!d->alloc->link && (!c->parent_ifindex ||
							 c->parent_ifindex == parent.ifindex))))
		return 0;
	c->was_down = is_there;
	return explain_loss(s, &parent, is_there, ret);
}
