/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Sends Events (events.k8s.io/v1) with problems of a pod or claim to its users.
 * Without an API server these functions do nothing.
 */

#include <stdint.h>

struct claim_ref;
struct kube;

/* The comments are the manual's texts: run "make manifests" after a change. The pod gets an Event unless its
 * comment says otherwise. */
enum event_reason {
	/* The node could not prepare the claim, or has refused it. The claim gets the Event, which has the cause. */
	EVENT_PREPARE_FAILED,
	/* The claim is prepared without a parameter that netclaim does not know. The claim gets the Event. */
	EVENT_PARAMETER_IGNORED,
	/* netclaim cannot move a device into the pod. The Event has the cause. */
	EVENT_ATTACH_FAILED,
	/* The pod has got its device only after its sandbox was created, so containers may have run without the device for a while. */
	EVENT_ATTACHED_LATE,
	/* The pod has started, but its device lacks something, such as a carrier or a setting. */
	EVENT_ATTACH_INCOMPLETE,
	/* The pod's DHCP lease is not being renewed, or has ended. */
	EVENT_LEASE_LOST,
	/* The running pod has lost its DHCP lease, and has taken another address from the server. The Event names both addresses. */
	EVENT_ADDRESS_CHANGED,
	/* statd frees a device that an interrupted prepare has left on the host. The claim gets the Event. */
	EVENT_LEFTOVER_FREED,
	/* A prepare takes more than 2 seconds. The claim and its pod get the Event, which says what statd is
	 * waiting for. */
	EVENT_PREPARE_WAITS,
	/* An attach takes more than 2 seconds. The Event says what statd is waiting for. */
	EVENT_ATTACH_WAITS,
	/* The pod keeps a device that the present `limits` of its pool would refuse. */
	EVENT_OUTSIDE_LIMITS,
	/* Another host has an address of the address pool, so the pod got the next address. */
	EVENT_ADDRESS_SKIPPED,
	/* Another host or device has the pod's address. The pod keeps the address. */
	EVENT_ADDRESS_CONFLICT,
	/* The kernel has removed the pod's device. */
	EVENT_DEVICE_LOST,
	/* The pod has its lost device again, or netclaim has restored its address, its packet filter or a setting of its VF. */
	EVENT_DEVICE_REPAIRED,
	/* The pod's device has new VFIO or RDMA files, which its running containers lack. Create the pod again. */
	EVENT_RESTART_NEEDED,
	/* The pod has its device, but a feature that the device had is missing. */
	EVENT_DEVICE_IMPAIRED,
	/* The pod runs without the current packet filter of its network or pool. */
	EVENT_FILTER_FAILED,
	/* A change of the configuration has reached the running pod. */
	EVENT_DEVICE_UPDATED,
	/* A change of the configuration has not reached the running pod. */
	EVENT_DEVICE_OUTDATED,
	/* The pod's device has no carrier. */
	EVENT_NO_CARRIER,
	/* The network's router answers the node, but not the pod. */
	EVENT_ROUTER_SILENT,
	/* The pod has a carrier, a router or a lease again, or an address conflict or impairment is over. */
	EVENT_NETWORK_RECOVERED,
	/* After a reboot of the node, the pod's address or another setting that a running pod keeps no longer fits the
	 * configuration. The device is set up as for a new pod. */
	EVENT_PLANNED_ANEW,
	/* A container's exclusive CPUs are all on other NUMA nodes than one of its devices. The container runs, and its
	 * packets cross between the nodes. */
	EVENT_REMOTE_CPUS,
	/* A router or gateway has stopped answering the pod, or a silent one has replaced one that answered. */
	EVENT_ROUTER_LOST,
	/* A program has removed the pod's address, its packet filter or a setting of its VF, and netclaim does not restore
	 * it at present. The Event says why. */
	EVENT_DEVICE_ALTERED,
	EVENT_REASON_MAX
};

/* Limits, so that a node with many problems does not flood the cluster: EVENT_BURST at once, then
 * one every EVENT_REFILL_MS, and the same reason for the same object once in EVENT_REPEAT_MS,
 * unless a problem has ended and returned. */
#define EVENT_BURST	 20
#define EVENT_REFILL_MS	 10000
#define EVENT_REPEAT_MS	 300000
#define EVENT_REMEMBERED 64

struct events {
	struct kube *kube; /* NULL: there is no API server, or nothing is sent any more */
	const char *driver_name, *node_name;
	uint64_t full_ms; /* when the bucket is full again */
	struct {
		char uid[64];
		enum event_reason reason;
		uint64_t sent_ms; /* 0: unused */
	} sent[EVENT_REMEMBERED];
};

bool event_is_recovery(enum event_reason reason);
/* Whether an event may be sent now; if so it counts as sent. Changes only *e. */
bool event_admit(struct events *e, const char *uid, enum event_reason reason, uint64_t now);

/* note: a sentence; it is truncated to the API's limit. */
void event_claim(struct events *e, const struct claim_ref *claim, enum event_reason reason,
	const char *note);
void event_pod(struct events *e, const char *namespace, const char *name, const char *uid,
	enum event_reason reason, const char *note);
