/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each allocation names its own next step and the phase of that step. The earliest phase wins.
 * So all devices leave their sandboxes before the first is freed, and all names are checked
 * before the first device moves, and all links are up before the first is waited for. Within a phase the first allocation wins and completes the
 * phase before the next one begins. Devices leave a sandbox in the reverse order.
 *
 * After a failure nothing more is set up or attached, but detaching and freeing go on: one device
 * that is stuck does not keep the others.
 */
#include "statd/state_machine/next_step.h"

#include <assert.h>

enum phase {
	PHASE_LEAVE,
	PHASE_BEGIN_FREE,
	PHASE_ADDRESS,
	PHASE_SETUP,
	PHASE_DHCP,
	PHASE_FREE,
	PHASE_DELETE,
	PHASE_CHECK,
	PHASE_BEGIN_ATTACH,
	PHASE_ATTACH,
	PHASE_PROBE,
	PHASE_RDMA,
	PHASE_FILES,
	PHASE_NONE,
};

struct wish {
	enum phase phase;
	enum goal_step step;
};

static const struct wish nothing = {PHASE_NONE, STEP_END};

static_assert(STEP_END < 64, "a set of steps is a uint64_t");

/* The first step from first to last that is due, or nothing. */
static struct wish first_due(
	uint64_t due, enum phase phase, enum goal_step first, enum goal_step last)
{
	for (unsigned step = first; step <= last; step++)
		if (due & DUE(step))
			return (struct wish){phase, (enum goal_step)step};
	return nothing;
}

/* For a step that is repeated while its answer is unfinished. */
static struct wish repeated(
	const struct allocation_view *a, enum phase phase, enum goal_step step)
{
	return (struct wish){phase, a->due & DUE(STEP_PAUSE) ? STEP_PAUSE : step};
}

static struct wish rdma(const struct allocation_view *a, enum phase phase)
{
	return repeated(a, phase, a->has_rdma_socket ? STEP_RDMA : STEP_RDMA_SOCKET);
}

static struct wish leave(const struct allocation_view *a)
{
	if (!a->has_namespace)
		return (struct wish){PHASE_LEAVE, STEP_RECLAIM};
	if (a->is_rdma_away)
		return (struct wish){PHASE_LEAVE, STEP_RDMA_BACK};
	if (!a->has_socket)
		return (struct wish){PHASE_LEAVE, STEP_SOCKET};
	return a->due & DUE(STEP_DETACH) ? repeated(a, PHASE_LEAVE, STEP_DETACH)
					 : (struct wish){PHASE_LEAVE, STEP_DETACH};
}

static struct wish dhcp(const struct goal_view *goal, const struct allocation_view *a)
{
	const struct wish wish = first_due(a->due, PHASE_DHCP, STEP_VISIT, STEP_RENEW);

	if (wish.step == STEP_VISIT_ATTACH && !a->has_socket)
		return (struct wish){PHASE_DHCP, STEP_SOCKET};
	if (a->due & DUE(STEP_PROBE))
		return first_due(a->due, PHASE_DHCP, STEP_PAUSE, STEP_PROBE);
	if (wish.step >= STEP_LEASE && wish.step <= STEP_RENEW && !goal->has_packet_socket)
		return (struct wish){PHASE_DHCP, STEP_PACKET_SOCKET};
	return wish;
}

static struct wish toward_prepared(
	const struct goal_view *goal, const struct allocation_view *a)
{
	const struct wish address = first_due(a->due, PHASE_ADDRESS, STEP_ADDRESS, STEP_ASK);
	const struct wish setup = first_due(a->due, PHASE_SETUP, STEP_OBSERVE, STEP_RECOVER);
	const bool listens = a->due & DUE(STEP_LISTEN);

	if (a->place != PLACE_HOST &&
		(goal->has_failed || !(a->due & (DUE(STEP_LEASE) | DUE(STEP_ASK_ALONE)))))
		return leave(a);
	if (goal->has_failed)
		return nothing;
	/* a held device has its present parent only after the recovery */
	if (address.phase != PHASE_NONE && !listens && !(a->due & DUE(STEP_RECOVER)))
		return address;
	if (setup.phase != PHASE_NONE)
		return repeated(a, PHASE_SETUP, setup.step);
	return listens ? (struct wish){PHASE_DHCP, STEP_LISTEN} : dhcp(goal, a);
}

static struct wish toward_attached(
	const struct goal_view *goal, const struct allocation_view *a)
{
	const struct wish entering = first_due(a->due, PHASE_ATTACH, STEP_APPLY, STEP_UP);

	if (a->place == PLACE_OTHER || a->place == PLACE_VISIT)
		return leave(a);
	if (goal->has_failed)
		return nothing;
	if (a->due & DUE(STEP_ASK))
		return a->due & DUE(STEP_LISTEN) ? (struct wish){PHASE_DHCP, STEP_LISTEN}
						 : (struct wish){PHASE_ADDRESS, STEP_ASK};
	if (!a->has_socket)
		return (struct wish){PHASE_CHECK, STEP_SOCKET};
	if (a->due & DUE(STEP_CHECK))
		return (struct wish){PHASE_CHECK, STEP_CHECK};
	if (a->place == PLACE_HOST || a->state == STATE_DETACHING)
		return (struct wish){PHASE_BEGIN_ATTACH, STEP_BEGIN_ATTACH};
	if (a->due & DUE(STEP_RECOVER))
		return repeated(a, PHASE_ATTACH, STEP_RECOVER);
	if (a->due & DUE(STEP_RDMA) && a->is_rdma_first)
		return rdma(a, PHASE_ATTACH);
	if (a->due & (DUE(STEP_ATTACH) | DUE(STEP_UPDATE) | DUE(STEP_UP)))
		return entering;
	if (a->due &
		DUE(STEP_APPLY)) /* when all links are up, so the pod's tables are written once */
		return (struct wish){PHASE_PROBE, STEP_APPLY};
	if (a->due & DUE(STEP_PROBE))
		return first_due(a->due, PHASE_PROBE, STEP_PAUSE, STEP_PROBE);
	if (a->due & DUE(STEP_LEASE))
		return (struct wish){PHASE_PROBE, dhcp(goal, a).step};
	if (a->due & DUE(STEP_RDMA))
		return rdma(a, PHASE_RDMA);
	return first_due(a->due, PHASE_FILES, STEP_FILES, STEP_FILES);
}

static struct wish toward_free(const struct goal_view *goal, const struct allocation_view *a)
{
	const struct wish release = dhcp(goal, a);

	if (a->place != PLACE_HOST && !(a->due & DUE(STEP_RELEASE)))
		return leave(a);
	if (a->state != STATE_RELEASING)
		return (struct wish){PHASE_BEGIN_FREE, STEP_BEGIN_FREE};
	if (release.phase != PHASE_NONE)
		return release;
	if (a->due & DUE(STEP_FREE))
		return repeated(a, PHASE_FREE, STEP_FREE);
	return (struct wish){PHASE_DELETE, STEP_DELETE};
}

/* A device that turns out to be lost gets its changes and its lease by its repair. */
static struct wish keep(const struct goal_view *goal, const struct allocation_view *a)
{
	const struct wish change = first_due(a->due, PHASE_SETUP, STEP_APPLY, STEP_PROBE);
	/* of a new lease */
	const struct wish check =
		first_due(a->due & (DUE(STEP_SURVEY) | DUE(STEP_ASK) | DUE(STEP_ASK_ALONE)),
			PHASE_DHCP, STEP_SURVEY, STEP_ASK_ALONE);
	const bool is_lost = a->state == STATE_ATTACHING || a->state == STATE_HELD;

	if (a->due & (DUE(STEP_LOOK_FOR) | DUE(STEP_VERIFY) | DUE(STEP_MEND)))
		return first_due(a->due, PHASE_LEAVE, STEP_VERIFY, STEP_MEND);
	if (a->due & DUE(STEP_WATCH))
		return (struct wish){PHASE_LEAVE, a->has_socket ? STEP_WATCH : STEP_SOCKET};
	if (a->due & DUE(STEP_RECOVER))
		return repeated(a, PHASE_SETUP, STEP_RECOVER);
	if (a->due & DUE(STEP_RESUME))
		return (struct wish){PHASE_SETUP, STEP_RESUME};
	if (!is_lost && change.phase != PHASE_NONE)
		return change.step == STEP_APPLY || a->has_socket
			       ? change
			       : (struct wish){PHASE_SETUP, STEP_SOCKET};
	if (!is_lost && check.phase != PHASE_NONE)
		return a->due & DUE(STEP_LISTEN) ? (struct wish){PHASE_DHCP, STEP_LISTEN}
						 : check;
	if ((!is_lost || a->is_member) && a->due & DUE(STEP_RENEW))
		return dhcp(goal, a);
	return first_due(a->due, PHASE_FILES, STEP_FILES, STEP_FILES);
}

static struct wish wish_of(const struct goal_view *goal, const struct allocation_view *a)
{
	switch (a->aim) {
	case AIM_KEEP: return keep(goal, a);
	case AIM_PREPARED: return toward_prepared(goal, a);
	case AIM_ATTACHED: return toward_attached(goal, a);
	case AIM_HOST: return a->place == PLACE_HOST ? nothing : leave(a);
	case AIM_FREE: return toward_free(goal, a);
	case AIM_NONE: break;
	}
	return nothing;
}

static enum goal_step step_of_goal(const struct goal_view *goal)
{
	const uint64_t always = DUE(STEP_LEFTOVER) | DUE(STEP_AUDIT);
	const uint64_t after_failure = DUE(STEP_HOLDER) | DUE(STEP_UNDO);
	const uint64_t allowed = goal->has_failed ? always | after_failure : ~after_failure;

	return first_due(goal->due & allowed, PHASE_NONE, FIRST_STEP_OF_GOAL, STEP_UNDO).step;
}

struct next next_step(const struct goal_view *goal)
{
	struct wish best = nothing;
	size_t at = 0;

	for (size_t i = 0; i < goal->n_allocations; i++) {
		const struct wish wish = wish_of(goal, &goal->allocations[i]);

		if (wish.phase < best.phase || wish.phase == PHASE_LEAVE) {
			best = wish;
			at = i;
		}
	}
	if (best.phase != PHASE_NONE)
		return (struct next){best.step, at};
	return (struct next){step_of_goal(goal), 0};
}

uint64_t steps_of_link(enum link_stage stage, const struct link_facts *f)
{
	switch (stage) {
	case LINK_UNSEEN:
		return DUE_IF(f->enters, STEP_CHECK) | DUE_IF(f->has_filter_first, STEP_APPLY) |
		       DUE(STEP_ATTACH) | DUE_IF(f->has_rdma, STEP_RDMA);
	case LINK_DOWN: return DUE(STEP_APPLY) | DUE(STEP_UP);
	case LINK_UP:
		return DUE_IF(f->lacks_tables, STEP_APPLY) | DUE_IF(f->needs_lease, STEP_LEASE);
	case LINK_IN_USE: break;
	}
	return DUE_IF(f->lacks_tables || f->lacks_sysctls, STEP_APPLY) |
	       DUE_IF(f->lacks_settings, STEP_UPDATE);
}

/*
 * Beside the usual transitions of docs/architecture.md:
 *
 *	held ─▶ attaching             a running pod gets its device again after the records were lost
 *	held ─▶ preparing, and back   after a boot, a visit probes its addresses
 *	attaching ─▶ prepared, held   the attach has failed before the device was moved
 *	detaching ─▶ attaching        a detach has failed, and the device is attached again
 *	attached ─▶ attaching         the pod has lost it, or statd checks it after a restart
 *	prepared ─▶ held              the kernel has removed it
 *	releasing ─▶ prepared, held   an unprepare has failed, and the device is as it was before
 */
#define TO(state) (1u << STATE_##state)

bool state_may_follow(enum allocation_state from, enum allocation_state to)
{
	static const unsigned followers[] = {
		[STATE_HELD] = TO(PREPARING) | TO(PREPARED) | TO(ATTACHING) | TO(RELEASING),
		[STATE_PREPARING] = TO(PREPARED) | TO(RELEASING) | TO(HELD),
		[STATE_PREPARED] = TO(ATTACHING) | TO(RELEASING) | TO(HELD),
		[STATE_ATTACHING] = TO(ATTACHED) | TO(DETACHING) | TO(PREPARED) | TO(HELD),
		[STATE_ATTACHED] = TO(ATTACHING) | TO(DETACHING),
		[STATE_DETACHING] = TO(PREPARED) | TO(ATTACHING),
		[STATE_RELEASING] = TO(PREPARED) | TO(HELD),
	};

	return followers[from] & (1u << to);
}
