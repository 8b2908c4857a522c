/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads sysfs, with no other system calls than openat(), getdents64(), readlinkat(),
 * newfstatat() and read(): the system call filters of device managers permit no others for files.
 */
#include "common/netdev/sysfs/sysfs.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/util.h"

/* The functions that two PCI domains can have; a directory of one function has a link for each
 * of at most 65535 virtual ones. */
#define MAX_ENTRIES (2 * 65536)

int sysfs_open_dir(int at, const char *path, struct err *err)
{
	const int fd = openat(at, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return err_errno(err, errno, "%s", path);
	return fd;
}

bool sysfs_has(int dir, const char *name)
{
	struct stat st;

	return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
}

/* Without white space around it; what is not printable becomes '?'. -1: it is too long. */
static int copy_text(const char *text, size_t len, char *out, size_t size)
{
	while (len && isspace((unsigned char)text[len - 1]))
		len--;
	while (len && isspace((unsigned char)*text)) {
		text++;
		len--;
	}
	if (len >= size)
		return -1;
	for (size_t i = 0; i < len; i++)
		out[i] = (char)(text[i] < ' ' || text[i] > '~' ? '?' : text[i]);
	out[len] = '\0';
	return 0;
}

int sysfs_read_text(int dir, const char *name, char *out, size_t size, struct err *err)
{
	cleanup_close int fd = openat(dir, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	char text[256]; /* more than any file has that is read here */
	ssize_t n;

	*out = '\0';
	if (fd < 0)
		return err_errno(err, errno, "%s", name);
	do
		n = read(fd, text, sizeof(text));
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return err_errno(err, errno, "%s", name);
	if (copy_text(text, (size_t)n, out, size) < 0)
		return err_set(
			err, ERR_INVALID, "%s: is longer than %zu bytes", name, size - 1);
	return 0;
}

int sysfs_read_number(
	int dir, const char *name, int64_t min, int64_t max, int64_t *ret, struct err *err)
{
	char text[32], *end;
	long long v;

	if (sysfs_read_text(dir, name, text, sizeof(text), err) < 0)
		return -1;
	errno = 0;
	v = strtoll(text, &end, 0);
	if (!*text || *end || errno || v < min || v > max)
		return err_set(err, ERR_INVALID, "%s: \"%s\" is not a number from %lld to %lld",
			name, text, (long long)min, (long long)max);
	*ret = v;
	return 0;
}

int sysfs_read_link(int dir, const char *name, char *out, size_t size, struct err *err)
{
	char target[PATH_MAX];
	const ssize_t n = readlinkat(dir, name, target, sizeof(target) - 1);
	const char *last;

	*out = '\0';
	if (n < 0)
		return err_errno(err, errno, "%s", name);
	target[n] = '\0';
	last = strrchr(target, '/');
	last = last ? last + 1 : target;
	if (copy_text(last, strlen(last), out, size) < 0)
		return err_set(err, ERR_INVALID, "%s: points to a name of %zu bytes", name,
			strlen(last));
	if (!*out)
		return err_set(err, ERR_INVALID, "%s: points to no name", name);
	return 0;
}

/* A file system may leave the type out. */
static bool is_of_type(const struct dirent64 *entry, unsigned char type)
{
	return type == DT_UNKNOWN || entry->d_type == DT_UNKNOWN || entry->d_type == type;
}

int sysfs_for_each(int dir, const char *path, unsigned char type, sysfs_entry_cb *each, void *ctx,
	struct err *err)
{
	union {
		char bytes[4096];
		struct dirent64 first; /* how they are aligned */
	} batch;
	size_t entries = 0;
	ssize_t n;

	while ((n = getdents64(dir, &batch, sizeof(batch))) > 0) {
		const struct dirent64 *entry;

		for (ssize_t at = 0; at < n; at += entry->d_reclen) {
			entry = (const void *)&batch.bytes[at];
			if (++entries > MAX_ENTRIES)
				return err_set(err, ERR_INTERNAL,
					"%s: has more than %d entries", path, MAX_ENTRIES);
			if (entry->d_name[0] == '.' || !is_of_type(entry, type))
				continue;
			if (!each(ctx, dir, entry->d_name))
				return 0;
		}
	}
	return n < 0 ? err_errno(err, errno, "%s", path) : 0;
}

int sysfs_for_each_in(int at, const char *path, unsigned char type, sysfs_entry_cb *each, void *ctx,
	struct err *err)
{
	cleanup_close int dir = sysfs_open_dir(at, path, err);

	return dir < 0 ? -1 : sysfs_for_each(dir, path, type, each, ctx, err);
}

struct numbered {
	const char *prefix;
	int64_t number; /* -1: not found */
};

static bool keep_number(void *ctx, int dir UNUSED, const char *name)
{
	struct numbered *n = ctx;

	if (!str_has_prefix(name, n->prefix) || parse_i64(name + strlen(n->prefix), 0, INT32_MAX, &n->number) < 0)
		n->number = -1;
	return n->number < 0;
}

bool sysfs_find_numbered(int at, const char *path, const char *prefix, unsigned *ret)
{
	struct numbered n = {prefix, -1};
	struct err none;

	(void)sysfs_for_each_in(at, path, DT_UNKNOWN, keep_number, &n, &none);
	*ret = (unsigned)n.number;
	return n.number >= 0;
}
