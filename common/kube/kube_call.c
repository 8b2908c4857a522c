/* SPDX-License-Identifier: Apache-2.0 */
/* Calls: one request, one answer, which is JSON unless something else was asked for. */
#include "common/kube/kube_internal.h"

struct kube_call {
	struct kube_transfer t;
	kube_cb *cb;
	kube_bytes_cb *bytes_cb; /* instead */
	void *ctx;
};

static void call_free(struct kube_call *call)
{
	kube_transfer_fini(&call->t);
	free(call);
}

static void call_done(struct kube_transfer *t, const struct kube_error *error)
{
	struct kube_call *call = container_of(t, struct kube_call, t);
	struct kube_error no_json;
	json_auto_t *object = NULL;

	if (call->bytes_cb) {
		call->bytes_cb(call->ctx, error, t->answer.data, error ? 0 : t->answer.len);
		call_free(call);
		return;
	}
	if (!error) {
		object = kube_transfer_json(t, &no_json);
		if (!object)
			error = &no_json;
	}
	call->cb(call->ctx, error, object);
	call_free(call);
}

static const struct kube_transfer_ops call_ops = {.done = call_done};

static struct kube_call *call_new(
	struct kube *kube, const struct kube_request *request, void *ctx)
{
	struct kube_call *call = NEW(struct kube_call, .ctx = ctx);

	kube_transfer_init(&call->t, kube, &call_ops, request, NULL);
	return call;
}

struct kube_call *kube_start(
	struct kube *kube, const struct kube_request *request, kube_cb *cb, void *ctx)
{
	struct kube_call *call = call_new(kube, request, ctx);

	call->cb = cb;
	kube_transfer_start(&call->t);
	return call;
}

struct kube_call *kube_start_bytes(
	struct kube *kube, const struct kube_request *request, kube_bytes_cb *cb, void *ctx)
{
	struct kube_call *call = call_new(kube, request, ctx);

	call->bytes_cb = cb;
	kube_transfer_start(&call->t);
	return call;
}

void kube_cancel(struct kube_call *call)
{
	if (call)
		call_free(call);
}

/* --- shorthands --------------------------------------------------------------------------- */

struct kube_call *kube_get(struct kube *kube, const char *path, kube_cb *cb, void *ctx)
{
	return kube_start(kube, &(struct kube_request){.method = "GET", .path = path}, cb, ctx);
}

struct kube_call *kube_create(
	struct kube *kube, const char *path, const json_t *object, kube_cb *cb, void *ctx)
{
	return kube_start(kube,
		&(struct kube_request){.method = "POST", .path = path, .body = object}, cb,
		ctx);
}

struct kube_call *kube_replace(
	struct kube *kube, const char *path, const json_t *object, kube_cb *cb, void *ctx)
{
	return kube_start(kube,
		&(struct kube_request){.method = "PUT", .path = path, .body = object}, cb, ctx);
}

struct kube_call *kube_delete(struct kube *kube, const char *path, const char *uid,
	const char *resource_version, kube_cb *cb, void *ctx)
{
	json_auto_t *options = json_pack("{s:s, s:s, s:{s:s*, s:s*}}", "apiVersion", "v1", "kind", "DeleteOptions",
		"preconditions", "uid", uid, "resourceVersion", resource_version);

	return kube_start(kube, &(struct kube_request){.method = "DELETE", .path = path, .body = options}, cb, ctx);
}
