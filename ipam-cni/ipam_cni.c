/* SPDX-License-Identifier: Apache-2.0 */
#include "ipam-cni/ipam_cni.h"

#include <sys/stat.h>

#include "common/base/log.h"
#include "common/wire/api_manager.h"

/* --- serving ------------------------------------------------------------------------------ */

static void on_take(void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	struct ipam_cni *c = ctx;

	grants_take(&c->grants, request, call);
}

static void on_keep(void *ctx, struct rpc_call *call UNUSED, const void *request, int *fds UNUSED)
{
	struct ipam_cni *c = ctx;

	grants_keep(&c->grants, request);
}

static bool is_installed(const struct ipam_cni *c, const char *type)
{
	for (size_t i = 0; i < c->plugin_dirs->n; i++) {
		cleanup_free char *path = xasprintf("%s/%s", c->plugin_dirs->v[i], type);
		struct stat st;

		if (stat(path, &st) == 0)
			return S_ISREG(st.st_mode) && (st.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH));
	}
	return false;
}

static void on_plugins(void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct strlist *types = &((const struct address_plugins *)request)->types;
	struct address_plugins_result result = {};
	const struct ipam_cni *c = ctx;

	for (size_t i = 0; i < types->n && result.lacks.n < DEVICE_LIST_MAX_NOTES; i++)
		if (!is_installed(c, types->v[i]))
			(void)lacks_add(&result.lacks, "no-plugin", NULL, types->v[i], "the plugin %s of an address pool is no program in %.1024s", types->v[i], c->path);
	rpc_reply(call, &result, NULL);
	lacks_fini(&result.lacks);
}

static const struct rpc_service services[] = {
	{API_ADDRESS_TAKE, on_take},
	{API_ADDRESS_PLUGINS, on_plugins},
	{API_ADDRESS_KEEP, on_keep},
};

/* --- client of statd ---------------------------------------------------------------------- */

static char own_name[] = "ipam";

static const struct statd_client_role role = {
	.name = own_name,
	.program = "ipam-cni",
	.services = services,
	.n_services = ARRAY_SIZE(services),
	.on_hello = statd_client_serves,
	.on_lost = statd_client_waits,
};

/* --- startup and shutdown ----------------------------------------------------------------- */

int ipam_cni_open(struct ipam_cni *c, const struct ipam_cni_options *options, struct err *err)
{
	*c = (struct ipam_cni){};
	if (statd_client_open(&c->statd, &role, &options->statd, err) < 0)
		return -1;
	c->plugin_dirs = &options->dirs.plugins;
	c->path = strlist_join(&options->dirs.plugins, ":");
	c->grants = (struct grants){.path = c->path, .launcher = launcher_start(&options->dirs, &c->statd.own, err)};
	return c->grants.launcher < 0 ? -1 : grants_open(&c->grants, options->records_dir, err);
}

static void stop(void *ctx)
{
	struct ipam_cni *c = ctx;

	uv_close((uv_handle_t *)&c->launcher, NULL);
	grants_close(&c->grants);
	statd_client_close(&c->statd);
}

/* The next process has a new one. */
static void on_launcher_ended(uv_poll_t *poll, int status UNUSED, int events UNUSED)
{
	struct ipam_cni *c = poll->data;

	LOG(ERROR, NO_FIELDS, "the process that starts plugins has ended");
	(void)uv_poll_stop(poll);
	daemon_fail(&c->daemon);
}

int ipam_cni_run(struct ipam_cni *c)
{
	int status;

	(void)uv_loop_init(&c->loop);
	daemon_init(&c->daemon, &c->loop, stop, c);
	grants_start(&c->grants, &c->loop);
	(void)uv_poll_init(&c->loop, &c->launcher, c->grants.launcher);
	c->launcher.data = c;
	(void)uv_poll_start(&c->launcher, UV_READABLE | UV_DISCONNECT, on_launcher_ended);
	statd_client_start(&c->statd, &c->loop);
	daemon_status("waiting for statd");
	daemon_ready(&c->daemon);
	status = daemon_run(&c->daemon);
	(void)uv_loop_close(&c->loop);
	free(c->path);
	return status;
}
