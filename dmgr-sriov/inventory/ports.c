/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/inventory/ports.h"

#include <string.h>

#include "common/base/log.h"
#include "common/record/pattern.h"
#include "dmgr-sriov/pci/pci_pf.h"
#include "dmgr-sriov/state/held.h"

/* A physical function is down while a claim has it. */
static void bring_up(
	struct sriov *s, const char *entry, const struct link_info *link, struct lacks *notes)
{
	struct err err;

	if (link->up || link_is_marked(link))
		return;
	if (s->host.plans) {
		(void)lacks_add(notes, LACK_PLANNED, entry, link->name,
			"%s would be brought up", link->name);
		return;
	}
	if (nl_link_set_up(&s->host.nl, link->ifindex, true, &err) == 0) {
		LOG(INFO, FIELDS(F("port", link->name)),
			"the port was down, and was brought up");
		return;
	}
	(void)lacks_add(notes, "adapter-down", entry, link->name,
		"interface %s: cannot be brought up: %s", link->name, err.message);
}

static bool names_pf(const char *pattern, const struct seen_pf *pf)
{
	return pattern_is_pci(pattern)
		       ? pattern_matches(pattern, pf->addr)
		       : pattern_matches_link(pattern, pf->name, &pf->altnames, pf->mac);
}

static bool names_link(const struct sriov *s, const char *pattern, const struct link_info *link)
{
	struct pci_pf pf;
	struct err none;

	if (!pattern_is_pci(pattern))
		return pattern_matches_link(pattern, link->name, &link->altnames, link->mac);
	return pci_pf_by_name(s->sys_fd, link->name, &pf, &none) == 0 &&
	       pattern_matches(pattern, pf.addr);
}

/* Whether it names a physical function that a pod has. */
static bool is_in_pod(const struct sriov *s, const char *pattern)
{
	LIST_FOR_EACH (const struct seen_pf, pf, &s->pfs)
		if (!pf->ifindex && held_by_claim(s, pf->addr) && names_pf(pattern, pf))
			return true;
	return false;
}

bool ports_include(const struct sriov *s, const struct seen_pf *pf)
{
	LIST_FOR_EACH (const struct sriov_iface, iface, &s->config.ifaces)
		if (names_pf(iface->if_name, pf))
			return true;
	return false;
}

/* link is zeroed if it is missing. Of several entries for a port, the first with a vfCount decides. */
static void add_port(struct sriov *s, const struct sriov_iface *iface,
	const struct link_info *link, struct ports *to, struct lacks *notes)
{
	struct provision_iface port = {.if_name = iface->if_name,
		.entry = iface->if_name,
		.count = (unsigned)iface->vf_count.v,
		.any_count = iface->any_count.v,
		.is_planned = s->host.plans};
	struct provision_iface *earlier =
		link->ifindex ? LIST_FIND(to, link, link->name) : NULL;

	memcpy(port.link, link->name, sizeof(port.link));
	if (link->ifindex && iface->bring_up.v)
		bring_up(s, iface->if_name, link, notes);
	if (!earlier)
		LIST_ADD(to, port);
	else if (!earlier->count)
		*earlier = port;
	else if (port.count && port.count != earlier->count)
		(void)lacks_add(notes, "two-vf-counts", iface->if_name, link->name,
			"interface %s: matches %s with vfCount %u, which applies, and %s with vfCount %u: give them the same",
			link->name, earlier->if_name, earlier->count, port.if_name, port.count);
}

static void add_named(
	struct sriov *s, const struct sriov_iface *iface, struct ports *to, struct lacks *notes)
{
	cleanup_link_info struct link_info link = {};
	struct err none;

	if (is_in_pod(s, iface->if_name))
		return;
	if (strlen(iface->if_name) < LINK_ALTNAME_SIZE)
		(void)nl_link_get(&s->host.nl, iface->if_name, &link, &none);
	add_port(s, iface, &link, to, notes);
}

static bool is_selected(const void *ctx, const struct link_info *link)
{
	const struct sriov *s = ctx;

	LIST_FOR_EACH (const struct sriov_iface, iface, &s->config.ifaces)
		if (!pattern_is_name(iface->if_name) && names_link(s, iface->if_name, link))
			return true;
	return false;
}

/* The pattern of a port often matches its virtual functions, too, and a representor has the PCI device of its port. */
static bool is_port(const struct sriov *s, const struct link_info *link)
{
	struct pci_pf pf;
	struct err none;

	return pci_pf_by_name(s->sys_fd, link->name, &pf, &none) == 0 && pf.total_vfs > 0 &&
	       strcmp(pf.name, link->name) == 0;
}

static void add_matching(struct sriov *s, const struct sriov_iface *iface,
	const struct link_list *links, struct ports *to, struct lacks *notes)
{
	bool is_found = is_in_pod(s, iface->if_name);

	LIST_FOR_EACH (const struct link_info, link, links) {
		if (!names_link(s, iface->if_name, link) || !is_port(s, link))
			continue;
		add_port(s, iface, link, to, notes);
		is_found = true;
	}
	if (!is_found)
		(void)lacks_add(notes, s->host.plans ? LACK_IMPOSSIBLE : "no-adapter",
			iface->if_name, NULL,
			"interface %s: no physical function with SR-IOV matches",
			iface->if_name);
	to->is_incomplete |= !is_found;
}

void ports_open(struct sriov *s, struct ports *ret, struct lacks *notes)
{
	cleanup_link_list struct link_list links = {};
	bool has_patterns = false;
	struct err err;

	LIST_FOR_EACH (const struct sriov_iface, iface, &s->config.ifaces)
		has_patterns |= !pattern_is_name(iface->if_name);
	if (has_patterns && nl_link_find_all(&s->host.nl, is_selected, s, &links, &err) < 0)
		(void)lacks_add(notes, "links-unknown", NULL, NULL, "ifaces: %s", err.message);
	LIST_FOR_EACH (const struct sriov_iface, iface, &s->config.ifaces)
		if (pattern_is_name(iface->if_name))
			add_named(s, iface, ret, notes);
		else
			add_matching(s, iface, &links, ret, notes);
	LIST_FOR_EACH (struct provision_iface, port, ret)
		if (!pattern_is_name(port->if_name))
			port->if_name = port->link;
}
