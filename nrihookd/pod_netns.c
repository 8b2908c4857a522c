/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runtimes pin a namespace by mounting it on an empty file in a directory of theirs. A process
 * in a container that has that directory mounted, but does not get mounts that come later, sees
 * the empty file: it opens, and only its file system shows the difference. That is the one
 * mistake that everybody makes once, so it has an error of its own.
 *
 * The path is untrusted input, so it is opened without waiting (a FIFO would) and used
 * only after the kernel has confirmed what was opened.
 */
#include "nrihookd/pod_netns.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "common/base/util.h"
#include "common/netdev/netlink/netns.h"

int pod_netns_init(struct pod_netns *n, const char *dir, struct err *err)
{
	if (dir && *dir != '/')
		return err_set(err, ERR_INVALID, "--netns-dir %s: is not an absolute path", dir);
	*n = (struct pod_netns){.dir = dir, .own = netns_open_own(err)};
	return n->own < 0 ? -1 : 0;
}

void pod_netns_fini(struct pod_netns *n)
{
	close_fd(&n->own);
}

void pod_netns_hello(struct pod_netns *n, const struct front_hello_result *settings)
{
	n->host_dev = (dev_t)settings->netns_dev.v;
	n->host_ino = (ino_t)settings->netns_ino.v;
}

/* The path as it is from here; the caller's. */
static char *translate(const struct pod_netns *n, const char *path, struct err *err)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash ? slash + 1 : path;

	if (*path != '/' || *name == '\0' || str_equal(name, ".") || str_equal(name, "..")) {
		(void)err_set(err, ERR_INVALID, "'%s' is no path of a network namespace", path);
		return NULL;
	}
	return n->dir ? xasprintf("%s/%s", n->dir, name) : xstrdup(path);
}

/* containerd reports no path for such a pod, and CRI-O one that leads to the host's namespace. That is
 * also this process's, unless it was started in one of its own, which no pod has. */
bool pod_netns_is_host(const struct pod_netns *n, const char *path)
{
	cleanup_free char *here = NULL;
	struct stat st, own;
	struct err ignored;

	if (!path)
		return true;
	here = translate(n, path, &ignored);
	if (!here || stat(here, &st) < 0 || fstat(n->own, &own) < 0)
		return false;
	return (st.st_dev == own.st_dev && st.st_ino == own.st_ino) ||
	       (st.st_dev == n->host_dev && st.st_ino == n->host_ino);
}

[[nodiscard]] static int check_kind(const struct pod_netns *n, int fd, const char *path, struct err *err)
{
	struct statfs fs;

	if (fstatfs(fd, &fs) < 0)
		return err_errno(err, errno, "'%s'", path);
	if (fs.f_type != NSFS_MAGIC)
		return err_set(err, ERR_INVALID,
			"'%s' is a plain file and no network namespace: mount propagation missing (mount its directory with HostToContainer)",
			path);
	return netns_check(fd, n->own, err) < 0 ? err_wrap(err, "'%s'", path) : 0;
}

/* Other directories are closed to the confined process. Whether there is a namespace in one can be
 * asked all the same. */
[[nodiscard]] static int cannot_open(const char *path, int sys, struct err *err)
{
	cleanup_close int fd = sys == EACCES ? open(path, O_PATH | O_CLOEXEC) : -1;
	struct statfs fs;

	if (fd >= 0 && fstatfs(fd, &fs) == 0 && fs.f_type == NSFS_MAGIC)
		return err_set(err, ERR_INVALID,
			"'%s' is not where nrihookd may read: name its directory with --netns-dir",
			path);
	return err_errno(err, sys, "opening the network namespace '%s'", path);
}

int pod_netns_open(const struct pod_netns *n, const char *path, struct err *err)
{
	cleanup_free char *here = translate(n, path, err);
	cleanup_close int fd = -1;

	if (!here)
		return -1;
	fd = open(here, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		return cannot_open(here, errno, err);
	if (check_kind(n, fd, here, err) < 0)
		return -1;
	return take_fd(&fd);
}
