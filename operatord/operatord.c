/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of the operator, and what sets them in motion:
 *
 *	watches ─▶ world ──┐
 *	time ──────────────┼─▶ decide ─▶ writer ─▶ API server ─▶ watches
 *	end of a write ────┤               ▲
 *	election ──────────┘───────────────┘ only the leader writes
 *
 * An event has one effect: a little later everything is decided anew from what is known. Only a
 * report that changes nothing but counts waits until these are due. All replicas decide, so that a new leader knows how long a node has been busy.
 */
#include "operatord/operatord.h"

#include "common/base/log.h"
#include "common/kube/objects/network_object.h"
#include "common/kube/objects/own_fields.h"
#include "common/record/json_member.h"
#include "operatord/division/division.h"
#include "operatord/leader/controller.h"
#include "operatord/writes/ledger_calls.h"
#include "operatord/writes/status_writer.h"
#include "statd/config/config.h"

#define LEASE_NAME   "netclaim-operator"
#define SETTLE_MS    10     /* events that come together are one decision */
#define REFRESH_MS   300000 /* NodeConfigs are compared again, whatever the watch reports */
#define PAGE_SIZE    100
#define CILIUM_NODES "ciliumnodes"

static void close_all(struct operatord *o);
static void watch(struct operatord *o, enum source source);

/* --- deciding ----------------------------------------------------------------------------- */

static void on_decide(uv_timer_t *timer);
static void decide(struct operatord *o);

static void decide_at(struct operatord *o, uint64_t at)
{
	const uint64_t now = now_ms();

	if (at >= o->decide_ms || o->stopping)
		return;
	o->decide_ms = at;
	uv_update_time(o->loop);
	(void)uv_timer_start(&o->decide, on_decide, at > now ? at - now : 0, 0);
}

static void decide_soon(struct operatord *o)
{
	decide_at(o, now_ms() + SETTLE_MS);
}

static void on_decide(uv_timer_t *timer)
{
	decide(timer->data);
}

/* Between an event and its decision, rows may point to a ClusterConfig that was freed. */
static void decide_and_scrape(void *ctx, const struct process_figures *process, struct buf *out)
{
	struct operatord *o = ctx;

	if (o->stopping || o->decide_ms <= now_ms() + SETTLE_MS)
		decide(o);
	scrape(o, process, out);
}

static void decide(struct operatord *o)
{
	const int64_t now_s = wall_ms() / 1000;
	int64_t next_s;
	uint64_t next, next_plan;

	o->decide_ms = UINT64_MAX;
	if (!world_is_synced(&o->world))
		return;
	next_plan = world_plan(&o->world);
	if (o->world.hosts.is_wanted && !o->watched[SOURCE_API_SERVER].watch && !o->stopping)
		watch(o, SOURCE_API_SERVER);
	next_s = division_decide(&o->world, o->options->address_hold_s, now_s);
	next = rollout_decide(&o->world, &o->limits, now_ms());
	next = MIN(next, next_plan);
	if (next_s - now_s < REFRESH_MS / 1000)
		next = MIN(next, now_ms() + (uint64_t)(next_s - now_s) * 1000);
	if (!o->stopping)
		next = MIN(next, ledger_read_pages(&o->writer, now_ms()));
	if (election_holds(&o->election) && !o->stopping)
		next = MIN(next, writer_run(&o->writer));
	if (next != UINT64_MAX)
		decide_at(o, MAX(next, now_ms() + SETTLE_MS));
}

/* --- watches ------------------------------------------------------------------------------ */

static void on_begin(void *ctx)
{
	const struct watched *watched = ctx;

	world_begin(&watched->o->world, watched->source);
}

static void on_event(void *ctx, enum kube_event event, const json_t *object)
{
	const struct watched *watched = ctx;
	struct operatord *o = watched->o;

	if (world_event(&o->world, watched->source, event, object) ||
		!division_is_current(&o->world, wall_ms() / 1000))
		decide_soon(o);
	else if (watched->source == SOURCE_OBJECTS && election_holds(&o->election))
		decide_at(o, MAX(status_counts_due(&o->world), now_ms() + SETTLE_MS));
}

static void on_synced(void *ctx, const char *resource_version)
{
	const struct watched *watched = ctx;
	struct operatord *o = watched->o;
	const bool was_synced = world_is_synced(&o->world);

	world_synced(&o->world, watched->source, resource_version);
	if (!was_synced && world_is_synced(&o->world))
		LOG(INFO, NO_FIELDS, "nodes and configurations are known");
	decide_soon(o);
}

static void on_failed(void *ctx, const struct kube_error *error, uint64_t retry_ms UNUSED)
{
	const struct watched *watched = ctx;

	if (watched->source == SOURCE_NETWORKS && error->status == 404) {
		if (!watched->o->world.synced[SOURCE_NETWORKS]) {
			LOG(WARN, NO_FIELDS, "the API server does not know the kind " NETWORK_KIND ": " ADVICE_APPLY_CRDS);
			on_synced(ctx, "0");
		}
		return;
	}
	kube_log_retry(watched->o->kube, error, "cannot watch; retrying");
	if (watched->source == SOURCE_LEDGER) {
		str_replace(&watched->o->world.ledger.trouble, error->err.message);
		decide_soon(watched->o);
	}
	if (watched->source == SOURCE_CILIUM_NODES && error->status == 404) {
		LOG(INFO, NO_FIELDS, "the kind CiliumNode was deleted; nodes are selected by the labels of Nodes");
		kube_watch_free(take_ptr(watched->o->watched[SOURCE_CILIUM_NODES].watch));
		on_begin(ctx);
		on_synced(ctx, "0");
	}
}

static const struct kube_watch_ops watch_ops = {
	.begin = on_begin,
	.event = on_event,
	.synced = on_synced,
	.failed = on_failed,
};

static void watch(struct operatord *o, enum source source)
{
	struct watched *watched = &o->watched[source];

	kube_watch_free(watched->watch);
	watched->watch = kube_watch_new(o->kube, watched->path, watched->query, PAGE_SIZE, &watch_ops,
		watched);
	kube_watch_set_mask(watched->watch, world_mask(source));
}

static void on_refresh(uv_timer_t *timer)
{
	struct operatord *o = timer->data;

	o->writer.n_events = 0;
	watch(o, SOURCE_CONFIGS);
	watch(o, SOURCE_OBJECTS);
}

/* --- whether there are CiliumNodes -------------------------------------------------------- */

static void probe(struct operatord *o);

static void on_probe(uv_timer_t *timer)
{
	probe(timer->data);
}

/* A cluster that Cilium has left may still have the definition, but no object. */
static void on_probed(void *ctx, const struct kube_error *error, const json_t *list)
{
	struct operatord *o = ctx;
	const bool has_cilium = json_array_size(json_object_get(list, "items")) > 0;

	if (o->stopping)
		return;
	if (error && error->status != 404) {
		kube_log_retry(o->kube, error, "cannot list CiliumNodes; retrying");
		(void)uv_timer_start(&o->probe, on_probe,
			kube_backoff_ms(o->attempts++, error->retry_after_ms), 0);
		return;
	}
	LOG(INFO, NO_FIELDS, "nodes are selected by the labels of Nodes%s", has_cilium ? " and CiliumNodes" : "");
	o->world.has_cilium = has_cilium;
	watch(o, SOURCE_NODES);
	if (has_cilium)
		watch(o, SOURCE_CILIUM_NODES);
}

static void probe(struct operatord *o)
{
	const char *path = o->watched[SOURCE_CILIUM_NODES].path;

	(void)kube_start(o->kube, &(struct kube_request){.method = "GET", .path = path, .query = "limit=1"},
		on_probed, o);
}

/* --- stopping ----------------------------------------------------------------------------- */

/* Writes under way end, then another operator may take over. */
static void stop_further(struct operatord *o)
{
	if (!o->stopping || o->resigned || o->world.n_writes > 0)
		return;
	o->resigned = true;
	election_resign(&o->election);
}

static void on_write_ended(void *ctx)
{
	decide_soon(ctx);
	stop_further(ctx);
}

static void on_election(void *ctx)
{
	struct operatord *o = ctx;

	if (o->resigned) {
		if (!o->election.resigning)
			close_all(o);
		return;
	}
	if (!election_holds(&o->election))
		writer_cancel(&o->writer);
	/* a part that goes into a NodeConfig must be the node's now, and the watch may be behind the last leader */
	if (election_holds(&o->election) && !o->was_leader && !o->stopping) {
		world_doubt_ledger(&o->world);
		watch(o, SOURCE_LEDGER);
	}
	o->was_leader = election_holds(&o->election);
	daemon_status(election_holds(&o->election) ? "leader" : "another operator is the leader");
	decide_soon(o);
	stop_further(o);
}

static void close_all(struct operatord *o)
{
	election_close(&o->election);
	writer_cancel(&o->writer);
	for (int i = 0; i < SOURCES; i++)
		kube_watch_free(o->watched[i].watch);
	metrics_endpoint_close(o->metrics);
	uv_close((uv_handle_t *)&o->decide, NULL);
	uv_close((uv_handle_t *)&o->refresh, NULL);
	uv_close((uv_handle_t *)&o->probe, NULL);
	kube_free(o->kube);
}

void operatord_stop(void *ctx)
{
	struct operatord *o = ctx;

	o->stopping = true;
	(void)uv_timer_stop(&o->decide);
	(void)uv_timer_stop(&o->refresh);
	(void)uv_timer_stop(&o->probe);
	stop_further(o);
}

/* --- starting ----------------------------------------------------------------------------- */

int operatord_open(struct operatord *o, uv_loop_t *loop, const struct operator_options *options,
	struct err *err)
{
	*o = (struct operatord){.loop = loop, .options = options, .decide_ms = UINT64_MAX,
		.world = {.check_spec = config_find_mistake, .driver = options->driver}};
	if (rollout_parse_max(options->max_unavailable, &o->limits, err) < 0)
		return -1;
	o->limits.deadline_ms = (uint64_t)options->deadline_s * 1000;
	o->limits.silence_ms = (uint64_t)options->silence_s * 1000;
	if (options->metrics_address &&
		!(o->metrics = metrics_endpoint_open(options->metrics_address, (gid_t)-1, err)))
		return -1;
	return kube_open_access(options->kubeconfig, options->kube_context, options->service_account_dir, "",
		&o->access, err);
}

void operatord_start(struct operatord *o)
{
	struct err err;

	(void)uv_timer_init(o->loop, &o->decide);
	(void)uv_timer_init(o->loop, &o->refresh);
	(void)uv_timer_init(o->loop, &o->probe);
	o->decide.data = o->refresh.data = o->probe.data = o;
	o->kube = kube_new(o->loop, &o->access, &err);
	if (!o->kube) {
		LOG(ERROR, FIELDS(F("err", err.message)), "cannot use the API server");
		abort(); /* the access was checked */
	}
	election_init(&o->election, o->loop, o->kube, o->options->lease_namespace, LEASE_NAME,
		o->options->lease_s, on_election, o);
	o->writer = (struct writer){.kube = o->kube,
		.world = &o->world,
		.election = &o->election,
		.namespace = o->options->lease_namespace,
		.ended = on_write_ended,
		.ctx = o};
	for (int i = 0; i < SOURCES; i++)
		o->watched[i] = (struct watched){.o = o, .source = (enum source)i};
	o->watched[SOURCE_CONFIGS].path = kube_path(CILIUM_VERSION, NULL, CLUSTER_CONFIGS, NULL,
		NULL);
	o->watched[SOURCE_OBJECTS].path = kube_path(CILIUM_VERSION, NULL, NODE_CONFIGS, NULL,
		NULL);
	o->watched[SOURCE_NODES].path = kube_path("v1", NULL, "nodes", NULL, NULL);
	o->watched[SOURCE_CILIUM_NODES].path = kube_path("cilium.io/v2", NULL, CILIUM_NODES, NULL, NULL);
	o->watched[SOURCE_SERVICES].path = kube_path("v1", NULL, "services", NULL, NULL);
	o->watched[SOURCE_API_SERVER].path = kube_path("discovery.k8s.io/v1", "default", "endpointslices", NULL, NULL);
	o->watched[SOURCE_API_SERVER].query = "fieldSelector=metadata.name%3Dkubernetes";
	o->watched[SOURCE_LEDGER].path = kube_path("v1", o->options->lease_namespace, "configmaps", NULL, NULL);
	o->watched[SOURCE_LEDGER].query = "fieldSelector=metadata.name%3D" LEDGER_NAME;
	o->watched[SOURCE_NETWORKS].path = kube_path(NETWORK_API_VERSION, NULL, NETWORK_RESOURCE, NULL, NULL);
	o->watched[SOURCE_CLASSES].path = kube_path(CLASS_VERSION, NULL, CLASSES, NULL, NULL);
	watch(o, SOURCE_CONFIGS);
	watch(o, SOURCE_NETWORKS);
	watch(o, SOURCE_CLASSES);
	watch(o, SOURCE_OBJECTS);
	watch(o, SOURCE_LEDGER);
	watch(o, SOURCE_SERVICES);
	o->watched[SOURCE_PODS].path = kube_path("v1", NULL, "pods", NULL, NULL);
	o->watched[SOURCE_PODS].query = CONTROLLER_LIVE_PODS;
	o->world.multus_pods.is_watched = o->options->watches_multus_pods;
	o->world.multus_pods.is_without_multus = o->options->is_without_multus;
	if (o->options->watches_multus_pods)
		watch(o, SOURCE_PODS);
	probe(o);
	(void)uv_timer_start(&o->refresh, on_refresh, REFRESH_MS, REFRESH_MS);
	metrics_endpoint_start(o->metrics, o->loop, decide_and_scrape, o);
	daemon_ready(&o->daemon);
}

void operatord_fini(struct operatord *o)
{
	world_fini(&o->world);
	election_fini(&o->election);
	for (int i = 0; i < SOURCES; i++)
		free(o->watched[i].path);
	kube_access_fini(&o->access);
}
