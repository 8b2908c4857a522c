/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Operations inside a network namespace. netns_fd is borrowed; the caller has verified that it
 * is a network namespace other than our own.
 *
 * A child process does all that may wait for the kernel: it enters the namespace and exits. The function blocks until
 * the child has answered, but not beyond the deadline of its method. It does not wait for the child's exit,
 * which takes the kernel as long as the work itself, or longer: call inside_reap() after SIGCHLD.
 */

#include "common/base/err.h"
#include "common/wire/api.h"
#include "common/wire/api_netns.h"

/* Returns such a socket, bound, with CLOEXEC set, or -1. own_netns is our own namespace; if the kernel does not let
 * us return to it, the process exits. */
int inside_open_socket(int netns_fd, int own_netns, const struct netns_socket *wanted, struct err *err);
/* Returns a descriptor of a new, empty namespace, or -1. */
int inside_create(int own_netns, struct err *err);

/* Opens a file in this process's own directory net of procfs, as the namespace has it. Returns -1 if there is none. */
int inside_open_file(int netns_fd, int own_netns, int dir_fd, const char *name);

/* Moves the RDMA device of this index to our own namespace, if it is in this one. */
int inside_return_rdma(int netns_fd, int own_netns, uint32_t index, struct err *err);

#define INSIDE_REPLY_MS 300 /* a child has so much less time than its method, so that the caller receives the error */

/* Returns as fork(2) does, and sets *ret_fd to that process's end of a pair of sockets. The child is in the namespace,
 * unless its err has a failure. It ends with its parent. */
pid_t inside_fork(int netns_fd, int *ret_fd, struct err *err);
/* For a child: drops all other capabilities. kept has the bit 1 << CAP_* of each. */
int inside_keep_capabilities(uint32_t kept, struct err *err);

/* Work for a child. *ret is zeroed, and reaches the parent. */
typedef int inside_job(const void *request, struct drops *ret, struct err *err);
/* ret may be NULL. */
int inside_run(enum api_method method, int netns_fd, inside_job *job, const void *request, struct drops *ret,
	struct err *err);

/* Reaps children that have exited. */
void inside_reap(void);
