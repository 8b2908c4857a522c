/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One epoll descriptor for all, and one poll handle for that.
 *
 * A poll handle a socket would have to go before its socket does: libcurl and c-ares close sockets
 * before they say so, and by then the number may be another file's. The kernel forgets what is closed.
 * Sockets that are ready are taken one by one, since the work on one may close another.
 */
#include "common/kube/socket_set.h"

#include <sys/epoll.h>

#include "common/base/util.h"

struct socket_set {
	int fd;
	uv_poll_t poll;
	socket_ready_cb *ready;
	void *ctx;
};

static void on_ready(uv_poll_t *poll, int status UNUSED, int events UNUSED)
{
	struct socket_set *set = poll->data;
	struct epoll_event event;

	if (epoll_wait(set->fd, &event, 1, 0) == 1)
		set->ready(set->ctx, event.data.fd, event.events & ~(uint32_t)EPOLLOUT,
			event.events & ~(uint32_t)EPOLLIN);
}

struct socket_set *socket_set_new(uv_loop_t *loop, socket_ready_cb *ready, void *ctx)
{
	struct socket_set *set = NEW(struct socket_set, .fd = epoll_create1(EPOLL_CLOEXEC), .ready = ready, .ctx = ctx);

	if (set->fd < 0 || uv_poll_init(loop, &set->poll, set->fd) < 0) {
		close_fd(&set->fd);
		free(set);
		return NULL;
	}
	set->poll.data = set;
	(void)uv_poll_start(&set->poll, UV_READABLE, on_ready);
	return set;
}

void socket_set_watch(struct socket_set *set, int fd, bool readable, bool writable)
{
	struct epoll_event event = {
		.events = (readable ? EPOLLIN : 0u) | (writable ? EPOLLOUT : 0u),
		.data.fd = fd,
	};

	if (!set)
		return;
	if (!event.events)
		(void)epoll_ctl(set->fd, EPOLL_CTL_DEL, fd, &event);
	else if (epoll_ctl(set->fd, EPOLL_CTL_MOD, fd, &event) < 0)
		(void)epoll_ctl(set->fd, EPOLL_CTL_ADD, fd, &event);
}

static void on_closed(uv_handle_t *handle)
{
	struct socket_set *set = handle->data;

	(void)close(set->fd);
	free(set);
}

void socket_set_free(struct socket_set *set)
{
	if (set)
		uv_close((uv_handle_t *)&set->poll, on_closed);
}
