/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A retry for a peer that is not connected has no time: the peer's hello wakes it. A peer that
 * hangs keeps its connection, so it is looked at after each pause, and gets no further call
 * until it has answered: each call may hold descriptors.
 *
 * A retry that is woken runs no sooner than LEAST_PAUSE_MS after its last try, and that try does
 * not lengthen its pauses. Otherwise two claims that each free a device when they fail would
 * keep each other, and statd, busy. Only a peer ends the first pause at once.
 */
#include "statd/node/retry.h"

#include <utlist.h>

#include "common/base/util.h"
#include "common/kube/kube.h"

#define LEAST_PAUSE_MS 100
#define NEVER          UINT64_MAX

static void on_timer(uv_timer_t *timer);

static void arm(struct retries *all)
{
	const uint64_t now = now_ms(), due_ms = all->waiting ? all->waiting->due_ms : NEVER;

	if (due_ms == NEVER)
		(void)uv_timer_stop(&all->timer);
	else
		(void)uv_timer_start(&all->timer, on_timer, due_ms > now ? due_ms - now : 0, 0);
}

/* Searches from both ends: a new time is usually the next one, or the last. */
static void insert(struct retries *all, struct retry *retry, uint64_t due_ms)
{
	struct retry *before = all->waiting ? all->waiting->prev : NULL, *after = all->waiting;

	if (all->is_stopped && !retry->is_of_a_job)
		due_ms = NEVER;
	for (; before && before->due_ms > due_ms; after = after->next) {
		if (after->due_ms > due_ms)
			before = after;
		before = before == all->waiting ? NULL : before->prev;
	}
	retry->due_ms = due_ms;
	retry->is_waiting = true;
	DL_APPEND_ELEM(all->waiting, before, retry);
}

static void take_out(struct retries *all, struct retry *retry)
{
	DL_DELETE(all->waiting, retry);
	retry->is_waiting = false;
}

static void on_timer(uv_timer_t *timer)
{
	struct retries *all = timer->data;
	const uint64_t now = now_ms();

	while (all->waiting && all->waiting->due_ms <= now) {
		struct retry *retry = all->waiting;
		const struct rpc_conn *conn =
			retry->peer == PEER_NONE ? NULL : peer_conn(all->peers, retry->peer);

		take_out(all, retry);
		if (retry->peer == PEER_NONE || (conn && rpc_conn_pending(conn) == 0))
			retry->run(retry);
		else
			insert(all, retry, conn ? now + kube_backoff_ms(0, 0) : NEVER);
	}
	arm(all);
}

static void wait_for(struct retries *all, struct retry *retry, enum peer_role peer, uint64_t ms)
{
	if (retry->is_waiting)
		take_out(all, retry);
	retry->peer = peer;
	retry->since_ms = now_ms();
	retry->is_woken = false;
	insert(all, retry, retry->since_ms + ms);
	arm(all);
}

void retry_later(
	struct retries *all, struct retry *retry, enum peer_role peer, uint64_t most_ms)
{
	const uint64_t pause_ms = kube_backoff_ms(retry->attempts++, 0);

	wait_for(all, retry, peer, MIN(pause_ms, most_ms));
}

void retry_in(struct retries *all, struct retry *retry, uint64_t delay_ms)
{
	wait_for(all, retry, PEER_NONE, delay_ms);
}

bool retry_cancel(struct retries *all, struct retry *retry)
{
	if (!retry->is_waiting)
		return false;
	take_out(all, retry);
	arm(all);
	return true;
}

static int compare_times(const struct retry *a, const struct retry *b)
{
	return (a->due_ms > b->due_ms) - (a->due_ms < b->due_ms);
}

static bool bring_forward(struct retry *retry, uint64_t pause_ms)
{
	if (retry->due_ms <= retry->since_ms + pause_ms)
		return false;
	retry->attempts -= !retry->is_woken && retry->attempts > 0;
	retry->is_woken = true;
	retry->due_ms = retry->since_ms + pause_ms;
	return true;
}

void retry_wake(struct retries *all, struct retry *retry)
{
	if (all->is_stopped || !retry->is_waiting || !bring_forward(retry, LEAST_PAUSE_MS))
		return;
	take_out(all, retry);
	insert(all, retry, retry->due_ms);
	arm(all);
}

void retries_wake(struct retries *all, enum wake event)
{
	bool any = false;

	for (struct retry *retry = all->waiting; retry; retry = retry->next) {
		const bool is_first = event == WAKE_PEER && retry->attempts <= 1;

		if (!all->is_stopped && retry->wakes & event)
			any |= bring_forward(retry, is_first ? 0 : LEAST_PAUSE_MS);
	}
	if (!any)
		return;
	DL_SORT(all->waiting, compare_times);
	arm(all);
}

size_t retries_count_unanswered(const struct retries *all)
{
	size_t n = 0;

	for (const struct retry *retry = all->waiting; retry; retry = retry->next)
		n += retry->peer != PEER_NONE;
	return n;
}

void retries_init(struct retries *all, uv_loop_t *loop, const struct peers *peers)
{
	*all = (struct retries){.peers = peers};
	(void)uv_timer_init(loop, &all->timer);
	all->timer.data = all;
}

void retries_stop(struct retries *all)
{
	all->is_stopped = true;
	for (struct retry *retry = all->waiting; retry; retry = retry->next)
		if (!retry->is_of_a_job)
			retry->due_ms = NEVER;
	DL_SORT(all->waiting, compare_times);
	arm(all);
}

void retries_close(struct retries *all)
{
	retries_stop(all);
	while (all->waiting) {
		struct retry *retry = all->waiting;

		take_out(all, retry);
		if (retry->drop)
			retry->drop(retry);
	}
	uv_close((uv_handle_t *)&all->timer, NULL);
}
