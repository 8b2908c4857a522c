/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The store for an API server: ResourceClaims (resource.k8s.io/v1). store_kube_write.c writes
 * their status.
 *
 * A read that fails because the server is busy, restarting or down is retried for some seconds.
 * That is well within the 45 s that the kubelet allows for a prepare; then the kubelet itself
 * retries.
 *
 * After a restart the claims are found through the node's pods, and each is read by its name. A
 * list of all claims would be one call, but would return those of the whole cluster and need the
 * permission to read them. Pods are listed in pages, and only the names of their claims are
 * kept. Some claims are read at the same time, and each is restored and freed when it arrives.
 */
#include "statd/store/store_kube.h"

#include <string.h>
#include <utlist.h>

#include "common/base/hash.h"
#include "common/base/log.h"
#include "common/kube/documents/doc.h"
#include "statd/claims/claim_mask.h"
#include "statd/plan/claim_ports.h"
#include "statd/claims/podclaims.h"
#include "statd/store/store_kube_internal.h"

#define GROUP_VERSION "resource.k8s.io/v1"

/* One try. Two rounds of these, a read and a write, are what a prepare takes at the most. */
#define TRY_MS         5000
/* Only for a first page does the server use its index of pods by node; for a later one it goes through the cluster's
 * (k8s.io/apiserver, cacher/watch_cache.go). A page that is too long is asked for again in halves. */
#define PODS_A_PAGE    500
/* The connection takes as many at once. */
#define CLAIMS_AT_ONCE KUBE_MAX_PARALLEL
/* Claims of one node's pods: 1000 pods are beyond what any kubelet is run with, 32 claims each
 * beyond any pod. */
#define MAX_CLAIMS     32768

/* --- one request, tried again ------------------------------------------------------------- */

static void op_closed(uv_handle_t *handle)
{
	struct op *op = handle->data;

	json_decref(op->body);
	buf_fini(&op->bytes);
	buf_fini(&op->query);
	free(op->path);
	free(op);
}

/* Answers, and is gone. */
static void op_end(struct op *op, const struct err *err, const struct op_answer *answer)
{
	DL_DELETE(op->store->ops, op);
	op->done(op, err, answer);
	uv_close((uv_handle_t *)&op->timer, op_closed);
}

/* A 404 says that the object does not exist only in the words of an API server that has the
 * resource: what stands in front of it, or one that is starting, has others. */
static bool is_missing(const struct kube_error *error)
{
	return error->status == 404 && strcmp(error->reason, "NotFound") == 0 &&
	       !strstr(error->err.message, "could not find the requested resource");
}

static bool may_pass(const struct kube_error *error)
{
	return error->status == 0 || error->status == 429 || error->status >= 500 ||
	       (error->status == 404 && !is_missing(error));
}

static void on_next_try(uv_timer_t *timer)
{
	op_try(timer->data);
}

static void op_failed(struct op *op, const struct kube_error *error)
{
	uint64_t delay_ms = kube_backoff_ms(op->attempt++, error->retry_after_ms);
	struct err err = error->err;

	if (err.kind == ERR_NOT_FOUND && !is_missing(error))
		err.kind = ERR_UNAVAILABLE;
	if (!may_pass(error) || now_ms() + delay_ms - op->started_ms > STORE_KUBE_TRYING_MS) {
		op_end(op, &err, NULL);
		return;
	}
	LOG(DEBUG, FIELDS(F("err", error->err.message)), "trying once more");
	(void)uv_timer_start(&op->timer, on_next_try, delay_ms, 0);
}

/* Of a claim only what concerns our driver is decoded; of the binary form nothing. What was
 * written is written, however its answer reads. */
static void on_bytes(void *ctx, const struct kube_error *error, const void *bytes, size_t len)
{
	struct op_answer answer = {.bytes = bytes, .len = len};
	struct op *op = ctx;
	const struct doc_text text = {.name = op->path, .text = bytes, .len = len};
	struct doc *doc = NULL;
	struct err err;

	op->call = NULL;
	if (error) {
		op_failed(op, error);
		return;
	}
	if (!op->accept && doc_parse(&text, op->mask, op->store->base.driver_name, &doc, &err) < 0 &&
		strcmp(op->method, "GET") == 0) {
		op->undecoded = true;
		op_end(op, &err, NULL);
		return;
	}
	answer.object = doc ? doc_root(doc) : NULL;
	op_end(op, NULL, &answer);
	doc_free(doc);
}

void op_try(struct op *op)
{
	const struct kube_request request = {
		.method = op->method,
		.path = op->path,
		.query = op->query.data,
		.content_type = op->content_type,
		.body = op->body,
		.bytes = op->bytes.data,
		.n_bytes = op->bytes.len,
		.accept = op->accept,
		.timeout_ms = TRY_MS,
	};

	op->call = kube_start_bytes(op->store->kube, &request, on_bytes, op);
}

struct op *op_new(struct store_kube *s, const char *method, const char *namespace,
	const char *name, const char *subresource, void *ctx)
{
	struct op *op = NEW(struct op, .store = s, .method = method, .mask = &claim_mask, .ctx = ctx);

	op->path = kube_path(GROUP_VERSION, namespace, "resourceclaims", name, subresource);
	op->started_ms = now_ms();
	DL_PREPEND(s->ops, op);
	(void)uv_timer_init(s->loop, &op->timer);
	op->timer.data = op;
	return op;
}

/* --- reading ------------------------------------------------------------------------------ */

static void claim_read(struct op *op, const struct err *err, const struct op_answer *answer)
{
	op->claim_cb(op->ctx, err, err ? NULL : answer->object);
}

static void kube_get_claim(struct store *base, const char *namespace, const char *name,
	store_claim_cb *cb, void *ctx)
{
	struct op *op = op_new(
		container_of(base, struct store_kube, base), "GET", namespace, name, NULL, ctx);

	op->claim_cb = cb;
	op->done = claim_read;
	op_try(op);
}

static void pod_read(struct op *op, const struct err *err, const struct op_answer *answer)
{
	const json_t *pod = err ? NULL : json_array_get(json_object_get(answer->object, "items"), 0);
	struct err missing;

	(void)err_set(&missing, ERR_NOT_FOUND, "the API server does not have it");
	op->claim_cb(op->ctx, pod ? NULL : err ? err : &missing, pod);
}

/* As a list of one, because statd may only list pods. */
static void kube_get_pod(struct store *base, const struct claim_ref *claim, const char *name,
	store_claim_cb *cb, void *ctx)
{
	struct op *op = op_new(container_of(base, struct store_kube, base), "GET", claim->namespace, NULL, NULL, ctx);
	cleanup_free char *selector = xasprintf("metadata.name=%s,spec.nodeName=%s", name, op->store->node_name);

	free(op->path);
	op->path = kube_path("v1", claim->namespace, "pods", NULL, NULL);
	kube_query(&op->query, "fieldSelector", selector);
	op->mask = &pod_ports_mask;
	op->claim_cb = cb;
	op->done = pod_read;
	op_try(op);
}

/* --- listing ------------------------------------------------------------------------------ */

struct wanted {
	UT_hash_handle hh;
	struct wanted *next; /* not asked for yet */
	char *namespace, *name;
	char key[]; /* namespace/name */
};

struct listing {
	struct store_kube *store;
	const struct store_listing *to;
	void *ctx;
	struct kube_list *pods;
	struct wanted *all;          /* by key */
	struct wanted *first, *last; /* not asked for yet, as the pods came */
	size_t under_way;
	struct err err; /* the first that ended it */
};

static void listing_free(struct listing *l)
{
	HASH_FOR_EACH (struct wanted, w, l->all) {
		HASH_DEL(l->all, w);
		free(w->namespace);
		free(w->name);
		free(w);
	}
	free(l);
}

static void listing_end(struct listing *l, const struct err *err)
{
	const struct store_listing *to = l->to;
	void *ctx = l->ctx;
	struct err copy = err ? *err : (struct err)ERR_INIT;

	l->store->listing = NULL;
	listing_free(l);
	to->done(ctx, err ? &copy : NULL);
}

static void want(struct listing *l, const char *namespace, const char *name)
{
	size_t len = strlen(namespace) + 1 + strlen(name);
	struct wanted *w = xcalloc(1, sizeof(*w) + len + 1);
	const struct wanted *known;

	(void)snprintf(w->key, len + 1, "%s/%s", namespace, name);
	HASH_FIND(hh, l->all, w->key, len, known);
	if (!known && HASH_COUNT(l->all) >= MAX_CLAIMS)
		(void)err_set(&l->err, ERR_INVALID,
			"the pods of this node name more than %d claims", MAX_CLAIMS);
	if (known || l->err.kind != ERR_NONE) {
		free(w);
		return;
	}
	w->namespace = xstrdup(namespace);
	w->name = xstrdup(name);
	HASH_ADD(hh, l->all, key, len, w);
	if (l->last)
		l->last->next = w;
	else
		l->first = w;
	l->last = w;
}

static void on_pod(void *ctx, const json_t *pod)
{
	const json_t *meta = json_object_get(pod, "metadata");
	const char *namespace = json_string_value(json_object_get(meta, "namespace"));
	const char *name = json_string_value(json_object_get(meta, "name"));
	cleanup_strlist struct strlist names = {};
	struct listing *l = ctx;
	struct err err;

	if (!namespace || !name)
		return;
	if (podclaims_names(pod, &names, &err) < 0) {
		(void)err_wrap(&err, "pod %s/%s", namespace, name);
		l->to->unreadable(l->ctx, err.message);
	}
	for (size_t i = 0; i < names.n; i++)
		want(l, namespace, names.v[i]);
}

static void listing_next(struct listing *l);

static void claim_listed(struct op *op, const struct err *err, const struct op_answer *answer)
{
	struct listing *l = op->ctx;

	l->under_way--;
	if (!err) {
		l->to->claim(l->ctx, answer->object);
	} else if (op->undecoded) {
		l->to->unreadable(l->ctx, err->message);
	} else if (err->kind == ERR_NOT_FOUND) {
		cleanup_free char *missing = xasprintf("claim %s not found", op->wanted->key);

		l->to->problem(l->ctx, missing);
	} else if (l->err.kind == ERR_NONE) {
		l->err = *err;
	}
	listing_next(l);
}

/* One answer may be the last of an ending listing: then nothing else is begun. */
static void listing_next(struct listing *l)
{
	while (l->err.kind == ERR_NONE && l->first && l->under_way < CLAIMS_AT_ONCE) {
		struct wanted *w = l->first;
		struct op *op = op_new(l->store, "GET", w->namespace, w->name, NULL, l);

		l->first = w->next;
		op->wanted = w;
		op->done = claim_listed;
		l->under_way++;
		op_try(op);
	}
	if (l->under_way == 0)
		listing_end(l, l->err.kind == ERR_NONE ? NULL : &l->err);
}

static void on_pod_undecoded(void *ctx, const struct err *err)
{
	struct listing *l = ctx;

	l->to->unreadable(l->ctx, err->message);
}

static void on_pods_listed(
	void *ctx, const struct kube_error *error, const char *resource_version UNUSED)
{
	struct listing *l = ctx;

	l->pods = NULL;
	if (error && l->err.kind == ERR_NONE)
		l->err = error->err;
	listing_next(l);
}

/* Not of pods that have ended. The kubelet has unprepared their claims before it reported that (SyncTerminatingPod(),
 * pkg/kubelet/kubelet.go), and does not do it again: what the status of such a claim still has would stay held for ever. */
static void kube_list_claims(struct store *base, const struct store_listing *listing, void *ctx)
{
	struct store_kube *s = container_of(base, struct store_kube, base);
	cleanup_free char *path = kube_path("v1", NULL, "pods", NULL, NULL);
	cleanup_free char *selector =
		xasprintf("spec.nodeName=%s,status.phase!=Succeeded,status.phase!=Failed", s->node_name);
	cleanup_buf struct buf query = BUF_INIT;
	struct listing *l = NEW(struct listing, .store = s, .to = listing, .ctx = ctx);

	s->listing = l;
	kube_query(&query, "fieldSelector", selector);
	l->pods = kube_list_start(
		s->kube, path, query.data, PODS_A_PAGE, on_pod, on_pods_listed, l);
	kube_list_set_mask(l->pods, &claim_mask, on_pod_undecoded);
}

/* --- the whole ---------------------------------------------------------------------------- */

static void kube_store_free(struct store *base)
{
	struct store_kube *s = container_of(base, struct store_kube, base);
	struct err err;

	s->stopping = true;
	(void)err_set(&err, ERR_UNAVAILABLE, "statd is stopping");
	if (s->listing)
		s->listing->err = err;
	if (s->listing && s->listing->pods) {
		kube_list_cancel(take_ptr(s->listing->pods));
		listing_end(s->listing, &err);
	}
	while (s->ops) {
		if (s->ops->call)
			kube_cancel(s->ops->call);
		op_end(s->ops, &err, NULL);
	}
	free(s->node_name);
	free(s->base.description);
	free(s);
}

static const struct store_ops kube_ops = {
	.get_claim = kube_get_claim,
	.get_pod = kube_get_pod,
	.write_status = store_kube_write_status,
	.remove_status = store_kube_remove_status,
	.list = kube_list_claims,
	.free = kube_store_free,
};

struct store *store_kube_new(uv_loop_t *loop, struct kube *kube, const char *node_name)
{
	struct store_kube *s = NEW(struct store_kube, .loop = loop, .kube = kube);

	s->base.ops = &kube_ops;
	s->base.description = xasprintf("API server %s", kube_description(kube));
	s->node_name = xstrdup(node_name);
	kube_list_pods_as_node(kube, node_name);
	return &s->base;
}
