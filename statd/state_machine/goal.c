/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/state_machine/goal.h"

#include <assert.h>
#include <string.h>

#include "common/base/log.h"
#include "statd/addresses/claim_routes.h"
#include "statd/allocations/addresses.h"

static void on_retry(struct retry *retry)
{
	queue_enter(container_of(retry, struct goal, retry));
}

void goal_init(struct goal *g, const struct goal_type *type, struct statd *s,
	struct rpc_call *call, uint64_t due)
{
	*g = (struct goal){
		.type = type,
		.s = s,
		.call = call,
		.sockets.packet_fd = -1,
		.lane = PEER_NONE,
		.retry = {.run = on_retry, .wakes = WAKE_PEER},
	};
	for (int i = 0; i < POD_SOCKET_MAX; i++)
		g->sockets.fds[i] = -1;
	goal_reset(g, due);
}

void goal_reset(struct goal *g, uint64_t due)
{
	goal_drop_allocations(g);
	err_clear(&g->err);
	err_clear(&g->cause);
	g->due = due;
	g->gets_other_address = g->has_changed_row = false;
	g->peer = g->silent = PEER_NONE;
}

void goal_fini(struct goal *g)
{
	(void)retry_cancel(&g->s->goals.retries, &g->retry);
	goal_drop_allocations(g);
	queue_drop_claims(g);
}

struct node_claim *goal_claim(const struct goal *g)
{
	assert(g->turns && !g->turns->sibling);
	return g->turns->claim;
}

void goal_request(struct goal *g, const char *claim_uid)
{
	struct node_claim *claim = queue_add_claim(g, claim_uid);
	struct goal *earlier = claim->request;

	claim->request = g;
	if (earlier && retry_cancel(&g->s->goals.retries, &earlier->retry))
		queue_enter(earlier);
	queue_enter(g);
}

/* --- allocations -------------------------------------------------------------------------- */

/* A held device lacks its VLAN, so no server would hear of the release. */
static bool releases_lease(const struct statd *s, const struct alloc_row *row)
{
	return row->leased && row->state.v != STATE_HELD && !row_keeps_lease(s, row);
}

struct allocation *goal_add(struct goal *g, const char *key, enum aim aim)
{
	const struct alloc_row *row = table_get(g->s->tables.allocations, key);
	struct allocation *a;

	g->allocations.v = array_grown(
		g->allocations.v, g->allocations.n, &g->allocations.max, sizeof(*a));
	a = &g->allocations.v[g->allocations.n++];
	*a = (struct allocation){
		.key = xstrdup(key),
		.claim = queue_claim_of(g, row->claim_uid),
		.aim = aim,
		.before = row->state.v,
	};
	assert(a->claim);
	if (aim == AIM_FREE)
		a->due = DUE(STEP_FREE) | DUE_IF(releases_lease(g->s, row), STEP_VISIT);
	return a;
}

void goal_drop_allocations(struct goal *g)
{
	FOR_EACH_ALLOCATION (a, g) {
		free(a->key);
		free(a->search.doubt);
		free(a->declined);
		strlist_fini(&a->cached);
		strmap_fini(&a->heard);
		strlist_fini(&a->lost);
	}
	free(take_ptr(g->allocations.v));
	g->allocations.n = g->allocations.max = 0;
}

const struct alloc_row *allocation_row(const struct goal *g, const struct allocation *a)
{
	const struct alloc_row *row = table_get(g->s->tables.allocations, a->key);

	assert(row); /* only the goal that a claim works on deletes its rows */
	return row;
}

enum peer_role allocation_manager(const struct goal *g, const struct allocation *a)
{
	return peer_role_of_manager(allocation_row(g, a)->manager);
}

void allocation_take(const struct goal *g, const struct allocation *a, struct alloc_row *ret)
{
	rec_copy(&rec_alloc_row, ret, allocation_row(g, a));
}

bool allocation_put(struct goal *g, struct allocation *a, struct alloc_row *row)
{
	const enum allocation_state from = allocation_row(g, a)->state.v, to = row->state.v;

	if (from != to) {
		assert(state_may_follow(from, to));
		LOG(DEBUG, FIELDS(F("claim", row->claim_uid), F("device", row->device_name)),
			"%s -> %s", allocation_state_names[from], allocation_state_names[to]);
		row_enter_state(row, to);
	}
	if (!row_put(g->s, row))
		return false;
	a->claim->is_record_due = g->has_changed_row = true;
	return true;
}

void allocation_set_state(struct goal *g, struct allocation *a, enum allocation_state state)
{
	struct alloc_row row;

	if (allocation_row(g, a)->state.v == state)
		return;
	allocation_take(g, a, &row);
	row.state.v = state;
	(void)allocation_put(g, a, &row);
}

bool allocation_set_problem(struct goal *g, struct allocation *a, const struct err *err)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	if (err->kind == ERR_NAME_TAKEN) { /* both keep their times over further attempts */
		(void)problem_set(&row, PROBLEM_FAILED, err->message);
		(void)problem_set(&row, PROBLEM_NAME_TAKEN, err->message);
	} else {
		row_set_problem(&row, err->message);
	}
	return allocation_put(g, a, &row);
}

void allocation_changes_status(struct allocation *a, unsigned delay_ms)
{
	struct node_claim *claim = a->claim;

	if (!claim->is_status_due || delay_ms < claim->status_delay_ms)
		claim->status_delay_ms = delay_ms;
	claim->is_status_due = true;
}

/* --- failures and calls ------------------------------------------------------------------- */

/* Whether the message begins with the path of a parameter. */
static bool names_parameter(const struct err *err)
{
	cleanup_free char *path = xmemdup0(err->message, strcspn(err->message, ":[ "));
	const struct parameter *outer;

	return parameter_find(path, &outer) != NULL;
}

/* Whether the row has its MTU from the field mtu of a network. */
static bool has_mtu_of_network(const struct statd *s, const struct alloc_row *row)
{
	LIST_FOR_EACH (const struct network, network, &s->config.spec.networks)
		if (str_equal(network->name, row->logical_pool))
			return !config_interface(network->pool.parameters)->mtu.set &&
			       strlist_has(&learnt_of(row->config)->of_pool, "interface.mtu");
	return false;
}

void advise_on_parameter(const struct goal *g, const struct allocation *a, struct err *err)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct err given = *err;

	if (err->kind != ERR_INVALID || !names_parameter(err))
		return;
	if (str_has_prefix(given.message, "interface.mtu") && has_mtu_of_network(g->s, row))
		(void)err_set(err, given.kind, "network %s: %s", row->logical_pool,
			given.message + strlen("interface."));
	(void)err_advise(err, CURE_OF_SETTING);
}

/* A correction of the network's routes does not reach a device that has the address of another subnet. */
static void advise_on_kept_route(
	const struct statd *s, const struct alloc_row *row, struct err *err)
{
	const struct address_pool *pool = row_address_pool(s, row);
	const struct err given = *err;
	const char *cure = strstr(given.message, CURE_OF_SETTING);

	if (cure && str_has_prefix(given.message, "the route to ") && pool &&
		config_has_former_subnet(pool, row->config))
		(void)err_set(err, given.kind,
			"%.*sThe pod has this route and its address from a subnet that the network no longer has: create the pod again.%s",
			(int)(cure - given.message), given.message,
			cure + strlen(CURE_OF_SETTING));
}

void attach_failed(
	struct goal *g, struct allocation *a, const struct err *err, const char *what)
{
	struct err wrapped = *err;

	advise_on_parameter(g, a, &wrapped);
	advise_on_kept_route(g->s, allocation_row(g, a), &wrapped);
	if (what)
		(void)err_locate(&wrapped, "%s", what);
	(void)err_locate(&wrapped, "device %s", allocation_row(g, a)->device_name);
	a->has_failed = true;
	goal_fail(g, &wrapped);
}

bool goal_has_failed(const struct goal *g)
{
	return g->err.kind != ERR_NONE || g->cause.kind != ERR_NONE;
}

struct err *goal_error(struct goal *g)
{
	if (g->cause.kind != ERR_NONE)
		return &g->cause;
	return g->err.kind != ERR_NONE ? &g->err : NULL;
}

void goal_fail(struct goal *g, const struct err *err)
{
	const struct err first = g->err;

	if (first.kind == ERR_NONE)
		g->err = *err;
	else
		(void)err_set(&g->err, first.kind, "%s; %s", first.message, err->message);
}

int goal_record(struct goal *g, struct err *err)
{
	int rc = 0;

	for (const struct turn *turn = g->turns; turn; turn = turn->sibling) {
		/* an earlier goal may have failed to write it */
		if (!turn->claim->is_record_due &&
			!strlist_has(&g->s->unrecorded, turn->claim->uid))
			continue;
		if (record_write(g->s, turn->claim->uid, err) < 0)
			rc = -1;
		else
			turn->claim->is_record_due = false;
	}
	return rc;
}

static struct allocation *allocation_of_step(const struct goal *g)
{
	return g->now.step < FIRST_STEP_OF_GOAL ? &g->allocations.v[g->now.at] : NULL;
}

void goal_repeat_step(struct goal *g)
{
	struct allocation *a = allocation_of_step(g);

	*(a ? &a->due : &g->due) |= DUE(g->now.step);
}

static void on_called(void *ctx, const struct err *err, const void *result, int *fds)
{
	struct goal *g = ctx;
	const bool is_late = err && err->kind == ERR_DEADLINE;
	const bool is_unanswered = is_late || (err && err->kind == ERR_UNAVAILABLE);
	struct err advised;

	if (err && !g->is_unsure) { /* the peer was not connected */
		(void)err_set(
			&advised, err->kind, "%s; %s", err->message, peer_advice(g->peer));
		err = &advised;
	}
	g->is_unsure &= is_unanswered;
	if (is_unanswered)
		g->silent = g->peer;
	if (g->peer < PEER_NETNSD)
		lane_answered(g->s, g->peer, is_late);
	g->on_answer(g, allocation_of_step(g), err, result, fds);
	goal_resume(g);
}

void goal_call(struct goal *g, enum peer_role peer, enum api_method method, const void *request,
	const int *fds, step_answer_fn *on_answer)
{
	struct rpc_conn *conn = peer_conn(&g->s->peers, peer);

	g->is_waiting = true;
	g->peer = peer;
	g->is_unsure = conn != NULL;
	g->on_answer = on_answer;
	(void)rpc_start(g->s->loop, conn, method, request, fds, 0, on_called, g);
}

void goal_wait(struct goal *g)
{
	g->is_waiting = true;
}

void goal_resume(struct goal *g)
{
	g->is_waiting = false;
	g->s->goals.run(g);
}

static void on_paused(struct retry *pause)
{
	goal_resume(container_of(pause, struct goal, pause));
}

void goal_pause(struct goal *g, uint64_t pause_ms)
{
	goal_wait(g);
	g->pause = (struct retry){.run = on_paused, .is_of_a_job = true};
	retry_in(&g->s->goals.retries, &g->pause, pause_ms);
}

char *goal_describe(const struct goal *g)
{
	static const char *const waits[] = {
		[LINK_WAIT_NOTHING] = "the link",
		[LINK_WAIT_CARRIER] = "the carrier",
		[LINK_WAIT_DAD] = "the duplicate address detection",
		[LINK_WAIT_ROUTER] = "a router to advertise the prefix",
	};
	const struct allocation *a;

	if (g->n_behind > 0)
		return xstrdup("an earlier call for the same claim");
	if (g->now.step == STEP_PAUSE || g->now.step == STEP_PROBE) {
		a = &g->allocations.v[g->now.at];
		return xasprintf("%s of device %s",
			a->is_repeating ? "the driver" : waits[a->waits_for],
			allocation_row(g, a)->device_name);
	}
	if (g->now.step == STEP_LISTEN)
		return xasprintf("an address for device %s that no other host has",
			allocation_row(g, &g->allocations.v[g->now.at])->device_name);
	if (g->peer == PEER_NONE)
		return xstrdup(g->is_waiting ? "the API server" : "its turn");
	a = allocation_of_step(g);
	if (!a)
		return xstrdup(peer_role_name(g->peer));
	return xasprintf(
		g->is_waiting ? "%s, which works on device %s (%zu of %zu)"
			      : "%s, which works for other pods before device %s (%zu of %zu)",
		peer_role_name(g->peer), allocation_row(g, a)->device_name, g->now.at + 1,
		g->allocations.n);
}

void goal_close_sockets(struct goal *g)
{
	for (int i = 0; i < POD_SOCKET_MAX; i++)
		close_fd(&g->sockets.fds[i]);
	close_fd(&g->sockets.packet_fd);
	free(take_ptr(g->sockets.sandbox_id));
}
