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
#include "netnsd/kernel/inside.h"
#include "netnsd/inspect/pod_read.h"
#include "netnsd/inspect/pod_inspect.h"
#include "netnsd/kernel/sysctls.h"
#include "netnsd/tables/tables.h"

/* Children that run at the same time. A diagnosis may need twice RULESET_MAX_BYTES. statd asks for one at a time, and the
 * second is for a statd that has just restarted. */
#define MAX_CHILDREN  64
#define MAX_DIAGNOSES 2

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

static void on_create(
	void *ctx, struct rpc_call *call, const void *request UNUSED, int *fds UNUSED)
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

static void on_rdma(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const struct netns_rdma *r = request;
	const struct netnsd *n = ctx;
	const struct rdma_return job = {n->own_netns, (uint32_t)r->index.v};

	if (accepts(n, call, fds[0]))
		inquiry_run(call, &(struct inquiry_order){fds[0], inside_return_rdma, &job,
					  .fds = {n->own_netns}});
}

struct applying {
	const struct netns_apply *request;
	int sysctl_dir_fd;
};

static struct part_applied outcome_of(int rc, const struct err *err)
{
	if (rc < 0)
		return (struct part_applied){
			xstrdup(err_kind_info(err->kind)->name), xstrdup(err->message), {}};
	return (struct part_applied){.is_missing = {rc > 0, rc > 0}};
}

[[nodiscard]] static int apply(const void *ctx, void *result, struct err *err)
{
	const struct applying *job = ctx;
	const struct netns_apply *r = job->request;
	struct netns_applied *to = result;

	if (r->sysctls &&
		sysctls_write(&(struct sysctl_job){job->sysctl_dir_fd, r->sysctls}, err) < 0)
		to->sysctls = xmemdup(
			(struct part_applied[]){outcome_of(-1, err)}, sizeof(*to->sysctls));
	LIST_FOR_EACH (const struct pod_table, table, &r->tables)
		LIST_ADD(&to->tables, outcome_of(pod_table_set(table, err), err));
	return 0;
}

static void on_apply(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const struct netnsd *n = ctx;
	const struct applying job = {request, n->sysctl_dir_fd};

	if (accepts(n, call, fds[0]))
		inquiry_run(call, &(struct inquiry_order){
					  fds[0], apply, &job, .fds = {n->sysctl_dir_fd}});
}

static void start_diagnosis(struct netnsd *n, struct rpc_call *call, const struct netns_read *r,
	int netns_fd, int *socket_fd)
{
	const char *peer = r->inspect->peer;
	cleanup_close int legacy_fd =
		peer ? inside_open_file(netns_fd, n->own_netns, n->proc_net_fd,
			       is_ipv6(peer) ? "ip6_tables_names" : "ip_tables_names")
		     : -1;

	inquiry_start(&n->diagnoses, call,
		&(struct inquiry_order){netns_fd, pod_inspect,
			&(struct pod_inspection){r, n->sysctl_dir_fd, legacy_fd},
			.fds = {n->sysctl_dir_fd, legacy_fd}, .result_fd = socket_fd});
}

static void on_read(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const struct netns_read *r = request;
	struct netnsd *n = ctx;
	cleanup_close int fd = -1;
	struct err err;

	if (!accepts(n, call, fds[0]))
		return;
	fd = inside_open_socket(fds[0], n->own_netns, &(struct netns_socket){}, &err);
	if (fd < 0)
		rpc_reply_err(call, &err);
	else if (r->inspect)
		start_diagnosis(n, call, r, fds[0], &fd);
	else if (r->tables.n == 0 && !r->counts_links.v)
		rpc_reply(call, &(struct netns_findings){}, &fd);
	else
		inquiry_start(&n->readings, call,
			&(struct inquiry_order){fds[0], pod_read, r,
				.is_unprivileged = r->counts_links.v, .result_fd = &fd});
}

static void on_ask(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const struct netns_ask *r = request;
	struct netnsd *n = ctx;
	cleanup_close int packet_list_fd = -1;

	if (!accepts(n, call, fds[0]))
		return;
	if (r->spares_stack.v)
		packet_list_fd =
			inside_open_file(fds[0], n->own_netns, n->proc_net_fd, "packet");
	ask_start(&n->questions, call, fds[0], r, packet_list_fd);
}

static void on_ask_node(void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	struct netnsd *n = ctx;

	ask_start(&n->questions, call, n->own_netns, request, -1);
}

static const struct rpc_service services[] = {
	{API_NETNS_SOCKET, on_socket},
	{API_NETNS_CREATE, on_create},
	{API_NETNS_RDMA, on_rdma},
	{API_NETNS_APPLY, on_apply},
	{API_NETNS_READ, on_read},
	{API_NETNS_ASK, on_ask},
	{API_NETNS_ASK_NODE, on_ask_node},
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
	*n = (struct netnsd){
		.own_netns = -1, .sysctl_dir_fd = -1, .proc_net_fd = -1, .dhcp = options->dhcp};
	n->questions = n->readings = (struct inquiries){&n->loop, .max_running = MAX_CHILDREN};
	n->diagnoses = (struct inquiries){&n->loop, .max_running = MAX_DIAGNOSES};
	if (statd_client_open(&n->statd, n->dhcp ? &dhcp_role : &role, &options->statd, err) <
		0)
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
