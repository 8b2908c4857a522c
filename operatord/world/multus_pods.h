/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The addresses that Multus has given to running pods, as their annotation network-status lists them. Its IPAM plugins
 * may use the same range as a network of netclaim while workloads move. Once Multus is gone, also the names of the pods
 * that still depend on it. A zeroed struct has none.
 */

#include <jansson.h>

#include "common/kube/documents/json_mask.h"
#include "common/record/ip_set.h"

struct multus_pods {
	json_t *by_uid;   /* the pod's addresses as texts; only pods that have some */
	json_t *left;     /* by UID: NAMESPACE/NAME; empty unless is_without_multus */
	json_t *unlisted; /* during a new list of all pods: the UIDs that it has not named yet */
	uint64_t n_left_changes;
	bool is_watched, is_without_multus;
	bool has_changed; /* since multus_pods_add_addresses() */
};

extern const struct json_mask multus_pods_mask;

/* The callbacks of a watch. multus_pods_event() returns whether there is something to decide or to report. */
void multus_pods_begin(struct multus_pods *p);
bool multus_pods_event(struct multus_pods *p, const json_t *pod, bool is_deleted);
void multus_pods_synced(struct multus_pods *p);
void multus_pods_fini(struct multus_pods *p);

/* Appends the addresses without sorting them. */
void multus_pods_add_addresses(struct multus_pods *p, struct ip_set *to);
/* The member STATUS_LEFT_PODS of a ClusterConfig's status, or NULL if Multus has left no pod. */
json_t *multus_pods_report_left(const struct multus_pods *p);
