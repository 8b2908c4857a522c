/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-rxqueue/record.h"

static RECORD(rec_rss, struct rss_record, "rss", NULL, "the RSS table",
	REC_STR(struct rss_record, table, "table", REC_OPTIONAL, REC_MAX_PACKED, NULL,
		"as it was; unset: the default"),
	REC_INT(struct rss_record, written, "written", REC_REQUIRED, 0, INT64_MAX,
		"hash of the new table"),
	REC_INT(struct rss_record, replaced, "replaced", REC_REQUIRED, 0, INT64_MAX,
		"hash of the one before"));

static RECORD(rec_split, struct split_record, "headerSplit", NULL, "header split as it was",
	REC_INT(struct split_record, state, "state", REC_REQUIRED, 0, 2,
		"0: not reported, 1: off, 2: on"),
	REC_INT(struct split_record, threshold, "threshold", REC_OPTIONAL, 0, UINT32_MAX,
		"in bytes"),
	REC_BOOL(struct split_record, needs_gro, "needsGRO", REC_OPTIONAL,
		"rx-gro-hw was off, and is turned on"));

RECORD(rec_adapter_record, struct adapter_record, "adapter", NULL,
	"what was changed of an adapter",
	REC_INT(struct adapter_record, ifindex, "ifindex", REC_REQUIRED, 1, INT32_MAX,
		"of the interface"),
	REC_SUB(struct adapter_record, rss, "rss", REC_OPTIONAL, struct rss_record, &rec_rss,
		"unset: not changed"),
	REC_SUB(struct adapter_record, split, "headerSplit", REC_OPTIONAL, struct split_record,
		&rec_split, "unset: not changed"));

RECORD(rec_rxqueue_record, struct rxqueue_record, "record", NULL, "the record of dmgr-rxqueue",
	REC_RECS(struct rxqueue_record, adapters, "adapters", REC_OPTIONAL, 0,
		struct adapter_record, &rec_adapter_record, "that were changed"));

const struct adapter_record *record_find(const struct rxqueue_record *record, int ifindex)
{
	for (size_t i = 0; i < record->adapters.n; i++)
		if (record->adapters.v[i].ifindex.v == ifindex)
			return &record->adapters.v[i];
	return NULL;
}

void record_add(struct rxqueue_record *record, struct adapter_record *adapter)
{
	if (!adapter->rss && !adapter->split)
		return;
	LIST_ADD(&record->adapters, *adapter);
	*adapter = (struct adapter_record){};
}
