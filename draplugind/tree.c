/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Directories below the kubelet's and the runtime's, seen through descriptors: between two steps
 * nobody can put a link in the way. How a file is written is common/base/file.c.
 */
#include "draplugind/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/file.h"

#define MAX_NESTING 8 /* of a tree to be removed; ours have two levels */
#define READ_STEP   4096

int tree_open(int at, const char *name, struct err *err)
{
	int fd = openat(at, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	return fd < 0 ? err_errno(err, errno, "opening directory %s", name) : fd;
}

int tree_make_new(int at, const char *name, mode_t mode, struct err *err)
{
	cleanup_close int fd = -1;

	if (mkdirat(at, name, mode) < 0)
		return err_errno(err, errno, "making directory %s", name);
	fd = tree_open(at, name, err);
	if (fd < 0)
		return -1;
	/* the process's umask has had its say */
	if (fchmod(fd, mode) < 0)
		return err_errno(err, errno, "setting the mode of directory %s", name);
	return take_fd(&fd);
}

int tree_make(int at, const char *name, mode_t mode, struct err *err)
{
	const int fd = tree_make_new(at, name, mode, err);

	return fd < 0 && err->sys == EEXIST ? tree_open(at, name, err) : fd;
}

int tree_read(int at, const char *name, size_t max, struct buf *to, struct err *err)
{
	cleanup_close int fd = openat(at, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
	size_t before = to->len;
	ssize_t n;

	if (fd < 0 && errno == ENOENT)
		return 1;
	if (fd < 0)
		return err_errno(err, errno, "opening %s", name);
	do {
		buf_reserve(to, READ_STEP);
		n = read(fd, to->data + to->len, READ_STEP);
		if (n < 0)
			return err_errno(err, errno, "reading %s", name);
		to->len += (size_t)n;
		to->data[to->len] = '\0';
		if (to->len - before > max)
			return err_set(
				err, ERR_INVALID, "%s has more than %zu bytes", name, max);
	} while (n > 0);
	return 0;
}

bool tree_holds(int at, const char *name, const char *data, size_t len)
{
	cleanup_buf struct buf there = BUF_INIT;
	struct err ignored;

	return tree_read(at, name, len, &there, &ignored) == 0 && there.len == len &&
	       memcmp(there.data, data, len) == 0;
}

[[nodiscard]] static int remove_nested(int at, const char *name, unsigned depth, struct err *err)
{
	cleanup_strlist struct strlist entries = {};
	cleanup_close int fd = -1;
	int r;

	if (unlinkat(at, name, 0) == 0 || errno == ENOENT)
		return 0;
	if (errno != EISDIR)
		return err_errno(err, errno, "removing %s", name);
	if (depth == 0)
		return err_set(err, ERR_CONFLICT, "%s: directories are nested too deep", name);
	fd = tree_open(at, name, err);
	if (fd < 0)
		return -1;
	r = file_list(fd, &entries, err);
	for (size_t i = 0; r == 0 && i < entries.n; i++)
		r = remove_nested(fd, entries.v[i], depth - 1, err);
	if (r < 0)
		return err_wrap(err, "%s", name);
	if (unlinkat(at, name, AT_REMOVEDIR) < 0)
		return err_errno(err, errno, "removing directory %s", name);
	return 0;
}

int tree_remove(int at, const char *name, struct err *err)
{
	return remove_nested(at, name, MAX_NESTING, err);
}
