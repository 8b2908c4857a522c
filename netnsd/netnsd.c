/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The daemon around inside.c.
 *
 * It serves one request at a time, and its loop blocks while a child runs: the process has no
 * other work, a child takes about a millisecond, and inside.c gives up on a child before the
 * caller's deadline. A request that waited in the queue past its caller's deadline is refused.
 *
 * Requests are served without waiting for the reply to hello, which contains nothing that is
 * needed here; statd sends requests only after it has accepted the hello.
 */
#include "netnsd/netnsd.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include "common/base/log.h"
#include "common/netdev/netns.h"
#include "netnsd/inside.h"

/* --- serving ------------------------------------------------------------------------------ */

static int check_call(
	const struct netnsd *n, const struct rpc_call *call, int netns_fd, struct err *err)
{
	if (rpc_call_left_ms(call) == 0)
		return err_set(err, ERR_DEADLINE, "waited behind other calls for too long");
	return netns_check(netns_fd, n->own_netns, err);
}

static void on_socket(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const struct netns_socket *r = request;
	const struct netnsd *n = ctx;
	const struct empty nothing = {0};
	cleanup_close int fd = -1;
	struct err err = ERR_INIT;

	if (r->protocol.v == NETNS_DHCP && !n->dhcp)
		(void)err_set(&err, ERR_UNAVAILABLE, "this netnsd runs without --dhcp");
	else if (check_call(n, call, fds[0], &err) == 0)
		fd = inside_open_socket(fds[0], n->own_netns, r, &err);
	if (fd < 0) {
		rpc_reply_err(call, &err);
	} else {
		LOG(DEBUG, FIELDS(F("protocol", netns_protocol_names[r->protocol.v])),
			"socket opened");
		rpc_reply(call, &nothing, &fd);
	}
}

static void on_create(void *ctx, struct rpc_call *call, const void *request UNUSED, int *fds UNUSED)
{
	const struct netnsd *n = ctx;
	const struct empty nothing = {0};
	struct err err = ERR_INIT;
	cleanup_close int fd = inside_create(n->own_netns, &err);

	if (fd < 0)
		rpc_reply_err(call, &err);
	else
		rpc_reply(call, &nothing, &fd);
}

static void on_sysctl(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const struct netns_sysctl *r = request;
	const struct netnsd *n = ctx;
	const struct empty nothing = {0};
	struct err err = ERR_INIT;

	if (check_call(n, call, fds[0], &err) < 0 ||
		inside_write_sysctls(fds[0], n->sysctl_dir_fd, r, &err) < 0) {
		rpc_reply_err(call, &err);
	} else {
		LOG(DEBUG, FIELDS(F("interface", r->if_name)), "%zu sysctls written",
			r->settings.n);
		rpc_reply(call, &nothing, NULL);
	}
	inside_reap();
}

static void on_rdma(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const struct netns_rdma *r = request;
	const struct netnsd *n = ctx;
	const struct empty nothing = {0};
	struct err err = ERR_INIT;

	if (check_call(n, call, fds[0], &err) < 0 ||
		inside_return_rdma(fds[0], n->own_netns, (uint32_t)r->index.v, &err) < 0)
		rpc_reply_err(call, &err);
	else
		rpc_reply(call, &nothing, NULL);
	inside_reap();
}

static const struct rpc_service services[] = {
	{API_NETNS_SOCKET, on_socket},
	{API_NETNS_CREATE, on_create},
	{API_NETNS_SYSCTL, on_sysctl},
	{API_NETNS_RDMA, on_rdma},
};

static const struct rpc_service dhcp_services[] = {
	{API_NETNS_SOCKET, on_socket},
	{API_NETNS_CREATE, on_create},
};

/* --- client of statd ---------------------------------------------------------------------- */

static char own_name[] = "netns", dhcp_name[] = "netns-dhcp";

static const struct statd_client_role role = {
	.name = own_name,
	.program = "netnsd",
	.services = services,
	.n_services = ARRAY_SIZE(services),
	.on_hello = statd_client_serves,
	.on_lost = statd_client_waits,
};

static const struct statd_client_role dhcp_role = {
	.name = dhcp_name,
	.program = "netnsd-dhcp",
	.services = dhcp_services,
	.n_services = ARRAY_SIZE(dhcp_services),
	.on_hello = statd_client_serves,
	.on_lost = statd_client_waits,
};

/* --- startup and shutdown ----------------------------------------------------------------- */

static int open_sysctl_dir(const char *path, struct err *err)
{
	cleanup_close int fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct statfs fs;

	if (fd < 0 || fstatfs(fd, &fs) < 0)
		return err_errno(err, errno, "%s", path);
	if (fs.f_type != PROC_SUPER_MAGIC)
		return err_set(err, ERR_INVALID, "%s: is not in procfs", path);
	return take_fd(&fd);
}

int netnsd_open(struct netnsd *n, const struct netnsd_options *options, struct err *err)
{
	*n = (struct netnsd){.own_netns = -1, .sysctl_dir_fd = -1, .dhcp = options->dhcp};
	if (statd_client_open(&n->statd, n->dhcp ? &dhcp_role : &role, &options->statd, err) < 0)
		return -1;
	n->own_netns = netns_open_own(err);
	if (n->own_netns < 0)
		return -1;
	if (n->dhcp)
		return 0;
	n->sysctl_dir_fd = open_sysctl_dir(options->proc_sys_net_dir, err);
	return n->sysctl_dir_fd < 0 ? -1 : 0;
}

static void stop(void *ctx)
{
	struct netnsd *n = ctx;

	statd_client_close(&n->statd);
}

int netnsd_run(struct netnsd *n)
{
	int status;

	(void)uv_loop_init(&n->loop);
	daemon_init(&n->daemon, &n->loop, stop, n);
	statd_client_start(&n->statd, &n->loop);
	daemon_status("waiting for statd");
	daemon_ready(&n->daemon);
	status = daemon_run(&n->daemon);
	(void)uv_loop_close(&n->loop);
	return status;
}
