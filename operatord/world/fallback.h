/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What a ClusterConfig remembers of its rollouts: the last spec that was rolled out completely, and the node that has stopped the
 * present one. Both are in its status, so they outlast the operator and that node.
 *
 * While a rollout is stopped, the last good spec is a second struct config, the fallback. It owns the nodes that must run that spec.
 * They get their addresses from the division like any others, so a fallback brings back no former part.
 */

#include "operatord/world/world.h"

/* Of a ClusterConfig. A new value makes a stopped rollout try again. */
#define ANNOTATION_RETRY "netclaim-retry"
#define STATUS_STOPPED   "stopped"

/* Reads an event of the ClusterConfig, before c->status is replaced. is_known: c is about this very object. */
void fallback_read(struct config *c, const json_t *object, bool is_known);
/* Whether the present spec is the last good one. */
bool config_is_proven(const struct config *c);
void config_set_proven(struct config *c);
bool config_is_stopped(const struct config *c);
/* Remembers that this node has stopped the rollout. */
void config_stop(struct config *c, const struct row *row, const char *message);
/* Whether the node that has stopped the rollout would now get other networks, or none, because its labels have changed. */
bool stop_is_obsolete(struct config *c, const struct row *row);

/* Creates and frees the fallbacks. If it has, it sets w->replan and w->has_new_specs. */
void fallbacks_update(struct world *w);
void fallback_free(struct world *w, struct config *c);
/* ANNOTATION_SOURCE for the spec that the row is to get. */
json_t *row_encode_source(const struct row *row);
/* text may be NULL. */
void row_read_source(struct row *row, const char *text);
/* Whether the fallback of c should own this node, for which c has this variant. has_it: the NodeConfig has that variant. */
bool fallback_takes(const struct config *c, const struct row *row, const struct variant *wanted,
	bool has_it);
