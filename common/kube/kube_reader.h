/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Files that are replaced while we run, opened by a process that may open them.
 *
 * A kubeconfig names files of certificates and keys that only root reads, and whatever renews
 * them replaces them. The client has given up being root by then. So a child is forked before
 * that: it keeps the user that it was started as, without any capability, takes the number of a
 * file, opens that file for reading, and passes the descriptor. The paths are those of the start:
 * nothing that the client says later names another file. It reads no byte of a file itself. See
 * common/base/child.h for its end.
 */

#include <stddef.h>

#include "common/base/privileges.h"

/* The child's. It may read the directories of the files, since a file that is replaced is another one. */
extern const struct privileges kube_reader_privileges;

struct kube_reader;

/* To be called while the process is privileged and has one thread. Paths may be NULL, and are
 * numbered from 0. NULL and err when there can be no child. */
struct kube_reader *kube_reader_start(
	const char *const *paths, size_t n_paths, struct err *err);
/* NULL is fine. */
void kube_reader_free(struct kube_reader *reader);

/* Readable when an answer is there. -1: the child has ended. */
int kube_reader_fd(const struct kube_reader *reader);
/* Asks for a file. Answers come in the order of the requests. -1: there will be none. */
[[nodiscard]] int kube_reader_ask(struct kube_reader *reader, unsigned path, struct err *err);
/* An answer. 0: *ret_fd is the file, the caller's; 1: there is none yet; -1: the file could not be
 * opened, or the child has ended. */
[[nodiscard]] int kube_reader_take(struct kube_reader *reader, int *ret_fd, struct err *err);
