/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where: claim_files.h.
 *
 * The directory is named after the claim as its users call it, but a claim is its UID: a file of
 * another UID is never taken for ours. It has no bearing on our generation, and it stays when our
 * claim is removed.
 *
 * The generation lives in the file alone. It is read back before each write, so it goes on where
 * it was after a restart of ours or of the kubelet, which has every claim prepared again. To find
 * out whether anything changed, the new text is made with the old generation and compared byte for
 * byte; therefore devices and attributes are sorted, so that their order says nothing.
 *
 * A file is mounted into containers by its inode, and replaced by renaming: containers that run
 * keep what they were started with. It is not synced: after a loss of power the kubelet prepares
 * the claim again, and a file that is empty or cut short differs from what is then made.
 *
 * The directories of a claim's requests also say which CDI specifications the claim has.
 */
#include "draplugind/metadata.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/log.h"
#include "common/record/json_member.h"
#include "common/wire/claim_files.h"
#include "draplugind/selinux.h"
#include "draplugind/tree.h"

#define STORE          CLAIM_FILES_STORE
#define DIR_MODE       0755
#define CONTAINER_BASE "/var/run/kubernetes.io/dra-device-attributes"
#define API_GROUP      "metadata.resource.k8s.io"
/* 32 devices of 32 attributes with 64 bytes a value are far less, twice */
#define MAX_BYTES      (1u << 20)

static const char *const versions[] = {API_GROUP "/v1beta1", API_GROUP "/v1alpha1"};

/* --- names ----------------------------------------------------------------------------------- */

char *metadata_request(const char *reference)
{
	return xmemdup0(reference, strcspn(reference, "/"));
}

static bool is_of_request(const struct prepared_device *device, const char *request)
{
	size_t len = strlen(request);

	return strncmp(device->request, request, len) == 0 &&
	       (device->request[len] == '\0' || device->request[len] == '/');
}

static char *claim_dir(const struct claim_ref *claim)
{
	return claim_files_dir(claim->namespace, claim->name, claim->uid);
}

/* A request has one of them. */
static const char *const file_names[] = {CLAIM_FILES_NAME, CLAIM_FILES_UNATTACHED_NAME};

static const char *file_name(const struct claim_prepare_result *prepared, const char *request)
{
	const char *name = CLAIM_FILES_NAME;

	for (size_t i = 0; i < prepared->devices.n; i++) {
		if (!is_of_request(&prepared->devices.v[i], request))
			continue;
		if (!prepared->devices.v[i].multus && !prepared->devices.v[i].monitor.v)
			return CLAIM_FILES_NAME;
		name = CLAIM_FILES_UNATTACHED_NAME;
	}
	return name;
}

char *metadata_host_path(const struct metadata *m, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, const char *request)
{
	cleanup_free char *dir = claim_dir(claim);

	return xasprintf("%s/" STORE "/%s/%s/%s", m->dir, dir, request, file_name(prepared, request));
}

char *metadata_container_path(const struct metadata *m, const struct claim_ref *claim,
	const char *pod_claim_name, const char *request)
{
	return xasprintf(CONTAINER_BASE "/%s/%s/%s/%s-metadata.json",
		pod_claim_name ? "resourceclaimtemplates" : "resourceclaims",
		pod_claim_name ? pod_claim_name : claim->name, request, m->driver);
}

/* --- the text -------------------------------------------------------------------------------- */

/* A new object with the same members, sorted by name. */
static json_t *sorted(const struct packed *attributes)
{
	json_auto_t *object = packed_open(attributes);
	size_t n = 0, size = json_object_size(object);
	cleanup_free const char **names = xcalloc(size, sizeof(*names));
	json_t *to = json_object();

	JSON_FOR_EACH_MEMBER (name, value, object)
		names[n++] = name;
	qsort(names, n, sizeof(*names), str_compare_p);
	for (size_t i = 0; i < n; i++)
		(void)json_object_set(to, names[i], json_object_get(object, names[i]));
	return to;
}

static json_t *network_data(const struct prepared_device *device)
{
	json_t *ips = device->addresses.n ? json_array() : NULL;

	for (size_t i = 0; i < device->addresses.n; i++)
		(void)json_array_append_new(ips, json_string(device->addresses.v[i]));
	return json_pack("{s:s*, s:o*, s:s*}", "interfaceName", device->if_name, "ips", ips, "hardwareAddress",
		device->mac);
}

static json_t *device_object(const struct metadata *m, const struct prepared_device *device)
{
	json_t *o = json_pack("{s:s, s:s, s:s}", "driver", m->driver, "pool", device->pool,
		"name", device->device);

	if (packed_size(device->attributes))
		(void)json_object_set_new(o, "attributes", sorted(device->attributes));
	if (device->if_name || device->addresses.n > 0)
		(void)json_object_set_new(o, "networkData", network_data(device));
	return o;
}

/* The element of this full reference, made at its first device. */
static json_t *request_object(json_t *requests, const char *reference)
{
	json_t *o;
	size_t i;

	json_array_foreach (requests, i, o)
		if (strcmp(json_string_value(json_object_get(o, "name")), reference) == 0)
			return o;
	o = json_pack("{s:s, s:[]}", "name", reference, "devices");
	(void)json_array_append_new(requests, o);
	return o;
}

static int compare_devices(const void *a, const void *b)
{
	const struct prepared_device *one = *(const struct prepared_device *const *)a;
	const struct prepared_device *other = *(const struct prepared_device *const *)b;
	int order = strcmp(one->request, other->request);

	if (order == 0)
		order = strcmp(one->device, other->device);
	if (order == 0)
		order = strcmp(one->share_id ? one->share_id : "", other->share_id ? other->share_id : "");
	return order;
}

static json_t *requests_array(const struct metadata *m,
	const struct claim_prepare_result *prepared, const char *request)
{
	cleanup_free const struct prepared_device **devices = xcalloc(prepared->devices.n, sizeof(*devices));
	json_t *requests = json_array();
	size_t n = 0;

	for (size_t i = 0; i < prepared->devices.n; i++)
		if (is_of_request(&prepared->devices.v[i], request))
			devices[n++] = &prepared->devices.v[i];
	qsort(devices, n, sizeof(*devices), compare_devices);
	for (size_t i = 0; i < n; i++)
		(void)json_array_append_new(
			json_object_get(request_object(requests, devices[i]->request), "devices"),
			device_object(m, devices[i]));
	return requests;
}

/* The objects differ only in their version, so what follows that is formatted once. */
[[nodiscard]] static int put_text(struct buf *to, const struct metadata *m, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, const char *request, int64_t generation,
	struct err *err)
{
	json_auto_t *rest = json_pack("{s:{s:s, s:s, s:s, s:I}, s:s*, s:o}", "metadata", "name", claim->name,
		"namespace", claim->namespace, "uid", claim->uid, "generation", (json_int_t)generation,
		"podClaimName", prepared->pod_claim_name, "requests", requests_array(m, prepared, request));
	cleanup_free char *members = json_dumps(rest, JSON_INDENT(2) | JSON_EMBED);

	/* whatever Jansson will not encode it should not have let in */
	if (!members)
		return err_set(err, ERR_INTERNAL, "metadata cannot be formatted");
	for (size_t i = 0; i < ARRAY_SIZE(versions); i++) {
		buf_printf(to, "{\n  \"kind\": \"DeviceMetadata\",\n  \"apiVersion\": \"%s\",", versions[i]);
		buf_puts(to, members);
		buf_puts(to, "}\n");
	}
	return 0;
}

/* --- what is there --------------------------------------------------------------------------- */

struct found {
	const char *name; /* of file_names */
	struct buf text;
	json_t *first;
	const char *uid; /* borrowed from first */
	int64_t generation;
};

static void found_fini(struct found *f)
{
	buf_fini(&f->text);
	json_decref(f->first);
}
#define cleanup_found __attribute__((cleanup(found_fini)))

/* Reads the first object of a request's file, which is in dir. What is no metadata has no UID. */
[[nodiscard]] static int find_file(int dir, struct found *ret, struct err *err)
{
	const json_t *meta;
	int rc = 1;

	for (size_t i = 0; rc == 1 && i < ARRAY_SIZE(file_names); i++) {
		ret->name = file_names[i];
		rc = tree_read(dir, ret->name, MAX_BYTES, &ret->text, err);
	}
	if (rc < 0)
		return -1;
	ret->first = json_loadb(ret->text.data ? ret->text.data : "", ret->text.len,
		JSON_DISABLE_EOF_CHECK, NULL);
	meta = json_object_get(ret->first, "metadata");
	ret->uid = json_string_value(json_object_get(meta, "uid"));
	ret->generation = json_integer_value(json_object_get(meta, "generation"));
	return 0;
}

/* --- writing --------------------------------------------------------------------------------- */

[[nodiscard]] static int open_store(const struct metadata *m, struct err *err)
{
	cleanup_free char *path = xasprintf("%s/" STORE, m->dir);

	return tree_open(AT_FDCWD, path, err);
}

[[nodiscard]] static int make_store(const struct metadata *m, struct err *err)
{
	cleanup_close int dir = open(m->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (dir < 0)
		return err_errno(err, errno, "plugin directory %s", m->dir);
	return tree_make(dir, STORE, DIR_MODE, err);
}

/* Also a store of an earlier release. A policy that refuses this may let containers read the files all the same. */
static int share(int store)
{
	static bool has_warned;
	struct err err;

	if (store >= 0 && selinux_share(store, &err) < 0 && !has_warned) {
		LOG(WARN, FIELDS(F("err", err.message)), "containers may be unable to read their metadata files");
		has_warned = true;
	}
	return store;
}

[[nodiscard]] static int open_or_make_store(const struct metadata *m, struct err *err)
{
	const int store = open_store(m, err);

	return store < 0 && err->sys == ENOENT ? share(make_store(m, err)) : share(store);
}

/* Opens the directory of a request, made as far as it is missing. */
[[nodiscard]] static int make_request_dir(const struct metadata *m, const struct claim_ref *claim,
	const char *request, struct err *err)
{
	cleanup_free char *name = claim_dir(claim);
	cleanup_close int store = open_or_make_store(m, err), of_claim = -1;

	if (store < 0)
		return -1;
	of_claim = tree_make(store, name, DIR_MODE, err);
	if (of_claim < 0)
		return -1;
	return tree_make(of_claim, request, DIR_MODE, err);
}

[[nodiscard]] static int bring_up_to_date(int dir, const struct metadata *m, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, const char *request, struct err *err)
{
	cleanup_found struct found old = {};
	cleanup_buf struct buf text = BUF_INIT;
	const char *name = file_name(prepared, request);
	int64_t generation = 1;

	if (find_file(dir, &old, err) < 0)
		return -1;
	if (str_equal(old.uid, claim->uid) && old.generation >= 1) {
		generation = old.generation;
		if (put_text(&text, m, claim, prepared, request, generation, err) < 0)
			return -1;
		if (old.name == name && text.len == old.text.len && memcmp(text.data, old.text.data, text.len) == 0)
			return 0;
		text.len = 0;
		/* so many were never made, but a file can say so */
		generation = generation < INT64_MAX ? generation + 1 : 1;
	}
	if (put_text(&text, m, claim, prepared, request, generation, err) < 0)
		return -1;
	if (file_write_unsynced(dir, name, text.data, text.len, 0644, err) < 0)
		return -1;
	if (old.name != name)
		(void)unlinkat(dir, old.name, 0);
	return 0;
}

int metadata_write(const struct metadata *m, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, const char *request, struct err *err)
{
	cleanup_close int dir = make_request_dir(m, claim, request, err);

	if (dir < 0 || bring_up_to_date(dir, m, claim, prepared, request, err) < 0)
		return err_wrap(err, "metadata of request %s", request);
	return 0;
}

/* --- drafts ---------------------------------------------------------------------------------- */

/* In the claim's directory; no request has this name. */
#define DRAFT ".draft"

/* A process that was killed may have left one. */
static void remove_old_draft(int store, const char *claim)
{
	struct err ignored;
	cleanup_close int of_claim = tree_open(store, claim, &ignored);

	if (of_claim >= 0)
		(void)tree_remove(of_claim, DRAFT, &ignored);
}

int metadata_draft_begin(
	const struct metadata *m, const struct claim_ref *claim, struct metadata_draft *ret, struct err *err)
{
	cleanup_free char *name = claim_dir(claim);
	cleanup_close int store = open_or_make_store(m, err), of_claim = -1;
	int dir;

	if (store < 0)
		return -1;
	of_claim = tree_make_new(store, name, DIR_MODE, err);
	if (of_claim < 0 && err->sys == EEXIST) {
		remove_old_draft(store, name);
		return 1;
	}
	if (of_claim < 0)
		return -1;
	dir = tree_make_new(of_claim, DRAFT, DIR_MODE, err);
	if (dir < 0) {
		(void)unlinkat(store, name, AT_REMOVEDIR);
		return -1;
	}
	*ret = (struct metadata_draft){.of_claim = take_fd(&of_claim), .dir = dir};
	file_draft_begin_hidden(&ret->file, dir, CLAIM_FILES_NAME);
	ret->file.unsynced = true;
	return 0;
}

static void draft_close(struct metadata_draft *draft)
{
	close_fd(&draft->dir);
	close_fd(&draft->of_claim);
}

int metadata_draft_commit(const struct metadata *m, struct metadata_draft *draft, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, const char *request, struct err *err)
{
	cleanup_buf struct buf text = BUF_INIT;
	int r = put_text(&text, m, claim, prepared, request, 1, err);

	if (r < 0) {
		file_draft_cancel(&draft->file);
	} else {
		file_draft_set_name(&draft->file, file_name(prepared, request));
		file_draft_put(&draft->file, text.data, text.len);
		r = file_draft_commit(&draft->file, 0644, err);
	}
	if (r == 0 && renameat(draft->of_claim, DRAFT, draft->of_claim, request) < 0)
		r = err_errno(err, errno, "naming its directory");
	draft_close(draft);
	return r < 0 ? err_wrap(err, "metadata of request %s", request) : 0;
}

void metadata_draft_cancel(const struct metadata *m, struct metadata_draft *draft, const struct claim_ref *claim)
{
	char name[] = DRAFT;
	const struct strlist requests = {.v = (char *[]){name}, .n = 1};
	struct err err;

	file_draft_cancel(&draft->file);
	draft_close(draft);
	if (metadata_remove(m, claim, &requests, &err) < 0)
		LOG(WARN, FIELDS(F("claim", claim->uid), F("err", err.message)), "an empty directory is left");
}

/* --- what a claim has ------------------------------------------------------------------------ */

/* The claim's directory, in the open store. */
[[nodiscard]] static int open_claim(int store, const struct claim_ref *claim, struct err *err)
{
	cleanup_free char *name = claim_dir(claim);

	return tree_open(store, name, err);
}

bool metadata_has(const struct metadata *m, const struct claim_ref *claim)
{
	struct err ignored;
	cleanup_close int store = open_store(m, &ignored);
	cleanup_close int of_claim = store < 0 ? -1 : open_claim(store, claim, &ignored);

	return of_claim >= 0;
}

int metadata_requests(const struct metadata *m, const struct claim_ref *claim,
	struct strlist *ret, struct err *err)
{
	cleanup_close int store = open_store(m, err);
	cleanup_close int of_claim = store < 0 ? -1 : open_claim(store, claim, err);

	if (of_claim < 0 && err->sys == ENOENT)
		return 0;
	if (store < 0)
		return -1;
	if (of_claim < 0 || file_list(of_claim, ret, err) < 0)
		return err_wrap(err, "metadata of the claim");
	return 0;
}

/* --- what Multus knows ---------------------------------------------------------------- */

static const char *text_of(const json_t *attributes, const char *name)
{
	return json_string_value(json_object_get(json_object_get(attributes, name), "string"));
}

static void visit_devices(const json_t *file, metadata_multus_cb *each, void *ctx)
{
	JSON_FOR_EACH (request, json_object_get(file, "requests"))
		JSON_FOR_EACH (device, json_object_get(request, "devices")) {
			const json_t *attributes = json_object_get(device, "attributes");
			const char *resource = text_of(attributes, MULTUS_RESOURCE_NAME),
				   *id = text_of(attributes, MULTUS_DEVICE_ID);

			if (resource && id)
				each(ctx, resource, id);
		}
}

void metadata_visit_multus(const struct metadata *m, const struct claim_ref *claim,
	const struct strlist *requests, metadata_multus_cb *each, void *ctx)
{
	struct err ignored;
	cleanup_close int store = open_store(m, &ignored);
	cleanup_close int of_claim = store < 0 ? -1 : open_claim(store, claim, &ignored);

	if (of_claim < 0)
		return;
	for (size_t i = 0; i < requests->n; i++) {
		cleanup_found struct found f = {};
		cleanup_close int dir = tree_open(of_claim, requests->v[i], &ignored);

		if (dir >= 0 && find_file(dir, &f, &ignored) == 0 && str_equal(f.uid, claim->uid))
			visit_devices(f.first, each, ctx);
	}
}

/* --- removing -------------------------------------------------------------------------------- */

/* 1 if an entry of a claim's directory holds the file of another claim, 0 if not. */
[[nodiscard]] static int is_foreign(
	int of_claim, const char *entry, const struct claim_ref *claim, struct err *err)
{
	cleanup_found struct found f = {};
	cleanup_close int dir = tree_open(of_claim, entry, err);

	if (dir >= 0 && find_file(dir, &f, err) == 0)
		return f.uid && strcmp(f.uid, claim->uid) != 0;
	/* what is no directory, or too long, is not of a claim's making */
	return !err->sys || err->sys == ENOENT || err->sys == ENOTDIR ? 0 : -1;
}

/* As a prepare leaves it: a file, in a directory of its own. */
static bool remove_file_and_dir(int of_claim, const char *request)
{
	struct err ignored;
	cleanup_close int dir = tree_open(of_claim, request, &ignored);

	return dir >= 0 &&
	       (unlinkat(dir, CLAIM_FILES_NAME, 0) == 0 || unlinkat(dir, CLAIM_FILES_UNATTACHED_NAME, 0) == 0) &&
	       unlinkat(of_claim, request, AT_REMOVEDIR) == 0;
}

/* Where another claim of the name still has files, an empty directory stays: it may have written
 * to it before this claim did, and its specification is found by that. */
[[nodiscard]] static int remove_request(int of_claim, const char *request, bool keep_dir, struct err *err)
{
	cleanup_close int fd = -1;

	if (!remove_file_and_dir(of_claim, request) && tree_remove(of_claim, request, err) < 0)
		return -1;
	if (!keep_dir)
		return 0;
	fd = tree_make(of_claim, request, DIR_MODE, err);
	return fd < 0 ? -1 : 0;
}

[[nodiscard]] static int remove_requests(int of_claim, const struct claim_ref *claim,
	const struct strlist *requests, bool *ret_shared, struct err *err)
{
	cleanup_strlist struct strlist own = {};
	int r = 0;

	for (size_t i = 0; r == 0 && i < requests->n; i++) {
		const int foreign = is_foreign(of_claim, requests->v[i], claim, err);

		if (foreign == 0)
			strlist_add(&own, requests->v[i]);
		r = MIN(foreign, 0);
	}
	*ret_shared = own.n < requests->n;
	for (size_t i = 0; r == 0 && i < own.n; i++)
		r = remove_request(of_claim, own.v[i], *ret_shared, err);
	return r;
}

[[nodiscard]] static int remove_claim(int store, const struct claim_ref *claim,
	const struct strlist *requests, struct err *err)
{
	cleanup_free char *name = claim_dir(claim);
	cleanup_close int of_claim = tree_open(store, name, err);
	bool is_shared;

	if (of_claim < 0)
		return err->sys == ENOENT ? 0 : -1;
	if (remove_requests(of_claim, claim, requests, &is_shared, err) < 0)
		return -1;
	if (is_shared || unlinkat(store, name, AT_REMOVEDIR) == 0)
		return 0;
	return tree_remove(store, name, err);
}

int metadata_remove(const struct metadata *m, const struct claim_ref *claim,
	const struct strlist *requests, struct err *err)
{
	cleanup_close int store = open_store(m, err);

	if (store < 0)
		return err->sys == ENOENT ? 0 : -1;
	if (remove_claim(store, claim, requests, err) < 0)
		return err_wrap(err, "metadata of the claim");
	return 0;
}
