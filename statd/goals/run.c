/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Devices for a command, on a host without Kubernetes: netclaim-run asks for them.
 *
 *	run.start:                     ALLOCATE ─▶ PREPARE ×n ─▶ ATTACH ─▶ answer
 *	run.end, or its connection ends: DETACH ─▶ UNPREPARE ×n ─▶ claims removed
 *
 * To the goals the command is a pod. Its connection stands for it: when netclaim-run ends, however
 * it ends, the devices are given back, and that is repeated until it succeeds. When statd ends the command
 * keeps its devices: the next statd finds them in its records and waits for netclaim-run, which connects
 * again and repeats its run.start. A boot ends the command, so its claim is removed then.
 * Only the addresses of its name are kept: addresses/remembered.h.
 */
#include "statd/goals/run.h"

#include <string.h>
#include <utlist.h>

#include "common/base/log.h"
#include "statd/plan/claim_allocate.h"
#include "statd/plan/claim_follow.h"
#include "statd/goals/requests.h"
#include "statd/goals/waiting_commands.h"
#include "statd/allocations/rows.h"

#define MAX_RUNS  256
#define RETURN_MS 20000 /* for netclaim-run, after a restart of statd */

struct run {
	struct run *prev, *next;
	struct statd *s;
	struct rpc_conn *conn; /* NULL: the command has ended, or has not connected again */
	struct rpc_call *call; /* run.start or run.end, until it is answered */
	char *name, *uid;
	struct strlist claims;  /* names, which are also their UIDs */
	struct strlist devices; /* that were chosen */
	struct strlist names;   /* claim_allocated_name() of its claims */
	struct run_result result;
	int netns_fd;
	size_t at; /* claim that is being prepared or unprepared */
	bool busy, ending;
	bool is_transient;  /* it is no service */
	bool is_waiting;    /* it has no devices, was refused before, and reports the cause itself */
	bool is_running;    /* the command may be using devices from an earlier statd */
	struct retry retry; /* gives the devices back */
};

static void give_back(struct run *run);

/* --- the list ----------------------------------------------------------------------------- */

/* Only where claims are files: in a cluster a user may name a namespace like ours. */
static bool serves_runs(const struct statd *s)
{
	return s->store->ops->add_claim != NULL;
}

static struct claim_ref claim_at(const struct run *run, size_t i)
{
	static char namespace[] = RUN_NAMESPACE;

	return (struct claim_ref){namespace, run->claims.v[i], run->claims.v[i]};
}

static void on_retry(struct retry *retry)
{
	give_back(container_of(retry, struct run, retry));
}

static struct run *run_new(struct statd *s, const char *name, const char *uid)
{
	struct run *run = NEW(struct run, .s = s, .netns_fd = -1);

	run->name = xstrdup(name);
	run->uid = xstrdup(uid);
	run->retry.run = on_retry;
	DL_APPEND(s->runs, run);
	return run;
}

static void run_free(struct run *run)
{
	DL_DELETE(run->s->runs, run);
	(void)retry_cancel(&run->s->goals.retries, &run->retry);
	rec_fini(api_method_info(API_RUN_START)->result, &run->result);
	strlist_fini(&run->claims);
	strlist_fini(&run->names);
	strlist_fini(&run->devices);
	close_fd(&run->netns_fd);
	free(run->name);
	free(run->uid);
	free(run);
}

static struct run *find_run(const struct statd *s, const char *uid)
{
	for (struct run *run = s->runs; run; run = run->next)
		if (strcmp(run->uid, uid) == 0)
			return run;
	return NULL;
}

static struct run *run_of_conn(const struct statd *s, const struct rpc_conn *conn)
{
	for (struct run *run = s->runs; run; run = run->next)
		if (conn && run->conn == conn)
			return run;
	return NULL;
}

/* While a run is busy statd does not close it. */
static void set_busy(struct run *run)
{
	run->busy = true;
	statd_job_begin(run->s);
}

/* The run may be freed afterwards, because statd was waiting for it. */
static void set_idle(struct run *run)
{
	run->busy = false;
	statd_job_end(run->s);
}

/* --- what a name keeps -------------------------------------------------------------------- */

/* The names that run count as the newest, so a power cut leaves the file in the right order. */
static void save_names(struct statd *s)
{
	cleanup_strlist struct strlist running = {};
	struct err err;

	for (const struct run *run = s->runs; run; run = run->next)
		strlist_add_all(&running, &run->names);
	remembered_set_in_use(&s->address_turns.remembered, &running);
	if (remembered_save(&s->address_turns.remembered, store_dir_fd(s->store), &err) < 0)
		LOG(WARN, FIELDS(F("err", err.message)),
			"cannot save the addresses of commands; they may get others after a reboot");
}

static void remember(const struct run *run)
{
	cleanup_remembered struct remembered present = {};
	struct statd *s = run->s;

	for (size_t i = 0; i < run->claims.n; i++)
		FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_CLAIM, run->claims.v[i])
			remembered_add_row(&present, row, run->is_transient);
	remembered_update(&s->address_turns.remembered, &present);
	save_names(s);
}

void run_follow_leases(struct statd *s, const struct table_commit *commit)
{
	ARRAY_FOR_EACH (const struct table_change, change, commit->changes, commit->n_changes) {
		const struct alloc_row *before = change->old_rec, *now = change->new_rec;
		const struct run *run;

		if (!before || !now || !now->leased || str_equal(before->leased, now->leased))
			continue;
		run = find_run(s, now->pod_uid);
		if (run && run->conn && !run->busy && !run->ending)
			remember(run);
	}
}

/* --- giving back -------------------------------------------------------------------------- */

static void returned(struct run *run)
{
	struct statd *s = run->s;
	struct empty none = {};

	LOG(INFO, FIELDS(F("pod", run->uid), F("name", run->name)),
		"a command has ended; its devices are back");
	if (run->call)
		rpc_reply(take_ptr(run->call), &none, NULL);
	run_free(run);
	save_names(s);
	statd_job_end(s);
}

static void try_later(struct run *run, const struct err *err)
{
	LOG(WARN, FIELDS(F("pod", run->uid), F("name", run->name), F("err", err->message)),
		"a command has ended, but a device cannot be freed yet; trying again");
	if (run->call)
		rpc_reply_err(take_ptr(run->call), err);
	retry_later(&run->s->goals.retries, &run->retry, PEER_NONE, RETRY_NO_LIMIT);
	set_idle(run);
}

static void unprepare_next(struct run *run);

static void on_unprepared(
	void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	struct run *run = ctx;
	const struct claim_ref claim = claim_at(run, run->at);

	if (err) {
		try_later(run, err);
		return;
	}
	run->s->store->ops->drop_claim(run->s->store, &claim);
	run->at++;
	unprepare_next(run);
}

static void unprepare_next(struct run *run)
{
	struct claim_ref claim;

	if (run->at == run->claims.n) {
		returned(run);
		return;
	}
	claim = claim_at(run, run->at);
	unprepare_start(run->s,
		rpc_call_local(run->s->loop, API_CLAIM_UNPREPARE, on_unprepared, run), &claim);
}

static void on_detached(
	void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	struct run *run = ctx;

	if (err)
		try_later(run, err);
	else
		unprepare_next(run);
}

static void give_back(struct run *run)
{
	run->ending = true;
	if (run->busy || run->s->stopping)
		return;
	set_busy(run);
	run->at = 0;
	(void)retry_cancel(&run->s->goals.retries, &run->retry);
	detach_start(run->s, rpc_call_local(run->s->loop, API_POD_DETACH, on_detached, run),
		&(struct pod_detach){.pod_uid = run->uid, .sandbox_id = run->uid});
}

/* --- starting ----------------------------------------------------------------------------- */

/* What was not in time for the look at a running command's devices, such as netnsd, may be when netclaim-run asks again. */
static void keep(struct run *run, const struct err *err)
{
	LOG(WARN, FIELDS(F("pod", run->uid), F("name", run->name), F("err", err->message)),
		"a command keeps its devices, which cannot be checked yet");
	strlist_fini(&run->devices); /* those without a row are chosen again */
	rpc_reply_err(take_ptr(run->call), err);
	set_idle(run);
}

/* What the run has got so far is given back. */
static void start_failed(struct run *run, const struct err *err)
{
	if (run->is_running && !run->ending) {
		keep(run, err);
		return;
	}
	waiting_command_refuse(run->s, run->conn, err->message);
	if (!run->is_waiting)
		LOG(WARN,
			FIELDS(F("pod", run->uid), F("name", run->name), F("err", err->message)),
			"a command does not get its devices");
	if (run->call)
		rpc_reply_err(take_ptr(run->call), err);
	run->ending = true;
	run->busy = false;
	give_back(run);
	statd_job_end(run->s);
}

/* To netclaim-run, ERR_INVALID is a mistake in the claim itself. What a later step refuses may
 * depend on the node, such as an MTU above that of the parent. */
static void step_failed(struct run *run, const struct err *err)
{
	struct err passing = *err;

	if (passing.kind == ERR_INVALID)
		passing.kind = ERR_INTERNAL;
	start_failed(run, &passing);
}

/* The command may have ended during a step, or statd may be stopping: the next statd continues. */
static bool is_over(struct run *run)
{
	struct err err;

	if (run->s->stopping) {
		rpc_call_drop(take_ptr(run->call));
		set_idle(run);
		return true;
	}
	if (!run->ending)
		return false;
	(void)err_set(&err, ERR_UNAVAILABLE, "the command has ended");
	start_failed(run, &err);
	return true;
}

/* The attach may have replaced an address that the prepare had chosen. */
static void take_addresses(struct run *run, const char *claim_uid)
{
	struct claim_prepare_result now;

	rows_result(&run->s->tables, claim_uid, &now);
	LIST_FOR_EACH (struct prepared_device, device, &run->result.devices)
		LIST_FOR_EACH (struct prepared_device, attached, &now.devices)
			if (str_equal(device->device, attached->device) &&
				str_equal(device->share_id, attached->share_id)) {
				strlist_fini(&device->addresses);
				strlist_add_all(&device->addresses, &attached->addresses);
			}
	rec_fini(&rec_claim_prepare_result, &now);
}

/* A pool's servers take the place of those of the lease. */
static void take_dns_servers(struct run *run, const char *claim_uid)
{
	struct strlist *to = &run->result.dns_servers;

	FOR_EACH_ALLOC_ROW_WITH (row, &run->s->tables, ALLOC_BY_CLAIM, claim_uid) {
		const struct pool *pool = pool_of_row(&run->s->config.spec, row);
		const struct strlist *servers = row->offer ? &row->offer->dns_servers : NULL;

		if (pool && pool->dns_servers.n > 0)
			servers = &pool->dns_servers;
		for (size_t i = 0; servers && i < servers->n && to->n < MAX_DNS_SERVERS; i++)
			strlist_add_once(to, servers->v[i]);
	}
}

static void on_attached(
	void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	struct run *run = ctx;

	if (err) {
		step_failed(run, err);
		return;
	}
	if (is_over(run))
		return;
	strlist_fini(&run->devices); /* they have rows now */
	for (size_t i = 0; i < run->claims.n; i++) {
		take_addresses(run, run->claims.v[i]);
		take_dns_servers(run, run->claims.v[i]);
	}
	remember(run); /* before the command can use an address */
	LIST_FOR_EACH (const struct network, network, &run->s->config.spec.networks)
		strlist_add_once(&run->result.networks, network->name);
	LOG(INFO, FIELDS(F("pod", run->uid), F("name", run->name)),
		"a command has its devices");
	waiting_command_end(run->s, run->conn);
	rpc_reply(take_ptr(run->call), &run->result, NULL);
	set_idle(run);
}

static void attach(struct run *run)
{
	const struct pod_attach pod = {.pod_uid = run->uid,
		.sandbox_id = run->uid,
		.pod_name = run->name,
		.pod_namespace = RUN_NAMESPACE};

	attach_start(run->s, rpc_call_local(run->s->loop, API_POD_ATTACH, on_attached, run),
		&pod, &run->netns_fd);
}

static void prepare_next(struct run *run);

static void take_devices(struct run *run, const struct claim_prepare_result *prepared)
{
	struct claim_prepare_result copy;

	rec_copy(&rec_claim_prepare_result, &copy, prepared);
	for (size_t i = 0; i < copy.devices.n; i++)
		LIST_ADD(&run->result.devices, copy.devices.v[i]);
	free(copy.devices.v); /* its elements have moved */
	free(copy.pod_claim_name);
}

static void on_prepared(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	struct run *run = ctx;

	if (err) {
		step_failed(run, err);
		return;
	}
	if (is_over(run))
		return;
	take_devices(run, result);
	run->at++;
	prepare_next(run);
}

static void prepare_next(struct run *run)
{
	struct claim_ref claim;

	if (run->at == run->claims.n) {
		attach(run);
		return;
	}
	claim = claim_at(run, run->at);
	prepare_start(run->s, rpc_call_local(run->s->loop, API_CLAIM_PREPARE, on_prepared, run),
		&claim, run->at + 1 == run->claims.n);
}

/* A claim that has devices already keeps them: netclaim-run has connected again. */
[[nodiscard]] static int allocate(struct run *run, const struct run_start *request, struct err *err)
{
	struct statd *s = run->s;
	cleanup_strlist struct strlist taken = {}, names = {};
	const struct allocate_rules rules = {
		.driver_name = s->config.spec.driver_name,
		.node_name = s->config.node_name,
		.tables = &s->tables,
		.pools = &s->config.spec.pools,
		.taken = &taken,
		.remembered = &s->address_turns.remembered,
		.warn_unknown = strcmp(s->options->unknown_parameters, "warn") == 0,
	};
	int r = 0;

	for (const struct run *other = s->runs; other; other = other->next) {
		strlist_add_all(&taken, &other->devices);
		if (other != run)
			strlist_add_all(&names, &other->names);
	}
	/* the devices of claims whose records cannot be read */
	LIST_FOR_EACH (const struct strmap_entry, device, &s->broken_devices)
		if (strlist_has(&s->broken, device->value))
			strlist_add(&taken, device->key);
	for (size_t i = 0; r == 0 && i < request->claims.n; i++) {
		cleanup_free char *name = xasprintf("%s-%zu", run->uid, i);
		const struct allocate_owner owner = {
			RUN_NAMESPACE, run->name, run->uid, name, &names};
		json_auto_t *claim = NULL;

		strlist_add_once(&run->claims, name);
		if (table_index_first(s->tables.allocations, ALLOC_BY_CLAIM, name))
			continue;
		r = claim_allocate(
			&rules, &owner, &request->claims.v[i], &claim, &run->devices, err);
		if (r < 0)
			break;
		strlist_add_once(&run->names, claim_allocated_name(claim));
		r = s->store->ops->add_claim(s->store, claim, err);
		strlist_add_all(&taken, &run->devices);
	}
	return r;
}

/* With a suffix to its name a service would get other addresses, so it waits for its predecessor. */
[[nodiscard]] static int check_name(const struct statd *s, const struct run_start *request, struct err *err)
{
	for (const struct run *other = s->runs; other; other = other->next)
		if (!request->is_transient.v && (other->ending || !other->conn) &&
			strlist_has(&other->names, request->name))
			return err_set(err, ERR_UNAVAILABLE,
				"the devices of the last command named %s are not free yet",
				request->name);
	return 0;
}

[[nodiscard]] static int check_start(const struct statd *s, const struct run *run,
	const struct rpc_conn *conn, struct err *err)
{
	size_t n = 0;
	const struct run *r;

	if (!serves_runs(s))
		return err_set(err, ERR_CONFLICT,
			"this node takes its claims from a cluster: start a pod there");
	if (run_of_conn(s, conn) && run_of_conn(s, conn) != run)
		return err_set(err, ERR_CONFLICT, "the connection has another command already");
	if (run && (run->ending || run->busy || (run->conn && run->conn != conn)))
		return err_set(err, ERR_BUSY, "a command with this UID is there already");
	DL_COUNT(s->runs, r, n);
	if (!run && n >= MAX_RUNS)
		return err_set(err, ERR_BUSY, "%d commands have devices already", MAX_RUNS);
	return 0;
}

void run_start(
	struct statd *s, struct rpc_call *call, const struct run_start *request, int *netns_fd)
{
	struct run *run = find_run(s, request->uid);
	struct err err;

	if (check_start(s, run, rpc_call_conn(call), &err) < 0 ||
		(!run && check_name(s, request, &err) < 0)) {
		rpc_reply_err(call, &err);
		return;
	}
	if (!run)
		run = run_new(s, request->name, request->uid);
	(void)retry_cancel(&run->s->goals.retries, &run->retry);
	run->conn = rpc_call_conn(call);
	run->call = call;
	str_replace(&run->name, request->name); /* an adopted run had none */
	run->is_transient = request->is_transient.v;
	run->is_waiting = request->is_waiting.v;
	run->is_running &= !run->is_waiting;
	close_fd(&run->netns_fd);
	run->netns_fd = take_fd(netns_fd);
	rec_fini(api_method_info(API_RUN_START)->result, &run->result);
	run->at = 0;
	if (!run->is_running)
		waiting_command_begin(s, run->conn, run->name);
	set_busy(run);
	if (allocate(run, request, &err) < 0)
		start_failed(run, &err);
	else
		prepare_next(run);
}

void run_end(struct statd *s, struct rpc_call *call, const struct run_end *request)
{
	struct run *run = run_of_conn(s, rpc_call_conn(call));
	struct empty none = {};

	if (!run && request->uid) /* after a restart, before its run.start was repeated */
		run = find_run(s, request->uid);
	if (!run) {
		rpc_reply(call, &none, NULL);
		return;
	}
	if (run->call) {
		rpc_refuse(call, ERR_BUSY, "run.start is not answered yet");
		return;
	}
	run->call = call;
	give_back(run);
}

/* --- the process and its connection ------------------------------------------------------- */

void run_disconnected(struct statd *s, const struct rpc_conn *conn)
{
	struct run *run = run_of_conn(s, conn);

	waiting_command_end(s, conn);
	if (!run)
		return;
	run->conn = NULL;
	if (!s->stopping)
		give_back(run);
}

/* The others are of an earlier boot, or were not prepared yet: then netclaim-run asks again. */
static void keep_recorded_claims(struct statd *s)
{
	cleanup_strlist struct strlist recorded = {};

	strlist_add_all(&recorded, &s->broken);
	for (const struct run *run = s->runs; run; run = run->next)
		strlist_add_all(&recorded, &run->claims);
	s->store->ops->prune_claims(s->store, RUN_NAMESPACE, &recorded);
}

void run_adopt(struct statd *s)
{
	if (!serves_runs(s))
		return;
	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		struct run *run = find_run(s, row->pod_uid);

		if (!row_is_of_command(s, row))
			continue;
		if (!run) {
			run = run_new(s, "unknown", row->pod_uid);
			/* The rows do not show it: a device in use names no sandbox if it needs
			 * no attach, or was restored from the claim's status. */
			run->is_running = true;
			LOG(INFO, FIELDS(F("pod", row->pod_uid)),
				"a command has devices; waiting for its netclaim-run");
		}
		strlist_add_once(&run->claims, row->claim_uid);
		if (row->pod_claim_name)
			strlist_add_once(&run->names, row->pod_claim_name);
		retry_in(&s->goals.retries, &run->retry, RETURN_MS);
	}
	save_names(s);
	keep_recorded_claims(s);
}

void run_close(struct statd *s)
{
	while (s->runs)
		run_free(s->runs);
	waiting_commands_fini(s);
}
