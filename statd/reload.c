/* SPDX-License-Identifier: Apache-2.0 */
/* This process is root, so it takes the file's path from its own options, and does not parse it. */
#include "statd/reload.h"

#include <errno.h>
#include <fcntl.h>

#include "common/base/identity.h"
#include "common/wire/api_front.h"
#include "common/wire/rpc.h"

struct answer {
	struct err *err;
	struct rpc_conn *conn; /* NULL: it has ended */
	bool has_come, has_failed;
};

static void on_answer(
	void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	struct answer *answer = ctx;

	answer->has_come = true;
	answer->has_failed = err != NULL;
	if (err)
		*answer->err = *err;
}

static void on_lost(void *ctx, struct rpc_conn *conn UNUSED, const char *reason UNUSED)
{
	struct answer *answer = ctx;

	answer->conn = NULL;
}

[[nodiscard]] static int send_file(
	uv_loop_t *loop, const struct statd_options *o, int fd, struct err *err)
{
	cleanup_free char *path = xasprintf("%s/front.sock", o->runtime_dir);
	const struct config_reload request = {.path = o->config};
	struct identity statd = {.uid = geteuid()};
	const struct rpc_listen server = {.name = "statd",
		.uids = &statd.uid,
		.n_uids = 1,
		.events = {.on_close = on_lost}};
	struct answer answer = {.err = err};

	if (geteuid() == 0 && identity_parse(o->user, &statd, err) < 0)
		return -1;
	answer.conn = rpc_connect(loop, path, &server, &answer, err);
	if (!answer.conn)
		return err_wrap(err, "cannot reach statd");
	(void)rpc_start(
		loop, answer.conn, API_CONFIG_RELOAD, &request, &fd, 0, on_answer, &answer);
	while (!answer.has_come)
		(void)uv_run(loop, UV_RUN_ONCE);
	if (answer.conn)
		rpc_disconnect(answer.conn);
	(void)uv_run(loop, UV_RUN_DEFAULT);
	return answer.has_failed ? -1 : 0;
}

[[nodiscard]] static int reload_file(const struct statd_options *o, struct err *err)
{
	cleanup_close int fd = open(o->config, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	uv_loop_t loop;
	int rc;

	if (fd < 0)
		return err_errno(err, errno, "%s", o->config);
	(void)uv_loop_init(&loop);
	rc = send_file(&loop, o, fd, err);
	(void)uv_loop_close(&loop);
	return rc;
}

int reload_request(const struct statd_options *options)
{
	struct err err = ERR_INIT;

	if (!options->config) {
		cli_print_error(
			"statd: nothing to reload: without --config, the configuration comes from the API server");
		return EXIT_SUCCESS;
	}
	if (reload_file(options, &err) == 0)
		return EXIT_SUCCESS;
	cli_print_error("statd: reload failed: %s", err.message);
	return EXIT_FAILURE;
}
