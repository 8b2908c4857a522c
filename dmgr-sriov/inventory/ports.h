/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The physical functions that the entries of `ifaces` name. */

#include "common/wire/lack.h"
#include "dmgr-sriov/provision/provision.h"
#include "dmgr-sriov/state/context.h"

struct ports {
	struct provision_iface *v; /* each link once; the caller frees it */
	size_t n;
	bool is_incomplete; /* an address or a pattern matches nothing */
};

/* Finds the ports that are on the host, and brings up those with bringUp. Adds a note for what is not as configured. *ret is
 * zeroed. */
void ports_open(struct sriov *s, struct ports *ret, struct lacks *notes);
/* Whether an entry names this physical function. */
bool ports_include(const struct sriov *s, const struct seen_pf *pf);
