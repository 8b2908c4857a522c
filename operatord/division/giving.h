/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The second half of a division: gives the nodes the addresses that they need. */

#include "operatord/world/world.h"

/* One decision. */
struct division {
	struct world *w;
	int64_t hold_s, now_s;
	bool is_whole; /* all nodes and supplies are due */
	struct ip_set
		scope; /* unless is_whole: see scope.h; the other sets are complete only in it */
	struct ip_set taken;   /* by any node: in its part, retired, or as its own address */
	struct ip_set shared;  /* retired by several nodes */
	struct ip_set awaited; /* the ranges in which a pod waits, and gets no address yet */
};

/* Returns whether at_s has come. If not, the division is repeated at that time. */
static inline bool division_time_has_come(const struct division *d, int64_t at_s)
{
	if (at_s > d->now_s)
		d->w->divided.next_s = MIN(d->w->divided.next_s, at_s);
	return at_s <= d->now_s;
}

/* Changes the drafts, and sets the results of each due supply and the scarce ranges. taken and shared
 * must be set. */
void give_addresses(struct division *d);
