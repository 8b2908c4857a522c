/* SPDX-License-Identifier: Apache-2.0 */
/*
 *	child waits in its namespace ─▶ run.start ─▶ command runs ─▶ run.end ─▶ exit
 *	                                   ▲               │
 *	                                   └── statd was restarted
 *
 * With --keep-waiting, run.start is repeated after every error but a mistake in the claim
 * (ERR_INVALID) and a setting that the node refuses (ERR_INTERNAL).
 */
#include "netclaim-run/run.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/cli.h"
#include "common/base/daemon.h"
#include "common/base/start_failure.h"
#include "common/wire/rpc.h"
#include "netclaim-run/child.h"
#include "netclaim-run/environment.h"
#include "netclaim-run/networks.h"
#include "netclaim-run/resolver.h"
#include "netclaim-run/wait_report.h"

#define RETRY_MS      250   /* while statd is not ready yet */
#define MOST_PAUSE_MS 30000 /* while a device of the running command is lost */
#define EXPLAIN_MS    5000  /* for the list of networks */
#define LOOK_MS       1000  /* --keep-waiting: the first pause, and between looks at a silent statd */
#define MOST_WAIT_MS  5000  /* --keep-waiting: the longest pause */
#define HAND_OVER_MS  5000  /* at the end, for a statd that restarts */

struct runner {
	uv_loop_t loop;
	const struct run_options *options;
	struct run_start *request;
	struct child child;
	struct rpc_listen listen, query_listen;
	struct identity statd;
	struct rpc_client *client, *query;
	uv_signal_t signals[5];
	uv_timer_t retry, patience, explaining;
	struct err last; /* why there are no devices yet */
	struct wait_report report;
	uint64_t pause_ms; /* before the last try */
	uint64_t asked_ms; /* loop time of the last try */
	bool was_slow;     /* the last try took long; its error stays on show during the next one */
	bool is_known;     /* statd has processed run.start, which passes the namespace, on this connection */
	bool waits_to_end; /* run.end is due, and waits for is_known */
	bool is_asking, is_explaining, has_devices, ending;
	int status;
};

/* --- the end ------------------------------------------------------------------------------ */

static void close_handle(uv_handle_t *handle, void *ctx UNUSED)
{
	if (!uv_is_closing(handle))
		uv_close(handle, NULL);
}

static void finish(struct runner *r)
{
	rpc_client_free(take_ptr(r->client));
	rpc_client_free(take_ptr(r->query));
	close_fd(&r->child.go_fd); /* a command that still waits ends */
	for (size_t i = 0; i < ARRAY_SIZE(r->signals); i++)
		close_handle((uv_handle_t *)&r->signals[i], NULL);
	close_handle((uv_handle_t *)&r->retry, NULL);
	close_handle((uv_handle_t *)&r->patience, NULL);
	close_handle((uv_handle_t *)&r->explaining, NULL);
}

int run_mistake_status(const struct run_options *options)
{
	return options->keeps_waiting ? EX_CONFIG : RUN_FAILED;
}

static void fail(struct runner *r, const struct err *err)
{
	cli_print_error("netclaim-run: %s", err->message);
	if (r->options->keeps_waiting)
		daemon_status("%s", err->message);
	r->status = err->kind == ERR_INVALID ? run_mistake_status(r->options) : RUN_FAILED;
	finish(r);
}

static void give_back(struct runner *r);

/* The caller gets the command's status, and a copy of this process goes on waiting. A unit's namespace is deleted when the unit
 * ends, so that needs none. */
static void on_no_statd(uv_timer_t *timer)
{
	struct runner *r = timer->data;
	const pid_t pid = r->options->keeps_waiting ? -1 : fork();
	cleanup_close int null = -1;

	if (pid < 0) {
		give_back(r);
		return;
	}
	if (pid > 0) {
		cli_print_error("netclaim-run: statd is not running; process %d waits for it, and gives the devices back", (int)pid);
		_exit(r->status);
	}
	(void)setsid();
	null = open("/dev/null", O_RDWR | O_CLOEXEC);
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		(void)dup2(null, fd);
	(void)uv_loop_fork(&r->loop);
}

/* The namespace of --netns outlasts this program, so a new statd needs it to remove the devices.
 * Returns whether run.end must wait until statd has the namespace. It waits at most once. */
static bool wait_to_pass_namespace(struct runner *r)
{
	if (!r->has_devices || !r->options->netns || r->is_known || r->waits_to_end)
		return false;
	r->ending = false;
	r->waits_to_end = true;
	(void)uv_timer_start(&r->patience, on_no_statd, HAND_OVER_MS, 0);
	return true;
}

static void on_returned(
	void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	if (err && wait_to_pass_namespace(ctx))
		return; /* statd has ended during the call */
	if (err)
		cli_print_error("netclaim-run: %s; statd goes on trying to free the devices",
			err->message);
	finish(ctx);
}

static void give_back(struct runner *r)
{
	const struct run_end end = {r->request->uid};

	if (r->ending || wait_to_pass_namespace(r))
		return;
	r->ending = true;
	(void)uv_timer_stop(&r->retry);
	if (!r->has_devices)
		finish(r);
	else
		(void)rpc_start(&r->loop, rpc_client_conn(r->client), API_RUN_END, &end, NULL, 0,
			on_returned, r);
}

/* --- a refusal ---------------------------------------------------------------------------- */

static void on_retry(uv_timer_t *timer);

static void fail_or_wait(struct runner *r)
{
	if (!r->options->keeps_waiting || r->last.kind == ERR_INVALID || r->last.kind == ERR_INTERNAL) {
		r->ending = true;
		fail(r, &r->last);
		return;
	}
	wait_report(&r->report, r->last.message);
	r->request->is_waiting = (struct rec_bool){true, true};
	r->pause_ms = MIN(r->pause_ms + LOOK_MS, MOST_WAIT_MS);
	(void)uv_timer_start(&r->retry, on_retry, r->pause_ms, 0);
}

static void end_explaining(struct runner *r)
{
	r->is_explaining = false;
	(void)uv_timer_stop(&r->explaining);
	if (!r->ending)
		fail_or_wait(r);
}

static void on_no_pools(uv_timer_t *timer)
{
	end_explaining(timer->data);
}

static void on_pools(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	struct runner *r = ctx;

	if (!r->query || !r->is_explaining)
		return; /* the time is over */
	if (!err)
		networks_explain(&r->options->networks, result, &r->last);
	end_explaining(r);
}

static void on_query_open(void *ctx, struct rpc_conn *conn)
{
	struct runner *r = ctx;
	const struct empty none = {};

	(void)rpc_start(&r->loop, conn, API_POOLS, &none, NULL, 0, on_pools, r);
}

/* statd's error is about a claim, which the user has not written. Its pools give a better one. */
static void explain_networks(struct runner *r)
{
	cleanup_free char *path = xasprintf("%s/query.sock", r->options->statd.runtime_dir);

	rpc_client_free(take_ptr(r->query));
	r->is_explaining = true;
	r->query_listen = r->listen;
	r->query_listen.events.on_open = on_query_open;
	r->query_listen.events.on_close = NULL;
	r->query = rpc_client_new(&r->loop, path, &r->query_listen, r);
	(void)uv_timer_start(&r->explaining, on_no_pools, EXPLAIN_MS, 0);
}

/* --- the devices -------------------------------------------------------------------------- */

static void show(const struct runner *r, const struct run_result *got, const struct prepared_device *device)
{
	cleanup_free char *pool = packed_text(device->attributes, "pool", "string");
	const char *of = pool && strlist_has(&got->networks, pool) ? " of network " : " of pool ";
	cleanup_free char *addresses = strlist_join(&device->addresses, " ");
	const bool shows_addresses = !device->if_name && device->addresses.n > 0;

	if (!r->options->quiet)
		cli_print_error("netclaim-run: %s is %s%s%s%s%s",
			device->if_name ? device->if_name : "(no interface)", device->device,
			pool ? of : "", pool ? pool : "", shows_addresses ? ", for " : "", shows_addresses ? addresses : "");
}

static int start_command(struct runner *r, const struct run_result *got)
{
	cleanup_buf struct buf variables = BUF_INIT;
	cleanup_buf struct buf resolver = BUF_INIT;
	struct err err;

	if (environment_of(got, &variables, &err) == 0 &&
		environment_raise_limit(got, r->child.pid, &err) == 0) {
		resolver_compose(&got->dns_servers, &resolver);
		child_go(&r->child, &resolver, &variables);
		return 0;
	}
	cli_print_error("netclaim-run: %s", err.message);
	r->status = RUN_FAILED;
	give_back(r);
	return -1;
}

/* systemd/services.sh reads the servers from this status. */
static void report_ready(const struct run_result *got)
{
	cleanup_free char *servers = strlist_join(&got->dns_servers, " ");
	cleanup_free char *state = xasprintf("STATUS=holding %zu device%s%s%s\nREADY=1",
		got->devices.n, plural(got->devices.n), *servers ? "; DNS servers: " : "", servers);

	daemon_notify(state);
}

static void on_started(void *ctx, const struct err *err, const void *result, int *fds UNUSED);

static void ask(struct runner *r)
{
	struct rpc_conn *conn = rpc_client_conn(r->client);

	if (!conn || r->ending || r->is_explaining)
		return;
	r->is_asking = true;
	r->asked_ms = uv_now(&r->loop);
	(void)rpc_start(
		&r->loop, conn, API_RUN_START, r->request, &r->child.netns_fd, 0, on_started, r);
}

static bool is_slow(const struct runner *r)
{
	return uv_now(&r->loop) - r->asked_ms >= LOOK_MS;
}

static void on_retry(uv_timer_t *timer)
{
	ask(timer->data);
}

static void on_started(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct run_result *got = result;
	struct runner *r = ctx;
	const bool is_patient = !r->options->keeps_waiting && uv_is_active((uv_handle_t *)&r->patience);

	r->is_asking = false;
	r->was_slow = is_slow(r);
	r->is_known = !err || err->kind != ERR_UNAVAILABLE;
	if (r->waits_to_end && r->is_known)
		give_back(r);
	if (r->ending)
		return;
	if (err && ((err->kind == ERR_UNAVAILABLE && is_patient) || r->has_devices)) {
		r->last = *err;
		r->pause_ms = err->kind == ERR_UNAVAILABLE ? RETRY_MS : MIN(MAX(2 * r->pause_ms, RETRY_MS), MOST_PAUSE_MS);
		(void)uv_timer_start(&r->retry, on_retry, r->pause_ms, 0);
		return;
	}
	if (err) {
		r->last = *err;
		if (r->options->networks.n > 0 && (err->kind == ERR_NOT_FOUND || err->kind == ERR_INVALID))
			explain_networks(r);
		else
			fail_or_wait(r);
		return;
	}
	if (r->has_devices)
		return; /* statd was restarted */
	r->has_devices = true;
	/* After a restart, statd may free the devices of a command that still waits. */
	r->request->is_waiting = (struct rec_bool){};
	(void)uv_timer_stop(&r->patience);
	for (size_t i = 0; i < got->devices.n; i++)
		show(r, got, &got->devices.v[i]);
	if (r->child.pid && start_command(r, got) < 0)
		return;
	report_ready(got);
}

static void on_open(void *ctx, struct rpc_conn *conn UNUSED)
{
	struct runner *r = ctx;

	(void)uv_timer_stop(&r->retry);
	r->pause_ms = 0;
	ask(r);
}

static void on_close(void *ctx, struct rpc_conn *conn UNUSED, const char *reason UNUSED)
{
	struct runner *r = ctx;

	r->is_known = false;
}

static void on_patience(uv_timer_t *timer)
{
	struct runner *r = timer->data;
	cleanup_free char *failure = NULL;

	if (r->is_asking || r->is_explaining)
		return; /* statd is at work, on a DHCP lease for example: its answer decides */
	failure = start_failure_describe(r->options->statd.runtime_dir);
	if (failure && r->last.kind == ERR_NONE)
		(void)err_set(&r->last, ERR_UNAVAILABLE, "%s", failure);
	if (r->last.kind == ERR_NONE)
		(void)err_set(&r->last, ERR_UNAVAILABLE,
			"cannot reach statd in %s: is it running ('systemctl status netclaim-statd')?",
			r->options->statd.runtime_dir);
	fail(r, &r->last);
}

/* Reports the wait while statd is not running, or has not answered yet. */
static void on_look(uv_timer_t *timer)
{
	struct runner *r = timer->data;
	cleanup_free char *failure = NULL;

	if (!rpc_client_conn(r->client)) {
		r->was_slow = false;
		failure = start_failure_describe(r->options->statd.runtime_dir);
		wait_report(&r->report,
			failure ? failure : "statd is not running ('systemctl status netclaim-statd')");
	} else if (r->is_asking && is_slow(r) && !r->was_slow) {
		wait_report(&r->report, "statd is preparing the devices, and may be waiting for a DHCP server or an IPv6 router");
	}
}

/* --- the command -------------------------------------------------------------------------- */

static void on_child_ended(struct runner *r)
{
	int status;

	if (!r->child.pid || waitpid(r->child.pid, &status, WNOHANG) != r->child.pid)
		return;
	r->child.pid = 0;
	r->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
	give_back(r);
}

/* A terminal sends SIGINT and SIGQUIT to the command as well, which decides what they mean. */
static void on_signal(uv_signal_t *handle, int number)
{
	struct runner *r = handle->data;

	if (number == SIGCHLD)
		on_child_ended(r);
	else if (!r->child.pid || !r->has_devices)
		give_back(r);
	else if (number == SIGTERM || number == SIGHUP)
		(void)kill(r->child.pid, number);
}

static void watch_signals(struct runner *r)
{
	static const int numbers[] = {SIGCHLD, SIGTERM, SIGHUP, SIGINT, SIGQUIT};

	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
		(void)uv_signal_init(&r->loop, &r->signals[i]);
		r->signals[i].data = r;
		(void)uv_signal_start(&r->signals[i], on_signal, numbers[i]);
	}
}

/* --- the whole ---------------------------------------------------------------------------- */

/* RFC 9562, version 4. */
static char *random_uid(void)
{
	unsigned char b[16];

	if (getrandom(b, sizeof(b), 0) != (ssize_t)sizeof(b))
		abort(); /* up to 256 bytes are never short: getrandom(2) */
	b[6] = (unsigned char)((b[6] & 0x0f) | 0x40);
	b[8] = (unsigned char)((b[8] & 0x3f) | 0x80);
	return xasprintf("%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x",
		b[0], b[1], b[2], b[3], b[4], b[5], b[6], b[7], b[8], b[9], b[10], b[11], b[12],
		b[13], b[14], b[15]);
}

static void serve(struct runner *r)
{
	cleanup_free char *path = xasprintf("%s/front.sock", r->options->statd.runtime_dir);

	(void)uv_loop_init(&r->loop);
	watch_signals(r);
	(void)uv_timer_init(&r->loop, &r->retry);
	(void)uv_timer_init(&r->loop, &r->patience);
	(void)uv_timer_init(&r->loop, &r->explaining);
	r->retry.data = r->patience.data = r->explaining.data = r;
	if (r->options->keeps_waiting)
		(void)uv_timer_start(&r->patience, on_look, LOOK_MS, LOOK_MS);
	else
		(void)uv_timer_start(&r->patience, on_patience, (uint64_t)r->options->wait_s * 1000, 0);
	r->listen = (struct rpc_listen){.name = "statd",
		.uids = &r->statd.uid,
		.n_uids = 1,
		.events = {.on_open = on_open, .on_close = on_close}};
	r->client = rpc_client_new(&r->loop, path, &r->listen, r);
	on_child_ended(r); /* it may have ended before its signal was watched */
	(void)uv_run(&r->loop, UV_RUN_DEFAULT);
	(void)uv_loop_close(&r->loop);
}

int run(const struct run_options *options, struct run_start *request, char **command)
{
	struct runner r = {.options = options, .request = request, .report = {.name = request->name}};
	struct err err;

	request->uid = random_uid();
	if (identity_parse(options->statd.statd_user, &r.statd, &err) < 0 ||
		child_prepare(&r.child, options->netns, command, &err) < 0) {
		cli_print_error("netclaim-run: %s", err.message);
		return RUN_FAILED;
	}
	serve(&r);
	if (r.child.pid)
		(void)waitpid(r.child.pid, NULL, 0);
	close_fd(&r.child.netns_fd);
	return r.status;
}
