/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The root object: its parts, in the order in which they start and stop.
 *
 *	open:   configuration file, claims directory, access to the API server ─▶ sockets bound
 *	start:  queries served ─▶ configured ─▶ fronts served, draplugind registers ─▶ allocations restored
 *		─▶ managers served, and publish ─▶ ready ─▶ nrihookd registers, claims are prepared
 *	stop:   no new work ─▶ goals end ─▶ everything closed
 */
#include "statd/statd.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/wire/process.h"
#include "statd/goals/audit.h"
#include "statd/offer/examples.h"
#include "statd/observer/inspection.h"
#include "statd/allocations/restore.h"
#include "statd/goals/run.h"
#include "statd/goals/runner.h"
#include "statd/upkeep/renewals.h"
#include "statd/upkeep/settle.h"
#include "statd/probes/probes.h"
#include "statd/observer/observer.h"
#include "statd/offer/features.h"
#include "statd/offer/health.h"
#include "statd/offer/offer.h"
#include "statd/offer/reach.h"
#include "statd/reconfigure/config_file.h"
#include "statd/reconfigure/empty_pools.h"
#include "statd/reconfigure/outside_limits.h"
#include "statd/reconfigure/reconfigure.h"
#include "statd/rpc.h"
#include "statd/status/judge.h"
#include "statd/status/query.h"
#include "statd/status/scrape.h"
#include "statd/status/traffic.h"
#include "statd/store/store_kube.h"

#define RUNTIME_DIR_MODE 0755

static bool changes_pods_or_addresses(const struct table_commit *commit)
{
	ARRAY_FOR_EACH (const struct table_change, change, commit->changes, commit->n_changes) {
		const struct alloc_row *row =
			change->new_rec ? change->new_rec : change->old_rec;

		if (!change->new_rec || !change->old_rec || config_interface(row->config)->address_pool)
			return true;
	}
	return false;
}

static void on_table_changed(void *ctx, const struct table_commit *commit)
{
	struct statd *s = ctx;

	query_tell(s, commit);
	if (s->ready &&
		commit->table == s->tables.allocations) /* before, rows are only restored */
		history_changed(&s->history, commit);
	if (commit->table == s->tables.allocations && changes_pods_or_addresses(commit))
		config_status_changed(&s->cluster.status);
	if (commit->table == s->tables.allocations)
		health_changed(s, commit);
	if (commit->table == s->tables.allocations)
		run_follow_leases(s, commit);
	publisher_changed(&s->publisher, commit);
}

static void on_devices_changed(void *ctx)
{
	health_tell(ctx);
	inspection_see_carriers(ctx);
	empty_pools_update(ctx);
	examples_update(ctx);
}

static void on_limited(void *ctx)
{
	struct statd *s = ctx;

	config_status_changed(&s->cluster.status);
}

/* --- ready -------------------------------------------------------------------------------- */

static void check_ready(struct statd *s)
{
	struct empty none = {};

	config_status_changed(&s->cluster.status);
	if (s->ready || s->stopping || !table_is_initialized(s->tables.devices) ||
		!table_is_initialized(s->tables.allocations) || !audit_complete(s))
		return;
	s->ready = true;
	LOG(INFO, NO_FIELDS, "device and allocation tables initialized");
	config_file_show_ready(s);
	rpc_notify(peer_conn(&s->peers, PEER_DRAPLUGIND), API_FRONT_READY, &none);
	rpc_notify(peer_conn(&s->peers, PEER_NRIHOOKD), API_FRONT_READY, &none);
	rpc_notify(peer_conn(&s->peers, PEER_IPAM_DHCP), API_FRONT_READY, &none);
	offer_update(s);
	examples_update(s);
	outside_limits_report(s);
	settle_descriptions(s);
	run_adopt(s);
}

static void serve(struct statd *s, enum statd_socket which)
{
	s->servers[which] =
		rpc_server_new(s->loop, &s->socket_fds[which], &statd_listen[which], s);
}

static void on_restored(struct statd *s)
{
	if (s->stopping)
		return;
	free(take_ptr(s->waiting));
	serve(s, SOCKET_MANAGER);
	if (peer_conn(&s->peers, PEER_DRAPLUGIND))
		settle_files(s);
	if (peer_conn(&s->peers, PEER_IPAM_DHCP))
		renewals_soon(s, NULL);
	daemon_status("waiting for the managers");
	check_ready(s);
}

/* --- opening ------------------------------------------------------------------------------ */

/* group is a name or number; NULL: use gid. */
[[nodiscard]] static int open_socket(
	struct statd *s, enum statd_socket which, const char *group, gid_t gid, struct err *err)
{
	cleanup_free char *path =
		xasprintf("%s/%s", s->options->runtime_dir, statd_listen[which].name);

	s->socket_fds[which] = daemon_inherited_fd(statd_listen[which].name);
	if (s->socket_fds[which] >= 0)
		return 0;
	if (group && group_parse(group, &gid, err) < 0)
		return -1;
	s->is_restart |= access(path, F_OK) == 0;
	s->socket_fds[which] = rpc_bind(path, gid, err);
	return s->socket_fds[which] < 0 ? -1 : 0;
}

[[nodiscard]] static int open_sockets(struct statd *s, gid_t front, struct err *err)
{
	const gid_t same = (gid_t)-1; /* the group of the process */

	if (mkdir(s->options->runtime_dir, RUNTIME_DIR_MODE) == 0)
		(void)chmod(s->options->runtime_dir,
			RUNTIME_DIR_MODE); /* the umask restricts mkdir() */
	else if (errno != EEXIST)
		return err_errno(err, errno, "runtime directory %s", s->options->runtime_dir);
	if (open_socket(s, SOCKET_MANAGER, s->options->manager_group, same, err) < 0 ||
		open_socket(s, SOCKET_FRONT, NULL, front, err) < 0)
		return -1;
	return open_socket(s, SOCKET_QUERY, s->options->query_group, same, err);
}

/* A Unix socket is for the same clients as query.sock. */
[[nodiscard]] static int open_metrics(struct statd *s, struct err *err)
{
	gid_t group = (gid_t)-1;

	if (!s->options->metrics_address)
		return s->options->metrics_traffic
			       ? err_set(err, ERR_INVALID,
					 "--metrics-traffic needs --metrics-address")
			       : 0;
	if (s->options->query_group && group_parse(s->options->query_group, &group, err) < 0)
		return -1;
	s->metrics_endpoint = metrics_endpoint_open(s->options->metrics_address, group, err);
	if (s->metrics_endpoint && s->options->metrics_traffic)
		metrics_endpoint_defer(s->metrics_endpoint, traffic_collect);
	return s->metrics_endpoint ? 0 : -1;
}

static void expect_peers(struct statd *s)
{
	for (int m = 0; manager_types[m]; m++) {
		cleanup_free char *initializer = schema_initializer(manager_types[m]);

		if (!config_section(&s->config, manager_types[m]))
			continue;
		table_expect(s->tables.devices, initializer);
		s->peers.peer[m].expected = true;
	}
	for (int r = PEER_NETNSD; r < PEER_ROLE_MAX; r++)
		if (!s->options->standalone || (r != PEER_DRAPLUGIND && r != PEER_NRIHOOKD))
			s->peers.peer[r].expected = true;
	expect_address_peers(s);
}

/* Without `given`, the usual name is used; if that has no ID, no user can have the role. */
[[nodiscard]] static int find_user(struct statd *s, enum peer_role role, const char *given,
	const char *usual, struct err *err)
{
	struct identity id;

	if (daemon_user_parse(given ? given : usual, &id, err) < 0)
		return given ? err_wrap(err, "--%s-user", peer_role_name(role)) : 0;
	s->peers.peer[role].has_user = true;
	s->peers.peer[role].uid = id.uid;
	return 0;
}

[[nodiscard]] static int find_groups(struct statd *s, struct err *err)
{
	for (int r = 0; r < PEER_DRAPLUGIND; r++) {
		const char *program = peer_role_name((enum peer_role)r);

		if (program && process_group_find(program, &s->peers.peer[r].group, err) < 0)
			return -1;
	}
	return 0;
}

[[nodiscard]] static int find_users(struct statd *s, struct err *err)
{
	if (find_user(s, PEER_DRAPLUGIND, s->options->draplugind_user, "netclaim-dra", err) < 0)
		return -1;
	if (find_user(s, PEER_IPAM_DHCP, s->options->ipam_dhcp_user, "netclaim-dhcp", err) < 0)
		return -1;
	return find_user(s, PEER_NRIHOOKD, s->options->nrihookd_user, "netclaim-nri", err);
}

/* The group front permits nrihookd to look up its pods in the state directory. */
[[nodiscard]] static int open_records(
	struct statd *s, const struct identity *who, gid_t front, struct err *err)
{
	const struct statd_options *o = s->options;
	cleanup_free char *path =
		o->state_dir ? xstrdup(o->state_dir) : xasprintf("%s/state", o->runtime_dir);

	return records_open(&s->records, path, who, front, err);
}

int statd_open(struct statd *s, uv_loop_t *loop, const struct statd_options *options,
	const struct identity *who, struct err *err)
{
	gid_t front = geteuid() == 0 ? who->gid : getegid();

	*s = (struct statd){.loop = loop, .options = options, .started_ms = wall_ms()};
	for (int i = 0; i < SOCKET_MAX; i++)
		s->socket_fds[i] = -1;
	if (options->config && config_file_open(s, err) < 0)
		return -1;
	if (cluster_open(&s->cluster, options, &s->config, err) < 0)
		return -1;
	if (options->claims_dir && !(s->store = store_dir_new(loop, options->claims_dir, err)))
		return -1;
	tables_init(&s->tables);
	table_expect(s->tables.allocations, INITIALIZER_RESTORE);
	peers_init(&s->peers);
	if (find_users(s, err) < 0 || find_groups(s, err) < 0)
		return -1;
	if (options->front_group && group_parse(options->front_group, &front, err) < 0)
		return -1;
	if (open_sockets(s, front, err) < 0 || open_metrics(s, err) < 0)
		return -1;
	return open_records(s, who, front, err);
}

/* --- configured --------------------------------------------------------------------------- */

static void on_complete(void *ctx)
{
	struct statd *s = ctx;

	reconfigure_begin(s);
	expect_peers(s);
	if (!s->store)
		s->store = store_kube_new(s->loop, s->cluster.kube, s->config.node_name);
	s->store->driver_name = s->config.spec.driver_name;
	s->events.kube = s->cluster.kube;
	s->events.driver_name = s->config.spec.driver_name;
	s->events.node_name = s->config.node_name;
	s->configured = true;
	serve(s, SOCKET_FRONT);
	statd_wait_for(s, "the allocations, which are being read from the store");
	restore_begin(s);
}

static void on_connected(void *ctx)
{
	struct statd *s = ctx;
	const char *driver = s->config.spec.driver_name, *node = s->config.node_name;
	struct err err;

	if (s->stopping)
		return;
	if (s->options->claims_dir)
		s->sink = slice_sink_dir_new(
			s->loop, s->options->claims_dir, &s->tables, driver, node, &err);
	else
		s->sink = slice_sink_kube_new(s->loop, s->cluster.kube, &s->tables, driver,
			node, s->cluster.node_uid);
	if (!s->sink) {
		LOG(ERROR, FIELDS(F("err", err.message)), "cannot publish ResourceSlices");
		daemon_fail(&s->daemon);
		return;
	}
	s->sink->is_sorted = s->cluster.sorts_slices;
	features_ask(s);
	offer_update(s);
}

static bool has_records(void *ctx)
{
	struct statd *s = ctx;

	return records_are_current(&s->records);
}

static void on_no_cluster(void *ctx)
{
	struct statd *s = ctx;

	daemon_fail(&s->daemon);
}

static const struct cluster_owner cluster_owner = {
	.complete = on_complete,
	.connected = on_connected,
	.has_records = has_records,
	.waiting = statd_wait_for,
	.failed = on_no_cluster,
	.reconfigure = reconfigure_apply,
	.judge = judge_config,
};

/* --- starting and stopping ---------------------------------------------------------------- */

/* Lets peers connect. Only now do they see statd's user as the owner of the socket; before it
 * was root. */
static void admit_peers(struct statd *s)
{
	struct err err;

	for (int i = 0; i < SOCKET_MAX; i++)
		if (rpc_admit(s->socket_fds[i], &err) < 0)
			LOG(ERROR,
				FIELDS(F("socket", statd_listen[i].name),
					F("err", err.message)),
				"cannot accept connections");
}

static void close_all(struct statd *s)
{
	table_unwatch(s->watches[0]);
	table_unwatch(s->watches[1]);
	observer_close(s);
	traffic_close(s);
	examples_close(s);
	reach_close(s);
	for (int i = 0; i < SOCKET_MAX; i++) {
		rpc_server_free(take_ptr(s->servers[i]));
		close_fd(&s->socket_fds[i]);
	}
	run_close(s);
	metrics_endpoint_close(take_ptr(s->metrics_endpoint));
	queue_close(s);
	probes_close(s); /* after the inspections, which cancel their orders */
	strlist_fini(&s->goals.unjudged);
	status_queue_close(&s->status);
	offer_close(s);
	publisher_close(&s->publisher);
	store_free(take_ptr(s->store));
	slice_sink_free(take_ptr(s->sink));
	cluster_close(&s->cluster);
}

static void on_settled(void *ctx, const char *claim_uid)
{
	record_write_or_log(ctx, claim_uid);
}

static void on_services_changed(void *ctx)
{
	settle_descriptions(ctx);
}

static void on_claim_gone(void *ctx, const char *claim_uid)
{
	settle_gone(ctx, claim_uid);
}

void statd_start(struct statd *s)
{
	static const struct statd_life life = {
		.restored = on_restored, .check_ready = check_ready, .idle = close_all};

	s->life = &life;
	admit_peers(s);
	queue_init(s, runner_run);
	status_queue_init(&s->status, s->loop, &s->store, on_settled, s);
	s->status.gone = on_claim_gone;
	publisher_init(&s->publisher, s->loop, &s->tables, &s->config.spec);
	filtered_offers_load(&s->publisher.filtered, s->records.dir_fd);
	offer_init(s);
	s->service_subnets = (struct service_subnets){.changed = on_services_changed, .ctx = s};
	s->publisher.changed = on_devices_changed;
	s->publisher.limited = on_limited;
	s->publisher.ctx = s;
	s->watches[0] = table_watch(s->tables.devices, on_table_changed, s);
	s->watches[1] = table_watch(s->tables.allocations, on_table_changed, s);
	observer_start(s);
	serve(s, SOCKET_QUERY);
	metrics_endpoint_start(s->metrics_endpoint, s->loop, scrape, s);
	daemon_ready(&s->daemon);
	cluster_begin(&s->cluster, s->loop, s->records.dir_fd, &cluster_owner, s);
}

static void on_last_report(
	void *ctx, const struct kube_error *error UNUSED, const json_t *object UNUSED)
{
	statd_job_end(ctx);
}

void statd_stop(void *ctx)
{
	struct statd *s = ctx;

	s->stopping = true;
	if (config_status_report_freed(&s->cluster.status, on_last_report, s))
		statd_job_begin(s);
	retries_stop(&s->goals.retries);
	service_subnets_stop(&s->service_subnets);
	cluster_stop(&s->cluster);
	publisher_stop(&s->publisher);
	s->events.kube = NULL;
	if (s->n_jobs == 0)
		close_all(s);
}

void statd_fini(struct statd *s)
{
	query_forget_all(s);
	sandbox_drop_all(&s->sandboxes);
	status_queue_fini(&s->status);
	records_close(&s->records);
	strmap_fini(&s->unprepared);
	strlist_fini(&s->broken);
	strlist_fini(&s->unrecorded);
	strmap_fini(&s->broken_devices);
	address_turns_fini(&s->address_turns);
	service_subnets_fini(&s->service_subnets);
	strlist_fini(&s->from_status);
	free(s->waiting);
	history_fini(&s->history);
	cluster_fini(&s->cluster);
	reconfigure_fini(s);
	config_file_fini(s);
	peers_fini(&s->peers);
	tables_fini(&s->tables);
	config_fini(&s->config);
}
