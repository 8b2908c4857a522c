/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What sends packets to the queues of an interface now: its RSS table, its n-tuple rules, and the RSS contexts that those name. */

#include "dmgr-rxqueue/queues.h"
#include "dmgr-rxqueue/rules.h"

struct traffic {
	bool has_tables; /* false: the driver does not show all of them, so their queues are unknown */
	struct queue_set by_rss;
	struct rules rules;
	struct rss_context *contexts;
	size_t n_contexts;
};
/* *ret is zeroed. nl and if_name are borrowed. */
[[nodiscard]] int traffic_read(
	struct nl *nl, const char *if_name, struct traffic *ret, struct err *err);
/* Fails, with the remedy, if this queue gets other packets than those of own, which may be NULL. */
[[nodiscard]] int traffic_check(
	const struct traffic *t, unsigned queue, const struct flows *own, struct err *err);
void traffic_fini(struct traffic *t);
#define cleanup_traffic __attribute__((cleanup(traffic_fini)))
