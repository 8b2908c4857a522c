/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each claim has one entry with its newest status. If the entry is replaced during a call, the
 * new status is written after that. Entries wait in the order of their time; a timer runs only
 * while the first of them must wait.
 *
 * The store's answer shows whether a retry makes sense: a claim that no longer exists or was
 * replaced needs no status, and any other failure may be temporary.
 */
#include "statd/store/status_queue.h"

#include <string.h>
#include <utlist.h>

#include "common/base/hash.h"
#include "common/base/log.h"
#include "common/kube/kube.h"
#include "common/record/packed.h"

struct status_entry {
	struct status_queue *queue;
	struct claim_ref claim;
	struct packed *devices; /* as its member "devices"; NULL: none are to be there */
	struct claim_seen seen;
	uint64_t due_ms;
	unsigned attempts;
	bool under_way;
	bool stale;     /* something newer is to be written after this call */
	bool forgotten; /* nothing is to be written after it, whatever comes of it */
	void (*done)(void *ctx, const struct err *err);
	void *ctx;
	struct status_entry *prev, *next; /* in the queue, while it is not under way */
	UT_hash_handle hh;
};

static void queue_run(struct status_queue *q);

static struct status_entry *find(const struct status_queue *q, const char *uid)
{
	return HASH_GET(q->by_uid, uid);
}

/* --- entries ------------------------------------------------------------------------------ */

/* Takes the tree. NULL for NULL. */
static struct packed *devices_pack(json_t *devices)
{
	return devices ? packed_take(json_pack("{so}", "devices", devices)) : NULL;
}

/* A second try meets another version of the claim. */
static void forget_seen(struct status_entry *e)
{
	free(take_ptr(e->seen.version));
	strlist_fini(&e->seen.drivers);
}

static void entry_remove(struct status_entry *e)
{
	if (!e->under_way)
		DL_DELETE(e->queue->first, e);
	HASH_DEL(e->queue->by_uid, e);
	free(e->devices);
	forget_seen(e);
	rec_fini(&rec_claim_ref, &e->claim);
	free(e);
}

/* By when they are due: nearly always at the end. */
static void enqueue(struct status_queue *q, struct status_entry *e)
{
	struct status_entry *at = q->first;

	e->under_way = false;
	if (!at || q->first->prev->due_ms <= e->due_ms) {
		DL_APPEND(q->first, e);
		return;
	}
	while (at->due_ms <= e->due_ms)
		at = at->next;
	DL_PREPEND_ELEM(q->first, at, e);
}

/* The entry of this claim, without its earlier status. What was seen of the claim for that holds for the new
 * one, too. */
static struct status_entry *entry_for(
	struct status_queue *q, const struct claim_ref *claim, unsigned delay_ms)
{
	struct status_entry *e = find(q, claim->uid);

	if (e) {
		free(take_ptr(e->devices));
		e->stale = e->under_way;
		e->forgotten = false;
		e->attempts = 0;
		if (!e->under_way)
			DL_DELETE(q->first, e);
	} else {
		e = NEW(struct status_entry, .queue = q);
		rec_copy(&rec_claim_ref, &e->claim, claim);
		HASH_ADD_KEYPTR(hh, q->by_uid, e->claim.uid, strlen(e->claim.uid), e);
	}
	e->due_ms = now_ms() + delay_ms;
	if (!e->under_way)
		enqueue(q, e);
	return e;
}

/* --- ends --------------------------------------------------------------------------------- */

/* The claim's status is as it should be, or there is no such claim any more. */
static void settle(struct status_entry *e, const struct err *err)
{
	struct status_queue *q = e->queue;
	void (*done)(void *ctx, const struct err *err) = e->done;
	cleanup_free char *uid = xstrdup(e->claim.uid);
	struct err failure = err ? *err : (struct err)ERR_INIT;
	void *ctx = e->ctx;

	entry_remove(e);
	if (done)
		done(ctx, err ? &failure : NULL);
	else
		q->settled(q->ctx, uid);
	if (!q->by_uid)
		free(take_ptr(q->trouble));
}

static void try_later(struct status_entry *e, const struct err *err)
{
	struct status_queue *q = e->queue;
	/* in an outage each claim and each try has another text */
	const bool is_known = str_equal(q->trouble, err->message) || (q->trouble && log_level_of(err) == LOG_WARN);

	log_record(is_known ? LOG_DEBUG : LOG_WARN, FIELDS(F("claim", e->claim.uid), F("err", err->message)),
		"claim status is not written; trying again");
	str_replace(&q->trouble, err->message);
	e->due_ms = now_ms() + kube_backoff_ms(e->attempts++, 0);
	enqueue(q, e);
}

static void on_called(void *ctx, const struct err *err)
{
	struct status_entry *e = ctx;
	struct status_queue *q = e->queue;

	q->n_calls--;
	q->called_ms = now_ms();
	if (q->closing) {
		if (e->done)
			e->done(e->ctx, err);
		entry_remove(e);
		return;
	}
	if (e->stale) {
		e->stale = false;
		forget_seen(e); /* it may be from before this call */
		enqueue(q, e);
	} else if (e->forgotten) {
		settle(e, NULL);
	} else if (!err || e->done) {
		settle(e, err);
	} else if (err->kind == ERR_NOT_FOUND || err->kind == ERR_CONFLICT) {
		LOG(INFO, FIELDS(F("claim", e->claim.uid), F("err", err->message)),
			"claim does not exist any more, or not on this node; its status is not written");
		if (q->gone)
			q->gone(q->ctx, e->claim.uid);
		settle(e, NULL);
	} else {
		try_later(e, err);
	}
	queue_run(q);
}

/* --- calls -------------------------------------------------------------------------------- */

static void call(struct status_entry *e)
{
	struct status_queue *q = e->queue;
	struct store *store = *q->store;
	const char *driver = store->driver_name;
	json_auto_t *opened = packed_open(e->devices);
	json_t *devices = json_object_get(opened, "devices");

	DL_DELETE(q->first, e);
	e->under_way = true;
	q->n_calls++;
	if (devices)
		store->ops->write_status(store, &e->claim,
			e->seen.version ? &e->seen : NULL, driver, devices, on_called, e);
	else
		store->ops->remove_status(store, &e->claim, driver, on_called, e);
	forget_seen(e);
}

static void on_timer(uv_timer_t *timer)
{
	queue_run(timer->data);
}

/* From the loop even if something is due now: the caller's answer goes first. */
static void start_timer(struct status_queue *q)
{
	const uint64_t now = now_ms();

	if (q->closing || !q->first || q->n_calls >= STATUS_AT_ONCE)
		(void)uv_timer_stop(&q->timer);
	else
		(void)uv_timer_start(&q->timer, on_timer,
			q->first->due_ms > now ? q->first->due_ms - now : 0, 0);
}

static void queue_run(struct status_queue *q)
{
	const uint64_t now = now_ms();

	while (!q->closing && *q->store && q->first && q->n_calls < STATUS_AT_ONCE &&
		q->first->due_ms <= now)
		call(q->first);
	start_timer(q);
}

/* --- public API --------------------------------------------------------------------------- */

void status_queue_init(struct status_queue *q, uv_loop_t *loop, struct store *const *store,
	void (*settled)(void *ctx, const char *claim_uid), void *ctx)
{
	*q = (struct status_queue){.store = store, .settled = settled, .ctx = ctx};
	(void)uv_timer_init(loop, &q->timer);
	q->timer.data = q;
}

void status_queue_close(struct status_queue *q)
{
	q->closing = true;
	uv_close((uv_handle_t *)&q->timer, NULL);
}

void status_queue_fini(struct status_queue *q)
{
	HASH_FOR_EACH (struct status_entry, e, q->by_uid)
		entry_remove(e);
	free(q->trouble);
}

void status_queue_write(struct status_queue *q, const struct claim_ref *claim,
	struct claim_seen *seen, json_t *devices, unsigned delay_ms,
	void (*done)(void *ctx, const struct err *err), void *ctx)
{
	struct status_entry *e = entry_for(q, claim, done ? 0 : delay_ms);

	e->devices = devices_pack(devices);
	if (seen) {
		forget_seen(e);
		e->seen = *seen;
		*seen = (struct claim_seen){};
	}
	if (done) { /* else an earlier caller may still wait */
		e->done = done;
		e->ctx = ctx;
	}
	start_timer(q);
}

/* The claim was read without an entry of ours, nothing was written since, and no caller waits for the write. A
 * claim whose status is written has no entry in the queue any more, so a write for any claim counts: at worst
 * a removal is sent that was not necessary. */
static bool is_unwritten(const struct status_entry *e)
{
	return !e->under_way && !e->done && e->seen.version && e->seen.read_ms > e->queue->called_ms &&
	       !strlist_has(&e->seen.drivers, (*e->queue->store)->driver_name);
}

void status_queue_remove(struct status_queue *q, const struct claim_ref *claim)
{
	struct status_entry *e = find(q, claim->uid);

	if (e && is_unwritten(e)) {
		entry_remove(e);
		return;
	}
	if (!e && HASH_COUNT(q->by_uid) >= STATUS_MAX_DUE) {
		LOG(ERROR, FIELDS(F("claim", claim->uid)),
			"the status of %d claims is not written yet; the status of this one is not removed",
			STATUS_MAX_DUE);
		return;
	}
	(void)entry_for(q, claim, STATUS_DELAY_MS);
	start_timer(q);
}

void status_queue_forget(struct status_queue *q, const char *claim_uid)
{
	struct status_entry *e = find(q, claim_uid);

	if (!e)
		return;
	if (e->under_way) {
		free(take_ptr(e->devices));
		e->stale = false;
		e->forgotten = true;
		e->done = NULL;
		return;
	}
	entry_remove(e);
}

const struct claim_ref *status_queue_due(const struct status_queue *q, const char *claim_uid)
{
	const struct status_entry *e = find(q, claim_uid);

	return e ? &e->claim : NULL;
}

size_t status_queue_count(const struct status_queue *q)
{
	return HASH_COUNT(q->by_uid);
}
