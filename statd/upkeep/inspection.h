/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Inspects a link in a running pod: two seconds after its attach, when its carrier returns or its settings
 * change, when the watch (watch.h) has seen something unusual, and for `statctl diagnose`. It is the one judge of
 * a host that has the same address, of a silent router (routers.h), and of a port that STP blocks.
 *
 *	ask ─▶ probe from the pod ─▶ read ─▶ read again while the router is silent ─▶ announce the addresses once more
 *
 * Each round is a step of a settle, and the pauses are outside of any goal, so no call for the claim
 * waits. An inspection that finds a problem is repeated until the problem is over. Any other one ends.
 */

#include "common/wire/api_diagnosis.h"
#include "statd/state_machine/goal.h"

/* For the copy of a row whose link is new in its pod. */
void inspection_start(struct statd *s, const char *key, struct alloc_row *row);
/* For a link in use: it has another router, or a restart has interrupted its inspection. */
void inspection_resume(struct statd *s, const char *key);
/* For a link in use whose MAC address has changed, as with that of its parent. */
void inspection_see_new_mac(struct statd *s, const char *key);
/* The devices' faults have changed: updates the rows whose carrier is lost or back. */
void inspection_see_carriers(struct statd *s);
/* Inspects a link in use now, unless that is under way. */
void inspection_soon(struct statd *s, const char *key);
bool inspection_is_under_way(const struct statd *s, const char *key);
/* For a link in use that has just got other settings. */
void inspection_see_change(struct statd *s, const char *key);
/* Whether an inspection that a change of a running link has started is still without a verdict. */
bool inspections_judge_a_change(const struct statd *s);
step_fn step_inspect;

/* Gets the findings, or the reason for their lack. Both are NULL if statd ends. */
typedef void inspection_done_fn(
	void *ctx, const struct link_findings *found, const struct err *err);
struct inspection_order {
	const char *destination;       /* may be NULL */
	struct connection *connection; /* likewise */
	inspection_done_fn *done;
	void *ctx;
};
/* Inspects a link now, and compares it with its description. The order's members must last until done() is called. Returns
 * false if another order for the link is under way. */
bool inspection_order(struct statd *s, const char *key, const struct inspection_order *order);
/* For an order that has not ended: its done() is not called. */
void inspection_withdraw(struct statd *s, const char *key);
