/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The records of the methods manager.* and device.*, between statd and the device managers. */

#include "common/wire/api_device.h"
#include "common/wire/lack.h"

struct manager_hello {
	const char *type; /* a manager's type, "netns", "netns-dhcp" or "ipam" */
	const char *version;
	const char *left_open; /* process_left_open() */
};
/* Also the request of manager.configure. */
struct manager_hello_result {
	json_t *config; /* the manager's section of deviceManagerConfigs; {} for the others */
	struct rec_bool offers_physical; /* a pool offers physical functions */
	struct rec_bool inherits;        /* a pool has addressing: Inherit */
	struct rec_bool
		binds; /* a pool lets functions be bound to another driver, or anew for a GUID */
	const struct packed *record; /* the last one; only in the answer to the hello */
	/* The peer is `statctl plan`, and another manager may be at work on this node. The manager must change nothing on the host. */
	struct rec_bool plans;
};
struct manager_record {
	const struct packed *record; /* NULL: nothing is left to undo */
};

extern const struct rec_desc rec_device_list; /* the inventory */
#define DEVICE_LIST_MAX_DEVICES 4096          /* 64 slices of 64 */
#define DEVICE_LIST_MAX_FORMS                                                                  \
	256 /* shared devices with numbered spares; they do not count as devices above */
/* Notes are read by people, all at once, in `statctl status`. */
#define DEVICE_LIST_MAX_NOTES 64
#define DEVICE_LIST_NOTE_SIZE                                                                  \
	(2 * ERR_MESSAGE_MAX) /* an error message, and as much around it */
struct device_list {
	struct REC_LIST(struct device) devices;
	struct strlist notes; /* what an operator should know, a sentence each: all of them */
	struct lacks
		lacks; /* those of the notes that name a part of the configuration which is not in effect */
};

struct alloc_list {
	struct REC_LIST(struct device_alloc) allocations;
};
struct restore_verdict {
	struct device *device; /* rebuilt, or NULL and then error */
	char *error;
	char *if_name,
		*mac; /* of its link in the sandbox; if_name NULL: that may need an attach */
	struct strlist addresses; /* of that link */
};
struct restore_result {
	struct REC_LIST(struct restore_verdict) verdicts; /* one each, in order */
};

/* An unfinished call is repeated after its device was recorded. So a manager can have something recorded before it goes on, and
 * serve other pods while a driver is slow. */
struct device_result {
	struct device *device;     /* prepared */
	char *unfinished;          /* what it waits for; NULL: it is done */
	char *note;                /* what the pod's user should know; NULL: nothing */
	struct file_numbers files; /* that containers would get now */
};
struct device_free_result {
	char *unfinished;
};

/* A device whose link has appeared on the host, or which is suspected of another change. */
struct device_appeared {
	const char *name;
};

struct name_list {
	struct strlist names;
	struct strlist claim_uids; /* links that carry the mark of one of these do not count */
	struct strlist numbered; /* those of names for which statd can choose another number */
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

/* How far a call of device.attach takes a link. From ATTACH_BRING_UP on, the link is neither created nor moved, and the call
 * fails with ERR_NOT_FOUND if the pod lacks it. */
enum attach_stage {
	ATTACH_ENTER, /* creates the link in the pod or moves it there, and brings it up */
	ATTACH_DOWN, /* the same, but a new link stays down until it has its sysctls and tables */
	ATTACH_BRING_UP, /* completes such a link */
	ATTACH_UPDATE, /* gives a running pod's link what has changed; one that the pod has set down stays down */
	ATTACH_PROBE, /* only answers the request's probe */
};

/* Attach: the manager finds the link on the host (or, after a crash in the middle, in the
 * namespace already), moves it in, names it and brings it up. One that was kept down is brought
 * up by a second call. One that is up already gets what has changed. Detach takes the same. */
/* Of a trial: the stand-in is a link without addresses on the device's real network. */
struct lan_probe {
	char *mac; /* NULL if it cannot have its own */
};
struct device_attach {
	struct device_alloc *allocation;
	const char *if_name; /* final name in the pod */
	const char *sandbox_id;
	struct REC_ENUM_OF(enum attach_stage) stage;
	struct rec_bool
		is_trial; /* the device is not set up, and an empty namespace gets a stand-in for its link */
	struct lan_probe *lan_probe;
	struct rec_bool may_be_there;   /* it was attached to this sandbox before */
	struct strlist cluster_subnets; /* which the pod keeps reaching by its own interface */
	struct rec_bool guess_pods;     /* they lack the subnet of the pods */
	struct strlist
		service_addresses; /* spans of load balancer and external addresses, kept like cluster_subnets */
	struct rec_bool has_nodes; /* service_addresses includes the nodes and the API server */
	struct strlist node_addresses; /* otherwise these have them, for links without RDMA */
	/* Of a detach that the adapter refuses for the moment. true: the answer is unfinished; false: it fails. */
	struct rec_bool is_repeated;
	struct rec_bool
		lacks_services; /* cluster_subnets is incomplete, so no rule is removed */
	struct link_change *change;
	struct REC_LIST(struct other_link) others;
	struct name_list *check;    /* the request of a device.check to do first, or NULL */
	struct device_probe *probe; /* to do afterwards, or NULL */
	struct strlist
		restore; /* addresses that an update restores, if the link has lost no others */
};
static inline bool attach_enters(const struct device_attach *a)
{
	return a->stage.v <= ATTACH_DOWN;
}
static inline bool attach_keeps_down(const struct device_attach *a)
{
	return a->stage.v == ATTACH_DOWN || a->stage.v == ATTACH_UPDATE;
}

struct device_attach_result {
	char *if_name;
	struct rec_bool was_there; /* it had been attached before: nothing was changed */
	/* The prepared device, if some of it is known only now. Its containers' files are written anew. */
	struct device *device;
	char *note; /* what the pod's user should know; NULL: nothing */
	struct rec_bool
		lacks_host_route; /* the note says why the node has no route to the link */
	struct rec_bool is_note_harmless; /* the note names nothing that the claim requires */
	/* of the interface as it is now; unset: unknown */
	char *mac;
	struct strlist addresses; /* "10.0.0.2/24" */
	/* The pod has made it a port of a bridge. mac and addresses are then the configured ones, which a guest has. */
	struct rec_bool is_bridged;
	char *member; /* of a member of a bond: the name of its own link; if_name is the bond's */
	struct link_place *link; /* NULL: it has none, or unknown */
	struct link_view *view;  /* NULL: the link does not depend on the node */
	char *outdated; /* why a link that was there lacks a part of the change; NULL: it has all */
	struct device_probe_result *probed;
	struct udp_answers *answers; /* NULL: unchanged */
	struct rec_bool
		has_restored; /* false: that has failed; unset: there was nothing to restore */
	struct device_try_result *tried;
};

struct device_try_result {
	struct rec_bool
		has_link; /* the namespace has a stand-in now, under the name of the request */
	char *untried;    /* why a pod could fail all the same; NULL: all was tried */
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
	struct rec_bool with_mac;
};
struct device_survey_result {
	struct rec_int hash;
	struct strlist addresses,
		next_hops; /* of the node, in spans; left out if the hash is that of the request */
	/* of the allocation's addresses: */
	struct strlist near;   /* those in a subnet of the node */
	struct strmap holders; /* address -> link of the node that has it */
	struct strlist shared; /* those whose holder is in the device's network */
	char *mac_holder; /* with_mac: who has the allocation's MAC address, as a clause; NULL: none is known */
};

/* One round of asking whether other hosts have addresses. It returns the answers to the rounds before it. */
struct device_ask {
	struct strlist addresses;
	struct rec_bool is_first;       /* what the kernel remembers does not count */
	struct rec_bool sends;          /* otherwise the round only reads */
	struct rec_bool is_last;        /* nothing more is listened to */
	struct rec_bool reads_children; /* see link_ask_children() */
	struct device_alloc *
		allocation; /* device.ask: its uplink asks for what is in no subnet of the node; may be NULL */
	const char *if_name;   /* device.solicit: the link that asks */
	struct strmap hosts;   /* address -> MAC address, for those that are asked by unicast */
	struct strlist cached; /* of the first round's result */
};
struct device_ask_result {
	struct strmap answers; /* address -> MAC address of the host that has it */
	char *no_carrier;      /* a link that could not ask; NULL: all could */
	/* The node cannot ask for these through its neighbor table without changing an entry that is in use. statd has netnsd ask. */
	struct strlist cached;
	struct rec_int ifindex; /* of the node's link that has these entries */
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

/* How the port of a device differs from what its claim has set. */
struct port_state {
	char *difference;           /* NULL: it does not */
	struct rec_bool is_cut_off; /* the pod's frames no longer reach its network */
};

/* Verify: whether a prepared device still is as it was set up and attached. */
struct device_verdict {
	char *lost; /* what has happened to it; NULL: nothing */
	struct rec_bool
		is_back; /* a recover or an attach would give it something that it lacks, also if it is not lost */
	char *impaired;              /* why the device is impaired, or NULL */
	struct rec_bool wants_watch; /* device.watch is to follow */
	struct rec_bool
		is_outdated; /* the manager's view differs from that of the allocation */
	struct rec_bool is_ipv6_reset; /* the link needs an update with CHANGE_IPV6_RESET */
	struct rec_bool
		has_new_path; /* the node reaches the link's LAN by another port than before */
	struct link_addresses *link; /* of a link whose routers are watched; else NULL */
	struct port_state *port;     /* NULL: it was not compared */
};

/* Reclaim: the sandbox that held the device has ended, and no process has a descriptor of its namespace. */
struct device_reclaim_result {
	/* nothing of the device is on the host, which is right if its link ended with its namespace;
	 * whether that has ended the manager cannot tell */
	struct rec_bool not_found;
};
