/* SPDX-License-Identifier: Apache-2.0 */
/*
 * After a failed recovery from a PCI error the driver detaches its link, and ethtool answers ENODEV.
 * That is how a process that starts later finds the fault. No event reports its end, so it is polled.
 */
#include "dmgr-sriov/inventory/uplinks.h"

#include <errno.h>
#include <string.h>

#include "common/base/log.h"
#include "common/netdev/links/link_reports.h"
#include "common/netdev/netlink/patience.h"
#include "dmgr-sriov/inventory/link_names.h"
#include "dmgr-sriov/state/held.h"

struct seen_pf *uplinks_find(const struct sriov *s, const char *addr)
{
	return LIST_FIND(&s->pfs, addr, addr);
}

bool uplinks_has_carrier(const struct seen_pf *pf, unsigned flags)
{
	return (flags & LINK_CARRIER) && !pf->carrier.is_bad;
}

void uplinks_fini(struct sriov *s)
{
	LIST_FOR_EACH (struct seen_pf, pf, &s->pfs) {
		strlist_fini(&pf->altnames);
		representors_fini(&pf->representors);
	}
	free(s->pfs.v);
}

/* Its link has been in a pod since before this process started. */
static void see_claimed_pf(const struct sriov *s, struct seen_pf *pf)
{
	struct vf_state was = {};

	if (held_state(s, pf->addr, &was) && was.kernel_if_name)
		(void)snprintf(pf->name, sizeof(pf->name), "%s", was.kernel_if_name);
	if (was.link) {
		(void)snprintf(
			pf->mac, sizeof(pf->mac), "%s", was.link->mac ? was.link->mac : "");
		link_names_copy(&pf->altnames, &was.link->altnames);
	}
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
	struct patience patience = {};
	struct ethtool_driver driver;

	do
		ethtool_driver_read(&s->host.nl, pf_name, &driver);
	while (driver.is_detached && patience_waits(&patience, &detached));
}

/* As the last look has it while its link is not on the host, or down for a claim. */
static void see_pf(struct sriov *s, const struct pci_vf *vf, struct seen_pf *ret)
{
	const struct seen_pf *before = uplinks_find(s, vf->pf_addr);
	cleanup_link_info struct link_info link = {};
	struct err err;
	const bool is_on_host =
		*vf->pf_name && nl_link_get(&s->host.nl, vf->pf_name, &link, &err) == 0;

	*ret = (struct seen_pf){
		.link_speed = -1, .mtu = -1, .ifindex = is_on_host ? link.ifindex : 0};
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
				representors_read(
					&s->host.nl, ret->addr, &link, &ret->representors);
			ret->uplink.has_carrier = uplinks_has_carrier(ret, link.flags);
			see_presence(s, ret, !before);
			link_names_copy(&ret->altnames, &link.altnames);
			memcpy(ret->mac, link.mac, sizeof(ret->mac));
		}
	} else if (before && *before->name) {
		memcpy(ret->name, before->name, sizeof(ret->name));
		ret->link_speed = before->link_speed;
		ret->mtu = before->mtu;
		ret->uplink = before->uplink;
		memcpy(ret->mac, before->mac, sizeof(ret->mac));
		link_names_copy(&ret->altnames, &before->altnames);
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

void uplinks_update(struct sriov *s)
{
	struct seen_pfs now = {};

	ARRAY_FOR_EACH (const struct pci_vf, vf, s->scan.vfs, s->scan.n_vfs) {
		struct seen_pf pf;

		if (!*vf->pf_addr || LIST_FIND(&now, addr, vf->pf_addr))
			continue;
		see_pf(s, vf, &pf);
		log_carrier(&pf);
		LIST_ADD(&now, pf);
	}
	uplinks_fini(s);
	s->pfs = now;
}
