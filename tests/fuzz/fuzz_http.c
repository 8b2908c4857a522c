/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client of the metrics endpoint. The first byte of the input says in pieces of which size the
 * request comes (0: whole); the rest is what the client sends before it ends its side.
 */
#include <assert.h>
#include <errno.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "common/metrics/http.h"
#include "tests/fuzz/fuzz.h"

#define BODY "x 1\n"

static void write_page(void *ctx UNUSED, struct buf *body)
{
	buf_puts(body, BODY);
}

static const struct http_page pages[] = {{"/metrics", "text/plain", write_page, NULL}, {}};

/* What a request is does not change with what comes after its header. */
static int check_request(const char *data, size_t size)
{
	const char *path = NULL;
	size_t len = 0, at = 0;
	int status = 0;

	while (status == 0 && at <= MIN(size, HTTP_MAX_REQUEST))
		status = http_request_read(data, at++, &path, &len);
	if (status == 0)
		return 0;
	assert(http_request_read(data, at - 1, &path, &len) == status);
	if (status == 200) {
		assert(path > data && path + len < data + size && *path == '/');
		assert(!memchr(path, '?', len) && !memchr(path, ' ', len) && !memchr(path, '\0', len));
		return len == strlen(pages->path) && memcmp(path, pages->path, len) == 0 ? 200 : 404;
	}
	return status;
}

static void check_answer(const struct buf *answer, int status)
{
	char line[32];

	if (status == 0) {
		assert(answer->len == 0);
		return;
	}
	(void)snprintf(line, sizeof(line), "HTTP/1.1 %d ", status);
	assert(str_has_prefix(answer->data, line));
	assert((status == 200) ==
		(answer->len > strlen(BODY) &&
			strcmp(answer->data + answer->len - strlen(BODY), BODY) == 0));
}

/* A listening socket whose name the kernel chooses. */
static int listen_anywhere(struct sockaddr_un *address, socklen_t *size)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	*address = (struct sockaddr_un){.sun_family = AF_UNIX};
	*size = sizeof(*address);
	if (fd < 0 || bind(fd, (struct sockaddr *)address, sizeof(sa_family_t)) < 0 || listen(fd, 1) < 0 ||
		getsockname(fd, (struct sockaddr *)address, size) < 0)
		abort();
	return fd;
}

static void receive(int fd, struct buf *answer)
{
	char part[1024];
	ssize_t n;

	while ((n = recv(fd, part, sizeof(part), 0)) > 0)
		buf_put(answer, part, (size_t)n);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct input in = {data, size};
	const size_t piece = input_byte(&in);
	/* a copy, so that a read behind its end is noticed */
	cleanup_free char *text = xmemdup0(in.data, in.size);
	const int status = check_request(text, in.size);
	cleanup_buf struct buf answer = BUF_INIT;
	struct http_server *server;
	struct sockaddr_un address;
	socklen_t address_size;
	uv_loop_t loop;
	int listener = listen_anywhere(&address, &address_size), fd;

	(void)uv_loop_init(&loop);
	server = http_server_new(&loop, &listener, pages, NULL);
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0 || connect(fd, (struct sockaddr *)&address, address_size) < 0)
		abort();
	do {
		const struct input next = input_piece(&in, piece ? piece : in.size);

		(void)send(fd, next.data, next.size, MSG_NOSIGNAL);
		(void)uv_run(&loop, UV_RUN_NOWAIT);
		receive(fd, &answer);
	} while (in.size > 0);
	(void)shutdown(fd, SHUT_WR);
	for (int i = 0; i < 4; i++) {
		(void)uv_run(&loop, UV_RUN_NOWAIT);
		receive(fd, &answer);
	}
	check_answer(&answer, status);
	(void)close(fd);
	http_server_free(server);
	(void)uv_run(&loop, UV_RUN_DEFAULT);
	if (uv_loop_close(&loop) != 0)
		abort();
	return 0;
}
