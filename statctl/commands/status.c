/* SPDX-License-Identifier: Apache-2.0 */
/* The command "status": whether pods can start, and where to look if they cannot. */
#include <inttypes.h>

#include "statctl/commands/commands.h"

#define ASK_EVERY_MS 1000 /* statd reports no changes of its status */

static const struct {
	enum tint tint;
	int exit_status;
	const char *meaning, *without_pods;
} states[] = {
	[NODE_NOT_READY] = {TINT_BAD, EXIT_NOT_READY, "statd is still starting", NULL},
	[NODE_NOT_CONFIGURED] = {TINT_NONE, EXIT_SUCCESS, "the node offers no devices", NULL},
	[NODE_DEGRADED] = {TINT_BAD, EXIT_DEGRADED, "pods with claims may not start", "commands may not get their devices"},
	[NODE_SERVING] = {TINT_GOOD, EXIT_SUCCESS, "pods with claims can start", "commands can get devices"},
};

/* The state is "serving" even without devices. Only a note from statd/status/query.c shows that case. */
static const char *meaning_of(const struct status_result *r)
{
	if (!r->standalone.v || !states[r->state.v].without_pods)
		return states[r->state.v].meaning;
	for (size_t i = 0; i < r->notes.n; i++)
		if (str_has_prefix(r->notes.v[i], "no device is in a "))
			return "but commands can get no device; see the notes";
	return states[r->state.v].without_pods;
}

static void show_head(const struct status_result *r, int64_t now)
{
	char ago[AGO_SIZE], time[RFC3339_SIZE];

	output_line(TINT_HEAD, "netclaim %s on node %s", r->version, r->node_name);
	output_field("state", states[r->state.v].tint, "%s: %s", node_state_names[r->state.v], meaning_of(r));
	output_field("started", TINT_NONE, "%s (%s)", output_ago(r->started_ms.v, now, ago),
		rfc3339_format(r->started_ms.v, false, time));
	output_field("driver", TINT_NONE, "%s", r->driver_name ? r->driver_name : "-");
	output_field("config", TINT_NONE, "%s", r->config);
	output_field("claims", TINT_NONE, "%s", r->store);
	if (r->server)
		output_field("server", TINT_NONE, "Kubernetes %s", r->server);
	if (r->slices)
		output_field("slices", TINT_NONE, "%s", r->slices);
	output_field("devices", TINT_NONE, "%" PRId64, r->devices.v);
	output_field("allocations", TINT_NONE, "%" PRId64, r->allocations.v);
	if (r->status_due.v > 0)
		output_field("status", TINT_NONE, "to be written: %" PRId64 " claim%s",
			r->status_due.v, r->status_due.v > 1 ? "s" : "");
	if (r->repeats_due.v > 0)
		output_field("to repeat", TINT_NONE, "%" PRId64 " step%s, after a failure or without an answer",
			r->repeats_due.v, r->repeats_due.v > 1 ? "s" : "");
}

static void show_calls(const struct status_result *r)
{
	cleanup_buf struct buf text = BUF_INIT;

	for (size_t i = 0; i < r->calls.n; i++)
		buf_printf(&text, "%s%s %" PRId64, i ? ", " : "", r->calls.v[i].request,
			r->calls.v[i].count.v);
	if (text.len > 0)
		output_field("API calls", TINT_NONE, "%s", text.data);
}

static void show_sentences(const char *heading, enum tint tint, const struct strlist *sentences)
{
	if (sentences->n == 0)
		return;
	output_blank();
	output_line(TINT_HEAD, "%s", heading);
	for (size_t i = 0; i < sentences->n; i++)
		output_line(tint, "  %s", sentences->v[i]);
}

static void show_notes(const struct status_result *r)
{
	cleanup_strlist struct strlist others = {};

	for (size_t i = 0; i < r->notes.n; i++)
		if (!strlist_has(&r->failures, r->notes.v[i]))
			strlist_add(&others, r->notes.v[i]);
	show_sentences("Failing networks", TINT_BAD, &r->failures);
	show_sentences("Silent routers", TINT_NONE, &r->silent_routers);
	show_sentences("Notes", TINT_NONE, &others);
}

static enum tint cell_state(const void *row, const void *ctx UNUSED, struct buf *out)
{
	static const char *const bad[] = {"missing", "failed"};
	static const char *const good[] = {"connected", "published", "registered"};
	const struct status_peer *p = row;

	buf_puts(out, p->state);
	if (str_is_one_of(p->state, bad, ARRAY_SIZE(bad)))
		return TINT_BAD;
	if (str_is_one_of(p->state, good, ARRAY_SIZE(good)))
		return TINT_GOOD;
	return TINT_NONE; /* still starting */
}

static enum tint cell_since(const void *row, const void *ctx, struct buf *out)
{
	const struct status_peer *p = row;
	const int64_t *now = ctx;
	char ago[AGO_SIZE];

	buf_puts(out, output_ago(p->since_ms.v, *now, ago));
	return TINT_NONE;
}

/* The kernel gives statd the PID 0 for a process in another PID namespace, such as a sidecar. */
static enum tint cell_pid(const void *row, const void *ctx UNUSED, struct buf *out)
{
	const struct status_peer *p = row;

	if (p->pid.v > 0)
		buf_printf(out, "%d", (int)p->pid.v);
	return TINT_NONE;
}

static void show_peers(const struct status_result *r, int64_t now)
{
	static const struct output_column columns[] = {
		{.heading = "PROCESS", COLUMN_TEXT(struct status_peer, role)},
		{.heading = "STATE", .cell = cell_state},
		{.heading = "SINCE", .cell = cell_since},
		{.heading = "PID", .cell = cell_pid},
		{.heading = "UID", COLUMN_INT(struct status_peer, uid)},
		{.heading = "PENDING", COLUMN_INT(struct status_peer, pending)},
		{.heading = "DETAIL", COLUMN_TEXT(struct status_peer, detail), .is_prose = true},
	};
	const struct output_table table = {
		columns, ARRAY_SIZE(columns), sizeof(struct status_peer), &now};

	if (r->peers.n == 0) /* statd does not know yet which processes it needs */
		return;
	output_blank();
	output_table_print(&table, r->peers.v, r->peers.n, OUTPUT_TABLE);
}

/* --- features of the API server --------------------------------------------------------------- */

static enum tint cell_available(const void *row, const void *ctx UNUSED, struct buf *out)
{
	const struct status_feature *f = row;

	buf_puts(out, feature_state_names[f->state.v]);
	return f->state.v == FEATURE_OFF ? TINT_BAD : TINT_NONE;
}

static void show_features(const struct status_result *r)
{
	static const struct output_column columns[] = {
		{.heading = "FEATURE GATE", COLUMN_TEXT(struct status_feature, name)},
		{.heading = "SERVER", .cell = cell_available},
		{.heading = "NEEDED FOR", COLUMN_TEXT(struct status_feature, use), .is_prose = true},
	};
	const struct output_table table = {
		columns, ARRAY_SIZE(columns), sizeof(struct status_feature), NULL};

	if (r->features.n == 0)
		return;
	output_blank();
	output_table_print(&table, r->features.v, r->features.n, OUTPUT_TABLE);
}

/* --- waiting ---------------------------------------------------------------------------------- */

static const char *first_missing(const struct status_result *r)
{
	return r->missing.n ? r->missing.v[0] : node_state_names[r->state.v];
}

static bool is_awaited(const struct request *request, const struct status_result *r)
{
	return r->state.v == NODE_SERVING ||
	       (request->or_unconfigured && r->state.v == NODE_NOT_CONFIGURED);
}

/* Asks until the node is serving or the time is over. Returns like the last call. */
[[nodiscard]] static int ask(
	struct statctl *s, const struct request *request, struct status_result *r, struct err *err)
{
	const uint64_t end = now_ms() + (uint64_t)request->wait_s * 1000;
	const struct rec_desc *desc = api_method_info(API_STATUS)->result;
	int status;

	for (;;) {
		const uint64_t now = now_ms();

		err_clear(err);
		status = statctl_call(s, API_STATUS, NULL, r, err);
		if (now >= end || (status < 0 && !statctl_is_away(err)) ||
			(status == 0 && is_awaited(request, r)))
			break;
		output_progress(status < 0 ? err->message : first_missing(r));
		rec_fini(desc, r);
		statctl_pause(s, MIN(ASK_EVERY_MS, end - now));
	}
	if (request->wait_s)
		output_progress_end();
	return status;
}

int run_status(struct statctl *s, const struct request *request, struct err *err)
{
	const struct rec_desc *desc = api_method_info(API_STATUS)->result;
	struct status_result r = {};
	int status;

	if (ask(s, request, &r, err) < 0)
		return -1;
	if (request->format != OUTPUT_TABLE) {
		output_tree(request->format, rec_encode(desc, &r));
	} else {
		const int64_t now = wall_ms();

		show_head(&r, now);
		show_calls(&r);
		show_sentences("Missing", TINT_BAD, &r.missing);
		show_notes(&r);
		show_peers(&r, now);
		show_features(&r);
		show_sentences("Not restricted by this kernel", TINT_NONE, &r.left_open);
	}
	/* --wait is for a node that serves */
	status = r.state.v == NODE_NOT_CONFIGURED && request->wait_s > 0 && !request->or_unconfigured
			 ? EXIT_NOT_READY
			 : states[r.state.v].exit_status;
	/* --or-unconfigured is for probes, and a dead network is no fault of the daemons */
	if (status == EXIT_SUCCESS && r.failures.n > 0 && !request->or_unconfigured)
		status = EXIT_DEGRADED;
	rec_fini(desc, &r);
	return status;
}
