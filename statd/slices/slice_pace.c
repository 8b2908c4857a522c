/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A failure backs off, or waits for as long as the server asks for. A change by another client is
 * repaired a second after the last of a burst, and with each repair in a row twice as long: a
 * client that keeps editing has the last word most of the time, and we cost the server next to nothing.
 *
 * Upstream's helper waits 30 s after each event of its watch, its own included, because its view
 * lags behind its writes. Here an answer counts at once and own events are recognised, so a second
 * is enough for the many deletions of a kubelet that wipes the node's slices to be one repair, and
 * a node whose kubelet restarts is without devices that much shorter.
 *
 * No more than CALLS_PER_SECOND calls are made in the long run, whatever happens.
 */
#include "statd/slices/slice_pace.h"

#include "common/kube/kube.h"

/* A full second's worth may be made at once. */
#define CALLS_PER_SECOND 20
#define CALL_COST_MS     (1000 / CALLS_PER_SECOND)

#define REPAIR_MS        1000
#define REPAIR_MAX_BURST 5 /* times that a repair is put off by more of the same */
#define REPAIR_FORGET_MS 300000
#define REFUSED_BACKOFF  3u /* attempt to begin with, 4 s: kube_backoff_ms() */

void slice_pace_failed(
	struct slice_pace *pace, uint64_t now, unsigned retry_after_ms, bool refused)
{
	unsigned attempt = refused ? MAX(pace->failures, REFUSED_BACKOFF) : pace->failures;
	uint64_t next = now + kube_backoff_ms(attempt, retry_after_ms);

	pace->failures++;
	pace->not_before = MAX(pace->not_before, next);
}

void slice_pace_foreign(struct slice_pace *pace, uint64_t now)
{
	uint64_t delay;

	if (now - pace->foreign_at > REPAIR_FORGET_MS)
		pace->repairs = 0;
	pace->foreign_at = now;
	if (pace->repair_at == 0)
		pace->repair_since = now;
	delay = pace->repairs == 0 ? REPAIR_MS : kube_backoff_ms(pace->repairs + 1, 0);
	pace->repair_at = MIN(now + delay, pace->repair_since + REPAIR_MAX_BURST * delay);
	pace->not_before = MAX(pace->not_before, pace->repair_at);
}

bool slice_pace_begin(struct slice_pace *pace)
{
	bool is_repair = pace->repair_at > 0;

	pace->repairs += is_repair;
	pace->repair_at = 0;
	return is_repair;
}

bool slice_pace_may_call(struct slice_pace *pace, uint64_t now)
{
	pace->calls_until = MAX(pace->calls_until, now);
	if (pace->calls_until - now > 1000 - CALL_COST_MS) {
		pace->not_before =
			MAX(pace->not_before, pace->calls_until - (1000 - CALL_COST_MS));
		return false;
	}
	pace->calls_until += CALL_COST_MS;
	return true;
}
