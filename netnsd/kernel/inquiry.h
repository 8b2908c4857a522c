/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The children of netnsd. Each enters a namespace, closes the descriptors that it has inherited, and drops all capabilities
 * but CAP_NET_ADMIN, before it reads anything. So no byte of a pod is parsed with CAP_SYS_ADMIN, or beside the connection to statd.
 */

#include "common/wire/rpc.h"

/* The children for one kind of calls. */
struct inquiries {
	uv_loop_t *loop;
	unsigned n_running, max_running;
};

/* Runs in the child. result is of the method's type, and zeroed. */
typedef int inquiry_job(const void *ctx, void *result, struct err *err);

#define INQUIRY_MAX_FDS 2

struct inquiry_order {
	int netns_fd;
	inquiry_job *job;
	const void *ctx;
	int fds[INQUIRY_MAX_FDS]; /* that the job needs; 0 or -1: none */
	bool is_unprivileged;     /* the job does not need CAP_NET_ADMIN */
	int *result_fd; /* that the answer carries, and which is taken; NULL: the method has none */
	/* Opens sockets that need more capabilities, and reads nothing. It is called in the node's namespace, and then inside.
	 * May be NULL. */
	void (*open)(const void *ctx, bool is_inside);
};

/* For a call that only observes: netnsd serves other calls until the job has answered this one. The call is refused if
 * too many are under way. */
void inquiry_start(
	struct inquiries *all, struct rpc_call *call, const struct inquiry_order *order);
/* For a change: blocks until the call is answered, so that changes are made in the order of their calls. */
void inquiry_run(struct rpc_call *call, const struct inquiry_order *order);
/* For a job that no longer needs CAP_NET_ADMIN. */
[[nodiscard]] int inquiry_drop_privileges(struct err *err);
/* Reaps children that have exited. No function above waits for that, because an exit takes the kernel as long as the work. */
void inquiry_reap(void);
