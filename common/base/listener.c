/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replaces uv_listen(). That keeps one spare descriptor for when there are none left, which a
 * confined process cannot reopen after use. From then on libuv 1.44 calls the callback with the
 * same error in an endless loop.
 */
#include "common/base/listener.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "common/base/log.h"
#include "common/base/util.h"

#define AT_ONCE  16  /* connections that are accepted before other handles are served */
#define PAUSE_MS 100 /* before accepting again when descriptors have run out */

struct listener {
	uv_poll_t poll;
	uv_timer_t pause;
	int open_handles;
	int fd;
	bool failed; /* the last accept failed; avoids logging every attempt */
	const char *name;
	listener_cb *accepted;
	void *ctx;
};

static void on_acceptable(uv_poll_t *poll, int status, int events);

static void on_pause_over(uv_timer_t *timer)
{
	struct listener *l = timer->data;

	(void)uv_poll_start(&l->poll, UV_READABLE, on_acceptable);
}

static void pause_accepting(struct listener *l, int why)
{
	if (!l->failed)
		LOG(ERROR, FIELDS(F("socket", l->name), F("err", strerror(why))),
			"cannot accept a connection; retrying until it works");
	l->failed = true;
	(void)uv_poll_stop(&l->poll);
	(void)uv_timer_start(&l->pause, on_pause_over, PAUSE_MS, 0);
}

static void on_acceptable(uv_poll_t *poll, int status UNUSED, int events UNUSED)
{
	struct listener *l = poll->data;

	/* a callback may free the listener */
	for (int i = 0; i < AT_ONCE && l->fd >= 0; i++) {
		cleanup_close int fd = accept4(l->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

		if (fd >= 0) {
			l->failed = false;
			l->accepted(l->ctx, &fd);
		} else if (errno == EAGAIN) {
			return;
		} else if (errno != EINTR && errno != ECONNABORTED) {
			pause_accepting(l, errno);
			return;
		}
	}
}

struct listener *listener_new(
	uv_loop_t *loop, int *fd, const char *name, listener_cb *accepted, void *ctx)
{
	struct listener *l = NEW(struct listener, .open_handles = 2,
		.fd = take_fd(fd),
		.name = name,
		.accepted = accepted,
		.ctx = ctx);

	/* an inherited socket may be blocking */
	(void)fcntl(l->fd, F_SETFL, fcntl(l->fd, F_GETFL) | O_NONBLOCK);
	if (uv_poll_init(loop, &l->poll, l->fd) < 0)
		out_of_memory();
	(void)uv_timer_init(loop, &l->pause);
	l->poll.data = l->pause.data = l;
	(void)uv_poll_start(&l->poll, UV_READABLE, on_acceptable);
	return l;
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct listener *l = handle->data;

	if (--l->open_handles == 0)
		free(l);
}

void listener_free(struct listener *l)
{
	if (!l)
		return;
	(void)uv_poll_stop(&l->poll);
	close_fd(&l->fd);
	uv_close((uv_handle_t *)&l->poll, on_handle_closed);
	uv_close((uv_handle_t *)&l->pause, on_handle_closed);
}

int socket_address(const char *path, struct sockaddr_un *ret, struct err *err)
{
	*ret = (struct sockaddr_un){.sun_family = AF_UNIX};
	if (strlen(path) >= sizeof(ret->sun_path))
		return err_set(err, ERR_INVALID, "%s: a socket's path may have at most %zu bytes",
			path, sizeof(ret->sun_path) - 1);
	memcpy(ret->sun_path, path, strlen(path));
	return 0;
}

int socket_remove_stale(const struct sockaddr_un *address, int *ret_fd, struct err *err)
{
	const char *path = address->sun_path;
	struct stat st;

	if (lstat(path, &st) < 0)
		return errno == ENOENT ? 0 : err_errno(err, errno, "%s", path);
	if (!S_ISSOCK(st.st_mode))
		return err_set(err, ERR_CONFLICT, "%s: exists and is not a socket", path);
	*ret_fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (*ret_fd < 0)
		return err_errno(err, errno, "%s: making a socket", path);
	if (connect(*ret_fd, (const struct sockaddr *)address, sizeof(*address)) == 0 ||
		errno == EAGAIN) /* its backlog is full */
		return 1;
	close_fd(ret_fd);
	return unlink(path) < 0 ? err_errno(err, errno, "%s: removing the old socket", path) : 0;
}
