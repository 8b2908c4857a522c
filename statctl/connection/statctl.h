/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* A connection to statd on query.sock, with one call at a time. */

#include <uv.h>

#include "common/wire/api_query.h"
#include "common/wire/rpc.h"

struct statctl {
	const char *runtime_dir;
	uv_loop_t loop;
	struct rpc_conn *conn; /* NULL: not connected */
	char lost[ERR_MESSAGE_MAX]; /* reason why the connection was lost */
	const struct watcher *watcher;
	uint64_t limit_ms; /* for statctl_call(); 0: the deadline of the method */
};

/* Does not connect yet. runtime_dir is borrowed. */
void statctl_init(struct statctl *s, const char *runtime_dir);
/* Sends a request and waits for the answer; request NULL: the method has no parameters. result is a zeroed record of the method's type; on
 * success the caller must fini it, on failure it is unchanged. Without a connection it tries once to
 * connect; the error includes advice for the user. */
[[nodiscard]] int statctl_call(struct statctl *s, enum api_method method, const void *request, void *result,
	struct err *err);
/* Makes a call for each request that is not NULL, all at once. Returns the index of the first one that has failed, or n. */
size_t statctl_call_all(struct statctl *s, enum api_method method, size_t n, const void *const *requests,
	void *const *results, struct err *err);
/* Whether a later call may succeed: statd does not run, or has just ended. */
bool statctl_is_away(const struct err *err);
void statctl_pause(struct statctl *s, uint64_t ms);
void statctl_fini(struct statctl *s);

/* Receives the rows once, and then events. The arguments are borrowed. */
struct watcher {
	void (*rows)(const struct table_list_result *rows, void *ctx);
	void (*event)(const struct table_event *event, void *ctx);
	void *ctx;
};
/* Returns only with an error, when the connection is lost or refused. */
[[nodiscard]] int statctl_watch(struct statctl *s, const struct table_list *request,
	const struct watcher *watcher, struct err *err);
