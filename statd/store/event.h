/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Sends Events (events.k8s.io/v1) with problems of a pod or claim to its users. Failures are
 * ignored, because the log has the same texts. Without an API server these functions do nothing.
 */

#include <stdbool.h>
#include <stdint.h>

struct claim_ref;
struct kube;

enum event_reason {
	EVENT_PREPARE_FAILED, /* claim */
	EVENT_PARAMETER_IGNORED, /* claim: it is prepared without one that is not known */
	EVENT_ATTACH_FAILED,  /* pod */
	EVENT_ATTACHED_LATE,  /* pod: its containers ran without the device for a while */
	EVENT_ATTACH_INCOMPLETE, /* pod: the device is not all that it could be */
	EVENT_LEASE_LOST,     /* pod: its address is no longer its own */
	EVENT_LEFTOVER_FREED, /* claim: what an interrupted preparation had left */
	EVENT_PREPARE_WAITS,  /* claim and pod: what its prepare waits for */
	EVENT_ATTACH_WAITS,   /* pod: what its attach waits for */
	EVENT_OUTSIDE_LIMITS, /* pod: its device would be refused under the present limits */
	EVENT_ADDRESS_SKIPPED,  /* pod: another host has an address of its pool */
	EVENT_ADDRESS_CONFLICT, /* pod: something else has its address */
	EVENT_DEVICE_LOST,      /* pod: the kernel has taken its device */
	EVENT_DEVICE_REPAIRED,  /* pod: it has that again */
	EVENT_DEVICE_IMPAIRED,  /* pod: its device lacks something that it had */
	EVENT_FILTER_FAILED,    /* pod: it runs without the filter that it is to have */
	EVENT_DEVICE_UPDATED,   /* pod: its device has got a change of the configuration */
	EVENT_DEVICE_OUTDATED,  /* pod: its device cannot get a change */
	EVENT_NO_CARRIER,       /* pod */
	EVENT_ROUTER_SILENT,    /* pod: its router answers the node only */
	EVENT_NETWORK_RECOVERED, /* pod: it has a carrier, a router or a lease again, or a conflict is over */
	EVENT_REASON_MAX
};

/* Limits, so that a node with many problems does not flood the cluster: EVENT_BURST at once, then
 * one every EVENT_REFILL_MS, and the same reason for the same object once in EVENT_REPEAT_MS. */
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

/* Whether an event may be sent now; if so it counts as sent. Changes only *e. */
bool event_admit(struct events *e, const char *uid, enum event_reason reason, uint64_t now);

/* note: a sentence; it is truncated to the API's limit. */
void event_claim(struct events *e, const struct claim_ref *claim, enum event_reason reason,
	const char *note);
void event_pod(struct events *e, const char *namespace, const char *name, const char *uid,
	enum event_reason reason, const char *note);
