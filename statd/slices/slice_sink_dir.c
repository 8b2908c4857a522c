/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sink for a file: all slices in one List, as `kubectl get -o json` would print them. No
 * scheduler allocates from it, so devices may change slices with each update.
 *
 * It writes one slice at a time, because four thousand devices are some megabytes of text, and
 * many times that as trees.
 */
#include "statd/slices/slice_sink.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "common/base/file.h"
#include "statd/slices/slice_plan.h"

#define SLICES_FILE "resourceslices.json"
#define SLICES_MODE 0644
#define RETRY_MS    1000

struct sink_dir {
	struct slice_sink base;
	const struct tables *tables;
	char *path, *driver_name, *node_name;
	int fd;
	uv_timer_t retry;
	uint64_t revision; /* of the devices table that was written; 0: none */
};

static void put_text(struct file_draft *draft, const char *text)
{
	file_draft_put(draft, text, strlen(text));
}

static void put_slices(struct file_draft *draft, const struct sink_dir *s, const struct slice_plan *plan)
{
	json_auto_t *head = slice_head(s->driver_name, s->node_name, NULL);

	for (size_t i = 0; i < plan->n_slots; i++) {
		cleanup_free char *name = xasprintf("%0*zx-%s-%s",
			(int)slice_index_width(plan->n_slots), i, s->driver_name, s->node_name);
		json_auto_t *slice = slice_build(plan, i, head, name);
		cleanup_free char *text = json_dumps(slice, JSON_INDENT(2));

		put_text(draft, i ? ",\n" : "\n");
		put_text(draft, text ? text : "null");
	}
}

[[nodiscard]] static int write_file(struct sink_dir *s, struct err *err)
{
	struct slice_plan plan;
	struct file_draft draft;

	slice_plan_init(&plan, s->tables, NULL, 0, (struct slice_bump){}, false);
	slice_plan_decide(&plan);
	file_draft_begin(&draft, s->fd, SLICES_FILE);
	put_text(&draft, "{\"apiVersion\": \"v1\", \"kind\": \"List\", \"items\": [");
	put_slices(&draft, s, &plan);
	put_text(&draft, "\n]}\n");
	s->revision = plan.revision;
	s->base.status.n_slices = plan.n_slots;
	s->base.status.generation = plan.generation;
	slice_plan_fini(&plan);
	if (file_draft_commit(&draft, SLICES_MODE, err) < 0)
		return err_wrap(err, "%s", s->path);
	return 0;
}

static void dir_update(struct slice_sink *base);

static void on_retry(uv_timer_t *timer)
{
	dir_update(timer->data);
}

static void dir_update(struct slice_sink *base)
{
	struct sink_dir *s = container_of(base, struct sink_dir, base);
	struct err err;

	if (base->status.state == SLICE_SINK_PUBLISHED &&
		s->revision == table_revision(s->tables->devices))
		return;
	if (write_file(s, &err) == 0) {
		slice_sink_set(base, SLICE_SINK_PUBLISHED, NULL);
		return;
	}
	slice_sink_set(base, SLICE_SINK_FAILING, err.message);
	(void)uv_timer_start(&s->retry, on_retry, RETRY_MS, 0);
}

static void on_closed(uv_handle_t *handle)
{
	struct sink_dir *s = container_of(handle->data, struct sink_dir, base);

	close_fd(&s->fd);
	free(s->base.status.reason);
	free(s->path);
	free(s->driver_name);
	free(s->node_name);
	free(s);
}

static void dir_free(struct slice_sink *base)
{
	struct sink_dir *s = container_of(base, struct sink_dir, base);

	uv_close((uv_handle_t *)&s->retry, on_closed);
}

static const struct slice_sink_ops dir_ops = {.update = dir_update, .free = dir_free};

struct slice_sink *slice_sink_dir_new(uv_loop_t *loop, const char *path,
	const struct tables *tables, const char *driver_name, const char *node_name,
	struct err *err)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct sink_dir *s;

	if (fd < 0) {
		(void)err_errno(err, errno, "directory of ResourceSlices %s", path);
		return NULL;
	}
	s = NEW(struct sink_dir,
		.base = {.ops = &dir_ops},
		.tables = tables,
		.path = xstrdup(path),
		.driver_name = xstrdup(driver_name),
		.node_name = xstrdup(node_name),
		.fd = fd);
	(void)uv_timer_init(loop, &s->retry);
	s->retry.data = &s->base;
	return &s->base;
}
