/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The connection to statd, for all other daemons: it checks statd's user, sends the hello, and
 * has one policy for failures: statd is not running, refuses the hello, or a later step fails.
 * The process stays alive, logs each reason once, shows it in its status, and sends the hello
 * again on a new connection, after a pause that grows with each failure. During the pause the
 * old connection stays open, so that calls from statd can be answered with the reason.
 */

#include <uv.h>

#include "common/base/cli.h"
#include "common/base/err.h"
#include "common/base/privileges.h"
#include "common/wire/rpc.h"

/* --- options ------------------------------------------------------------------------------ */

struct statd_client_options {
	const char *runtime_dir; /* directory of statd's sockets */
	const char *statd_user;  /* user that statd runs as; a server with another user is refused */
};
#define STATD_CLIENT_DEFAULTS {.runtime_dir = "/run/netclaim", .statd_user = "netclaim"}
#define STATD_CLIENT_OPTIONS(s, member)                                                        \
	{                                                                                      \
		.name = "runtime-dir", .type = CLI_PATH,                                       \
		.offset = offsetof(s, member.runtime_dir), .arg = "DIR",                       \
		.doc = "the directory of statd's sockets"                                             \
	},                                                                                     \
	{                                                                                      \
		.name = "statd-user", .type = CLI_TEXT,                                        \
		.offset = offsetof(s, member.statd_user), .arg = "USER[:GROUP]",               \
		.doc = "the user that statd runs as, by name or number"                            \
	}

/* --- the client --------------------------------------------------------------------------- */

/* The maximum time for a restart of statd. If it takes longer there is a problem, and the users of
 * a pod should see it. */
#define STATD_RESTART_MS 5000

/* ctx of all callbacks is the client; make it the first member of its owner's struct. */
struct statd_client_role {
	char *name; /* name of this process in its hello */
	const char *program;
	bool is_front; /* draplugind and nrihookd: front.hello on front.sock; others: manager.hello
		        * on manager.sock */
	/* the methods that statd can call here; if is_front, including front.ready with
	 * statd_client_on_ready() */
	const struct rpc_service *services;
	size_t n_services;
	/* Receives statd's answer to the hello. Returns 1 if more steps must succeed, see
	 * statd_client_succeeded(); -1 if the answer cannot be used, which is handled like a
	 * refusal. */
	int (*on_hello)(void *ctx, const void *result, struct err *err);
	void (*on_ready)(void *ctx); /* if is_front: both tables of statd are initialised */
	/* NULL, or called when the connection has ended, whether statd had accepted the hello or
	 * not */
	void (*on_lost)(void *ctx);
};

/* on_hello and on_lost of a process that only serves statd: both report that in its status. */
[[nodiscard]] int statd_client_serves(void *ctx, const void *result, struct err *err);
void statd_client_waits(void *ctx);

enum statd_state {
	STATD_AWAY,
	STATD_GREETED, /* the hello is sent, but not answered */
	STATD_FAILED,  /* see problem */
	STATD_KNOWN,   /* statd has accepted the hello */
	STATD_READY,   /* both sides can make calls */
};

struct statd_client {
	uv_loop_t *loop;
	const struct statd_client_role *role;
	struct identity statd; /* user and group of statd */
	struct identity own;   /* for a process that stays root: its group, see process.h */
	enum statd_state state;
	struct err problem; /* the failure of the last hello or of a later step; ERR_NONE: none */
	unsigned epoch;     /* number of connections so far */
	uint64_t lost_ms;   /* time when statd was last ready */
	/* private */
	char *path;
	struct rpc_listen listen;
	struct rpc_client *client;
	uv_timer_t retry;
	bool serves_plan; /* its peer is `statctl plan`, so the process ends with the connection */
	uint64_t pause_ms;
	char *reported, *detail;
};

/* Call it while the process can read the databases of users and groups. If the process is not root
 * and statd's user does not exist, its own user is expected. role is borrowed. */
[[nodiscard]] int statd_client_open(struct statd_client *c, const struct statd_client_role *role,
	const struct statd_client_options *options, struct err *err);
/* Connects, and reconnects after each loss. */
void statd_client_start(struct statd_client *c, uv_loop_t *loop);
/* Do not call it from the callback of a call. */
void statd_client_close(struct statd_client *c);

rpc_handler statd_client_on_ready;
/* For a manager: it can report its inventory now, and serves calls from statd. */
void statd_client_set_ready(struct statd_client *c);

/* NULL unless statd is ready. */
struct rpc_conn *statd_client_conn(const struct statd_client *c);
/* Fills err with the reason why statd is not ready. */
[[nodiscard]] int statd_client_missing(const struct statd_client *c, struct err *err);

/* A step has failed without which this process is useless. what: for example "cannot serve". The
 * connection is closed after the pause unless it ends earlier. */
void statd_client_failed(struct statd_client *c, const char *what, const struct err *err);
/* All steps have succeeded: the next failure is logged again. */
void statd_client_succeeded(struct statd_client *c);

/* If is_front: reports the state of the registration in one word to the supervisor and to statd,
 * also after each restart of statd. detail may be NULL. */
void statd_client_tell(struct statd_client *c, const char *state, const char *detail);
