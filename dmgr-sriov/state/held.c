/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/state/held.h"

bool held_by_claim(const struct sriov *s, const char *addr)
{
	char name[PCI_ADDR_SIZE];

	pci_device_name(addr, name);
	return prepared_state(s->host.prepared, name) != NULL;
}

bool held_state_named(const struct sriov *s, const char *name, struct vf_state *ret)
{
	const struct packed *state = prepared_state(s->host.prepared, name);
	struct err err;

	/* this process has packed it, so it needs no check */
	return state && rec_from_packed(&rec_vf_state, state, ret, &err) == 0;
}

bool held_state(const struct sriov *s, const char *addr, struct vf_state *ret)
{
	char name[PCI_ADDR_SIZE];

	pci_device_name(addr, name);
	return held_state_named(s, name, ret);
}
