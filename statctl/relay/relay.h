/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Reaches a cluster through `kubectl netclaim`, with the permissions of its user. The plugin runs statctl in a pod, reads
 * requests from statctl's standard error, runs kubectl for each, and writes the replies to statctl's standard input.
 *
 *	statctl:  @netclaim VERB ARGUMENT...    one line for each request of a batch
 *	          @netclaim go
 *	plugin:   STATUS SIZE                   for each request in order: kubectl's exit status, and then its output or errors
 *
 * The plugin knows only the verbs below, so a compromised node cannot use the user's permissions for anything else. The
 * pods of one run are known by their numbers.
 *
 *	get PATH                   one of the lists that the plugin allows. It reads netclaim's own pods and workloads only in
 *	                           netclaim's namespace, although PATH names none
 *	judge-pods                 what `kubectl netclaim pods -A` finds, as the member "pods" of a summary
 *	node POD COMMAND           `statctl COMMAND -o json` in a pod of netclaim
 *	log POD CONTAINER          the end of the log of a container there
 *	plan-pod NUMBER NODE       creates a pod for `statctl plan` on this node
 *	test-pod NUMBER NODE CLASS creates a pod with a claim of this DeviceClass
 *	pods, events               lists these pods, and the warnings of their namespace
 *	ask NUMBER JSON            `statctl agent` in one of them
 *	touch NUMBER COUNT         annotates one of them with COUNT, so that its kubelet tries again
 *	view POD                   what the node of this pod of netclaim sees of them: statctl/proving/node_view.h
 *	clean                      deletes them and their claims
 */

#include <jansson.h>

#include "common/kube/documents/json_mask.h"

#define PATH_NODES           "/api/v1/nodes"
#define PATH_CLUSTER_CONFIGS "/apis/cilium.io/v2alpha1/ciliumnetworkdriverclusterconfigs"
#define PATH_NETWORKS        "/apis/netclaim.io/v1alpha1/networks"
#define PATH_NODE_CONFIGS    "/apis/cilium.io/v2alpha1/ciliumnetworkdrivernodeconfigs"
#define PATH_CLAIMS          "/apis/resource.k8s.io/v1/resourceclaims"
#define PATH_DAEMON_SETS                                                                       \
	"/apis/apps/v1/daemonsets?labelSelector=app.kubernetes.io/name=netclaim"
#define PATH_DAEMON_PODS "/api/v1/pods?labelSelector=app.kubernetes.io/name=netclaim"
#define PATH_OPERATOR "/apis/apps/v1/deployments?fieldSelector=metadata.name=netclaim-operator"

/* Tells the plugin that this statctl has the protocol. Call it first. */
void relay_open(void);
/* Shows what the command is doing, unless that was the last thing shown. It also works without the plugin. */
void relay_progress(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Adds a request to the batch. */
void relay_send(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Reads the reply to the next request, and sends the batch before the first one. After a failure err has kubectl's message,
 * and is ERR_NOT_FOUND if the server has no such object or resource. If the plugin has ended, so does this process. */
[[nodiscard]] int relay_receive(struct buf *ret, struct err *err);
/* The same for a reply in JSON, of which mask, unless it is NULL, selects a part. The caller owns the result; NULL after a failure. */
json_t *relay_receive_json(const struct json_mask *mask, struct err *err);

/* A list of the API server. */
struct relay_list {
	const char *path;             /* may have a query; NULL: the list is not read */
	const struct json_mask *mask; /* of an item; NULL: all of it */
	void (*each)(void *ctx, const json_t *item); /* NULL: the items are collected */
	void *ctx;
	/* results */
	json_t *items;
	struct err err; /* ERR_NONE if the list was read */
	char *next;     /* the token of its next page */
};
/* Reads the reply to the next request as a page of this list. */
void relay_receive_page(struct relay_list *list);
/* Reads all pages of these lists, at the same time. A list that grows with the cluster needs `each`. */
void relay_read_lists(struct relay_list *lists, size_t n);
void relay_lists_fini(struct relay_list *lists, size_t n);

static inline const char *object_name(const json_t *object)
{
	const char *name =
		json_string_value(json_object_get(json_object_get(object, "metadata"), "name"));

	return name ? name : "";
}
/* Whether a Node or a Pod has the condition Ready. */
bool object_is_ready(const json_t *object);
