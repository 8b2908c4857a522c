/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The root object and the order of things:
 *
 *	rpc           first: only statd knows the driver's name and whether the node is ready
 *	dra           once the name is known
 *	registration  once the name is known; a call that comes before statd is ready waits
 *
 * At the end, after --drain, the kubelet's sockets go first, so that nothing new comes in, then the
 * conversation with statd when its last call is answered. The loop is empty when both are
 * through.
 */
#include "draplugind/draplugind.h"

#include <errno.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/log.h"

/* --- events of the registration -------------------------------------------------------------- */

static void on_state(void *ctx, const char *state, const char *detail)
{
	struct draplugind *d = ctx;

	statd_client_tell(&d->rpc.statd, state, detail);
}

static void on_failed(void *ctx, const struct err *err)
{
	struct draplugind *d = ctx;

	LOG(ERROR, FIELDS(F("err", err->message)), "registration failed");
	daemon_fail(&d->daemon);
}

/* --- files -------------------------------------------------------------------------------- */

static void on_files_failed(void *ctx)
{
	struct draplugind *d = ctx;

	if (d->files.over && !d->daemon.stopping)
		daemon_fail(&d->daemon);
}

/* The next claim would fail for it. */
static void on_child_ended(uv_poll_t *child, int status UNUSED, int events UNUSED)
{
	struct draplugind *d = child->data;

	(void)uv_poll_stop(child);
	LOG(ERROR, NO_FIELDS, "the process that writes files has ended, starting over");
	daemon_fail(&d->daemon);
}

static void watch_child(struct draplugind *d)
{
	int nonblocking = 0;

	if (uv_poll_init(&d->loop, &d->child, d->files.fd) < 0)
		out_of_memory();
	(void)ioctl(d->files.fd, FIONBIO, &nonblocking); /* its answers are waited for */
	d->child.data = d;
	(void)uv_poll_start(&d->child, UV_DISCONNECT, on_child_ended);
}

/* --- events of statd ------------------------------------------------------------------------- */

static void configure(struct draplugind *d, const struct front_hello_result *settings)
{
	static const struct registration_events events = {
		.on_state = on_state,
		.on_failed = on_failed,
	};
	struct err err;

	LOG(INFO, FIELDS(F("driver", settings->driver_name), F("node", settings->node_name)),
		"configured by statd");
	if (files_set_driver(&d->files, settings->driver_name, &err) < 0) {
		on_failed(d, &err);
		return;
	}
	dra_init(&d->dra, &d->rpc, &d->files, settings->driver_name, settings->node_name);
	d->dra.files_failed = on_files_failed;
	d->dra.ctx = d;
	registration_init(&d->registration, &d->loop, &d->files, d->options->kubelet_dir,
		settings, &dra_service, &d->dra, &events, d);
	d->configured = true;
	if (!d->daemon.stopping)
		registration_start(&d->registration);
}

[[nodiscard]] static int on_hello(void *ctx, const void *result, struct err *err UNUSED)
{
	const struct front_hello_result *settings = result;
	struct draplugind *d = ctx;

	if (!d->configured) {
		configure(d, settings);
	} else if (strcmp(d->dra.driver, settings->driver_name) != 0) {
		/* every path and every name that was handed out has the old one in it */
		LOG(ERROR, FIELDS(F("driver", settings->driver_name)),
			"the driver is called differently now, starting over");
		daemon_fail(&d->daemon);
	} else {
		registration_set(&d->registration, settings);
	}
	return 0;
}

static void on_ready(void *ctx)
{
	struct draplugind *d = ctx;

	dra_rpc_resume(&d->rpc);
}

static void on_expected(
	void *ctx, struct rpc_call *call UNUSED, const void *request, int *fds UNUSED)
{
	struct draplugind *d = ctx;

	if (d->configured)
		dra_expect(&d->dra, request);
}

static void on_changed(void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct empty none = {};
	struct draplugind *d = ctx;
	struct err err;

	if (!d->configured) {
		rpc_refuse(call, ERR_UNAVAILABLE, "the driver has no name yet");
	} else if (dra_rewrite(&d->dra, request, &err) < 0) {
		rpc_reply_err(call, &err);
		on_files_failed(d);
	} else {
		rpc_reply(call, &none, NULL);
	}
}

static void on_health(
	void *ctx, struct rpc_call *call UNUSED, const void *request, int *fds UNUSED)
{
	struct draplugind *d = ctx;

	if (d->configured)
		health_update(&d->dra.health, request);
}

static void on_lost(void *ctx)
{
	struct draplugind *d = ctx;

	if (d->configured)
		health_lost(&d->dra.health);
}

static const struct rpc_service services[] = {
	{API_FRONT_READY, statd_client_on_ready},
	{API_CLAIM_EXPECTED, on_expected},
	{API_CLAIM_CHANGED, on_changed},
	{API_DEVICES_HEALTH, on_health},
};

static char own_name[] = "draplugind";

static const struct statd_client_role role = {
	.name = own_name,
	.program = own_name,
	.is_front = true,
	.services = services,
	.n_services = ARRAY_SIZE(services),
	.on_hello = on_hello,
	.on_ready = on_ready,
	.on_lost = on_lost,
};

/* --- life ------------------------------------------------------------------------------------ */

static void stop_serving(uv_timer_t *drain)
{
	struct draplugind *d = drain->data;

	uv_close((uv_handle_t *)&d->drain, NULL);
	uv_close((uv_handle_t *)&d->child, NULL);
	if (d->configured) {
		registration_stop(&d->registration);
		health_close(&d->dra.health);
	}
	dra_rpc_stop(&d->rpc);
}

/* A kubelet that finds no driver asks again only after 60 to 90 s (SyncPod in
 * pkg/kubelet/kuberuntime returns no error, so the pod waits for its periodic sync). So statd first
 * withdraws the devices, and the pods that the scheduler has sent by then are still served. */
static void stop(void *ctx)
{
	struct draplugind *d = ctx;

	if (!d->options->drain_s || d->daemon.status != 0 || !d->configured ||
		d->registration.phase != REGISTRATION_DONE) {
		stop_serving(&d->drain);
		return;
	}
	LOG(INFO, NO_FIELDS, "serving the pods that are scheduled already for %lld s",
		(long long)d->options->drain_s);
	statd_client_tell(&d->rpc.statd, "draining", NULL);
	(void)uv_timer_start(&d->drain, stop_serving, (uint64_t)d->options->drain_s * 1000, 0);
}

int draplugind_open(
	struct draplugind *d, const struct draplugind_options *options, struct err *err)
{
	struct stat st;

	*d = (struct draplugind){.options = options};
	if (statd_client_open(&d->rpc.statd, &role, &options->statd, err) < 0)
		return -1;
	if (geteuid() == 0 && daemon_user_parse(options->user, &d->user, err) < 0)
		return err_wrap(err, "--user");
	d->user.joined = d->rpc.statd.statd.gid; /* front.sock is open to it */
	if (options->kubelet_dir[0] != '/')
		return err_set(err, ERR_INVALID,
			"--kubelet-dir %s: must be absolute, the kubelet dials paths below it",
			options->kubelet_dir);
	if (stat(options->kubelet_dir, &st) < 0)
		return err_errno(err, errno, "--kubelet-dir %s", options->kubelet_dir);
	if (!S_ISDIR(st.st_mode))
		return err_set(err, ERR_INVALID, "--kubelet-dir %s: is not a directory",
			options->kubelet_dir);
	return files_start(&d->files, options->kubelet_dir, options->cdi_dir, options->devinfo_dir, options->sysfs_root,
		str_equal(options->on_attach_failure, "log"), err);
}

void draplugind_init(struct draplugind *d)
{
	if (uv_loop_init(&d->loop) < 0)
		abort();
	daemon_init(&d->daemon, &d->loop, stop, d);
	(void)uv_timer_init(&d->loop, &d->drain);
	d->drain.data = d;
	watch_child(d);
	dra_rpc_start(&d->rpc, &d->loop);
	on_state(d, "waiting", "for statd to have a configuration");
}

void draplugind_fini(struct draplugind *d)
{
	if (d->configured) {
		registration_fini(&d->registration);
		dra_fini(&d->dra);
	}
	files_fini(&d->files);
	(void)uv_loop_close(&d->loop);
}
