/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The loop of an optional part of the operator:
 *
 *	watches ─▶ the part's records ─▶ its queue ─▶ its writer ─▶ API server ─▶ watches
 *	                                                  ▲
 *	election ─────────────────────────────────────────┘ only the leader writes
 *
 * Every replica keeps its records and its queue, so a new leader lists nothing. No timer runs for the
 * writer while the queue is empty.
 */

#include "common/metrics/endpoint.h"
#include "operatord/leader/election.h"

#define CONTROLLER_MAX_SOURCES 4
/* The query for the pods that are on a node and have not finished. */
#define CONTROLLER_LIVE_PODS                                                                   \
	"fieldSelector=spec.nodeName!%3D,status.phase!%3DSucceeded,status.phase!%3DFailed"

/* All is borrowed but metrics, which controller_stop() closes. */
struct controller_setup {
	const struct kube_access *access;
	struct metrics_endpoint *metrics; /* NULL: no metrics are served */
	const char *driver;
	const char *lease_namespace;
	int64_t lease_s;
};

struct controller_source {
	const char *path, *query;
	const struct json_mask *mask;
};

/* ctx is the part's root object, and source an index of sources. */
struct controller_ops {
	const char *lease_name;
	const struct controller_source *sources;
	size_t n_sources;
	const char *synced_message; /* logged when each source has been listed */

	/* As in struct kube_watch_ops. */
	void (*begin)(void *ctx, size_t source);
	void (*event)(void *ctx, size_t source, enum kube_event event, const json_t *object);
	void (*synced)(void *ctx, size_t source, const char *resource_version);

	bool (*has_queue)(const void *ctx);
	/* Starts the writes that are due. Returns when there is more to do; UINT64_MAX: after the next
	 * event or the end of a call. Not called before each source has been listed. */
	uint64_t (*run)(void *ctx);
	/* Ends all calls under way, because another operator leads. */
	void (*cancel)(void *ctx);
	/* Appends the part's metrics; the controller adds those of the process. */
	void (*scrape)(const void *ctx, struct buf *out);
};

struct controller {
	const struct controller_ops *ops;
	void *ctx;
	struct kube *kube;
	struct metrics_endpoint *metrics;
	struct controller_watch {
		struct controller *controller;
		size_t source;
		struct kube_watch *watch;
		bool is_synced; /* its list was complete once */
	} watches[CONTROLLER_MAX_SOURCES];
	struct election election;

	uv_timer_t run;  /* the next run of the writer */
	uint64_t run_ms; /* that it is set to; UINT64_MAX: none */
	bool stopping, resigned;

	size_t n_calls;         /* under way; the writer counts them */
	uint64_t not_before_ms; /* the server is in trouble */
	unsigned attempts;      /* its failures in a row; the writer resets it */
};

/* No callback runs before this returns. */
void controller_start(struct controller *c, uv_loop_t *loop,
	const struct controller_setup *setup, const struct controller_ops *ops, void *ctx);
bool controller_is_synced(const struct controller *c);
/* If any other call would fail in the same way, logs the message, delays all writes and returns true. */
bool controller_back_off(
	struct controller *c, const struct kube_error *error, const char *message);
/* The part calls this at the end of each of its calls. */
void controller_call_ended(struct controller *c);
/* ctx is the struct controller. Completes the calls under way, and gives the Lease back. */
void controller_stop(void *ctx);
void controller_fini(struct controller *c);
