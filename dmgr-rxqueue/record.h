/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What the manager has changed of adapters for its configuration, and how it was before. statd stores it. */

#include "common/record/rec.h"

struct rss_record {
	char *table; /* as it was: the queues, with a space behind each. NULL: the kernel's default */
	/* Hashes by which a table is known to be made of that one: the one that is to be written, and the one that it replaces. */
	struct rec_int written, replaced;
};

struct split_record {
	struct rec_int state;      /* ETHTOOL_TCP_DATA_SPLIT_*, as the driver reported it */
	struct rec_int threshold;  /* unset: the driver has none */
	struct rec_bool needs_gro; /* rx-gro-hw was off, and is turned on for it */
};

struct adapter_record {
	struct rec_int
		ifindex; /* it stays when the interface is renamed, and is new when its driver has started anew */
	struct rss_record *rss;     /* NULL: not changed */
	struct split_record *split; /* likewise */
};

struct rxqueue_record {
	struct REC_LIST(struct adapter_record) adapters;
};
extern const struct rec_desc rec_rxqueue_record, rec_adapter_record;

/* NULL: there is none. */
const struct adapter_record *record_find(const struct rxqueue_record *record, int ifindex);
/* Takes the members of *adapter. One without a change is left out. */
void record_add(struct rxqueue_record *record, struct adapter_record *adapter);
