/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A short-lived connection to statd.
 *
 * Daemons retry until statd is available, but a user at a terminal needs to know at once that
 * it is not, and why. So this module connects itself, in one attempt. The RPC protocol is the
 * same as everywhere; a call runs the loop until its answer arrives.
 */
#include "statctl/connection/statctl.h"

#include <errno.h>
#include <grp.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/start_failure.h"
#include "common/base/util.h"

static void on_table_event(
	void *ctx, struct rpc_call *call UNUSED, const void *request, int *fds UNUSED)
{
	const struct statctl *s = ctx;

	s->watcher->event(request, s->watcher->ctx);
}

static void on_close(void *ctx, struct rpc_conn *conn, const char *reason)
{
	struct statctl *s = ctx;

	if (conn == s->conn)
		s->conn = NULL;
	(void)snprintf(s->lost, sizeof(s->lost), "%s", reason);
}

static const struct rpc_service services[] = {
	{API_TABLE_EVENT, on_table_event},
};

/* The server's identity is not checked: access to the directory controls who can create the
 * socket, and statctl only reads. */
static const struct rpc_listen def = {
	.name = "statd",
	.services = services,
	.n_services = ARRAY_SIZE(services),
	.any_uid = true,
	.events = {.on_close = on_close},
};

/* --- connecting ------------------------------------------------------------------------------- */

/* The caller frees the result. */
static char *advice_for(int sys, const char *path)
{
	const struct group *group;
	struct stat st;

	if (sys == ENOENT || sys == ECONNREFUSED)
		return xstrdup(" Is statd running? See 'systemctl status netclaim-statd' and netclaim-statd(8). Use --runtime-dir if its sockets are in another directory.");
	if (sys != EACCES)
		return xstrdup("");
	if (stat(path, &st) < 0)
		return xstrdup(" This user has no access to the directory.");
	group = getgrgid(st.st_gid);
	if (group)
		return xasprintf(" Only root and members of group %s have access.", group->gr_name);
	return xasprintf(" Only root and members of group %u have access.", (unsigned)st.st_gid);
}

[[nodiscard]] static int explain(const struct statctl *s, const char *path, int sys, struct err *err)
{
	cleanup_free char *advice = advice_for(sys, path);
	cleanup_free char *failure =
		sys == ENOENT || sys == ECONNREFUSED ? start_failure_describe(s->runtime_dir) : NULL;

	if (failure)
		return err_set(err, err_kind_of_errno(sys), "%s", failure);
	return err_set(err, err_kind_of_errno(sys), "cannot reach statd at %s: %s.%s", path,
		strerror(sys), advice);
}

void statctl_init(struct statctl *s, const char *runtime_dir)
{
	*s = (struct statctl){.runtime_dir = runtime_dir};
	(void)uv_loop_init(&s->loop);
}

[[nodiscard]] static int ensure_connection(struct statctl *s, struct err *err)
{
	cleanup_free char *path = xasprintf("%s/query.sock", s->runtime_dir);
	struct err why = ERR_INIT;

	if (s->conn)
		return 0;
	s->conn = rpc_connect(&s->loop, path, &def, s, &why);
	if (s->conn)
		return 0;
	if (why.sys)
		return explain(s, path, why.sys, err);
	*err = why;
	return err_wrap(err, "cannot reach statd");
}

bool statctl_is_away(const struct err *err)
{
	return err->kind == ERR_NOT_FOUND || err->kind == ERR_UNAVAILABLE;
}

static void on_pause_over(uv_timer_t *timer)
{
	uv_close((uv_handle_t *)timer, NULL);
}

void statctl_pause(struct statctl *s, uint64_t ms)
{
	uv_timer_t timer;

	(void)uv_timer_init(&s->loop, &timer);
	(void)uv_timer_start(&timer, on_pause_over, ms, 0);
	while (!uv_is_closing((uv_handle_t *)&timer))
		(void)uv_run(&s->loop, UV_RUN_ONCE);
	(void)uv_run(&s->loop, UV_RUN_NOWAIT); /* the loop refers to it until now */
}

void statctl_fini(struct statctl *s)
{
	if (s->conn)
		rpc_disconnect(s->conn);
	s->conn = NULL;
	(void)uv_run(&s->loop, UV_RUN_DEFAULT);
	(void)uv_loop_close(&s->loop);
}

/* --- calls ------------------------------------------------------------------------------------ */

struct answer {
	const struct rec_desc *desc;
	void *result;
	struct err *err;
	bool came, failed;
};

static void on_answer(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	struct answer *a = ctx;

	a->came = true;
	a->failed = err != NULL;
	if (err)
		*a->err = *err;
	else
		rec_copy(a->desc, a->result, result);
}

int statctl_call(struct statctl *s, enum api_method method, const void *request, void *result,
	struct err *err)
{
	const struct empty none = {};
	struct answer a = {
		.desc = api_method_info(method)->result, .result = result, .err = err};

	if (ensure_connection(s, err) < 0)
		return -1;
	(void)rpc_start(&s->loop, s->conn, method, request ? request : &none, NULL, s->limit_ms, on_answer, &a);
	while (!a.came)
		(void)uv_run(&s->loop, UV_RUN_ONCE);
	if (a.failed && err->kind == ERR_DEADLINE && s->limit_ms)
		(void)err_advise(err, "If statd stays silent, restart it: in a cluster, delete netclaim's pod on this node.");
	return a.failed ? -1 : 0;
}

size_t statctl_call_all(struct statctl *s, enum api_method method, size_t n, const void *const *requests,
	void *const *results, struct err *err)
{
	cleanup_free struct answer *answers = xcalloc(n + 1, sizeof(*answers));
	cleanup_free struct err *errors = xcalloc(n + 1, sizeof(*errors));
	size_t failed = n;

	if (ensure_connection(s, err) < 0)
		return 0;
	for (size_t i = 0; i < n; i++) {
		answers[i] = (struct answer){api_method_info(method)->result, results[i], &errors[i], .came = !requests[i]};
		if (requests[i])
			(void)rpc_start(&s->loop, s->conn, method, requests[i], NULL, 0, on_answer, &answers[i]);
	}
	for (size_t i = n; i-- > 0;) {
		while (!answers[i].came)
			(void)uv_run(&s->loop, UV_RUN_ONCE);
		if (answers[i].failed)
			failed = i;
	}
	*err = errors[failed];
	return failed;
}

struct watch {
	const struct watcher *watcher;
	struct err *err;
	bool refused;
};

/* Delivers the rows here, not after the call: the same read may already contain events. */
static void on_watching(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	struct watch *w = ctx;

	w->refused = err != NULL;
	if (err)
		*w->err = *err;
	else
		w->watcher->rows(result, w->watcher->ctx);
}

int statctl_watch(struct statctl *s, const struct table_list *request,
	const struct watcher *watcher, struct err *err)
{
	struct watch w = {.watcher = watcher, .err = err};

	if (ensure_connection(s, err) < 0)
		return -1;
	s->watcher = watcher;
	(void)rpc_start(&s->loop, s->conn, API_TABLE_WATCH, request, NULL, 0, on_watching, &w);
	while (s->conn && !w.refused)
		(void)uv_run(&s->loop, UV_RUN_ONCE);
	if (w.refused)
		return -1;
	return err_set(err, ERR_UNAVAILABLE, "lost the connection to statd: %s", s->lost);
}
