/* SPDX-License-Identifier: Apache-2.0 */
/* A plugin has one socket as standard input and output: it reads until we shut down our side, and has ended with all
 * its children when we read the end of it. */
#include "ipam-cni/plugin.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "ipam-cni/cni.h"
#include "ipam-cni/launcher.h"

#define READ_SIZE 4096

struct plugin {
	uv_pipe_t pipe;
	uv_write_t write;
	uv_shutdown_t shutdown;
	struct buf input, output;
	char room[READ_SIZE];
	bool is_too_long;
	plugin_done_cb *done;
	void *ctx;
};

/* Takes the last bytes from the output. */
[[nodiscard]] static int check_end(struct plugin *p, struct err *err)
{
	struct plugin_end end = {.mark = 1};

	if (p->output.len >= sizeof(end))
		memcpy(&end, p->output.data + p->output.len - sizeof(end), sizeof(end));
	if (end.mark != 0)
		return err_set(err, ERR_INTERNAL, "the process that has started it was killed");
	p->output.len -= sizeof(end);
	p->output.data[p->output.len] = '\0';
	if (end.late)
		return err_set(err, ERR_DEADLINE, "it did not end within %d s and was killed", PLUGIN_MS / 1000);
	if (p->is_too_long)
		return err_set(err, ERR_INTERNAL, "it has printed more than %u bytes", CNI_MAX_OUTPUT);
	if (WIFSIGNALED(end.status))
		return err_set(err, ERR_INTERNAL, "it was ended by signal %d", WTERMSIG(end.status));
	if (WEXITSTATUS(end.status) != 0)
		return cni_read_failure(&p->output, WEXITSTATUS(end.status), err);
	return 0;
}

static void on_closed(uv_handle_t *handle)
{
	struct plugin *p = handle->data;
	struct err err = ERR_INIT;
	const bool failed = check_end(p, &err) < 0;

	if (p->done)
		p->done(p->ctx, failed ? &err : NULL, failed ? NULL : &p->output);
	buf_fini(&p->input);
	buf_fini(&p->output);
	free(p);
}

static void on_room(uv_handle_t *handle, size_t suggested UNUSED, uv_buf_t *ret)
{
	struct plugin *p = handle->data;

	*ret = uv_buf_init(p->room, sizeof(p->room));
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *data)
{
	struct plugin *p = stream->data;

	if (n < 0)
		uv_close((uv_handle_t *)stream, on_closed);
	else
		buf_put(&p->output, data->base, (size_t)n);
	if (p->output.len <= CNI_MAX_OUTPUT + sizeof(struct plugin_end))
		return;
	p->is_too_long = true;
	buf_shift(&p->output, p->output.len - sizeof(struct plugin_end)); /* the last bytes are still to come */
}

struct plugin *plugin_start(uv_loop_t *loop, int launcher, const char *type, const struct strlist *environment,
	struct buf *input, plugin_done_cb *done, void *ctx, struct err *err)
{
	cleanup_close int its = -1;
	struct plugin *p;
	uv_buf_t bytes;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0) {
		(void)err_errno(err, errno, "socketpair");
		return NULL;
	}
	its = ends[1];
	if (launcher_run(launcher, type, environment, its, err) < 0) {
		(void)close(ends[0]);
		return NULL;
	}
	p = NEW(struct plugin, .done = done, .ctx = ctx, .input = *input);
	*input = (struct buf)BUF_INIT;
	(void)uv_pipe_init(loop, &p->pipe, 0);
	p->pipe.data = p;
	(void)uv_pipe_open(&p->pipe, ends[0]);
	bytes = uv_buf_init(p->input.data, (unsigned)p->input.len);
	/* Both results are ignored: a plugin that does not read its input may still answer. */
	(void)uv_write(&p->write, (uv_stream_t *)&p->pipe, &bytes, 1, NULL);
	(void)uv_shutdown(&p->shutdown, (uv_stream_t *)&p->pipe, NULL);
	(void)uv_read_start((uv_stream_t *)&p->pipe, on_room, on_read);
	return p;
}

void plugin_forget(struct plugin *p)
{
	p->done = NULL;
	if (!uv_is_closing((uv_handle_t *)&p->pipe))
		uv_close((uv_handle_t *)&p->pipe, on_closed);
}
