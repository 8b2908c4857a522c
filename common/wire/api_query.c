/* SPDX-License-Identifier: Apache-2.0 */
/* The records that clients of query.sock receive. */
#include "common/wire/api_internal.h"
#include "common/wire/api_query.h"

RECORD(rec_table_list, struct table_list, "tables", NULL, "which tables",
	REC_STR(struct table_list, table, "table", REC_OPTIONAL, MAX_LABEL, NULL,
		"one table; unset: both"));

RECORD(rec_table_list_result, struct table_list_result, "rows", NULL, "rows of the tables",
	REC_INT(struct table_list_result, revision, "revision", REC_REQUIRED, 0, MAX_ANY_INT,
		"of the tables"),
	REC_BOOL(struct table_list_result, initialized, "initialized", REC_REQUIRED,
		"both tables are"),
	REC_RECS(struct table_list_result, devices, "devices", REC_ALWAYS, 0, struct device_row,
		&rec_device_row, "rows in the order of their keys"),
	REC_RECS(struct table_list_result, allocations, "allocations", REC_ALWAYS, 0,
		struct alloc_row, &rec_alloc_row, "rows in the order of their keys"));

const char *const table_op_names[] = {
	[TABLE_INSERT] = "insert",
	[TABLE_UPDATE] = "update",
	[TABLE_DELETE] = "delete",
	[TABLE_PRESENT] = "present",
	NULL,
};

RECORD(rec_table_event, struct table_event, "event", NULL, "one change of a table",
	REC_STR(struct table_event, table, "table", REC_REQUIRED, MAX_LABEL, NULL,
		"which table"),
	REC_INT(struct table_event, revision, "revision", REC_REQUIRED, 0, MAX_ANY_INT,
		"after the change"),
	REC_ENUM(struct table_event, op, "op", REC_REQUIRED, enum table_op, table_op_names,
		"insert, update or delete"),
	REC_SUB(struct table_event, device, "device", REC_OPTIONAL, struct device_row,
		&rec_device_row, "the row; of a delete the one that was"),
	REC_SUB(struct table_event, allocation, "allocation", REC_OPTIONAL, struct alloc_row,
		&rec_alloc_row, "the row; of a delete the one that was"));

static RECORD(rec_status_peer, struct status_peer, "peer", NULL, "a process around statd",
	REC_STR(struct status_peer, role, "role", REC_REQUIRED, MAX_LABEL, NULL,
		"which process"),
	REC_STR(struct status_peer, state, "state", REC_REQUIRED, MAX_WORD, NULL, "one word"),
	REC_STR(struct status_peer, detail, "detail", REC_OPTIONAL, 0, NULL,
		"what is known, with the last failed registration"),
	REC_INT(struct status_peer, since_ms, "sinceMs", REC_OPTIONAL, 0, MAX_ANY_INT,
		"wall clock, milliseconds since 1970"),
	REC_INT(struct status_peer, pid, "pid", REC_OPTIONAL, 0, MAX_ANY_INT, "process"),
	REC_INT(struct status_peer, uid, "uid", REC_OPTIONAL, 0, MAX_ANY_INT, "its user"),
	REC_INT(struct status_peer, pending, "pending", REC_OPTIONAL, 0, MAX_ANY_INT,
		"calls of statd that it has not answered"));

static RECORD(rec_status_calls, struct status_calls, "calls", NULL,
	"requests of one kind to the API server",
	REC_STR(struct status_calls, request, "request", REC_REQUIRED, MAX_LABEL, NULL,
		"verb and resource"),
	REC_INT(struct status_calls, count, "count", REC_REQUIRED, 0, MAX_ANY_INT,
		"how often it was sent"));

const char *const feature_state_names[] = {
	[FEATURE_UNKNOWN] = "unknown",
	[FEATURE_ON] = "on",
	[FEATURE_OFF] = "off",
	NULL,
};

static RECORD(rec_status_feature, struct status_feature, "feature", NULL,
	"a feature of the API server",
	REC_STR(struct status_feature, name, "name", REC_REQUIRED, MAX_LABEL, NULL, "feature gate"),
	REC_ENUM(struct status_feature, state, "state", REC_REQUIRED, enum feature_state,
		feature_state_names, "whether the API server has it"),
	REC_STR(struct status_feature, use, "use", REC_REQUIRED, MAX_TEXT, NULL,
		"what needs it, or is off without it"));

const char *const node_state_names[] = {
	[NODE_NOT_READY] = "not ready",
	[NODE_NOT_CONFIGURED] = "not configured",
	[NODE_DEGRADED] = "degraded",
	[NODE_SERVING] = "serving",
	NULL,
};

RECORD(rec_status_result, struct status_result, "status", NULL, "how the node's driver fares",
	REC_STR(struct status_result, version, "version", REC_REQUIRED, MAX_WORD, NULL,
		"of statd"),
	REC_STR(struct status_result, node_name, "nodeName", REC_REQUIRED, MAX_SUBDOMAIN, NULL,
		"this node"),
	REC_STR(struct status_result, driver_name, "driverName", REC_OPTIONAL, MAX_SUBDOMAIN,
		NULL, "DRA driver; unset: not configured yet"),
	REC_STR(struct status_result, config, "config", REC_REQUIRED, 0, NULL,
		"where the configuration is from"),
	REC_STR(struct status_result, store, "store", REC_REQUIRED, 0, NULL,
		"where the claims are from"),
	REC_STR(struct status_result, slices, "slices", REC_OPTIONAL, 0, NULL,
		"state of the publication of ResourceSlices"),
	REC_INT(struct status_result, started_ms, "startedMs", REC_REQUIRED, 0, MAX_ANY_INT,
		"wall clock, milliseconds since 1970"),
	REC_BOOL(struct status_result, ready, "ready", REC_REQUIRED,
		"both tables are initialised"),
	REC_ENUM(struct status_result, state, "state", REC_REQUIRED, enum node_state,
		node_state_names, "whether pods with claims can start"),
	REC_STRLIST(struct status_result, missing, "missing", REC_ALWAYS, 0, NULL,
		"what keeps the node from serving"),
	REC_STRLIST(struct status_result, notes, "notes", REC_ALWAYS, 0, NULL,
		"what a user should know besides"),
	REC_STRLIST(struct status_result, silent_routers, "silentRouters", REC_OPTIONAL, 0, NULL,
		"routers and gateways that have never answered running pods"),
	REC_STRLIST(struct status_result, failures, "failures", REC_OPTIONAL, 0, NULL,
		"the notes that are about running pods whose network fails"),
	REC_STRLIST(struct status_result, left_open, "leftOpen", REC_OPTIONAL, 0, NULL,
		"what the kernel cannot restrict, and for which processes"),
	REC_INT(struct status_result, devices, "devices", REC_REQUIRED, 0, MAX_ANY_INT, "rows"),
	REC_INT(struct status_result, allocations, "allocations", REC_REQUIRED, 0, MAX_ANY_INT,
		"rows"),
	REC_INT(struct status_result, revision, "revision", REC_REQUIRED, 0, MAX_ANY_INT,
		"of the tables"),
	REC_INT(struct status_result, status_due, "statusDue", REC_OPTIONAL, 0, MAX_ANY_INT,
		"claims whose status is still to be written"),
	REC_INT(struct status_result, attach_due, "attachDue", REC_OPTIONAL, 0, MAX_ANY_INT,
		"prepared devices that their pod does not have yet"),
	REC_BOOL(struct status_result, standalone, "standalone", REC_OPTIONAL, "it serves commands, and no pods"),
	REC_INT(struct status_result, repeats_due, "repeatsDue", REC_OPTIONAL, 0, MAX_ANY_INT,
		"steps that a daemon has not answered, and that statd repeats"),
	REC_RECS(struct status_result, peers, "peers", REC_ALWAYS, 0, struct status_peer,
		&rec_status_peer, "expected or connected"),
	REC_RECS(struct status_result, calls, "calls", REC_OPTIONAL, 0, struct status_calls,
		&rec_status_calls, "to the API server since the start"),
	REC_STR(struct status_result, server, "server", REC_OPTIONAL, 0, NULL,
		"version of the API server"),
	REC_RECS(struct status_result, features, "features", REC_OPTIONAL, 0, struct status_feature,
		&rec_status_feature, "of the API server"));

RECORD(rec_pool_status, struct pool_status, "pool", NULL, "one configured pool",
	REC_STR(struct pool_status, name, "name", REC_REQUIRED, MAX_POOL, NULL, "of the pool"),
	REC_PACKED(struct pool_status, filter, "filter", REC_OPTIONAL,
		"as configured; unset: takes nothing"),
	REC_STRLIST(struct pool_status, devices, "devices", REC_ALWAYS, 0, NULL,
		"published in this pool"),
	REC_STRLIST(struct pool_status, allocated, "allocated", REC_ALWAYS, 0, NULL,
		"those of them with an allocation"),
	REC_STRLIST(struct pool_status, offer, "offer", REC_OPTIONAL, 0, NULL, "as configured"),
	REC_STR(struct pool_status, why_empty, "whyEmpty", REC_OPTIONAL, 0, NULL,
		"set if it takes no device of the node"),
	REC_BOOL(struct pool_status, is_network, "network", REC_OPTIONAL,
		"set if it stands for an entry of networks"),
	REC_INGRESS(struct pool_status, "as configured"),
	REC_EGRESS(struct pool_status, "as configured"),
	REC_BOOL(struct pool_status, anti_spoofing, "antiSpoofing", REC_OPTIONAL, "as configured"),
	REC_BOOL(struct pool_status, mac_spoof_check, "macSpoofCheck", REC_OPTIONAL, "as configured"),
	REC_PACKED(struct pool_status, settings, "settings", REC_OPTIONAL,
		"the network that it stands for, with a hash in place of the settings of an IPAM plugin"),
	REC_STR(struct pool_status, why_unavailable, "whyUnavailable", REC_OPTIONAL, 0, NULL,
		"set if no pod of that network could start on this node"),
	REC_INT(struct pool_status, free_devices, "freeDevices", REC_OPTIONAL, 0, INT64_MAX,
		"how many more pods could get a device or a share on this node; set for a network, and for a pool with a shared device or a vfPool"),
	REC_INT(struct pool_status, free_addresses, "freeAddresses", REC_OPTIONAL, 0, INT64_MAX,
		"of that network's ranges on this node, in the family that has fewest"),
	REC_STR(struct pool_status, vf_pool, "vfPool", REC_OPTIONAL, MAX_POOL, NULL,
		"as configured; allocated then has only the devices of this pool's own claims"));

RECORD(rec_pools_result, struct pools_result, "pools", NULL, "the configured pools",
	REC_RECS(struct pools_result, pools, "pools", REC_ALWAYS, 0, struct pool_status,
		&rec_pool_status, "by name"),
	REC_STRLIST(struct pools_result, unmatched, "unmatched", REC_ALWAYS, 0, NULL,
		"devices that no pool takes"));

RECORD(rec_config_result, struct config_result, "configuration", NULL,
	"the configuration that is in force",
	REC_OBJECT(struct config_result, spec, "spec", REC_REQUIRED,
		"with its networks in both forms, and a hash for the settings of each IPAM plugin"),
	REC_STR(struct config_result, cluster_id, "clusterID", REC_OPTIONAL, 0, NULL,
		"from which stable MAC addresses are derived"));

RECORD(rec_history_entry, struct history_entry, "history entry", NULL,
	"what happened last to a claim or pod",
	REC_STR(struct history_entry, namespace, "namespace", REC_OPTIONAL, MAX_SUBDOMAIN, NULL,
		"of claim and pod"),
	REC_STR(struct history_entry, claim_name, "claimName", REC_OPTIONAL, MAX_SUBDOMAIN, NULL,
		"ResourceClaim"),
	REC_STR(struct history_entry, claim_uid, "claimUID", REC_OPTIONAL, MAX_UID, NULL,
		"unset: the entry is about the pod"),
	REC_STR(struct history_entry, pod_name, "podName", REC_OPTIONAL, MAX_SUBDOMAIN, NULL,
		"that the claim is reserved for"),
	REC_STR(struct history_entry, pod_uid, "podUID", REC_OPTIONAL, MAX_UID, NULL, "of that pod"),
	REC_INT(struct history_entry, changed_ms, "changedMs", REC_OPTIONAL, 0, MAX_ANY_INT,
		"wall clock of the last step, milliseconds since 1970"),
	REC_STR(struct history_entry, error, "error", REC_OPTIONAL, MAX_ERROR, NULL,
		"last failure of a prepare, attach or unprepare"),
	REC_INT(struct history_entry, error_ms, "errorMs", REC_OPTIONAL, 0, MAX_ANY_INT,
		"wall clock of the failure"));

RECORD(rec_history_result, struct history_result, "history", NULL,
	"the last changes and errors",
	REC_RECS(struct history_result, entries, "entries", REC_ALWAYS, 0, struct history_entry,
		&rec_history_entry, "the claims and pods that were busy most recently"));

RECORD(rec_monitors_result, struct monitors_result, "monitors", NULL,
	"devices that claims see without holding them",
	REC_RECS(struct monitors_result, monitors, "monitors", REC_ALWAYS, 0, struct monitor_row,
		&rec_monitor_row, "in the order of their claims' UIDs"));

RECORD(rec_diagnose_request, struct diagnose_request, "allocation", NULL,
	"the device that is to be checked",
	REC_STR(struct diagnose_request, claim_uid, "claimUID", REC_REQUIRED, 0, check_uid,
		"of its claim"),
	REC_STR(struct diagnose_request, device, "device", REC_REQUIRED, REC_MAX_TEXT, NULL,
		"its name"),
	REC_STR(struct diagnose_request, share_id, "shareID", REC_OPTIONAL, REC_MAX_TEXT, NULL,
		"of a shared device"),
	REC_STR(struct diagnose_request, destination, "destination", REC_OPTIONAL, 0,
		check_ip_address, "whose route is looked up; no packet is sent there"),
	REC_SUB(struct diagnose_request, connection, "connection", REC_OPTIONAL, struct connection,
		&rec_connection, "with the destination; its routes and the pod's nftables are evaluated"));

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
