/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Answers GET requests for a few pages with HTTP/1.1 (RFC 9112), for a monitoring system.
 *
 * A client sends a request line and a header, of at most HTTP_MAX_REQUEST bytes. It receives one
 * answer, and the connection is closed. Header fields and bodies are ignored, so there is nothing
 * in a request that could be read in two ways. A connection lasts at most 10 s. If there are
 * HTTP_MAX_CONNS and another client connects, the oldest one is closed: a client that only holds
 * connections open cannot exclude the others.
 */

#include <uv.h>

#include "common/base/err.h"
#include "common/base/util.h"

#define HTTP_MAX_REQUEST 8192
#define HTTP_MAX_CONNS   16

struct http_page {
	const char *path; /* "/metrics" */
	const char *content_type;
	void (*write)(void *ctx, struct buf *body);
	/* NULL, or called for each request, which then waits for http_server_answer(). */
	void (*collect)(void *ctx);
};

/* Opens a listening socket at a numeric address: "192.0.2.1:9100", "[::1]:9100", or "unix:PATH",
 * whose mode is 0660 and whose group is this one. "[::]:9100" accepts both IP families, and only IPv4 on
 * a kernel without IPv6. Returns the descriptor or -1. */
[[nodiscard]] int http_listen(const char *address, gid_t group, struct err *err);

struct http_server;

/* Takes ownership of *fd. pages is borrowed and ends with an empty element. */
struct http_server *http_server_new(
	uv_loop_t *loop, int *fd, const struct http_page *pages, void *ctx);
/* Answers the requests that wait for this page, which is written once. */
void http_server_answer(struct http_server *server, const struct http_page *page);
/* Closes its connections. Handles on the loop close later by themselves. server may be NULL. */
void http_server_free(struct http_server *server);

/* --- http_request.c ----------------------------------------------------------------------- */

/* Returns the status of the answer to a request of which these bytes have arrived, or 0 if more
 * are needed. With 200, *ret_path has the path without its query, borrowed from data, and
 * *ret_len its length. */
int http_request_read(const char *data, size_t len, const char **ret_path, size_t *ret_len);
