/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Who has the addresses of a range, in the terms of an administrator. Needs a finished division. */

#include "operatord/world/world.h"

/* Each address is in one of the last four counts. They saturate at UINT64_MAX. */
struct usage {
	uint64_t total;
	uint64_t
		used; /* by pods of live nodes, or by other hosts that these nodes have found */
	uint64_t held;     /* by nodes that do not report */
	uint64_t reserved; /* for Nodes, Services and StatefulSets */
	uint64_t free;
	const struct row *user,
		*holder; /* the first node by name for used and for held, or NULL */
	size_t n_holders;
	uint64_t of_other_hosts; /* those of used that no pod has */
	const struct row *
		finder; /* the first node by name that has found such a host, or NULL; it does not count as user for that */
};

struct usage usage_of(const struct world *w, const struct ip_set *ranges);
/* Names the holder, and the command that frees its addresses. There must be a holder. */
void usage_describe_holder(const struct usage *u, struct buf *to);
/* Sets the shortage of each supply, and the shortages that each node is to be told of. */
void usage_explain_shortages(struct world *w);
