/* SPDX-License-Identifier: Apache-2.0 */
/* The records of counters: between statd and the managers, and for clients of query.sock. */
#include "common/wire/api_internal.h"

RECORD(rec_link_place, struct link_place, "place of a link", NULL, "a link in a pod",
	REC_INT(struct link_place, netns_id, "netnsID", REC_REQUIRED, 0, INT32_MAX,
		"of the pod's namespace, on the host"),
	REC_INT(struct link_place, ifindex, "ifIndex", REC_REQUIRED, 1, INT32_MAX,
		"in that namespace"),
	REC_STR(struct link_place, identity, "identity", REC_OPTIONAL, MAX_LABEL, NULL,
		"its device on a bus, or its kind"));

#define COUNTER(which, name, doc)                                                              \
	REC_INT(struct counters, v[which], name, REC_OPTIONAL, 0, MAX_ANY_INT, doc)

static RECORD(rec_counters, struct counters, "counters", NULL, "traffic, as the pod sees it",
	COUNTER(COUNTER_RX_BYTES, "rxBytes", "received"),
	COUNTER(COUNTER_RX_PACKETS, "rxPackets", "received"),
	COUNTER(COUNTER_RX_DROPS, "rxDrops", "packets that were received and dropped"),
	COUNTER(COUNTER_RX_ERRORS, "rxErrors", "bad packets that were received"),
	COUNTER(COUNTER_TX_BYTES, "txBytes", "sent"),
	COUNTER(COUNTER_TX_PACKETS, "txPackets", "sent"),
	COUNTER(COUNTER_TX_DROPS, "txDrops", "packets that were dropped instead of sent"),
	COUNTER(COUNTER_TX_ERRORS, "txErrors", "packets that could not be sent"));

/* --- device.count ------------------------------------------------------------------------- */

static RECORD(rec_counted_device, struct counted_device, "device", NULL,
	"a device whose counters are wanted",
	REC_STR(struct counted_device, name, "name", REC_REQUIRED, MAX_LABEL, check_dns_label,
		"of the device"),
	REC_SUB(struct counted_device, link, "link", REC_OPTIONAL, struct link_place,
		&rec_link_place, "as device.attach has returned it; unset: its port counts"));

RECORD(rec_device_count, struct device_count, "devices", NULL, "which counters to read",
	REC_RECS(struct device_count, devices, "devices", REC_REQUIRED, DEVICE_COUNT_MAX,
		struct counted_device, &rec_counted_device, "prepared devices"));

static RECORD(rec_device_traffic, struct device_traffic, "traffic", NULL,
	"the counters of one device",
	REC_SUB(struct device_traffic, counters, "counters", REC_OPTIONAL, struct counters,
		&rec_counters, "unset: there are none"),
	REC_STR(struct device_traffic, problem, "problem", REC_OPTIONAL, MAX_ERROR, NULL,
		"why they could not be read"),
	REC_STR(struct device_traffic, if_name, "ifName", REC_OPTIONAL, MAX_IF_NAME, NULL,
		"the name that the link has now"),
	REC_BOOL(struct device_traffic, carrier, "carrier", REC_OPTIONAL,
		"its link is up and has a carrier"));

RECORD(rec_device_count_result, struct device_count_result, "counters", NULL, "answer to count",
	REC_RECS(struct device_count_result, devices, "devices", REC_REQUIRED, DEVICE_COUNT_MAX,
		struct device_traffic, &rec_device_traffic, "one each, in order"));

/* --- traffic ------------------------------------------------------------------------------ */

#define TEXT(member, name, max, doc)                                                           \
	REC_STR(struct traffic_row, member, name, REC_OPTIONAL, max, NULL, doc)

RECORD(rec_traffic_row, struct traffic_row, "traffic row", NULL,
	"the traffic of one allocation",
	REC_STR(struct traffic_row, device, "device", REC_REQUIRED, MAX_LABEL, NULL,
		"of the allocation"),
	TEXT(share_id, "shareID", MAX_UID, "unset: dedicated"),
	TEXT(manager, "manager", MAX_WORD, "type of its manager"),
	TEXT(pool, "pool", MAX_POOL, "configured pool at prepare time"),
	TEXT(namespace, "namespace", MAX_SUBDOMAIN, "of claim and pod"),
	TEXT(claim_name, "claimName", MAX_SUBDOMAIN, "ResourceClaim"),
	TEXT(claim_uid, "claimUID", MAX_UID, "of that claim"),
	TEXT(pod_name, "podName", MAX_SUBDOMAIN, "that the claim is reserved for"),
	TEXT(pod_uid, "podUID", MAX_UID, "of that pod"),
	TEXT(if_name, "ifName", MAX_IF_NAME, "that its link was given in the pod"),
	TEXT(bond, "bond", MAX_IF_NAME, "that this link is a member of"),
	REC_BOOL(struct traffic_row, of_port, "ofPort", REC_OPTIONAL,
		"the counters are those of its port"),
	REC_BOOL(struct traffic_row, carrier, "carrier", REC_OPTIONAL,
		"its link is up and has a carrier"),
	REC_SUB(struct traffic_row, counters, "counters", REC_OPTIONAL, struct counters,
		&rec_counters, "unset: there are none"),
	TEXT(problem, "problem", MAX_ERROR, "why they could not be read"),
	REC_INT(struct traffic_row, read_ms, "readMs", REC_OPTIONAL, 0, MAX_ANY_INT,
		"when they were read, in milliseconds of 1970"),
	REC_SUB(struct traffic_row, rates, "rates", REC_OPTIONAL, struct counters,
		&rec_counters, "per second; only from statctl traffic --watch"),
	REC_SUB(struct traffic_row, drops, "filterDrops", REC_OPTIONAL, struct drops,
		&rec_drops, "unset: it has no filter"),
	REC_SUB(struct traffic_row, drop_rates, "filterDropRates", REC_OPTIONAL, struct drops,
		&rec_drops, "per second; only from statctl traffic --watch"));

RECORD(rec_traffic_result, struct traffic_result, "traffic", NULL,
	"the traffic of all allocations",
	REC_RECS(struct traffic_result, allocations, "allocations", REC_ALWAYS, 0,
		struct traffic_row, &rec_traffic_row, "in the order of their keys"));
