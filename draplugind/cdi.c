/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The directory is opened anew each time: it lives in /run, belongs to everybody who writes CDI
 * specifications, and may be removed and made again meanwhile. Then this process has to start
 * again (draplugind.c); it is made at the start.
 *
 * A file is not synced: the directory is in memory on a node, and after a reboot the kubelet
 * prepares every claim again, which compares the whole file and replaces what differs.
 *
 * Which requests a claim has is known from its metadata directory, so that the files of one claim
 * are removed by name, among those of a thousand others. The directory is listed only when that
 * does not account for all of them, and at the start for temporary files.
 */
#include "draplugind/cdi.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/file.h"
#include "common/wire/claim_files.h"
#include "draplugind/tree.h"

/* The first version that lets a device's name begin with a digit, as UIDs do. */
#define CDI_VERSION "0.5.0"
#define CDI_CLASS   "metadata"
#define SUFFIX      ".json"

char *cdi_device_id(const char *driver, const char *claim_uid, const char *request)
{
	return xasprintf("%s/" CDI_CLASS "=%s_%s", driver, claim_uid, request);
}

char *cdi_multus_id(const char *driver, const char *device_id)
{
	return xasprintf("%s/" CDI_CLASS "=%s", driver, device_id);
}

[[nodiscard]] static int open_dir(const struct cdi *cdi, struct err *err)
{
	int fd = open(cdi->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd < 0 ? err_errno(err, errno, "CDI directory %s", cdi->dir) : fd;
}

/* What every file of a claim starts with. A UID holds no underscore: no other claim's files do. */
static char *file_prefix(const struct cdi *cdi, const char *claim_uid)
{
	return xasprintf("%s_" CDI_CLASS "_%s_", cdi->driver, claim_uid);
}

static char *file_name(const struct cdi *cdi, const char *claim_uid, const char *request)
{
	cleanup_free char *prefix = file_prefix(cdi, claim_uid);

	return xasprintf("%s%s" SUFFIX, prefix, request);
}

void cdi_content_fini(struct cdi_content *content)
{
	strlist_fini(&content->device_ids);
	free(content->host_path);
	free(content->container_path);
	free(content->files.v);
	strlist_fini(&content->variables);
	strlist_fini(&content->links);
}

static void add_edit(json_t *edits, const char *kind, json_t *edit)
{
	if (!json_object_get(edits, kind))
		(void)json_object_set_new(edits, kind, json_array());
	(void)json_array_append_new(json_object_get(edits, kind), edit);
}

static void add_mount(json_t *edits, const char *host_path, const char *container_path)
{
	add_edit(edits, "mounts",
		json_pack("{s:s, s:s, s:[s, s]}", "hostPath", host_path, "containerPath", container_path, "options", "ro", "bind"));
}

/* Without an owner the runtime makes the container's user that of the file. Without numbers it reads them from the node's file,
 * and refuses the container if there is none. */
static void add_files(json_t *edits, const struct device_files *files, struct strlist *added)
{
	for (int i = 0; i < DEVICE_FILE_MAX; i++) {
		const char *path = files->v[i].path, *host_path = files->v[i].host_path;

		if (!*path || strlist_has(added, path))
			continue;
		strlist_add(added, path);
		add_edit(edits, "deviceNodes",
			json_pack("{s:s, s:s*, s:s}", "path", path, "hostPath", *host_path ? host_path : NULL, "permissions", "rw"));
	}
}

/* The mount fails in a network namespace without the link. nrihookd replaces it in each container that it admits, so the gate
 * decides only while nrihookd is away or late. */
static void add_gate(json_t *edits, const struct cdi_content *content, size_t i)
{
	cleanup_free char *source = xasprintf(CLAIM_FILES_GATE_DIR "%s/tag", content->links.v[i]);
	cleanup_free char *destination = xasprintf("%s" CLAIM_FILES_GATE "%zu", content->container_path, i);

	add_mount(edits, source, destination);
}

static json_t *edits_of(const struct cdi_content *content)
{
	cleanup_free char *limit = NULL;
	cleanup_strlist struct strlist added = {};
	json_t *edits = json_object();

	add_mount(edits, content->host_path, content->container_path);
	if (content->memlock) {
		limit = xasprintf("%s" CLAIM_FILES_MEMLOCK "%" PRId64, content->container_path, content->memlock);
		add_mount(edits, content->host_path, limit);
	}
	for (size_t i = 0; i < content->links.n; i++)
		add_gate(edits, content, i);
	for (size_t i = 0; i < content->files.n; i++)
		add_files(edits, &content->files.v[i], &added);
	for (size_t i = 0; i < content->variables.n; i++)
		add_edit(edits, "env", json_string(content->variables.v[i]));
	return edits;
}

static void add_device(json_t *spec, const char *name, json_t *edits)
{
	(void)json_array_append_new(json_object_get(spec, "devices"), json_pack("{s:s, s:O}", "name", name, "containerEdits", edits));
}

/* Devices of one file have the same edits: a runtime applies each once. */
static char *format_spec(const struct cdi *cdi, const char *claim_uid, const char *request, const struct cdi_content *content)
{
	const struct strlist *device_ids = &content->device_ids;
	json_auto_t *edits = edits_of(content);
	cleanup_free char *kind = xasprintf("%s/" CDI_CLASS, cdi->driver);
	cleanup_free char *device = xasprintf("%s_%s", claim_uid, request);
	json_auto_t *spec = json_pack("{s:s, s:s, s:[]}", "cdiVersion", CDI_VERSION, "kind", kind, "devices");

	if (device_ids->n == 0)
		add_device(spec, device, edits);
	for (size_t i = 0; i < device_ids->n; i++)
		add_device(spec, device_ids->v[i], edits);
	return json_dumps(spec, JSON_INDENT(2));
}

int cdi_write(const struct cdi *cdi, const char *claim_uid, const char *request, const struct cdi_content *content,
	struct err *err)
{
	cleanup_free char *name = file_name(cdi, claim_uid, request);
	cleanup_free char *spec =
		format_spec(cdi, claim_uid, request, content);
	cleanup_close int dir = open_dir(cdi, err);

	if (dir < 0)
		return -1;
	if (!spec)
		return err_set(
			err, ERR_INTERNAL, "CDI specification %s: cannot be formatted", name);
	if (tree_holds(dir, name, spec, strlen(spec)))
		return 0;
	if (file_write_unsynced(dir, name, spec, strlen(spec), 0644, err) < 0)
		return err_wrap(err, "CDI directory %s", cdi->dir);
	return 0;
}

/* --- drafts ---------------------------------------------------------------------------------- */

int cdi_draft_begin(const struct cdi *cdi, const char *claim_uid, struct cdi_draft *ret, struct err *err)
{
	cleanup_free char *name = file_name(cdi, claim_uid, "");
	const int dir = open_dir(cdi, err);

	if (dir < 0)
		return -1;
	ret->dir = dir;
	file_draft_begin(&ret->file, dir, name);
	ret->file.unsynced = true;
	return 0;
}

int cdi_draft_commit(const struct cdi *cdi, struct cdi_draft *draft, const char *claim_uid, const char *request,
	const struct cdi_content *content, struct err *err)
{
	cleanup_free char *name = file_name(cdi, claim_uid, request);
	cleanup_free char *spec = format_spec(cdi, claim_uid, request, content);
	int r;

	if (!spec) {
		cdi_draft_cancel(draft);
		return err_set(err, ERR_INTERNAL, "CDI specification %s: cannot be formatted", name);
	}
	file_draft_set_name(&draft->file, name);
	file_draft_put(&draft->file, spec, strlen(spec));
	r = file_draft_commit(&draft->file, 0644, err);
	close_fd(&draft->dir);
	return r < 0 ? err_wrap(err, "CDI directory %s", cdi->dir) : 0;
}

void cdi_draft_cancel(struct cdi_draft *draft)
{
	file_draft_cancel(&draft->file);
	close_fd(&draft->dir);
}

/* --- removing -------------------------------------------------------------------------------- */

static bool is_spec(const char *entry, const char *prefix)
{
	return str_has_prefix(entry, prefix) && str_has_suffix(entry, SUFFIX);
}

/* The temporary file of a specification that was being written when the process was killed. */
static bool is_leftover(const char *entry, const char *prefix)
{
	return entry[0] == '.' && str_has_prefix(entry + 1, prefix) &&
	       file_is_temporary(entry, SUFFIX);
}

[[nodiscard]] static int remove_matching(int dir, bool (*matches)(const char *entry, const char *prefix),
	const char *prefix, struct err *err)
{
	cleanup_strlist struct strlist entries = {};

	if (file_list(dir, &entries, err) < 0)
		return -1;
	for (size_t i = 0; i < entries.n; i++)
		if (matches(entries.v[i], prefix) && unlinkat(dir, entries.v[i], 0) < 0 && errno != ENOENT)
			return err_errno(err, errno, "removing %s", entries.v[i]);
	return 0;
}

/* 1: at least one was missing. */
[[nodiscard]] static int remove_named(const struct cdi *cdi, int dir, const char *claim_uid,
	const struct strlist *requests, struct err *err)
{
	int r = 0;

	for (size_t i = 0; i < requests->n; i++) {
		cleanup_free char *name = file_name(cdi, claim_uid, requests->v[i]);

		if (unlinkat(dir, name, 0) == 0)
			continue;
		/* an entry of the metadata directory that no request can have made */
		if (errno != ENOENT && errno != ENAMETOOLONG)
			return err_errno(err, errno, "removing %s", name);
		r = 1;
	}
	return r;
}

[[nodiscard]] static int remove_of_claim(const struct cdi *cdi, int dir, const char *claim_uid,
	const struct strlist *requests, struct err *err)
{
	cleanup_free char *prefix = file_prefix(cdi, claim_uid);

	if (requests->n) {
		int r = remove_named(cdi, dir, claim_uid, requests, err);

		if (r <= 0)
			return r;
	}
	return remove_matching(dir, is_spec, prefix, err);
}

int cdi_remove(const struct cdi *cdi, const char *claim_uid, const struct strlist *requests,
	struct err *err)
{
	cleanup_close int dir = open_dir(cdi, err);

	if (dir < 0)
		return err->sys == ENOENT ? 0 : -1;
	if (remove_of_claim(cdi, dir, claim_uid, requests, err) < 0)
		return err_wrap(err, "CDI directory %s", cdi->dir);
	return 0;
}

int cdi_clean(const struct cdi *cdi, struct err *err)
{
	cleanup_free char *prefix = xasprintf("%s_" CDI_CLASS "_", cdi->driver);
	cleanup_close int dir = open_dir(cdi, err);

	if (dir < 0)
		return err->sys == ENOENT ? 0 : -1;
	if (remove_matching(dir, is_leftover, prefix, err) < 0)
		return err_wrap(err, "CDI directory %s", cdi->dir);
	return 0;
}
