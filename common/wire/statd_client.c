/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/statd_client.h"

#include <unistd.h>

#include "common/base/daemon.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/wire/api_front.h"
#include "common/wire/api_manager.h"
#include "common/wire/process.h"

#define PAUSE_FIRST_MS 1000
#define PAUSE_LAST_MS  8000

/* --- what fails --------------------------------------------------------------------------- */

static void on_pause_over(uv_timer_t *timer)
{
	const struct statd_client *c = timer->data;
	struct rpc_conn *conn = rpc_client_conn(c->client);

	if (conn)
		rpc_conn_close(conn, "trying again what failed");
}

void statd_client_failed(struct statd_client *c, const char *what, const struct err *err)
{
	if (!str_equal(c->problem.message, err->message))
		log_record(log_level_of(err), FIELDS(F("err", err->message)), "%s; trying again", what);
	c->state = STATD_FAILED;
	c->problem = *err;
	daemon_status("%s: %s", what, err->message);
	(void)uv_timer_start(&c->retry, on_pause_over, c->pause_ms, 0);
	c->pause_ms = MIN(c->pause_ms * 2, PAUSE_LAST_MS);
}

void statd_client_succeeded(struct statd_client *c)
{
	err_clear(&c->problem);
	c->pause_ms = PAUSE_FIRST_MS;
}

struct rpc_conn *statd_client_conn(const struct statd_client *c)
{
	return c->state == STATD_READY ? rpc_client_conn(c->client) : NULL;
}

int statd_client_missing(const struct statd_client *c, struct err *err)
{
	/* also while it is asked again */
	if (c->state != STATD_AWAY && c->problem.kind != ERR_NONE)
		return err_set(err, ERR_UNAVAILABLE, "statd refuses %s: %s", c->role->program,
			c->problem.message);
	return err_set(err, ERR_UNAVAILABLE, "statd is not %s",
		c->state == STATD_KNOWN ? "ready yet" : "running");
}

void statd_client_set_ready(struct statd_client *c)
{
	c->state = STATD_READY;
}

/* --- the connection ----------------------------------------------------------------------- */

static void show_told(const struct statd_client *c)
{
	const struct front_state state = {.state = c->reported, .detail = c->detail};

	if (!c->reported || c->state == STATD_FAILED)
		return;
	daemon_status("%s%s%s", c->reported, c->detail ? ": " : "", c->detail ? c->detail : "");
	if (c->state >= STATD_KNOWN)
		rpc_notify(rpc_client_conn(c->client), API_FRONT_STATE, &state);
}

void statd_client_tell(struct statd_client *c, const char *state, const char *detail)
{
	free(c->reported);
	free(c->detail);
	c->reported = xstrdup(state);
	c->detail = xstrdup_opt(detail);
	show_told(c);
}

static void become_ready(struct statd_client *c)
{
	if (c->state != STATD_KNOWN)
		return;
	LOG(INFO, NO_FIELDS, "statd is ready");
	c->state = STATD_READY;
	c->role->on_ready(c);
}

void statd_client_on_ready(
	void *ctx, struct rpc_call *call UNUSED, const void *request UNUSED, int *fds UNUSED)
{
	become_ready(ctx);
}

/* For a manager that is not enabled. statd closes the connection when that changes. */
static void stay_idle(struct statd_client *c, const struct err *why)
{
	if (!str_equal(c->problem.message, why->message))
		LOG(INFO, NO_FIELDS, "idle: %s", why->message);
	c->state = STATD_FAILED;
	c->problem = *why;
	daemon_status("idle: %s", why->message);
}

static void on_answer(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct front_hello_result *settings = result;
	struct statd_client *c = ctx;
	struct err own = ERR_INIT;
	int r;

	if (c->state != STATD_GREETED)
		return; /* closing, or the connection ended */
	if (err && !c->role->is_front && err->kind == ERR_UNAVAILABLE) {
		stay_idle(c, err);
		return;
	}
	if (err) {
		statd_client_failed(c, "statd refuses us", err);
		return;
	}
	c->state = STATD_KNOWN;
	if (c->role->is_front) /* first, because on_hello() may tell the next state */
		show_told(c);
	else
		c->serves_plan = ((const struct manager_hello_result *)result)->plans.v;
	r = c->role->on_hello(c, result, &own);
	if (r < 0) {
		statd_client_failed(c, "cannot serve", &own);
		return;
	}
	if (r == 0)
		statd_client_succeeded(c);
	if (!c->role->is_front)
		return;
	if (settings->ready.v)
		become_ready(c);
}

static void on_open(void *ctx, struct rpc_conn *conn)
{
	static char version[] = NETCLAIM_VERSION;
	struct statd_client *c = ctx;
	const struct front_hello front = {
		.role = c->role->name, .version = version, .left_open = process_left_open()};
	const struct manager_hello manager = {
		.type = c->role->name, .version = version, .left_open = process_left_open()};

	c->epoch++;
	c->state = STATD_GREETED;
	if (c->role->is_front)
		(void)rpc_start(c->loop, conn, API_FRONT_HELLO, &front, NULL, 0, on_answer, c);
	else
		(void)rpc_start(
			c->loop, conn, API_MANAGER_HELLO, &manager, NULL, 0, on_answer, c);
}

static void on_close(void *ctx, struct rpc_conn *conn UNUSED, const char *reason)
{
	struct statd_client *c = ctx;

	if (c->serves_plan) /* it has changed nothing that it would have to undo */
		_exit(EXIT_SUCCESS);
	if (c->state >= STATD_KNOWN)
		LOG(WARN, FIELDS(F("err", reason)), "lost statd; reconnecting");
	if (c->state == STATD_READY)
		c->lost_ms = now_ms();
	c->epoch++;
	c->state = STATD_AWAY;
	(void)uv_timer_stop(&c->retry);
	if (c->role->on_lost)
		c->role->on_lost(c);
}

int statd_client_serves(void *ctx UNUSED, const void *result UNUSED, struct err *err UNUSED)
{
	LOG(INFO, NO_FIELDS, "serving statd");
	daemon_status("serving statd");
	return 0;
}

void statd_client_waits(void *ctx UNUSED)
{
	daemon_status("waiting for statd");
}

/* --- life --------------------------------------------------------------------------------- */

[[nodiscard]] static int find_statd(const char *option, struct identity *ret, struct err *err)
{
	if (identity_parse(option, ret, err) == 0)
		return 0;
	if (geteuid() == 0)
		return err_wrap(err, "--statd-user");
	*ret = (struct identity){.uid = geteuid(), .gid = getegid()};
	return 0;
}

int statd_client_open(struct statd_client *c, const struct statd_client_role *role,
	const struct statd_client_options *options, struct err *err)
{
	*c = (struct statd_client){.role = role, .pause_ms = PAUSE_FIRST_MS};
	if (find_statd(options->statd_user, &c->statd, err) < 0)
		return -1;
	if (!role->is_front && process_group_find(role->program, &c->own.gid, err) < 0)
		return -1;
	c->path = xasprintf("%s/%s.sock", options->runtime_dir, role->is_front ? "front" : "manager");
	return 0;
}

void statd_client_start(struct statd_client *c, uv_loop_t *loop)
{
	c->loop = loop;
	c->listen = (struct rpc_listen){
		.name = "statd",
		.services = c->role->services,
		.n_services = c->role->n_services,
		.uids = &c->statd.uid,
		.n_uids = 1,
		.events = {.on_open = on_open, .on_close = on_close},
	};
	(void)uv_timer_init(loop, &c->retry);
	c->retry.data = c;
	c->client = rpc_client_new(loop, c->path, &c->listen, c);
}

void statd_client_close(struct statd_client *c)
{
	c->state = STATD_AWAY;
	rpc_client_free(take_ptr(c->client));
	uv_close((uv_handle_t *)&c->retry, NULL);
	free(take_ptr(c->path));
	free(take_ptr(c->reported));
	free(take_ptr(c->detail));
}
