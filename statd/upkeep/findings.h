/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Problems of the network behind a pod's link. statd/observer/ looks for them. */

#include "statd/state_machine/goal.h"

/* row may be NULL. */
bool row_can_be_inspected(const struct statd *s, const struct alloc_row *row);
/* Whether neither statd's options nor the row's pool turn the watch off. */
bool row_is_watched(const struct statd *s, const struct alloc_row *row);
/* Whether the watch may send packets for the row. */
bool row_may_be_probed(const struct statd *s, const struct alloc_row *row);
/* NULL: other hosts can be asked whether they have the row's addresses. */
const char *why_rivals_are_not_asked(const struct statd *s, const struct alloc_row *row);
/* Whether an answer to a probe, address -> MAC address, shows a conflict. hops have their MAC addresses. */
bool is_rival_host(const struct statd *s, const struct alloc_row *row,
	const struct next_hops *hops, const struct strmap_entry *answer);

/* NULL: the row's link has a carrier, or is in no pod. */
const char *carrier_fault(const struct statd *s, const struct alloc_row *row);
/* Gives the copy of a row the problem of carrier_fault(). Returns whether that has changed. */
bool carrier_follow(struct statd *s, struct alloc_row *row);
