/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Keeps queues out of an adapter's RSS table, which spreads the node's traffic over them. */

#include "common/netdev/netlink/nl.h"
#include "dmgr-rxqueue/queues.h"
#include "dmgr-rxqueue/record.h"

struct rss_task {
	struct nl *nl;
	const char *if_name;
	unsigned n_queues; /* active ones; 0: unknown */
	const struct queue_set
		*apart; /* that the table is not to name; empty: it is restored */
	const struct rss_record *recorded; /* NULL: nothing is */
};

/* Brings the table one step nearer. It is changed only if task->recorded allows to undo that; otherwise *ret is what must be
 * recorded first. *ret is always what the record is to have next, the caller's; NULL: nothing. */
[[nodiscard]] int rss_converge(
	const struct rss_task *task, struct rss_record **ret, struct err *err);

/* The caller's; NULL for NULL. */
struct rss_record *rss_record_copy(const struct rss_record *r);

/* Adds the queues that the table of this RSS context names. Returns 0 if the driver shows no table, else 1. */
[[nodiscard]] int rss_named(struct nl *nl, const char *if_name, uint32_t context,
	struct queue_set *ret, struct err *err);
