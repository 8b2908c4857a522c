/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The store for a directory.
 *
 * The claim's file belongs to the scheduler and the user. statd writes the status to a separate
 * file, with the claim's UID in it, so that the status of an earlier claim of the same name is
 * not mistaken for that of the new one. A read returns both merged: the entries of the status
 * file, and those of other drivers in the claim's file. The status file is named after the claim's
 * file, or after the claim if that file has several.
 *
 * Only the part that concerns this driver is parsed (claim_mask.c), because another driver's
 * part may contain data that no JSON or YAML parser accepts.
 *
 * Files are small and on a local disk, so nothing but the answer waits for the event loop. A single
 * claim is read only then: a burst of prepares would have all its trees in memory together.
 */
#include "statd/store/store.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <utlist.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "common/kube/documents/manifest.h"
#include "common/record/json_member.h"
#include "statd/claims/claim.h"
#include "statd/claims/claim_mask.h"
#include "statd/plan/claim_ports.h"
#include "statd/claims/podclaims.h"

#define STATUS_SUFFIX ".status.json"
#define SLICES_FILE   "resourceslices.json"
#define STATUS_MODE   0644

static const char *const suffixes[] = {".json", ".yaml", ".yml"};

struct store_dir {
	struct store base;
	uv_loop_t *loop;
	char *path;
	int fd;
	struct answer *answers; /* not given yet */
};

/* An answer that waits for the loop. */
struct answer {
	uv_timer_t timer;
	struct store_dir *store;
	struct answer *prev, *next;
	store_claim_cb *claim_cb;
	store_done_cb *done_cb;
	const struct store_listing *listing;
	void *ctx;
	bool failed;
	struct err err;
	char *namespace, *name; /* for claim_cb */
	char *claim_of_pod;     /* unless NULL, it gets the pod of that name, which uses this claim */
	json_t *pod;
	json_t *claims, *pods;  /* for listing */
	struct strlist unreadable, problems;
};

/* --- files -------------------------------------------------------------------------------- */

static bool is_status_file(const char *name)
{
	return name[0] != '.' && str_has_suffix(name, STATUS_SUFFIX);
}

/* The length of name without its suffix, or 0 if it is not a file of objects. */
static size_t stem_length(const char *name)
{
	if (name[0] == '.' || strcmp(name, SLICES_FILE) == 0 || is_status_file(name))
		return 0;
	for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++)
		if (str_has_suffix(name, suffixes[i]))
			return strlen(name) - strlen(suffixes[i]);
	return 0;
}

bool store_dir_has_object(const char *name)
{
	return stem_length(name) > 0;
}

static const char *metadata_text(const json_t *object, const char *name)
{
	return text_at(json_object_get(object, "metadata"), name);
}

static bool is_object(const json_t *object, const char *kind, const char *namespace, const char *name)
{
	return strcmp(text_at(object, "kind"), kind) == 0 &&
	       strcmp(metadata_text(object, "namespace"), namespace) == 0 &&
	       strcmp(metadata_text(object, "name"), name) == 0;
}

static size_t count_claims(const json_t *objects)
{
	size_t n = 0;

	JSON_FOR_EACH (object, objects)
		n += strcmp(text_at(object, "kind"), "ResourceClaim") == 0;
	return n;
}

/* Of a claim among the objects of a file. */
static char *status_name(const char *file, size_t n_claims, const json_t *claim)
{
	char *name;

	if (n_claims == 1)
		return xasprintf("%.*s%s", (int)stem_length(file), file, STATUS_SUFFIX);
	name = xasprintf("%s_%s%s", metadata_text(claim, "namespace"), metadata_text(claim, "name"), STATUS_SUFFIX);
	for (char *slash = name; (slash = strchr(slash, '/'));)
		*slash = '_';
	return name;
}

/* *ret: a list of the file's claims and pods, or of its only object. */
[[nodiscard]] static int read_objects(const struct store_dir *s, const char *file, const struct json_mask *mask,
	json_t **ret, struct err *err)
{
	cleanup_free char *path = xasprintf("%s/%s", s->path, file);
	cleanup_manifest struct manifest m = {};
	json_auto_t *objects = json_array();

	if (manifest_read(path, &m, err) < 0 || manifest_check(&m, err) < 0)
		return -1;
	for (const struct manifest_object *o = m.objects; o < m.objects + m.n_objects; o++) {
		struct doc *doc;

		if (m.n_objects > 1 && strcmp(o->kind, "ResourceClaim") != 0 && strcmp(o->kind, "Pod") != 0)
			continue;
		if (manifest_open(&m, o, mask, s->base.driver_name, &doc, err) < 0)
			return -1;
		(void)json_array_append(objects, doc_root(doc));
		doc_free(doc);
	}
	*ret = take_ptr(objects);
	return 0;
}

/* *ret: NULL if the file has no claim. */
[[nodiscard]] static int read_status(const struct store_dir *s, const char *file, json_t **ret, struct err *err)
{
	json_auto_t *objects = NULL;

	if (read_objects(s, file, &claim_mask, &objects, err) < 0)
		return -1;
	*ret = json_incref(json_array_get(objects, 0));
	return 0;
}

/* Puts what the status file says into the claim: its entries, and of the claim's own file those
 * of other drivers. */
[[nodiscard]] static int merge_status(
	const struct store_dir *s, const char *name, json_t *claim, struct err *err)
{
	json_t *status = json_object_get(claim, "status"), *devices;
	json_auto_t *written = NULL;

	if (read_status(s, name, &written, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (strcmp(metadata_text(written, "uid"), metadata_text(claim, "uid")) != 0 ||
		!json_is_object(status))
		return 0;
	devices = json_copy(json_at(written, "status", "devices"));
	JSON_FOR_EACH (entry, json_object_get(status, "devices"))
		if (strcmp(text_at(entry, "driver"), s->base.driver_name) != 0)
			(void)json_array_append_new(devices, json_shared(entry));
	if (devices)
		(void)json_object_set_new(status, "devices", devices);
	return 0;
}

/* Calls each(ctx, file) for files that `is`, until it returns true. */
[[nodiscard]] static int each_file(const struct store_dir *s, bool (*is)(const char *name),
	bool (*each)(void *ctx, const char *file), void *ctx, struct err *err)
{
	cleanup_strlist struct strlist files = {};

	if (file_list(s->fd, &files, err) < 0)
		return err_errno(err, err->sys, "listing %s", s->path);
	for (size_t i = 0; i < files.n; i++)
		if (is(files.v[i]) && each(ctx, files.v[i]))
			break;
	return 0;
}

struct search {
	const struct store_dir *store;
	const char *namespace, *name;
	char *file, *status_file;
	char *twin; /* another file with the same claim; NULL: none was found */
	json_t *claim;
	struct err unreadable; /* the first file that could not be read */
};

static bool try_file(void *ctx, const char *file)
{
	struct search *search = ctx;
	json_auto_t *objects = NULL;
	struct err err;

	if (str_equal(search->file, file))
		return false;
	if (read_objects(search->store, file, &claim_mask, &objects, &err) < 0) {
		if (err.kind != ERR_NOT_FOUND && search->unreadable.kind == ERR_NONE)
			search->unreadable = err;
		return false;
	}
	JSON_FOR_EACH (object, objects) {
		if (search->twin || !is_object(object, "ResourceClaim", search->namespace, search->name))
			continue;
		if (search->file) {
			search->twin = xstrdup(file);
		} else {
			search->file = xstrdup(file);
			search->status_file = status_name(file, count_claims(objects), object);
			search->claim = json_shared(object);
		}
	}
	return search->twin;
}

/* A file of objects whose name does not say whose claim is in it. */
static bool is_unconventional(const char *name)
{
	return store_dir_has_object(name) && !strchr(name, '_');
}

/* By the conventional names first, then whatever the files are called. A claim that has a file
 * of a conventional name is not looked for in those of others. */
static void find_claim(struct search *search)
{
	struct err err;

	for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++) {
		cleanup_free char *file =
			xasprintf("%s_%s%s", search->namespace, search->name, suffixes[i]);

		if (faccessat(search->store->fd, file, F_OK, 0) == 0 && try_file(search, file))
			return;
	}
	if (each_file(search->store, search->file ? is_unconventional : store_dir_has_object, try_file,
		    search, &err) < 0 &&
		search->unreadable.kind == ERR_NONE)
		search->unreadable = err;
}

/* A claim without a creationTimestamp is as old as its file. */
static void add_creation_time(const struct store_dir *s, const char *file, json_t *claim)
{
	char time[RFC3339_SIZE];
	struct stat st;

	if (*metadata_text(claim, "creationTimestamp") || fstatat(s->fd, file, &st, 0) < 0)
		return;
	(void)rfc3339_format((int64_t)st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000, true, time);
	(void)json_object_set_new(json_object_get(claim, "metadata"), "creationTimestamp", json_string(time));
}

[[nodiscard]] static int load_claim(const struct store_dir *s, const char *namespace, const char *name,
	char **ret_status_file, json_t **ret, struct err *err)
{
	struct search search = {.store = s, .namespace = namespace, .name = name};
	cleanup_free char *file = NULL, *twin = NULL, *status_file = NULL;
	json_auto_t *claim = NULL;

	find_claim(&search);
	file = search.file;
	twin = search.twin;
	status_file = search.status_file;
	claim = search.claim;
	if (!file && search.unreadable.kind != ERR_NONE) {
		*err = search.unreadable;
		return err_wrap(err, "claim %s/%s is not in %s, but this is", namespace, name, s->path);
	}
	if (!file)
		return err_set(err, ERR_NOT_FOUND, "claim %s/%s is not in %s", namespace, name, s->path);
	if (twin)
		return err_set(err, ERR_INVALID,
			"claim %s/%s is in two files of %s, %s and %s: remove one of them",
			namespace, name, s->path, file, twin);
	if (merge_status(s, status_file, claim, err) < 0)
		return -1;
	add_creation_time(s, file, claim);
	*ret_status_file = take_ptr(status_file);
	*ret = take_ptr(claim);
	return 0;
}

/* --- answering ---------------------------------------------------------------------------- */

static void answer_closed(uv_handle_t *handle)
{
	struct answer *a = handle->data;

	free(a->namespace);
	free(a->name);
	free(a->claim_of_pod);
	json_decref(a->claims);
	json_decref(a->pods);
	strlist_fini(&a->unreadable);
	strlist_fini(&a->problems);
	free(a);
}

static void answer_claim(const struct answer *a)
{
	cleanup_free char *file = NULL;
	json_auto_t *claim = NULL;
	struct err err;
	const int rc = load_claim(a->store, a->namespace, a->name, &file, &claim, &err);

	a->claim_cb(a->ctx, rc < 0 ? &err : NULL, claim);
}

static bool try_pod(void *ctx, const char *file)
{
	struct answer *a = ctx;
	json_auto_t *objects = NULL;
	struct err ignored;

	if (read_objects(a->store, file, &pod_ports_mask, &objects, &ignored) < 0)
		return false;
	JSON_FOR_EACH (object, objects)
		if (!a->pod && is_object(object, "Pod", a->namespace, a->name))
			a->pod = json_shared(object);
	return a->pod;
}

/* The conventional files of other objects are not read, or each prepare would read all claims. */
static void answer_pod(struct answer *a)
{
	for (size_t i = 0; i < 2 * ARRAY_SIZE(suffixes) && !a->pod; i++) {
		cleanup_free char *file = xasprintf(
			"%s_%s%s", a->namespace, i % 2 ? a->claim_of_pod : a->name, suffixes[i / 2]);

		(void)try_pod(a, file);
	}
	if (!a->pod && each_file(a->store, is_unconventional, try_pod, a, &a->err) == 0 && !a->pod)
		(void)err_set(&a->err, ERR_NOT_FOUND, "no file in %s has it", a->store->path);
	a->claim_cb(a->ctx, a->pod ? NULL : &a->err, a->pod);
	json_decref(a->pod);
}

static void answer_listing(const struct answer *a)
{
	JSON_FOR_EACH (claim, a->claims)
		a->listing->claim(a->ctx, claim);
	for (size_t i = 0; i < a->unreadable.n; i++)
		a->listing->unreadable(a->ctx, a->unreadable.v[i]);
	for (size_t i = 0; i < a->problems.n; i++)
		a->listing->problem(a->ctx, a->problems.v[i]);
	a->listing->done(a->ctx, a->failed ? &a->err : NULL);
}

static void answer_give(uv_timer_t *timer)
{
	struct answer *a = timer->data;

	DL_DELETE(a->store->answers, a);
	if (a->claim_of_pod)
		answer_pod(a);
	else if (a->claim_cb)
		answer_claim(a);
	else if (a->listing)
		answer_listing(a);
	else
		a->done_cb(a->ctx, a->failed ? &a->err : NULL);
	uv_close((uv_handle_t *)&a->timer, answer_closed);
}

static struct answer *answer_new(struct store *base, void *ctx)
{
	struct store_dir *s = container_of(base, struct store_dir, base);
	struct answer *a = NEW(struct answer, .store = s, .ctx = ctx);

	DL_PREPEND(s->answers, a);
	(void)uv_timer_init(s->loop, &a->timer);
	a->timer.data = a;
	(void)uv_timer_start(&a->timer, answer_give, 0, 0);
	return a;
}

/* --- the operations ----------------------------------------------------------------------- */

static struct answer *answer_about(struct store *base, const char *namespace, const char *name,
	store_claim_cb *cb, void *ctx)
{
	struct answer *a = answer_new(base, ctx);

	a->claim_cb = cb;
	a->namespace = xstrdup(namespace);
	a->name = xstrdup(name);
	return a;
}

static void dir_get_claim(struct store *base, const char *namespace, const char *name,
	store_claim_cb *cb, void *ctx)
{
	(void)answer_about(base, namespace, name, cb, ctx);
}

static void dir_get_pod(struct store *base, const struct claim_ref *claim, const char *name,
	store_claim_cb *cb, void *ctx)
{
	answer_about(base, claim->namespace, name, cb, ctx)->claim_of_pod = xstrdup(claim->name);
}

[[nodiscard]] static int write_json(
	struct store_dir *s, const char *file, const json_t *object, struct err *err)
{
	cleanup_free char *text = json_dumps(object, JSON_INDENT(2));
	cleanup_free char *line = xasprintf("%s\n", text ? text : "");

	if (file_write_atomic(s->fd, file, line, strlen(line), STATUS_MODE, err) < 0)
		return err_wrap(err, "%s", s->path);
	return 0;
}

[[nodiscard]] static int write_claim_status(struct store_dir *s, const struct claim_ref *ref,
	const char *driver_name, const json_t *devices, struct err *err)
{
	cleanup_free char *name = NULL;
	json_auto_t *claim = NULL, *written = NULL;

	if (load_claim(s, ref->namespace, ref->name, &name, &claim, err) < 0)
		return -1;
	if (strcmp(metadata_text(claim, "uid"), ref->uid) != 0)
		return err_set(err, ERR_CONFLICT, "claim %s/%s was replaced meanwhile",
			ref->namespace, ref->name);
	written = json_pack("{ss ss ss s{ss ss ss} s{sO}}", "apiVersion", "resource.k8s.io/v1",
		"kind", "ResourceClaim", "driver", driver_name, "metadata", "name", ref->name,
		"namespace", ref->namespace, "uid", ref->uid, "status", "devices", devices);
	return write_json(s, name, written, err);
}

static void dir_write_status(struct store *base, const struct claim_ref *claim,
	const struct claim_seen *seen UNUSED, const char *driver_name, const json_t *devices,
	store_done_cb *cb, void *ctx)
{
	struct answer *a = answer_new(base, ctx);

	a->done_cb = cb;
	a->failed = write_claim_status(a->store, claim, driver_name, devices, &a->err) < 0;
}

/* Status files are found by the UID inside: the claim's own file may be gone, or another's by
 * now. */
struct removal {
	const struct store_dir *store;
	const char *uid;
	bool done;
	struct err err; /* why it is not known whether it is done */
};

/* One that is no status, or not for us to read, is none that we wrote. */
static bool is_foreign(const struct err *err)
{
	return !err->sys || err->sys == ENOENT || err->sys == EACCES || err->sys == ELOOP;
}

static bool remove_status_file(void *ctx, const char *file)
{
	struct removal *r = ctx;
	json_auto_t *written = NULL;
	struct err err;

	if (read_status(r->store, file, &written, &err) < 0) {
		if (!is_foreign(&err))
			r->err = err;
		return false;
	}
	if (strcmp(metadata_text(written, "uid"), r->uid) != 0)
		return false;
	r->done = true;
	if (unlinkat(r->store->fd, file, 0) < 0 && errno != ENOENT)
		(void)err_errno(&r->err, errno, "%s: removing a claim's status",
			r->store->path);
	else
		r->err = (struct err)ERR_INIT;
	return true;
}

static void dir_remove_status(struct store *base, const struct claim_ref *claim,
	const char *driver_name UNUSED, store_done_cb *cb, void *ctx)
{
	struct answer *a = answer_new(base, ctx);
	struct removal removal = {.store = a->store, .uid = claim->uid, .err = ERR_INIT};
	cleanup_free char *name =
		xasprintf("%s_%s%s", claim->namespace, claim->name, STATUS_SUFFIX);
	struct err err;

	a->done_cb = cb;
	if (faccessat(a->store->fd, name, F_OK, 0) == 0)
		(void)remove_status_file(&removal, name);
	if (!removal.done &&
		each_file(a->store, is_status_file, remove_status_file, &removal, &err) < 0)
		removal.err = err;
	a->failed = removal.err.kind != ERR_NONE;
	a->err = removal.err;
}

[[nodiscard]] static int dir_add_claim(struct store *base, const json_t *claim, struct err *err)
{
	cleanup_free char *file = xasprintf("%s_%s.json", metadata_text(claim, "namespace"),
		metadata_text(claim, "name"));

	return write_json(container_of(base, struct store_dir, base), file, claim, err);
}

static void dir_drop_claim(struct store *base, const struct claim_ref *claim)
{
	const struct store_dir *s = container_of(base, struct store_dir, base);
	cleanup_free char *file = xasprintf("%s_%s.json", claim->namespace, claim->name);

	(void)unlinkat(s->fd, file, 0);
}

static void dir_prune_claims(struct store *base, const char *namespace, const struct strlist *kept)
{
	const struct store_dir *s = container_of(base, struct store_dir, base);
	cleanup_free char *prefix = xasprintf("%s_", namespace);
	cleanup_strlist struct strlist files = {};
	struct err ignored; /* the next start tries again */

	(void)file_list(s->fd, &files, &ignored);
	for (size_t i = 0; i < files.n; i++) {
		const char *file = files.v[i];
		cleanup_free char *name = NULL;

		if (!str_has_prefix(file, prefix) || !str_has_suffix(file, ".json"))
			continue;
		name = xmemdup0(file + strlen(prefix), strcspn(file + strlen(prefix), "."));
		if (!strlist_has(kept, name))
			(void)unlinkat(s->fd, file, 0);
	}
}

static void list_claim(struct answer *a, const char *file, size_t n_claims, json_t *claim)
{
	cleanup_free char *name = status_name(file, n_claims, claim);
	struct err err;

	if (merge_status(a->store, name, claim, &err) < 0)
		strlist_add(&a->unreadable, err.message);
	else
		(void)json_array_append(a->claims, claim);
}

static bool list_file(void *ctx, const char *file)
{
	struct answer *a = ctx;
	const size_t n_pods = json_array_size(a->pods);
	struct err err = ERR_INIT;
	json_auto_t *objects = NULL;
	json_t *object;
	size_t i, n_claims;

	if (read_objects(a->store, file, &claim_mask, &objects, &err) < 0) {
		if (err.kind != ERR_NOT_FOUND)
			strlist_add(&a->unreadable, err.message);
		return false;
	}
	n_claims = count_claims(objects);
	json_array_foreach (objects, i, object) {
		const char *kind = text_at(object, "kind");

		if (strcmp(kind, "Pod") == 0)
			(void)json_array_append(a->pods, object);
		else if (strcmp(kind, "ResourceClaim") == 0)
			list_claim(a, file, n_claims, object);
	}
	if (n_claims == 0 && json_array_size(a->pods) == n_pods)
		strlist_printf(&a->problems, "%s/%s: is neither a ResourceClaim nor a Pod",
			a->store->path, file);
	return false;
}

static bool has_claim(const json_t *claims, const char *namespace, const char *name)
{
	JSON_FOR_EACH (claim, claims)
		if (is_object(claim, "ResourceClaim", namespace, name))
			return true;
	return false;
}

/* Claims that a pod names and that are not there. */
static void check_pod(struct answer *a, const json_t *pod)
{
	const char *namespace = metadata_text(pod, "namespace");
	cleanup_strlist struct strlist names = {};
	struct err err;

	if (podclaims_names(pod, &names, &err) < 0) {
		(void)err_wrap(&err, "pod %s/%s", namespace, metadata_text(pod, "name"));
		strlist_add(&a->unreadable, err.message);
	}
	for (size_t i = 0; i < names.n; i++)
		if (!has_claim(a->claims, namespace, names.v[i]))
			strlist_printf(&a->problems, "claim %s/%s not found in store", namespace,
				names.v[i]);
}

static void dir_list(struct store *base, const struct store_listing *listing, void *ctx)
{
	struct answer *a = answer_new(base, ctx);

	a->listing = listing;
	a->claims = json_array();
	a->pods = json_array();
	a->failed = each_file(a->store, store_dir_has_object, list_file, a, &a->err) < 0;
	JSON_FOR_EACH (pod, a->pods)
		check_pod(a, pod);
}

static void dir_free(struct store *base)
{
	struct store_dir *s = container_of(base, struct store_dir, base);

	while (s->answers)
		answer_give(&s->answers->timer);
	close_fd(&s->fd);
	free(s->path);
	free(s->base.description);
	free(s);
}

static const struct store_ops dir_ops = {
	.get_claim = dir_get_claim,
	.get_pod = dir_get_pod,
	.write_status = dir_write_status,
	.remove_status = dir_remove_status,
	.list = dir_list,
	.add_claim = dir_add_claim,
	.drop_claim = dir_drop_claim,
	.prune_claims = dir_prune_claims,
	.free = dir_free,
};

int store_dir_fd(const struct store *store)
{
	return ((const struct store_dir *)store)->fd;
}

static bool is_temporary(const char *name)
{
	return file_is_temporary(name, ".json") || file_is_temporary(name, ".yaml");
}

static bool remove_file(void *ctx, const char *file)
{
	const struct store_dir *s = ctx;

	(void)unlinkat(s->fd, file, 0);
	return false;
}

struct store *store_dir_new(uv_loop_t *loop, const char *path, struct err *err)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct err ignored;
	struct store_dir *s;

	if (fd < 0) {
		(void)err_errno(err, errno, "claims directory %s", path);
		return NULL;
	}
	s = NEW(struct store_dir, .base = {.ops = &dir_ops}, .loop = loop, .fd = fd);
	s->path = xstrdup(path);
	s->base.description = xasprintf("directory %s", path);
	/* what a statd that was killed was writing */
	(void)each_file(s, is_temporary, remove_file, s, &ignored);
	return &s->base;
}
