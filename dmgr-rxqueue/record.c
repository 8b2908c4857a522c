/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-rxqueue/record.h"

FIELDS_OF(rss_fields){
	REC_STR(struct rss_record, table, "table", REC_OPTIONAL, REC_MAX_PACKED, NULL,
		"as it was; unset: the default"),
	REC_INT(struct rss_record, written, "written", REC_REQUIRED, 0, INT64_MAX,
		"hash of the new table"),
	REC_INT(struct rss_record, replaced, "replaced", REC_REQUIRED, 0, INT64_MAX,
		"hash of the one before"),
};
static REC_DESC(rec_rss, struct rss_record, "rss", rss_fields, NULL, "the RSS table");

FIELDS_OF(split_fields){
	REC_INT(struct split_record, state, "state", REC_REQUIRED, 0, 2,
		"0: not reported, 1: off, 2: on"),
	REC_INT(struct split_record, threshold, "threshold", REC_OPTIONAL, 0, UINT32_MAX,
		"in bytes"),
};
static REC_DESC(rec_split, struct split_record, "headerSplit", split_fields, NULL,
	"header split as it was");

FIELDS_OF(adapter_fields){
	REC_INT(struct adapter_record, ifindex, "ifindex", REC_REQUIRED, 1, INT32_MAX,
		"of the interface"),
	REC_SUB(struct adapter_record, rss, "rss", REC_OPTIONAL, struct rss_record, &rec_rss,
		"unset: not changed"),
	REC_SUB(struct adapter_record, split, "headerSplit", REC_OPTIONAL, struct split_record,
		&rec_split, "unset: not changed"),
};
REC_DESC(rec_adapter_record, struct adapter_record, "adapter", adapter_fields, NULL,
	"what was changed of an adapter");

FIELDS_OF(record_fields){
	REC_RECS(struct rxqueue_record, adapters, "adapters", REC_OPTIONAL, 0,
		struct adapter_record, &rec_adapter_record, "that were changed"),
};
REC_DESC(rec_rxqueue_record, struct rxqueue_record, "record", record_fields, NULL,
	"the record of dmgr-rxqueue");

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
	*adapter = (struct adapter_record){0};
}
