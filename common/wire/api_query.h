/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The records of query.sock, on which statctl asks statd. */

#include "common/wire/api_diagnosis.h"
#include "common/wire/api_manager.h"
#include "common/wire/api_netns.h"

struct table_list {
	const char *table; /* one table's name; NULL: both */
};
struct table_list_result {
	struct rec_int revision;
	struct rec_bool initialized;
	struct REC_LIST(struct device_row) devices;
	struct REC_LIST(struct alloc_row) allocations;
};
struct monitors_result {
	struct REC_LIST(struct monitor_row) monitors;
};
/* The traffic of one allocation. */
struct traffic_row {
	char *device, *share_id, *manager, *pool;
	char *namespace, *claim_name, *claim_uid, *pod_name, *pod_uid;
	char *if_name; /* that netclaim has given its link, whatever the pod calls it; NULL: none */
	char *bond;              /* that this link is a member of; NULL: none */
	struct rec_bool of_port; /* the counters are those of its port */
	struct rec_bool carrier;
	struct counters *counters; /* NULL: there are none */
	char *problem;
	struct rec_int read_ms; /* wall clock */
	struct counters *rates; /* per second: statctl's own */
	struct drops *drops;    /* of its filter; NULL: it has none */
	struct drops *drop_rates;
};
extern const struct rec_desc rec_traffic_row;
struct traffic_result {
	struct REC_LIST(struct traffic_row) allocations;
};
enum table_op {
	TABLE_INSERT,
	TABLE_UPDATE,
	TABLE_DELETE,
	TABLE_PRESENT, /* it was there before: statctl's own */
};
extern const char *const table_op_names[];
struct table_event {
	const char *table;
	struct rec_int revision;
	struct REC_ENUM_OF(enum table_op) op;
	const struct device_row *device;
	const struct alloc_row *allocation;
};

struct status_peer {
	const char *role;  /* "dmgr-dummy", "netnsd", "draplugind", ... */
	const char *state; /* "missing", "connected", "published", "registered", ... */
	char *detail;
	struct rec_int since_ms; /* wall clock */
	struct rec_int pid, uid;
	struct rec_int pending; /* calls of ours that it has not answered */
};
struct status_calls {
	const char *request; /* "patch resourceclaims/status" */
	struct rec_int count;
};
/* A feature of the API server that some function of netclaim needs. */
enum feature_state {
	FEATURE_UNKNOWN, /* nothing that needs it has been written yet */
	FEATURE_ON,
	FEATURE_OFF,
};
extern const char *const feature_state_names[];
struct status_feature {
	const char *name; /* the feature gate */
	struct REC_ENUM_OF(enum feature_state) state;
	const char *use; /* what it is needed for, or what is off without it */
};
/* Whether pods can start that have a claim of ours. */
enum node_state {
	NODE_NOT_READY,      /* statd still starts: the tables are not complete */
	NODE_NOT_CONFIGURED, /* the node has no configuration and no claims, so it offers nothing */
	NODE_DEGRADED,       /* statd works, but something that such a pod needs is missing */
	NODE_SERVING,
};
extern const char *const node_state_names[];
struct status_result {
	const char *version, *node_name, *driver_name, *config, *store, *slices;
	struct rec_int started_ms; /* wall clock */
	struct rec_bool ready;
	struct rec_bool standalone; /* it serves commands, and no pods */
	struct REC_ENUM_OF(enum node_state) state;
	struct strlist missing;  /* what keeps the node from serving, a sentence each */
	struct strlist notes;    /* what a user should know besides, a sentence each */
	struct strlist failures; /* the notes that are about running pods whose network fails */
	struct strlist silent_routers;
	struct strlist left_open; /* what the kernel cannot restrict, and for which processes */
	struct rec_int devices, allocations, revision;
	struct rec_int status_due; /* claims whose status in the store is still to be written */
	struct rec_int attach_due; /* prepared devices that their pod does not have yet */
	struct rec_int
		repeats_due; /* steps that a daemon has not answered, and that statd repeats */
	struct REC_LIST(struct status_peer) peers;
	struct REC_LIST(struct status_calls) calls; /* to an API server, since the start */
	const char
		*server; /* version of the API server; NULL: there is none, or it is unknown */
	struct REC_LIST(struct status_feature) features; /* of the API server */
};

struct pool_status {
	const char *name, *vf_pool;
	struct packed *filter;
	struct strlist devices, allocated; /* names; allocated is a part of devices */
	struct strlist offer;
	const char *why_empty;
	struct packet_filter packets;
	struct rec_bool anti_spoofing, mac_spoof_check, is_network;
	/* only if it stands for a network */
	struct packed *settings; /* network_settings() */
	char *why_unavailable;
	struct rec_int free_devices; /* or shares of a shared one */
	struct rec_int
		free_addresses; /* of the family that has fewest; unset: it has no ranges */
};
extern const struct rec_desc rec_pool_status;
struct pools_result {
	struct REC_LIST(struct pool_status) pools;
	struct strlist unmatched; /* devices that no pool takes */
};

struct config_result {
	json_t *spec;     /* config_settings() */
	char *cluster_id; /* NULL: it is not known yet */
};

/* A claim, or a pod without a claim's name and UID. */
struct history_entry {
	char *namespace;
	char *claim_name, *claim_uid;
	char *pod_name, *pod_uid;
	struct rec_int changed_ms; /* wall clock of the last step; unset: unknown */
	char *error;               /* the last failure of a prepare, attach or unprepare */
	struct rec_int error_ms;
};
extern const struct rec_desc rec_history_entry;
struct history_result {
	struct REC_LIST(struct history_entry) entries;
};

struct diagnose_request {
	const char *claim_uid, *device, *share_id, *destination;
	struct connection *connection;
};
