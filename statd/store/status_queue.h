/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Writes the claims' status to the store in the background.
 *
 * The claims' records on the node decide what is prepared, so a prepare or unprepare does not
 * wait for the API server. A status is written as soon as another call is possible, and retried
 * until it succeeds, the claim no longer exists, or a newer status replaces it. The claim's
 * record notes that its status is due, so that a restart continues with it.
 */

#include <stddef.h>
#include <uv.h>

#include "common/base/err.h"
#include "common/wire/api_front.h"
#include "statd/store/store.h"


/* Calls at a time. The rest of the connection's capacity is for calls that the kubelet waits for. */
#define STATUS_AT_ONCE 4
/* The shortest delay of a status that no caller waits for: otherwise the work after the answer (files, the
 * kubelet) would share the processors with the API server. */
#define STATUS_DELAY_MS 20
/* Limit of claims whose status is due; beyond it a status is not removed. An entry needs some
 * hundred bytes, and a node without an API server for days prepares fewer claims. */
#define STATUS_MAX_DUE 16384

struct status_entry;
struct status_queue {
	struct store *const *store; /* the owner's; NULL: none yet */
	/* Called when the claim's status is written, or the claim no longer exists, unless done()
	 * was called for it. */
	void (*settled)(void *ctx, const char *claim_uid);
	/* NULL, or called before that if the claim is deleted, or no longer of this node. */
	void (*gone)(void *ctx, const char *claim_uid);
	void *ctx;
	struct status_entry *by_uid;
	struct status_entry *first, *last; /* not being written, in the order of their time */
	uv_timer_t timer;
	size_t n_calls;
	uint64_t called_ms; /* when the last call for any claim ended; 0: none has */
	bool closing;
	char *trouble; /* the last failure, for users; NULL: none */
};

void status_queue_init(struct status_queue *q, uv_loop_t *loop, struct store *const *store,
	void (*settled)(void *ctx, const char *claim_uid), void *ctx);
/* Starts no more writes; running ones end with the store. */
void status_queue_close(struct status_queue *q);
void status_queue_fini(struct status_queue *q);

/* Queues `devices` (an array, ownership is taken) as the driver's entries in the claim's status, to be written
 * after delay_ms: what changes until then needs no write of its own. NULL: they follow with a second call, before the loop
 * goes on.
 * seen: from a recent read of the claim, or NULL; its members are taken. done, unless NULL, is
 * called with the result of the first attempt, which is then not retried. */
void status_queue_write(struct status_queue *q, const struct claim_ref *claim,
	struct claim_seen *seen, json_t *devices, unsigned delay_ms,
	void (*done)(void *ctx, const struct err *err), void *ctx);
/* Queues the removal of the driver's entries. */
void status_queue_remove(struct status_queue *q, const struct claim_ref *claim);
/* Cancels a queued write for this claim. */
void status_queue_forget(struct status_queue *q, const char *claim_uid);

/* The claim, borrowed, if its status is due; else NULL. */
const struct claim_ref *status_queue_due(const struct status_queue *q, const char *claim_uid);
size_t status_queue_count(const struct status_queue *q);
