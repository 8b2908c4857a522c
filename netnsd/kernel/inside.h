/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Operations inside a network namespace. netns_fd is borrowed; the caller has verified that it
 * is a network namespace other than our own.
 *
 * All that may wait for the kernel, or that reads what a pod has written, is the job of a child: inquiry.h.
 */

#include "common/base/err.h"
#include "common/wire/api.h"
#include "common/wire/api_netns.h"
#include "netnsd/kernel/inquiry.h"

/* Returns such a socket, bound, with CLOEXEC set, or -1. own_netns is our own namespace; if the kernel does not let
 * us return to it, the process exits. */
[[nodiscard]] int inside_open_socket(int netns_fd, int own_netns, const struct netns_socket *wanted, struct err *err);
/* Returns a descriptor of a new, empty namespace, or -1. */
[[nodiscard]] int inside_create(int own_netns, struct err *err);

/* Opens a file in this process's own directory net of procfs, as the namespace has it. Returns -1 if there is none. */
int inside_open_file(int netns_fd, int own_netns, int dir_fd, const char *name);

struct rdma_return {
	int own_netns;
	uint32_t index;
};
/* For a struct rdma_return: moves the RDMA device of this index to our own namespace, if it is in the child's. */
inquiry_job inside_return_rdma;
