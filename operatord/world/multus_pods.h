/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The addresses that Multus has given to running pods, as their annotation network-status lists them. Its IPAM plugins
 * may use the same range as a network of netclaim while workloads move. A zeroed struct has none.
 */

#include <jansson.h>

#include "common/kube/documents/json_mask.h"
#include "common/record/ip_set.h"

struct multus_pods {
	json_t *by_uid;   /* the pod's addresses as texts; only pods that have some */
	json_t *unlisted; /* during a new list of all pods: the UIDs that it has not named yet */
	bool is_watched;
	bool has_changed; /* since multus_pods_add_addresses() */
};

extern const struct json_mask multus_pods_mask;

/* The callbacks of a watch. */
void multus_pods_begin(struct multus_pods *p);
void multus_pods_event(struct multus_pods *p, const json_t *pod, bool is_deleted);
void multus_pods_synced(struct multus_pods *p);
void multus_pods_fini(struct multus_pods *p);

/* Appends the addresses without sorting them. */
void multus_pods_add_addresses(struct multus_pods *p, struct ip_set *to);
