/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The one clock of the goals: for what is tried again, with pauses that grow, and for alarms.
 * Its timer runs only while something is due at a known time.
 */

#include <stdint.h>
#include <uv.h>

#include "statd/node/peers.h"

/* Events that end a pause early. */
enum wake {
	WAKE_PEER = 1,   /* a peer has connected, or can serve now */
	WAKE_DEVICE = 2, /* a device was freed or repaired, or the configuration has changed */
};

/* Embedded in its owner, which sets the first four members. */
struct retry {
	void (*run)(struct retry *retry);
	void (*drop)(struct retry *retry); /* instead of run, when statd ends; may be NULL */
	unsigned wakes;                    /* enum wake */
	bool is_of_a_job; /* a stop waits for its owner, so it still runs then */
	unsigned attempts;
	enum peer_role peer;
	uint64_t since_ms, due_ms;
	bool is_waiting, is_woken;
	struct retry *prev, *next;
};

struct retries {
	const struct peers *peers;
	struct retry *waiting; /* in the order of their time */
	uv_timer_t timer;
	bool is_stopped;
};

void retries_init(struct retries *all, uv_loop_t *loop, const struct peers *peers);
/* Nothing runs any more, but for the retries of jobs. */
void retries_stop(struct retries *all);
void retries_close(struct retries *all);
void retries_wake(struct retries *all, enum wake event);
/* The number of retries that wait because a peer has not answered. */
size_t retries_count_unanswered(const struct retries *all);

/* Runs it after the next pause, which is cut to most_ms. Unless peer is PEER_NONE, it also waits
 * until that peer is connected and has answered all calls. */
void retry_later(
	struct retries *all, struct retry *retry, enum peer_role peer, uint64_t most_ms);
#define RETRY_NO_LIMIT UINT64_MAX
/* Runs it after exactly this time. */
void retry_in(struct retries *all, struct retry *retry, uint64_t delay_ms);
/* Ends its pause early, if it waits. */
void retry_wake(struct retries *all, struct retry *retry);
/* Returns whether it was waiting. */
bool retry_cancel(struct retries *all, struct retry *retry);
