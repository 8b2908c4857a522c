/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A goal enters the queues of all its claims at once. So all queues agree on the order of any two
 * goals, and goals cannot wait for each other in a circle.
 *
 * A manager serves its calls in order, so a call that is sent early would spend its deadline in
 * the manager's socket, behind slow calls for other pods. Calls wait here instead: one goal at a
 * time has the manager's lane, goals take turns call by call, and an attach goes before all
 * others because a runtime waits for it. The attaches of running pods, of which a restart has
 * hundreds, only alternate with the others, so that a new pod is prepared meanwhile. When a call passes its deadline the manager hangs; then
 * nothing waits, so that all callers learn of it within one deadline.
 */
#include "statd/state_machine/queue.h"

#include <assert.h>
#include <string.h>
#include <utlist.h>

static void on_timer(uv_timer_t *timer)
{
	struct goals *all = timer->data;

	while (all->ready) {
		struct goal *g = all->ready;

		DL_DELETE(all->ready, g);
		all->run(g);
	}
}

static void make_ready(struct goal *g)
{
	struct goals *all = &g->s->goals;

	DL_APPEND(all->ready, g);
	(void)uv_timer_start(&all->timer, on_timer, 0, 0);
}

void node_claim_drop_leases(struct node_claim *claim)
{
	while (claim->leases.n > 0)
		rec_fini(api_method_info(API_ADDRESS_LOST)->request,
			&claim->leases.v[--claim->leases.n]);
	free(take_ptr(claim->leases.v));
}

void queue_init(struct statd *s, void (*run)(struct goal *g))
{
	s->goals.run = run;
	(void)uv_timer_init(s->loop, &s->goals.timer);
	s->goals.timer.data = &s->goals;
	retries_init(&s->goals.retries, s->loop, &s->peers);
}

void queue_close(struct statd *s)
{
	retries_close(&s->goals.retries);
	assert(!s->goals.claims && !s->goals.ready);
	uv_close((uv_handle_t *)&s->goals.timer, NULL);
}

/* --- claims ------------------------------------------------------------------------------- */

struct node_claim *node_claim_find(const struct statd *s, const char *uid)
{
	return HASH_GET(s->goals.claims, uid);
}

struct node_claim *queue_claim_of(const struct goal *g, const char *uid)
{
	for (const struct turn *turn = g->turns; turn; turn = turn->sibling)
		if (strcmp(turn->claim->uid, uid) == 0)
			return turn->claim;
	return NULL;
}

struct node_claim *queue_add_claim(struct goal *g, const char *uid)
{
	struct node_claim *claim = queue_claim_of(g, uid);
	struct turn *turn;

	if (claim)
		return claim;
	claim = node_claim_find(g->s, uid);
	if (!claim) {
		claim = xcalloc(1, sizeof(*claim) + strlen(uid) + 1);
		memcpy(claim->uid, uid, strlen(uid) + 1);
		HASH_ADD_KEYPTR(hh, g->s->goals.claims, claim->uid, strlen(uid), claim);
	}
	claim->n_goals++;
	turn = NEW(struct turn, .goal = g, .claim = claim, .sibling = g->turns);
	g->turns = turn;
	return claim;
}

static void drop_claim(struct goal *g, struct node_claim *claim)
{
	if (claim->request == g)
		claim->request = NULL;
	if (claim->settle == g)
		claim->settle = NULL;
	if (--claim->n_goals > 0)
		return;
	assert(g->s->goals.claims);
	HASH_DEL(g->s->goals.claims, claim);
	strlist_fini(&claim->appeared);
	strlist_fini(&claim->suspects);
	strlist_fini(&claim->orphans);
	strlist_fini(&claim->returned);
	node_claim_drop_leases(claim);
	strmap_fini(&claim->absences);
	free(claim);
}

void queue_drop_claims(struct goal *g)
{
	while (g->turns) {
		struct turn *turn = g->turns;

		g->turns = turn->sibling;
		drop_claim(g, turn->claim);
		free(turn);
	}
}

void queue_enter(struct goal *g)
{
	statd_job_begin(g->s);
	for (struct turn *turn = g->turns; turn; turn = turn->sibling) {
		g->n_behind += turn->claim->queue != NULL;
		DL_APPEND(turn->claim->queue, turn);
	}
	if (g->n_behind == 0)
		make_ready(g);
}

void queue_leave(struct goal *g)
{
	for (struct turn *turn = g->turns; turn; turn = turn->sibling) {
		struct node_claim *claim = turn->claim;

		assert(claim->queue == turn);
		DL_DELETE(claim->queue, turn);
		if (claim->queue && --claim->queue->goal->n_behind == 0)
			make_ready(claim->queue->goal);
	}
}

/* --- lanes -------------------------------------------------------------------------------- */

/* Takes the next goal out of those that wait; NULL: there is none. */
static struct goal *take_next(struct lane *lane)
{
	struct goal **list = &lane->urgent, *g;

	if (!lane->urgent) {
		lane->was_late = lane->late && !(lane->was_late && lane->others);
		list = lane->was_late ? &lane->late : &lane->others;
	}
	g = *list;
	if (g)
		DL_DELETE(*list, g);
	return g;
}

static struct goal **list_of(struct lane *lane, const struct goal *g)
{
	if (!g->type->is_urgent)
		return &lane->others;
	return g->sandbox->is_late ? &lane->late : &lane->urgent;
}

void lane_release(struct goal *g)
{
	struct lane *lane;

	if (g->lane == PEER_NONE)
		return;
	lane = &g->s->goals.lanes[g->lane];
	lane->owner = take_next(lane);
	lane->has_called = false;
	if (lane->owner) {
		lane->owner->lane = g->lane;
		make_ready(lane->owner);
	}
	g->lane = PEER_NONE;
}

bool lane_take(struct goal *g, enum peer_role manager)
{
	struct lane *lane = &g->s->goals.lanes[manager];
	struct goal **list = list_of(lane, g);
	const bool has_rivals =
		lane->urgent || (list != &lane->urgent && (lane->late || lane->others));

	if (g->lane != manager || (lane->has_called && has_rivals))
		lane_release(g);
	if (lane->is_stalled)
		return true;
	if (lane->owner && lane->owner != g) {
		DL_APPEND(*list, g);
		return false;
	}
	lane->owner = g;
	lane->has_called = true;
	g->lane = manager;
	return true;
}

void lane_answered(struct statd *s, enum peer_role manager, bool is_late)
{
	struct lane *lane = &s->goals.lanes[manager];
	struct goal *g;

	lane->is_stalled = is_late;
	while (is_late && (g = take_next(lane)))
		make_ready(g);
}
