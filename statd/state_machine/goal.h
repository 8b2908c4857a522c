/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What the kinds of goals and their steps do with a goal. */

#include "statd/allocations/persist.h"
#include "statd/state_machine/queue.h"
#include "statd/allocations/rows.h"

/* call: that waits for it, or NULL. due: its first steps. */
void goal_init(struct goal *g, const struct goal_type *type, struct statd *s,
	struct rpc_call *call, uint64_t due);
/* Forgets its allocations and failures, for another try that begins with these steps. */
void goal_reset(struct goal *g, uint64_t due);
void goal_fini(struct goal *g);

/* The only claim of a goal. */
struct node_claim *goal_claim(const struct goal *g);
/* Makes the goal the kubelet's last call for the claim, and queues it. An earlier call that
 * waits for a retry is run at once, so that it can see that and end. */
void goal_request(struct goal *g, const char *claim_uid);

/* --- allocations -------------------------------------------------------------------------- */

#define FOR_EACH_ALLOCATION(a, g)                                                              \
	for (struct allocation *a = (g)->allocations.v;                                        \
		a && a < (g)->allocations.v + (g)->allocations.n; a++)

/* The row must exist, and its claim must be one of the goal's. The result is valid until the next
 * one is added. */
struct allocation *goal_add(struct goal *g, const char *key, enum aim aim);
void goal_drop_allocations(struct goal *g);
/* Borrowed until the row changes. */
const struct alloc_row *allocation_row(const struct goal *g, const struct allocation *a);
enum peer_role allocation_manager(const struct goal *g, const struct allocation *a);
/* Copies the row, for changes and allocation_put(). */
void allocation_take(const struct goal *g, const struct allocation *a, struct alloc_row *ret);
/* Replaces the row and takes the members of the copy. This is the only function that changes a
 * state: it checks the transition and logs it. The record is written before the goal's next call,
 * and before its answer. Returns whether the row has changed. */
bool allocation_put(struct goal *g, struct allocation *a, struct alloc_row *row);
void allocation_set_state(struct goal *g, struct allocation *a, enum allocation_state state);
/* Shows the error in the row. Returns whether the row has changed. */
bool allocation_set_problem(struct goal *g, struct allocation *a, const struct err *err);
/* The claim's status is written anew after the goal's end, at the latest after delay_ms. */
void allocation_changes_status(struct allocation *a, unsigned delay_ms);

/* --- failures and calls ------------------------------------------------------------------- */

/* Adds a failure. The goal's error has the kind of the first one, and all messages. */
void goal_fail(struct goal *g, const struct err *err);
/* If a daemon has refused a parameter, names it as the user wrote it, and adds the cure. */
void advise_on_parameter(const struct goal *g, const struct allocation *a, struct err *err);
/* As goal_fail(), for one device of an attach. what: the step that failed; NULL: the message names it. */
void attach_failed(
	struct goal *g, struct allocation *a, const struct err *err, const char *what);
bool goal_has_failed(const struct goal *g);
/* The error for the caller; NULL: the goal was reached. */
struct err *goal_error(struct goal *g);

/* Writes the records that are due. */
[[nodiscard]] int goal_record(struct goal *g, struct err *err);

/* Makes the running step due again. */
void goal_repeat_step(struct goal *g);
/* Ends a step with a call. on_answer is called once, later; then the runner goes on. */
void goal_call(struct goal *g, enum peer_role peer, enum api_method method, const void *request,
	const int *fds, step_answer_fn *on_answer);
/* Ends a step with other work, whose callback must call goal_resume() as its last act. */
void goal_wait(struct goal *g);
void goal_resume(struct goal *g);
/* Ends a step with a pause. */
void goal_pause(struct goal *g, uint64_t pause_ms);
/* What the goal waits for, for people. The caller frees it. */
char *goal_describe(const struct goal *g);

void goal_close_sockets(struct goal *g);

static inline enum place allocation_place(const struct goal *g, const struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);

	if (!row_is_in_a_sandbox(row))
		return PLACE_HOST;
	if (row_is_visiting(row))
		return PLACE_VISIT;
	return g->sandbox && str_equal(row->sandbox_id, g->sandbox->id) ? PLACE_SANDBOX
									: PLACE_OTHER;
}

/* The sandbox in which the device may be, or else the goal's; NULL: neither. */
static inline const char *allocation_sandbox(const struct goal *g, const struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);

	if (row_is_in_a_sandbox(row))
		return row->sandbox_id;
	return g->sandbox ? g->sandbox->id : NULL;
}

/* The namespace and the netlink socket for the allocation's manager, borrowed; -1: not open. */
static inline void allocation_fds(
	const struct goal *g, const struct allocation *a, int ret[static 2])
{
	const char *sandbox_id = allocation_sandbox(g, a);
	const struct manager_type *manager = manager_type_parse(allocation_row(g, a)->manager);

	ret[0] = ret[1] = -1;
	if (sandbox_id)
		ret[0] = sandbox_netns(&g->s->sandboxes, sandbox_id);
	if (sandbox_id && str_equal(sandbox_id, g->sockets.sandbox_id))
		ret[1] = g->sockets.fds[manager->socket];
}
