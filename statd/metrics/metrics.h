/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The counters behind the metrics of statd. netclaim-metrics(7) describes each metric.
 *
 * What is counted, and where:
 *
 *	calls of the kubelet and the runtime   here, by result and with their duration; rpc.c reports
 *	                                       each answer, so that the goals need not count
 *	what an audit, a restore or the        here: one call of metrics_difference() beside the
 *	runtime finds to be different          message for the log
 *	slices, connections, API requests      slice_sink.h, peers.h, kube_count.h: for statctl as well
 *	devices, allocations                   not counted: read from the tables for each scrape
 *
 * Names follow the conventions of Prometheus: base units, a unit as suffix, _total for counters.
 * A label has a value from a fixed list, from the node's configuration (pools), or from a list of
 * limited length (API requests). No pod, claim or peer can choose one, so the number of time
 * series is bounded. Names of claims, pods and devices are in the log instead.
 *
 * Counting is always on and needs no memory beyond this struct. scrape.c writes the metrics, if
 * --metrics-address is set.
 */

#include <stdint.h>

#include "common/base/err.h"
#include "common/wire/api.h"

enum metrics_operation {
	OPERATION_PREPARE,
	OPERATION_UNPREPARE,
	OPERATION_ATTACH,
	OPERATION_DETACH,
	OPERATION_MAX
};
extern const char *const metrics_operation_names[OPERATION_MAX];

enum metrics_difference {
	DIFFERENCE_LEFTOVER,      /* a device was prepared for a claim that is unknown */
	DIFFERENCE_OTHER_MARK,    /* a device has the mark of another claim than it is allocated to */
	DIFFERENCE_NOT_RESTORED,  /* a manager does not find a prepared device */
	DIFFERENCE_INTERRUPTED,   /* a prepare or unprepare was not completed */
	DIFFERENCE_BAD_RECORD,    /* a claim's record cannot be read */
	DIFFERENCE_HELD_TWICE,    /* two claims have the same device */
	DIFFERENCE_ENDED_SANDBOX, /* a sandbox has ended without a notice by the runtime */
	DIFFERENCE_LATE_SANDBOX,  /* a sandbox runs without its devices */
	DIFFERENCE_LOST_DEVICE,   /* the kernel has taken a device from its claim */
	DIFFERENCE_MAX
};
extern const char *const metrics_difference_names[DIFFERENCE_MAX];

#define METRICS_BUCKETS 15
/* The upper bounds of the buckets in seconds, from 1 ms to 60 s. */
extern const double metrics_bounds[METRICS_BUCKETS];

struct metrics {
	struct metrics_calls {
		uint64_t results[ERR_INTERNAL + 1]; /* ERR_NONE: succeeded. ERR_NAME_TAKEN counts as ERR_CONFLICT. */
		uint64_t buckets[METRICS_BUCKETS + 1]; /* the last: longer than all bounds */
		uint64_t sum_ns;
	} operations[OPERATION_MAX];
	uint64_t differences[DIFFERENCE_MAX];
};

/* A call was answered. Methods other than those of the operations are not counted. */
void metrics_answered(
	struct metrics *m, enum api_method method, enum err_kind result, uint64_t took_ns);
void metrics_difference(struct metrics *m, enum metrics_difference what);
