/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The daemon around inside.c and inquiry.c.
 *
 * It makes one change at a time, and its loop blocks while that child runs: the process has no
 * other work, a child takes about a millisecond, and inquiry.c gives up on a child before the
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
#include "common/netdev/netlink/netns.h"
#include "common/record/check.h"
#include "netnsd/inspect/ask.h"
#include "netnsd/inspect/link_count.h"
#include "netnsd/kernel/inside.h"
#include "netnsd/inspect/look.h"
#include "netnsd/tables/nft.h"
#include "netnsd/inspect/pod_inspect.h"
#include "netnsd/kernel/sysctls.h"
#include "netnsd/tables/tables.h"

/* Children that run at the same time. An inspection may need twice RULESET_MAX_BYTES. statd asks for one at a time, and the
 * second is for a statd that has just restarted. */
#define MAX_CHILDREN    64
#define MAX_INSPECTIONS 2

/* --- serving ------------------------------------------------------------------------------ */

[[nodiscard]] static int check_call(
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
	const struct empty nothing = {};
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
	const struct empty nothing = {};
	struct err err = ERR_INIT;
	cleanup_close int fd = inside_create(n->own_netns, &err);

	if (fd < 0)
		rpc_reply_err(call, &err);
	else
		rpc_reply(call, &nothing, &fd);
}

/* Answers the call if it is refused. */
static bool accepts(const struct netnsd *n, struct rpc_call *call, int netns_fd)
{
	struct err err = ERR_INIT;

	if (check_call(n, call, netns_fd, &err) == 0)
		return true;
	rpc_reply_err(call, &err);
	return false;
}

static void on_sysctl(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const struct netns_sysctl *r = request;
	const struct netnsd *n = ctx;
	const struct sysctl_job job = {n->sysctl_dir_fd, r};

	if (accepts(n, call, fds[0]))
		inquiry_run(call, &(struct inquiry_order){fds[0], sysctls_write, &job, .fds = {n->sysctl_dir_fd}});
}

static void on_rdma(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const struct netns_rdma *r = request;
	const struct netnsd *n = ctx;
	const struct rdma_return job = {n->own_netns, (uint32_t)r->index.v};

	if (accepts(n, call, fds[0]))
		inquiry_run(call, &(struct inquiry_order){fds[0], inside_return_rdma, &job, .fds = {n->own_netns}});
}

[[nodiscard]] static int read_table(uint16_t family, const char *link, struct drops *to, struct err *err)
{
	struct nft nft;

	if (!link)
		return 0;
	if (nft_open(&nft, family, link, err) < 0)
		return -1;
	for (int cause = 0; cause < DROP_MAX; cause++)
		if (nft.drops.v[cause].set)
			to->v[cause] = nft.drops.v[cause];
	return 0;
}

[[nodiscard]] static int read_drops(const void *request, void *ret, struct err *err)
{
	const struct netns_drops *r = request;

	if (read_table(NFPROTO_INET, r->filter, ret, err) < 0 ||
		read_table(NFPROTO_BRIDGE, r->filter ? r->filter : r->guard, ret, err) < 0)
		return -1;
	return read_table(NFPROTO_NETDEV, r->guard, ret, err);
}

[[nodiscard]] static int set_tables_of_pod(const void *request, void *ret, struct err *err)
{
	const int rc = answer_table_set(request, ret, err);
	struct err later;

	return fence_table_set(request, ret, rc < 0 ? &later : err) < 0 ? -1 : rc;
}

static void on_table(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const enum api_method method = rpc_call_method(call);
	inquiry_job *job = method == API_NETNS_FILTER  ? filter_table_set
			  : method == API_NETNS_GUARD ? guard_table_set
			  : method == API_NETNS_ANSWERS ? set_tables_of_pod
			  : method == API_NETNS_VERIFY ? tables_verify
						      : read_drops;

	if (accepts(ctx, call, fds[0]))
		inquiry_run(call, &(struct inquiry_order){.netns_fd = fds[0], .job = job, .ctx = request});
}

static void on_inspect(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const struct netns_inspect *r = request;
	struct netnsd *n = ctx;
	cleanup_close int legacy_fd = -1;

	if (!accepts(n, call, fds[0]))
		return;
	if (r->peer)
		legacy_fd = inside_open_file(fds[0], n->own_netns, n->proc_net_fd, is_ipv6(r->peer) ? "ip6_tables_names" : "ip_tables_names");
	inquiry_start(&n->inquiries, call, MAX_INSPECTIONS,
		&(struct inquiry_order){fds[0], pod_inspect, &(struct pod_inspection){r, n->sysctl_dir_fd, legacy_fd},
			.fds = {n->sysctl_dir_fd, legacy_fd}});
}

static void on_ask(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const struct netns_ask *r = request;
	struct netnsd *n = ctx;
	cleanup_close int packet_list_fd = -1;

	if (!accepts(n, call, fds[0]))
		return;
	if (r->spares_stack.v)
		packet_list_fd = inside_open_file(fds[0], n->own_netns, n->proc_net_fd, "packet");
	ask_start(&n->inquiries, call, MAX_CHILDREN, fds[0], r, packet_list_fd);
}

static void on_ask_node(void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	struct netnsd *n = ctx;

	ask_start(&n->inquiries, call, MAX_CHILDREN, n->own_netns, request, -1);
}

static void on_look(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	struct netnsd *n = ctx;

	if (accepts(n, call, fds[0]))
		inquiry_start(&n->inquiries, call, MAX_CHILDREN, &(struct inquiry_order){.netns_fd = fds[0], .job = look, .ctx = request});
}

static void on_count(void *ctx, struct rpc_call *call, const void *request UNUSED, int *fds)
{
	struct netnsd *n = ctx;

	if (accepts(n, call, fds[0]))
		inquiry_start(&n->inquiries, call, MAX_CHILDREN,
			&(struct inquiry_order){.netns_fd = fds[0], .job = link_count, .is_unprivileged = true});
}

static const struct rpc_service services[] = {
	{API_NETNS_SOCKET, on_socket},
	{API_NETNS_CREATE, on_create},
	{API_NETNS_SYSCTL, on_sysctl},
	{API_NETNS_RDMA, on_rdma},
	{API_NETNS_FILTER, on_table},
	{API_NETNS_GUARD, on_table},
	{API_NETNS_ANSWERS, on_table},
	{API_NETNS_DROPS, on_table},
	{API_NETNS_VERIFY, on_table},
	{API_NETNS_INSPECT, on_inspect},
	{API_NETNS_ASK, on_ask},
	{API_NETNS_ASK_NODE, on_ask_node},
	{API_NETNS_LOOK, on_look},
	{API_NETNS_COUNT, on_count},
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

[[nodiscard]] static int open_sysctl_dir(const char *path, struct err *err)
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
	*n = (struct netnsd){.own_netns = -1, .sysctl_dir_fd = -1, .proc_net_fd = -1, .inquiries.loop = &n->loop, .dhcp = options->dhcp};
	if (statd_client_open(&n->statd, n->dhcp ? &dhcp_role : &role, &options->statd, err) < 0)
		return -1;
	n->own_netns = netns_open_own(err);
	if (n->own_netns < 0)
		return -1;
	if (n->dhcp)
		return 0;
	n->proc_net_fd = open("/proc/self/net", O_PATH | O_DIRECTORY | O_CLOEXEC);
	n->sysctl_dir_fd = open_sysctl_dir(options->proc_sys_net_dir, err);
	return n->sysctl_dir_fd < 0 ? -1 : 0;
}

static void on_child_ended(uv_signal_t *handle UNUSED, int signal UNUSED)
{
	inquiry_reap();
}

static void stop(void *ctx)
{
	struct netnsd *n = ctx;

	uv_close((uv_handle_t *)&n->children, NULL);
	statd_client_close(&n->statd);
}

int netnsd_run(struct netnsd *n)
{
	int status;

	(void)uv_loop_init(&n->loop);
	daemon_init(&n->daemon, &n->loop, stop, n);
	(void)uv_signal_init(&n->loop, &n->children);
	(void)uv_signal_start(&n->children, on_child_ended, SIGCHLD);
	statd_client_start(&n->statd, &n->loop);
	daemon_status("waiting for statd");
	daemon_ready(&n->daemon);
	status = daemon_run(&n->daemon);
	(void)uv_loop_close(&n->loop);
	return status;
}
