/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The container runtime: a connection to its NRI socket, kept as long as the runtime runs.
 *
 * A runtime never calls back, stores no event for an absent plugin, and closes the connection for
 * many reasons. So this connects, registers, and begins again whenever the connection ends, for
 * as long as the process lives.
 */

#include <uv.h>

#include "nrihookd/nri.h"

struct runtime_events {
	struct nri_ops nri;
	/* r->state or r->problem has changed. */
	void (*changed)(void *ctx);
	/* This process will have no connection any more. */
	void (*shut_out)(void *ctx, const struct err *err);
};

enum runtime_state {
	RUNTIME_WAITING,    /* not started */
	RUNTIME_CONNECTING, /* no connection, or it is not in use yet */
	RUNTIME_REGISTERED, /* it has listed its sandboxes, and events come */
	RUNTIME_STOPPING,   /* events come, and nobody reads them */
};

struct runtime {
	enum runtime_state state;
	char problem[ERR_MESSAGE_MAX]; /* why the last connection ended; "" */
	/* private */
	uv_loop_t *loop;
	const char *socket_path, *index;
	const struct runtime_events *events;
	void *ctx;
	char *plugin_name;
	struct nri nri;
	int connector;    /* borrowed: to the child that connects */
	unsigned n_asked; /* connections that are on their way from there */
	uv_poll_t answer; /* of the child's */
	uv_pipe_t *pipe;  /* NULL between two tries; its data is the runtime, or NULL once given up */
	uv_timer_t timer; /* the next try, or the end of a registration that hangs */
	uint64_t retry_ms;
	uint64_t awaiting_ms; /* since when the runtime may have sent its list; 0: it may not yet */
	bool list_was_late;
	bool stopping;
};

/* Where runtimes listen by default. */
#define RUNTIME_SOCKET "/var/run/nri/nri.sock"

/* connector is what connector_start() returned for socket_path. All are borrowed and must stay;
 * index is two digits. */
[[nodiscard]] int runtime_init(struct runtime *r, uv_loop_t *loop, const char *socket_path, int connector,
	const char *index, const struct runtime_events *events, void *ctx, struct err *err);
/* Connects and stays connected, as a plugin of this name. To be repeated freely. */
void runtime_start(struct runtime *r, const char *plugin_name);
/* To be called when the list of sandboxes is complete: sends the answer at once. False when it is too late for a
 * runtime that does not close the connection then: this registers again, and there will be another list. */
bool runtime_answer_list(struct runtime *r);
/* Takes no more events; those that came can still be answered. */
void runtime_stop(struct runtime *r);
/* Ends it; the loop has to run until its handles are closed. */
void runtime_close(struct runtime *r);

/* As nri_reply(), and sends it. */
void runtime_reply(struct runtime *r, uint64_t ticket, const struct err *err);
