/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Elects one of several operators by a Lease (coordination.k8s.io/v1), in the way of client-go,
 * so that kubectl and others read it as usual.
 *
 *	the holder renews the lease. It may write for 2/3 of the lease's duration after it sent
 *	the last renewal that succeeded
 *	another takes the lease when it has seen no change of it for its whole duration
 *
 * No clock is compared with another machine's, and a process that was stopped finds its time
 * over, by a clock that runs on while the machine sleeps.
 */

#include <stdint.h>
#include <uv.h>

#include "common/kube/kube.h"

struct election {
	struct kube *kube;
	char *path, *collection, *name;
	char *identity;
	uint64_t duration_ms;
	void (*changed)(void *ctx); /* election_holds() may have changed */
	void *ctx;

	uv_timer_t step;   /* the next call */
	uv_timer_t expiry; /* the end of our time */
	struct kube_call *call;
	uint64_t sent_ms;
	bool held, resigning;
	uint64_t until_ms; /* if held */
	json_t *lease;     /* as last read or written; NULL: there is none, or it is not known */
	uint64_t seen_ms;  /* when it was first seen in this version */
};

/* kube is borrowed. Begins at once. */
void election_init(struct election *e, uv_loop_t *loop, struct kube *kube, const char *namespace,
	const char *name, int64_t duration_s, void (*changed)(void *ctx), void *ctx);
/* Whether we may write at this moment. To be asked before each write. */
bool election_holds(const struct election *e);
/* Gives the lease back, if it is ours, so that another takes it at once. changed() is called
 * when this is done or has failed; then `resigning` is false. */
void election_resign(struct election *e);
/* The handles on the loop close later by themselves. */
void election_close(struct election *e);
void election_fini(struct election *e);
