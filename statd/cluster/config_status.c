/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The status is computed anew a moment after each change, and compared with the object's. While the
 * configuration is not applied it is computed again and again, because not every change is reported
 * here. What may pass is written only after a while: each restart of a process would otherwise be two
 * writes on each node. A freed address is reported with the next change, so that a pod costs one
 * write here and not two.
 */
#include "statd/cluster/config_status.h"

#include "common/base/log.h"
#include "common/kube/documents/json_hash.h"
#include "common/record/json_member.h"

#define MOMENT_MS   200   /* changes come several at a time */
#define AGAIN_MS    2000
#define LATER_MS    30000 /* while it is reported that something is missing */
#define FREED_MS    30000 /* how long a freed address may wait to be reported */
#define LAST_MS     2000  /* how long a statd that stops waits for its last write */
#define PATIENCE_MS 10000 /* longer than a process of netclaim needs to restart */

static void look(struct config_status *r);

static void on_timer(uv_timer_t *timer)
{
	look(timer->data);
}

static void look_in(struct config_status *r, uint64_t delay_ms)
{
	if (r->is_open)
		(void)uv_timer_start(&r->timer, on_timer, delay_ms, 0);
}

static void tell_trouble(struct config_status *r, const struct kube_error *error)
{
	if (str_equal(r->trouble, error->err.message))
		return;
	str_replace(&r->trouble, error->err.message);
	kube_log_retry(r->object->kube, error, "cannot write the status of the node's configuration; retrying");
}

static void on_written(void *ctx, const struct kube_error *error, const json_t *object)
{
	struct config_status *r = ctx;

	r->call = NULL;
	if (!error) {
		r->attempts = 0;
		free(take_ptr(r->trouble));
		config_object_take_status(r->object, object);
		r->dropped |= r->sent & ~verdict_optional_members(r->object->status);
		r->dropped_at = r->object->epoch;
		config_status_changed(r);
	} else if (error->status == 404) {
		r->no_status = r->object->epoch;
		if (!r->has_told)
			LOG(INFO, NO_FIELDS,
				"the API server has no status for a " CONFIG_KIND ", as with Cilium's definition of it; statctl status shows the same");
		r->has_told = true;
	} else {
		if (error->status != 422 || r->attempts > 0) /* the spec has just changed, and the watch reports it */
			tell_trouble(r, error);
		r->is_backing_off = true;
		look_in(r, kube_backoff_ms(r->attempts++, error->retry_after_ms));
	}
}

/* The UID prevents a write to another object of the same name. The server stores the whole object, so the
 * write would erase the fields that it has begun to hide before the watch reports that. */
static struct kube_call *write_status(struct config_status *r, json_t *status, unsigned timeout_ms, kube_cb *on_answer, void *ctx)
{
	const struct config_object *o = r->object;
	cleanup_free char *path = kube_path(
		CONFIG_API_VERSION, NULL, CONFIG_RESOURCE, o->node_name, "status");
	json_auto_t *patch = json_pack("[{ss ss ss} {ss ss so}]", "op", "test", "path", "/metadata/uid", "value", o->uid,
		"op", "add", "path", "/status", "value", status);

	r->sent = verdict_optional_members(status);
	json_decref(r->sent_in_use);
	r->sent_in_use = json_incref(json_object_get(status, STATUS_IN_USE));
	(void)json_array_extend(patch, o->guard);
	return kube_start(o->kube,
		&(struct kube_request){.method = "PATCH",
			.path = path,
			.content_type = "application/json-patch+json",
			.body = patch,
			.timeout_ms = timeout_ms},
		on_answer, ctx);
}

/* Whether the verdict can be reported. */
static bool is_settled(struct config_status *r, const struct verdict *v)
{
	if (v->is_changing)
		return false;
	if (v->refused || !v->reason || !v->may_pass) {
		r->since_ms = 0;
		return true;
	}
	if (!r->since_ms)
		r->since_ms = now_ms();
	return now_ms() - r->since_ms >= PATIENCE_MS;
}

/* Whether the status is new only in freed addresses, or in the counts of networks that still have pods, and these can wait. */
static bool waits_for_more(struct config_status *r, const struct verdict *v, const json_t *status)
{
	json_auto_t *rest = json_copy((json_t *)(uintptr_t)status);

	if (v->may_report_later)
		json_copy_member(rest, r->object->status, STATUS_IN_USE);
	if (json_has_same_keys(v->pods, json_object_get(r->object->status, STATUS_PODS)))
		json_copy_member(rest, r->object->status, STATUS_PODS);
	if (!json_equal(rest, r->object->status))
		r->freed_until_ms = 0;
	else if (!r->freed_until_ms)
		r->freed_until_ms = now_ms() + FREED_MS;
	else if (r->freed_until_ms <= now_ms())
		r->freed_until_ms = 0;
	return r->freed_until_ms != 0;
}

/* Sets the timer if the verdict can change without an event. */
static void look_again(struct config_status *r, const struct verdict *v, bool is_reported)
{
	const uint64_t now = now_ms();
	uint64_t delay_ms = UINT64_MAX;

	if (v->is_changing || (v->reason && (!str_equal(v->reason, REASON_LACKS_NETWORK) || (v->may_pass && !is_reported))))
		delay_ms = is_reported ? LATER_MS : AGAIN_MS;
	if (v->wanted_until_ms)
		delay_ms = MIN(delay_ms, MAX(v->wanted_until_ms, now) - now + MOMENT_MS);
	if (r->freed_until_ms)
		delay_ms = MIN(delay_ms, MAX(r->freed_until_ms, now) - now + MOMENT_MS);
	if (delay_ms != UINT64_MAX)
		look_in(r, delay_ms);
}

static void look(struct config_status *r)
{
	const struct config_object *o = r->object;
	struct verdict v = {.generation = o->generation, .fields = o->fields, .refused = o->refused, .last_good = o->last_good};
	json_t *status = NULL;
	bool settled;

	r->is_backing_off = false;
	if (o->hidden)
		r->attempts = 0;
	if (!o->uid || o->hidden || r->call || r->no_status == o->epoch)
		return;
	if (o->is_used)
		r->judge(r->ctx, &v);
	if (r->dropped_at != o->epoch)
		r->dropped = 0;
	v.omitted = r->dropped;
	settled = is_settled(r, &v);
	if (settled)
		status = verdict_status(&v, o->status, wall_ms());
	if (waits_for_more(r, &v, status))
		json_decref(take_ptr(status));
	look_again(r, &v, settled && !status);
	if (status)
		r->call = write_status(r, status, 0, on_written, r);
	else if (settled)
		r->attempts = 0;
	verdict_fini(&v);
}

void config_status_open(struct config_status *r, uv_loop_t *loop, struct config_object *object,
	void (*judge)(void *ctx, struct verdict *ret), void *ctx)
{
	*r = (struct config_status){.object = object, .judge = judge, .ctx = ctx, .is_open = true};
	(void)uv_timer_init(loop, &r->timer);
	r->timer.data = r;
}

void config_status_changed(struct config_status *r)
{
	const bool is_soon = r->is_open && uv_is_active((const uv_handle_t *)&r->timer) &&
			     uv_timer_get_due_in(&r->timer) <= MOMENT_MS;

	if (!r->is_backing_off && !is_soon)
		look_in(r, MOMENT_MS);
}

/* The server may have stored the last write although neither its answer nor the watch has shown that yet. */
static bool may_list_other_addresses(const struct config_status *r, const json_t *in_use)
{
	return !json_equal(in_use, json_object_get(r->object->status, STATUS_IN_USE)) ||
	       (r->sent_in_use && !json_equal(in_use, r->sent_in_use));
}

/* The other daemons stop at the same time, so the conditions stay as they are. */
bool config_status_report_freed(struct config_status *r, kube_cb *on_answer, void *ctx)
{
	const struct config_object *o = r->object;
	struct verdict v = {};
	json_t *status = NULL;

	if (!r->is_open || !o->uid || o->hidden || !o->is_used || !json_object_get(o->status, STATUS_IN_USE))
		return false;
	r->judge(r->ctx, &v);
	if (v.in_use && may_list_other_addresses(r, v.in_use)) {
		status = json_deep_copy(o->status);
		(void)json_object_set(status, STATUS_IN_USE, v.in_use);
		(void)write_status(r, status, LAST_MS, on_answer, ctx);
	}
	verdict_fini(&v);
	return status != NULL;
}

void config_status_close(struct config_status *r)
{
	if (!r->is_open)
		return;
	r->is_open = false;
	kube_cancel(take_ptr(r->call));
	json_decref(take_ptr(r->sent_in_use));
	free(take_ptr(r->trouble));
	uv_close((uv_handle_t *)&r->timer, NULL);
}
