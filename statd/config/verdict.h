/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The status of a CiliumNetworkDriverNodeConfig: two conditions that report what the node makes of
 * the object.
 *
 *	Accepted	the spec is valid; if it is not, the node continues with the last valid one
 *	Applied		the node runs this spec, all of it
 *
 * While its address ranges overlap with another node's there is a third one, AddressesUnique, which is false.
 * So is PoolsHaveDevices, while a pool takes no device of the node. NetworksOffered lists the node's networks.
 * For the operator the status also lists the addresses in use and counts the pods of each network, and if it divides ranges of the node, the condition
 * PodsHaveAddresses reports whether a pod waits for one. NetworksHealthy is present and false while the networks of
 * running pods fail; it affects no other condition. Stalled, which Flux and Helm read, is present and true
 * while the spec cannot be applied without an administrator.
 *
 * Pure functions of records.
 */

#include <jansson.h>
#include <stdint.h>

#include "common/base/util.h"
#include "common/kube/objects/node_config.h"

struct verdict {
	int64_t generation;  /* metadata.generation of the spec that it is about */
	json_t *fields;      /* own_fields_of() that spec; borrowed */
	const char *refused; /* why it is not valid; NULL: it is */
	json_t *last_good;   /* STATUS_LAST_GOOD, borrowed; NULL: the node has accepted no spec */
	/* If it is not applied completely, the reason as one word, and the details, which the owner of
	 * the verdict frees; both NULL: it is. */
	const char *reason;
	char *message;
	json_t *lacks; /* CONDITION_LACKS, which the owner of the verdict frees; NULL: unknown */
	/* Time alone may change this, as a process that starts; so it is reported only after a
	 * while. */
	bool may_pass;
	bool is_stalled; /* a part of the spec needs a restart, a drain or a correction */
	const char *overlap; /* with whose address ranges the node's overlap; NULL: nobody's */
	char *empty_pools;   /* why they are, which the owner of the verdict frees; NULL: none is */
	json_t *in_use;      /* addresses, which the owner of the verdict frees; NULL: not known */
	json_t *pods;        /* STATUS_PODS, the same */
	bool may_report_later; /* the status differs from in_use only by freed addresses that no other node needs soon */
	/* Subnets in which pods wait for an address, which the owner of the verdict frees; NULL: the operator
	 * divides no ranges of this node. */
	json_t *wanted;
	json_t *waiting;          /* address pool -> the number of these pods */
	uint64_t wanted_until_ms; /* now_ms() at which they, or the failures, must be judged again; 0: never */
	json_t *other_hosts;      /* CONDITION_OTHER_HOSTS; NULL: there are none */
	json_t *failures;         /* CONDITION_FAILURES; NULL: the status keeps what it has */
	json_t *routers;          /* CONDITION_ROUTERS; NULL: there are none */
	json_t *networks;         /* name -> why it is not offered, or null; NULL: not known yet */
	struct strlist without_router; /* those with NETWORK_ROUTER_LOST */
	uint32_t devices_id;      /* a hash of the settings that decide which devices the pools have */
	json_t *settings_ids;     /* network -> a hash of the settings of its pods, as text */
	bool is_changing;         /* a change is being applied or tried, so there is nothing to report yet */
	unsigned omitted;         /* the verdict_optional_members() that the API server drops */
};

/* Frees the members that the verdict owns. */
void verdict_fini(struct verdict *v);

#define VERDICT_RESTARTING     REASON_RESTARTING
#define VERDICT_RESTART_NEEDED "RestartNeeded"
#define VERDICT_DRAIN_NEEDED   "DrainNeeded"
#define VERDICT_DEGRADED       REASON_DEGRADED
#define VERDICT_NOT_ACCEPTED   "NotAccepted"

#define VERDICT_MAX_MESSAGE 1024 /* bytes */

/* A bit for each member of this status that an older CRD would drop. status may be NULL. */
unsigned verdict_optional_members(const json_t *status);

/* Returns the object's new status, or NULL if present, its status or NULL, already has all of it. */
json_t *verdict_status(const struct verdict *v, const json_t *present, int64_t now_ms);
