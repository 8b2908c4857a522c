/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Calls that only observe a pod. They may take a while, and no pod's start must wait for them, so netnsd serves other
 * calls while their child (inside.h) runs.
 */

#include "common/wire/rpc.h"

struct inquiries {
	uv_loop_t *loop;
	unsigned n_running[API_METHOD_MAX];
};

/* Runs in the child. result is of the method's type, and zeroed. */
typedef int inquiry_job(const void *ctx, void *result, struct err *err);

/* Answers the call with the job's result. It is refused if max_running calls of its method are under way. */
void inquiry_start(struct inquiries *all, struct rpc_call *call, unsigned max_running,
	int netns_fd, inquiry_job *job, const void *ctx);
