/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parents, and the inventory. A device is only a name until a claim is prepared, so the inventory changes only with the
 * configuration and the parents. The kernel reports a parent whenever it gets or loses a child; that changes nothing here.
 *
 * The host does not show children that are in pods. So each device names its parent, and statd withholds the device of that name
 * (statd/tables/overlap.h).
 */
#include <inttypes.h>
#include <string.h>

#include "common/manager/inventory/device_list.h"
#include "common/manager/node/node_use.h"
#include "common/netdev/links/link_reports.h"
#include "dmgr-macvlan/bridge_port.h"
#include "dmgr-macvlan/macvlan.h"
#include "dmgr-macvlan/node_links.h"
#include "dmgr-macvlan/parent_choice.h"
#include "dmgr-macvlan/siblings.h"
#include "dmgr-macvlan/vlan_link.h"

#define MAX_DEPTH 8 /* of links on top of each other: MAX_NEST_DEV, linux/netdevice.h */

/* --- whether a link can be a parent ------------------------------------------------------- */

/* A bridge, bond, team or Open vSwitch takes all frames of its port, before macvlan or ipvlan could. A VLAN interface takes its
 * frames before the master, whose VLAN that then no longer is (__netif_receive_skb_core(), net/core/dev.c). */
[[nodiscard]] static int check_master(
	struct nl *host, const struct link_info *link, struct err *err)
{
	cleanup_link_info struct link_info master = {};

	if (!link->master || nl_link_get_by_index(host, (int)link->master, &master, err) < 0 ||
		master.vrf_table)
		return 0;
	(void)err_set(
		err, ERR_CONFLICT, "is a port of '%s': make that the parent", master.name);
	str_sanitize(err->message);
	return -1;
}

[[nodiscard]] static int check_link(
	struct nl *host, bool is_passthru, const struct link_info *link, struct err *err)
{
	cleanup_uppers struct uppers uppers = {};

	if (!link_is_ethernet(link))
		return err_set(err, ERR_INVALID, "is no Ethernet interface");
	if (link_is_marked(link))
		return err_set(err, ERR_CONFLICT, "a claim has the interface itself");
	if (check_master(host, link, err) < 0)
		return -1;
	if (is_passthru && (uppers_read(host, &uppers, err) < 0 ||
				   node_use_check(host, &uppers, link, "it", err) < 0))
		return err_wrap(err, "a child in mode passthru would get all its traffic");
	return 0;
}

/* Not ERR_NOT_FOUND, which to statd is a child that must be made again. */
int parent_open(
	struct macvlan *m, const struct child_state *s, struct link_info *ret, struct err *err)
{
	int rc = nl_link_get(&m->host.nl, s->parent, ret, err);

	if (rc < 0 && err->kind == ERR_NOT_FOUND)
		(void)err_set(err, ERR_CONFLICT, "the node has no interface of this name");
	if (rc == 0)
		rc = check_link(
			&m->host.nl, s->mode.v == MODE_PASSTHRU && !s->vlan.set, ret, err);
	if (rc == 0 && s->type.v == CHILD_BRIDGE)
		rc = bridge_check(ret, (int)s->vlan.v, err);
	return rc < 0 ? err_wrap(err, "parent %s", s->parent) : 0;
}

[[nodiscard]] static int check_node_vlan(struct nl *host, const struct child_state *s,
	const struct link_info *link, struct err *err)
{
	if (check_link(host, s->mode.v == MODE_PASSTHRU, link, err) == 0)
		return 0;
	(void)err_wrap(err, "its VLAN interface '%s'", link->name);
	str_sanitize(err->message);
	return -1;
}

int lower_open(
	struct macvlan *m, const struct child_state *s, struct link_info *ret, struct err *err)
{
	cleanup_link_info struct link_info parent = {};

	if (!child_is_on_vlan(s))
		return parent_open(m, s, ret, err);
	if (parent_open(m, s, &parent, err) < 0)
		return -1;
	if (vlan_link_open(m, &parent, s, ret, err) == 0 &&
		check_node_vlan(&m->host.nl, s, ret, err) == 0)
		return 0;
	if (err->kind == ERR_NOT_FOUND)
		err->kind = ERR_CONFLICT;
	return err_wrap(err, "parent %s", s->parent);
}

/* --- the adapters below a parent ---------------------------------------------------------- */

static void keep_if_same(char *text, const char *other)
{
	if (strcmp(text, other) != 0)
		*text = '\0';
}

static void add_adapter(struct pci_function *all, const struct pci_function *one)
{
	if (!*all->addr) {
		*all = *one;
		return;
	}
	keep_if_same(all->pf_addr, one->pf_addr);
	keep_if_same(all->around.pcie_root, one->around.pcie_root);
	if (all->around.numa_node != one->around.numa_node)
		all->around.numa_node = -1;
	all->link_speed = MAX(all->link_speed, one->link_speed);
}

static void add_rdma(struct parent_rdma *all, const struct pci_function *one)
{
	if (all->count == 0) {
		memcpy(all->name, one->around.rdma, sizeof(all->name));
		memcpy(all->addr, one->addr, sizeof(all->addr));
	}
	all->count += *one->around.rdma != '\0';
}

/* A bridge may have the veths of hundreds of pods. */
static bool is_port_of(const void *ifindex, const struct link_info *link)
{
	return link->master == (uint32_t)*(const int *)ifindex &&
	       strcmp(link->kind, "veth") != 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): to MAX_DEPTH */
static void read_adapters(
	struct macvlan *m, const struct link_info *link, int depth, struct parent *to)
{
	cleanup_link_list struct link_list ports = {};
	cleanup_link_info struct link_info lower = {};
	struct pci_function one;
	struct err none;

	pci_function_read(m->sys_fd, link->name, &one);
	if (*one.addr) {
		add_adapter(&to->function, &one);
		add_rdma(&to->rdma, &one);
		if (depth == 0)
			pci_device_name(one.addr, to->device);
	} else if (depth == MAX_DEPTH) {
		return;
	} else if (link_is_upper(link)) {
		if (nl_link_get_by_index(&m->host.nl, (int)link->lower, &lower, &none) == 0)
			read_adapters(m, &lower, depth + 1, to);
	} else if (link->flags & IFF_MASTER || str_equal(link->kind, "bridge") ||
		   str_equal(link->kind, "team")) {
		(void)nl_link_find_all(&m->host.nl, is_port_of, &link->ifindex, &ports, &none);
		for (size_t i = 0; i < ports.n; i++)
			read_adapters(m, &ports.v[i], depth + 1, to);
	}
}

void parent_read_rdma(struct macvlan *m, const struct link_info *link, struct parent_rdma *ret)
{
	struct parent now = {.function = PCI_FUNCTION_INIT};

	read_adapters(m, link, 0, &now);
	*ret = now.rdma;
}

/* --- looking ------------------------------------------------------------------------------ */

/* As the attribute has it: one that comes and goes is none. */
static bool shows_carrier(const struct parent *p)
{
	return p->has_carrier && !p->carrier.is_bad;
}

/* A link without a carrier keeps its speed, because claims have booked parts of it. */
static void look(
	struct macvlan *m, const char *name, const struct link_info *link, struct parent *ret)
{
	const struct parent *before = parent_by_index(m, link->ifindex);

	*ret = (struct parent){
		.ifindex = link->ifindex,
		.mtu = link->numbers[LINK_MTU],
		.is_up = link->up,
		.has_carrier = (link->flags & LINK_CARRIER) != 0,
		.has_master = link->master != 0,
		.filters_vlans = link->filters_vlans,
		.function = PCI_FUNCTION_INIT,
	};
	(void)snprintf(ret->name, sizeof(ret->name), "%s", name);
	memcpy(ret->link_name, link->name, sizeof(ret->link_name));
	read_adapters(m, link, 0, ret);
	*ret->function.around.rdma = *ret->function.around.ptp_clock = '\0';
	uplink_read(&m->host.nl, &m->host.generic, link, &ret->uplink);
	if (before) {
		ret->admin = before->admin;
		ret->carrier = before->carrier;
		ret->presence = before->presence;
		if (ret->function.link_speed <= 0)
			ret->function.link_speed = before->function.link_speed;
	}
	(void)damper_look(&ret->admin, ret->is_up, now_ms());
	(void)damper_look(&ret->carrier, ret->has_carrier, now_ms());
	(void)damper_look(&ret->presence, !ret->uplink.driver.is_detached, now_ms());
	ret->uplink.has_carrier = shows_carrier(ret);
}

/* Children are restored before the first inventory. */
const struct parent *parent_find(struct macvlan *m, const char *name)
{
	cleanup_link_info struct link_info link = {};
	const struct parent *known = LIST_FIND(&m->parents, name, name);
	struct parent parent;
	struct err none;

	if (known)
		return known;
	if (nl_link_get(&m->host.nl, name, &link, &none) < 0)
		return NULL;
	look(m, name, &link, &parent);
	LIST_ADD(&m->parents, parent);
	return &m->parents.v[m->parents.n - 1];
}

/* --- the inventory ------------------------------------------------------------------------ */

/* A claim that names no bandwidth books none, and has no limit. */
static struct packed *capacity_of(
	const struct macvlan_iface *iface, int64_t count, const struct parent *p)
{
	cleanup_free char *n = xasprintf("%" PRId64, count);
	cleanup_free char *speed = xasprintf("%" PRId64 "M", p->function.link_speed);
	json_t *all = json_pack("{s:{s:s, s:{s:s, s:[s]}}}", CAPACITY_INTERFACES, "value", n,
		"requestPolicy", "default", "1", "validValues", "1");

	if (iface->bandwidth || p->function.link_speed > 0)
		(void)json_object_set_new(all, CAPACITY_BANDWIDTH,
			json_pack("{s:s, s:{s:s, s:{s:s}}}", "value",
				iface->bandwidth ? iface->bandwidth : speed, "requestPolicy",
				"default", "0", "validRange", "min", "0"));
	return packed_take(all);
}

/* The message must not follow a parent that is set down and up again and again, because each new message rewrites the
 * status of all its claims. A bridge has no carrier until it gets its first port, so that is no fault. */
static void add_carrier_fault(
	struct device *device, const struct child_state *s, const struct parent *p)
{
	if (p->admin.is_bad && damper_flaps(&p->admin))
		device_add_fault(device, FAULT_NO_CARRIER,
			"parent %s was set down repeatedly: run 'ip link set %s up' on the node and keep it up; this fault then ends within a minute",
			p->name, p->name);
	else if (!p->is_up)
		device_add_fault(device, FAULT_NO_CARRIER,
			"parent %s is down: run 'ip link set %s up' on the node", p->name,
			p->name);
	else if (p->carrier.is_bad && s->type.v != CHILD_BRIDGE)
		device_add_fault(device, FAULT_NO_CARRIER, "parent %s %s", p->name,
			damper_carrier_text(&p->carrier));
}

static struct device *add_device(struct child_state *s, const char *suffix,
	const struct parent *p, struct device_list *to)
{
	struct device *device = &to->devices.v[to->devices.n++];
	cleanup_free char *name = NULL, *if_name = child_if_name(s, suffix);
	char label[CHILD_LABEL_SIZE];

	child_label(child_family(s), label);
	name = xasprintf("%s-%s", label, suffix);
	s->if_name = if_name;
	child_make_device(name, s, p, device);
	s->if_name = NULL;
	add_carrier_fault(device, s, p);
	if (p->presence.is_bad)
		device_add_fault(device, FAULT_PCI_ERROR,
			"the adapter of parent %s has not recovered from an error", p->name);
	return device;
}

/* How many children new claims can get, beside those from before a change of "shared". */
static int64_t count_offered(const struct macvlan *m, const struct macvlan_iface *iface)
{
	int64_t left = iface_count(iface);

	LIST_FOR_EACH (const struct child, c, &m->children)
		left -= child_has_other_form(c, iface);
	return left;
}

static void set_form(struct device *device, enum device_form form)
{
	device->form.v = form;
	device->form.set = true;
}

/* A group has both forms, and those that it does not offer are spare. */
static void add_devices(const struct macvlan *m, const struct macvlan_iface *iface,
	struct child_state *s, const struct parent *p, struct device_list *to)
{
	const int64_t count = iface_count(iface), n_offered = count_offered(m, iface);
	const bool offers_shared = iface->shared.v && n_offered > 0;
	struct device *device;
	char number[24];

	for (int64_t i = 0; (iface->group || !iface->shared.v) && i < count; i++) {
		(void)snprintf(number, sizeof(number), "%" PRId64, i);
		device = add_device(s, number, p, to);
		if (iface->shared.v || i >= n_offered)
			set_form(device, FORM_SPARE);
	}
	if (count == 0 || !(iface->group || iface->shared.v))
		return;
	device = add_device(s, "shared", p, to);
	device->capacity = capacity_of(iface, offers_shared ? n_offered : count, p);
	device->allow_multiple = (struct rec_bool){true, true};
	if (iface->group)
		set_form(device, offers_shared ? FORM_SHARED : FORM_SPARE);
}

static void note_limits(
	struct macvlan *m, const struct macvlan_iface *iface, struct device_list *to)
{
	const char *what = NULL;
	cleanup_free char *text = NULL;

	if (iface_count(iface) == 0)
		what = "has no devices: set its count";
	else if (iface->type.v == CHILD_VLAN && iface->vlan.set && iface->count.v > 1)
		what = "has one device, because a parent has each VLAN once: for many pods in the VLAN, remove the type";
	else if (iface->mode.v == MODE_PASSTHRU && iface->count.v > 1)
		what = "has one device: in mode passthru the kernel allows no more";
	else if (iface->mode.v == MODE_SOURCE && iface->sources.n == 0)
		what = "has mode source and no sourceMACs: its children receive nothing until their pods add senders";
	if (what) {
		text = xasprintf("%s %s %s", iface->group ? "group" : "parent",
			iface->group ? iface->group : iface->parent, what);
		manager_note(&m->host, to, LOG_WARN, text);
	}
}

/* The link of a running pod cannot be deleted from here. */
static void note_taken_vlans(struct macvlan *m, const char *parent, struct device_list *to)
{
	struct link_mark mark;

	LIST_FOR_EACH (const struct child, c, &m->children) {
		cleanup_free char *text = NULL;

		if (c->type != CHILD_VLAN || strcmp(c->parent, parent) != 0 ||
			!link_mark_parse(c->mark, &mark))
			continue;
		text = xasprintf(
			"parent %s: its master gets no frames of VLAN %d while the pod of claim %s runs",
			parent, c->vlan, mark.claim_uid);
		manager_note(&m->host, to, LOG_WARN, text);
	}
}

/* One inventory. */
struct offering {
	struct macvlan *m;
	struct REC_LIST(struct parent) parents; /* with room for two of each entry */
	struct REC_LIST(
		struct child_state) offered; /* of each entry that has devices; borrowed */
	struct link_list vlans;
	struct device_list *to;
};

static struct parent *see_link(
	struct offering *o, const char *name, const struct link_info *link)
{
	struct parent *p = LIST_FIND(&o->parents, name, name);

	if (!p) {
		p = &o->parents.v[o->parents.n++];
		look(o->m, name, link, p);
	}
	return p;
}

/* If the node has the VLAN interface, that becomes *shown: the children have its MTU and its faults. */
[[nodiscard]] static int check_vlan_offer(struct offering *o, const struct child_state *s,
	const struct link_info *parent, const struct parent **shown, struct err *err)
{
	const struct link_info *link =
		vlan_link_find(&o->vlans, parent->ifindex, (int)s->vlan.v);
	const struct parent *seen = link ? see_link(o, link->name, link) : NULL;
	struct nl *host = &o->m->host.nl;
	int rc;

	if (s->type.v == CHILD_VLAN) {
		rc = node_vlan_check(host, &o->vlans, parent, (uint16_t)s->vlan.v, err);
	} else if (!link || vlan_link_is_own(link)) {
		rc = vlan_link_check(host, &o->vlans, parent, s, err);
	} else {
		rc = check_node_vlan(host, s, link, err);
		*shown = seen;
	}
	return rc < 0 ? err_wrap(err, "parent %s", s->parent) : 0;
}

/* Of two entries that exclude each other, the one with prepared children has the devices, or else the first. */
[[nodiscard]] static int check_other_entries(
	const struct offering *o, const struct child_state *s, struct err *err)
{
	LIST_FOR_EACH (const struct child_state, other, &o->offered)
		if (siblings_check_entry(o->m, s, other, err) < 0)
			return -1;
	return siblings_check_prepared(o->m, s, err);
}

static void offer(struct offering *o, struct parent_choice *choice)
{
	cleanup_link_info struct link_info link = {};
	const struct macvlan_iface *iface = choice->iface;
	struct child_state s = child_state_of(iface);
	const struct parent *shown;
	struct macvlan *m = o->m;
	struct parent *parent;
	struct err why;
	int rc;

	s.parent = choice->name;
	rc = parent_open(m, &s, &link, &why);
	shown = parent = link.ifindex ? see_link(o, s.parent, &link) : NULL;
	if (rc < 0 || !parent ||
		(s.vlan.set && s.type.v != CHILD_BRIDGE &&
			check_vlan_offer(o, &s, &link, &shown, &why) < 0) ||
		check_other_entries(o, &s, &why) < 0) {
		m->lacks_parent = true;
		parent_lack(
			m, o->to, iface, link.ifindex ? "unusable-parent" : "no-parent", &why);
		if (check_master(&m->host.nl, &link, &why) < 0)
			note_taken_vlans(m, s.parent, o->to);
		return;
	}
	s.parent_device = *parent->device ? parent->device : NULL;
	note_limits(m, iface, o->to);
	add_devices(m, iface, &s, shown, o->to);
	if (iface_count(iface) > 0)
		LIST_ADD(&o->offered, s);
}

int macvlan_discover(void *ctx, struct device_list *ret, struct err *err)
{
	struct macvlan *m = ctx;
	struct offering o = {.m = m, .to = ret};
	bool again = false, has_vlans = false;
	size_t n_devices = 0;

	LIST_FOR_EACH (const struct macvlan_iface, iface, &m->config.ifaces) {
		n_devices += (size_t)iface_count(iface) + 1;
		has_vlans |= iface->vlan.set;
	}
	if (has_vlans && node_vlans_read(&m->host.nl, &o.vlans, err) < 0)
		return -1;
	o.parents.v = xcalloc(2 * m->choices.n + 1, sizeof(*o.parents.v));
	ret->devices.v = xcalloc(n_devices + 1, sizeof(*ret->devices.v));
	m->lacks_parent = false;
	LIST_FOR_EACH (struct parent_choice, choice, &m->choices)
		if (*choice->name)
			offer(&o, choice);
	LIST_FOR_EACH (const struct parent, p, &o.parents)
		again |= p->admin.is_watched || p->carrier.is_watched ||
			 p->presence.is_watched || p->presence.is_bad;
	free(m->parents.v);
	m->parents.v = o.parents.v;
	m->parents.n = o.parents.n;
	free(o.offered.v);
	link_list_fini(&o.vlans);
	parents_watch(m);
	return again ? 1 : 0;
}

/* --- events ------------------------------------------------------------------------------- */

struct waking {
	struct macvlan *m;
	bool matters;
};

static bool is_configured(const struct macvlan *m, const struct link_report *report)
{
	LIST_FOR_EACH (const struct parent_choice, choice, &m->choices)
		if (strcmp(choice->name, report->name) == 0 ||
			strlist_has(&report->altnames, choice->name) ||
			(report->is_vlan && choice->iface->vlan.set))
			return true;
	return false;
}

/* The kernel's report of a changed link lacks vlan_filtering, so the bridge is read. */
static bool stops_filtering(struct macvlan *m, const struct parent *p)
{
	cleanup_link_info struct link_info link = {};
	struct err gone;

	return p->filters_vlans &&
	       nl_link_get_by_index(&m->host.nl, p->ifindex, &link, &gone) == 0 &&
	       !link.filters_vlans;
}

static void on_report(void *ctx, const struct link_report *report)
{
	struct waking *w = ctx;
	struct parent *p = parent_by_index(w->m, report->ifindex);
	const bool has_carrier = (report->flags & LINK_CARRIER) != 0;

	w->matters |= parent_choices_see(w->m, report);
	if (report->is_of_routes)
		return;
	lost_children_see(w->m, report);
	if (!p) {
		w->matters |= is_configured(w->m, report);
		return;
	}
	w->matters |= w->m->lacks_parent || report->is_gone || report->mtu != p->mtu ||
		      report->has_master != p->has_master ||
		      ((report->flags & IFF_UP) != 0) != p->is_up ||
		      strcmp(report->name, p->link_name) != 0 || stops_filtering(w->m, p);
	w->matters |= damper_event(&p->admin, (report->flags & IFF_UP) != 0, now_ms());
	if (has_carrier == p->has_carrier)
		return;
	p->has_carrier = has_carrier;
	w->matters |= damper_event(&p->carrier, has_carrier, now_ms());
	w->matters |= p->uplink.has_carrier != shows_carrier(p);
}

bool macvlan_woken(void *ctx)
{
	struct waking w = {.m = ctx};

	if (link_reports_drain(w.m->links_fd, on_report, &w))
		return w.matters;
	LIST_FOR_EACH (struct child, c, &w.m->children) {
		if (c->port_ifindex)
			(void)child_guard_port(w.m, c);
		c->was_compared = false;
		child_suspect(w.m, c);
	}
	return true;
}
