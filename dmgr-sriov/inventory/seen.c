/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each look saves where the links are. An event of a link then requires reading only that
 * function. If its link is where it was, as after an attach or detach by dmgr-sriov itself,
 * nothing else is done. A link that was away and is now on the host is reported, whether an
 * event or a look finds it, because its namespace has ended.
 */
#include "dmgr-sriov/inventory/seen.h"

#include <string.h>

#include "common/netdev/links/link_reports.h"
#include "dmgr-sriov/inventory/uplinks.h"
#include "dmgr-sriov/state/held.h"

static bool is_marked(struct sriov *s, const char *if_name)
{
	cleanup_link_info struct link_info link = {};
	struct err err;

	return nl_link_get(&s->host.nl, if_name, &link, &err) == 0 &&
	       str_has_prefix(link.alias, LINK_MARK_PREFIX);
}

void seen_add_appeared(struct sriov *s, const char *addr)
{
	char name[PCI_ADDR_SIZE];

	pci_device_name(addr, name);
	strlist_add_once(&s->host.appeared, name);
}

void seen_suspect(struct sriov *s, const char *addr)
{
	char name[PCI_ADDR_SIZE];

	pci_device_name(addr, name);
	if (held_by_claim(s, addr))
		suspects_add(&s->host.suspects, name);
}

/* Not one that its driver has just made, unless a claim has the function. */
static void link_appears(struct sriov *s, const struct seen_vf *vf, const char *if_name)
{
	seen_suspect(s, vf->addr);
	if (vf->had_link || held_by_claim(s, vf->addr) || is_marked(s, if_name))
		seen_add_appeared(s, vf->addr);
}

static int compare_seen(const void *a, const void *b)
{
	const struct seen_vf *va = a, *vb = b;

	return strcmp(va->addr, vb->addr);
}

struct seen_vf *seen_find(const struct sriov *s, const char *addr)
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

void seen_watch(const struct sriov *s)
{
	cleanup_free int *indexes = xcalloc(s->pfs.n + s->n_vfs + 1, sizeof(*indexes));
	size_t n = 0;

	for (size_t i = 0; i < s->pfs.n; i++)
		if (s->pfs.v[i].ifindex)
			indexes[n++] = s->pfs.v[i].ifindex;
	for (size_t i = 0; i < s->n_vfs; i++)
		if (s->vfs[i].ifindex)
			indexes[n++] = s->vfs[i].ifindex;
	link_reports_watch(s->links_fd, indexes, n);
}

void seen_set_link(
	struct sriov *s, const char *addr, const struct link_info *link, bool is_used)
{
	struct seen_vf *vf = seen_find(s, addr);

	if (!vf)
		return;
	vf->ifindex = link->ifindex;
	vf->is_used = is_used;
}

/* Changes of a link that is on the host again are reported under its present index. */
void sriov_settle(void *ctx, const char *device)
{
	cleanup_link_info struct link_info link = {};
	struct sriov *s = ctx;
	char addr[PCI_ADDR_SIZE], if_name[IFNAMSIZ];
	struct seen_vf *vf;
	struct seen_pf *pf;
	struct err none;

	pci_device_addr(device, addr);
	vf = seen_find(s, addr);
	if (!vf || pci_look(s->sys_fd, addr, if_name) == PCI_OTHER)
		return;
	set_seen(vf, if_name);
	if (*if_name)
		(void)nl_link_get(&s->host.nl, if_name, &link, &none);
	pf = uplinks_find(s, addr);
	if (pf)
		pf->ifindex = link.ifindex;
	if (!pf && (!link.ifindex || link.ifindex == vf->ifindex))
		return;
	vf->ifindex = link.ifindex;
	seen_watch(s);
}

/* What a pod holds is shown as it was prepared. */
bool seen_link_changes(struct sriov *s, struct seen_vf *vf, const char *if_name)
{
	const bool is_prepared = held_by_claim(s, vf->addr);

	if (strcmp(vf->if_name, if_name) == 0)
		return false;
	if (!*vf->if_name)
		link_appears(s, vf, if_name);
	set_seen(vf, if_name);
	return !is_prepared || *if_name;
}

/* The first look after a restart: the link of a prepared function that has not the name that it
 * was prepared with has been elsewhere. */
static bool was_renamed(const struct sriov *s, const struct pci_vf *vf)
{
	struct vf_state was = {};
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
	const struct seen_vf *before = seen_find(s, vf->addr);

	*ret = (struct seen_vf){.had_link = before && before->had_link,
		.ifindex = before ? before->ifindex : 0};
	(void)snprintf(ret->addr, sizeof(ret->addr), "%s", vf->addr);
	if (before ? !*before->if_name && *vf->if_name : was_renamed(s, vf))
		link_appears(s, ret, vf->if_name);
	set_seen(ret, vf->if_name);
}

void seen_update(struct sriov *s)
{
	const size_t n = s->scan.n_vfs;
	struct seen_vf *vfs = xcalloc(n, sizeof(*vfs));

	for (size_t i = 0; i < n; i++)
		see_vf(s, &s->scan.vfs[i], &vfs[i]);
	free(s->vfs);
	s->vfs = vfs;
	s->n_vfs = n;
}
