/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kubelet watches its registry directory. When a socket appears it connects, calls GetInfo,
 * decides, and reports the result with NotifyRegistrationStatus. Then it connects to the socket
 * that GetInfo named and keeps this connection.
 *
 * An attempt creates both sockets and waits for a positive report. If none arrives in time it
 * removes them, so that the kubelet's watch reports the new ones, and retries after a pause.
 * Interval, timeout and number of attempts come from statd's configuration (the defaults of the
 * Cilium Network Driver: 1 s, 5 s, 10). A negative report does not end an attempt, because the
 * kubelet retries.
 *
 * After that number of attempts the registration counts as failed, which the status shows until
 * it succeeds. The attempts go on: a kubelet may start much later than its node's other daemons.
 *
 * A kubelet that restarts reads the directory and calls again. The sockets stay while statd restarts.
 * If one is deleted, the kubelet deregisters the driver and closes its connection
 * (DRAPluginManager.remove), or cannot connect again. So while it has no connection the sockets are
 * looked at now and then, and made again.
 */
#include "draplugind/registration.h"

#include "common/base/log.h"
#include "proto/registration.pb.h"

#define LOOK_MS 10000 /* the kubelet deletes the ResourceSlices 30 s after it has lost a driver */

/* --- the service ----------------------------------------------------------------------------- */

static void become_registered(struct registration *r);

static void handle_get_info(void *ctx, struct grpc_call *call, const void *request UNUSED)
{
	static char type[] = "DRAPlugin", v1[] = "v1.DRAPlugin",
		    v1beta1[] = "v1beta1.DRAPlugin", health_v1[] = "v1.DRAResourceHealth",
		    health_v1alpha1[] = "v1alpha1.DRAResourceHealth";
	/* the kubelet takes the first that it knows */
	char *versions[] = {v1, v1beta1, health_v1, health_v1alpha1};
	struct registration *r = ctx;
	const registration_plugin_info_t info = {
		.type = type,
		.name = r->driver,
		.endpoint = r->endpoints[FILES_DRA].path,
		.supported_versions_count = ARRAY_SIZE(versions),
		.supported_versions = versions,
	};

	grpc_reply(call, &info);
}

static void be_refused(struct registration *r, const char *why)
{
	str_replace(&r->refusal, why);
	str_sanitize(r->refusal);
	LOG(WARN, FIELDS(F("err", r->refusal)), "the kubelet refuses to register the driver");
	if (!r->failure)
		r->events->on_state(r->ctx, "registering", r->refusal);
}

static void handle_notify(void *ctx, struct grpc_call *call, const void *request)
{
	const registration_registration_status_response_t nothing =
		REGISTRATION_REGISTRATION_STATUS_RESPONSE_INIT_ZERO;
	const registration_registration_status_t *status = request;
	struct registration *r = ctx;

	if (status->plugin_registered) {
		become_registered(r);
		grpc_reply(call, &nothing);
		return;
	}
	be_refused(r, status->error ? status->error : "it did not say why");
	grpc_reply_error(call, GRPC_UNKNOWN, r->refusal);
}

static const struct grpc_method methods[] = {
	GRPC_METHOD("/pluginregistration.Registration/GetInfo", registration_info_request_t,
		registration_plugin_info_t, handle_get_info),
	GRPC_METHOD("/pluginregistration.Registration/NotifyRegistrationStatus",
		registration_registration_status_t, registration_registration_status_response_t,
		handle_notify),
};
static const struct grpc_service registry_service = {
	.name = "registration",
	.methods = methods,
	.n_methods = ARRAY_SIZE(methods),
};

/* --- sockets --------------------------------------------------------------------------------- */

[[nodiscard]] static int endpoint_up(struct registration *r, enum files_socket which, struct err *err)
{
	struct registration_endpoint *e = &r->endpoints[which];
	cleanup_close int fd = files_listen(r->files, which, err);

	if (fd < 0)
		return -1;
	e->server = grpc_server_new(r->loop, &fd, e->service, e->ctx);
	return 0;
}

static void endpoint_down(struct registration *r, enum files_socket which)
{
	struct registration_endpoint *e = &r->endpoints[which];

	if (!e->server)
		return;
	files_unlink(r->files, which);
	grpc_server_free(take_ptr(e->server));
}

/* The service first: a kubelet that finds the registry's socket may follow at once. */
[[nodiscard]] static int sockets_up(struct registration *r, struct err *err)
{
	if (endpoint_up(r, FILES_DRA, err) < 0)
		return -1;
	return endpoint_up(r, FILES_REGISTRY, err);
}

static void sockets_down(struct registration *r)
{
	endpoint_down(r, FILES_REGISTRY);
	endpoint_down(r, FILES_DRA);
}

/* --- attempts -------------------------------------------------------------------------------- */

static void on_timer(uv_timer_t *timer);

/* Without its sockets it is of no use. */
static void give_up(struct registration *r, const struct err *err)
{
	sockets_down(r);
	r->phase = REGISTRATION_OVER;
	r->events->on_state(r->ctx, "failed", err->message);
	r->events->on_failed(r->ctx, err);
}

static bool has_failed(const struct registration *r)
{
	return r->attempt >= r->max_attempts;
}

static void report_attempt(struct registration *r)
{
	cleanup_free char *detail = xasprintf("attempt %lld of %lld%s%.512s", (long long)r->attempt,
		(long long)r->max_attempts, r->refusal ? "; last failure: " : "",
		r->refusal ? r->refusal : "");

	LOG(INFO, FIELDS(F("socket", r->endpoints[FILES_REGISTRY].path)),
		"waiting for the kubelet to register the driver, %s", detail);
	r->events->on_state(r->ctx, "registering", detail);
}

static void attempt(struct registration *r)
{
	const bool had_failed = has_failed(r);
	struct err err;

	if (sockets_up(r, &err) < 0) {
		(void)err_wrap(&err, "cannot serve the kubelet");
		give_up(r, &err);
		return;
	}
	r->phase = REGISTRATION_TRYING;
	if (!had_failed) {
		r->attempt++;
		report_attempt(r);
	}
	(void)uv_timer_start(&r->timer, on_timer, r->timeout_ms, 0);
}

/* Once, and again when the kubelet has another reason. */
static void report_failure(struct registration *r, const char *said)
{
	cleanup_free char *failure =
		xasprintf("the kubelet did not register the driver in %lld attempt%s: %.400s; still trying",
			(long long)r->max_attempts, plural((size_t)r->max_attempts), said);

	if (str_equal(r->failure, failure))
		return;
	LOG(ERROR, NO_FIELDS, "%s", failure);
	free(r->failure);
	r->failure = take_ptr(failure);
	r->events->on_state(r->ctx, "failed", r->failure);
}

static void on_timeout(struct registration *r)
{
	const char *said = r->refusal ? r->refusal : "nothing was heard of it";

	if (has_failed(r))
		report_failure(r, said);
	else /* at a boot the kubelet starts later; statd warns if it stays away */
		log_record(r->refusal ? LOG_WARN : LOG_INFO, FIELDS(F("err", said)),
			"the kubelet did not register the driver in time, recreating the sockets");
	sockets_down(r);
	r->phase = REGISTRATION_PAUSING;
	(void)uv_timer_start(&r->timer, on_timer, r->retry_interval_ms, 0);
}

static bool is_deleted(const struct registration *r, enum files_socket which, struct err *err)
{
	return files_look(r->files, which, err) < 0 && err->kind == ERR_NOT_FOUND;
}

static void look(struct registration *r)
{
	struct err err;

	if (grpc_server_has_clients(r->endpoints[FILES_DRA].server))
		return;
	if (!is_deleted(r, FILES_REGISTRY, &err) && !is_deleted(r, FILES_DRA, &err)) {
		(void)uv_timer_start(&r->timer, on_timer, LOOK_MS, 0);
		return;
	}
	LOG(WARN, FIELDS(F("err", err.message)), "the driver is to be registered with the kubelet again");
	sockets_down(r);
	r->attempt = 0;
	attempt(r);
}

static void on_timer(uv_timer_t *timer)
{
	struct registration *r = timer->data;

	if (r->phase == REGISTRATION_TRYING)
		on_timeout(r);
	else if (r->phase == REGISTRATION_DONE)
		look(r);
	else
		attempt(r);
}

static void on_unused(void *ctx)
{
	struct registration *r = ctx;

	if (r->phase == REGISTRATION_DONE)
		(void)uv_timer_start(&r->timer, on_timer, 0, 0);
}

static void become_registered(struct registration *r)
{
	if (r->phase != REGISTRATION_TRYING && r->phase != REGISTRATION_DONE)
		return;
	(void)uv_timer_start(&r->timer, on_timer, LOOK_MS, 0);
	grpc_server_watch(r->endpoints[FILES_DRA].server, on_unused, r);
	r->phase = REGISTRATION_DONE;
	LOG(INFO, FIELDS(F("socket", r->endpoints[FILES_DRA].path)),
		"registered with the kubelet");
	r->events->on_state(r->ctx, "registered", NULL);
}

/* --- life ------------------------------------------------------------------------------------ */

void registration_set(struct registration *r, const struct front_hello_result *settings)
{
	r->retry_interval_ms = (uint64_t)settings->retry_interval_ms.v;
	r->timeout_ms = (uint64_t)settings->registration_timeout_ms.v;
	r->max_attempts = settings->max_attempts.v;
}

void registration_init(struct registration *r, uv_loop_t *loop, struct files *files,
	const char *kubelet_dir, const struct front_hello_result *settings,
	const struct grpc_service *service, void *service_ctx,
	const struct registration_events *events, void *ctx)
{
	*r = (struct registration){
		.loop = loop,
		.files = files,
		.driver = xstrdup(settings->driver_name),
		.events = events,
		.ctx = ctx,
	};
	r->endpoints[FILES_DRA] = (struct registration_endpoint){
		.path = files_socket_path(kubelet_dir, r->driver, FILES_DRA),
		.service = service,
		.ctx = service_ctx,
	};
	r->endpoints[FILES_REGISTRY] = (struct registration_endpoint){
		.path = files_socket_path(kubelet_dir, r->driver, FILES_REGISTRY),
		.service = &registry_service,
		.ctx = r,
	};
	registration_set(r, settings);
	(void)uv_timer_init(loop, &r->timer);
	r->timer.data = r;
}

void registration_start(struct registration *r)
{
	if (r->phase == REGISTRATION_IDLE)
		attempt(r);
}

void registration_stop(struct registration *r)
{
	if (uv_is_closing((uv_handle_t *)&r->timer))
		return;
	sockets_down(r);
	r->phase = REGISTRATION_OVER;
	uv_close((uv_handle_t *)&r->timer, NULL);
}

void registration_fini(struct registration *r)
{
	free(r->failure);
	free(r->driver);
	for (int i = 0; i < FILES_SOCKETS; i++)
		free(r->endpoints[i].path);
	free(r->refusal);
}
