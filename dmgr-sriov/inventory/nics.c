/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/inventory/nics.h"

#include <linux/rtnetlink.h>
#include <string.h>

#include "common/record/pattern.h"
#include "dmgr-sriov/state/held.h"

/* What a function is known by. One that a claim has is known as it was before. */
struct names {
	struct link_info link;
	struct vf_state was;
};

static void names_read(struct sriov *s, const struct pci_vf *vf, struct names *ret)
{
	struct err none;

	*ret = (struct names){};
	if (!held_state(s, vf->addr, &ret->was) && *vf->if_name)
		(void)nl_link_get(&s->host.nl, vf->if_name, &ret->link, &none);
}

static void names_fini(struct names *names)
{
	link_info_fini(&names->link);
	rec_fini(&rec_vf_state, &names->was);
}
#define cleanup_names __attribute__((cleanup(names_fini)))

static bool matches(const char *pattern, const struct pci_vf *vf, const struct names *names)
{
	const struct link_origin *was = names->was.link;

	if (pattern_matches(pattern, vf->addr))
		return true;
	if (was)
		return pattern_matches_link(pattern, was->name, &was->altnames, was->mac);
	return pattern_matches_link(
		pattern, names->link.name, &names->link.altnames, names->link.mac);
}

enum pci_scope nics_scope(const struct sriov *s)
{
	if (s->config.nics.n || s->has_had_nic)
		return SCOPE_ALL;
	return s->host.offers_physical ? SCOPE_PHYSICAL : SCOPE_VIRTUAL;
}

static bool is_selected(struct sriov *s, struct pci_vf *vf)
{
	cleanup_names struct names names = {};
	bool is_named;

	names_read(s, vf, &names);
	is_named = names.was.is_nic.v;
	for (size_t i = 0; !is_named && i < s->config.nics.n; i++)
		is_named = matches(s->config.nics.v[i], vf, &names);
	vf->is_named = is_named && vf->is_nic && (!names.was.addr || names.was.is_nic.v);
	return vf->is_named || (pci_is_port(vf) && (is_named || s->host.offers_physical));
}

void nics_select(struct sriov *s, struct pci_scan *scan)
{
	size_t n = 0;

	if (nics_scope(s) != SCOPE_ALL)
		return;
	for (size_t i = 0; i < scan->n_vfs; i++)
		if (!pci_is_physical(&scan->vfs[i]) || is_selected(s, &scan->vfs[i]))
			scan->vfs[n++] = scan->vfs[i];
		else
			free(scan->vfs[i].why);
	scan->n_vfs = n;
}

static bool is_named_exactly(
	const struct sriov *s, const char *addr, const struct link_info *link)
{
	for (size_t i = 0; i < s->config.nics.n; i++) {
		const char *entry = s->config.nics.v[i];

		if (!pattern_has_wildcard(entry) &&
			(pattern_matches(entry, addr) || pattern_matches_link(entry, link->name,
								 &link->altnames, link->mac)))
			return true;
	}
	return false;
}

int nics_check_addresses(
	struct sriov *s, const char *addr, const struct link_info *link, struct err *err)
{
	cleanup_address_list struct address_list own = {};

	if (s->host.inherits || !link->up || is_named_exactly(s, addr, link))
		return 0;
	if (nl_address_list_all(&s->host.nl, link->ifindex, &own, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_address, a, &own)
		if (a->scope < RT_SCOPE_LINK)
			return err_set(err, ERR_CONFLICT,
				"the node uses it: it has the address %s; to offer it all the same, name exactly this NIC",
				ip_prefix_text(&a->local).s);
	return 0;
}

/* A pattern or an address may be that of an adapter which is plugged in later. */
static void note_missing(struct sriov *s, const char *pattern, struct device_list *to)
{
	cleanup_link_info struct link_info link = {};
	cleanup_free char *text = NULL;
	struct err none;

	if (strlen(pattern) < LINK_ALTNAME_SIZE &&
		nl_link_get(&s->host.nl, pattern, &link, &none) == 0)
		text = xasprintf(
			"nics: interface %s is no PCI function: offer a child of it in mode passthru, with the manager macvlan",
			pattern);
	else
		text = xasprintf("nics: no adapter matches %s", pattern);
	str_sanitize(text);
	if (link.ifindex || !pattern_has_wildcard(pattern))
		manager_lack(&s->host, to, LOG_WARN,
			(struct lack_key){link.ifindex ? "unusable-adapter" : "no-adapter",
				pattern, NULL},
			text);
	else
		manager_note(&s->host, to, LOG_WARN, text);
}

void nics_note_missing(struct sriov *s, struct device_list *to)
{
	const struct strlist *nics = &s->config.nics;
	cleanup_free bool *is_found = xcalloc(nics->n + 1, sizeof(*is_found));
	size_t n_missing = nics->n;

	/* virtual functions are offered anyway, and are many: they are read only if a pattern is left */
	for (int of_virtual = 0; of_virtual <= 1; of_virtual++) {
		for (size_t f = 0; n_missing > 0 && f < s->scan.n_vfs; f++) {
			cleanup_names struct names names = {};
			const struct pci_vf *vf = &s->scan.vfs[f];

			if (pci_is_physical(vf) == of_virtual)
				continue;
			names_read(s, vf, &names);
			for (size_t i = 0; i < nics->n; i++)
				if (!is_found[i] &&
					(is_found[i] = matches(nics->v[i], vf, &names)))
					n_missing--;
		}
	}
	for (size_t i = 0; i < nics->n; i++)
		if (!is_found[i])
			note_missing(s, nics->v[i], to);
}

static bool is_of_this_boot(const struct vf_state *state)
{
	return state->plug.set && str_equal(state->port_boot, link_boot());
}

bool nic_was_replugged(const struct vf_state *state, const struct pci_vf *now)
{
	return is_of_this_boot(state) && now->plug &&
	       (int64_t)(now->plug & INT64_MAX) != state->plug.v;
}

bool nic_was_unplugged(struct sriov *s, const struct vf_state *state)
{
	cleanup_link_info struct link_info link = {};
	struct pci_vf now;
	struct err why = ERR_INIT;

	if (!is_of_this_boot(state))
		return false;
	(void)pci_physical_read(s->sys_fd, state->addr, &now, &why);
	if (why.kind == ERR_NOT_FOUND || !nic_was_replugged(state, &now))
		return why.kind == ERR_NOT_FOUND;
	return !*now.if_name || !state->link ||
	       nl_link_get(&s->host.nl, now.if_name, &link, &why) < 0 ||
	       !str_equal(link.mac, state->link->mac);
}
