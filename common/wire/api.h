/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The contract between the daemons: every record and every method, declared once.
 *
 * Both ends of every socket compile this table. From it come encoders, decoders, bounds,
 * deadlines and the list of methods in the documentation (`statctl --methods`).
 */

#include "common/wire/access.h"
#include "common/wire/allocation_state.h"
#include "common/parameters/link_options.h"
#include "common/wire/problems.h"
#include "common/record/rec.h"

/* --- records of devices ------------------------------------------------------------------- */

/* What can be wrong with a device. */
enum fault {
	FAULT_NO_CARRIER, /* its port is up and has no link */
	FAULT_NO_DRIVER,  /* it has lost the driver that it was prepared with */
	FAULT_PCI_ERROR,  /* the kernel has not recovered it from a PCI error */
	FAULT_NOT_CLEAN,  /* it could not be restored after its last use; found by statd */
	FAULT_MAX
};
extern const char *const fault_names[];

/* The effect of a taint: resource.k8s.io/v1, DeviceTaint. */
enum taint_effect { TAINT_NONE, TAINT_NO_SCHEDULE, TAINT_NO_EXECUTE };
extern const char *const taint_effect_names[];

struct device_fault {
	struct REC_ENUM_OF(enum fault) fault;
	char *message;
	/* only in the devices table */
	struct REC_ENUM_OF(enum taint_effect) effect; /* of its taint */
	struct rec_int since_ms;                      /* wall clock */
};

/* A manager may offer the same thing as one shared device or as several dedicated ones. It reports
 * both forms, so that claims keep their devices when the configuration chooses the other form. */
enum device_form {
	FORM_SHARED, /* the shared device that is offered */
	FORM_SPARE,  /* not offered, but prepared for a claim that has it */
};

/* A device as its manager reports it: in the inventory, or prepared for one allocation. */
struct device {
	char *name;           /* in the ResourceSlice: a DNS label */
	char *if_name;        /* name in the pod when the claim asks for none */
	char *kernel_if_name; /* NULL: no netdev (bound to vfio-pci) */
	char *mac;            /* that its interface will have in the pod, if nothing else is asked for; NULL: not known */
	struct packed *state; /* the manager's own; statd stores and shows it, never reads it */
	struct packed *attributes; /* name -> {"string": …}, {"int": …}, {"bool": …} or
				      {"version": …} */
	struct packed *capacity;   /* name -> {"value": …, "requestPolicy": …} */
	struct rec_bool allow_multiple;
	struct REC_ENUM_OF(enum device_form) form; /* unset: offered, whatever the API server supports */
	/* how it was before its setup cannot be read from it afterwards: device.observe comes first, and
	 * its answer is recorded */
	struct rec_bool observe;
	struct rec_bool infiniband; /* a virtual function of InfiniBand, which a pool must offer by name */
	struct rec_bool shares_mac; /* with its parent and the other children */
	/* A claim gets a device or parts of it, never both. */
	char *part_of;        /* name of the device that this one is a part of; NULL: none */
	char *parent; /* name of the device that it is a child of, which therefore stays on the host; NULL: none */
	struct rec_int parts; /* the number of parts that it can have; unset: it is no such device */
	/* attribute's name -> [text, …]: further values that pool filters find it by, as the
	 * alternative names of an interface; not published */
	struct packed *alternatives;
	struct REC_LIST(struct device_fault) faults; /* each kind once */
	struct device_needs *needs; /* of a prepared device; NULL: its containers need no file of it */
};
extern const struct rec_desc rec_device;

/* Whether its containers get files that have a number of the kernel's in their names. */
static inline bool device_has_files(const struct device *device)
{
	return device->needs && (device->needs->vfio.v || device->needs->rdma);
}

/* A device whose link a CNI plugin moves into the pod, called by Multus, and not netclaim. Multus finds it by these two texts. */
#define MULTUS_RESOURCE_NAME "k8s.cni.cncf.io/resourceName" /* attributes of the published device */
#define MULTUS_DEVICE_ID     "k8s.cni.cncf.io/deviceID"
enum multus_contract {
	MULTUS_ATTRIBUTES, /* it reads the attributes of the ResourceSlice */
	MULTUS_CDI,        /* 4.1 to 4.3: it reads the ID from the name of the CDI device */
};
extern const char *const multus_contract_names[];
struct multus_device {
	char *resource_name; /* "vendor.com/name" */
	char *device_id;     /* PCI address, or the name of its link */
	struct REC_ENUM_OF(enum multus_contract) contract;
};
extern const struct rec_desc rec_multus_device;

/* One allocation as a manager sees it. */
struct device_alloc {
	/* of the inventory for observe and setup, or as observed for setup; prepared for all others */
	struct device *device;
	char *claim_uid;
	char *share_id; /* NULL: dedicated */
	struct strmap consumed_capacity;
	struct device_config *config;
	/* A CNI plugin moves its link, and may change link and port as it likes: all of both is recorded
	 * by observe and restored by free. */
	struct rec_bool by_cni;
	/* only for restore, verify and watch */
	struct rec_bool in_sandbox; /* it has been attached, and not detached since */
	struct link_place *link;    /* there; NULL: none, or unknown */
	struct rec_bool has_note;   /* of its manager, on what it lacks there */
	struct link_view *view;     /* of the last attach, which gets it too; NULL: unknown */
};
extern const struct rec_desc rec_device_alloc;

/* What the settings of a link in a pod depend on, as its manager sees the node. */
struct link_view {
	struct rec_int hash; /* of the node's addresses, and of what the manager adds */
	struct rec_int mtu;  /* the most that the link's parent allows; unset: it has no parent */
};
extern const struct rec_desc rec_link_view;

enum sysctl_family { SYSCTL_IPV4, SYSCTL_IPV6, SYSCTL_NEIGH_IPV4, SYSCTL_NEIGH_IPV6 };
extern const char *const sysctl_family_names[];
struct sysctl_setting {
	struct REC_ENUM_OF(enum sysctl_family) family;
	const char *leaf;
	const char *value;          /* NULL: that of a new interface */
	struct rec_bool if_present; /* it is no error if the kernel does not have it for the interface */
};
extern const struct rec_desc rec_sysctl_setting;

/* What has changed in the description of a link, and may not be in force in its pod yet. */
#define CHANGE_NODE    "node"
#define CHANGE_CLUSTER "clusterSubnets"
#define CHANGE_ROUTER  "gateway"
#define CHANGE_LEASE   "lease"
#define CHANGE_ADVERTISED "advertisements" /* the link no longer takes them */
struct link_change {
	struct strlist paths; /* of parameters that a manager applies, or CHANGE_* */
	struct REC_LIST(struct sysctl_setting) sysctls;
	/* to be removed */
	struct REC_LIST(struct route_option) routes;
	struct REC_LIST(struct rule_option) rules;
	struct REC_LIST(struct neighbor_option) neighbors;
};
extern const struct rec_desc rec_link_change;
/* The order of rules matters, so a link's rules are replaced together, with those of sourceRouting. */
bool change_has_rules(const struct link_change *change);

/* A link in a pod, as a manager finds it again from the host. */
struct link_place {
	struct rec_int netns_id; /* the host's number for the pod's namespace, valid until that ends */
	struct rec_int ifindex;
	char *identity; /* its device on a bus, or its kind: a pod can change neither */
};
extern const struct rec_desc rec_link_place;

/* --- packet filters ----------------------------------------------------------------------- */

/* The tables of nftables that an allocation has in its sandbox. Unset: it has none. 0: that is uncertain. */
struct row_filter {
	struct rec_int rules;         /* packet_filter_hash() of its pool, or 1 if only the claim has a filter */
	struct rec_int anti_spoofing; /* 1 */
};
extern const struct rec_desc rec_row_filter;

#define NETNS_MAX_SOURCES 512 /* of a link, its proxies and its siblings */
#define NETNS_MAX_FILTERS 2 /* of a pool and a claim */
struct netns_filter {
	const char *name;     /* of the device's own link */
	struct strlist links; /* that link, or a bond and its members */
	struct strlist addresses; /* its own: ingress holds for them on the pod's other links, too */
	struct REC_LIST(struct packet_filter) filters;
	struct rec_int unbridged; /* index of a link that must carry no frames of a bridge; 0: none; unset: no change */
};
struct netns_guard {
	const char *if_name; /* of a bond it includes the members */
	struct rec_bool anti_spoofing;
	struct strlist addresses; /* beside those that the link has now */
	struct rec_bool autoconf;
	struct rec_int bits_per_s;
	struct rec_int unbridged; /* as above */
};
struct netns_drops {
	const char *filter, *guard; /* name and if_name of the above; NULL: that table is not read */
};

enum drop_cause { DROP_INGRESS, DROP_EGRESS, DROP_SPOOFING, DROP_BANDWIDTH, DROP_BRIDGED, DROP_MAX };
extern const char *const drop_cause_names[];
struct drops {
	struct rec_int v[DROP_MAX]; /* packets; unset: the device has no such rule */
};
extern const struct rec_desc rec_drops;

/* --- answers of UDP servers --------------------------------------------------------------- */

/* The addresses of a pod from which a UDP server answers only with the help of netnsd/answer_table.c. */
#define MAX_ANSWER_ADDRESSES 48 /* one nftables rule compares them all, and its length is limited */
struct udp_answers {
	struct strlist addresses;
	struct strmap links;    /* in a request: address -> the link whose multicasts are answered from it */
	struct rec_bool is_due; /* in an allocation: netnsd has not confirmed these addresses yet */
};
extern const struct rec_desc rec_udp_answers;

/* --- rows of statd's tables --------------------------------------------------------------- */

#define TABLE_DEVICES     "networkdriver-dra-devices"
#define TABLE_ALLOCATIONS "networkdriver-dra-allocations"

/* TABLE_DEVICES */
struct device_row {
	char *name;
	char *manager;
	struct packed *dev;
	/* additional columns */
	struct device *device;
	char *pool; /* logical pool it is published in; NULL: not published */
	char *note; /* why it is not published, or which other pools match */
	struct multus_device *multus; /* as it is published for Multus; NULL: it is not */
	struct REC_LIST(struct device_fault) faults; /* the manager's, and those that statd finds */
	/* the device whose counters in the ResourceSlices it consumes, so that the scheduler does not give away both
	 * this one and a part of it; NULL: none */
	char *counter_set;
	struct packed *own_attributes; /* that the configuration gives it, as in a ResourceSlice; NULL: none */
};
extern const struct rec_desc rec_device_row;         /* all */
extern const struct rec_desc rec_device_row_statedb; /* the columns of the Cilium Network Driver */

/* Addresses that the attach must still check for conflicts: statd/steps/step_ask.c. */
struct address_probe {
	struct rec_int asked;    /* a bit for each address of the parameters */
	struct rec_int n_static; /* the first of them are the claim's own */
	struct rec_int since_ms; /* wall clock: the kernel listens since then; unset: it does not */
};

/* TABLE_ALLOCATIONS */
#define NO_LEASE_TEXT  "its address has no DHCP lease: " /* and why, at the end of Note */
#define NETNS_PATH_MAX 255 /* a longer one is not stored */
struct alloc_row {
	char *device_name;
	char *manager;
	struct packed *prepared_device;
	char *logical_pool;
	char *pod_uid;
	char *claim_uid;
	struct device_config *config;
	char *share_id;
	struct strmap consumed_capacity;
	/* additional columns */
	char *claim_namespace, *claim_name;
	char *pod_name;    /* of pod_uid, in the claim's namespace; NULL: unknown */
	char *request;     /* full reference */
	char *own_parameters; /* those that the claim sets, not its class: "vlan vf.trust" */
	char *dra_pool;    /* result.pool: the node */
	char *sandbox_id;  /* set while attached */
	char *pod_if_name; /* its name in that sandbox */
	char *netns_path;  /* of that sandbox, for nrihookd; NULL: unknown */
	struct REC_LIST(struct problem) problems; /* problem_set() changes it, and the columns that follow from it */
	char *problem;     /* last failure of attach, detach or free; it is only shown */
	struct device *prepared;
	struct REC_ENUM_OF(enum allocation_state) state;
	struct rec_int state_ms;    /* wall clock: in this state since */
	struct rec_bool unfinished; /* state_is_unfinished() */
	struct rec_bool not_restored; /* its manager cannot restore it; problem says why */
	struct rec_bool lease_lost;   /* its address has no DHCP lease; note says why */
	struct rec_bool pod_absent;   /* the runtime has listed no sandbox of its pod, and started none since */
	struct rec_bool files_due; /* the files of the claim's containers lack something of this row */
	struct rec_bool has_left;  /* it has been in a sandbox of pod_uid that has ended since */
	struct rec_int left_ms;    /* wall clock: then */
	char *pod_claim_name; /* of a claim that a template made, and which ends with its pod; else NULL */
	struct rec_bool is_of_limit; /* the scheduler made the claim for an extended resource; it ends with its pod, too */
	char *note;           /* what its manager had to say when it was attached */
	struct rec_int generation; /* of the claim as it was prepared */
	struct rec_int ready_ms;   /* wall clock: prepared since */
	/* Of its interface in the sandbox; wall clock: attached since. */
	struct rec_int attached_ms;
	char *mac;
	struct strlist addresses; /* "10.0.0.2/24" */
	/* Pods that may have it, by UID, where it is not known which one: pod_uid is "" then. */
	struct strlist pods;
	struct multus_device *multus; /* NULL: netclaim attaches it */
	char *not_clean; /* why it could not be detached or freed when it was to be; NULL: it was not tried */
	char *leased;    /* its address from a DHCP server, with the length of the subnet; one of config, too */
	struct rec_bool is_lease_new; /* no pod has used it yet, so the first attach need not ask the server */
	struct link_place *link; /* of the device's own link in the sandbox; NULL: none */
	struct row_filter *filter; /* NULL: it has none */
	/* for statd/plan/claim_follow.h */
	struct address_result *offer; /* routes and gateways from its plugin or DHCP server; NULL: it has neither */
	struct link_change *change;   /* NULL: its pod has all that config says */
	struct link_view *view;
	struct rec_int cluster_hash; /* of the cluster's subnets */
	struct udp_answers *answers; /* NULL: its link needs none */
	struct rec_bool is_inspection_due; /* statd/upkeep/inspection.h: no inspection has passed yet */
	struct address_probe *probe; /* NULL: no question is open */
};
extern const struct rec_desc rec_alloc_row;
extern const struct rec_desc rec_alloc_row_statedb;
/* The VLAN in which the node's kernel receives the frames of a macvlan, ipvlan or VLAN interface, or 0. */
int64_t alloc_row_host_vlan(const struct alloc_row *row);
/* Whether the device is a veth on a bridge of the node. */
bool alloc_row_is_on_bridge(const struct alloc_row *row);
/* Cilium drops the frames of VLANs that it does not know. It looks for their interfaces only at its start, and
 * netclaim creates one later, so only the wildcard 0 helps. */
#define ADVICE_VLAN_BYPASS "If the node runs Cilium, set bpf.vlanBypass to [0] in Cilium's chart"
#define STP_BLOCKS "the bridge runs STP, and does not forward for the pod's port yet"
#define ADVICE_STP "wait for twice the bridge's forward_delay, 30 seconds by default, or turn STP off on the bridge"
#define LACKS_UPLINK "the node's bridge has no working port except those of pods"
#define ADVICE_UPLINK "check that the node's adapter is a port of the bridge, and has a carrier"

/* A device that a claim sees and does not hold, because its request has adminAccess. Nothing is
 * changed for it, so other claims can hold or see the device at the same time. */
struct monitor_row {
	char *device_name, *share_id;
	char *request;
	char *dra_pool; /* result.pool: the node */
	char *claim_uid, *claim_namespace, *claim_name;
	char *pod_uid, *pod_name; /* NULL: several pods use the claim */
	char *pod_claim_name;     /* as in struct alloc_row */
	struct packed *attributes; /* for the workload, as they were when the claim was prepared */
	struct rec_int generation; /* of the claim */
	struct rec_int since_ms;   /* wall clock */
};
extern const struct rec_desc rec_monitor_row;

/* --- requests and results ----------------------------------------------------------------- */

struct empty {
	char unused;
};
extern const struct rec_desc rec_empty;

/* What a device manager can do beyond that of release 0.2.0. */
enum ability { ABILITY_PROBE, ABILITY_BONDS, ABILITY_DRIVERS, ABILITY_SURVEY, ABILITY_VERIFY, ABILITY_UPDATE, ABILITY_ANSWERS, ABILITY_INSPECT, ABILITY_NETKIT, ABILITY_MAX };
extern const char *const ability_names[];

struct manager_hello {
	const char *type; /* a manager's type, "netns", "netns-dhcp" or "ipam" */
	const char *version;
	const char *left_open; /* process_left_open() */
	struct rec_bool probes; /* release 0.3.0 has only this, and the abilities up to ABILITY_DRIVERS */
	struct strlist can;     /* ability_names, and those of later releases */
};
/* Also the request of manager.configure. */
struct manager_hello_result {
	json_t *config; /* the manager's section of deviceManagerConfigs; {} for the others */
	struct rec_bool offers_physical; /* a pool offers physical functions */
	struct rec_bool binds;           /* a pool lets functions be bound to another driver, or anew for a GUID */
	struct rec_bool repeats;         /* statd repeats a call whose answer is unfinished */
	struct rec_bool records;         /* statd has manager.record */
	const struct packed *record;     /* the last one; only in the answer to the hello */
};
struct manager_record {
	const struct packed *record; /* NULL: nothing is left to undo */
};

extern const struct rec_desc rec_device_list; /* the inventory */
#define DEVICE_LIST_MAX_DEVICES 4096 /* 64 slices of 64 */
#define DEVICE_LIST_MAX_FORMS   256  /* shared devices with numbered spares; they do not count as devices above */
/* Notes are read by people, all at once, in `statctl status`. */
#define DEVICE_LIST_MAX_NOTES   64
#define DEVICE_LIST_NOTE_SIZE   (2 * ERR_MESSAGE_MAX) /* an error message, and as much around it */
struct device_list {
	struct REC_LIST(struct device) devices;
	struct strlist notes; /* what an operator should know, a sentence each: all of them */
	struct strlist lacks; /* those of the notes that name a part of the configuration which is not in effect */
};

struct alloc_list {
	struct REC_LIST(struct device_alloc) allocations;
};
struct restore_verdict {
	struct device *device; /* rebuilt, or NULL and then error */
	char *error;
	char *if_name, *mac; /* of its link in the sandbox; if_name NULL: that may need an attach */
	struct strlist addresses; /* of that link */
};
struct restore_result {
	struct REC_LIST(struct restore_verdict) verdicts; /* one each, in order */
};

/* An unfinished call is repeated after its device was recorded. So a manager can have something recorded before it goes on, and
 * serve other pods while a driver is slow. */
struct device_result {
	struct device *device; /* prepared */
	char *unfinished;      /* what it waits for; NULL: it is done */
	char *note;            /* what the pod's user should know; NULL: nothing */
};
struct device_free_result {
	char *unfinished;
};

/* A device whose link has appeared on the host, or which is suspected of another change. */
struct device_appeared {
	const char *name;
};

#define NAMES_ARE_INVALID "pod interface allocations is invalid"
struct name_list {
	struct strlist names;
	struct strlist claim_uids; /* links that carry the mark of one of these do not count */
	struct strlist numbered;   /* those of names for which statd can choose another number */
};
struct name_list_result {
	struct strlist taken; /* those of numbered that the pod has */
};

/* Audit: what in the kernel carries a mark of ours and belongs to no claim of the list. */
struct device_audit {
	struct strlist claim_uids;
};
struct device_audit_result {
	struct REC_LIST(struct device_alloc) leftovers; /* such that device.free undoes each */
};

#define MAX_CLUSTER_SUBNETS 32 /* of the configuration, and as many of Services */

/* Another claimed link of the same pod. */
struct other_link {
	const char *if_name;
	struct device_config *config;
};

/* Attach: the manager finds the link on the host (or, after a crash in the middle, in the
 * namespace already), moves it in, names it and brings it up. One that was kept down is brought
 * up by a second call. One that is up already gets what has changed. Detach takes the same. */
struct device_attach {
	struct device_alloc *allocation;
	const char *if_name; /* final name in the pod */
	const char *sandbox_id;
	struct rec_bool keep_down; /* it is not to be up before its sysctls are set */
	struct rec_bool may_be_there; /* it was attached to this sandbox before */
	struct strlist cluster_subnets; /* which the pod keeps reaching by its own interface */
	struct rec_bool guess_pods;     /* they lack the subnet of the pods */
	struct strlist service_addresses; /* spans of load balancer and external addresses, kept like cluster_subnets */
	/* only for a manager with ABILITY_UPDATE */
	struct rec_bool lacks_services; /* cluster_subnets is incomplete, so no rule is removed */
	struct rec_bool in_place; /* the link is neither created nor moved: ERR_NOT_FOUND if the pod lacks it */
	struct link_change *change;
	struct REC_LIST(struct other_link) others;
	struct name_list *check;    /* the request of a device.check to do first, or NULL */
	struct device_probe *probe; /* the request of a device.probe to do afterwards, or NULL */
};
struct device_attach_result {
	char *if_name;
	struct rec_bool was_there; /* it had been attached before: nothing was changed */
	/* The prepared device, if some of it is known only now. Its containers' files are written anew. */
	struct device *device;
	char *note; /* what the pod's user should know; NULL: nothing */
	/* of the interface as it is now; unset: unknown */
	char *mac;
	struct strlist addresses; /* "10.0.0.2/24" */
	char *member;            /* of a member of a bond: the name of its own link; if_name is the bond's */
	struct link_place *link; /* NULL: it has none, or unknown */
	struct link_view *view;  /* NULL: the link does not depend on the node */
	char *outdated;          /* why a link that was there lacks a part of the change; NULL: it has all */
	struct device_probe_result *probed;
	struct udp_answers *answers; /* NULL: unchanged */
};

/* The RDMA device of an attached link follows it. */
struct device_rdma {
	struct device_alloc *allocation;
	const char *if_name;      /* of the link in the pod */
	struct strlist addresses; /* of that link */
};

/* Probe: whether an attached link can be used yet. If so, the manager announces its addresses. */
struct device_probe {
	const char *if_name;
	struct rec_bool ipv6;  /* its addresses of IPv6 must not be tentative */
	struct rec_bool slaac; /* one of them must be from a router's advertisement */
};
enum link_wait { LINK_WAIT_NOTHING, LINK_WAIT_CARRIER, LINK_WAIT_DAD, LINK_WAIT_ROUTER };
extern const char *const link_wait_names[];
struct device_probe_result {
	struct REC_ENUM_OF(enum link_wait) waits_for;
	struct strlist addresses; /* as in struct device_attach_result */
};

/* Survey: what the node has of the addresses in an allocation's parameters. */
struct device_survey {
	struct device_alloc *allocation;
	struct rec_int hash; /* of the last answer of any manager */
};
struct device_survey_result {
	struct rec_int hash;
	struct strlist addresses, next_hops; /* of the node, in spans; left out if the hash is that of the request */
	/* of the allocation's addresses: */
	struct strlist near;   /* those in a subnet of the node */
	struct strmap holders; /* address -> link of the node that has it */
	struct strlist shared; /* those whose holder is in the device's network */
};

/* One round of asking whether other hosts have addresses. It returns the answers to the rounds before it. */
struct device_ask {
	struct strlist addresses;
	struct rec_bool is_first; /* what the kernel remembers does not count */
	struct rec_bool is_last;  /* nothing more is sent */
	struct device_alloc *allocation; /* device.ask: its uplink asks for what is in no subnet of the node; may be NULL */
	const char *if_name;             /* device.solicit: the link that asks */
	struct strmap hosts; /* address -> MAC address, for those that are asked by unicast */
};
struct device_ask_result {
	struct strmap answers; /* address -> MAC address of the host that has it */
	char *no_carrier;      /* a link that could not ask; NULL: all could */
};

/* Inspect: one round of checking a link in a running pod (statd/upkeep/inspection.h). api_inspect.c describes the members. */
struct device_inspect {
	struct device_alloc *allocation;
	const char *if_name;
	struct rec_int round;
	struct rec_bool asks_rivals, announces;
	const char *destination;
};
struct link_findings {
	struct rec_bool is_up, has_carrier, is_bridged, is_stp_blocked, lacks_uplink;
	struct rec_int mtu;
	struct strlist addresses;
	struct strmap rivals;
	char *other_subnet, *router, *router_mac;
	struct rec_bool router_answers, router_answers_node;
	/* of the destination */
	char *route_link, *route_gateway;
	struct rec_bool route_is_own, next_hop_is_silent, is_node, is_local_pod;
};
struct diagnose_request {
	const char *claim_uid, *device, *share_id, *destination;
};

/* Traffic, as the pod sees it: RX is what it has received. */
enum counter {
	COUNTER_RX_BYTES,
	COUNTER_RX_PACKETS,
	COUNTER_RX_DROPS,
	COUNTER_RX_ERRORS,
	COUNTER_TX_BYTES,
	COUNTER_TX_PACKETS,
	COUNTER_TX_DROPS,
	COUNTER_TX_ERRORS,
	COUNTER_MAX
};
struct counters {
	struct rec_int v[COUNTER_MAX]; /* unset: it is not counted */
};

#define DEVICE_COUNT_MAX 32 /* devices of one call: an attach may wait behind it */
struct counted_device {
	char *name;
	struct link_place *link; /* NULL: its port counts for it */
};
struct device_count {
	struct REC_LIST(struct counted_device) devices;
};
struct device_traffic {
	struct counters *counters; /* NULL: there are none */
	char *problem;             /* why they could not be read */
	struct rec_bool carrier;   /* of a link */
	char *if_name;             /* that it has now */
};
struct device_count_result {
	struct REC_LIST(struct device_traffic) devices; /* one each, in order */
};

struct link_addresses {
	struct strlist addresses;
};

/* Verify: whether a prepared device still is as it was set up and attached. */
struct device_verdict {
	char *lost;                  /* what has happened to it; NULL: nothing */
	struct rec_bool is_back;     /* a recover or an attach would give it something that it lacks, also if it is not lost */
	char *impaired;              /* why the device is impaired, or NULL */
	struct rec_bool wants_watch; /* device.watch is to follow */
	struct rec_bool is_outdated; /* the manager's view differs from that of the allocation */
	struct link_addresses *link; /* of a link whose routers are watched; else NULL */
};

/* Reclaim: the sandbox that held the device has ended, and no process has a descriptor of its namespace. */
struct device_reclaim_result {
	/* nothing of the device is on the host, which is right if its link ended with its namespace;
	 * whether that has ended the manager cannot tell */
	struct rec_bool not_found;
};

enum netns_protocol {
	NETNS_ROUTE,
	NETNS_GENERIC,
	NETNS_DHCP, /* a packet socket for the answers of DHCP servers on one link */
	NETNS_RDMA,
};
extern const char *const netns_protocol_names[];
struct netns_socket {
	struct REC_ENUM_OF(enum netns_protocol) protocol;
	const char *if_name; /* of NETNS_DHCP */
};
struct netns_rdma {
	struct rec_int index; /* of the RDMA device */
};
/* Directories with settings for each interface: conf and neigh of a family. */
struct netns_sysctl {
	const char *if_name;
	struct REC_LIST(struct sysctl_setting) settings;
};

/* An address from a process that gives them out, for one device of a claim. The process keeps it for the
 * same id, also over restarts, until address.keep does not name that. */
struct address_take {
	char *id;            /* "<claim's UID>.<device, or ID of its share>" */
	char *pool;          /* of the node's configuration */
	struct packed *ipam; /* its settings, as the plugin understands them */
	char *pod_namespace, *pod_name, *pod_uid; /* for the plugin's own records; the name may be NULL */
	char *if_name; /* of the device in the pod; NULL: "net1", as in the records of release 0.2.0 */
};
#define DHCP_NO_ANSWER "no DHCP server has answered" /* the whole message of that failure */
struct address_result {
	struct strlist addresses; /* "10.0.0.2/24" */
	struct REC_LIST(struct route_option) routes;
	struct strlist gateways; /* the routers of their subnets */
	/* of DHCP */
	struct rec_int mtu;
	char *client_mac; /* if the request has an IAID */
	struct rec_int seconds;        /* of the lease */
	struct rec_bool is_unanswered; /* no server has answered, so this is the earlier lease; only addresses is set */
};
/* Whether ipam-cni can call these plugins. */
struct address_plugins {
	struct strlist types;
};
struct address_plugins_result {
	struct strlist lacks; /* a sentence for each that it cannot */
};
extern const struct rec_desc rec_address_take, rec_address_result;
struct address_keep {
	struct strlist ids;        /* of all that is in use; everything else is given back */
	struct strlist claim_uids; /* claims whose devices are unknown, and may have any */
};

/* An address from a DHCP server. Each call has a packet socket of the device's link: netns.socket. */
struct address_device {
	char *id; /* as in address.take */
	/* With it the client identifier has the form of RFC 4361, with the link's MAC address. Without, it is id. */
	struct rec_int iaid;
	struct rec_bool broadcast; /* the link receives nothing else before it has an address */
	struct strlist taken; /* addresses that other devices have, and that are declined */
	struct strlist of_node; /* the node's addresses and next hops, in spans; none of them is requested */
	char *client_mac; /* stands for the link's address in all messages; NULL: none does */
	char *host_name;  /* NULL: none is sent */
	struct rec_bool has_plain_id; /* the client identifier is the MAC address alone: RFC 2132, 9.14 */
	char *address;          /* of an earlier lease, which is asked for; NULL: there was none */
	struct rec_int seconds; /* that are left of it; unset: unknown */
};
struct address_leased {
	char *id, *address;
	struct rec_int iaid; /* both as of address.lease; without client_mac the client identifier is id */
	char *client_mac;
	char *host_name;
	struct rec_bool has_plain_id;
	struct rec_int seconds;      /* that are left of the lease; unset: unknown */
	struct rec_bool is_withheld; /* the link waits for the address, so a server is asked at once */
};
struct address_lost {
	char *id, *reason;       /* NULL: there is a lease */
	struct rec_bool is_over; /* with a reason: the lease has ended or is refused, and is not only unconfirmed */
	struct rec_bool is_overdue; /* with a reason: the lease still runs, but is not renewed */
	struct rec_int seconds;  /* without a reason: of the lease, if a server has just granted it */
};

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
#define ATTRIBUTE_BOND_MEMBER "bondMember" /* of a member of a bond: its own link; if_name is the bond */
struct prepared_device {
	char *request; /* full reference: "req" or "req/sub" */
	char *pool, *device, *share_id;
	char *if_name;
	char *mac;                /* of the interface in the pod; NULL: not known yet */
	struct strlist addresses; /* of that interface: "10.0.0.2/24" */
	struct packed *attributes;
	struct multus_device *multus; /* NULL: netclaim attaches it */
	struct rec_bool monitor;      /* the claim only sees it: there is nothing to attach */
	struct device_access *access; /* NULL: its containers get only the metadata file */
};
struct claim_prepare_result {
	char *pod_claim_name; /* set for claims made from a template */
	struct REC_LIST(
		struct prepared_device) devices; /* in the order of the allocation results */
};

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

struct pod_attach {
	const char *pod_uid, *sandbox_id, *pod_name, *pod_namespace;
	struct strlist claims; /* claims of ours that its containers were given, as in pod_ref */
	const char *netns_path; /* as the runtime names the namespace; statd only stores it */
	struct rec_bool sealed; /* the sandbox has its own network stack, which takes no further interface */
	struct strlist ips;     /* of the sandbox, as the runtime has them: the pod has no influence on them */
};
struct pod_attach_result {
	struct rec_int devices; /* that are in the sandbox now */
	struct strlist claims;  /* of the pod, all of whose devices it has, as in pod_ref */
};
struct pod_detach {
	const char *pod_uid, *sandbox_id;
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
};
struct run_end {
	const char *uid; /* may be NULL: that of the connection's command */
};
struct run_result {
	struct REC_LIST(struct prepared_device) devices;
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
	struct rec_bool lacks_netns; /* pod.sync: the runtime does not say which namespace it has */
};
struct pod_sync {
	struct REC_LIST(struct pod_ref)
		pods; /* every live sandbox with a network namespace of its own */
	struct strlist host_pods; /* UIDs of the pods on the host's network */
};
struct pod_sync_result {
	struct strlist sandbox_ids; /* of those that have allocations: attach these now */
	struct strmap netns_paths;  /* sandbox ID -> path, of those that lack it and had one when they were attached */
};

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
	char *bond;    /* that this link is a member of; NULL: none */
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
	struct strlist missing; /* what keeps the node from serving, a sentence each */
	struct strlist notes;   /* what a user should know besides, a sentence each */
	struct strlist left_open; /* what the kernel cannot restrict, and for which processes */
	struct rec_int devices, allocations, revision;
	struct rec_int status_due; /* claims whose status in the store is still to be written */
	struct rec_int attach_due; /* prepared devices that their pod does not have yet */
	struct rec_int repeats_due; /* steps that a daemon has not answered, and that statd repeats */
	struct REC_LIST(struct status_peer) peers;
	struct REC_LIST(struct status_calls) calls; /* to an API server, since the start */
	const char *server; /* version of the API server; NULL: there is none, or it is unknown */
	struct REC_LIST(struct status_feature) features; /* of the API server */
};

struct pool_status {
	const char *name;
	struct packed *filter;
	struct strlist devices, allocated; /* names; allocated is a part of devices */
	struct strlist offer;
	const char *why_empty;
	struct packet_filter packets;
	struct rec_bool anti_spoofing;
};
extern const struct rec_desc rec_pool_status;
struct pools_result {
	struct REC_LIST(struct pool_status) pools;
	struct strlist unmatched; /* devices that no pool takes */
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

/* --- methods ------------------------------------------------------------------------------ */

enum api_method {
	/* manager or netnsd -> statd, manager.sock */
	API_MANAGER_HELLO,
	API_MANAGER_DEVICES,
	API_MANAGER_APPEARED,
	API_MANAGER_SUSPECTS,
	API_MANAGER_RECORD,
	/* statd -> manager */
	API_MANAGER_CONFIGURE,
	API_DEVICE_RESTORE,
	API_DEVICE_OBSERVE,
	API_DEVICE_SETUP,
	API_DEVICE_RECOVER,
	API_DEVICE_FREE,
	API_DEVICE_CHECK,
	API_DEVICE_ATTACH,
	API_DEVICE_PROBE,
	API_DEVICE_SURVEY,
	API_DEVICE_ASK,
	API_DEVICE_ASK_ALONE,
	API_DEVICE_RDMA,
	API_DEVICE_DETACH,
	API_DEVICE_RECLAIM,
	API_DEVICE_VERIFY,
	API_DEVICE_WATCH,
	API_DEVICE_INSPECT,
	API_DEVICE_AUDIT,
	API_DEVICE_COUNT,
	/* statd -> netnsd */
	API_NETNS_SOCKET,
	API_NETNS_CREATE,
	API_NETNS_SYSCTL,
	API_NETNS_RDMA,
	API_NETNS_FILTER,
	API_NETNS_GUARD,
	API_NETNS_ANSWERS,
	API_NETNS_DROPS,
	/* statd -> ipam-cni */
	API_ADDRESS_TAKE,
	API_ADDRESS_PLUGINS,
	API_ADDRESS_KEEP, /* and ipam-dhcp */
	/* statd -> ipam-dhcp */
	API_ADDRESS_LEASE,
	API_ADDRESS_RENEW,
	API_ADDRESS_RELEASE,
	/* ipam-dhcp -> statd, front.sock */
	API_ADDRESS_LOST,
	/* draplugind, nrihookd -> statd, front.sock */
	API_FRONT_HELLO,
	API_FRONT_STATE,
	API_CLAIM_PREPARE,
	API_CLAIM_UNPREPARE,
	API_POD_ATTACH,
	API_POD_DETACH,
	API_POD_SYNC,
	API_POD_CHECK,
	/* netclaim-run -> statd, front.sock */
	API_RUN_START,
	API_RUN_END,
	/* statd -> draplugind, nrihookd */
	API_FRONT_READY,
	API_CLAIM_EXPECTED,
	API_CLAIM_CHANGED,
	API_DEVICES_HEALTH,
	/* anyone in the group -> statd, query.sock */
	API_TABLE_LIST,
	API_TABLE_WATCH,
	API_STATUS,
	API_POOLS,
	API_HISTORY,
	API_MONITORS,
	API_TRAFFIC,
	API_DIAGNOSE,
	/* statd -> a watcher */
	API_TABLE_EVENT,
	API_METHOD_MAX
};

struct api_method_info {
	const char *name, *from, *to;
	const struct rec_desc *request, *result; /* result NULL: a notification */
	unsigned deadline_ms;
	unsigned request_fds, result_fds;
	bool repeatable; /* the same call again does no harm */
	const char *doc;
};

const struct api_method_info *api_method_info(enum api_method method);
/* API_METHOD_MAX if there is none of this name. */
enum api_method api_method_parse(const char *name, size_t len);
