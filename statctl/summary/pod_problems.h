/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Counts the pods that have or want a device, from the cluster's ResourceClaims, Pending pods and netclaim's Events. */

#include "common/kube/documents/json_mask.h"
#include "statctl/output/results.h"

struct pod_problems {
	const char *driver_name;
	json_t *served; /* "namespace/pod" -> the node, if a claim of it has a device there */
	json_t *wanted; /* "namespace/claim" -> its UID, if it asks for a network or has a device */
	json_t *problems; /* "namespace/pod" -> its first problem */
	json_t *minor;    /* "namespace/pod" -> the first problem that leaves a device Ready */
	json_t *pending;  /* the Pending pods, until all claims are known */
	json_t *events; /* UID of a pod or claim -> the last Event that says why it does not start */
	json_t *down; /* the names of nodes that are not Ready -> true */
};

extern const struct json_mask *const pod_problems_claim_mask,
	*const pod_problems_pod_mask, *const pod_problems_event_mask;

void pod_problems_init(struct pod_problems *p, const char *driver_name);
/* For the items of the three lists, in any order. */
void pod_problems_add_claim(void *p, const json_t *claim);
void pod_problems_add_pending(void *p, const json_t *pod);
void pod_problems_add_event(void *p, const json_t *event);
/* For the items of a list of Nodes. */
void pod_problems_add_node(void *p, const json_t *node);
/* After the lists: reads the pods that are not Pending, but that a node has refused because of their annotation of Multus. */
void pod_problems_read_refused(struct pod_problems *p);
/* Frees *p, and returns {"withDevices": N, "withProblems": N, "problems": [{"pod", "problem"}]} with the first few problems.
 * left is the operator's STATUS_LEFT_PODS, or NULL. */
json_t *pod_problems_end(struct pod_problems *p, const json_t *left);
