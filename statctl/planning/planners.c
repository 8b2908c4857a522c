/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/planners.h"

#include <errno.h>
#include <signal.h>

#include "common/record/json_member.h"
#include "statctl/connection/programs.h"
#include "statd/slices/faults.h"
#include "statd/slices/publish.h"
#include "statd/tables/inventory.h"

#define START_MS 30000
#define END_MS   2000

/* Where netclaim's pods have the node's /proc/sys/net. A container's own is read-only. */
#define SYSCTLS_OF_POD "/host/proc/sys/net"

struct planner *planners_find(struct planners *p, const struct manager_type *manager)
{
	ARRAY_FOR_EACH (struct planner, each, p->v, p->n)
		if (each->manager == manager)
			return each;
	return NULL;
}

static const char *program_of(const struct planner *each)
{
	return each->manager ? each->manager->program : "netnsd";
}

/* --- serving them ------------------------------------------------------------------------- */

static void on_restored(
	void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	struct planner *each = ctx;

	if (err && each->all->failure.kind == ERR_NONE)
		(void)err_set(&each->all->failure, err->kind, "%s: %s", program_of(each),
			err->message);
}

/* The host does not show the devices that are in pods, and these may exclude others. A receive queue stays on the host, and
 * to restore its share would change the adapter. */
static void send_allocations(struct planner *each)
{
	struct alloc_list list = {};

	LIST_FOR_EACH (const struct alloc_row, row, &each->all->present->rows.allocations) {
		const bool is_attached = row->state.v == STATE_ATTACHED;

		if (row->prepared && manager_type_parse(row->manager) == each->manager &&
			each->manager->kinds != KIND_QUEUE)
			LIST_ADD(&list.allocations,
				(struct device_alloc){.device = row->prepared,
					.claim_uid = row->claim_uid,
					.share_id = row->share_id && *row->share_id
							    ? row->share_id
							    : NULL,
					.consumed_capacity = row->consumed_capacity,
					.config = row->config,
					.in_sandbox = {is_attached, is_attached},
					.link = is_attached ? row->link : NULL});
	}
	(void)rpc_start(each->all->loop, each->conn, API_DEVICE_RESTORE, &list, NULL, 0,
		on_restored, each);
	free(list.allocations.v);
}

static void serve_hello(void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	struct planners *p = ctx;
	const struct manager_hello *hello = request;
	struct planner *each = planners_find(p, manager_type_parse(hello->type));
	struct manager_hello_result result = pools_for_managers(&p->config->spec.pools);
	json_auto_t *none = json_object();

	/* a manager of an older release would not know that it must change nothing */
	if (!each || !str_equal(hello->version, NETCLAIM_VERSION)) {
		(void)err_set(&p->failure, ERR_UNAVAILABLE,
			"netclaim's daemons have the version %.20s, and statctl has " NETCLAIM_VERSION
			": install them together",
			hello->version);
		p->has_other_release = true;
		rpc_reply_err(call, &p->failure);
		return;
	}
	each->conn = rpc_call_conn(call);
	each->is_ready = !each->manager;
	result.config = each->manager ? config_section(p->config, each->manager) : none;
	result.plans = (struct rec_bool){true, true};
	rpc_reply(call, &result, NULL);
	if (each->manager)
		send_allocations(each);
}

/* Only the first inventory counts, so that the tables stay the same while the examples are tried. */
static void serve_devices(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	struct planners *p = ctx;
	struct device_list report = *(const struct device_list *)request;

	report.devices.v = NULL;
	report.devices.n = 0;
	ARRAY_FOR_EACH (struct planner, each, p->v, p->n) {
		if (each->conn != rpc_call_conn(call) || each->is_ready)
			continue;
		inventory_report(&p->tables, each->manager, request);
		rec_copy(&rec_device_list, &each->report, &report);
		each->is_ready = true;
	}
	rpc_reply(call, &(struct empty){}, NULL);
}

static void ignore_news(void *ctx UNUSED, struct rpc_call *call UNUSED,
	const void *request UNUSED, int *fds UNUSED)
{
}

static void on_planner_closed(void *ctx, struct rpc_conn *conn, const char *reason UNUSED)
{
	struct planners *p = ctx;

	ARRAY_FOR_EACH (struct planner, each, p->v, p->n)
		if (each->conn == conn)
			each->conn = NULL;
}

static const struct rpc_service planner_services[] = {
	{API_MANAGER_HELLO, serve_hello},
	{API_MANAGER_DEVICES, serve_devices},
	{API_MANAGER_APPEARED, ignore_news},
	{API_MANAGER_SUSPECTS, ignore_news},
};

static const struct rpc_listen planner_socket = {
	.name = "manager.sock",
	.services = planner_services,
	.n_services = ARRAY_SIZE(planner_services),
	.max_conns = MANAGERS_MAX + 1,
	.answers_have_fds = true,
	.events = {.on_close = on_planner_closed},
};

static struct rpc_conn *conn_of_planner(void *ctx, const struct manager_type *manager)
{
	const struct planner *each = planners_find(ctx, manager);

	return each ? each->conn : NULL;
}

struct example_node planners_node(struct planners *p)
{
	return (struct example_node){p->loop, p->config, &p->tables, conn_of_planner, p};
}

/* --- their processes ---------------------------------------------------------------------- */

static void on_planner_exit(uv_process_t *process, int64_t status UNUSED, int signal UNUSED)
{
	struct planner *each = container_of(process, struct planner, process);

	each->runs = false;
	uv_close((uv_handle_t *)process, NULL);
	if (each->all->failure.kind == ERR_NONE)
		(void)err_set(&each->all->failure, ERR_UNAVAILABLE,
			"%s has ended; its message is above", program_of(each));
}

[[nodiscard]] static int spawn_planner(struct planners *p, const struct manager_type *manager,
	const char *directory, struct err *err)
{
	struct planner *each = &p->v[p->n++];
	uv_stdio_container_t stdio[] = {
		{UV_IGNORE, {}}, {UV_IGNORE, {}}, {UV_INHERIT_FD, {.fd = STDERR_FILENO}}};
	cleanup_strlist struct strlist argv = {};
	cleanup_free char *path = NULL;
	char *no_environment[] = {NULL};
	int rc;

	*each = (struct planner){.manager = manager, .all = p};
	path = program_path(program_of(each));
	strlist_add(&argv, path);
	strlist_add(&argv, "--log-level=error");
	strlist_printf(&argv, "--statd-user=%u:%u", geteuid(), getegid()); /* it plays statd */
	strlist_printf(&argv, "--runtime-dir=%s", directory);
	if (manager && p->sysfs_root)
		strlist_printf(&argv, "--sysfs-root=%s", p->sysfs_root);
	if (!manager && access(SYSCTLS_OF_POD, F_OK) == 0)
		strlist_add(&argv, "--proc-sys-net-dir=" SYSCTLS_OF_POD);
	argv.v = xrealloc(argv.v, argv.n + 1, sizeof(*argv.v));
	argv.v[argv.n] = NULL;
	rc = uv_spawn(p->loop, &each->process,
		&(uv_process_options_t){.exit_cb = on_planner_exit,
			.file = path,
			.args = argv.v,
			.env = strchr(path, '/') ? no_environment : NULL,
			.stdio = stdio,
			.stdio_count = ARRAY_SIZE(stdio)});
	each->runs = rc == 0;
	if (rc == 0)
		return 0;
	uv_close((uv_handle_t *)&each->process, NULL);
	return err_errno(err, -rc, "starting %s", path);
}

/* dmgr-dummy knows its devices only when it has created them. */
static bool can_plan(const struct manager_type *manager)
{
	return !str_equal(manager->name, "dummy");
}

static void borrow_devices(struct planners *p, const struct manager_type *manager)
{
	json_auto_t *settings = config_settings(p->config);
	const json_t *before = json_at(
			     p->present->config.spec, "deviceManagerConfigs", manager->section),
		     *after = json_at(settings, "deviceManagerConfigs", manager->section);
	struct device_list list = {};

	LIST_FOR_EACH (const struct device_row, row, &p->present->rows.devices)
		if (row->device && manager_type_parse(row->manager) == manager)
			LIST_ADD(&list.devices, *row->device);
	inventory_report(&p->tables, manager, &list);
	free(list.devices.v);
	if (!json_equal(before, after))
		strlist_add(&p->in_doubt, manager->name);
}

[[nodiscard]] static int spawn_all(struct planners *p, const char *directory, struct err *err)
{
	for (const struct manager_type *const *manager = manager_types; *manager; manager++) {
		cleanup_free char *initializer = schema_initializer(*manager);

		if (!config_section(p->config, *manager))
			continue;
		table_expect(p->tables.devices, initializer);
		if (!can_plan(*manager))
			borrow_devices(p, *manager);
		else if (spawn_planner(p, *manager, directory, err) < 0)
			return -1;
	}
	return p->n > 0 ? spawn_planner(p, NULL, directory, err) : 0;
}

static void wake_loop(uv_timer_t *timer)
{
	uv_stop(timer->loop);
}

static void free_timer(uv_handle_t *timer)
{
	free(timer);
}

/* Runs the loop until is_done() is true for each daemon. Returns false if that takes too long. */
static bool wait_for_each(
	struct planners *p, bool (*is_done)(const struct planner *), uint64_t limit_ms)
{
	uv_timer_t *deadline = xcalloc(1, sizeof(*deadline));
	bool all_are_done = true;

	(void)uv_timer_init(p->loop, deadline);
	uv_update_time(p->loop);
	(void)uv_timer_start(deadline, wake_loop, limit_ms, 0);
	ARRAY_FOR_EACH (const struct planner, each, p->v, p->n) {
		while (!is_done(each) && uv_is_active((uv_handle_t *)deadline))
			(void)uv_run(p->loop, UV_RUN_ONCE);
		all_are_done &= is_done(each);
	}
	uv_close((uv_handle_t *)deadline, free_timer);
	return all_are_done;
}

/* Also after a failure each daemon must get the answer to its hello, because only then does it end with its connection. */
static bool has_started(const struct planner *each)
{
	return each->is_ready || !each->runs || each->all->has_other_release ||
	       (each->conn && each->all->failure.kind != ERR_NONE);
}

static bool has_ended(const struct planner *each)
{
	return !each->runs;
}

[[nodiscard]] static int start_and_wait(
	struct planners *p, const char *directory, struct err *err)
{
	(void)spawn_all(p, directory, &p->failure);
	if (!wait_for_each(p, has_started, START_MS) && p->failure.kind == ERR_NONE)
		(void)err_set(&p->failure, ERR_DEADLINE,
			"the device managers have not reported within %d s", START_MS / 1000);
	*err = p->failure;
	return p->failure.kind == ERR_NONE ? 0 : -1;
}

int planners_start(struct planners *p, struct err *err)
{
	char directory[] = "/tmp/netclaim-plan.XXXXXX";
	cleanup_free char *path = NULL;
	struct flaws flaws = {};
	int fd, rc = -1;

	tables_init(&p->tables);
	if (!mkdtemp(directory))
		return err_errno(err, errno, "creating a directory in /tmp");
	path = xasprintf("%s/%s", directory, planner_socket.name);
	fd = rpc_bind(path, (gid_t)-1, err);
	if (fd >= 0 && rpc_admit(fd, err) == 0) {
		p->server = rpc_server_new(p->loop, &fd, &planner_socket, p);
		rc = start_and_wait(p, directory, err);
	}
	close_fd(&fd);
	(void)unlink(path);
	(void)rmdir(directory);
	publish_annotate(&p->tables, &p->config->spec.pools, &flaws);
	faults_annotate(&p->tables, p->config->spec.taints);
	flaws_fini(&flaws);
	return rc;
}

/* The daemons end when their connections close. A signal is only the last resort: the AppArmor profile of some container
 * runtimes lets a process of `kubectl exec` send none. */
void planners_stop(struct planners *p)
{
	rpc_server_free(take_ptr(p->server));
	(void)wait_for_each(p, has_ended, END_MS);
	ARRAY_FOR_EACH (struct planner, each, p->v, p->n) {
		if (each->runs) {
			(void)uv_process_kill(&each->process, SIGKILL);
			uv_close((uv_handle_t *)&each->process, NULL);
		}
		rec_fini(&rec_device_list, &each->report);
	}
	(void)uv_run(p->loop, UV_RUN_NOWAIT); /* the handles are members of *p */
	strlist_fini(&p->in_doubt);
	tables_fini(&p->tables);
}
