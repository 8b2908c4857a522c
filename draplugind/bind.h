/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include <sys/types.h>

#include "common/base/err.h"

/* Below the kubelet's directory. */
#define REGISTRY_DIR "plugins_registry"
#define PLUGINS_DIR  "plugins"

struct bound_socket {
	char *path;
	dev_t dev; /* of the file that was made here */
	ino_t ino;
};

/* A listening socket, mode 0660, of this process's user and group. One whose process has ended
 * is replaced; ERR_CONFLICT: a process serves it, or it is no socket. Returns the descriptor or
 * -1. */
[[nodiscard]] int bound_socket_make(struct bound_socket *s, struct err *err);
/* Whether the path still has the file that was made here. */
bool bound_socket_is_there(const struct bound_socket *s);
/* Removes the file, if it still is the one that was made here: another instance may have put
 * its own in its place. */
void bound_socket_remove(const struct bound_socket *s);

/* Makes the directories of both sockets. The kubelet's own must be there, or it is the wrong
 * one; what is below may be ours to make when the kubelet has never run yet. */
[[nodiscard]] int bind_make_dirs(const char *kubelet_dir, const char *driver, struct err *err);
