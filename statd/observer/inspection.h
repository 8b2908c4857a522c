/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * An inspection is what a link asks other hosts: two seconds after its attach, when its carrier returns or its next hops change,
 * for the watch, and for `statctl diagnose`. The observer reads the link and judges it (observer.h). One round is:
 *
 *	read the link ─▶ order the questions (statd/probes/probes.h) ─▶ read it again, and add the answers
 *
 * An inspection that finds a problem is repeated until the problem is over. Any other one ends.
 */

#include "common/wire/api_diagnosis.h"
#include "statd/state_machine/goal.h"

/* For the copy of a row whose link is new in its pod. is_late: it has had no carrier to announce itself. */
void inspection_start(struct statd *s, const char *key, struct alloc_row *row, bool is_late);
/* For a link in use whose inspection a restart has interrupted. */
void inspection_resume(struct statd *s, const char *key);
/* For a link in use whose MAC address has changed, as with that of its parent. */
void inspection_see_new_mac(struct statd *s, const char *key);
/* The devices' faults have changed: updates the rows whose carrier is lost or back. */
void inspection_see_carriers(struct statd *s);
enum inspection_cause {
	INSPECT_TURN,     /* the link asks its next hops for its whole network */
	INSPECT_SILENCE,  /* another link of its network has lost a next hop */
	INSPECT_NEWS,     /* its kernel knows more of a next hop than its row does */
	INSPECT_RIVAL,    /* a host has answered for one of its addresses */
	INSPECT_OUTDATED, /* it may have other next hops */
};
/* Inspects a link in use now, unless that is under way with the same urgency. */
void inspection_soon(struct statd *s, const char *key, enum inspection_cause cause);
/* For a link in use that has just got other routes or gateways. */
void inspection_see_change(struct statd *s, const char *key);
/* Whether such a change is still without a verdict. If its pods have ended, their successors are waited for, for a minute. */
bool inspections_judge_a_change(const struct statd *s);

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
