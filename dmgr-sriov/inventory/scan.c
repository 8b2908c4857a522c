/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each look saves where the links are. An event of a link then requires reading only that
 * function. If its link is where it was, as after an attach or detach by dmgr-sriov itself,
 * nothing else is done. A link that was away and is now on the host is reported, whether an
 * event or a look finds it, because its namespace has ended.
 *
 * Most of a look is the reading of each function in sysfs. For the first inventory that is done
 * while statd starts, and a restore shares it with the inventory that follows. A scan is valid until
 * the next uevent, and only for a moment: a script may write numa_node, of which there is no event.
 *
 * After a failed recovery from a PCI error the driver detaches its link, and ethtool answers ENODEV.
 * That is how a process that starts later finds the fault. No event reports its end, so it is polled.
 */
#include "dmgr-sriov/inventory/scan.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/netdev/link_reports.h"
#include "common/netdev/patience.h"
#include "common/netdev/reports.h"
#include "dmgr-sriov/inventory/nics.h"
#include "dmgr-sriov/pci/uevent.h"
#include "dmgr-sriov/state/held.h"

#define MAX_ALTERNATIVES 64 /* names of one link: an administrator gives a few */
#define SCAN_VALID_MS    1000 /* longer than statd takes to start */

/* --- names -------------------------------------------------------------------------------- */

bool look_can_read(const char *name)
{
	char shown[LINK_ALTNAME_SIZE];

	(void)snprintf(shown, sizeof(shown), "%s", name);
	str_sanitize(shown);
	return strcmp(shown, name) == 0;
}

void look_addr(const char *device, char out[static PCI_ADDR_SIZE])
{
	char *last;

	(void)snprintf(out, PCI_ADDR_SIZE, "%s", device);
	for (char *p = out; *p; p++)
		if (*p == '-')
			*p = ':';
	last = strrchr(out, ':');
	if (last)
		*last = '.';
}

void look_copy_names(struct strlist *to, const struct strlist *from)
{
	for (size_t i = 0; i < from->n && to->n < MAX_ALTERNATIVES; i++)
		if (look_can_read(from->v[i]))
			strlist_add(to, from->v[i]);
}

/* Whether `copy` is what look_copy_names() makes of these. */
static bool has_names(const struct strlist *copy, const struct strlist *of)
{
	struct strlist again = {0};
	bool same;

	look_copy_names(&again, of);
	same = again.n == copy->n;
	for (size_t i = 0; same && i < again.n; i++)
		same = strcmp(again.v[i], copy->v[i]) == 0;
	strlist_fini(&again);
	return same;
}

/* --- links that appear -------------------------------------------------------------------- */

static bool is_marked(struct sriov *s, const char *if_name)
{
	cleanup_link_info struct link_info link = {0};
	struct err err;

	return nl_link_get(&s->host.nl, if_name, &link, &err) == 0 &&
	       str_has_prefix(link.alias, LINK_MARK_PREFIX);
}

void look_appeared(struct sriov *s, const char *addr)
{
	char name[PCI_ADDR_SIZE];

	pci_device_name(addr, name);
	if (!strlist_has(&s->appeared, name))
		strlist_add(&s->appeared, name);
}

static void suspect(struct sriov *s, const char *addr)
{
	char name[PCI_ADDR_SIZE];

	pci_device_name(addr, name);
	if (held_by_claim(s, addr))
		suspects_add(&s->host.suspects, name);
}

/* Not one that its driver has just made, unless a claim has the function. */
static void link_appears(struct sriov *s, const struct seen_vf *vf, const char *if_name)
{
	suspect(s, vf->addr);
	if (vf->had_link || held_by_claim(s, vf->addr) || is_marked(s, if_name))
		look_appeared(s, vf->addr);
}

void sriov_take_appeared(void *ctx, struct strlist *ret)
{
	struct sriov *s = ctx;

	for (size_t i = 0; i < s->appeared.n; i++)
		strlist_add(ret, s->appeared.v[i]);
	strlist_fini(&s->appeared);
}

static int compare_seen(const void *a, const void *b)
{
	const struct seen_vf *va = a, *vb = b;

	return strcmp(va->addr, vb->addr);
}

static struct seen_vf *find_seen(const struct sriov *s, const char *addr)
{
	struct seen_vf key = {.if_name = ""};

	if (!s->n_vfs)
		return NULL;
	(void)snprintf(key.addr, sizeof(key.addr), "%s", addr);
	return bsearch(&key, s->vfs, s->n_vfs, sizeof(*s->vfs), compare_seen);
}

static void set_seen(struct seen_vf *vf, const char *if_name)
{
	(void)snprintf(vf->if_name, sizeof(vf->if_name), "%s", if_name);
	vf->had_link |= *if_name != '\0';
}

static struct seen_pf *find_pf(struct seen_pf *pfs, size_t n, const char *addr)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(pfs[i].addr, addr) == 0)
			return &pfs[i];
	return NULL;
}

void look_watch(const struct sriov *s)
{
	cleanup_free int *indexes = xcalloc(s->n_pfs + s->n_vfs + 1, sizeof(*indexes));
	size_t n = 0;

	for (size_t i = 0; i < s->n_pfs; i++)
		if (s->pfs[i].ifindex)
			indexes[n++] = s->pfs[i].ifindex;
	for (size_t i = 0; i < s->n_vfs; i++)
		if (s->vfs[i].ifindex)
			indexes[n++] = s->vfs[i].ifindex;
	link_reports_watch(s->links_fd, indexes, n);
}

void look_see_link(struct sriov *s, const char *addr, const struct link_info *link, bool is_used)
{
	struct seen_vf *vf = find_seen(s, addr);

	if (!vf)
		return;
	vf->ifindex = link->ifindex;
	vf->is_used = is_used;
}

/* Changes of a link that is on the host again are reported under its present index. */
void sriov_settle(void *ctx, const char *device)
{
	cleanup_link_info struct link_info link = {0};
	struct sriov *s = ctx;
	char addr[PCI_ADDR_SIZE], if_name[IFNAMSIZ];
	struct seen_vf *vf;
	struct seen_pf *pf;
	struct err none;

	look_addr(device, addr);
	vf = find_seen(s, addr);
	if (!vf || pci_look(s->sys_fd, addr, if_name) == PCI_OTHER)
		return;
	set_seen(vf, if_name);
	if (*if_name)
		(void)nl_link_get(&s->host.nl, if_name, &link, &none);
	pf = find_pf(s->pfs, s->n_pfs, addr);
	if (pf)
		pf->ifindex = link.ifindex;
	if (!pf && (!link.ifindex || link.ifindex == vf->ifindex))
		return;
	vf->ifindex = link.ifindex;
	look_watch(s);
}

/* --- events ------------------------------------------------------------------------------- */

/* Whether the inventory may be another now. What a pod holds is shown as it was prepared. */
static bool link_changes(struct sriov *s, struct seen_vf *vf, const char *if_name)
{
	const bool is_prepared = held_by_claim(s, vf->addr);

	if (strcmp(vf->if_name, if_name) == 0)
		return false;
	if (!*vf->if_name)
		link_appears(s, vf, if_name);
	set_seen(vf, if_name);
	return !is_prepared || *if_name;
}

static struct pci_error *find_pci_error(const struct sriov *s, const char *addr)
{
	for (size_t i = 0; i < s->pci_errors.n; i++)
		if (strcmp(s->pci_errors.v[i].addr, addr) == 0)
			return &s->pci_errors.v[i];
	return NULL;
}

const char *look_pci_error(const struct sriov *s, const char *addr)
{
	const struct pci_error *e = find_pci_error(s, addr);
	const struct seen_pf *pf = look_pf(s, addr);
	const bool is_reported = e && e->damper.is_bad;

	if (is_reported && damper_flaps(&e->damper))
		return "has one error after another";
	return is_reported || (pf && pf->presence.is_bad)
		       ? "has not recovered from an error: netclaim(7) has the remedy"
		       : NULL;
}

static struct pci_error *add_pci_error(struct sriov *s, const char *addr)
{
	struct pci_error *e;

	s->pci_errors.v = xrealloc(s->pci_errors.v, s->pci_errors.n + 1, sizeof(*e));
	e = &s->pci_errors.v[s->pci_errors.n++];
	*e = (struct pci_error){0};
	(void)snprintf(e->addr, sizeof(e->addr), "%s", addr);
	return e;
}

/* Whether a driver starts the function again, or another function may have its address from now on. */
static bool is_renewed(const struct uevent *event)
{
	return strcmp(event->action, "bind") == 0 || strcmp(event->action, "remove") == 0;
}

/* The kernel reports the beginning and the end of each recovery. */
static bool pci_error_changes(struct sriov *s, const struct uevent *event)
{
	const bool is_good = is_renewed(event) || strcmp(event->error, "SUCCESSFUL_RECOVERY") == 0;
	char addr[PCI_ADDR_SIZE];
	struct pci_error *e;

	if ((!*event->error && !is_good) || !uevent_pci_addr(event, addr))
		return false;
	e = find_pci_error(s, addr);
	if (!e && !is_good && (find_seen(s, addr) || look_pf(s, addr)))
		e = add_pci_error(s, addr);
	if (!e)
		return false;
	e->is_recovered = is_good;
	return damper_event(&e->damper, is_good, now_ms());
}

static void see_pci_errors(struct sriov *s)
{
	for (size_t i = s->pci_errors.n; i-- > 0;) {
		struct pci_error *e = &s->pci_errors.v[i];

		if (damper_look(&e->damper, e->is_recovered, now_ms()))
			s->must_look_again = true;
		else if (damper_is_over(&e->damper, now_ms()))
			*e = s->pci_errors.v[--s->pci_errors.n];
	}
}

static bool event_matters(struct sriov *s, const struct uevent *e)
{
	char addr[PCI_ADDR_SIZE], if_name[IFNAMSIZ];
	const struct seen_pf *pf;
	struct seen_vf *vf;
	enum pci_kind kind;

	if (uevent_is_of_pci(e) && uevent_pci_addr(e, addr))
		suspect(s, addr);
	if (pci_error_changes(s, e))
		return true;
	if (uevent_is_of_pci(e))
		return true;
	if (!uevent_function(e, addr))
		return false;
	kind = pci_look(s->sys_fd, addr, if_name);
	pf = kind == PCI_PF ? look_pf(s, addr) : NULL;
	if (pf && pf->uplink.devlink.eswitch == ESWITCH_SWITCHDEV)
		return true; /* it may be about a representor */
	vf = find_seen(s, addr);
	if (!vf && *if_name)
		suspect(s, addr);
	return kind != PCI_OTHER && vf ? link_changes(s, vf, if_name) : kind != PCI_OTHER;
}

struct waking {
	struct sriov *s;
	bool matters;
};

static void on_event(void *ctx, const struct uevent *e)
{
	struct waking *w = ctx;

	w->matters |= event_matters(w->s, e);
}

static struct seen_pf *find_pf_by_ifindex(const struct sriov *s, int ifindex)
{
	for (size_t i = 0; i < s->n_pfs; i++)
		if (s->pfs[i].ifindex == ifindex)
			return &s->pfs[i];
	return NULL;
}

/* A carrier that flaps counts as no carrier. */
static bool carrier_of(const struct seen_pf *pf, unsigned flags)
{
	return (flags & LINK_CARRIER) && !pf->carrier.is_bad;
}

/* Whether the node may have begun or ceased to use a function. The kernel reports a link when one is put on top of it. */
static bool use_changes(const struct sriov *s, const struct link_report *report)
{
	if (report->is_of_routes && !report->ifindex)
		return true;
	for (size_t i = 0; i < s->n_vfs; i++) {
		const struct seen_vf *vf = &s->vfs[i];

		if (vf->ifindex != report->ifindex || !*vf->if_name)
			continue;
		if (held_by_claim(s, vf->addr)) /* a lost one may wait for that */
			return s->host.suspects.unwell.n > 0;
		return vf->is_used || report->has_master || pci_has_upper(s->sys_fd, vf->addr);
	}
	return false;
}

/* The kernel reports a link also when a VLAN of one of its virtual functions is set. */
static void on_link(void *ctx, const struct link_report *report)
{
	struct waking *w = ctx;
	struct seen_pf *pf = report->is_of_routes ? NULL : find_pf_by_ifindex(w->s, report->ifindex);

	if (report->is_gone) /* there is a uevent for that */
		return;
	w->matters = w->matters || use_changes(w->s, report);
	if (!pf || held_by_claim(w->s, pf->addr))
		return;
	w->matters |= pf->mtu != report->mtu || !has_names(&pf->altnames, &report->altnames);
	w->matters |= damper_event(&pf->admin, report->flags & IFF_UP, now_ms());
	w->matters |= damper_event(&pf->carrier, link_has_carrier(report->flags), now_ms());
	w->matters |= pf->uplink.has_carrier != carrier_of(pf, report->flags);
}

bool sriov_woken(void *ctx)
{
	struct waking w = {.s = ctx};

	look_end(w.s);
	w.matters = w.s->provisioner && provisioner_woken(w.s->provisioner);
	if (!uevent_drain(w.s->uevent_fd, on_event, &w)) {
		w.matters = true;
		for (size_t i = 0; i < w.s->n_vfs; i++)
			suspect(w.s, w.s->vfs[i].addr);
	}
	if (!link_reports_drain(w.s->links_fd, on_link, &w))
		w.matters = true;
	return w.matters;
}

/* --- a look ------------------------------------------------------------------------------- */

void look_end(struct sriov *s)
{
	pci_scan_fini(&s->scan);
	s->has_scan = false;
}

void sriov_read_ahead(void *ctx)
{
	struct sriov *s = ctx;
	struct err later; /* the first look fails in the same way, and reports it */

	s->scan_ms = now_ms();
	if (pci_scan(s->sys_fd, SCOPE_VIRTUAL, &s->scan, &later) < 0)
		look_end(s);
}

int look_begin(struct sriov *s, struct err *err)
{
	struct pci_scan scan;
	int rc;

	if (reports_are_waiting(s->uevent_fd) || now_ms() - s->scan_ms > SCAN_VALID_MS)
		look_end(s);
	if (s->scan.n_vfs == 0)
		s->scan_ms = now_ms();
	rc = pci_scan_again(s->sys_fd, nics_scope(s), &s->scan, &scan, err);
	look_end(s);
	strlist_fini(&s->asked_drivers);
	if (rc < 0) {
		pci_scan_fini(&scan);
		return err_wrap(err, "%s", s->sysfs_root);
	}
	nics_select(s, &scan);
	s->scan = scan;
	s->has_scan = true;
	return 0;
}

static void pfs_fini(struct seen_pf *pfs, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		strlist_fini(&pfs[i].altnames);
		representors_fini(&pfs[i].representors);
	}
	free(pfs);
}

void sriov_forget_seen(struct sriov *s)
{
	look_end(s);
	pfs_fini(s->pfs, s->n_pfs);
	free(s->vfs);
	strlist_fini(&s->appeared);
	strmap_fini(&s->driver_versions);
	strlist_fini(&s->asked_drivers);
	free(s->pci_errors.v);
}

/* Its link has been in a pod since before this process started. */
static void see_claimed_pf(const struct sriov *s, struct seen_pf *pf)
{
	struct vf_state was = {0};

	if (held_state(s, pf->addr, &was) && was.kernel_if_name)
		(void)snprintf(pf->name, sizeof(pf->name), "%s", was.kernel_if_name);
	rec_fini(&rec_vf_state, &was);
}

/* So that an error is known which the kernel has reported before this process started. No event reports the end. */
static void see_presence(struct sriov *s, struct seen_pf *pf, bool is_first_look)
{
	const bool is_detached = pf->uplink.driver.is_detached;

	pf->presence.is_bad |= is_first_look && is_detached;
	s->must_look_again |= damper_look(&pf->presence, !is_detached, now_ms()) || is_detached;
}

/* A link is also detached during a reset. At the first look that would be a fault at once, so a short one is waited for. */
static void await_presence(struct sriov *s, const char *pf_name)
{
	const struct err detached = {.kind = ERR_BUSY, .sys = ENODEV};
	struct patience patience = {0};
	struct ethtool_driver driver;

	do
		ethtool_driver_read(&s->host.nl, pf_name, &driver);
	while (driver.is_detached && patience_waits(&patience, &detached));
}

/* As the last look has it while its link is not on the host, or down for a claim. */
static void see_pf(struct sriov *s, const struct pci_vf *vf, struct seen_pf *ret)
{
	const struct seen_pf *before = find_pf(s->pfs, s->n_pfs, vf->pf_addr);
	cleanup_link_info struct link_info link = {0};
	struct err err;
	const bool is_on_host = *vf->pf_name && nl_link_get(&s->host.nl, vf->pf_name, &link, &err) == 0;

	*ret = (struct seen_pf){.link_speed = -1, .mtu = -1, .ifindex = is_on_host ? link.ifindex : 0};
	if (before) {
		ret->admin = before->admin;
		ret->carrier = before->carrier;
		ret->lost_carrier = before->lost_carrier;
		ret->presence = before->presence;
	}
	(void)snprintf(ret->addr, sizeof(ret->addr), "%s", vf->pf_addr);
	if (*vf->pf_name && !(before && *before->name && held_by_claim(s, vf->pf_addr))) {
		memcpy(ret->name, vf->pf_name, sizeof(ret->name));
		ret->link_speed = vf->link_speed;
		ret->mtu = vf->pf_mtu;
		if (is_on_host) {
			s->must_look_again |= damper_look(
				&ret->carrier, link_has_carrier(link.flags), now_ms());
			s->must_look_again |= damper_look(&ret->admin, link.up, now_ms());
			if (!before)
				await_presence(s, link.name);
			uplink_read(&s->host.nl, &s->host.generic, &link, &ret->uplink);
			if (ret->uplink.devlink.eswitch == ESWITCH_SWITCHDEV)
				representors_read(&s->host.nl, ret->addr, &link, &ret->representors);
			ret->uplink.has_carrier = carrier_of(ret, link.flags);
			see_presence(s, ret, !before);
			look_copy_names(&ret->altnames, &link.altnames);
		}
	} else if (before && *before->name) {
		memcpy(ret->name, before->name, sizeof(ret->name));
		ret->link_speed = before->link_speed;
		ret->mtu = before->mtu;
		ret->uplink = before->uplink;
		look_copy_names(&ret->altnames, &before->altnames);
	} else {
		see_claimed_pf(s, ret);
	}
}

static void log_carrier(struct seen_pf *pf)
{
	if (pf->carrier.is_bad == pf->lost_carrier)
		return;
	pf->lost_carrier = pf->carrier.is_bad;
	LOG(INFO, FIELDS(F("port", pf->name), F("address", pf->addr)), "%s",
		pf->lost_carrier ? "no carrier" : "the carrier is back");
}

struct pf_view {
	struct seen_pf *v;
	size_t n;
};

static void view_pf(struct sriov *s, struct pf_view *view, const struct pci_vf *vf)
{
	if (!*vf->pf_addr || find_pf(view->v, view->n, vf->pf_addr))
		return;
	view->v = xrealloc(view->v, view->n + 1, sizeof(*view->v));
	see_pf(s, vf, &view->v[view->n]);
	log_carrier(&view->v[view->n++]);
}

void look_see_pfs(struct sriov *s)
{
	struct pf_view view = {0};

	for (size_t i = 0; i < s->scan.n_vfs; i++)
		view_pf(s, &view, &s->scan.vfs[i]);
	pfs_fini(s->pfs, s->n_pfs);
	s->pfs = view.v;
	s->n_pfs = view.n;
	look_watch(s);
}

/* The first look after a restart: the link of a prepared function that has not the name that it
 * was prepared with has been elsewhere. */
static bool was_renamed(const struct sriov *s, const struct pci_vf *vf)
{
	struct vf_state was = {0};
	bool renamed;

	if (!*vf->if_name || !held_state(s, vf->addr, &was))
		return false;
	renamed = was.kernel_if_name && *was.kernel_if_name &&
		  strcmp(was.kernel_if_name, vf->if_name) != 0 &&
		  str_equal(was.driver, vf->driver);
	rec_fini(&rec_vf_state, &was);
	return renamed;
}

static void see_vf(struct sriov *s, const struct pci_vf *vf, struct seen_vf *ret)
{
	const struct seen_vf *before = find_seen(s, vf->addr);

	*ret = (struct seen_vf){.had_link = before && before->had_link, .ifindex = before ? before->ifindex : 0};
	(void)snprintf(ret->addr, sizeof(ret->addr), "%s", vf->addr);
	if (before ? !*before->if_name && *vf->if_name : was_renamed(s, vf))
		link_appears(s, ret, vf->if_name);
	set_seen(ret, vf->if_name);
}

static void see_vfs(struct sriov *s)
{
	const size_t n = s->scan.n_vfs;
	struct seen_vf *vfs = xcalloc(n, sizeof(*vfs));

	for (size_t i = 0; i < n; i++)
		see_vf(s, &s->scan.vfs[i], &vfs[i]);
	free(s->vfs);
	s->vfs = vfs;
	s->n_vfs = n;
}

void look_see(struct sriov *s)
{
	s->must_look_again = false;
	see_pci_errors(s);
	look_see_pfs(s);
	see_vfs(s);
}

const struct seen_pf *look_pf(const struct sriov *s, const char *addr)
{
	return find_pf(s->pfs, s->n_pfs, addr);
}

static void ask_driver(struct sriov *s, const char *driver)
{
	struct ethtool_driver answer = {0};

	for (size_t i = 0; i < s->scan.n_vfs && !*answer.version; i++)
		if (*s->scan.vfs[i].if_name && strcmp(s->scan.vfs[i].driver, driver) == 0)
			ethtool_driver_read(&s->host.nl, s->scan.vfs[i].if_name, &answer);
	if (*answer.version)
		strmap_set(&s->driver_versions, driver, answer.version);
}

/* A driver is asked once in each look, by any of its links. */
static const char *driver_version(struct sriov *s, const char *driver)
{
	if (s->has_scan && !strlist_has(&s->asked_drivers, driver)) {
		strlist_add(&s->asked_drivers, driver);
		ask_driver(s, driver);
	}
	return strmap_get(&s->driver_versions, driver);
}

void look_complete(struct sriov *s, const struct link_info *link, struct pci_vf *vf)
{
	const struct seen_pf *pf = look_pf(s, vf->pf_addr);

	vf->uplink = pf && pf->uplink.is_known ? &pf->uplink : NULL;
	vf->representor = pf && !pci_is_physical(vf) ? representors_get(&pf->representors, vf->id) : NULL;
	vf->driver_version = driver_version(s, vf->driver);
	if (link) {
		vf->rx_queues = link->rx_queues;
		vf->tx_queues = link->tx_queues;
	}
}
