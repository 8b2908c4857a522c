/* SPDX-License-Identifier: Apache-2.0 */
/*
 *	READ ─▶ somebody else has it ──────────────────▶ wait, READ
 *	  │
 *	  └──▶ there is none, it is free or too old ─▶ WRITE ─▶ held ─▶ wait, WRITE (renew)
 *	                                                 │
 *	                                                 └─ refused, or no answer ─▶ READ
 *
 * A write names the version that it replaces, so of two that take the lease one is refused.
 */
#include "operatord/leader/election.h"

#include <inttypes.h>
#include <string.h>
#include <sys/utsname.h>
#include <time.h>

#include "common/base/log.h"
#include "common/base/random.h"
#include "common/base/util.h"
#include "common/record/json_member.h"

#define GROUP_VERSION "coordination.k8s.io/v1"
/* parts of the duration, as in client-go: 15 s, 10 s, 5 s, 2 s */
#define HOLD_PART(ms) ((ms) * 2 / 3)
#define CALL_PART(ms) ((ms) / 3)
#define STEP_PART(ms) ((ms) / 8)

static void on_step(uv_timer_t *timer);

/* Goes on while the machine sleeps, unlike that of now_ms(). */
static uint64_t clock_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_BOOTTIME, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static void step_in(struct election *e, uint64_t delay_ms)
{
	(void)uv_timer_start(&e->step, on_step, delay_ms, 0);
}

/* --- having it ---------------------------------------------------------------------------- */

static void lose(struct election *e, const char *why)
{
	(void)uv_timer_stop(&e->expiry);
	if (!e->held)
		return;
	e->held = false;
	if (!e->resigning)
		LOG(WARN, FIELDS(F("lease", e->name)), "no longer the leader: %s", why);
	e->changed(e->ctx);
}

static void on_expiry(uv_timer_t *timer)
{
	lose(timer->data, "the lease could not be renewed in time");
}

static void hold(struct election *e)
{
	const bool was_held = e->held;
	const uint64_t now = clock_ms();

	e->until_ms = e->sent_ms + HOLD_PART(e->duration_ms);
	if (e->until_ms <= now) {
		lose(e, "the answer to its renewal came too late");
		return;
	}
	e->held = true;
	(void)uv_timer_start(&e->expiry, on_expiry, e->until_ms - now, 0);
	if (was_held)
		return;
	LOG(INFO, FIELDS(F("lease", e->name), F("identity", e->identity)), "this is the leader now");
	e->changed(e->ctx);
}

bool election_holds(const struct election *e)
{
	return e->held && !e->resigning && clock_ms() < e->until_ms;
}

/* --- the lease ---------------------------------------------------------------------------- */

static const json_t *spec_of(const json_t *lease)
{
	return json_object_get(lease, "spec");
}

static const char *holder_of(const json_t *lease)
{
	return text_at(spec_of(lease), "holderIdentity");
}

static const char *version_in(const json_t *lease)
{
	return json_string_value(json_object_get(json_object_get(lease, "metadata"), "resourceVersion"));
}

static void remember(struct election *e, const json_t *lease)
{
	if (!e->lease || !str_equal(version_in(lease), version_in(e->lease)))
		e->seen_ms = clock_ms();
	json_decref(e->lease);
	e->lease = json_deep_copy(lease);
}

/* When another than its holder may take it. */
static uint64_t free_at(const struct election *e)
{
	const json_int_t seconds =
		json_integer_value(json_object_get(spec_of(e->lease), "leaseDurationSeconds"));

	if (!*holder_of(e->lease))
		return 0;
	return e->seen_ms + MAX((uint64_t)MAX(seconds, 0) * 1000, e->duration_ms);
}

static json_t *new_spec(const struct election *e)
{
	const bool is_ours = strcmp(holder_of(e->lease), e->identity) == 0;
	const json_t *old = spec_of(e->lease);
	char now[RFC3339_SIZE];
	cleanup_free char *micro = NULL;
	json_t *spec = old ? json_deep_copy(old) : json_object();

	(void)rfc3339_format(wall_ms(), true, now);
	micro = xasprintf("%.*s000Z", (int)strlen(now) - 1, now); /* MicroTime has six digits */
	if (!is_ours) {
		(void)json_object_set_new(spec, "acquireTime", json_string(micro));
		(void)json_object_set_new(spec, "leaseTransitions",
			json_integer(json_integer_value(json_object_get(old, "leaseTransitions")) + 1));
	}
	(void)json_object_set_new(spec, "renewTime", json_string(micro));
	(void)json_object_set_new(spec, "holderIdentity", json_string(e->resigning ? "" : e->identity));
	(void)json_object_set_new(spec, "leaseDurationSeconds",
		json_integer(e->resigning ? 1 : (json_int_t)(e->duration_ms / 1000)));
	return spec;
}

/* --- writing it --------------------------------------------------------------------------- */

static void resigned(struct election *e)
{
	e->resigning = false;
	e->changed(e->ctx);
}

static void on_written(void *ctx, const struct kube_error *error, const json_t *lease)
{
	struct election *e = ctx;

	e->call = NULL;
	if (!error)
		remember(e, lease);
	if (e->resigning) {
		resigned(e);
	} else if (!error) {
		hold(e);
		step_in(e, STEP_PART(e->duration_ms));
	} else {
		if (error->status != 409)
			kube_log_retry(e->kube, error, "cannot write the lease; retrying");
		/* an earlier write without an answer may have been done */
		step_in(e, error->status == 409 ? 0 : STEP_PART(e->duration_ms));
		json_decref(take_ptr(e->lease));
	}
}

static void write_lease(struct election *e)
{
	json_t *spec = new_spec(e), *metadata = json_pack("{ss}", "name", e->name);
	struct kube_request request = {
		.method = e->lease ? "PUT" : "POST",
		.path = e->lease ? e->path : e->collection,
		.timeout_ms = (unsigned)CALL_PART(e->duration_ms),
	};
	json_auto_t *body = NULL;

	if (e->lease)
		(void)json_object_set(metadata, "resourceVersion",
			json_object_get(json_object_get(e->lease, "metadata"), "resourceVersion"));
	body = json_pack("{ss ss so so}", "apiVersion", GROUP_VERSION, "kind", "Lease", "metadata", metadata,
		"spec", spec);
	request.body = body;
	e->sent_ms = clock_ms();
	e->call = kube_start(e->kube, &request, on_written, e);
}

/* --- reading it --------------------------------------------------------------------------- */

static void on_read(void *ctx, const struct kube_error *error, const json_t *lease)
{
	struct election *e = ctx;
	const uint64_t now = clock_ms();

	e->call = NULL;
	if (error && error->status != 404) {
		kube_log_retry(e->kube, error, "cannot read the lease; retrying");
		step_in(e, STEP_PART(e->duration_ms));
		return;
	}
	if (!error)
		remember(e, lease);
	if (strcmp(holder_of(e->lease), e->identity) != 0 && free_at(e) > now) {
		/* also if it was deleted: its holder does not know yet */
		lose(e, "another operator has the lease");
		step_in(e, MIN(free_at(e) - now, STEP_PART(e->duration_ms)));
		return;
	}
	if (error)
		json_decref(take_ptr(e->lease));
	write_lease(e);
}

static void read_lease(struct election *e)
{
	const struct kube_request request = {
		.method = "GET", .path = e->path, .timeout_ms = (unsigned)CALL_PART(e->duration_ms)};

	e->call = kube_start(e->kube, &request, on_read, e);
}

static void on_step(uv_timer_t *timer)
{
	struct election *e = timer->data;

	if (e->held && e->lease)
		write_lease(e);
	else
		read_lease(e);
}

/* --- begin and end ------------------------------------------------------------------------ */

/* The pod's name for people, and a number, since a host may run several. */
static char *new_identity(void)
{
	struct utsname host = {};

	(void)uname(&host);
	return xasprintf("%s_%016" PRIx64, host.nodename, random_u64());
}

void election_init(struct election *e, uv_loop_t *loop, struct kube *kube, const char *namespace,
	const char *name, int64_t duration_s, void (*changed)(void *ctx), void *ctx)
{
	*e = (struct election){
		.kube = kube,
		.path = kube_path(GROUP_VERSION, namespace, "leases", name, NULL),
		.collection = kube_path(GROUP_VERSION, namespace, "leases", NULL, NULL),
		.name = xstrdup(name),
		.identity = new_identity(),
		.duration_ms = (uint64_t)duration_s * 1000,
		.changed = changed,
		.ctx = ctx,
	};
	(void)uv_timer_init(loop, &e->step);
	(void)uv_timer_init(loop, &e->expiry);
	e->step.data = e->expiry.data = e;
	read_lease(e);
}

void election_resign(struct election *e)
{
	const bool is_ours = e->held && e->lease;

	(void)uv_timer_stop(&e->step);
	kube_cancel(take_ptr(e->call));
	e->resigning = true;
	lose(e, "");
	if (is_ours)
		write_lease(e);
	else
		resigned(e);
}

void election_close(struct election *e)
{
	kube_cancel(take_ptr(e->call));
	uv_close((uv_handle_t *)&e->step, NULL);
	uv_close((uv_handle_t *)&e->expiry, NULL);
}

void election_fini(struct election *e)
{
	free(e->path);
	free(e->collection);
	free(e->name);
	free(e->identity);
	json_decref(e->lease);
	*e = (struct election){};
}
