/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/inventory/pci_errors.h"

#include <string.h>

#include "dmgr-sriov/inventory/seen.h"
#include "dmgr-sriov/inventory/uplinks.h"

const char *pci_errors_describe(const struct sriov *s, const char *addr)
{
	const struct pci_error *e = LIST_FIND(&s->pci_errors, addr, addr);
	const struct seen_pf *pf = uplinks_find(s, addr);
	const bool is_reported = e && e->damper.is_bad;

	if (is_reported && damper_flaps(&e->damper))
		return "has one error after another";
	return is_reported || (pf && pf->presence.is_bad)
		       ? "has not recovered from an error: netclaim(7) has the remedy"
		       : NULL;
}

static struct pci_error *add_pci_error(struct sriov *s, const char *addr)
{
	struct pci_error e = {};

	(void)snprintf(e.addr, sizeof(e.addr), "%s", addr);
	LIST_ADD(&s->pci_errors, e);
	return &s->pci_errors.v[s->pci_errors.n - 1];
}

/* Whether a driver starts the function again, or another function may have its address from now on. */
static bool is_renewed(const struct uevent *event)
{
	return strcmp(event->action, "bind") == 0 || strcmp(event->action, "remove") == 0;
}

/* The kernel reports the beginning and the end of each recovery. */
bool pci_errors_add_event(struct sriov *s, const struct uevent *event)
{
	const bool is_good =
		is_renewed(event) || strcmp(event->error, "SUCCESSFUL_RECOVERY") == 0;
	char addr[PCI_ADDR_SIZE];
	struct pci_error *e;

	if ((!*event->error && !is_good) || !uevent_pci_addr(event, addr))
		return false;
	e = LIST_FIND(&s->pci_errors, addr, addr);
	if (!e && !is_good && (seen_find(s, addr) || uplinks_find(s, addr)))
		e = add_pci_error(s, addr);
	if (!e)
		return false;
	e->is_recovered = is_good;
	return damper_event(&e->damper, is_good, now_ms());
}

void pci_errors_expire(struct sriov *s)
{
	for (size_t i = s->pci_errors.n; i-- > 0;) {
		struct pci_error *e = &s->pci_errors.v[i];

		if (damper_look(&e->damper, e->is_recovered, now_ms()))
			s->must_look_again = true;
		else if (damper_is_over(&e->damper, now_ms()))
			*e = s->pci_errors.v[--s->pci_errors.n];
	}
}
