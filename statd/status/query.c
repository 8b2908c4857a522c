/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The methods of query.sock.
 *
 * A result consists of borrowed rows and is encoded at once: only the lists of names are
 * copied. A watcher receives the present rows and then every change, so that it misses none. If
 * it does not read, the RPC's limit for unsent data disconnects it.
 */
#include "statd/status/query.h"

#include <string.h>
#include <utlist.h>

#include "common/record/json_member.h"
#include "statd/cluster/cluster_id.h"
#include "statd/goals/waiting_commands.h"
#include "statd/plan/claim_capacity.h"
#include "common/wire/process.h"
#include "statd/cluster/credential.h"
#include "statd/status/judge_networks.h"
#include "statd/upkeep/renewals.h"
#include "statd/allocations/rows.h"
#include "statd/reconfigure/empty_pools.h"
#include "statd/reconfigure/outside_limits.h"
#include "statd/reconfigure/reconfigure.h"
#include "statd/status/address_notes.h"
#include "statd/status/failing_pods.h"
#include "statd/status/problem_notes.h"

struct query_watch {
	struct query_watch *next;
	struct rpc_conn *conn;
	const struct table *table; /* NULL: both */
};

/* --- rows --------------------------------------------------------------------------------- */

[[nodiscard]] static int find_table(
	const struct statd *s, const struct table_list *request, const struct table **ret, struct err *err)
{
	const char *name = request->table;

	*ret = NULL;
	if (!name)
		return 0;
	if (strcmp(name, TABLE_DEVICES) == 0)
		*ret = s->tables.devices;
	else if (strcmp(name, TABLE_ALLOCATIONS) == 0)
		*ret = s->tables.allocations;
	else
		return err_set(err, ERR_NOT_FOUND,
			"there is no table \"%s\"; the tables are %s, %s", name, TABLE_DEVICES,
			TABLE_ALLOCATIONS);
	return 0;
}

static bool tables_initialized(const struct statd *s)
{
	return table_is_initialized(s->tables.devices) &&
	       table_is_initialized(s->tables.allocations);
}

static void reply_rows(struct statd *s, struct rpc_call *call, const struct table *only)
{
	const struct tables *t = &s->tables;
	struct table_list_result r = {
		.revision = {(int64_t)db_revision(t->db), true},
		.initialized = {tables_initialized(s), true},
	};

	r.devices.v = xcalloc(table_count(t->devices), sizeof(*r.devices.v));
	r.allocations.v = xcalloc(table_count(t->allocations), sizeof(*r.allocations.v));
	if (!only || only == t->devices)
		FOR_EACH_DEVICE_ROW (row, t)
			if (device_is_listed(t, row))
				r.devices.v[r.devices.n++] = *row;
	if (!only || only == t->allocations)
		FOR_EACH_ALLOC_ROW (row, t)
			r.allocations.v[r.allocations.n++] = *row;
	rpc_reply(call, &r, NULL);
	free(r.devices.v);
	free(r.allocations.v);
}

void query_list(void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	struct statd *s = ctx;
	const struct table *table;
	struct err err;

	if (find_table(s, request, &table, &err) < 0)
		rpc_reply_err(call, &err);
	else
		reply_rows(s, call, table);
}

void query_monitors(void *ctx, struct rpc_call *call, const void *request UNUSED, int *fds UNUSED)
{
	struct statd *s = ctx;
	struct monitors_result r = {};

	r.monitors.v = xcalloc(table_count(s->tables.monitors), sizeof(*r.monitors.v));
	TABLE_FOR_EACH (row, s->tables.monitors)
		r.monitors.v[r.monitors.n++] = *monitor_row_of(row);
	rpc_reply(call, &r, NULL);
	free(r.monitors.v);
}

void query_config(void *ctx, struct rpc_call *call, const void *request UNUSED, int *fds UNUSED)
{
	struct statd *s = ctx;
	struct config_result r = {.spec = config_settings(&s->config), .cluster_id = xstrdup_opt(cluster_id(&s->cluster))};

	rpc_reply(call, &r, NULL);
	rec_fini(api_method_info(API_CONFIG)->result, &r);
}

/* --- watching ----------------------------------------------------------------------------- */

void query_watch(void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	struct statd *s = ctx;
	const struct table *table;
	struct err err;

	if (find_table(s, request, &table, &err) < 0) {
		rpc_reply_err(call, &err);
		return;
	}
	query_forget(s, rpc_call_conn(call));
	s->query_watches = NEW(struct query_watch, s->query_watches, rpc_call_conn(call), table);
	reply_rows(s, call, table);
}

void query_forget(struct statd *s, const struct rpc_conn *conn)
{
	struct query_watch *w;

	LL_SEARCH_SCALAR(s->query_watches, w, conn, conn);
	if (w)
		LL_DELETE(s->query_watches, w);
	free(w);
}

void query_forget_all(struct statd *s)
{
	while (s->query_watches)
		query_forget(s, s->query_watches->conn);
}

static void tell_change(const struct statd *s, struct rpc_conn *conn,
	const struct table_commit *commit, const struct table_change *change)
{
	const void *rec = change->new_rec ? change->new_rec : change->old_rec;
	bool devices = commit->table == s->tables.devices;
	struct table_event event = {
		.table = table_def(commit->table)->name,
		.revision = {(int64_t)commit->revision, true},
		.op = {change->op, true},
		.device = devices ? rec : NULL,
		.allocation = devices ? NULL : rec,
	};

	if (devices) {
		const bool was_listed = change->old_rec && device_is_listed(&s->tables, change->old_rec);
		const bool is_listed = change->new_rec && device_is_listed(&s->tables, change->new_rec);

		if (!was_listed && !is_listed)
			return;
		if (was_listed != is_listed)
			event.op.v = is_listed ? TABLE_INSERT : TABLE_DELETE;
	}
	rpc_notify(conn, API_TABLE_EVENT, &event);
}

void query_tell(struct statd *s, const struct table_commit *commit)
{
	for (const struct query_watch *w = s->query_watches; w; w = w->next)
		for (size_t i = 0; i < commit->n_changes; i++)
			if (!w->table || w->table == commit->table)
				tell_change(s, w->conn, commit, &commit->changes[i]);
}

/* --- status ------------------------------------------------------------------------------- */

static void add_missing_manager(const struct statd *s, int m, struct lacks *missing)
{
	cleanup_free char *initializer = schema_initializer(manager_types[m]);
	const struct peer *p = &s->peers.peer[m];
	const char *name = peer_role_name((enum peer_role)m);
	const char *sep = p->detail ? ", " : "", *detail = p->detail ? p->detail : "";
	const char *advice = p->conn ? "" : peer_advice((enum peer_role)m);

	if (strlist_has(table_pending(s->tables.devices), initializer))
		(void)lacks_add(missing, LACK_NO_INVENTORY, NULL, name,
			"%s has not published its devices: %s%s%s%s%s", name, p->state,
			sep, detail, p->conn ? "" : "; ", advice);
	else if (config_section(&s->config, manager_types[m]) && !p->conn)
		(void)lacks_add(missing, LACK_NOT_CONNECTED, NULL, name,
			"%s is not connected%s%s; %s", name, sep, detail, advice);
	if (config_section(&s->config, manager_types[m]) && !s->audited[m] && p->conn)
		(void)lacks_add(missing, "not-audited", NULL, name,
			"%s is searching for leftovers of earlier runs", name);
}

/* Before statd is ready the fronts wait for it, so only their connection counts. */
static void add_missing_front(const struct statd *s, enum peer_role role, const char *with,
	struct lacks *missing)
{
	const struct peer *p = &s->peers.peer[role];
	cleanup_free char *detail = p->conn ? peer_describe(p) : xstrdup_opt(p->failure);
	const char *sep = detail ? ": " : "", *more = detail ? detail : "";

	if (!p->expected)
		return;
	if (!p->conn)
		(void)lacks_add(missing, LACK_NOT_CONNECTED, NULL, peer_role_name(role),
			"%s is not connected%s%s; %s", peer_role_name(role), sep, more, peer_advice(role));
	else if (s->ready && !peer_is_registered(p))
		(void)lacks_add(missing, LACK_NOT_REGISTERED, NULL, peer_role_name(role),
			"%s is not registered with the %s%s%s", peer_role_name(role),
			with, sep, more);
}

/* A later publication that is in progress does not count: the scheduler has the earlier slices. */
static void add_missing_slices(const struct statd *s, struct lacks *missing)
{
	const struct slice_sink_status *status = s->sink ? &s->sink->status : NULL;
	cleanup_free char *text = slice_sink_describe(s->sink);

	if (!status)
		(void)lacks_add(missing, "no-api-server", NULL, NULL,
			"statd works from the node's records, and cannot prepare new claims: waiting for %s",
			s->cluster.waits_for);
	else if (status->state == SLICE_SINK_FAILING)
		(void)lacks_add(missing, "not-published", NULL, NULL,
			"the devices are not published: %s", text);
	else if (status->state != SLICE_SINK_PUBLISHED && status->generation == 0)
		(void)lacks_add(missing, "not-published", NULL, NULL,
			"the devices are not published yet");
}

void query_missing(const struct statd *s, struct lacks *missing)
{
	struct err err;

	if (s->waiting)
		(void)lacks_add(missing, "waiting", NULL, NULL,
			"waiting for %s", s->waiting);
	if (records_check_space(&s->records, &err) < 0)
		(void)lacks_add(missing, "no-space", NULL, NULL,
			"%s, so no device can be prepared, repaired or freed", err.message);
	if (s->cluster.health.failure)
		(void)lacks_add(missing, "no-api-server", NULL, NULL,
			"the node cannot use the API server, so no new pod with a claim starts; running pods keep their devices: %s",
			s->cluster.health.failure);
	if (!s->configured)
		return;
	for (int m = 0; manager_types[m]; m++)
		add_missing_manager(s, m, missing);
	for (int r = PEER_NETNSD; r < PEER_DRAPLUGIND; r++)
		if (s->peers.peer[r].expected && !s->peers.peer[r].conn)
			(void)lacks_add(missing, LACK_NOT_CONNECTED, NULL, peer_role_name((enum peer_role)r),
			"%s is not connected; %s", peer_role_name((enum peer_role)r),
				peer_advice((enum peer_role)r));
	add_missing_front(s, PEER_DRAPLUGIND, "kubelet", missing);
	add_missing_front(s, PEER_NRIHOOKD, "container runtime", missing);
	if (s->peers.peer[PEER_IPAM_DHCP].expected && !s->peers.peer[PEER_IPAM_DHCP].conn)
		(void)lacks_add(missing, LACK_NOT_CONNECTED, NULL, peer_role_name(PEER_IPAM_DHCP),
			"ipam-dhcp is not connected; %s", peer_advice(PEER_IPAM_DHCP));
	if (s->ready)
		add_missing_slices(s, missing);
}

static void add_lacks(const struct statd *s, void (*find)(const struct statd *s, struct lacks *to), struct strlist *to)
{
	cleanup_lacks struct lacks lacks = {};

	find(s, &lacks);
	lacks_add_messages(&lacks, to);
}

static enum node_state state_of(const struct statd *s, const struct strlist *missing)
{
	if (s->cluster.object.is_idle)
		return NODE_NOT_CONFIGURED;
	if (!s->ready)
		return NODE_NOT_READY;
	return missing->n > 0 ? NODE_DEGRADED : NODE_SERVING;
}

static void add_peers(const struct statd *s, struct status_result *r)
{
	r->peers.v = xcalloc(PEER_ROLE_MAX, sizeof(*r->peers.v));
	for (int role = 0; role < PEER_ROLE_MAX; role++) {
		const struct peer *p = &s->peers.peer[role];
		const struct rpc_peer *cred = p->conn ? rpc_conn_peer(p->conn) : NULL;
		struct status_peer *out;

		if (!p->expected && !p->conn)
			continue;
		out = &r->peers.v[r->peers.n++];
		*out = (struct status_peer){
			.role = peer_role_name((enum peer_role)role),
			.state = p->state,
			.detail = peer_describe(p),
			.since_ms = {p->since_ms, true},
		};
		if (!cred)
			continue;
		out->pid = (struct rec_int){cred->pid, true};
		out->uid = (struct rec_int){cred->uid, true};
		out->pending = (struct rec_int){(int64_t)rpc_conn_pending(p->conn), true};
	}
}

/* The notes of the managers. */
static void add_notes(const struct statd *s, struct status_result *r)
{
	for (int role = 0; role < PEER_ROLE_MAX; role++) {
		const struct peer *peer = &s->peers.peer[role];

		for (size_t i = 0; i < peer->notes.n; i++) {
			const struct lack *lack = LIST_FIND(&peer->lacks, message, peer->notes.v[i]);
			cleanup_free char *note =
				lack ? networks_describe_lack(&s->config.spec.networks, lack) : xstrdup(peer->notes.v[i]);

			strlist_printf(&r->notes, "%s: %s", peer_role_name((enum peer_role)role), note);
		}
	}
}

/* Groups the processes by text, because those on one kernel usually have the same. */
static void add_left_open(const struct statd *s, struct strlist *ret)
{
	const char *names[PEER_ROLE_MAX + 1] = {"statd"},
					  *texts[PEER_ROLE_MAX + 1] = {process_left_open()};

	for (int role = 0; role < PEER_ROLE_MAX; role++) {
		names[role + 1] = peer_role_name((enum peer_role)role);
		texts[role + 1] =
			s->peers.peer[role].conn ? s->peers.peer[role].left_open : NULL;
	}
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		cleanup_buf struct buf line = BUF_INIT;

		if (!texts[i])
			continue;
		buf_printf(&line, "%s: for %s", texts[i], names[i]);
		for (size_t other = i + 1; other < ARRAY_SIZE(texts); other++)
			if (str_equal(texts[other], texts[i])) {
				buf_printf(&line, ", %s", names[other]);
				texts[other] = NULL;
			}
		strlist_add(ret, line.data);
	}
}

static bool has_shared_form(const struct tables *tables)
{
	FOR_EACH_DEVICE_ROW (row, tables)
		if (row->device->form.set && row->device->form.v == FORM_SHARED)
			return true;
	return false;
}

/* Problems of the records and with the API server. */
static void add_own_notes(const struct statd *s, struct strlist *notes)
{
	const size_t due = status_queue_count(&s->status);

	credential_add_note(&s->cluster, notes);
	if (due > 0 && s->status.trouble)
		strlist_printf(notes, "the status of %zu claim%s is not written yet: %s", due, plural(due), s->status.trouble);
	if (s->publisher.flaws.no_shares && has_shared_form(&s->tables))
		strlist_add(notes, "\"shared: true\" has no effect, and the node offers numbered devices: " PUBLISH_NO_SHARES);
	if (s->records.on_disk)
		strlist_printf(notes, "the state directory %s is not on a tmpfs: each step of a claim waits for a disk",
			s->records.path);
	for (size_t i = 0; i < s->broken.n; i++)
		strlist_printf(notes,
			"the record of claim %s in %s cannot be read; its devices stay held until it is unprepared",
			s->broken.v[i], s->records.path);
	if (s->has_unreadable)
		strlist_add(notes,
			"a claim could not be read at startup; devices with the mark of an unknown claim stay held until a start reads all claims");
}

static void add_calls(const struct statd *s, struct status_result *r)
{
	const struct kube_counts *counts = s->cluster.kube ? kube_counts(s->cluster.kube) : NULL;

	if (!counts)
		return;
	r->calls.v = xcalloc(counts->n, sizeof(*r->calls.v));
	for (size_t i = 0; i < counts->n; i++)
		r->calls.v[r->calls.n++] = (struct status_calls){
			.request = counts->v[i].request,
			.count = {(int64_t)counts->v[i].n, true},
		};
}

static void add_features(const struct statd *s, struct status_result *r)
{
	r->server = s->cluster.version;
	if (!s->sink || !s->cluster.kube)
		return;
	r->features.v = xcalloc(SLICE_FEATURE_MAX, sizeof(*r->features.v));
	for (; r->features.n < SLICE_FEATURE_MAX; r->features.n++)
		r->features.v[r->features.n] = (struct status_feature){
			.name = slice_features[r->features.n].gate,
			.state = {s->sink->status.features[r->features.n], true},
			.use = slice_features[r->features.n].use,
		};
}

/* A pod whose sandbox has ended does not count: it usually waits for its unprepare, not for another sandbox. */
static int64_t count_attach_due(const struct statd *s)
{
	int64_t n = 0;

	FOR_EACH_ALLOC_ROW (row, &s->tables)
		n += row->state.v != STATE_ATTACHED && !row_is_unfinished(row) && !row->has_left.v && row_needs_attach(row);
	return n;
}

static int64_t count_listed(const struct tables *tables)
{
	int64_t n = 0;

	FOR_EACH_DEVICE_ROW (row, tables)
		n += device_is_listed(tables, row);
	return n;
}

static char *describe_config(const struct statd *s)
{
	if (s->options->config)
		return xasprintf("file %s", s->options->config);
	return xasprintf(
		CONFIG_KIND " %s of %s", s->options->node_name, s->cluster.access.description);
}

/* statd expects the daemons for DHCP only for address pools. Other pools get only a note: the node stays ready, because its other pools work. */
static void add_dhcp_notes(const struct statd *s, struct strlist *to)
{
	const enum peer_role role =
		peer_conn(&s->peers, PEER_IPAM_DHCP) ? PEER_NETNSD_DHCP : PEER_IPAM_DHCP;

	if (s->peers.peer[role].expected || peer_conn(&s->peers, role))
		return;
	LIST_FOR_EACH (const struct pool, pool, &s->config.spec.pools.pools) {
		const struct interface_options *i = config_interface(pool->parameters);

		if (i->dhcp.v || i->addressing.v == ADDRESSING_DHCP)
			strlist_printf(to,
				"%s has DHCP in its parameters, so its pods need %s, which is not connected; %s",
				pool_title(pool).s, peer_role_name(role), peer_advice(role));
	}
}

void query_status(void *ctx, struct rpc_call *call, const void *request UNUSED, int *fds UNUSED)
{
	struct statd *s = ctx;
	cleanup_free char *config = describe_config(s), *slices = slice_sink_describe(s->sink);
	cleanup_free char *note = config_object_note(&s->cluster.object);
	struct status_result r = {
		.version = NETCLAIM_VERSION,
		.node_name = s->config.node_name ? s->config.node_name : s->options->node_name,
		.driver_name = s->config.spec.driver_name,
		.config = config,
		.store = s->store ? s->store->description : s->cluster.access.description,
		.slices = slices,
		.started_ms = {s->started_ms, true},
		.ready = {s->ready, true},
		.devices = {count_listed(&s->tables), true},
		.allocations = {(int64_t)table_count(s->tables.allocations), true},
		.revision = {(int64_t)db_revision(s->tables.db), true},
		.status_due = {(int64_t)status_queue_count(&s->status), true},
		.attach_due = {count_attach_due(s), true},
		.standalone = {s->options->standalone, s->options->standalone},
		.repeats_due = {(int64_t)retries_count_unanswered(&s->goals.retries), true},
	};

	if (note)
		strlist_add(&r.notes, note);
	strlist_add_all(&r.notes, &s->config.doubts);
	add_lacks(s, reconfigure_notes, &r.notes);
	add_lacks(s, judge_examples, &r.notes);
	add_lacks(s, address_notes_missing_parts, &r.notes);
	if (s->cluster.overlap.message)
		strlist_add(&r.notes, s->cluster.overlap.message);
	outside_limits_describe(s, &r.notes);
	address_notes(s, &r.notes);
	add_dhcp_notes(s, &r.notes);
	renewals_note(s, &r.notes);
	failing_pods_describe(s, &r.failures);
	strlist_add_all(&r.notes, &r.failures); /* as statctl(1) says */
	problem_notes(s, &r.notes);
	waiting_commands_describe(s, &r.notes);
	silent_router_notes(s, &r.silent_routers);
	add_own_notes(s, &r.notes);
	add_notes(s, &r);
	add_left_open(s, &r.left_open);
	add_lacks(s, query_missing, &r.missing);
	r.state.v = state_of(s, &r.missing);
	r.state.set = true;
	if (r.state.v == NODE_SERVING && !publish_first(&s->tables))
		strlist_printf(&r.notes, "no device is in a %s, so no claim can get one: %s",
			s->config.spec.networks.n ? "network" : "pool",
			s->config.spec.pools.pools.n ? "'statctl pools' says why"
				: "the configuration has no network or pool, as when no ClusterConfig selects the node");
	add_peers(s, &r);
	add_calls(s, &r);
	add_features(s, &r);
	rpc_reply(call, &r, NULL);
	strlist_fini(&r.missing);
	strlist_fini(&r.notes);
	strlist_fini(&r.failures);
	strlist_fini(&r.silent_routers);
	strlist_fini(&r.left_open);
	for (size_t i = 0; i < r.peers.n; i++)
		free(r.peers.v[i].detail);
	free(r.peers.v);
	free(r.calls.v);
	free(r.features.v);
}

/* --- pools -------------------------------------------------------------------------------- */

static void add_device(
	const struct statd *s, const struct device_row *device, struct pools_result *r)
{
	const struct alloc_row *claimed = alloc_row_of(table_index_first(s->tables.allocations, ALLOC_BY_DEVICE, device->name));
	const char *pool = !device->pool && claimed && device->device->form.v == FORM_SPARE ? claimed->logical_pool : device->pool;
	bool is_matched = false;

	LIST_FOR_EACH (struct pool_status, p, &r->pools) {
		if (!str_equal(p->vf_pool ? p->vf_pool : p->name, pool))
			continue;
		is_matched = true;
		strlist_add(&p->devices, device->name);
		if (claimed && (!p->vf_pool || str_equal(claimed->logical_pool, p->name)))
			strlist_add(&p->allocated, device->name);
	}
	if (!is_matched)
		strlist_add(&r->unmatched, device->name);
}

/* Sets freeDevices for a network, and for a pool with a shared device or a vfPool. In any other pool a device serves one pod, so
 * the client subtracts the allocated devices from all devices. */
static void add_free_devices(const struct tables *tables, struct pool_status *to)
{
	bool is_counted = to->is_network.v || to->vf_pool;
	int64_t n = 0;

	FOR_EACH_DEVICE_ROW (row, tables) {
		int64_t left;

		if (!str_equal(row->pool, to->vf_pool ? to->vf_pool : to->name))
			continue;
		is_counted |= row->device->allow_multiple.v;
		left = capacity_count_shares(row->device);
		FOR_EACH_ALLOC_ROW_WITH (held, tables, ALLOC_BY_DEVICE, row->name)
			left--;
		n += MAX(left, 0);
	}
	if (is_counted)
		to->free_devices = (struct rec_int){n, true};
}

static void add_network(const struct statd *s, struct pool_status *to)
{
	const struct network *network = LIST_FIND(&s->config.spec.networks, name, to->name);
	const struct address_pool *addresses;

	if (!network)
		return;
	addresses = address_pool_named_in(&s->config.spec.address_pools,
		pool_find(&s->config.spec.pools, to->name)->parameters);
	to->settings = packed_take(network_settings(network));
	to->why_unavailable = s->ready ? why_network_is_unavailable(s, network) : NULL;
	if (address_pool_has_ranges(addresses))
		to->free_addresses = (struct rec_int){claim_count_free(addresses, &s->tables, &s->address_turns.taken), true};
}

void query_pools(void *ctx, struct rpc_call *call, const void *request UNUSED, int *fds UNUSED)
{
	struct statd *s = ctx;
	const struct pool_list *pools = &s->config.spec.pools;
	struct pools_result r = {};

	r.pools.v = xcalloc(pools->pools.n, sizeof(*r.pools.v));
	for (size_t i = 0; i < pools->pools.n; i++) {
		const struct pool *p = &pools->pools.v[i];

		r.pools.v[r.pools.n++] = (struct pool_status){
			.name = xstrdup(p->name),
			.vf_pool = xstrdup_opt(p->vf_pool),
			.filter = p->filter
					  ? rec_packed(&rec_pool_filter, p->filter)
					  : NULL,
			.why_empty = empty_pool_reason(s, p),
			.anti_spoofing = p->anti_spoofing,
			.mac_spoof_check = p->mac_spoof_check,
			.is_network = {p->is_network, p->is_network},
		};
		rec_copy(&rec_packet_filter, &r.pools.v[i].packets, &p->packets);
		strlist_add_all(&r.pools.v[i].offer, &p->offer);
		add_network(s, &r.pools.v[i]);
		add_free_devices(&s->tables, &r.pools.v[i]);
	}
	FOR_EACH_DEVICE_ROW (row, &s->tables)
		if (device_is_listed(&s->tables, row))
			add_device(s, row, &r);
	rpc_reply(call, &r, NULL);
	rec_fini(api_method_info(API_POOLS)->result, &r);
}
