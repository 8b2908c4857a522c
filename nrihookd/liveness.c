/* SPDX-License-Identifier: Apache-2.0 */
#include "nrihookd/liveness.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/util.h"

#define BACKLOG 16

int liveness_open(const char *path, struct err *err)
{
	cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	cleanup_close int other = -1;
	struct sockaddr_un address;

	if (socket_address(path, &address, err) < 0 ||
		socket_remove_stale(&address, &other, err) < 0)
		return -1;
	if (fd < 0 || bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0 ||
		listen(fd, BACKLOG) < 0)
		return err_errno(err, errno, "%s", path);
	return take_fd(&fd);
}

static void on_asked(void *, int *fd)
{
	(void)send(*fd, "\n", 1, MSG_NOSIGNAL);
}

struct listener *liveness_serve(uv_loop_t *loop, int *fd)
{
	return listener_new(loop, fd, "the liveness socket", on_asked, NULL);
}

int liveness_ask(const char *path, struct err *err)
{
	cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_un address;
	char answer;

	if (socket_address(path, &address, err) < 0)
		return -1;
	if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0)
		return err_errno(err, errno, "%s", path);
	if (recv(fd, &answer, 1, 0) != 1)
		return err_set(
			err, ERR_UNAVAILABLE, "%s: nrihookd has ended without an answer", path);
	return 0;
}
