/* SPDX-License-Identifier: Apache-2.0 */
#include "common/base/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>

static int write_all(int fd, const char *data, size_t len)
{
	while (len > 0) {
		ssize_t n = write(fd, data, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -1;
		data += n;
		len -= (size_t)n;
	}
	return 0;
}

int file_list(int dir_fd, struct strlist *to, struct err *err)
{
	/* a descriptor of its own, because reading moves the position in the directory */
	int fd = openat(dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC), failed;
	DIR *stream = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *entry;

	if (!stream) {
		(void)err_errno(err, errno, "listing a directory");
		close_fd(&fd);
		return -1;
	}
	while (errno = 0, (entry = readdir(stream)))
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			strlist_add(to, entry->d_name);
	failed = errno;
	(void)closedir(stream);
	return failed ? err_errno(err, failed, "listing a directory") : 0;
}

#define RANDOM_DIGITS 8
#define TEMPORARY     ".tmp"

bool file_is_temporary(const char *entry, const char *suffix)
{
	const size_t tail = 1 + RANDOM_DIGITS + strlen(TEMPORARY);
	size_t len = strlen(entry), suffix_len = strlen(suffix);

	if (entry[0] != '.' || len < 1 + suffix_len + tail)
		return false;
	len -= tail;
	return strncmp(entry + len - suffix_len, suffix, suffix_len) == 0 &&
	       strspn(entry + len + 1, "0123456789abcdef") == RANDOM_DIGITS &&
	       entry[len] == '.' && strcmp(entry + len + 1 + RANDOM_DIGITS, TEMPORARY) == 0;
}

/* Takes ownership of temporary. */
static void draft_create(struct file_draft *draft, char *temporary)
{
	draft->temporary = temporary;
	draft->fd = openat(draft->dir_fd, temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (draft->fd < 0)
		(void)err_errno(&draft->err, errno, "%s: creating", temporary);
}

void file_draft_begin(struct file_draft *draft, int dir_fd, const char *name)
{
	unsigned random;

	*draft = (struct file_draft){.dir_fd = dir_fd, .fd = -1, .name = xstrdup(name)};
	if (getrandom(&random, sizeof(random), 0) != (ssize_t)sizeof(random)) {
		(void)err_errno(&draft->err, errno, "%s: random name", name);
		return;
	}
	draft_create(draft, xasprintf(".%s.%0*x" TEMPORARY, name, RANDOM_DIGITS, random));
}

void file_draft_begin_hidden(struct file_draft *draft, int dir_fd, const char *name)
{
	*draft = (struct file_draft){.dir_fd = dir_fd, .name = xstrdup(name)};
	draft_create(draft, xstrdup(name));
}

void file_draft_set_name(struct file_draft *draft, const char *name)
{
	str_replace(&draft->name, name);
}

void file_draft_put(struct file_draft *draft, const void *data, size_t len)
{
	if (draft->err.kind == ERR_NONE && write_all(draft->fd, data, len) < 0)
		(void)err_errno(&draft->err, errno, "%s: writing", draft->name);
}

static void draft_fini(struct file_draft *draft)
{
	close_fd(&draft->fd);
	free(draft->name);
	free(draft->temporary);
}

void file_draft_cancel(struct file_draft *draft)
{
	if (draft->fd >= 0)
		(void)unlinkat(draft->dir_fd, draft->temporary, 0);
	draft_fini(draft);
}

static void replace(const struct file_draft *draft, mode_t mode, struct err *err)
{
	if (fchmod(draft->fd, mode) < 0 || (!draft->unsynced && fsync(draft->fd) < 0))
		(void)err_errno(err, errno, "%s: writing", draft->name);
	else if (strcmp(draft->temporary, draft->name) != 0 &&
		 renameat(draft->dir_fd, draft->temporary, draft->dir_fd, draft->name) < 0)
		(void)err_errno(err, errno, "%s: replacing", draft->name);
}

int file_draft_commit(struct file_draft *draft, mode_t mode, struct err *err)
{
	int r = 0;

	if (draft->err.kind == ERR_NONE)
		replace(draft, mode, &draft->err);
	if (draft->err.kind != ERR_NONE) {
		*err = draft->err;
		r = -1;
		if (draft->fd >= 0)
			(void)unlinkat(draft->dir_fd, draft->temporary, 0);
	} else if (!draft->unsynced && fsync(draft->dir_fd) < 0) {
		r = err_errno(err, errno, "%s: syncing its directory", draft->name);
	}
	draft_fini(draft);
	return r;
}

[[nodiscard]] static int write_whole(int dir_fd, const char *name, const void *data, size_t len, mode_t mode,
	bool unsynced, struct err *err)
{
	struct file_draft draft;

	file_draft_begin(&draft, dir_fd, name);
	draft.unsynced = unsynced;
	file_draft_put(&draft, data, len);
	return file_draft_commit(&draft, mode, err);
}

int file_write_atomic(int dir_fd, const char *name, const void *data, size_t len, mode_t mode,
	struct err *err)
{
	return write_whole(dir_fd, name, data, len, mode, false, err);
}

int file_write_unsynced(int dir_fd, const char *name, const void *data, size_t len, mode_t mode,
	struct err *err)
{
	return write_whole(dir_fd, name, data, len, mode, true, err);
}
