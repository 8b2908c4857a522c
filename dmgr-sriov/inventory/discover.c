/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Creates the configured virtual functions, and builds the inventory from sysfs.
 *
 * A function is offered if it can be prepared; otherwise a note has the reason. A prepared
 * function is always offered. While its link is in a pod, its driver is unbound or the link of
 * its physical function is away, the missing values come from its prepared state, and those of
 * the physical function from the last look.
 *
 * A problem with one interface or function does not affect other devices. It is logged once, and
 * statd shows the note until the problem is solved.
 */
#include "dmgr-sriov/inventory/discover.h"

#include "common/base/log.h"
#include "common/manager/inventory/device_list.h"
#include "common/record/check.h"
#include "common/netdev/sysfs/sysfs.h"
#include "common/record/json_member.h"
#include "dmgr-sriov/inventory/link_names.h"
#include "dmgr-sriov/inventory/link_table.h"
#include "dmgr-sriov/inventory/nics.h"
#include "dmgr-sriov/inventory/pci_errors.h"
#include "dmgr-sriov/inventory/physical.h"
#include "dmgr-sriov/inventory/ports.h"
#include "dmgr-sriov/inventory/scan.h"
#include "dmgr-sriov/inventory/seen.h"
#include "dmgr-sriov/inventory/uplinks.h"
#include "dmgr-sriov/inventory/vf_device.h"
#include "dmgr-sriov/pci/pci.h"
#include "dmgr-sriov/state/held.h"
#include "dmgr-sriov/state/state.h"

/* How long the first inventory waits for a driver that makes virtual functions: most are done
 * in a few seconds, and statd waits for us before the node is registered. Later ones do not wait; the
 * child's answer causes the next. */
#define PROVISION_WAIT_MS 15000
#define BRIEF_WAIT_MS     1000 /* instead, if the node has functions whose claims would wait, too */

/* --- one function ------------------------------------------------------------------------- */

/* What is known of a function, from all sides. */
struct function {
	struct pci_vf vf; /* filled up with what it was */
	const struct link_info *link; /* NULL: it has none on the host */
	struct vf_state was; /* if it is prepared */
	bool is_prepared;
	const struct seen_pf *pf; /* NULL: it is not known which one it is */
	struct err why;           /* it cannot be offered, or only since it is prepared */
	bool has_lost_driver;     /* since it was prepared */
};

struct offering {
	struct sriov *s;
	struct link_table links; /* of all functions that have one on the host */
	const struct ports *ports;
	struct device_list *to;
};

/* Its link is in a pod, or comes from one: it is called by then what it was. */
static bool keeps_name(const struct function *f)
{
	return f->is_prepared && f->was.kernel_if_name && *f->was.kernel_if_name &&
	       str_equal(f->was.driver, f->vf.driver);
}

static bool is_fit_name(const char *if_name)
{
	struct err err;

	return link_name_is_readable(if_name) && check_kernel_if_name(if_name, &err) == 0;
}

static void say_why_not(const struct offering *o, struct function *f)
{
	struct sriov *s = o->s;
	const struct pci_vf *vf = &f->vf;
	char shown[IFNAMSIZ];

	if (f->why.kind != ERR_NONE)
		return;
	if (!pci_is_physical(vf) && !*vf->pf_name && !held_by_claim(s, vf->pf_addr)) {
		(void)err_set(&f->why, ERR_UNAVAILABLE,
			"physical function %s: has no link on the host", vf->pf_addr);
	} else if (keeps_name(f) || pci_driver_has_no_link(vf->driver)) {
		return;
	} else if (!*vf->if_name) {
		(void)err_set(&f->why, ERR_BUSY,
			"it has no link on the host: its driver %s has not made one yet, or the "
			"link is in another network namespace",
			vf->driver);
	} else if (!is_fit_name(vf->if_name)) {
		(void)snprintf(shown, sizeof(shown), "%s", vf->if_name);
		str_sanitize(shown);
		(void)err_set(&f->why, ERR_INVALID,
			"its link is called \"%s\", which is not a name that can be published: "
			"rename it",
			shown);
	} else if (!f->is_prepared && f->link) {
		struct err use;

		if ((pci_is_physical(vf) ? physical_check_unused(s, vf->addr, f->link, &use)
					 : node_use_check(&s->host.nl, &o->links.uppers, f->link, "it", &use)) < 0)
			f->why = use;
	}
}

static void fill(char *text, size_t size, const char *was)
{
	if (!*text && was)
		(void)snprintf(text, size, "%s", was);
}

/* What cannot be seen is as it was. */
static void fill_up(struct function *f)
{
	struct pci_vf *vf = &f->vf;

	if (f->pf) {
		fill(vf->pf_name, sizeof(vf->pf_name), f->pf->name);
		vf->link_speed = f->pf->link_speed;
		vf->pf_mtu = f->pf->mtu;
	}
	if (!f->is_prepared)
		return;
	fill(vf->pf_name, sizeof(vf->pf_name), f->was.pf_name);
	fill(vf->driver, sizeof(vf->driver), f->was.driver);
	fill(vf->vendor, sizeof(vf->vendor), f->was.vendor);
	fill(vf->device_id, sizeof(vf->device_id), f->was.device_id);
	if (f->was.rdma && !f->was.rdma->kind)
		fill(vf->around.rdma, sizeof(vf->around.rdma), f->was.rdma->name);
	vf->rx_queues = (uint32_t)f->was.rx_queues.v;
	vf->tx_queues = (uint32_t)f->was.tx_queues.v;
	if (keeps_name(f))
		(void)snprintf(
			vf->if_name, sizeof(vf->if_name), "%s", f->was.kernel_if_name);
}

/* A function that its claim binds is shown with the kernel's driver, so that it stays in its pool. */
static void keep_driver(struct sriov *s, struct function *f)
{
	if (!f->is_prepared || !vf_state_rebinds(&f->was) ||
		!(str_equal(f->vf.driver, f->was.bound) || rebind_is_running(&s->rebinds, f->vf.addr)))
		return;
	if (!*f->vf.driver)
		err_clear(&f->why);
	(void)snprintf(f->vf.driver, sizeof(f->vf.driver), "%s", f->was.driver);
}

static void open_function(const struct offering *o, const struct pci_vf *vf, struct function *ret)
{
	struct sriov *s = o->s;

	*ret = (struct function){.vf = *vf,
		.link = link_table_find(&o->links, vf->if_name),
		.pf = uplinks_find(s, vf->pf_addr)};
	if (vf->why)
		ret->why = *vf->why;
	ret->is_prepared = held_state(s, vf->addr, &ret->was);
	keep_driver(s, ret);
	say_why_not(o, ret);
	if (ret->link)
		seen_set_link(s, vf->addr, ret->link, ret->why.kind == ERR_CONFLICT);
	ret->has_lost_driver = ret->is_prepared && !*vf->driver && ret->was.driver && *ret->was.driver;
	fill_up(ret);
	scan_complete(s, ret->link, &ret->vf);
}

static void put_names(json_t *alternatives, const char *attribute, const struct strlist *names, const char *mac)
{
	cleanup_strlist struct strlist readable = {};

	link_names_copy(&readable, names);
	if (mac && *mac)
		strlist_add(&readable, mac);
	if (readable.n)
		(void)json_object_set_new(alternatives, attribute, json_of_strings(&readable));
}

/* NULL: it has none. The MAC address of a virtual function changes with its claims, so no filter finds it by that. */
static struct packed *alternatives_of(const struct function *f)
{
	const bool is_adapter = pci_is_physical(&f->vf);
	json_t *alternatives = json_object();

	if (f->pf)
		put_names(alternatives, "pfName", &f->pf->altnames, f->pf->mac);
	if (f->was.link)
		put_names(alternatives, "kernelIfName", &f->was.link->altnames, is_adapter ? f->was.link->mac : NULL);
	else if (f->link)
		put_names(alternatives, "kernelIfName", &f->link->altnames, is_adapter ? f->link->mac : NULL);
	if (json_object_size(alternatives) > 0)
		return packed_take(alternatives);
	json_decref(alternatives);
	return NULL;
}

static void add_faults(struct sriov *s, const struct function *f, struct device *ret)
{
	const char *pf_error = pci_errors_describe(s, f->vf.pf_addr),
		   *error = pf_error ? pf_error : pci_errors_describe(s, f->vf.addr);

	if (f->pf && f->pf->admin.is_bad && !pci_is_physical(&f->vf) && !held_by_claim(s, f->pf->addr))
		device_add_fault(ret, FAULT_NO_CARRIER, "port %s %s", f->pf->name,
			damper_flaps(&f->pf->admin) ? "was set down repeatedly: keep it up, or set bringUp for it in the configuration; this fault then ends within a minute"
						    : "is down: bring it up, or set bringUp for it in the configuration");
	else if (f->pf && f->pf->carrier.is_bad && !link_is_watched(&s->host.watches, ret->name, NULL))
		device_add_fault(ret, FAULT_NO_CARRIER, "port %s %s", f->pf->name, damper_carrier_text(&f->pf->carrier));
	if (f->is_prepared && nic_was_unplugged(s, &f->was))
		device_add_fault(ret, FAULT_NO_DRIVER, "it was unplugged after its claim was prepared");
	else if (f->has_lost_driver)
		device_add_fault(ret, FAULT_NO_DRIVER, "driver %s is no longer bound to it", f->was.driver);
	if (error)
		device_add_fault(ret, FAULT_PCI_ERROR, "PCI function %s %s",
			pf_error ? f->vf.pf_addr : f->vf.addr, error);
}

static void make_device(struct sriov *s, const struct function *f, struct device *ret)
{
	const uint32_t max_mtu =
		f->link && f->link->max_mtu ? f->link->max_mtu : (uint32_t)f->was.max_mtu.v;
	struct vf_state state;

	vf_state_of(&f->vf, &state);
	if (!link_name_is_readable(state.pf_name))
		*state.pf_name = '\0';
	if (f->is_prepared && !*f->vf.pf_addr)
		state.vf_id = f->was.vf_id;
	vf_make_device(&state, &f->vf, max_mtu, ret);
	ret->alternatives = alternatives_of(f);
	add_faults(s, f, ret);
	if (f->vf.is_infiniband && !f->vf.is_named)
		ret->infiniband = (struct rec_bool){true, true};
	/* what its port and its link had can only be read before a claim changes them */
	ret->observe = (struct rec_bool){true, true};
	rec_fini(&rec_vf_state, &state);
}

/* --- all of them -------------------------------------------------------------------------- */

static void note_why(struct offering *o, const struct function *f)
{
	cleanup_free char *text = xasprintf("%s function %s is %s: %s",
		pci_is_physical(&f->vf) ? "physical" : "virtual", f->vf.addr,
		f->is_prepared ? "prepared, and offered as it was" : "not offered",
		f->why.message);

	/* what passes by itself is no warning */
	manager_note(&o->s->host, o->to, f->why.kind == ERR_BUSY ? LOG_INFO : LOG_WARN, text);
}

/* With onlyIfaces the functions of other adapters have another owner. A claim keeps the one that it has. */
static bool is_ours(struct sriov *s, const struct pci_vf *vf)
{
	const struct seen_pf *pf;

	if (!s->config.only_ifaces.v || vf->is_named || held_by_claim(s, vf->addr))
		return true;
	pf = uplinks_find(s, vf->pf_addr);
	return pf && ports_include(s, pf);
}

/* A plan is for the node after a reboot, when an adapter has only the configured VFs. */
static bool ends_with_reboot(const struct offering *o, const struct pci_vf *vf)
{
	const struct provision_iface *port = *vf->pf_name ? LIST_FIND(o->ports, link, vf->pf_name) : NULL;

	return port && port->is_planned && !port->any_count && port->count > 0 && !pci_is_physical(vf) &&
	       vf->id >= port->count;
}

static void offer(struct offering *o, const struct pci_vf *vf)
{
	struct function f;

	if (!is_ours(o->s, vf) || ends_with_reboot(o, vf))
		return;
	open_function(o, vf, &f);
	if (f.why.kind != ERR_NONE)
		note_why(o, &f);
	if (f.why.kind == ERR_NONE || f.is_prepared)
		make_device(o->s, &f, &o->to->devices.v[o->to->devices.n++]);
	rec_fini(&rec_vf_state, &f.was);
}

static void note_unreadable_pfs(struct sriov *s, struct device_list *to)
{
	for (size_t i = 0; i < s->pfs.n; i++) {
		cleanup_free char *text = NULL;

		if (link_name_is_readable(s->pfs.v[i].name))
			continue;
		text = xasprintf("the link of physical function %s is called \"%s\": its "
				 "virtual functions are offered without pfName; rename it",
			s->pfs.v[i].addr, s->pfs.v[i].name);
		str_sanitize(text);
		manager_note(&s->host, to, LOG_WARN, text);
	}
}

[[nodiscard]] static int read_links(struct sriov *s, struct link_table *ret, struct err *err)
{
	const struct pci_scan *scan = &s->scan;
	cleanup_free const char **names = xcalloc(scan->n_vfs, sizeof(*names));

	for (size_t i = 0; i < scan->n_vfs; i++)
		names[i] = scan->vfs[i].if_name;
	return link_table_read(&s->host.nl, names, scan->n_vfs, ret, err);
}

[[nodiscard]] static int offer_all(struct sriov *s, const struct ports *ports, struct device_list *to, struct err *err)
{
	struct offering o = {.s = s, .ports = ports, .to = to};

	if (read_links(s, &o.links, err) < 0)
		return -1;
	to->devices.v =
		xcalloc(s->scan.n_vfs, sizeof(*to->devices.v));
	for (size_t i = 0; i < s->scan.n_vfs; i++)
		offer(&o, &s->scan.vfs[i]);
	note_unreadable_pfs(s, to);
	nics_note_missing(s, to);
	for (size_t i = 0; i < s->scan.skipped.n; i++)
		manager_note(&s->host, to, LOG_INFO, s->scan.skipped.v[i]);
	seen_watch(s);
	link_table_fini(&o.links);
	return 0;
}

static int make_functions(struct sriov *s, struct ports *ports, struct lacks *notes)
{
	const unsigned wait_ms = s->has_waited ? 0 : s->scan.n_vfs ? BRIEF_WAIT_MS : PROVISION_WAIT_MS;
	int rc;

	ports_open(s, ports, notes);
	s->has_waited = true;
	/* any claim may ask for RDMA, and its function may need a new bind for a GUID */
	s->keeps_child |= sysfs_has(s->sys_fd, "devices/virtual/misc/rdma_cm");
	rc = provision(s->provisioner, s->sys_fd, ports->v, ports->n, wait_ms,
		s->keeps_child || sriov_config_needs_child(&s->config), notes);
	return ports->is_incomplete ? 1 : rc;
}

int sriov_discover(void *ctx, struct device_list *ret, struct err *err)
{
	struct sriov *s = ctx;
	struct ports ports = {};
	const int left = make_functions(s, &ports, &ret->lacks);
	int rc;

	lacks_add_messages(&ret->lacks, &ret->notes);
	rc = scan_begin(s, err);
	if (rc >= 0) {
		scan_save(s);
		rc = offer_all(s, &ports, ret, err);
		scan_end(s);
	}
	free(ports.v);
	if (rc < 0)
		return -1;
	return left > 0 || s->must_look_again ? 1 : left;
}

/* Many are restored at once, before the inventory: one look serves all of them. */
static void look_once(struct sriov *s)
{
	struct err later;

	if (s->has_scan)
		return;
	if (scan_begin(s, &later) == 0) {
		uplinks_update(s);
		seen_watch(s);
	}
	else
		LOG(WARN, FIELDS(F("err", later.message)), "cannot read sysfs before restoring devices");
}

int sriov_restore(
	void *ctx, struct manager_device *d, struct device *ret, struct err *err UNUSED)
{
	const struct vf_state *state = d->state;
	struct sriov *s = ctx;
	const struct pci_vf *found;
	struct pci_vf vf;
	struct err none;

	look_once(s);
	s->keeps_child |= vf_state_rebinds(state);
	s->has_had_nic |= state->is_nic.v;
	found = pci_scan_find(&s->scan, state->addr);
	if (found)
		vf = *found;
	if (!found && (!state->is_nic.v || pci_physical_read(s->sys_fd, state->addr, &vf, &none) < 0)) {
		vf_make_device(state, NULL, 0, ret);
		return 0;
	}
	scan_complete(s, NULL, &vf);
	/* Its event may have arrived without a connection to statd, which knows whether it was in a pod. */
	if (*vf.if_name)
		seen_add_appeared(s, state->addr);
	vf_make_device(state, &vf, 0, ret);
	return 0;
}
