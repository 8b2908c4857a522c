/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The ledger: which addresses each node has. It is one ConfigMap, so that the API server orders all
 * changes of all operators, and so that it outlives nodes, NodeConfigs and ClusterConfigs. An address
 * is in a node's NodeConfig only after it is in the ledger.
 *
 *	{"version": 1, "nodes": {"worker-1": HOLDING, …}}     see holding.h
 */

#include "common/base/util.h"
#include "operatord/holding.h"

#define LEDGER_NAME    "netclaim-addresses"
#define LEDGER_KEY     "parts.json"
/* An annotation of the ConfigMap, which `kubectl netclaim release` sets: the name of a node that was
 * deleted or has never reported. The operator frees its addresses and removes the annotation. */
#define LEDGER_RELEASE "netclaim-release-node"

/* Calls each for every node, and only if the whole text is valid; it takes the holding. NULL and "" are
 * an empty ledger. */
int ledger_decode(const char *text,
	void (*each)(void *ctx, const char *node, struct holding *holding), void *ctx,
	struct err *err);

/* Adds a node to a text that is being made, which is empty at first. */
void ledger_put(struct buf *text, const char *node, const struct holding *holding);
void ledger_end(struct buf *text);
