/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The records of front.sock, between statd and draplugind, nrihookd or netclaim-run. */

#include "common/wire/api_device.h"

struct front_hello {
	const char *role; /* "draplugind" or "nrihookd" */
	const char *version;
	const char *left_open; /* process_left_open() */
};
struct front_hello_result {
	const char *driver_name, *node_name;
	struct rec_int retry_interval_ms, registration_timeout_ms, max_attempts;
	struct rec_bool ready; /* both tables are initialised; if not, front.ready follows */
	/* The state directory, by device and inode (stat(2)): a front that reads records checks
	 * that it looks into the same one. Unset: there is none. */
	struct rec_int state_dev, state_ino;
	/* The host's network namespace, in the same way: nrihookd may be in another one. */
	struct rec_int netns_dev, netns_ino;
};
struct front_state {
	const char *state; /* one word: "registered", "connecting", ... */
	const char *detail;
};

struct claim_ref {
	char *namespace, *name, *uid;
};
extern const struct rec_desc rec_claim_ref;
#define ATTRIBUTE_BOND_MEMBER                                                                  \
	"bondMember" /* of a member of a bond: its own link; if_name is the bond */
struct prepared_device {
	char *request; /* full reference: "req" or "req/sub" */
	char *pool, *device, *share_id;
	char *if_name;
	char *mac;                /* of the interface in the pod; NULL: not known yet */
	struct strlist addresses; /* of that interface: "10.0.0.2/24" */
	struct packed *attributes;
	struct multus_device *multus; /* NULL: netclaim attaches it */
	struct rec_bool monitor;      /* the claim only sees it: there is nothing to attach */
	struct rec_bool awaits_attach;
	struct device_access *access; /* NULL: its containers get only the metadata file */
};
struct claim_prepare_result {
	char *pod_claim_name; /* set for claims made from a template */
	struct REC_LIST(
		struct prepared_device) devices; /* in the order of the allocation results */
};
extern const struct rec_desc rec_claim_prepare_result;

/* What claim.prepare is going to answer, unless a device changes as it is set up. */
struct claim_expected {
	char *uid;
	struct claim_prepare_result *prepared;
};

/* What claim.prepare has answered has changed since. */
struct claim_changed {
	struct claim_ref *claim;
	struct claim_prepare_result *prepared;
};

#define DEVICE_HEALTH_MAX 1000 /* bytes of a text: the kubelet keeps 1024 */
struct device_health {
	const char *name;
	const char *faults; /* for people; NULL: it is healthy */
};
/* All devices of the node. */
struct devices_health {
	struct REC_LIST(struct device_health) devices;
};
extern const struct rec_desc rec_devices_health;

struct pod_attach {
	const char *pod_uid, *sandbox_id, *pod_name, *pod_namespace;
	struct strlist
		claims; /* claims of ours that its containers were given, as in pod_ref */
	const char *netns_path; /* as the runtime names the namespace; statd only stores it */
	struct rec_bool
		sealed; /* the sandbox has its own network stack, which takes no further interface */
	struct strlist
		ips; /* of the sandbox, as the runtime has them: the pod has no influence on them */
	const char *
		networks; /* Multus's annotation, if nobody but netclaim serves it; else NULL */
	struct rec_bool
		is_older; /* the sandbox has started before nrihookd did, so Multus may have served it */
};
struct pod_attach_result {
	struct rec_int devices; /* that are in the sandbox now */
	struct strlist claims;  /* of the pod, all of whose devices it has, as in pod_ref */
};
struct pod_detach {
	const char *pod_uid, *sandbox_id;
	struct rec_bool is_early; /* the caller need not wait until the devices are back */
};
struct container_request {
	char *claim; /* as in pod_ref */
	char *request;
};
struct container_numa {
	char *pod_uid, *name;
	struct REC_LIST(struct container_request) requests; /* whose devices it was given */
	struct strlist numa_nodes;                          /* in decimal */
};
/* A command that gets devices without Kubernetes. To the rest of statd it is a pod with this UID in the
 * namespace RUN_NAMESPACE, and its claims are "<uid>-0" and so on, by name and UID. */
#define RUN_NAMESPACE  "netclaim-run"
#define RUN_MAX_CLAIMS 16
struct run_claim {
	const char *file; /* for messages */
	const char *text; /* a ResourceClaim or ResourceClaimTemplate, YAML or JSON */
};
struct run_start {
	const char *name;
	const char *uid;
	struct REC_LIST(struct run_claim) claims;
	struct rec_bool is_transient; /* the command is no service */
	struct rec_bool is_waiting;   /* it has no devices, and was refused before */
};
struct run_end {
	const char *uid; /* may be NULL: that of the connection's command */
};
struct config_reload {
	const char *path; /* as in --config */
};
struct run_result {
	struct REC_LIST(struct prepared_device) devices;
	struct strlist networks;
	struct strlist dns_servers; /* of its networks and leases */
};

struct pod_check_result {
	struct rec_int wanted; /* devices that are to be in the sandbox */
	struct rec_int there;  /* those of them that are */
};
struct pod_ref {
	const char *pod_uid, *sandbox_id;
	/* Claims of ours that the container at hand was given, by the directory of their metadata
	 * files: "<namespace>_<name>", or the UID where that is too long. */
	struct strlist claims;
	struct rec_bool
		lacks_netns; /* pod.sync: the runtime does not say which namespace it has */
};
struct pod_sync {
	struct REC_LIST(struct pod_ref)
		pods;             /* every live sandbox with a network namespace of its own */
	struct strlist host_pods; /* UIDs of the pods on the host's network */
};
struct pod_sync_result {
	struct strlist sandbox_ids; /* of those that have allocations: attach these now */
	struct strmap
		netns_paths; /* sandbox ID -> path, of those that lack it and had one when they were attached */
};
