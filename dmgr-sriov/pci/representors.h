/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* In switchdev mode each virtual function has a second link on the host, its representor: the function's port on the adapter's
 * switch, to which a bridge or rules of tc are attached (Documentation/networking/representors.rst). */

#include "common/netdev/netlink/nl.h"

struct representors {
	char (*names)[IFNAMSIZ]; /* by the function's index; "": it has none on the host */
	size_t n;
};

/* Finds those of the physical function with this address and link. *ret is overwritten; it has none if links cannot be listed. */
void representors_read(struct nl *host, const char *pf_addr, const struct link_info *uplink,
	struct representors *ret);
/* Borrowed; NULL: none. */
const char *representors_get(const struct representors *all, unsigned vf);
void representors_fini(struct representors *all);
