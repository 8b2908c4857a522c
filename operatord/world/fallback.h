/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What a ClusterConfig remembers of its rollouts: the last spec that was rolled out completely, and the node that has stopped the
 * present one. Both are in its status, so they outlast the operator and that node.
 *
 * While a rollout is stopped, the last good spec is a second struct config, the fallback. It owns the nodes that must run that spec.
 * They get their addresses from the division like any others, so a fallback brings back no former part.
 * Nor does it bring back a looser filter or limit: each of its variants keeps the protections of the present spec (protections.h).
 */

#include "operatord/world/world.h"

/* Of a ClusterConfig. A new value makes a stopped rollout try again. */
#define ANNOTATION_RETRY  "netclaim-retry"
/* Of a ClusterConfig. With the ID of the present change, that change may cut pods off. */
#define ANNOTATION_ACCEPT "netclaim-accept-change"
#define STATUS_STOPPED    "stopped"

/* Reads an event of the ClusterConfig, before c->status is replaced. is_known: c is about this very object. */
void fallback_read(struct config *c, const json_t *object, bool is_known);
/* Whether the present spec is the last good one. */
bool config_is_proven(const struct config *c);
void config_set_proven(struct config *c);
bool config_is_stopped(const struct config *c);
/* Remembers that this node has stopped the rollout. */
void config_stop(struct config *c, const struct row *row, const char *message);
/* The same for a node whose pods the change has cut off. All nodes then return to the last good spec. */
void config_stop_for_pods(struct config *c, const struct row *row, const char *message);
bool stop_is_for_pods(const struct config *c);
/* Whether the rollout is stopped for pods, and their node has yet to return to the last good spec. */
bool stop_awaits_return(const struct config *c);
/* Records that this wait is over. */
void stop_set_undone(struct config *c);
/* Whether the API server has the stop. No node returns for pods before that. */
bool stop_is_stored(const struct config *c);
/* Whether the node that has stopped the rollout would now get other networks, or none, because its labels have changed.
 * Also true while it returns for pods that the change cannot have cut off. */
bool stop_is_obsolete(struct config *c, const struct row *row);

/* Whether the node has its owner's spec, and has finished applying it. */
bool row_runs_its_spec(const struct row *row);
/* How many pods the node reports as cut off in networks whose next hops the present spec of c has changed. */
size_t config_count_blamed_pods(struct config *c, const struct row *row);

/* Updates the member good of each ClusterConfig, and creates and frees the fallbacks. If it has, it sets w->replan and w->has_new_specs. */
void fallbacks_update(struct world *w);
void fallback_free(struct world *w, struct config *c);
/* ANNOTATION_SOURCE for the spec that the row is to get. */
json_t *row_encode_source(const struct row *row);
/* text may be NULL. */
void row_read_source(struct row *row, const char *text);
/* Adds the protections of all variants of c's fallback to *to, sorted and each once. */
void fallback_list_protections(const struct config *c, struct protections *to);
/* Whether the fallback of c should own this node, for which c has this variant. has_it: the NodeConfig has that variant. */
bool fallback_takes(
	struct config *c, const struct row *row, const struct variant *wanted, bool has_it);
