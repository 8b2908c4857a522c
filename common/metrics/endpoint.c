/* SPDX-License-Identifier: Apache-2.0 */
#include "common/metrics/endpoint.h"

#include "common/metrics/http.h"
#include "common/metrics/metric_text.h"

struct metrics_endpoint {
	int fd; /* until it is served */
	struct process_files process;
	struct http_server *server;
	metrics_write *write;
	void (*collect)(void *ctx); /* NULL: the metrics are written at once */
	void *ctx;
};

static void write_metrics(void *ctx, struct buf *out)
{
	const struct metrics_endpoint *e = ctx;
	struct process_figures process;

	process_figures_read(&e->process, &process);
	e->write(e->ctx, &process, out);
}

static void write_health(void *ctx UNUSED, struct buf *body)
{
	buf_puts(body, "ok\n");
}

static void collect_metrics(void *ctx)
{
	struct metrics_endpoint *e = ctx;

	if (e->collect)
		e->collect(e->ctx);
	else
		metrics_endpoint_answer(e);
}

static const struct http_page pages[] = {
	{"/metrics", METRIC_TEXT_TYPE, write_metrics, collect_metrics},
	{"/healthz", "text/plain", write_health, NULL},
	{},
};

void metrics_endpoint_defer(struct metrics_endpoint *e, void (*collect)(void *ctx))
{
	e->collect = collect;
}

void metrics_endpoint_answer(struct metrics_endpoint *e)
{
	http_server_answer(e->server, &pages[0]);
}

struct metrics_endpoint *metrics_endpoint_open(const char *address, gid_t group, struct err *err)
{
	const int fd = http_listen(address, group, err);
	struct metrics_endpoint *e;

	if (fd < 0) {
		(void)err_wrap(err, "--metrics-address");
		return NULL;
	}
	e = NEW(struct metrics_endpoint, .fd = fd);
	process_files_open(&e->process);
	return e;
}

void metrics_endpoint_start(
	struct metrics_endpoint *e, uv_loop_t *loop, metrics_write *write, void *ctx)
{
	if (!e)
		return;
	e->write = write;
	e->ctx = ctx;
	e->server = http_server_new(loop, &e->fd, pages, e);
}

void metrics_endpoint_close(struct metrics_endpoint *e)
{
	if (!e)
		return;
	http_server_free(e->server);
	process_files_close(&e->process);
	free(e);
}
