/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/store/manager_record.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/log.h"

#define VERSION 1
#define MODE    0600

struct manager_file {
	struct rec_int version;
	const char *boot_id;
	const struct packed *record;
};

static RECORD(rec_file, struct manager_file, "record", NULL, "the record of a manager",
	REC_INT(struct manager_file, version, "version", REC_REQUIRED, VERSION, VERSION,
		"of the format"),
	REC_STR(struct manager_file, boot_id, "bootID", REC_REQUIRED, BOOT_ID_SIZE, NULL,
		"of the kernel"),
	REC_PACKED(struct manager_file, record, "record", REC_REQUIRED, "the manager's own"));

[[nodiscard]] static int load(int fd, struct manager_file *ret, struct err *err)
{
	json_error_t error;
	json_auto_t *tree = json_loadfd(fd, 0, &error);

	return tree ? rec_decode(&rec_file, tree, REC_LENIENT, "", NULL, ret, err)
		    : err_set(err, ERR_INVALID, "%s", error.text);
}

struct packed *manager_record_read(const struct records *r, const struct manager_type *manager)
{
	cleanup_free char *name = xasprintf("%s.json", manager->program);
	cleanup_close int fd = -1;
	struct manager_file file = {};
	struct packed *record;
	struct err err;

	if (!manager->keeps_record)
		return NULL;
	fd = openat(r->dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0 && errno == ENOENT)
		return NULL;
	if ((fd < 0 ? err_errno(&err, errno, "opening it") : load(fd, &file, &err)) < 0) {
		LOG(ERROR, FIELDS(F("manager", manager->name), F("err", err.message)),
			"%s/%s cannot be read: what the manager has changed of adapters will not be restored",
			r->path, name);
		return NULL;
	}
	record = strcmp(file.boot_id, r->boot_id) == 0 ? packed_copy(file.record) : NULL;
	rec_fini(&rec_file, &file);
	return record;
}

int manager_record_write(const struct records *r, const struct manager_type *manager,
	const struct packed *record, struct err *err)
{
	const struct manager_file file = {{VERSION, true}, r->boot_id, record};
	cleanup_free char *name = xasprintf("%s.json", manager->program), *text = NULL;
	json_auto_t *tree = NULL;

	if (!record && unlinkat(r->dir_fd, name, 0) < 0 && errno != ENOENT)
		return err_errno(err, errno, "removing %s/%s", r->path, name);
	if (!record)
		return 0;
	tree = rec_encode(&rec_file, &file);
	text = json_dumps(tree, JSON_COMPACT);
	if (!text)
		return err_set(err, ERR_INVALID, "the record cannot be written as JSON");
	if (file_write_unsynced(r->dir_fd, name, text, strlen(text), MODE, err) < 0)
		return err_wrap(err, "state directory %s", r->path);
	return 0;
}
