/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A pod's network namespace, opened from the path that the runtime reports.
 */

#include <sys/types.h>

#include "common/base/err.h"
#include "common/wire/api_front.h"

/* Where container runtimes keep them. */
#define POD_NETNS_DIR "/run/netns"

struct pod_netns {
	const char *dir; /* where the runtime's directory of them is; NULL: as in its paths */
	int own;         /* the namespace that no pod's may be: this process's */
	dev_t host_dev;  /* the host's, which may be another one; 0: not known */
	ino_t host_ino;
};

/* dir is borrowed and must stay, or NULL. */
[[nodiscard]] int pod_netns_init(struct pod_netns *n, const char *dir, struct err *err);
void pod_netns_fini(struct pod_netns *n);
/* statd reports the host's namespace. */
void pod_netns_hello(struct pod_netns *n, const struct front_hello_result *settings);
/* Whether a pod whose runtime reports this path, or NULL, is on the host's network. */
bool pod_netns_is_host(const struct pod_netns *n, const char *path);
/* A descriptor, or -1: ERR_NOT_FOUND when the sandbox has ended, ERR_INVALID when the path leads to
 * something else. With a directory, the last element of path is looked up in it. */
[[nodiscard]] int pod_netns_open(const struct pod_netns *n, const char *path, struct err *err);
