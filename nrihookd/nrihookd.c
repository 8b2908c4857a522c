/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How the parts work together: statd's readiness starts the connection to the runtime; each event of the
 * runtime's becomes an operation (operations.h), which is calls to statd; and its list of sandboxes, which it
 * sends on each connection, makes up for what was missed (sync.h). A start needs neither of the two to run, and
 * each may come and go.
 *
 * A stop takes no more events, answers those that came, and closes; an event that is still in
 * the socket then finds it closed, and the next list of sandboxes makes up for it. It waits for no
 * answer of statd's that the runtime does not wait for, since pods that start meanwhile lack their devices.
 */
#include "nrihookd/nrihookd.h"

#include <fnmatch.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/record/check.h"
#include "common/record/multus_keys.h"
#include "nrihookd/claims.h"
#include "nrihookd/connector.h"

/* --- statd -------------------------------------------------------------------------------- */

[[nodiscard]] static int on_statd_hello(void *ctx, const void *result, struct err *err UNUSED)
{
	const struct front_hello_result *settings = result;
	struct nrihookd *d = ctx;

	str_replace(&d->driver_name, settings->driver_name);
	record_hello(&d->record, settings);
	pod_netns_hello(&d->netns, settings);
	return 0;
}

static void on_statd_ready(void *ctx)
{
	struct nrihookd *d = ctx;

	record_ready(&d->record);
	runtime_start(&d->runtime, d->driver_name);
	sync_pods(&d->sync);
}

/* To statd and `systemctl status`; for whatever may have changed. */
static void report_state(void *ctx)
{
	struct nrihookd *d = ctx;
	const struct {
		const char *name, *detail;
	} states[] = {
		[RUNTIME_WAITING] = {"waiting", "for statd"},
		[RUNTIME_CONNECTING] = {"connecting", d->runtime.problem},
		[RUNTIME_REGISTERED] = {"registered", d->runtime_version},
		[RUNTIME_STOPPING] = {"stopping", ""},
	}, *state = &states[d->runtime.state];
	const char *problem = d->record.problem;
	char detail[2 * ERR_MESSAGE_MAX]; /* as many as front.state takes */

	(void)snprintf(detail, sizeof(detail), "%s%s%.450s", state->detail,
		*problem ? "; no use of the node's record: " : "", problem);
	str_sanitize(detail);
	statd_client_tell(&d->statd, state->name, detail);
}

/* --- the runtime's list of sandboxes ------------------------------------------------------ */

static void on_configured(void *ctx, const char *name, const char *version)
{
	struct nrihookd *d = ctx;

	(void)snprintf(d->runtime_version, sizeof(d->runtime_version), "%s %s", name, version);
	str_sanitize(d->runtime_version);
	d->lists_pids = strcasecmp(name, "containerd") == 0;
	answer_configured(&d->operations.answers, name, version);
}

static bool may_be_skipped(void *ctx)
{
	const struct nrihookd *d = ctx;

	return d->operations.answers.log_only;
}

static void on_list_begin(void *ctx)
{
	struct nrihookd *d = ctx;

	pods_list_begin(&d->operations.pods);
	d->n_left_out = 0;
}

/* The list has sandboxes that have stopped and are not removed yet: they have no process, and their
 * namespace is gone. One that runs can be without a process, too. CRI-O has such, and containerd reports
 * none when the process does not answer it in time. */
static bool is_live(const struct nrihookd *d, const struct nri_pod *listed)
{
	struct err err = ERR_INIT;
	cleanup_close int fd = -1;

	if (listed->pid != 0)
		return true;
	if (pod_netns_is_host(&d->netns, listed->netns_path))
		return !d->lists_pids;
	fd = pod_netns_open(&d->netns, listed->netns_path, &err);
	return fd >= 0 || err.kind != ERR_NOT_FOUND;
}

/* patterns: of the shell, separated by commas. */
static bool matches_any(const char *patterns, const char *text)
{
	while (*patterns) {
		const size_t len = strcspn(patterns, ",");
		cleanup_free char *pattern = xmemdup0(patterns, len);

		if (len > 0 && fnmatch(pattern, text, 0) == 0)
			return true;
		patterns += len + (patterns[len] == ',');
	}
	return false;
}

static void note_network(const struct nrihookd *d, struct pod *pod, const struct nri_pod *reported)
{
	pod->host_network = pod_netns_is_host(&d->netns, pod->netns_path);
	pod->lacks_netns = !pod->netns_path && !reported->has_namespaces;
	pod->has_own_stack = matches_any(d->options->sandboxed_handlers, reported->handler);
}

/* One byte more than the limit is kept, so that statd refuses a text that is too long. */
static void note_annotation(const struct nrihookd *d, struct pod *pod, const struct nri_pod *reported)
{
	const char *text = reported->taken_networks;

	if (!text && d->options->is_without_multus)
		text = reported->networks;
	free(take_ptr(pod->networks));
	if (!text || !text[strspn(text, " \t\r\n")] || pod->host_network || pod->devices == DEVICES_IN_PLACE)
		return;
	pod->networks = xmemdup0(text, MIN(strlen(text), (size_t)ANNOTATION_MAX_BYTES + 1));
	if (!utf8_valid(pod->networks, strlen(pod->networks)))
		str_sanitize(pod->networks);
}

static void on_list_pod(void *ctx, const struct nri_pod *listed)
{
	struct nrihookd *d = ctx;
	struct pods *pods = &d->operations.pods;
	struct err err = ERR_INIT;
	struct pod *pod;

	if (!pods_is_kubernetes(listed))
		return;
	pod = pods_put(pods, listed, &err);
	if (pod) {
		if (!pod->ops) {
			note_network(d, pod, listed);
			note_annotation(d, pod, listed);
		}
		pods_listed(pods, pod, is_live(d, listed));
	} else if (d->n_left_out++ == 0) {
		LOG(WARN, FIELDS(F("pod", listed->uid), F("err", err.message)),
			"a sandbox of the runtime's list is left out");
	}
}

static void on_list_end(void *ctx)
{
	struct nrihookd *d = ctx;
	/* what follows opens the namespace of every pod */
	const bool in_time = runtime_answer_list(&d->runtime);

	pods_list_end(&d->operations.pods);
	if (!in_time)
		return;
	if (d->n_left_out > 1)
		LOG(WARN, NO_FIELDS, "%zu sandboxes of the runtime's list are left out", d->n_left_out);
	LOG(INFO, FIELDS(F("runtime", d->runtime_version)), "registered with the container runtime");
	sync_pods(&d->sync);
}

/* --- the runtime's events ----------------------------------------------------------------- */

static char *on_request_of(void *ctx, const char *source)
{
	const struct nrihookd *d = ctx;

	return claims_request_of_mount(d->options->kubelet_dir, d->driver_name, source);
}

static char *on_claim_of(void *ctx, const char *source)
{
	const struct nrihookd *d = ctx;

	return claims_of_mount(d->options->kubelet_dir, d->driver_name, source);
}

static struct pod_op *add_operation(
	struct nrihookd *d, enum pod_op_kind kind, const struct nri_pod *reported, struct err *err)
{
	struct pods *pods = &d->operations.pods;
	struct pod *pod = pods_put(pods, reported, err);
	struct pod_op *op = pod ? pods_op_add(pods, pod, kind, err) : NULL;

	if (!op) {
		if (pod)
			pods_drop(pods, pod);
		return NULL;
	}
	claims_add(&op->claims, &reported->claims);
	if (kind == POD_OP_RUN) {
		pod->devices = DEVICES_UNKNOWN;
		strlist_fini(&pod->claims);
	}
	if (kind == POD_OP_RUN || kind == POD_OP_CREATE) {
		note_network(d, pod, reported);
		note_annotation(d, pod, reported);
		pod->known = pod->live = true;
	}
	return op;
}

/* A notification, so the container never waits for it. It is dropped while statd is down. */
static void report_numa_nodes(const struct nrihookd *d, const struct nri_pod *pod)
{
	const struct nri_container *container = pod->container;
	struct rpc_conn *statd = statd_client_conn(&d->statd);
	struct container_numa report = {};
	struct err ignored;

	if (!statd || container->requests.n == 0 || check_dns_label(container->name, &ignored) < 0)
		return;
	cpus_find_nodes(&d->numa_nodes, &container->cpus, &report.numa_nodes);
	if (report.numa_nodes.n == 0)
		return;
	report.pod_uid = xstrdup(pod->uid);
	report.name = xstrdup(container->name);
	report.requests.n = container->requests.n;
	report.requests.v = xcalloc(report.requests.n, sizeof(*report.requests.v));
	for (size_t i = 0; i < report.requests.n; i++) {
		const char *request = container->requests.v[i];
		const size_t len = strcspn(request, "/");

		report.requests.v[i].claim = xmemdup0(request, len);
		report.requests.v[i].request = xstrdup(request + len + 1);
	}
	rpc_notify(statd, API_CONTAINER_NUMA, &report);
	rec_fini(api_method_info(API_CONTAINER_NUMA)->request, &report);
}

static void on_pod_event(void *ctx, enum nri_event event, const struct nri_pod *reported, uint64_t ticket,
	uint64_t budget_ms)
{
	static const enum pod_op_kind kinds[] = {
		[NRI_RUN] = POD_OP_RUN,
		[NRI_STOP] = POD_OP_STOP,
		[NRI_REMOVE] = POD_OP_REMOVE,
		[NRI_CREATE] = POD_OP_CREATE,
	};
	struct nrihookd *d = ctx;
	struct err err = ERR_INIT;
	struct pod_op *op;

	if (!pods_is_kubernetes(reported)) {
		LOG(DEBUG, FIELDS(F("sandbox", reported->id)), "no pod of Kubernetes'");
		runtime_reply(&d->runtime, ticket, NULL);
		return;
	}
	op = add_operation(d, kinds[event], reported, &err);
	if (!op) {
		answer_not_taken(&d->operations.answers, kinds[event], reported, ticket, &err);
		return;
	}
	op->ticket = ticket;
	op->answer_by_ms = now_ms() + answer_within_ms(budget_ms);
	operations_start(&d->operations, op);
	if (reported->container)
		report_numa_nodes(d, reported);
}

static void on_shut_out(void *ctx, const struct err *err)
{
	struct nrihookd *d = ctx;

	if (d->daemon.stopping)
		return;
	LOG(ERROR, FIELDS(F("err", err->message)),
		"the runtime's socket is closed to this process, starting over");
	daemon_fail(&d->daemon);
}

const struct runtime_events nrihookd_events = {
	.nri = {
		.configured = on_configured,
		.may_be_skipped = may_be_skipped,
		.sync_begin = on_list_begin,
		.sync_pod = on_list_pod,
		.sync_end = on_list_end,
		.claim_of = on_claim_of,
		.request_of = on_request_of,
		.pod_event = on_pod_event,
	},
	.changed = report_state,
	.shut_out = on_shut_out,
};

/* --- start and stop ----------------------------------------------------------------------- */

static const struct rpc_service services[] = {{API_FRONT_READY, statd_client_on_ready}};

static char own_name[] = "nrihookd";

static const struct statd_client_role role = {
	.name = own_name,
	.program = own_name,
	.is_front = true,
	.services = services,
	.n_services = ARRAY_SIZE(services),
	.on_hello = on_statd_hello,
	.on_ready = on_statd_ready,
};

int nrihookd_open(struct nrihookd *d, const struct nrihookd_options *options, struct err *err)
{
	*d = (struct nrihookd){.options = options, .liveness_fd = -1, .netns = {.own = -1}};
	if (statd_client_open(&d->statd, &role, &options->statd, err) < 0)
		return -1;
	if (geteuid() == 0 && daemon_user_parse(options->user, &d->user, err) < 0)
		return err_wrap(err, "--user");
	d->user.joined = d->statd.statd.gid; /* front.sock and the state directory are open to it */
	d->connector = connector_start(options->nri_socket, err);
	if (d->connector < 0)
		return -1;
	if (options->liveness_socket && (d->liveness_fd = liveness_open(options->liveness_socket, err)) < 0)
		return err_wrap(err, "--liveness-socket");
	cpus_read_nodes(options->sysfs_root, &d->numa_nodes);
	return 0;
}

static void on_idle(void *ctx)
{
	struct nrihookd *d = ctx;

	listener_free(take_ptr(d->liveness));
	sync_close(&d->sync);
	operations_close(&d->operations);
	runtime_close(&d->runtime);
	statd_client_close(&d->statd);
}

static void stop(void *ctx)
{
	struct nrihookd *d = ctx;

	runtime_stop(&d->runtime);
	operations_stop(&d->operations, on_idle, d);
}

int nrihookd_init(struct nrihookd *d, struct err *err)
{
	const struct nrihookd_options *options = d->options;

	(void)uv_loop_init(&d->loop);
	if (options->kubelet_dir[0] != '/')
		return err_set(err, ERR_INVALID, "--kubelet-dir %s: is not an absolute path", options->kubelet_dir);
	if (pod_netns_init(&d->netns, options->netns_dir, err) < 0)
		return err_wrap(err, "--netns-dir");
	if (runtime_init(&d->runtime, &d->loop, options->nri_socket, d->connector, options->nri_index,
		    &nrihookd_events, d, err) < 0)
		return -1;
	d->state_dir = options->state_dir ? xstrdup(options->state_dir)
					  : xasprintf("%s/state", options->statd.runtime_dir);
	record_init(&d->record, d->state_dir, report_state, d);
	operations_init(&d->operations, &d->loop, &d->statd, &d->netns, &d->record,
		(struct answers){.runtime = &d->runtime,
			.log_only = str_equal(options->on_attach_failure, "log")});
	sync_init(&d->sync, &d->operations);
	if (d->liveness_fd >= 0)
		d->liveness = liveness_serve(&d->loop, &d->liveness_fd);
	daemon_init(&d->daemon, &d->loop, stop, d);
	return 0;
}

void nrihookd_start(struct nrihookd *d)
{
	statd_client_start(&d->statd, &d->loop);
	report_state(d);
}

void nrihookd_fini(struct nrihookd *d)
{
	pod_netns_fini(&d->netns);
	record_fini(&d->record);
	free(d->driver_name);
	free(d->state_dir);
	strmap_fini(&d->numa_nodes);
	close_fd(&d->connector);
	(void)uv_loop_close(&d->loop);
}
