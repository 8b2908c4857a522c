/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A child process that keeps privileges which its parent drops. It is forked while the parent
 * is privileged, serves one socket, and exits when the parent exits or closes the socket. The
 * parent does not wait(2) for it: a child that hangs in the kernel cannot be stopped, and the
 * parent sees its end on the socket.
 */

#include <sys/types.h>

#include "common/base/err.h"

/* Runs in the child. fd is its end of a SOCK_SEQPACKET pair. Returns the exit status. */
typedef int child_main(int fd, void *ctx);

/* Starts the child; the process must have one thread. From now on the kernel reaps the children
 * of this process. Returns the parent's end of the socket, or -1. */
[[nodiscard]] int child_start(child_main *run, void *ctx, struct err *err);

/* Call in the child after it is confined and before it serves. Closes every inherited
 * descriptor except the standard ones and fd, and frees memory used during startup. Returns
 * fd's new number, or -1. */
int child_settle(int fd);

/* Waits in the child for the next request and returns its length. 0: there are no more, because
 * the parent has exited or an error was logged. */
size_t child_next(int fd, void *data, size_t size);

/* --- messages, for both ends -------------------------------------------------------------- */

/* Fills err with the reason why a request was not sent or its answer was lost. sys is the
 * errno, what completes "the process that". Returns -1. */
[[nodiscard]] int child_failed(int sys, const char *what, struct err *err);

/* Sends one message with a descriptor, which the caller keeps, or -1 for none. Returns -1 and
 * errno if it was not sent; EPIPE: the other end is closed. */
int child_send(int fd, const void *data, size_t len, int file);
/* Returns the length of the message; 0: the other end is closed; -1 and errno. flags as for
 * recvmsg(2). *ret_file belongs to the caller, or is -1. */
ssize_t child_receive(int fd, void *data, size_t size, int flags, int *ret_file);

/* --- a child that only passes descriptors ------------------------------------------------- */

/* Answers in the child: sys is an errno, or 0 with a descriptor, which the child keeps open.
 * Returns -1 if the parent has exited. */
int child_answer(int fd, int sys, int file);
/* Receives the answer in the parent without waiting. 0: *ret_sys is an errno, or 0 and
 * *ret_file belongs to the caller; 1: no answer yet; -1 and errno: the answer is lost; with
 * EPIPE the child has exited. */
int child_take_answer(int fd, int *ret_sys, int *ret_file);
