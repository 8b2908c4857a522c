/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Determines when the API server may be called next: at `not_before`, which the functions here
 * change. All times are those of the event loop, in milliseconds.
 */

#include <stdint.h>

struct slice_pace {
	uint64_t not_before;
	unsigned failures;                            /* in a row */
	uint64_t repair_at, repair_since, foreign_at; /* 0: none */
	unsigned repairs;                             /* in a row */
	uint64_t calls_until; /* time at which the calls so far are within the limit of their rate */
};

/* A call has failed. retry_after_ms is the server's request, or 0. refused: the server does not
 * accept the object, so a retry seldom helps. */
void slice_pace_failed(
	struct slice_pace *pace, uint64_t now, unsigned retry_after_ms, bool refused);
/* Another client has changed a slice: sets repair_at. */
void slice_pace_foreign(struct slice_pace *pace, uint64_t now);
/* A comparison begins. Returns whether it is a repair. */
bool slice_pace_begin(struct slice_pace *pace);
/* Returns whether a call may be made now, and counts it. If not, not_before is the time for it. */
bool slice_pace_may_call(struct slice_pace *pace, uint64_t now);
