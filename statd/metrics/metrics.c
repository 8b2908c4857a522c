/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/metrics/metrics.h"

const char *const metrics_operation_names[OPERATION_MAX] = {
	[OPERATION_PREPARE] = "prepare",
	[OPERATION_UNPREPARE] = "unprepare",
	[OPERATION_ATTACH] = "attach",
	[OPERATION_DETACH] = "detach",
};

const char *const metrics_difference_names[DIFFERENCE_MAX] = {
	[DIFFERENCE_LEFTOVER] = "leftover",
	[DIFFERENCE_OTHER_MARK] = "other_mark",
	[DIFFERENCE_NOT_RESTORED] = "not_restored",
	[DIFFERENCE_INTERRUPTED] = "interrupted",
	[DIFFERENCE_BAD_RECORD] = "bad_record",
	[DIFFERENCE_HELD_TWICE] = "held_twice",
	[DIFFERENCE_ENDED_SANDBOX] = "ended_sandbox",
	[DIFFERENCE_LATE_SANDBOX] = "late_sandbox",
	[DIFFERENCE_LOST_DEVICE] = "lost_device",
};

const double metrics_bounds[METRICS_BUCKETS] = {
	0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60};

/* OPERATION_MAX: it is none. */
static enum metrics_operation operation_of(enum api_method method)
{
	static const enum api_method methods[OPERATION_MAX] = {
		[OPERATION_PREPARE] = API_CLAIM_PREPARE,
		[OPERATION_UNPREPARE] = API_CLAIM_UNPREPARE,
		[OPERATION_ATTACH] = API_POD_ATTACH,
		[OPERATION_DETACH] = API_POD_DETACH,
	};
	int o = 0;

	while (o < OPERATION_MAX && methods[o] != method)
		o++;
	return (enum metrics_operation)o;
}

void metrics_answered(
	struct metrics *m, enum api_method method, enum err_kind result, uint64_t took_ns)
{
	const enum metrics_operation operation = operation_of(method);
	const double seconds = (double)took_ns / 1e9;
	struct metrics_calls *calls;
	size_t bucket = 0;

	if (operation == OPERATION_MAX)
		return;
	calls = &m->operations[operation];
	while (bucket < METRICS_BUCKETS && seconds > metrics_bounds[bucket])
		bucket++;
	calls->results[result == ERR_NAME_TAKEN ? ERR_CONFLICT : result]++;
	calls->buckets[bucket]++;
	calls->sum_ns += took_ns;
}

void metrics_difference(struct metrics *m, enum metrics_difference what)
{
	m->differences[what]++;
}
