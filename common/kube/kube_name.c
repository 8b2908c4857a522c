/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Host names by c-ares.
 *
 * The C library resolves names by blocking, libcurl by doing that in a thread. This process may
 * make no thread, and its loop must not block. Resolving once at the start would do neither,
 * but then the name server would have to be up before us, and a server that moves would be lost
 * until a restart: a name is given to a server so that it can move. c-ares speaks the protocol
 * itself, on sockets that the loop watches.
 *
 * Each question has a channel of its own, so that it is asked by what resolv.conf says then.
 *
 * Its answers come from within its functions, which must not be destroyed there: so an answer is
 * kept, and the owner notified when they have returned.
 */
#include "common/kube/kube_name.h"

#include <arpa/inet.h>
#include <ares.h>
#include <netdb.h>

#include "common/base/util.h"
#include "common/kube/socket_set.h"

/* The first question to each server waits for so long, the second twice that. */
#define ANSWER_MS     2000
#define TRIES         2
/* How often c-ares looks for what has had no answer, while there is such. */
#define LOOK_MS       250
/* More addresses than these are not tried within any call's time. */
#define MAX_ADDRESSES 8

struct kube_name {
	char *host;
	ares_channel channel;
	bool has_channel;
	uv_timer_t timer;
	struct socket_set *sockets;
	bool answered, notified;
	struct buf addresses;
	struct err err;
	kube_name_cb *cb;
	void *ctx;
};

/* --- the answer --------------------------------------------------------------------------- */

static void put_address(struct buf *to, const struct sockaddr *address)
{
	char text[INET6_ADDRSTRLEN];
	const void *bytes = NULL;

	if (address->sa_family == AF_INET)
		bytes = &((const struct sockaddr_in *)(const void *)address)->sin_addr;
	else if (address->sa_family == AF_INET6)
		bytes = &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
	if (bytes && inet_ntop(address->sa_family, bytes, text, sizeof(text)))
		buf_printf(to, "%s%s", to->len ? "," : "", text);
}

static void on_answer(void *ctx, int status, int timeouts UNUSED, struct ares_addrinfo *answer)
{
	struct kube_name *name = ctx;
	size_t n = 0;

	/* ours is the end of the channel, not the host's */
	if (status == ARES_EDESTRUCTION)
		return;
	name->answered = true;
	if (status == ARES_SUCCESS)
		for (const struct ares_addrinfo_node *node = answer->nodes;
			node && n < MAX_ADDRESSES; node = node->ai_next, n++)
			put_address(&name->addresses, node->ai_addr);
	if (answer)
		ares_freeaddrinfo(answer);
	if (name->addresses.len == 0)
		(void)err_set(&name->err, ERR_UNAVAILABLE, "the address of %s: %s", name->host,
			status == ARES_SUCCESS ? "it has none" : ares_strerror(status));
}

/* Nothing of ours may be touched afterwards. */
static void notify(struct kube_name *name)
{
	if (!name->answered || name->notified)
		return;
	name->notified = true;
	(void)uv_timer_stop(&name->timer);
	name->cb(name->ctx, name->addresses.len ? name->addresses.data : NULL, &name->err);
}

/* --- the loop ----------------------------------------------------------------------------- */

static void on_socket_ready(void *ctx, int fd, bool readable, bool writable)
{
	struct kube_name *name = ctx;

	ares_process_fd(name->channel, readable ? fd : ARES_SOCKET_BAD,
		writable ? fd : ARES_SOCKET_BAD);
	notify(name);
}

static void on_timer(uv_timer_t *timer)
{
	struct kube_name *name = timer->data;

	ares_process_fd(name->channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
	notify(name);
}

static void on_socket(void *ctx, ares_socket_t fd, int readable, int writable)
{
	const struct kube_name *name = ctx;

	socket_set_watch(name->sockets, fd, readable, writable);
}

/* --- the whole ---------------------------------------------------------------------------- */

static void ask(struct kube_name *name)
{
	struct ares_options options = {
		.timeout = ANSWER_MS,
		.tries = TRIES,
		.sock_state_cb = on_socket,
		.sock_state_cb_data = name,
	};
	const struct ares_addrinfo_hints hints = {
		.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = ARES_AI_NOSORT};
	int status = ares_init_options(&name->channel, &options,
		ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB);

	if (status != ARES_SUCCESS) {
		on_answer(name, status, 0, NULL);
		return;
	}
	name->has_channel = true;
	ares_getaddrinfo(name->channel, name->host, NULL, &hints, on_answer, name);
}

/* Files are read when the loop turns, so that an answer out of them comes later, too. */
static void on_begin(uv_timer_t *timer)
{
	struct kube_name *name = timer->data;

	ask(name);
	(void)uv_timer_start(&name->timer, on_timer, LOOK_MS, LOOK_MS);
	notify(name);
}

struct kube_name *kube_name_new(uv_loop_t *loop, const char *host, kube_name_cb *cb, void *ctx)
{
	struct kube_name *name = NEW(struct kube_name,
		.host = xstrdup(host), .cb = cb, .ctx = ctx, .err = ERR_INIT);

	name->sockets = socket_set_new(loop, on_socket_ready, name);
	name->timer.data = name;
	(void)uv_timer_init(loop, &name->timer);
	(void)uv_timer_start(&name->timer, on_begin, 0, 0);
	return name;
}

static void name_freed(uv_handle_t *handle)
{
	struct kube_name *name = handle->data;

	free(name->host);
	buf_fini(&name->addresses);
	free(name);
}

void kube_name_free(struct kube_name *name)
{
	if (!name)
		return;
	name->notified = true;
	if (name->has_channel)
		ares_destroy(name->channel);
	socket_set_free(name->sockets);
	uv_close((uv_handle_t *)&name->timer, name_freed);
}
