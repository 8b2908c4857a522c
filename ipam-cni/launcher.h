/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The child that starts plugins. It is forked while the daemon is privileged, and has no system call filter, which a
 * foreign program would inherit. It parses nothing: it gets a plugin's name, an environment and a socket.
 */

#include "common/base/err.h"
#include "common/base/privileges.h"
#include "common/base/util.h"

/* A plugin that needs longer is killed with its children. */
#define PLUGIN_MS 15000

struct launcher_dirs {
	struct strlist plugins; /* where they are looked up, in this order */
	struct strlist data;    /* where they may write */
};

extern const struct privileges launcher_privileges;

/* own: its group. Returns the socket to the child, or -1. */
[[nodiscard]] int launcher_start(const struct launcher_dirs *dirs, const struct identity *own, struct err *err);
/* Behind the output of a plugin: how it has ended. */
struct plugin_end {
	char mark;  /* 0, which no text has */
	char late;  /* it was killed */
	int status; /* as of wait(2) */
};

/* Runs a plugin with io as its standard input and output. When the plugin and all its children have ended, the other end
 * of io receives a struct plugin_end, and is closed. A plugin that cannot be started prints the reason as an error of
 * CNI. */
[[nodiscard]] int launcher_run(int fd, const char *type, const struct strlist *environment, int io, struct err *err);
