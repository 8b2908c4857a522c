/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The ledger: which addresses each node has. It is kept in ConfigMaps, so that it outlives nodes,
 * NodeConfigs and ClusterConfigs. An address is in a node's NodeConfig only after it is in the ledger.
 *
 * Every change is written to one ConfigMap, the head, so the API server orders all changes of all
 * operators. In a small cluster the head is the whole ledger:
 *
 *	{"version": 1, "nodes": {"worker-1": HOLDING, …}}     see holding.h
 *
 * A large head is folded into pages: further ConfigMaps, each with the nodes of one hash value.
 *
 *	head   {"version": 2, "nodes": {"worker-1": {}, …}, "pages": {"17": STAMP, …}}
 *	page   {"version": 2, "nodes": {"worker-1": HOLDING, …}, "at": STAMP}
 *
 * A page counts only if the head lists it, and a node in the head counts in place of its entry in a
 * page. So a fold has two steps, and neither changes what the ledger says: the page gets the head's
 * holdings, and then the head lists the page and drops these nodes. The stamp is the head's
 * resourceVersion at the first step.
 */

#include "common/base/util.h"
#include "operatord/world/holding.h"

#define LEDGER_NAME    "netclaim-addresses"
#define LEDGER_KEY     "parts.json"
/* An annotation of the ConfigMap, which `kubectl netclaim release` sets: the name of a node that was
 * deleted, has never reported, or no longer runs netclaim. The operator frees its addresses and removes the annotation. */
#define LEDGER_RELEASE "netclaim-release-node"

/* Part of the format. The operator's Role names each page: LEDGER_NAME-0 and so on. */
#define LEDGER_PAGES    128
/* The longest text that the API server takes in a ConfigMap. */
#define LEDGER_MAX_TEXT ((size_t)1 << 20)

unsigned ledger_page_of(const char *node);

/* Decodes a head or a page. Calls each for every node, and only if the whole text is valid; it takes the
 * holding. NULL and "" are an empty ledger. ret_stamps gets the stamp of each listed page, and 0 for the others. */
[[nodiscard]] int ledger_decode(const char *text,
	void (*each)(void *ctx, const char *node, struct holding *holding), void *ctx,
	uint64_t ret_stamps[static LEDGER_PAGES], struct err *err);

/* Appends a node to a list of lines, which is empty at first. */
void ledger_put(struct buf *lines, const char *node, const struct holding *holding);
/* The text of a head or page with these lines. The caller frees it. */
char *ledger_head_text(const struct buf *lines, const uint64_t stamps[static LEDGER_PAGES]);
char *ledger_page_text(const struct buf *lines, uint64_t stamp);
