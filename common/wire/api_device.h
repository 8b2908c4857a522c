/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Devices, allocations and the rows of statd's tables: the records that all sockets share. */

#include "common/parameters/link_options.h"
#include "common/record/rec.h"
#include "common/wire/access.h"
#include "common/wire/allocation_state.h"
#include "common/wire/file_numbers.h"
#include "common/wire/next_hops.h"
#include "common/wire/problems.h"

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
	char *mac; /* that its interface will have in the pod, if nothing else is asked for; NULL: not known */
	struct packed *state; /* the manager's own; statd stores and shows it, never reads it */
	struct packed *attributes; /* name -> {"string": …}, {"int": …}, {"bool": …} or
				      {"version": …} */
	struct packed *capacity;   /* name -> {"value": …, "requestPolicy": …} */
	struct REC_ENUM_OF(
		enum device_form) form; /* unset: offered, whatever the API server supports */
	struct rec_bool allow_multiple;
	/* how it was before its setup cannot be read from it afterwards: device.observe comes first, and
	 * its answer is recorded */
	struct rec_bool observe;
	struct rec_bool
		infiniband; /* a virtual function of InfiniBand, which a pool must offer by name */
	struct rec_bool shares_mac; /* with its parent and the other children */
	/* A claim gets a device or parts of it, never both. */
	char *part_of; /* name of the device that this one is a part of; NULL: none */
	char *parent; /* name of the device that it is a child of, which therefore stays on the host; NULL: none */
	struct rec_int
		parts; /* the number of parts that it can have; unset: it is no such device */
	/* attribute's name -> [text, …]: further values that pool filters find it by, as the
	 * alternative names of an interface; not published */
	struct packed *alternatives;
	struct REC_LIST(struct device_fault) faults; /* each kind once */
	struct device_needs
		*needs; /* of a prepared device; NULL: its containers need no file of it */
};
extern const struct rec_desc rec_device;

/* Whether its containers get files that have a number of the kernel's in their names. */
static inline bool device_has_files(const struct device *device)
{
	return device->needs && (device->needs->vfio.v || device->needs->rdma);
}
/* The PCI function that has those files: the device, or the adapter of its parent. The caller frees it; NULL: none. */
char *device_function(const struct device *device);

/* A device whose link a CNI plugin moves into the pod, called by Multus, and not netclaim. Multus finds it by these two texts. */
#define MULTUS_RESOURCE_NAME                                                                   \
	"k8s.cni.cncf.io/resourceName" /* attributes of the published device */
#define MULTUS_DEVICE_ID "k8s.cni.cncf.io/deviceID"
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
	struct file_numbers files; /* that its containers may have */
	/* those of other allocations; only for setup, recover, attach and rdma */
	struct file_numbers taken_files;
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
	struct rec_int
		mtu; /* the most that the link's parent allows; unset: it has no parent */
};
extern const struct rec_desc rec_link_view;

enum sysctl_family { SYSCTL_IPV4, SYSCTL_IPV6, SYSCTL_NEIGH_IPV4, SYSCTL_NEIGH_IPV6 };
extern const char *const sysctl_family_names[];
struct sysctl_setting {
	struct REC_ENUM_OF(enum sysctl_family) family;
	const char *leaf;
	const char *value; /* NULL: that of a new interface */
	struct rec_bool
		if_present; /* it is no error if the kernel does not have it for the interface */
};
extern const struct rec_desc rec_sysctl_setting;

/* What has changed in the description of a link, and may not be in force in its pod yet. */
#define CHANGE_NODE       "node"
#define CHANGE_CLUSTER    "clusterSubnets"
#define CHANGE_ROUTER     "gateway"
#define CHANGE_LEASE      "lease"
#define CHANGE_ADVERTISED "advertisements" /* the link no longer takes them */
/* The link's MTU has been too small for IPv6. When it rises, the kernel gives the link IPv6 with default sysctls. */
#define CHANGE_IPV6_RESET "ipv6Reset"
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
	struct rec_int
		netns_id; /* the host's number for the pod's namespace, valid until that ends */
	struct rec_int ifindex;
	char *identity; /* its device on a bus, or its kind: a pod can change neither */
};
extern const struct rec_desc rec_link_place;

/* --- packet filters ----------------------------------------------------------------------- */

/* What an allocation's pool and claim have last asked for; unset: nothing. It outlasts the pool. */
struct row_filter {
	struct rec_int rules;         /* packet_filter_hash() of its pool, or RULES_OF_CLAIM */
	struct rec_int anti_spoofing; /* GUARDS_* */
};
extern const struct rec_desc rec_row_filter;
#define RULES_OF_CLAIM 1 /* the pool has none */
#define GUARDS_ALL     1 /* antiSpoofing */
#define GUARDS_MAC     2 /* macSpoofCheck */

/* --- answers of UDP servers --------------------------------------------------------------- */

/* The addresses of a pod from which a UDP server answers only with the help of netnsd/tables/answer_table.c. */
#define MAX_ANSWER_ADDRESSES                                                                   \
	48 /* one nftables rule compares them all, and its length is limited */
struct udp_answers {
	struct strlist addresses;
	struct strmap
		links; /* in a request: address -> the link whose multicasts are answered from it */
	struct strmap direct; /* address -> the peers whose answers have it without help */
	struct rec_int
		revision; /* in an allocation: of a pod's rows, the one with the highest has the valid `direct` */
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
	char *pool;                   /* logical pool it is published in; NULL: not published */
	char *note;                   /* why it is not published, or which other pools match */
	struct multus_device *multus; /* as it is published for Multus; NULL: it is not */
	struct REC_LIST(
		struct device_fault) faults; /* the manager's, and those that statd finds */
	/* the device whose counters in the ResourceSlices it consumes, so that the scheduler does not give away both
	 * this one and a part of it; NULL: none */
	char *counter_set;
	struct packed *
		own_attributes; /* that the configuration gives it, as in a ResourceSlice; NULL: none */
};
extern const struct rec_desc rec_device_row; /* all */
extern const struct rec_desc
	rec_device_row_statedb; /* the columns of the Cilium Network Driver */

/* Addresses that the attach must still check for conflicts: statd/steps/step_ask.c. */
struct address_probe {
	struct rec_int asked; /* bit i is set if interface.addresses[i] was probed */
	struct rec_int
		since_ms; /* wall clock: the kernel listens since then; unset: it does not */
};

/* TABLE_ALLOCATIONS */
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
	char *pod_name;       /* of pod_uid, in the claim's namespace; NULL: unknown */
	char *request;        /* full reference */
	char *own_parameters; /* those that the claim sets, not its class: "vlan vf.trust" */
	char *dra_pool;       /* result.pool: the node */
	char *sandbox_id;     /* set while attached */
	char *pod_if_name;    /* its name in that sandbox */
	char *netns_path;     /* of that sandbox, for nrihookd; NULL: unknown */
	struct REC_LIST(struct problem) problems; /* problem_set() changes it */
	char *problem; /* for scripts: the failure or loss among them */
	struct device *prepared;
	struct REC_ENUM_OF(enum allocation_state) state;
	struct rec_int state_ms; /* wall clock: in this state since */
	struct rec_bool
		pod_absent; /* the runtime has listed no sandbox of its pod, and started none since */
	struct rec_bool
		files_due; /* the files of the claim's containers lack something of this row */
	struct rec_bool has_open_gate; /* those files were written after its attach */
	struct rec_bool
		is_of_limit; /* the scheduler made the claim for an extended resource; it ends with its pod */
	struct rec_bool has_left; /* it has been in a sandbox of pod_uid that has ended since */
	struct rec_bool is_bridged; /* as in struct device_attach_result */
	struct rec_int left_ms;     /* wall clock: when it has left */
	char *pod_claim_name; /* of a claim that a template made, and which ends with its pod; else NULL */
	struct rec_int generation; /* of the claim as it was prepared */
	struct rec_int ready_ms;   /* wall clock: prepared or repaired since */
	/* Of its interface in the sandbox; wall clock: attached since. */
	struct rec_int attached_ms;
	struct rec_int carrier_ms;   /* wall clock: when its carrier last returned */
	struct rec_int recovered_ms; /* the same for its router or its lease */
	char *mac;
	struct strlist addresses; /* "10.0.0.2/24" */
	/* Pods that may have it, by UID, where it is not known which one: pod_uid is "" then. */
	struct strlist pods;
	struct multus_device *multus; /* NULL: netclaim attaches it */
	char *leased; /* its address from a DHCP server, with the length of the subnet; one of config, too */
	struct rec_int
		lease_end_ms; /* of that lease, by now_ms(); unset: only the wall clock's end is known */
	struct link_place *link;   /* of the device's own link in the sandbox; NULL: none */
	struct row_filter *filter; /* NULL: it has none */
	struct rec_bool
		is_guarded; /* guard_wanted() in statd/plan/claim_guard.h; it outlasts the pool */
	char *unguarded; /* why the kernel has refused the default guard, or egress for packet sockets; or NULL */
	struct file_numbers files; /* statd/allocations/given_files.h */
	/* for statd/plan/claim_follow.h */
	struct address_result *
		offer; /* routes and gateways from its plugin or DHCP server; NULL: it has neither */
	struct link_change *change; /* NULL: its pod has all that config says */
	struct link_view *view;
	struct rec_int cluster_hash; /* of the cluster's subnets */
	struct udp_answers *answers; /* NULL: its link needs none */
	struct row_routers *routers; /* NULL: no inspection has found a router or gateway */
	struct address_probe *probe; /* NULL: no probe awaits an answer */
	struct rec_bool
		is_lease_new; /* no pod has used `leased` yet, so the first attach need not ask the server */
	struct rec_bool
		is_probed; /* no host has answered for any of its addresses, and no pod has used them yet */
	struct rec_bool
		is_inspection_due; /* statd/observer/inspection.h: no inspection has passed yet */
	/* Set while it has PROBLEM_ALTERED. True if the pod cannot reach its network because of that. */
	struct rec_bool is_cut_off;
	struct rec_bool
		lacks_host_route; /* PROBLEM_INCOMPLETE says why the node has no route to its link */
	struct rec_bool is_note_harmless; /* as in struct device_attach_result */
	struct rec_bool
		has_old_routes; /* its sandbox has routes that netclaim cannot convert */
};
extern const struct rec_desc rec_alloc_row;
extern const struct rec_desc rec_alloc_row_statedb;
static inline bool row_is_unfinished(const struct alloc_row *row)
{
	return state_is_unfinished(row->state.v);
}
/* The VLAN in which the node's kernel receives the frames of a macvlan, ipvlan or VLAN interface, or 0. */
int64_t alloc_row_host_vlan(const struct alloc_row *row);
/* The node's link by which a child or a VF sends; NULL for other devices. The caller frees it. */
char *device_parent_name(const struct device *device);
/* Whether the device is a veth on a bridge of the node. */
bool alloc_row_is_on_bridge(const struct alloc_row *row);
/* Cilium drops the frames of VLANs that it does not know. It looks for their interfaces only at its start, and
 * netclaim creates one later, so only the wildcard 0 helps. */
#define ADVICE_VLAN_BYPASS                                                                     \
	"If the node runs Cilium, set bpf.vlanBypass to [0] in Cilium's chart"
#define STP_BLOCKS "the bridge runs STP, and does not forward for the pod's port yet"
#define ADVICE_STP                                                                             \
	"wait for twice the bridge's forward_delay, 30 seconds by default, or turn STP off on the bridge"
#define LACKS_UPLINK  "the node's bridge has no working port except those of pods"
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
	struct packed
		*attributes; /* for the workload, as they were when the claim was prepared */
	struct rec_int generation; /* of the claim */
	struct rec_int since_ms;   /* wall clock */
};
extern const struct rec_desc rec_monitor_row;
