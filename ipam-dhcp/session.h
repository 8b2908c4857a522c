/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A DHCP client on the event loop, with or without a socket. Without one it sends nothing, and its lease goes on until
 * that ends.
 */

#include <uv.h>

#include "ipam-dhcp/client.h"

struct session;

/* They may close or free the session. */
struct session_events {
	void (*leased)(void *ctx); /* there is a lease, or it is renewed */
	void (*kept)(void *ctx);   /* no server answers, and the earlier lease still runs */
	void (*overdue)(void *ctx); /* no server renews the lease, which still runs */
	void (*lost)(void *ctx, bool is_over); /* the lease is over, or is not confirmed; session_problem() says why */
	void (*new_mac)(void *ctx); /* a request was not sent, because the link has another MAC address than its socket had */
	void (*failed)(void *ctx); /* session_begin() gets no lease; likewise */
};

/* id: of the device. */
struct session *session_new(uv_loop_t *loop, const char *id, const struct session_events *events, void *ctx);
/* Closes the socket, too. */
void session_free(struct session *s);

/* Both take a packet socket (netnsd/kernel/dhcp_socket.h) that is bound to the device's link, and ownership of *fd; an earlier
 * socket is closed. Get a new lease, with the earlier address if the server agrees. */
[[nodiscard]] int session_begin(struct session *s, int *fd, const struct address_device *request, struct err *err);
/* Keep the lease of this address while a pod uses it. Servers are asked to confirm it if the link waits for the address, or
 * if the request lacks the lease's terms or any time that is left. With request->seek, get any lease, or keep the one that was found so. */
[[nodiscard]] int session_keep(struct session *s, int *fd, const struct address_leased *request, struct err *err);
/* Sends the last request again, before its time. */
void session_repeat(struct session *s);
/* Ends the lease through the session's socket, which is closed. */
void session_release(struct session *s);
void session_close(struct session *s);

/* NULL: there is none, or no server has answered this process about it. */
const struct lease *session_lease(const struct session *s);
/* Whether a server has refused the address, and the client waits for another one to acknowledge it. */
bool session_is_refused(const struct session *s);
/* Whether the last session_keep() had request->seek. */
bool session_is_seeking(const struct session *s);
/* Whether the session was offered an address of the node, and asks with a substitute MAC address. */
bool session_has_substitute(const struct session *s);
/* Fills *ret with the lease as statd gets it, after the event leased or kept. */
void session_result(const struct session *s, struct address_result *ret);
bool session_is_overdue(const struct session *s); /* session_problem() says why */
/* Why there is none; returns -1. */
[[nodiscard]] int session_problem(const struct session *s, struct err *err);
