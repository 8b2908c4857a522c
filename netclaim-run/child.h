/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The process of the command. It is started first, so that its network namespace is there, and waits
 * until the devices are in it.
 */

#include <sys/types.h>

#include "common/base/err.h"
#include "common/base/util.h"

/* Exit status if the command was not started, as env(1) and timeout(1) have them. */
enum { RUN_FAILED = 125, RUN_CANNOT_EXEC = 126, RUN_NOT_FOUND = 127 };

struct child {
	pid_t pid;    /* 0: there is none */
	int netns_fd; /* where the devices go */
	int go_fd;    /* closed without a byte: the command is not run */
};

/* netns: a name of ip-netns(8) or a path; NULL: a new one with its loopback up. *command is NULL: no
 * process is needed, only the namespace. Call it while the process has one thread. */
[[nodiscard]] int child_prepare(struct child *child, const char *netns, char **command, struct err *err);
/* Runs the command with these variables in addition: NAME=value, each with its NUL.
 * resolver is the text of its /etc/resolv.conf. If that is empty, the command sees the host's file. */
void child_go(struct child *child, const struct buf *resolver, const struct buf *variables);
