/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Operations, carried out with statd: devices attached to sandboxes that start, detached from those
 * that stop, and no container without the devices of its pod.
 */

#include <uv.h>

#include "common/wire/statd_client.h"
#include "nrihookd/answer.h"
#include "nrihookd/pod_netns.h"
#include "nrihookd/pods.h"
#include "nrihookd/record.h"

struct operations {
	uv_loop_t *loop;
	struct statd_client *statd;
	const struct pod_netns *netns;
	struct record *record;
	struct answers answers;
	struct pods pods;
	/* A late attach ended without an answer of statd's, and no runtime asks for it again. */
	void (*on_unsettled)(void *ctx);
	void *unsettled_ctx;
	/* private */
	uv_timer_t clock;  /* the next answer that is due, or the next try */
	size_t late_calls; /* of POD_OP_LATE, with statd */
	void (*on_idle)(void *ctx);
	void *idle_ctx;
};

/* All pointers are borrowed and must stay. on_unsettled is to be set before the first late attach. */
void operations_init(struct operations *o, uv_loop_t *loop, struct statd_client *statd,
	const struct pod_netns *netns, struct record *record, struct answers answers);
/* Carries out an operation that pods_op_add() has put into o->pods, as soon as it is its turn. */
void operations_start(struct operations *o, struct pod_op *op);
/* Finishes what the runtime waits for, and nothing else, then calls on_idle, not from inside here. */
void operations_stop(struct operations *o, void (*on_idle)(void *ctx), void *ctx);
/* When idle. The loop has to run until its handles are closed. */
void operations_close(struct operations *o);
