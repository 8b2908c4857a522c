/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of a claim's life, by table: transitions, next steps, and rows of version 1. */
#include "common/base/util.h"
#include "common/wire/api_device.h"
#include "statd/state_machine/next_step.h"
#include "tests/unit/unit.h"

#define N_STATES (STATE_RELEASING + 1)

/* An x for each state that may follow, in the order of the lines. */
static const char *const transitions[N_STATES] = {
	". x x x . . x", /* held */
	"x . x . . . x", /* preparing */
	"x . . x . . x", /* prepared */
	"x . x . x x .", /* attaching */
	". . . x . x .", /* attached */
	". . x x . . .", /* detaching */
	"x . x . . . .", /* releasing */
};

START_TEST(test_transition)
{
	const enum allocation_state from = (unsigned)_i / N_STATES,
				    to = (unsigned)_i % N_STATES;

	ck_assert_msg(state_may_follow(from, to) == (transitions[from][2 * (size_t)to] == 'x'),
		"%s -> %s", allocation_state_names[from], allocation_state_names[to]);
}
END_TEST

/* --- the step of one allocation ----------------------------------------------------------- */

enum {
	NETNS = 1,
	SOCKET = 2 | NETNS,
	PACKETS = 4 | SOCKET,
	FAILED = 8,
};

enum { RDMA_SOCKET = 0x100, RDMA_FIRST = 0x200, RDMA_AWAY = 0x400, MEMBER = 0x800 };

#define ROW(aim, state, place, due, has, step)                                                 \
	{AIM_##aim, STATE_##state, PLACE_##place, due, has, STEP_##step}
#define D(step) DUE(STEP_##step)

static const struct single {
	enum aim aim;
	enum allocation_state state;
	enum place place;
	uint64_t due;
	unsigned has;
	enum goal_step step;
} singles[] = {
	ROW(NONE, ATTACHED, OTHER, D(FREE), SOCKET, END),

	ROW(KEEP, ATTACHED, OTHER, D(UPDATE), NETNS, SOCKET),
	ROW(KEEP, ATTACHED, OTHER, D(UPDATE), SOCKET, UPDATE),
	ROW(KEEP, ATTACHED, OTHER, D(APPLY) | D(UPDATE), NETNS, APPLY),
	ROW(KEEP, ATTACHED, OTHER, D(VERIFY) | D(UPDATE), SOCKET, VERIFY),
	ROW(KEEP, ATTACHING, OTHER, D(UPDATE) | D(APPLY), SOCKET, END),

	ROW(PREPARED, PREPARING, HOST, D(ADDRESS) | D(OBSERVE) | D(SETUP), 0, ADDRESS),
	ROW(PREPARED, PREPARING, HOST, D(OBSERVE) | D(SETUP) | D(VISIT), 0, OBSERVE),
	ROW(PREPARED, PREPARING, HOST, D(SETUP) | D(VISIT), 0, SETUP),
	ROW(PREPARED, PREPARING, HOST, D(SETUP), FAILED, END),
	ROW(PREPARED, PREPARING, HOST, 0, 0, END),
	ROW(PREPARED, HELD, HOST, D(RECOVER), 0, RECOVER),
	ROW(PREPARED, PREPARING, HOST, D(VISIT), 0, VISIT),
	ROW(PREPARED, PREPARING, VISIT, D(VISIT_ATTACH) | D(LEASE), NETNS, SOCKET),
	ROW(PREPARED, PREPARING, VISIT, D(VISIT_ATTACH) | D(LEASE), SOCKET, VISIT_ATTACH),
	ROW(PREPARED, PREPARING, VISIT, D(PROBE) | D(LEASE), SOCKET, PROBE),
	ROW(PREPARED, PREPARING, VISIT, D(PAUSE) | D(PROBE) | D(LEASE), SOCKET, PAUSE),
	ROW(PREPARED, PREPARING, VISIT, D(LEASE), SOCKET, PACKET_SOCKET),
	ROW(PREPARED, PREPARING, VISIT, D(LEASE), PACKETS, LEASE),
	ROW(PREPARED, PREPARING, VISIT, D(LEASE), PACKETS | FAILED, DETACH),
	ROW(PREPARED, PREPARING, VISIT, 0, PACKETS, DETACH),

	ROW(ATTACHED, ATTACHED, OTHER, D(ATTACH), 0, RECLAIM),
	ROW(ATTACHED, ATTACHED, OTHER, D(ATTACH), NETNS, SOCKET),
	ROW(ATTACHED, ATTACHED, OTHER, D(ATTACH), SOCKET, DETACH),
	ROW(ATTACHED, PREPARED, HOST, D(CHECK) | D(ATTACH), NETNS, SOCKET),
	ROW(ATTACHED, PREPARED, HOST, D(CHECK) | D(ATTACH), SOCKET, CHECK),
	ROW(ATTACHED, PREPARED, HOST, D(ATTACH), SOCKET, BEGIN_ATTACH),
	ROW(ATTACHED, HELD, HOST, D(ATTACH), SOCKET, BEGIN_ATTACH),
	ROW(ATTACHED, DETACHING, SANDBOX, D(ATTACH), SOCKET, BEGIN_ATTACH),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(ATTACH), SOCKET, ATTACH),
	ROW(ATTACHED, ATTACHED, SANDBOX, D(ATTACH), SOCKET, ATTACH),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(RECOVER) | D(ATTACH), SOCKET, RECOVER),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(APPLY) | D(UP) | D(FILES), SOCKET, APPLY),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(UP) | D(FILES), SOCKET, UP),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(PROBE) | D(FILES), SOCKET, PROBE),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(PAUSE) | D(PROBE), SOCKET, PAUSE),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(PAUSE) | D(PROBE), SOCKET | FAILED, END),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(FILES), SOCKET, FILES),
	ROW(ATTACHED, ATTACHING, SANDBOX, 0, SOCKET, END),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(ATTACH), SOCKET | FAILED, END),

	ROW(HOST, ATTACHED, OTHER, 0, 0, RECLAIM),
	ROW(HOST, ATTACHED, OTHER, 0, NETNS, SOCKET),
	ROW(HOST, ATTACHING, SANDBOX, D(APPLY), SOCKET | FAILED, DETACH),
	ROW(HOST, PREPARED, HOST, 0, 0, END),

	ROW(FREE, ATTACHED, OTHER, D(FREE), SOCKET, DETACH),
	ROW(FREE, DETACHING, OTHER, D(FREE), 0, RECLAIM),
	ROW(FREE, HELD, HOST, D(FREE), 0, BEGIN_FREE),
	ROW(FREE, PREPARING, HOST, D(FREE), 0, BEGIN_FREE),
	ROW(FREE, PREPARED, HOST, D(FREE) | D(VISIT), 0, BEGIN_FREE),
	ROW(FREE, RELEASING, HOST, D(FREE) | D(VISIT), 0, VISIT),
	ROW(FREE, RELEASING, VISIT, D(FREE) | D(RELEASE), PACKETS, RELEASE),
	ROW(FREE, RELEASING, VISIT, D(FREE), PACKETS, DETACH),
	ROW(FREE, RELEASING, HOST, D(FREE), FAILED, FREE),
	ROW(FREE, RELEASING, HOST, 0, 0, DELETE),

	ROW(PREPARED, PREPARING, HOST, D(PAUSE) | D(SETUP), 0, PAUSE),
	ROW(PREPARED, HELD, HOST, D(PAUSE) | D(RECOVER), 0, PAUSE),
	ROW(FREE, RELEASING, HOST, D(PAUSE) | D(FREE), 0, PAUSE),

	ROW(ATTACHED, ATTACHING, SANDBOX, D(ATTACH) | D(RDMA), SOCKET, ATTACH),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(PROBE) | D(RDMA), SOCKET, PROBE),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(RDMA) | D(FILES), SOCKET, RDMA_SOCKET),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(RDMA) | D(FILES), SOCKET | RDMA_SOCKET, RDMA),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(ATTACH) | D(RDMA),
		SOCKET | RDMA_SOCKET | RDMA_FIRST, RDMA),
	ROW(HOST, ATTACHED, OTHER, 0, SOCKET | RDMA_AWAY, RDMA_BACK),
	ROW(HOST, ATTACHED, OTHER, 0, RDMA_AWAY, RECLAIM),

	ROW(PREPARED, PREPARING, HOST, D(SURVEY) | D(SETUP), 0, SURVEY),
	ROW(PREPARED, PREPARING, HOST, D(ASK) | D(SETUP), 0, ASK),
	ROW(PREPARED, PREPARING, HOST, D(ASK) | D(LISTEN) | D(SETUP), 0, SETUP),
	ROW(PREPARED, PREPARING, HOST, D(ASK) | D(LISTEN), 0, LISTEN),
	ROW(PREPARED, PREPARING, VISIT, D(ASK_ALONE), SOCKET, ASK_ALONE),

	ROW(KEEP, ATTACHED, OTHER, D(LOOK_FOR) | D(VERIFY) | D(RENEW), SOCKET, VERIFY),
	ROW(KEEP, ATTACHED, OTHER, D(LOOK_FOR) | D(FILES), 0, LOOK_FOR),
	ROW(KEEP, ATTACHED, OTHER, D(WATCH), NETNS, SOCKET),
	ROW(KEEP, ATTACHED, OTHER, D(WATCH), SOCKET, WATCH),
	ROW(KEEP, RELEASING, HOST, D(RECOVER) | D(RESUME), FAILED, RECOVER),
	ROW(KEEP, HELD, HOST, D(PAUSE) | D(RECOVER) | D(RESUME), 0, PAUSE),
	ROW(KEEP, HELD, HOST, D(RESUME) | D(FILES), 0, RESUME),
	ROW(KEEP, ATTACHED, OTHER, D(RENEW) | D(FILES), NETNS, PACKET_SOCKET),
	ROW(KEEP, ATTACHED, OTHER, D(RENEW) | D(FILES), PACKETS, RENEW),
	ROW(KEEP, ATTACHING, OTHER, D(RENEW), PACKETS | MEMBER, RENEW),
	ROW(KEEP, ATTACHED, OTHER, D(PROBE), NETNS, SOCKET),
	ROW(KEEP, ATTACHED, OTHER, D(PROBE), SOCKET, PROBE),
	ROW(ATTACHED, PREPARED, HOST, D(ASK) | D(CHECK) | D(ATTACH), NETNS, ASK),
	ROW(ATTACHED, ATTACHING, SANDBOX, D(LEASE) | D(APPLY), SOCKET, APPLY),
	ROW(KEEP, ATTACHED, OTHER, D(FILES), 0, FILES),
	ROW(KEEP, ATTACHED, OTHER, 0, 0, END),
};

START_TEST(test_single)
{
	const struct single *row = &singles[_i];
	const struct allocation_view a = {row->state, row->aim, row->place, row->due,
		(row->has & NETNS) == NETNS, (row->has & SOCKET) == SOCKET,
		row->has & RDMA_SOCKET, row->has & RDMA_FIRST, row->has & RDMA_AWAY,
		row->has & MEMBER};
	const struct goal_view goal = {
		&a, 1, 0, row->has & FAILED, (row->has & PACKETS) == PACKETS};

	ck_assert_int_eq(next_step(&goal).step, row->step);
}
END_TEST

/* --- two allocations, and the goal itself ------------------------------------------------- */

#define VIEW(aim, state, place, due)                                                           \
	{STATE_##state, AIM_##aim, PLACE_##place, due, true, true, false, false, false, false}

static const struct pair {
	const char *rule;
	struct allocation_view allocations[2];
	struct next next;
} pairs[] = {
	{"all leave before one is freed",
		{VIEW(FREE, PREPARED, HOST, D(FREE)), VIEW(FREE, ATTACHED, OTHER, D(FREE))},
		{STEP_DETACH, 1}},
	{"the last leaves first",
		{VIEW(HOST, ATTACHED, OTHER, 0), VIEW(HOST, ATTACHED, OTHER, 0)},
		{STEP_DETACH, 1}},
	{"all are freed before the rows are deleted",
		{VIEW(FREE, RELEASING, HOST, 0), VIEW(FREE, RELEASING, HOST, D(FREE))},
		{STEP_FREE, 1}},
	{"all have addresses before one is set up",
		{VIEW(PREPARED, PREPARING, HOST, D(SETUP)),
			VIEW(PREPARED, PREPARING, HOST, D(ADDRESS))},
		{STEP_ADDRESS, 1}},
	{"the first completes its setup",
		{VIEW(PREPARED, PREPARING, HOST, D(SETUP)),
			VIEW(PREPARED, PREPARING, HOST, D(OBSERVE))},
		{STEP_SETUP, 0}},
	{"all names are checked before one moves",
		{VIEW(ATTACHED, PREPARED, HOST, D(ATTACH)),
			VIEW(ATTACHED, PREPARED, HOST, D(CHECK))},
		{STEP_CHECK, 1}},
	{"all are recorded before one moves",
		{VIEW(ATTACHED, ATTACHING, SANDBOX, D(ATTACH)),
			VIEW(ATTACHED, PREPARED, HOST, D(ATTACH))},
		{STEP_BEGIN_ATTACH, 1}},
	{"all are attached before the files are written",
		{VIEW(ATTACHED, ATTACHING, SANDBOX, D(FILES)),
			VIEW(ATTACHED, ATTACHING, SANDBOX, D(ATTACH))},
		{STEP_ATTACH, 1}},
};

START_TEST(test_pair)
{
	const struct goal_view goal = {pairs[_i].allocations, 2, D(COMMIT), false, false};
	const struct next next = next_step(&goal);

	ck_assert_msg(next.step == pairs[_i].next.step && next.at == pairs[_i].next.at, "%s",
		pairs[_i].rule);
}
END_TEST

static const struct {
	uint64_t due;
	bool has_failed;
	enum goal_step step;
} wholes[] = {
	{D(READ) | D(CHOOSE) | D(UNDO), false, STEP_READ},
	{D(CHOOSE) | D(COMMIT) | D(UNDO), false, STEP_CHOOSE},
	{D(LEFTOVER) | D(AUDIT) | D(COMMIT), false, STEP_LEFTOVER},
	{D(AUDIT) | D(COMMIT), true, STEP_AUDIT},
	{D(COMMIT) | D(STATUS) | D(UNDO), false, STEP_COMMIT},
	{D(STATUS) | D(UNDO), false, STEP_STATUS},
	{D(HOLDER) | D(UNDO), false, STEP_END},
	{D(HOLDER) | D(UNDO), true, STEP_HOLDER},
	{D(CHOOSE) | D(COMMIT) | D(UNDO), true, STEP_UNDO},
	{D(COMMIT), true, STEP_END},
};

START_TEST(test_whole)
{
	const struct goal_view goal = {
		.due = wholes[_i].due, .has_failed = wholes[_i].has_failed};

	ck_assert_int_eq(next_step(&goal).step, wholes[_i].step);
}
END_TEST

/* --- the steps that bring a link to its description ---------------------------------------- */

static const struct link_case {
	enum link_stage stage;
	uint64_t steps;
	struct link_facts facts;
} link_cases[] = {
	{LINK_UNSEEN, D(ATTACH), {}},
	{LINK_UNSEEN, D(CHECK) | D(ATTACH) | D(RDMA), {.enters = true, .has_rdma = true}},
	{LINK_UNSEEN, D(APPLY) | D(ATTACH), {.has_filter_first = true}},
	{LINK_UNSEEN, D(ATTACH), {.lacks_tables = true, .lacks_settings = true}},

	/* a new link has lost its sysctls and its guard, whatever its row says */
	{LINK_DOWN, D(APPLY) | D(UP), {}},

	{LINK_UP, 0, {}},
	{LINK_UP, D(APPLY), {.lacks_tables = true}},

	/* a running pod gets what has changed, and nothing else */
	{LINK_IN_USE, 0, {.has_rdma = true}},
	{LINK_IN_USE, D(UPDATE), {.lacks_settings = true}},
	{LINK_IN_USE, D(APPLY), {.lacks_sysctls = true}},
	{LINK_IN_USE, D(APPLY), {.lacks_tables = true}},
};

START_TEST(test_steps_of_link)
{
	const struct link_case *c = &link_cases[_i];

	ck_assert_uint_eq(steps_of_link(c->stage, &c->facts), c->steps);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("next_step");
	TCase *tcase = tcase_create("next_step");

	tcase_add_loop_test(tcase, test_transition, 0, N_STATES * N_STATES);
	tcase_add_loop_test(tcase, test_single, 0, ARRAY_SIZE(singles));
	tcase_add_loop_test(tcase, test_pair, 0, ARRAY_SIZE(pairs));
	tcase_add_loop_test(tcase, test_whole, 0, ARRAY_SIZE(wholes));
	tcase_add_loop_test(tcase, test_steps_of_link, 0, ARRAY_SIZE(link_cases));
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
