/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/pci/representors.h"

#include <string.h>

#include "common/netdev/sysfs/pci_link.h"
#include "dmgr-sriov/pci/pci.h"

struct owner {
	const char *pf_addr;
	const struct link_info *uplink;
};

/* The index of the function that a link represents; -1: none of this owner. The ports of an adapter may share their switch, so a
 * link without a parent is assigned by the number of the physical function, the last digit of its address. */
static int represented(const struct owner *o, const struct link_info *link)
{
	struct representor_name name;

	if (!*link->switch_id || strcmp(link->switch_id, o->uplink->switch_id) != 0 ||
		!representor_parse(link->port_name, &name) || name.is_external ||
		name.vf > PCI_MAX_VFS)
		return -1;
	if (*link->parent)
		return strcmp(link->parent, o->pf_addr) == 0 ? name.vf : -1;
	return name.pf < 0 || name.pf == o->pf_addr[strlen(o->pf_addr) - 1] - '0' ? name.vf
										  : -1;
}

static bool is_representor(const void *owner, const struct link_info *link)
{
	return represented(owner, link) >= 0;
}

void representors_read(struct nl *host, const char *pf_addr, const struct link_info *uplink,
	struct representors *ret)
{
	const struct owner owner = {pf_addr, uplink};
	cleanup_link_list struct link_list links = {};
	struct err none;

	*ret = (struct representors){};
	if (nl_link_find_all(host, is_representor, &owner, &links, &none) < 0 || links.n == 0)
		return;
	for (size_t i = 0; i < links.n; i++)
		ret->n = MAX(ret->n, (size_t)represented(&owner, &links.v[i]) + 1);
	ret->names = xcalloc(ret->n, sizeof(*ret->names));
	for (size_t i = 0; i < links.n; i++)
		memcpy(ret->names[represented(&owner, &links.v[i])], links.v[i].name, IFNAMSIZ);
}

const char *representors_get(const struct representors *all, unsigned vf)
{
	return vf < all->n && *all->names[vf] ? all->names[vf] : NULL;
}

void representors_fini(struct representors *all)
{
	free(all->names);
	*all = (struct representors){};
}
