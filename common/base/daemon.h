/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The parts that all daemons share: signals, readiness, watchdog, sockets from systemd.
 *
 * Each main() runs the same steps in the same order: parse, open, drop, confine, loop. Call
 * uv_loop_init() after the process is confined: before, libuv 1.45 and later would open an
 * io_uring that the system call filter forbids.
 */

#include <uv.h>

#include "common/base/cli.h"
#include "common/base/err.h"

/* Options of every daemon. Make it the first member of each options struct, and begin each
 * options table with DAEMON_OPTIONS(struct x_options, base). */
struct daemon_options {
	const char *log_level;
};
#define DAEMON_OPTIONS(s, member)                                                              \
	{                                                                                      \
		.name = "log-level", .letter = 'l', .type = CLI_TEXT,                          \
		.offset = offsetof(s, member.log_level), .arg = "LEVEL",                       \
		.doc = "the least severe level to log", .choices = "error|warn|info|debug"         \
	}
#define DAEMON_DEFAULTS                                                                        \
	{                                                                                      \
		.log_level = "info"                                                            \
	}

/* Parses the command line, starts logging, and takes systemd's variables out of the
 * environment. Afterwards descriptors 0 to 2 are open, the umask is 0027, and SIGPIPE is
 * ignored. */
void daemon_begin(const struct cli *cli, int argc, char **argv, void *options,
	const struct daemon_options *base);

/* The socket that systemd passed under this name (LISTEN_FDS, LISTEN_FDNAMES:
 * sd_listen_fds(3)), with CLOEXEC set, or -1. A descriptor that is not a listening Unix stream
 * socket is refused with a warning. */
int daemon_inherited_fd(const char *name);

struct daemon {
	uv_loop_t *loop;
	/* Called on SIGTERM or SIGINT: complete running work and close everything; the loop
	 * ends when no handle is left. A second signal ends the process at once. */
	void (*stop)(void *ctx);
	void *ctx;
	/* private */
	uv_signal_t sigterm, sigint, sighup;
	uv_timer_t watchdog;
	uv_prepare_t iteration;
	uv_timer_t rest;     /* returns free memory to the kernel */
	uint64_t worked_ms;  /* loop time when it was first started */
	uint64_t trimmed_ns; /* processor time when it last ran */
	bool ready, stopping;
	int status;
};

/* *d must not move until daemon_run() returns. */
void daemon_init(struct daemon *d, uv_loop_t *loop, void (*stop)(void *ctx), void *ctx);
/* Runs the loop until it is empty, and pings systemd's watchdog if there is one. A signal or
 * daemon_fail() ends it: systemd gets STOPPING=1, then stop() is called. Returns the exit
 * status. Afterwards the daemon's own handles on the loop are closed. */
int daemon_run(struct daemon *d);
/* Stops the daemon as SIGTERM does. */
void daemon_stop(struct daemon *d);
/* Stops the daemon as SIGTERM does, with exit status 1. For errors from which it cannot
 * recover. */
void daemon_fail(struct daemon *d);
/* Sends READY=1 to systemd (sd_notify(3)), once. */
void daemon_ready(struct daemon *d);
/* For a program that is no daemon: takes NOTIFY_SOCKET out of the environment, and sends one of the
 * assignments of sd_notify(3). */
void daemon_find_systemd(void);
void daemon_notify(const char *assignments);
/* Sends one line of STATUS= for systemctl status. */
void daemon_status(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Logs err as the reason why the program cannot start. Returns 1 for main() to return. */
int daemon_cannot_start(const struct err *err);
