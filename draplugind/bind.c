/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sockets for the kubelet, made by a confined process.
 *
 * rpc_bind() sets the mode of a socket by its path. Landlock does not restrict chmod(2), so a
 * process that may call it can open any file of root's to everybody, or make a program setuid.
 * Here the mode comes from the umask, and the system call filter has no chmod(2) and no
 * chown(2).
 */
#include "draplugind/bind.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/listener.h"
#include "common/base/util.h"
#include "draplugind/tree.h"

#define BACKLOG  16   /* the kubelet has a few connections */
#define DIR_MODE 0750 /* as the kubelet makes them */

[[nodiscard]] static int bind_at(const char *path, struct err *err)
{
	cleanup_close int fd = -1, to_other = -1;
	struct sockaddr_un address;
	mode_t mask;
	int r;

	if (socket_address(path, &address, err) < 0)
		return -1;
	r = socket_remove_stale(&address, &to_other, err);
	if (r != 0)
		return r < 0 ? -1 : err_set(err, ERR_CONFLICT, "%s: another process serves it", path);
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return err_errno(err, errno, "%s: making a socket", path);
	mask = umask(0117);
	r = bind(fd, (const struct sockaddr *)&address, sizeof(address));
	(void)umask(mask);
	if (r < 0 || listen(fd, BACKLOG) < 0)
		return err_errno(err, errno, "%s: listening", path);
	return take_fd(&fd);
}

int bound_socket_make(struct bound_socket *s, struct err *err)
{
	cleanup_close int fd = bind_at(s->path, err);
	struct stat st;

	if (fd < 0)
		return -1;
	if (lstat(s->path, &st) < 0)
		return err_errno(err, errno, "%s", s->path);
	s->dev = st.st_dev;
	s->ino = st.st_ino;
	return take_fd(&fd);
}

bool bound_socket_is_there(const struct bound_socket *s)
{
	struct stat st;

	return lstat(s->path, &st) == 0 && st.st_dev == s->dev && st.st_ino == s->ino;
}

void bound_socket_remove(const struct bound_socket *s)
{
	if (bound_socket_is_there(s))
		(void)unlink(s->path);
}

int bind_make_dirs(const char *kubelet_dir, const char *driver, struct err *err)
{
	/* only to find others in it: what else it has is closed to this process */
	cleanup_close int top = open(kubelet_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	cleanup_close int plugins = -1, ours = -1, registry = -1;

	if (top < 0)
		return err_errno(err, errno, "kubelet directory %s", kubelet_dir);
	registry = tree_make(top, REGISTRY_DIR, DIR_MODE, err);
	if (registry < 0)
		return err_wrap(err, "%s", kubelet_dir);
	plugins = tree_make(top, PLUGINS_DIR, DIR_MODE, err);
	if (plugins < 0)
		return err_wrap(err, "%s", kubelet_dir);
	ours = tree_make(plugins, driver, DIR_MODE, err);
	if (ours < 0)
		return err_wrap(err, "%s/" PLUGINS_DIR, kubelet_dir);
	return 0;
}
