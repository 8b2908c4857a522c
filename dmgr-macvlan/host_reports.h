/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The kernel's reports of what hostAccess depends on: the addresses and routes of the parents, and
 * the host's own macvlans with their routes. */

#include "common/netdev/netlink/nl.h"

struct host_reports {
	int fd;
	struct watched_parent *v;
	size_t n;
};

/* The socket gets no report before host_reports_watch(). */
[[nodiscard]] int host_reports_open(struct host_reports *reports, struct err *err);
void host_reports_fini(struct host_reports *reports);
/* link is the host's macvlan on the parent; 0: it is not known yet. */
void host_reports_watch(struct host_reports *reports, int parent, int link);
/* Watches nothing any longer. */
void host_reports_clear(struct host_reports *reports);
/* Reads all reports. Returns whether something has changed, other than by a request of `own`. */
bool host_reports_drain(struct host_reports *reports, const struct nl *own);
