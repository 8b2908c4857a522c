/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Compares the ports of claimed virtual functions with their claims, and has those verified that change. */

#include "dmgr-sriov/state/context.h"
#include "dmgr-sriov/state/state.h"

/* Saves what the claim has set at the function's port, in place of what an earlier claim had. */
void port_watch_start(struct sriov *s, const struct manager_device *d, const struct pci_vf *vf);
/* Whether the claim has set something of the port, and that is not watched yet. */
bool port_watch_is_missing(const struct sriov *s, const struct manager_device *d);
void port_watch_stop(struct sriov *s, const char *addr);
void port_watch_fini(struct sriov *s);

/* The kernel has reported the link of this physical function. */
void port_watch_see_pf(struct sriov *s, const struct seen_pf *pf);

/* Compares the port of a watched function. link_mac is that of its link in the pod; NULL: it has no link. *ret is zeroed.
 * Returns 1 if the claim has set nothing or the port cannot be seen. ERR_BUSY: its adapter is being reset. */
[[nodiscard]] int port_watch_compare(struct sriov *s, const char *addr, const char *link_mac,
	bool reads_anew, struct port_state *ret, struct err *err);
/* As port_watch_compare(), and then sets what differs. Fails unless the port is as claimed afterwards. */
[[nodiscard]] int port_watch_mend(struct sriov *s, const struct manager_device *d,
	const struct pci_vf *vf, const char *link_mac, struct port_state *ret, struct err *err);
