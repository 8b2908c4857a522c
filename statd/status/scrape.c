/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All metrics, each a row of the table at the end: its declaration, and its value or the function
 * that writes its samples. "make manifests" copies the rows into netclaim-metrics(7).
 */
#include "statd/status/scrape.h"

#include <string.h>

#include "common/metrics/metric_text.h"
#include "statd/cluster/credential.h"
#include "statd/node/node.h"
#include "statd/status/failing_pods.h"
#include "statd/status/scrape_traffic.h"
#include "statd/status/traffic.h"

enum tally_column { TALLY_DEVICES, TALLY_ALLOCATIONS, TALLY_PROBLEMS, TALLY_MAX };
/* Of one manager and pool. */
struct tally_row {
	size_t n[TALLY_MAX];
};

struct scraping {
	const struct statd *s;
	struct buf *out;
	const struct metric *metric; /* that is being written */
	struct tally_row *tallies; /* by manager, then by pool */
};

static void put(const struct scraping *to, const char *const *values, double value)
{
	metric_put(to->out, to->metric, values, value);
}

/* --- statd -------------------------------------------------------------------------------- */

static void put_build_info(const struct scraping *to)
{
	put(to, VALUES(NETCLAIM_VERSION), 1);
}

static void put_ready(const struct scraping *to)
{
	if (!to->s->cluster.object.is_idle)
		put(to, NULL, to->s->ready);
}

static void put_api_server(const struct scraping *to)
{
	const struct cluster *c = &to->s->cluster;

	if (c->kube)
		put(to, NULL, c->node_uid && !c->health.failure);
}

static void put_credential_expiry(const struct scraping *to)
{
	struct credential credential;

	if (credential_get(&to->s->cluster, &credential))
		put(to, NULL, (double)credential.expires_s);
}

static void put_credential_renews(const struct scraping *to)
{
	struct credential credential;

	if (credential_get(&to->s->cluster, &credential))
		put(to, NULL, credential.renews);
}

static void put_fields_hidden(const struct scraping *to)
{
	put(to, NULL, to->s->cluster.object.hidden != NULL);
}

static void put_operations(const struct scraping *to)
{
	for (int o = 0; o < OPERATION_MAX; o++)
		for (int kind = ERR_NONE; kind <= ERR_INTERNAL; kind++) {
			const char *result = kind == ERR_NONE
						     ? "ok"
						     : err_kind_info((enum err_kind)kind)->name;

			put(to, VALUES(metrics_operation_names[o], result),
				(double)to->s->metrics.operations[o].results[kind]);
		}
}

static void put_durations(const struct scraping *to)
{
	for (int o = 0; o < OPERATION_MAX; o++) {
		const struct metrics_calls *calls = &to->s->metrics.operations[o];

		metric_put_histogram(to->out, to->metric, VALUES(metrics_operation_names[o]),
			metrics_bounds, calls->buckets, METRICS_BUCKETS,
			(double)calls->sum_ns / 1e9);
	}
}

static void put_faults(const struct scraping *to)
{
	unsigned n[FAULT_MAX] = {};

	FOR_EACH_DEVICE_ROW (row, &to->s->tables)
		for (size_t i = 0; i < row->faults.n && device_is_listed(&to->s->tables, row); i++)
			n[row->faults.v[i].fault.v]++;
	for (int fault = 0; fault < FAULT_MAX; fault++)
		put(to, VALUES(fault_names[fault]), n[fault]);
}

static void put_problem_kinds(const struct scraping *to)
{
	unsigned n[PROBLEM_MAX] = {};

	FOR_EACH_ALLOC_ROW (row, &to->s->tables)
		for (size_t i = 0; i < row->problems.n; i++)
			n[row->problems.v[i].kind.v]++;
	for (int kind = 0; kind < PROBLEM_MAX; kind++)
		put(to, VALUES(problem_names[kind]), n[kind]);
}

static void put_failing_pods(const struct scraping *to)
{
	struct failing_devices list;

	failing_devices_find(to->s, &list);
	for (size_t at = 0, n; at < list.n; at += n) {
		const struct failing_device *d = &list.v[at];

		n = failing_devices_run(&list, at, true);
		put(to, VALUES(d->row->claim_namespace, d->row->pod_name ? d->row->pod_name : "", d->network, d->parent, d->cause),
			(double)n);
	}
	failing_devices_fini(&list);
}

static void put_differences(const struct scraping *to)
{
	for (int d = 0; d < DIFFERENCE_MAX; d++)
		put(to, VALUES(metrics_difference_names[d]),
			(double)to->s->metrics.differences[d]);
}

/* --- devices and allocations -------------------------------------------------------------- */

/* Where the counts of this manager and pool are. The last manager and pool stand for all that the
 * configuration does not have: a claim's status, from which a row may be restored, can have any
 * name, and that must not become a label. */
static struct tally_row *find_tally(const struct scraping *to, const char *manager, const char *pool)
{
	const struct manager_type *type = manager_type_parse(manager);
	const struct pool_list *list = &to->s->config.spec.pools;
	size_t m = 0, p = 0;

	while (manager_types[m] && manager_types[m] != type)
		m++;
	while (p < list->pools.n && !str_equal(list->pools.v[p].name, pool) &&
		!str_equal(pool_published_name(&list->pools.v[p]), pool))
		p++;
	return &to->tallies[m * (list->pools.n + 1) + p];
}

/* What a manager said at the attach is no failure. */
static bool has_problem(const struct alloc_row *row)
{
	return row->problems.n > 0 && row->problems.v[0].kind.v != PROBLEM_INCOMPLETE;
}

static void count_rows(const struct scraping *to)
{
	FOR_EACH_DEVICE_ROW (row, &to->s->tables)
		find_tally(to, row->manager, row->pool)->n[TALLY_DEVICES] +=
			device_is_listed(&to->s->tables, row);
	FOR_EACH_ALLOC_ROW (row, &to->s->tables) {
		struct tally_row *tally = find_tally(to, row->manager, row->logical_pool);

		tally->n[TALLY_ALLOCATIONS]++;
		tally->n[TALLY_PROBLEMS] += has_problem(row) || row->state.v == STATE_ATTACHING ||
					    row->state.v == STATE_RELEASING;
	}
}

/* NULL if the row has no sample. The first pool of a vfPool has its devices, which are counted once, under that name. */
static const char *pool_label(const struct pool_list *list, size_t at, const struct tally_row *row, enum tally_column which)
{
	const struct pool *pool = at < list->pools.n ? &list->pools.v[at] : NULL;

	if (pool && pool->vf_pool && which == TALLY_DEVICES)
		return row->n[TALLY_DEVICES] > 0 ? pool->vf_pool : NULL;
	if (row->n[TALLY_DEVICES] + row->n[TALLY_ALLOCATIONS] == 0)
		return NULL;
	return pool ? pool->name : "";
}

/* A manager without a device in a pool has no sample for it. */
static void put_tallies(const struct scraping *to, enum tally_column which)
{
	const struct pool_list *list = &to->s->config.spec.pools;
	const struct manager_type *const *manager = manager_types;
	const struct tally_row *row = to->tallies;

	for (;; manager++) {
		for (size_t p = 0; p <= list->pools.n; p++, row++) {
			const char *pool = pool_label(list, p, row, which);

			if (pool)
				put(to, VALUES(*manager ? (*manager)->name : "", pool), (double)row->n[which]);
		}
		if (!*manager)
			return;
	}
}

static void put_devices(const struct scraping *to)
{
	put_tallies(to, TALLY_DEVICES);
}

static void put_allocations(const struct scraping *to)
{
	put_tallies(to, TALLY_ALLOCATIONS);
}

static void put_problems(const struct scraping *to)
{
	put_tallies(to, TALLY_PROBLEMS);
}

/* --- ResourceSlices ----------------------------------------------------------------------- */

static const struct slice_sink_status *slices_of(const struct scraping *to)
{
	static const struct slice_sink_status none;

	return to->s->sink ? &to->s->sink->status : &none;
}

static void put_publications(const struct scraping *to)
{
	put(to, VALUES("ok"), (double)slices_of(to)->n_published);
	put(to, VALUES("error"), (double)slices_of(to)->n_failed);
}

static void put_last_publication(const struct scraping *to)
{
	if (slices_of(to)->published_ms > 0)
		put(to, NULL, (double)slices_of(to)->published_ms / 1000);
}

/* --- the other daemons -------------------------------------------------------------------- */

static void put_daemons(const struct scraping *to)
{
	for (int r = 0; r < PEER_ROLE_MAX; r++)
		if (to->s->peers.peer[r].expected)
			put(to, VALUES(peer_role_name((enum peer_role)r)),
				to->s->peers.peer[r].conn != NULL);
}

/* Both wait for statd before they register. */
static void put_registrations(const struct scraping *to)
{
	static const enum peer_role fronts[] = {PEER_DRAPLUGIND, PEER_NRIHOOKD};

	for (size_t i = 0; i < ARRAY_SIZE(fronts) && to->s->ready; i++)
		if (to->s->peers.peer[fronts[i]].conn)
			put(to, VALUES(peer_role_name(fronts[i])), peer_is_registered(&to->s->peers.peer[fronts[i]]));
}

static void put_connections(const struct scraping *to)
{
	for (int r = 0; r < PEER_ROLE_MAX; r++)
		if (to->s->peers.peer[r].expected)
			put(to, VALUES(peer_role_name((enum peer_role)r)),
				(double)to->s->peers.peer[r].n_connections);
}

/* --- the API server ----------------------------------------------------------------------- */

/* The parts of "get resourceclaims". verb has room for KUBE_COUNT_TEXT. */
static const char *split_request(const struct kube_count *count, char *verb)
{
	const size_t len = strcspn(count->request, " ");

	memcpy(verb, count->request, len);
	verb[len] = '\0';
	return count->request + len + (count->request[len] == ' ');
}

static const struct kube_counts *counts_of(const struct scraping *to)
{
	static const struct kube_counts none;

	return to->s->cluster.kube ? kube_counts(to->s->cluster.kube) : &none;
}

static void put_requests(const struct scraping *to)
{
	LIST_FOR_EACH (const struct kube_count, count, counts_of(to)) {
		char verb[KUBE_COUNT_TEXT], code[16];
		const char *resource = split_request(count, verb);

		ARRAY_FOR_EACH (const struct kube_answers, a, count->answers, count->n_answers) {
			const char *name = a->status == 0 ? "none" : a->status == KUBE_STATUS_OTHER ? "other" : code;

			(void)snprintf(code, sizeof(code), "%d", a->status);
			put(to, VALUES(verb, resource, name), (double)a->n);
		}
	}
}

static void put_requests_in_flight(const struct scraping *to)
{
	LIST_FOR_EACH (const struct kube_count, count, counts_of(to)) {
		char verb[KUBE_COUNT_TEXT];
		const char *resource = split_request(count, verb);
		uint64_t n = count->n;

		for (size_t a = 0; a < count->n_answers; a++)
			n -= count->answers[a].n;
		put(to, VALUES(verb, resource), (double)n);
	}
}

/* --- the table ---------------------------------------------------------------------------- */

static void put_rows(struct scraping *to, const struct process_figures *process)
{
	const struct {
		struct metric metric;
		void (*put)(const struct scraping *to);
		double value; /* without put: the only sample, or negative if it is unknown */
	} rows[] = {
		{{"netclaim_build_info", METRIC_GAUGE, {"version"}, "The version of statd; always 1."},
			.put = put_build_info},
		{{"netclaim_ready", METRIC_GAUGE, {},
			 "Whether statd accepts claims and pods. Absent on a node without a configuration."},
			.put = put_ready},
		{{"netclaim_api_server_usable", METRIC_GAUGE, {},
			 "Whether the API server accepts statd's requests. It becomes 0 about 15 seconds after they began to fail. Absent without a cluster."},
			.put = put_api_server},
		{{"netclaim_credential_expiry_timestamp_seconds", METRIC_GAUGE, {},
			 "When the token or client certificate of statd's kubeconfig expires, in seconds since 1970. Absent if it states no end, and for the token of a pod."},
			.put = put_credential_expiry},
		{{"netclaim_credential_renewing", METRIC_GAUGE, {},
			 "Whether statd renews that credential. It is 0 if the last attempt failed, and for all but a token that is bound to a Node."},
			.put = put_credential_renews},
		{{"netclaim_config_fields_hidden", METRIC_GAUGE, {},
			 "Whether the API server hides fields of the node's configuration."},
			.put = put_fields_hidden},
		{{"netclaim_operations_total", METRIC_COUNTER, {"operation", "result"},
			 "Calls from the kubelet and the container runtime that statd has answered."},
			.put = put_operations},
		{{"netclaim_operation_duration_seconds", METRIC_HISTOGRAM, {"operation"},
			 "The time from a call of the kubelet or the runtime to its answer, including failed calls."},
			.put = put_durations},
		{{"netclaim_flows_in_flight", METRIC_GAUGE, {},
			 "Operations that are running, including those that statd started itself."},
			.value = (double)to->s->n_jobs},
		{{"netclaim_devices", METRIC_GAUGE, {"manager", "pool"},
			 "Devices that the managers report. VFs that networks share are counted once, under the name of their vfPool."},
			.put = put_devices},
		{{"netclaim_allocations", METRIC_GAUGE, {"manager", "pool"},
			 "Allocations of devices to claims on this node."},
			.put = put_allocations},
		{{"netclaim_allocation_problems", METRIC_GAUGE, {"manager", "pool"},
			 "Allocations that have a problem other than incomplete, or whose last step has not finished."},
			.put = put_problems},
		{{"netclaim_problems", METRIC_GAUGE, {"kind"}, "Allocations with a problem of this kind."}, .put = put_problem_kinds},
		{{"netclaim_pod_network_failing", METRIC_GAUGE, {"namespace", "pod", "network", "parent", "cause"},
			 "Devices of a running pod whose network fails. Absent for all other pods."},
			.put = put_failing_pods},
		{{"netclaim_watch_looks_total", METRIC_COUNTER, {}, "Looks of the watch at an attached device."},
			.value = (double)to->s->watch.n_looks},
		{{"netclaim_watch_probes_total", METRIC_COUNTER, {}, "Packets of ARP and neighbor discovery that netclaim has sent to check running pods."},
			.value = (double)to->s->watch.n_probes},
		{{"netclaim_device_faults", METRIC_GAUGE, {"fault"}, "Devices with this fault."}, .put = put_faults},
		{{"netclaim_differences_total", METRIC_COUNTER, {"kind"},
			 "Differences between the records of statd and the kernel, the managers or the runtime."},
			.put = put_differences},
		{{"netclaim_bad_records", METRIC_GAUGE, {},
			 "Claims whose record cannot be read; their devices stay held."},
			.value = (double)to->s->broken.n},
		{{"netclaim_claim_statuses_due", METRIC_GAUGE, {},
			 "Claims whose status is not written yet."},
			.value = (double)status_queue_count(&to->s->status)},
		{{"netclaim_slices", METRIC_GAUGE, {}, "ResourceSlices of this node."}, .value = (double)slices_of(to)->n_slices},
		{{"netclaim_slices_current", METRIC_GAUGE, {},
			 "Whether the ResourceSlices match the devices of the node."},
			.value = slices_of(to)->state == SLICE_SINK_PUBLISHED},
		{{"netclaim_slice_publications_total", METRIC_COUNTER, {"result"},
			 "Attempts to bring the ResourceSlices up to date."},
			.put = put_publications},
		{{"netclaim_slices_last_success_timestamp_seconds", METRIC_GAUGE, {},
			 "The time of the last successful attempt to update the ResourceSlices, in seconds since 1970."},
			.put = put_last_publication},
		{{"netclaim_daemon_connected", METRIC_GAUGE, {"daemon"},
			 "Whether the daemon is connected to statd."},
			.put = put_daemons},
		{{"netclaim_daemon_registered", METRIC_GAUGE, {"daemon"},
			 "Whether draplugind is registered with the kubelet, and nrihookd with the container runtime. Absent while statd is not ready or the daemon is not connected."},
			.put = put_registrations},
		{{"netclaim_daemon_connections_total", METRIC_COUNTER, {"daemon"},
			 "Connections of the daemon to statd; all but the first are reconnects."},
			.put = put_connections},
		{{"netclaim_kube_requests_total", METRIC_COUNTER, {"verb", "resource", "code"},
			 "Requests to the API server that have ended."},
			.put = put_requests},
		{{"netclaim_kube_requests_in_flight", METRIC_GAUGE, {"verb", "resource"},
			 "Requests to the API server that are under way, including watches."},
			.put = put_requests_in_flight},
		{{"process_cpu_seconds_total", METRIC_COUNTER, {},
			 "Processor time of statd, of user and system."},
			.value = process->cpu_seconds},
		{{"process_resident_memory_bytes", METRIC_GAUGE, {}, "Resident memory of statd."},
			.value = process->resident_bytes},
		{{"process_virtual_memory_bytes", METRIC_GAUGE, {}, "Virtual memory of statd."},
			.value = process->virtual_bytes},
		{{"process_open_fds", METRIC_GAUGE, {}, "Open descriptors of statd."}, .value = process->open_fds},
		{{"process_max_fds", METRIC_GAUGE, {}, "The limit of statd's open descriptors."}, .value = process->max_fds},
		{{"process_start_time_seconds", METRIC_GAUGE, {}, "When statd started, in seconds since 1970."},
			.value = (double)to->s->started_ms / 1000},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		to->metric = &rows[i].metric;
		metric_put_head(to->out, to->metric);
		if (rows[i].put)
			rows[i].put(to);
		else if (rows[i].value >= 0)
			put(to, NULL, rows[i].value);
	}
	to->metric = NULL;
}

void scrape(void *ctx, const struct process_figures *process, struct buf *out)
{
	const struct statd *s = ctx;
	const size_t n_pools = s->config.spec.pools.pools.n + 1;
	struct scraping to = {
		.s = s,
		.out = out,
		.tallies = xcalloc((MANAGERS_MAX + 1) * n_pools, sizeof(*to.tallies)),
	};

	count_rows(&to);
	put_rows(&to, process);
	free(to.tallies);
	if (s->options->metrics_traffic)
		scrape_traffic(traffic_result(s), out);
}
