/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The methods that statd serves, one table per socket. Each handler validates, calls and
 * replies. The socket that a peer can open determines its methods.
 */
#include "statd/rpc.h"

#include <sys/stat.h>
#include <unistd.h>

#include "common/base/log.h"
#include "statd/allocations/addresses.h"
#include "statd/goals/handover.h"
#include "statd/offer/examples.h"
#include "statd/status/diagnosis.h"
#include "statd/upkeep/renewals.h"
#include "statd/goals/remote_cpus.h"
#include "statd/goals/requests.h"
#include "statd/goals/unserved.h"
#include "statd/goals/run.h"
#include "statd/goals/sandboxes.h"
#include "statd/upkeep/settle.h"
#include "statd/node/node.h"
#include "statd/offer/health.h"
#include "statd/offer/offer.h"
#include "statd/reconfigure/address_plugins.h"
#include "statd/reconfigure/config_file.h"
#include "statd/reconfigure/empty_pools.h"
#include "statd/reconfigure/reconfigure.h"
#include "statd/status/query.h"
#include "statd/status/traffic.h"
#include "statd/store/manager_record.h"
#include "statd/tables/inventory.h"

/* Limits of connections for each socket: netclaim's processes and a few that are restarting;
 * for queries, people and monitoring. */
#define MAX_MANAGER_CONNS 16
#define MAX_FRONT_CONNS   (8 + 256) /* and a command each, see run.c */
#define MAX_FRONT_OF_UID  8 /* draplugind or nrihookd, which may be compromised */
#define MAX_QUERY_CONNS   64
#define MAX_QUERY_OF_UID  16
/* Limits for one message: a query only names a table, but a runtime may list thousands of
 * pods. */
#define MAX_QUERY_BYTES   (64u << 10)
#define MAX_FRONT_BYTES   (4u << 20)
/* For a watcher that is slow for a moment. A full table is larger, but one message may always
 * wait. */
#define MAX_QUERY_UNREAD  (4u << 20)
/* For the answers to some thousand claims. A compromised draplugind or nrihookd has MAX_FRONT_OF_UID
 * connections, and may not fill the memory of statd's container with them. */
#define MAX_FRONT_UNREAD  (4u << 20)

static void on_close(void *ctx, struct rpc_conn *conn, const char *reason)
{
	struct statd *s = ctx;
	const enum peer_role role = peer_disconnected(&s->peers, conn, reason);

	if (role == PEER_IPAM_DHCP && table_is_initialized(s->tables.allocations))
		renewals_soon(s, NULL);
	if (role != PEER_NONE) {
		config_status_changed(&s->cluster.status);
		offer_update(s);
		return;
	}
	for (int m = 0; manager_types[m]; m++)
		if (s->sleepers[m] == conn)
			s->sleepers[m] = NULL;
	run_disconnected(s, conn);
	query_forget(s, conn);
}

static void on_answered(
	void *ctx, enum api_method method, enum err_kind result, uint64_t took_ns)
{
	struct statd *s = ctx;

	metrics_answered(&s->metrics, method, result, took_ns);
}

/* --- manager.sock ------------------------------------------------------------------------- */

/* A manager that gets ERR_UNAVAILABLE keeps its connection and waits until statd closes it (reconfigure.c). Only one process
 * can wait for each role; another one is refused, and tries again by itself. */
static void let_sleep(struct statd *s, enum peer_role role, struct rpc_call *call)
{
	struct rpc_conn *conn = rpc_call_conn(call), *other = s->sleepers[role];
	struct err err;

	if (peer_check_user(&s->peers, role, conn, &err) < 0) {
		rpc_reply_err(call, &err);
		return;
	}
	if (!other || !rpc_conn_is_alive(other))
		s->sleepers[role] = conn;
	rpc_refuse(call, s->sleepers[role] == conn ? ERR_UNAVAILABLE : ERR_CONFLICT,
		"this manager is not enabled in spec.deviceManagerConfigs of the configuration");
}

static void serve_manager_hello(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct manager_hello *hello = request;
	struct manager_hello_result result = {};
	struct statd *s = ctx;
	enum peer_role role = peer_role_of_manager(hello->type);
	cleanup_free struct packed *record = NULL;
	json_auto_t *none = json_object();
	struct err err;

	if (role == PEER_NONE) {
		rpc_refuse(call, ERR_INVALID, "there is no manager of this type");
	} else if (role < PEER_NETNSD && !manager_is_wanted(s, role)) {
		let_sleep(s, role, call);
	} else if (peer_connected(&s->peers, role, rpc_call_conn(call), hello->version, &err) < 0) {
		rpc_reply_err(call, &err);
	} else {
		json_t *section = role < PEER_NETNSD ? config_given(&s->config, manager_types[role]) : NULL;

		if (role < PEER_NETNSD) {
			result = pools_for_managers(&s->config.spec.pools);
			record = manager_record_read(&s->records, manager_types[role]);
			result.record = record;
		}
		result.config = section ? section : none;
		str_replace(&s->peers.peer[role].left_open, hello->left_open);
		rpc_reply(call, &result, NULL);
		if (role < PEER_NETNSD) {
			reconfigure_done(s, role);
			handover_start(s, role);
		} else if (role == PEER_NETNSD) {
			examples_update(s);
		} else if (role == PEER_IPAM_CNI) {
			addresses_keep(s);
			addresses_check_plugins(s);
		} else if (role == PEER_NETNSD_DHCP) {
			renewals_soon(s, NULL);
		}
		if (role >= PEER_NETNSD) /* a manager cannot serve yet */
			retries_wake(&s->goals.retries, WAKE_PEER);
		config_status_changed(&s->cluster.status);
	}
}

static void serve_manager_devices(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct device_list *list = request;
	struct statd *s = ctx;
	enum peer_role role = peer_role_of_conn(&s->peers, rpc_call_conn(call));
	const struct device_list nothing = {};
	struct empty none = {};
	char count[16];
	size_t n_spare = 0;

	if (role == PEER_NONE || role >= PEER_NETNSD) {
		rpc_refuse(call, ERR_CONFLICT, "call manager.hello first");
		return;
	}
	if (!config_section(&s->config, manager_types[role]))
		list = &nothing; /* it only frees what was prepared while it was enabled */
	/* The commit checks each device and finds its pool. The fronts register meanwhile; their calls come after it. */
	db_begin(s->tables.db);
	inventory_report(&s->tables, manager_types[role], list);
	LIST_FOR_EACH (const struct device, device, &list->devices)
		n_spare += device->form.set && device->form.v == FORM_SPARE;
	(void)snprintf(count, sizeof(count), "%zu device%s", list->devices.n - n_spare,
		plural(list->devices.n - n_spare));
	peer_set_state(&s->peers, role, "published", count);
	peer_set_notes(&s->peers, role, &list->notes, &list->lacks);
	LOG(INFO, FIELDS(F("manager", peer_role_name(role)), F("devices", count)),
		"inventory published");
	s->life->check_ready(s);
	db_commit(s->tables.db);
	empty_pools_update(s);
	examples_update(s);
	settle_parents(s);
	rpc_reply(call, &none, NULL);
	retries_wake(&s->goals.retries, WAKE_PEER);
}

static void serve_manager_news(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct device_appeared *device = request;
	struct statd *s = ctx;
	enum peer_role role = peer_role_of_conn(&s->peers, rpc_call_conn(call));

	if (role == PEER_NONE || role >= PEER_NETNSD || s->stopping)
		return;
	if (rpc_call_method(call) == API_MANAGER_APPEARED)
		handover_appeared(s, role, device->name);
	else
		handover_suspects(s, role, device->name);
}

static void serve_manager_record(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct manager_record *r = request;
	struct statd *s = ctx;
	const enum peer_role role = peer_role_of_conn(&s->peers, rpc_call_conn(call));
	const struct empty none = {};
	struct err err;

	if (role == PEER_NONE || role >= PEER_NETNSD || !manager_types[role]->keeps_record)
		rpc_refuse(call, ERR_CONFLICT,
			"only a manager that has a record can call it, after manager.hello");
	else if (manager_record_write(&s->records, manager_types[role], r->record, &err) < 0)
		rpc_reply_err(call, &err);
	else
		rpc_reply(call, &none, NULL);
}

static const struct rpc_service manager_services[] = {
	{API_MANAGER_HELLO, serve_manager_hello},
	{API_MANAGER_DEVICES, serve_manager_devices},
	{API_MANAGER_APPEARED, serve_manager_news},
	{API_MANAGER_SUSPECTS, serve_manager_news},
	{API_MANAGER_RECORD, serve_manager_record},
};

/* --- front.sock --------------------------------------------------------------------------- */

static void serve_front_hello(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct front_hello *hello = request;
	struct statd *s = ctx;
	const struct node_config_spec *spec = &s->config.spec;
	enum peer_role role = peer_role_of_front(hello->role);
	struct front_hello_result result = {
		.driver_name = spec->driver_name,
		.node_name = s->config.node_name,
		.retry_interval_ms = {spec->retry_interval_s.v * 1000, true},
		.registration_timeout_ms = {spec->registration_timeout_s.v * 1000, true},
		.max_attempts = {spec->max_attempts.v, true},
		.ready = {s->ready, true},
		.state_dev = {s->records.dev, true},
		.state_ino = {s->records.ino, true},
	};
	struct stat netns;
	struct err err;

	if (stat("/proc/self/ns/net", &netns) == 0) {
		result.netns_dev = (struct rec_int){(int64_t)netns.st_dev, true};
		result.netns_ino = (struct rec_int){(int64_t)netns.st_ino, true};
	}
	if (role == PEER_NONE) {
		rpc_refuse(call, ERR_INVALID, "unknown role");
		return;
	}
	if (peer_connected(&s->peers, role, rpc_call_conn(call), hello->version, &err) < 0) {
		rpc_reply_err(call, &err);
		return;
	}
	str_replace(&s->peers.peer[role].left_open, hello->left_open);
	rpc_reply(call, &result, NULL);
	if (!table_is_initialized(s->tables.allocations))
		return;
	if (role == PEER_DRAPLUGIND) {
		health_tell_anew(s);
		settle_files(s);
	}
	if (role == PEER_IPAM_DHCP)
		renewals_soon(s, NULL);
	retries_wake(&s->goals.retries, WAKE_PEER);
	offer_update(s);
}

static void serve_front_state(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct front_state *state = request;
	struct statd *s = ctx;
	enum peer_role role = peer_role_of_conn(&s->peers, rpc_call_conn(call));

	if (role < PEER_DRAPLUGIND)
		return;
	peer_set_state(&s->peers, role, state->state, state->detail);
	if (peer_is_registered(&s->peers.peer[role]))
		retries_wake(&s->goals.retries, WAKE_PEER);
	config_status_changed(&s->cluster.status);
	offer_update(s);
}

/* Ends the call if it returns false. */
static bool is_serving(const struct statd *s, struct rpc_call *call)
{
	if (s->stopping)
		rpc_call_drop(call); /* the peer repeats it to the next statd */
	else if (!s->ready)
		rpc_refuse(call, ERR_UNAVAILABLE,
			"statd is not ready yet; 'statctl status' shows what is missing");
	return !s->stopping && s->ready;
}

/* Whether to serve a call that changes something: it must come from the process that the method
 * is declared for, and both tables must be initialised. Before, an unknown device could be
 * given out twice, or be missed. */
static bool working(const struct statd *s, struct rpc_call *call, enum api_method method)
{
	const enum peer_role role = peer_role_of_front(api_method_info(method)->from);
	struct err err;

	if (peer_check_user(&s->peers, role, rpc_call_conn(call), &err) < 0) {
		rpc_reply_err(call, &err);
		return false;
	}
	return is_serving(s, call);
}

static void serve_claim_prepare(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	if (working(ctx, call, API_CLAIM_PREPARE))
		prepare_start(ctx, call, request, false);
}

static void serve_claim_unprepare(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	if (working(ctx, call, API_CLAIM_UNPREPARE))
		unprepare_start(ctx, call, request);
}

static void serve_pod_attach(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	const struct pod_attach *pod = request;

	if (!working(ctx, call, API_POD_ATTACH))
		return;
	pod_is_present(ctx, pod->pod_uid);
	unserved_check(ctx, call, pod, &fds[0]);
}

static void serve_pod_detach(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	if (working(ctx, call, API_POD_DETACH))
		detach_start(ctx, call, request);
}

static void serve_pod_sync(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	struct pod_sync_result result = {};

	if (!working(ctx, call, API_POD_SYNC))
		return;
	pods_sync(ctx, request, &result);
	rpc_reply(call, &result, NULL);
	rec_fini(api_method_info(API_POD_SYNC)->result, &result);
}

static void serve_pod_check(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct pod_ref *pod = request;
	struct pod_check_result result;

	if (!working(ctx, call, API_POD_CHECK))
		return;
	pod_is_present(ctx, pod->pod_uid);
	pod_check(ctx, pod, &result);
	rpc_reply(call, &result, NULL);
}

static void serve_container_numa(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	struct statd *s = ctx;

	if (peer_role_of_conn(&s->peers, rpc_call_conn(call)) == PEER_NRIHOOKD && !s->stopping)
		remote_cpus_check(s, request);
}

/* Whether the caller is root on the host. The managers are root as well, but in groups of their own. */
static bool is_from_administrator(struct rpc_call *call)
{
	const struct rpc_peer *who = rpc_conn_peer(rpc_call_conn(call));

	return who->uid == geteuid() || (who->uid == 0 && who->gid == 0);
}

static bool may_run(const struct statd *s, struct rpc_call *call)
{
	if (!s->stopping && !is_from_administrator(call)) {
		rpc_refuse(call, ERR_CONFLICT, "only root can run a command with devices");
		return false;
	}
	return is_serving(s, call);
}

static void serve_run_start(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	if (may_run(ctx, call))
		run_start(ctx, call, request, &fds[0]);
}

static void serve_run_end(void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	if (may_run(ctx, call))
		run_end(ctx, call, request);
}

/* Also before statd is ready: the new file may be what it waits for. */
static void serve_config_reload(void *ctx, struct rpc_call *call, const void *request, int *fds)
{
	struct statd *s = ctx;

	if (!is_from_administrator(call))
		rpc_refuse(call, ERR_CONFLICT, "only root can reload the configuration");
	else if (s->stopping || !table_is_initialized(s->tables.allocations))
		rpc_refuse(call, ERR_UNAVAILABLE, "statd is starting or stopping");
	else
		config_file_reload(s, call, request, fds[0]);
}

static void serve_address_lost(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct address_lost *news = request;
	struct statd *s = ctx;

	if (peer_role_of_conn(&s->peers, rpc_call_conn(call)) != PEER_IPAM_DHCP || s->stopping)
		return;
	settle_lease(s, news);
	renewals_await_end(s, news->seconds);
}

static const struct rpc_service front_services[] = {
	{API_FRONT_HELLO, serve_front_hello},
	{API_FRONT_STATE, serve_front_state},
	{API_CLAIM_PREPARE, serve_claim_prepare},
	{API_CLAIM_UNPREPARE, serve_claim_unprepare},
	{API_POD_ATTACH, serve_pod_attach},
	{API_POD_DETACH, serve_pod_detach},
	{API_POD_SYNC, serve_pod_sync},
	{API_POD_CHECK, serve_pod_check},
	{API_CONTAINER_NUMA, serve_container_numa},
	{API_RUN_START, serve_run_start},
	{API_RUN_END, serve_run_end},
	{API_CONFIG_RELOAD, serve_config_reload},
	{API_ADDRESS_LOST, serve_address_lost},
};

/* --- query.sock --------------------------------------------------------------------------- */

static void serve_history(
	void *ctx, struct rpc_call *call, const void *request UNUSED, int *fds UNUSED)
{
	const struct statd *s = ctx;
	struct history_result result;

	history_list(&s->history, &result);
	rpc_reply(call, &result, NULL);
	free(result.entries.v);
}

static const struct rpc_service query_services[] = {
	{API_TABLE_LIST, query_list},
	{API_TABLE_WATCH, query_watch},
	{API_STATUS, query_status},
	{API_POOLS, query_pools},
	{API_CONFIG, query_config},
	{API_HISTORY, serve_history},
	{API_MONITORS, query_monitors},
	{API_TRAFFIC, traffic_query},
	{API_DIAGNOSE, diagnosis_serve},
};

const struct rpc_listen statd_listen[SOCKET_MAX] = {
	[SOCKET_MANAGER] = {.name = "manager.sock",
		.services = manager_services,
		.n_services = ARRAY_SIZE(manager_services),
		.max_conns = MAX_MANAGER_CONNS,
		.answers_have_fds = true, /* netns.socket */
		.events = {.on_close = on_close}},
	[SOCKET_FRONT] = {.name = "front.sock",
		.services = front_services,
		.n_services = ARRAY_SIZE(front_services),
		.any_uid = true, /* draplugind and nrihookd have users of their own */
		.max_conns = MAX_FRONT_CONNS,
		.max_conns_of_uid = MAX_FRONT_OF_UID,
		.max_message = MAX_FRONT_BYTES,
		.max_unread = MAX_FRONT_UNREAD,
		.events = {.on_close = on_close, .on_answered = on_answered}},
	[SOCKET_QUERY] = {.name = "query.sock",
		.services = query_services,
		.n_services = ARRAY_SIZE(query_services),
		.any_uid = true,
		.max_conns = MAX_QUERY_CONNS,
		.max_conns_of_uid = MAX_QUERY_OF_UID,
		.max_message = MAX_QUERY_BYTES,
		.max_unread = MAX_QUERY_UNREAD,
		.events = {.on_close = on_close}},
};
