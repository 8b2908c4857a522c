/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The interface of a sink, which writes the node's ResourceSlices: to a file in a directory, or
 * to an API server.
 *
 * A sink reads the devices table, where publish_annotate() has set the pool of each device, and
 * makes the slices match it. It retries after a failure, and corrects changes by other clients.
 * No caller waits for it: a stop cancels running work, and the next start determines what is
 * missing. Only the directory's small file is written synchronously.
 */

#include <uv.h>

#include "common/base/err.h"
#include "statd/slices/slice_features.h"
#include "statd/tables/schema.h"

struct slice_sink;
struct kube;

enum slice_sink_state {
	SLICE_SINK_IDLE,       /* not started */
	SLICE_SINK_PUBLISHING, /* in progress, without a failure */
	SLICE_SINK_PUBLISHED,  /* the slices match the table */
	SLICE_SINK_FAILING,    /* failed; the sink retries */
};

/* The state of the publication. */
struct slice_sink_status {
	enum slice_sink_state state;
	size_t n_slices;    /* number of slices */
	int64_t generation; /* of the pool; 0: none */
	int64_t since_ms;   /* wall clock of the last change of state; 0: IDLE */
	uint64_t n_published, n_failed; /* attempts */
	int64_t published_ms; /* wall clock of the last successful attempt; 0: none */
	enum feature_state features[SLICE_FEATURE_MAX]; /* of the API server */
	char *reason; /* the problem, or NULL. Also set in state PUBLISHED if the server has omitted
		       * something */
};

struct slice_sink_ops {
	void (*update)(struct slice_sink *sink);
	/* Only allocations have changed, after which another order of the devices may be better. May be NULL. */
	void (*review_order)(struct slice_sink *sink);
	void (*free)(struct slice_sink *sink);
};

/* The server refuses this device, and with it every slice that contains it. The callee hides the
 * device; otherwise the sink retries from time to time. */
typedef void slice_refused_cb(void *ctx, const char *device, const char *why);

/* The server drops counters, or refuses those of other slices, as Kubernetes before 1.35 does. The callee offers no
 * device that needs them, and returns whether it did before. */
typedef bool slice_no_counters_cb(void *ctx);

/* Each kind of sink has this as its first member. */
struct slice_sink {
	const struct slice_sink_ops *ops;
	struct slice_sink_status status;
	bool is_sorted;            /* set by the owner: the scheduler reads slices in the order of their names */
	slice_refused_cb *refused; /* the owner's; NULL: none */
	slice_no_counters_cb *no_counters; /* the same */
	void (*published)(void *ctx);      /* the same; the slices match the table now */
	void *refused_ctx;                 /* of all three */
};

/* Notifies the sink that the tables may have changed. The first call starts publication: both
 * tables must be complete, because devices that are missing in them are withdrawn. */
static inline void slice_sink_update(struct slice_sink *sink)
{
	sink->ops->update(sink);
}

/* The status for people, the caller's: "64 slices, generation 3, published", "publishing", "failing
 * since 2026-01-02T03:04:05Z: …". sink NULL: "nothing is published yet". */
char *slice_sink_describe(const struct slice_sink *sink);

/* Handles on the loop close later by themselves. */
static inline void slice_sink_free(struct slice_sink *sink)
{
	if (sink)
		sink->ops->free(sink);
}

/* For the sinks: whether the server's refusal is about counters, so that a try without them may succeed. */
bool slice_sink_refuses_counters(struct slice_sink *sink, const char *refusal);
/* For the sinks: sets the state. A failure is logged unless it is the same as before; PUBLISHING
 * does not end it. */
void slice_sink_set(struct slice_sink *sink, enum slice_sink_state state, const char *reason);

/* Writes resourceslices.json in the directory: a List of all slices, which is replaced when the
 * devices table has changed. tables must outlive the sink; the texts are copied. NULL with err if
 * the directory cannot be opened. */
struct slice_sink *slice_sink_dir_new(uv_loop_t *loop, const char *path,
	const struct tables *tables, const char *driver_name, const char *node_name,
	struct err *err);

/* Writes to an API server. kube and tables must outlive the sink; the texts are copied. The Node
 * with this UID owns the slices, so they are deleted with it. The sink sends no request before the
 * first update. */
struct slice_sink *slice_sink_kube_new(uv_loop_t *loop, struct kube *kube,
	const struct tables *tables, const char *driver_name, const char *node_name,
	const char *node_uid);
