/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/inventory/events.h"

#include "common/netdev/links/link_reports.h"
#include "dmgr-sriov/inventory/link_names.h"
#include "dmgr-sriov/inventory/pci_errors.h"
#include "dmgr-sriov/inventory/scan.h"
#include "dmgr-sriov/inventory/seen.h"
#include "dmgr-sriov/inventory/uplinks.h"
#include "dmgr-sriov/port/port_watch.h"
#include "dmgr-sriov/state/held.h"

static bool event_matters(struct sriov *s, const struct uevent *e)
{
	char addr[PCI_ADDR_SIZE], if_name[IFNAMSIZ];
	const struct seen_pf *pf;
	struct seen_vf *vf;
	enum pci_kind kind;

	if (uevent_is_of_pci(e) && uevent_pci_addr(e, addr))
		seen_suspect(s, addr);
	if (pci_errors_add_event(s, e))
		return true;
	if (uevent_is_of_pci(e))
		return true;
	if (!uevent_function(e, addr))
		return false;
	kind = pci_look(s->sys_fd, addr, if_name);
	pf = kind == PCI_PF ? uplinks_find(s, addr) : NULL;
	if (pf && pf->uplink.devlink.eswitch == ESWITCH_SWITCHDEV)
		return true; /* it may be about a representor */
	vf = seen_find(s, addr);
	if (!vf && *if_name)
		seen_suspect(s, addr);
	return kind != PCI_OTHER && vf ? seen_link_changes(s, vf, if_name) : kind != PCI_OTHER;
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
	for (size_t i = 0; i < s->pfs.n; i++)
		if (s->pfs.v[i].ifindex == ifindex)
			return &s->pfs.v[i];
	return NULL;
}

/* Whether the node may have begun or ceased to use a function. The kernel reports a link when one is put on top of it. */
static bool use_changes(const struct sriov *s, const struct link_report *report)
{
	if (report->is_of_routes && !report->ifindex)
		return true;
	ARRAY_FOR_EACH (const struct seen_vf, vf, s->vfs, s->n_vfs) {
		if (vf->ifindex != report->ifindex || !*vf->if_name)
			continue;
		if (held_by_claim(s, vf->addr)) /* a lost one may wait for that */
			return s->host.suspects.unwell.n > 0;
		return vf->is_used || report->has_master || report->lost_address ||
		       report->has_new_address || pci_has_upper(s->sys_fd, vf->addr);
	}
	return false;
}

/* The kernel reports a link also when a VLAN of one of its virtual functions is set. */
static void on_link(void *ctx, const struct link_report *report)
{
	struct waking *w = ctx;
	struct seen_pf *pf =
		report->is_of_routes ? NULL : find_pf_by_ifindex(w->s, report->ifindex);

	if (report->is_gone) /* there is a uevent for that */
		return;
	w->matters = w->matters || use_changes(w->s, report);
	if (!pf || held_by_claim(w->s, pf->addr))
		return;
	pf->is_reported = true;
	w->matters |= pf->mtu != report->mtu || strcmp(pf->mac, report->mac) != 0 ||
		      !link_names_are_copy(&pf->altnames, &report->altnames);
	w->matters |= damper_event(&pf->admin, report->flags & IFF_UP, now_ms());
	w->matters |= damper_event(&pf->carrier, link_has_carrier(report->flags), now_ms());
	w->matters |= pf->uplink.has_carrier != uplinks_has_carrier(pf, report->flags);
}

bool sriov_woken(void *ctx)
{
	struct waking w = {.s = ctx};
	bool has_overflowed;

	scan_end(w.s);
	w.matters = w.s->provisioner && provisioner_woken(w.s->provisioner);
	if (!uevent_drain(w.s->uevent_fd, on_event, &w)) {
		w.matters = true;
		for (size_t i = 0; i < w.s->n_vfs; i++)
			seen_suspect(w.s, w.s->vfs[i].addr);
	}
	has_overflowed = !link_reports_drain(w.s->links_fd, on_link, &w);
	LIST_FOR_EACH (struct seen_pf, pf, &w.s->pfs) {
		if (pf->is_reported || has_overflowed)
			port_watch_see_pf(w.s, pf);
		pf->is_reported = false;
	}
	return w.matters || has_overflowed;
}
