/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes a claim's status.
 *
 *	[READ ─▶] PATCH ─┬─▶ done
 *	   ▲             ├─ the claim has changed ──▶ READ ──▶ PATCH
 *	   │             └─ it has parameters that JSON would change ──▶ READ as bytes ──▶ PUT
 *
 * Only entries of this driver and this node's pool are ours. After a failover another node has the claim: then nothing is
 * written, and that is final.
 *
 * The JSON patch removes this driver's entries and adds the new ones, on the condition that the
 * claim has not changed since it was read. It changes nothing else. That is important, because
 * status.allocation is immutable and contains opaque parameters, which the server compares as
 * bytes. Server-side apply is not possible: it sorts the members of these parameters, and the
 * server then refuses the write as a change of the allocation. A merge patch would replace the
 * whole list, including the entries of other drivers.
 *
 * The condition consists of two tests at the beginning of the patch, for UID and version. The
 * server applies a patch in order, so an outdated position in the list is never used.
 *
 * If the parameters, or the data of other drivers, contain white space or '<', JSON changes
 * their bytes and the server refuses the patch (claim_splice.c). Then the claim is read and
 * written in its binary form. That needs one more call, but never for claims that kubectl has
 * created.
 *
 * A removal begins with a patch as well, because the claim nearly always has one entry of this driver,
 * which is the first. A test of the entry's driver and pool takes the place of the version. What is left after
 * that is known from the answer.
 *
 * A patch can be sent twice, because the second one finds another version of the object. If the
 * claim already has the right entries it is not written.
 */
#include "statd/store/store_kube_internal.h"

#include <string.h>

#include "common/record/json_member.h"
#include "statd/claims/claim.h"
#include "statd/claims/claim_splice.h"

/* Each is for a writer that was faster. */
#define MAX_READS 8

struct write {
	struct store_kube *store;
	struct claim_ref ref; /* own copies */
	char *driver_name;
	json_t *devices; /* that the driver is to have */
	bool removing;   /* all of the driver's: a claim that is gone is as good */
	uint64_t started_ms;
	bool binary;
	unsigned n_reads;
	store_done_cb *cb;
	void *ctx;
};

static void write_end(struct write *w, const struct err *err)
{
	w->cb(w->ctx, err);
	json_decref(w->devices);
	free(w->driver_name);
	rec_fini(&rec_claim_ref, &w->ref);
	free(w);
}

static struct op *write_op(struct write *w, const char *method, const char *subresource)
{
	struct op *op = op_new(w->store, method, w->ref.namespace, w->ref.name, subresource, w);

	op->started_ms = w->started_ms;
	return op;
}

/* --- what the server says ----------------------------------------------------------------- */

/* entry: of status.devices, or a result of the allocation. */
static bool is_ours(const struct write *w, const json_t *entry)
{
	return str_equal(json_string_value(json_object_get(entry, "driver")), w->driver_name) &&
	       str_equal(json_string_value(json_object_get(entry, "pool")), w->store->node_name);
}

static bool has_ours(const struct write *w, const json_t *devices)
{
	JSON_FOR_EACH (entry, devices)
		if (is_ours(w, entry))
			return true;
	return false;
}

/* A field whose feature is switched off is dropped by the server without an error. */
[[nodiscard]] static int check_kept(const struct write *w, const json_t *answer, struct err *err)
{
	const json_t *kept = json_at(answer, "status", "devices");

	if (!answer || !has_ours(w, w->devices) ||
		has_ours(w, kept))
		return 0;
	return err_set(err, ERR_UNAVAILABLE,
		"the API server has dropped status.devices, without which a restart would lose "
		"the devices: its feature gate DRAResourceClaimDeviceStatus must be on");
}

/* The server says what is forbidden, but not where the right is given. Some rights are asked for
 * by validation, which says 422. */
static void explain_forbidden(const struct write *w, struct err *err)
{
	const char *verb = w->binary ? "update" : "patch";

	if (!strstr(err->message, "orbidden") ||
		strstr(err->message, "ValidatingAdmissionPolicy"))
		return;
	if (strstr(err->message, "associated-node"))
		(void)err_wrap(err,
			"a ClusterRole of this account must allow associated-node:%s on "
			"resourceclaims/driver of resource.k8s.io, resourceNames [%s], and its "
			"token "
			"must be bound to a pod of this node",
			verb, w->driver_name);
	else
		(void)err_wrap(err,
			"a ClusterRole of this account must allow %s on resourceclaims/status "
			"of "
			"resource.k8s.io",
			verb);
}

static void write_failed(struct write *w, const struct err *err)
{
	struct err mine = *err;

	if (w->removing && (err->kind == ERR_NOT_FOUND || err->kind == ERR_CONFLICT)) {
		write_end(w, NULL);
		return;
	}
	if (err->kind == ERR_NOT_FOUND)
		(void)err_set(&mine, ERR_NOT_FOUND, "claim %s/%s does not exist any more",
			w->ref.namespace, w->ref.name);
	explain_forbidden(w, &mine);
	write_end(w, &mine);
}

/* The claim of this name is no longer ours. */
static void write_conflict(struct write *w, const char *what)
{
	struct err err;

	(void)err_set(&err, ERR_CONFLICT, "claim %s/%s %s", w->ref.namespace, w->ref.name, what);
	write_failed(w, &err);
}

/* A conflict that is not about the claim's UID passes. */
static void write_outdated(struct write *w, const struct err *err)
{
	struct err mine = *err;

	if (err->kind == ERR_CONFLICT)
		(void)err_set(&mine, ERR_BUSY,
			"claim %s/%s changes faster than its status can be written",
			w->ref.namespace, w->ref.name);
	write_failed(w, &mine);
}

/* What was put, or the patch, was made for another version of the object. Of a patch that it cannot
 * apply, a failed test included, the server says nothing but this. */
static bool is_outdated(const struct err *err)
{
	return err->kind == ERR_CONFLICT ||
	       (err->kind == ERR_INVALID &&
		       strstr(err->message, "rejected our request due to an error in our request"));
}

/* Whether it is about what we did not write: the allocation, or data of other drivers. */
static bool is_about_others(const struct write *w, const struct err *err)
{
	if (err->kind != ERR_INVALID)
		return false;
	return strstr(err->message, "status.allocation:") ||
	       strstr(err->message, "resourceclaims/binding") ||
	       (strstr(err->message, "resourceclaims/driver") &&
		       !strstr(err->message, w->driver_name));
}

static bool may_read_again(const struct write *w)
{
	return !w->store->stopping && w->n_reads < MAX_READS &&
	       now_ms() - w->started_ms < STORE_KUBE_TRYING_MS;
}

/* --- PATCH -------------------------------------------------------------------------------- */

static void patch_add(json_t *patch, const char *what, char *path, const json_t *value)
{
	(void)json_array_append_new(patch, json_pack("{ss ss sO*}", "op", what, "path", path, "value", value));
	free(path);
}

static void patch_test(json_t *patch, const char *path, const char *text)
{
	json_auto_t *value = json_string(text ? text : "");

	patch_add(patch, "test", xstrdup(path), value);
}

/* RFC 6902 */
static json_t *status_patch(const struct write *w, const struct claim_seen *seen)
{
	json_t *patch = json_array();

	patch_test(patch, "/metadata/uid", w->ref.uid);
	patch_test(patch, "/metadata/resourceVersion", seen->version);
	/* places change with each removal: from the end */
	for (size_t i = seen->drivers.n; i-- > 0;)
		if (strcmp(seen->drivers.v[i], w->driver_name) == 0)
			patch_add(patch, "remove", xasprintf("/status/devices/%zu", i), NULL);
	if (seen->drivers.n == 0)
		patch_add(patch, "add", xstrdup("/status/devices"), w->devices);
	else
		JSON_FOR_EACH (entry, w->devices)
			patch_add(patch, "add", xstrdup("/status/devices/-"), entry);
	return patch;
}

static void on_written(struct op *op, const struct err *err, const struct op_answer *answer);

static void start_patch(struct write *w, const struct claim_seen *seen)
{
	struct op *op = write_op(w, "PATCH", "status");

	op->content_type = "application/json-patch+json";
	op->body = status_patch(w, seen);
	op->done = on_written;
	op_try(op);
}

/* --- READ --------------------------------------------------------------------------------- */

/* Without what says when a condition was found; the server leaves a generation of 0 out. */
static json_t *without_times(const json_t *entry)
{
	json_t *copy = json_deep_copy(entry), *condition;
	size_t i;

	json_array_foreach (json_object_get(copy, "conditions"), i, condition) {
		(void)json_object_del(condition, "lastTransitionTime");
		(void)json_object_del(condition, "observedGeneration");
	}
	return copy;
}

static bool same_entry(const json_t *a, const json_t *b)
{
	json_auto_t *x = without_times(a), *y = without_times(b);

	return json_equal(x, y);
}

/* Whether our entries are what they are to be. */
static bool is_written(const struct write *w, const json_t *devices)
{
	size_t n = 0;

	JSON_FOR_EACH (entry, devices)
		if (is_ours(w, entry) &&
			!same_entry(json_array_get(w->devices, n++), entry))
			return false;
	return n == json_array_size(w->devices);
}

static bool is_allocated_here(const struct write *w, const json_t *claim)
{
	const json_t *allocation = json_at(claim, "status", "allocation");

	return has_ours(w, json_at(allocation, "devices", "results"));
}

static void on_read(struct op *op, const struct err *err, const struct op_answer *answer)
{
	const json_t *meta, *devices;
	struct claim_seen seen = {};
	struct write *w = op->ctx;

	if (err) {
		write_failed(w, err);
		return;
	}
	meta = json_object_get(answer->object, "metadata");
	devices = json_at(answer->object, "status", "devices");
	if (!str_equal(json_string_value(json_object_get(meta, "uid")), w->ref.uid)) {
		write_conflict(w, "was replaced by another of its name");
		return;
	}
	if (is_written(w, devices)) {
		write_end(w, NULL);
		return;
	}
	if (!w->removing && !is_allocated_here(w, answer->object)) {
		write_conflict(w, "is no longer allocated on this node");
		return;
	}
	seen.version = xstrdup_opt(json_string_value(json_object_get(meta, "resourceVersion")));
	JSON_FOR_EACH (entry, devices)
		strlist_add(&seen.drivers, is_ours(w, entry) ? w->driver_name : "");
	start_patch(w, &seen);
	free(seen.version);
	strlist_fini(&seen.drivers);
}

static void on_bytes_read(struct op *op, const struct err *err, const struct op_answer *answer)
{
	struct write *w = op->ctx;
	struct buf bytes = BUF_INIT;
	struct op *put;
	struct err mine;

	if (err) {
		write_failed(w, err);
		return;
	}
	if (claim_splice(answer->bytes, answer->len, w->ref.uid, &(struct splice_owner){w->driver_name, w->store->node_name}, w->devices,
		    &bytes, &mine) < 0) {
		(void)err_wrap(&mine, "claim %s/%s", w->ref.namespace, w->ref.name);
		buf_fini(&bytes);
		write_failed(w, &mine);
		return;
	}
	put = write_op(w, "PUT", "status");
	put->content_type = CLAIM_BINARY;
	put->bytes = bytes;
	put->done = on_written;
	op_try(put);
}

static void start_read(struct write *w)
{
	struct op *op = write_op(w, "GET", NULL);

	w->n_reads++;
	op->accept = w->binary ? CLAIM_BINARY : NULL;
	op->done = w->binary ? on_bytes_read : on_read;
	op_try(op);
}

static void on_written(struct op *op, const struct err *err, const struct op_answer *answer)
{
	struct write *w = op->ctx;
	struct err mine = ERR_INIT;

	if (err && is_about_others(w, err) && !w->binary && may_read_again(w)) {
		w->binary = true;
		start_read(w);
	} else if (err && is_outdated(err) && may_read_again(w)) {
		start_read(w);
	} else if (err && is_outdated(err)) {
		write_outdated(w, err);
	} else if (err) {
		write_failed(w, err);
	} else if (check_kept(w, answer->object, &mine) < 0) {
		write_failed(w, &mine);
	} else {
		write_end(w, NULL);
	}
}

/* --- REMOVE ------------------------------------------------------------------------------- */

static void on_first_removed(struct op *op, const struct err *err, const struct op_answer *answer)
{
	if (!err && answer->object)
		on_read(op, NULL, answer);
	else
		on_written(op, err, answer);
}

static void start_remove_first(struct write *w)
{
	struct op *op = write_op(w, "PATCH", "status");

	op->content_type = "application/json-patch+json";
	op->body = json_array();
	patch_test(op->body, "/metadata/uid", w->ref.uid);
	patch_test(op->body, "/status/devices/0/driver", w->driver_name);
	patch_test(op->body, "/status/devices/0/pool", w->store->node_name);
	patch_add(op->body, "remove", xstrdup("/status/devices/0"), NULL);
	op->done = on_first_removed;
	op_try(op);
}

/* --- the operations ----------------------------------------------------------------------- */

static struct write *write_new(struct store *base, const struct claim_ref *claim,
	const char *driver_name, json_t *devices, store_done_cb *cb, void *ctx)
{
	return NEW(struct write,
		.store = container_of(base, struct store_kube, base),
		.ref = {xstrdup(claim->namespace), xstrdup(claim->name), xstrdup(claim->uid)},
		.driver_name = xstrdup(driver_name),
		.devices = devices,
		.started_ms = now_ms(),
		.cb = cb,
		.ctx = ctx);
}

void store_kube_write_status(struct store *base, const struct claim_ref *claim,
	const struct claim_seen *seen, const char *driver_name, const json_t *devices,
	store_done_cb *cb, void *ctx)
{
	struct write *w = write_new(base, claim, driver_name,
		json_incref((json_t *)(uintptr_t)devices), cb, ctx);

	if (seen)
		start_patch(w, seen);
	else
		start_read(w);
}

void store_kube_remove_status(struct store *base, const struct claim_ref *claim,
	const char *driver_name, store_done_cb *cb, void *ctx)
{
	struct write *w = write_new(base, claim, driver_name, json_array(), cb, ctx);

	w->removing = true;
	start_remove_first(w);
}
