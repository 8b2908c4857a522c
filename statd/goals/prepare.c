/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The goal of a prepare: all devices of the claim's allocation are set up, or none of the new ones.
 *
 *	READ ─▶ CHOOSE ─▶ addresses, setup, leases ─▶ COMMIT ─▶ answer ─▶ status
 *	         ▲  │                 │
 *	         └─ free or detach    └─▶ UNDO: free ─▶ answer, or another try
 *	            what is stale
 *
 * The whole claim is checked first. Devices that are no longer allocated to it are freed; then the
 * plan is made again, because another claim may have taken a device meanwhile. Then the rows are
 * inserted: from now on no other claim gets the devices. The claim's status, for users and the next
 * boot, is written after the answer, unless --wait-for-status is set.
 *
 * An undo frees the devices that this goal has set up, in reverse order, and those that an earlier
 * one has left unfinished. A manager that did not answer may still complete the setup, so its
 * device is freed, too.
 *
 * After a refusal the kubelet tries again only after 60 to 90 s. So for a cause that passes, such as
 * a device that an earlier claim still holds or a daemon that restarts, the call waits and the whole
 * goal is tried again. A later call for the same claim ends that.
 *
 * The kubelet asks for all claims of a pod at once, in the pod's order. Interfaces are numbered in that
 * order, so a claim with a numbered name is planned after the earlier ones of its pod. If one of them
 * is refused, it is refused too, or it would take that one's number. The pod cannot start anyway, and the
 * kubelet asks for both again.
 */
#include "statd/goals/requests.h"

#include <assert.h>
#include <string.h>

#include "common/base/log.h"
#include "statd/plan/claim_guard.h"
#include "statd/plan/claim_lease.h"
#include "statd/plan/claim_ports.h"
#include "statd/cluster/cluster_id.h"
#include "statd/allocations/addresses.h"
#include "statd/state_machine/goal.h"
#include "statd/goals/holder.h"
#include "statd/allocations/monitor.h"
#include "statd/goals/prepare_after_boot.h"
#include "statd/goals/prepare_rows.h"
#include "statd/steps/steps.h"
#include "statd/upkeep/settle.h"

#define FIRST_STEPS                                                                            \
	(DUE(STEP_READ) | DUE(STEP_CHOOSE) | DUE(STEP_COMMIT) | DUE(STEP_HOLDER) |             \
		DUE(STEP_UNDO))

/* A plugin that has given a taken address is asked again for so long, also for a command. */
#define SKIP_MS       5000
#define SKIP_PAUSE_MS 20

struct prepare {
	struct goal goal;
	struct claim_ref ref; /* own copies */
	uint64_t since_ms;    /* when the call arrived */
	struct retry alarm;
	char *waits_for;          /* why the last try failed; NULL: this is the first */
	char *pod_uid, *pod_name; /* NULL: its claim was not read yet */
	bool is_behind;           /* it waits for an earlier claim */
	bool is_last_of_command;
	/* of an earlier claim that was refused and may be of the same pod; NULL: there is none */
	char *refused_pod_uid, *refusal;
	/* of one try */
	struct prepare_try {
		struct claim claim;
		uint64_t read_ms; /* when reading the claim began */
		json_t *pod;      /* NULL: not read */
		struct plan plan;
		struct strlist holders; /* keys of rows that are in its way */
		size_t n_new;
		bool has_stale; /* it has freed or detached devices that it may no longer have */
		bool is_planned; /* nothing is stale any more */
		bool has_rows;
		bool is_announced; /* to draplugind */
		bool is_marked;    /* the claim's pods */
		bool owes_status;  /* the claim's status is in the queue, but not its content */
	} try;
};

static struct prepare *prepare_of(struct goal *g)
{
	return container_of(g, struct prepare, goal);
}

static void try_fini(struct prepare_try *try)
{
	strlist_fini(&try->holders);
	json_decref(try->pod);
	plan_fini(&try->plan);
	rec_fini(&rec_claim, &try->claim);
	*try = (struct prepare_try){};
}

/* --- the order of a pod's claims ---------------------------------------------------------- */

/* Of the next claim, in the order of their arrival: the prepare that runs, or waits for another try. */
static struct prepare *next_prepare(const struct prepare *p, const struct node_claim **at)
{
	for (*at = *at ? (*at)->hh.next : p->goal.s->goals.claims; *at; *at = (*at)->hh.next) {
		struct goal *g = (*at)->queue ? (*at)->queue->goal : (*at)->request;

		if (g && g->type == p->goal.type)
			return prepare_of(g);
	}
	return NULL;
}

static bool may_be_of_pod(const struct prepare *other, const struct prepare *p)
{
	if (other->pod_uid)
		return str_equal(other->pod_uid, p->pod_uid);
	return other->try.read_ms && str_equal(other->ref.namespace, p->ref.namespace);
}

static bool must_wait(const struct prepare *p)
{
	const struct node_claim *at = NULL;
	const struct prepare *other;
	bool is_numbered = false;

	ARRAY_FOR_EACH (const struct plan_item, item, p->try.plan.items, p->try.plan.n_items)
		is_numbered |= config_name_pattern(&item->config) != NULL;
	while (is_numbered && (other = next_prepare(p, &at)) && other != p)
		if (!other->try.has_rows && may_be_of_pod(other, p))
			return true;
	return false;
}

static void wake_later_ones(const struct prepare *p)
{
	const struct node_claim *at = NULL;
	struct prepare *other;

	while ((other = next_prepare(p, &at)))
		if (other != p && other->is_behind) {
			other->is_behind = false;
			goal_pause(&other->goal, 0);
		}
}

static void tell_later_ones(const struct prepare *p, const struct err *why)
{
	const struct node_claim *at = NULL;
	struct prepare *other;
	bool is_later = false;

	if (!p->pod_uid || !*p->pod_uid || rpc_call_is_local(p->goal.call))
		return;
	while ((other = next_prepare(p, &at))) {
		if (is_later && may_be_of_pod(other, p) &&
			!str_equal(other->refused_pod_uid, p->pod_uid)) {
			str_replace(&other->refused_pod_uid, p->pod_uid);
			free(other->refusal);
			other->refusal = xasprintf(
				"the pod's earlier claim %s/%s must be prepared first: %s",
				p->ref.namespace, p->ref.name, why->message);
		}
		is_later |= other == p;
	}
}

/* A device that is prepared already keeps its name. */
static bool may_take_refused_number(const struct prepare *p)
{
	if (!str_equal(p->refused_pod_uid, p->pod_uid))
		return false;
	ARRAY_FOR_EACH (const struct plan_item, item, p->try.plan.items, p->try.plan.n_items)
		if (!item->reuse && config_name_pattern(&item->config))
			return true;
	return false;
}

static void prepare_free(struct prepare *p)
{
	wake_later_ones(p);
	(void)retry_cancel(&p->goal.s->goals.retries, &p->alarm);
	goal_fini(&p->goal);
	try_fini(&p->try);
	free(p->waits_for);
	free(p->pod_uid);
	free(p->pod_name);
	free(p->refused_pod_uid);
	free(p->refusal);
	rec_fini(&rec_claim_ref, &p->ref);
	free(p);
}

/* --- READ, CHOOSE ------------------------------------------------------------------------- */

static void on_claim_read(void *ctx, const struct err *err, const json_t *object)
{
	struct prepare *p = ctx;
	struct err invalid;

	if (err)
		goal_fail(&p->goal, err);
	else if (claim_decode(object, &p->try.claim, &invalid) < 0)
		goal_fail(&p->goal, &invalid);
	goal_resume(&p->goal);
}

/* A pod that does not exist has no owner and no capability. */
static void on_pod_read(void *ctx, const struct err *err, const json_t *pod)
{
	struct prepare *p = ctx;
	const bool is_for_ports = plan_names_ports(&p->try.plan);
	struct err wrapped;

	if (err && (is_for_ports || err->kind != ERR_NOT_FOUND)) {
		wrapped = *err;
		(void)err_wrap(&wrapped, "%s of pod %s/%s",
			is_for_ports
				? "parameters.rxQueue.podEndpoint.port: is a name, and needs the ports"
			: p->try.plan.lacks_pod ? "reading the annotations"
						: "reading the capabilities and the owner",
			p->ref.namespace, p->pod_name);
		goal_fail(&p->goal, &wrapped);
	}
	p->try.pod = pod ? json_deep_copy(pod) : json_object();
	goal_resume(&p->goal);
}

static void on_cluster_id_read(void *ctx, const struct err *err)
{
	if (err)
		goal_fail(ctx, err);
	goal_resume(ctx);
}

static bool is_replaced(const struct prepare *p)
{
	return goal_claim(&p->goal)->request != &p->goal;
}

static void read_claim(struct goal *g)
{
	struct prepare *p = prepare_of(g);
	struct err err;

	if (p->waits_for && !rpc_call_is_local(g->call) &&
		(is_replaced(p) || !rpc_call_conn(g->call))) {
		(void)err_set(&err, ERR_UNAVAILABLE, "%s", p->waits_for);
		goal_fail(g, &err);
		return;
	}
	p->try.read_ms = now_ms();
	goal_wait(g);
	g->s->store->ops->get_claim(
		g->s->store, p->ref.namespace, p->ref.name, on_claim_read, p);
}

[[nodiscard]] static int make_plan(struct prepare *p, struct err *err)
{
	struct statd *s = p->goal.s;
	struct plan *plan = &p->try.plan;
	const struct plan_rules rules = {
		.driver_name = s->config.spec.driver_name,
		.pools = &s->config.spec.pools,
		.address_pools = &s->config.spec.address_pools,
		.pod = p->try.pod,
		.filtered = &s->publisher.filtered,
		.node_name = s->config.node_name,
		.warn_unknown = strcmp(s->options->unknown_parameters, "warn") == 0,
		.cluster_id = cluster_id(&s->cluster),
		.is_command = rpc_call_is_local(p->goal.call),
		.is_last_of_command = p->is_last_of_command,
	};
	int rc;

	plan_fini(plan);
	rc = plan_make(&s->tables, &rules, &p->try.claim, p->ref.uid, plan, err);
	if (rc == 0)
		rc = plan_review_after_boot(s, &rules, plan, err);
	for (size_t i = 0; plan->stale.n == 0 && i < plan->warnings.n; i++) {
		LOG(WARN, FIELDS(F("claim", p->ref.uid), F("err", plan->warnings.v[i])),
			"a parameter of the claim is ignored");
		event_claim(&s->events, &p->ref, EVENT_PARAMETER_IGNORED, plan->warnings.v[i]);
	}
	return rc;
}

/* First frees devices that are no longer allocated, also for a claim that is refused. Then detaches
 * those that are in another pod's sandbox. Returns whether there are any. */
static bool choose_stale(struct prepare *p)
{
	const struct plan *plan = &p->try.plan;
	struct goal *g = &p->goal;

	for (size_t i = 0; i < plan->stale.n; i++)
		(void)goal_add(g, plan->stale.v[i], AIM_FREE);
	if (plan->stale.n > 0) {
		LOG(INFO, FIELDS(F("claim", p->ref.uid), F("pod", plan->pod_uid)),
			"freeing %zu device%s of an earlier allocation or an earlier try",
			plan->stale.n, plural(plan->stale.n));
		return true;
	}
	for (size_t i = 0; i < plan->n_items; i++) {
		const struct alloc_row *row = plan->items[i].reuse;
		cleanup_buf struct buf key = BUF_INIT;

		if (row && row_is_in_a_sandbox(row) && strcmp(row->pod_uid, plan->pod_uid) != 0)
			(void)goal_add(g, row_key(row, &key), AIM_HOST);
	}
	if (g->allocations.n > 0)
		LOG(INFO, FIELDS(F("claim", p->ref.uid), F("pod", plan->pod_uid)),
			"the claim is reserved for another pod now; detaching its devices from the earlier one");
	return g->allocations.n > 0;
}

static const char *first_pod(const struct claim *claim)
{
	return claim->status && claim->status->reserved_for.n > 0
		       ? claim->status->reserved_for.v[0].uid
		       : "";
}

[[nodiscard]] static int check_networks_tried(
	const struct statd *s, const struct plan *plan, struct err *err)
{
	ARRAY_FOR_EACH (const struct plan_item, item, plan->items, plan->n_items)
		if (!item->reuse && item->logical_pool &&
			strlist_has(&s->untried_networks, item->logical_pool))
			return err_set(err, ERR_BUSY,
				"network %s has got another parent or VLAN, by which its router has not answered yet. The pod starts when it does, or when the change is undone or accepted: see 'kubectl netclaim networks'",
				item->logical_pool);
	return 0;
}

static void choose(struct goal *g)
{
	struct prepare *p = prepare_of(g);
	struct prepare_try *try = &p->try;
	const struct address_pool_list *pools = &g->s->config.spec.address_pools;
	const bool is_command = rpc_call_is_local(g->call);
	struct err err;
	int rc;

	settle_take_absences(g);
	rc = make_plan(p, &err);
	if (!p->pod_uid) {
		p->pod_uid = xstrdup(first_pod(&try->claim));
		p->pod_name = *p->pod_uid
				      ? xstrdup_opt(try->claim.status->reserved_for.v[0].name)
				      : NULL;
		wake_later_ones(p);
	}
	goal_drop_allocations(g);
	if (choose_stale(p)) {
		try->has_stale = true;
		goal_repeat_step(g);
		return;
	}
	try->is_planned = true;
	if (rc == 0 && !is_command && may_take_refused_number(p)) {
		(void)err_set(&err, ERR_CONFLICT, "%s", p->refusal);
		goal_fail(g, &err);
		return;
	}
	if (rc == 0 && check_networks_tried(g->s, &try->plan, &err) < 0) {
		goal_fail(g, &err);
		return;
	}
	if (rc == 0 && must_wait(p)) {
		p->is_behind = true;
		goal_repeat_step(g);
		goal_wait(g);
		return;
	}
	if (try->plan.lacks_cluster_id) {
		goal_repeat_step(g);
		goal_wait(g);
		cluster_id_read(&g->s->cluster, on_cluster_id_read, g);
		return;
	}
	if (try->plan.lacks_pod ||
		(rc == 0 && !try->pod &&
			(plan_names_ports(&try->plan) ||
				(!is_command &&
					(plan_needs_capabilities(&try->plan) ||
						plan_needs_owner(&try->plan, pools)))))) {
		goal_repeat_step(g);
		goal_wait(g);
		g->s->store->ops->get_pod(g->s->store, &p->ref,
			rc == 0 ? try->plan.pod_name : p->pod_name, on_pod_read, p);
		return;
	}
	if (rc < 0 || plan_find_ports(&try->plan, try->pod, &err) < 0 ||
		prepare_rows_resolve(g, &try->plan, &err) < 0) {
		goal_fail(g, &err);
		if ((err.kind == ERR_BUSY || err.kind == ERR_CONFLICT) &&
			str_equal(try->claim.metadata->uid, p->ref.uid))
			holders_find(g->s, &try->claim, rc == 0, &try->holders);
		return;
	}
	plan_learn_clients(&try->plan, pools, is_command || pod_is_of_stateful_set(try->pod));
	plan_learn_capabilities(&try->plan, try->pod);
	try->n_new = prepare_rows_put(g, &try->plan);
	try->has_rows = true;
	wake_later_ones(p);
}

static void check_holders(struct goal *g)
{
	if (prepare_of(g)->try.holders.n > 0)
		holders_check(g, &prepare_of(g)->try.holders);
}

/* Whether the setups will not change the answer. A manager may choose a link's MAC address only then. */
static bool knows_answer(const struct prepare *p)
{
	FOR_EACH_ALLOCATION (a, &p->goal) {
		const struct alloc_row *row = allocation_row(&p->goal, a);

		if (a->due & DUE(STEP_OBSERVE) ||
			(row_needs_attach(row) &&
				manager_type_parse(row->manager)->moves_link &&
				!row->prepared->mac && !config_mac(row->config)))
			return false;
	}
	return p->try.n_new == p->try.plan.n_items;
}

/* While a manager sets up a device, the pods are marked, and draplugind writes its files if their
 * content is known. If marking fails, so will the commit. */
static void announce(struct goal *g)
{
	struct prepare *p = prepare_of(g);
	struct claim_prepare_result result;
	const struct claim_expected expected = {.uid = p->ref.uid, .prepared = &result};
	struct err ignored;

	if (g->now.step != STEP_SETUP)
		return;
	if (!p->try.is_announced && knows_answer(p) && rpc_call_conn(g->call)) {
		p->try.is_announced = true;
		plan_result(&p->try.plan, &g->s->tables, &result);
		rpc_notify(rpc_call_conn(g->call), API_CLAIM_EXPECTED, &expected);
		rec_fini(&rec_claim_prepare_result, &result);
	}
	if (!p->try.is_marked)
		p->try.is_marked = record_mark_pods(g->s, p->ref.uid, &ignored) == 0;
}

/* --- COMMIT, STATUS ----------------------------------------------------------------------- */

/* The status has exactly the plan's devices for this driver, as they are now. */
static bool status_is_complete(const struct prepare *p)
{
	const struct claim_status *status = p->try.claim.status;
	const struct plan *plan = &p->try.plan;
	size_t n_ours = 0;

	if (plan->n_monitors > 0 || p->try.has_stale)
		return false;
	ARRAY_FOR_EACH (const struct plan_item, item, plan->items, plan->n_items)
		if (!item->in_status || !item->reuse || item->reuse->state.v == STATE_HELD)
			return false;
	for (size_t i = 0; i < status->devices.n; i++)
		n_ours += strcmp(status->devices.v[i].driver,
				  p->goal.s->config.spec.driver_name) == 0;
	return n_ours == plan->n_items;
}

/* A device that does not fit into the claim's status could not be restored after a boot. */
[[nodiscard]] static int check_status(const struct prepare *p, struct err *err)
{
	cleanup_free const struct alloc_row **rows =
		plan_rows(&p->try.plan, &p->goal.s->tables);

	for (size_t i = 0; i < p->try.plan.n_items; i++)
		if (claim_data_check(rows[i], err) < 0)
			return -1;
	return 0;
}

/* Does not fail after check_status(). */
static json_t *make_status(const struct prepare *p)
{
	const struct statd *s = p->goal.s;
	const char *driver = s->config.spec.driver_name;
	cleanup_free const struct alloc_row **rows = plan_rows(&p->try.plan, &s->tables);
	json_t *devices = NULL;
	struct err err;
	const int rc = claim_status_entries(
		rows, p->try.plan.n_items, driver, wall_ms(), &devices, &err);

	assert(rc == 0);
	(void)rc;
	monitor_status_entries(&s->tables, p->ref.uid, driver, devices);
	return devices;
}

/* An attach changes the status again: one write then has both changes. */
static unsigned status_delay_ms(const struct prepare *p)
{
	FOR_EACH_ALLOC_ROW_WITH (row, &p->goal.s->tables, ALLOC_BY_CLAIM, p->ref.uid)
		if (row_needs_attach(row))
			return (unsigned)p->goal.s->options->status_delay_ms;
	return STATUS_DELAY_MS;
}

/* The status is queued before the record is written, which says that it is due. Its content can wait
 * until the kubelet has its answer. */
static void queue_status(struct prepare *p)
{
	const struct claim_status *status = p->try.claim.status;
	struct claim_seen seen = {
		.version = xstrdup_opt(p->try.claim.metadata->resource_version),
		.read_ms = p->try.read_ms,
	};

	for (size_t i = 0; i < status->devices.n; i++)
		strlist_add(&seen.drivers,
			str_equal(status->devices.v[i].pool, p->goal.s->config.node_name)
				? status->devices.v[i].driver
				: "");
	status_queue_write(
		&p->goal.s->status, &p->ref, &seen, NULL, status_delay_ms(p), NULL, NULL);
	goal_claim(&p->goal)->is_record_due = true;
	goal_claim(&p->goal)->is_status_due = false;
}

static void set_prepared(struct goal *g, struct allocation *a)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	row.state.v = STATE_PREPARED;
	row.pod_absent = (struct rec_bool){};
	row_end_loss(g, a, &row);
	(void)allocation_put(g, a, &row);
}

static void commit(struct goal *g)
{
	struct prepare *p = prepare_of(g);
	const bool owes_status = !status_is_complete(p);
	struct err err;

	if ((owes_status && check_status(p, &err) < 0) ||
		(!p->try.is_marked && record_mark_pods(g->s, p->ref.uid, &err) < 0)) {
		goal_fail(g, &err);
		return;
	}
	db_begin(g->s->tables.db);
	FOR_EACH_ALLOCATION (a, g)
		if (a->aim == AIM_PREPARED)
			set_prepared(g, a);
	db_commit(g->s->tables.db);
	monitors_put(g->s, &p->try.plan);
	if (owes_status)
		queue_status(p);
	if (goal_record(g, &err) < 0) {
		if (owes_status)
			status_queue_forget(&g->s->status, p->ref.uid);
		goal_fail(g, &err);
	} else if (owes_status && g->s->options->wait_for_status) {
		g->due |= DUE(STEP_STATUS);
	} else {
		p->try.owes_status = owes_status;
	}
}

static void on_status_written(void *ctx, const struct err *err)
{
	struct prepare *p = ctx;
	struct err wrapped;

	if (err) {
		wrapped = *err;
		(void)err_wrap(&wrapped, "failed to update claim %s/%s status",
			p->ref.namespace, p->ref.name);
		goal_fail(&p->goal, &wrapped);
	}
	goal_claim(&p->goal)->is_record_due = true;
	goal_resume(&p->goal);
}

static void write_status(struct goal *g)
{
	struct prepare *p = prepare_of(g);

	goal_wait(g);
	status_queue_write(
		&g->s->status, &p->ref, NULL, make_status(p), 0, on_status_written, p);
}

/* --- UNDO --------------------------------------------------------------------------------- */

static void refuse(struct prepare *p, const struct err *why)
{
	struct statd *s = p->goal.s;
	struct err err = *why;

	if (err.kind == ERR_INVALID && err_is_at(&err, "parameters"))
		(void)err_advise(&err, CURE_OF_SETTING);
	refusal_after_boot(s, p->ref.uid, &err);
	tell_later_ones(p, &err);
	(void)err_locate(&err, "claim %s/%s", p->ref.namespace, p->ref.name);
	LOG(WARN,
		FIELDS(F("claim", p->ref.uid), F("pod", p->try.plan.pod_uid),
			F("err", err.message)),
		"claim not prepared");
	event_claim(&s->events, &p->ref, EVENT_PREPARE_FAILED, err.message);
	history_claim_error(&s->history, &p->ref, &p->try.claim, err.message);
	rpc_reply_err(take_ptr(p->goal.call), &err);
}

static void undo_allocation(struct goal *g, struct allocation *a)
{
	/* a plugin gives another address only to a new row */
	const bool stays_held =
		!g->gets_other_address && !row_is_visiting(allocation_row(g, a));

	if (a->is_from_boot && stays_held)
		allocation_set_state(g, a, STATE_HELD);
	if (a->is_from_boot ? stays_held : a->before != STATE_PREPARING) {
		/* a held device that cannot be set up again is not ready */
		if (a->has_failed && allocation_set_problem(g, a, &g->cause))
			allocation_changes_status(a, STATUS_DELAY_MS);
		a->aim = AIM_NONE;
		return;
	}
	allocation_set_state(g, a, STATE_RELEASING);
	a->aim = AIM_FREE;
	a->due = DUE_IF(a->is_touched || !a->is_new, STEP_FREE) |
		 DUE_IF(allocation_row(g, a)->leased, STEP_VISIT);
}

static void undo(struct goal *g)
{
	struct prepare *p = prepare_of(g);
	struct allocation *v = g->allocations.v;

	if (p->try.has_stale && !p->try.is_planned) {
		(void)err_wrap(&g->cause,
			"a device of an earlier allocation or an earlier try is not free yet");
		goal_drop_allocations(g);
	}
	FOR_EACH_ALLOCATION (a, g)
		undo_allocation(g, a);
	for (size_t i = 0, n = g->allocations.n; i < n / 2; i++) {
		const struct allocation first = v[i];

		v[i] = v[n - 1 - i];
		v[n - 1 - i] = first;
	}
	/* the undo waits for a manager that hangs */
	if (g->cause.kind == ERR_DEADLINE)
		refuse(p, &g->cause);
}

/* --- the end ------------------------------------------------------------------------------ */

static void answer(struct prepare *p)
{
	struct statd *s = p->goal.s;
	struct claim_prepare_result result;
	char count[24];

	plan_result(&p->try.plan, &s->tables, &result);
	rpc_reply(take_ptr(p->goal.call), &result, NULL);
	rec_fini(&rec_claim_prepare_result, &result);
	if (p->try.owes_status)
		status_queue_write(&s->status, &p->ref, NULL, make_status(p),
			status_delay_ms(p), NULL, NULL);
	(void)snprintf(count, sizeof(count), "%zu", p->try.n_new);
	LOG(INFO,
		FIELDS(F("claim", p->ref.uid), F("pod", p->try.plan.pod_uid),
			F("devices", count)),
		p->try.n_new + p->try.plan.n_monitors ? "claim prepared"
						      : "claim was prepared already");
}

static void try_later(struct prepare *p, const struct err *why, uint64_t left_ms)
{
	struct goal *g = &p->goal;

	if (!p->waits_for)
		LOG(INFO, FIELDS(F("claim", p->ref.uid), F("err", why->message)),
			"claim %s/%s cannot be prepared yet; waiting", p->ref.namespace,
			p->ref.name);
	history_claim_error(&g->s->history, &p->ref, &p->try.claim, why->message);
	str_replace(&p->waits_for, why->message);
	try_fini(&p->try);
	wake_later_ones(p);
	goal_reset(g, FIRST_STEPS);
	retry_later(&g->s->goals.retries, &g->retry, PEER_NONE, left_ms);
}

/* Returns whether the goal waits for another try. */
static bool end_with_error(struct prepare *p, const struct err *err)
{
	struct goal *g = &p->goal;
	const uint64_t limit_ms = (uint64_t)g->s->options->prepare_wait_s * 1000;
	const uint64_t waited_ms = now_ms() - p->since_ms;
	const bool passes = err->kind == ERR_BUSY || err->kind == ERR_UNAVAILABLE;

	if (passes && !rpc_call_is_local(g->call) &&
		(g->s->stopping || !rpc_call_conn(g->call))) {
		rpc_call_drop(take_ptr(g->call)); /* draplugind repeats it to the next statd */
	} else if (passes && g->gets_other_address && waited_ms < SKIP_MS && !g->s->stopping &&
		   !is_replaced(p)) {
		try_later(p, err, SKIP_PAUSE_MS);
		return true;
	} else if (!passes || rpc_call_is_local(g->call) || waited_ms >= limit_ms) {
		refuse(p, err);
	} else if (is_replaced(p)) {
		rpc_refuse(take_ptr(g->call), ERR_CONFLICT,
			"a later call for the same claim has replaced this one");
	} else {
		try_later(p, err, limit_ms - waited_ms);
		return true;
	}
	return false;
}

static void end(struct goal *g)
{
	struct prepare *p = prepare_of(g);

	if (g->err.kind != ERR_NONE)
		LOG(WARN, FIELDS(F("claim", p->ref.uid), F("err", g->err.message)),
			"failed to free device during rollback; trying again");
	if (!goal_has_failed(g))
		answer(p);
	else if (g->call && end_with_error(p, &g->cause))
		return;
	prepare_free(p);
}

static void on_alarm(struct retry *alarm)
{
	struct prepare *p = container_of(alarm, struct prepare, alarm);
	cleanup_free char *what = goal_describe(&p->goal), *note = NULL;

	if (p->is_behind)
		note = xstrdup(
			"the claim waits for an earlier one of its pod, whose interfaces get the lower numbers");
	else if (p->waits_for)
		note = xasprintf("the claim cannot be prepared yet: %s", p->waits_for);
	else
		note = xasprintf("the claim is being prepared; waiting for %s", what);
	event_claim(&p->goal.s->events, &p->ref, EVENT_PREPARE_WAITS, note);
	if (p->pod_name && p->waits_for)
		event_pod(&p->goal.s->events, p->ref.namespace, p->pod_name, p->pod_uid,
			EVENT_PREPARE_WAITS, note);
}

static void drop(struct retry *retry)
{
	struct prepare *p = container_of(retry, struct prepare, goal.retry);

	rpc_call_drop(p->goal.call); /* draplugind repeats it to the next statd */
	prepare_free(p);
}

void prepare_start(struct statd *s, struct rpc_call *call, const struct claim_ref *ref,
	bool is_last_of_command)
{
	static const struct goal_type type = {
		.read = read_claim,
		.choose = choose,
		.meanwhile = announce,
		.commit = commit,
		.status = write_status,
		.holder = check_holders,
		.undo = undo,
		.end = end,
	};
	struct prepare *p = xcalloc(1, sizeof(*p));

	goal_init(&p->goal, &type, s, call, FIRST_STEPS);
	p->goal.retry.wakes |= WAKE_DEVICE;
	p->goal.retry.drop = drop;
	p->goal.retry.is_of_a_job = rpc_call_is_local(call);
	rec_copy(&rec_claim_ref, &p->ref, ref);
	p->is_last_of_command = is_last_of_command;
	p->since_ms = now_ms();
	p->alarm.run = on_alarm;
	retry_in(&s->goals.retries, &p->alarm, REPORT_WAIT_MS);
	goal_request(&p->goal, ref->uid);
}
