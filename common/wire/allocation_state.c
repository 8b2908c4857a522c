/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/allocation_state.h"

#include "common/base/util.h"
#include "common/wire/api_device.h"

const char *const allocation_state_names[] = {
	[STATE_HELD] = "held",
	[STATE_PREPARING] = "preparing",
	[STATE_PREPARED] = "prepared",
	[STATE_ATTACHING] = "attaching",
	[STATE_ATTACHED] = "attached",
	[STATE_DETACHING] = "detaching",
	[STATE_RELEASING] = "releasing",
	NULL,
};

bool state_is_unfinished(enum allocation_state state)
{
	return state == STATE_PREPARING || state == STATE_RELEASING;
}

/* Version 1 of the records stores these values in Problem, Note and SandboxID. */
#define V1_ATTACHING    "it is being attached"
#define V1_RELEASING    "it is being given back"
#define V1_NOT_RESTORED "its manager cannot restore it"
#define V1_DHCP_SANDBOX "dhcp."

static bool was_not_restored(const struct alloc_row *row)
{
	return row->problem && str_has_prefix(row->problem, V1_NOT_RESTORED);
}

enum allocation_state alloc_row_state(const struct alloc_row *row)
{
	if (row->state.set)
		return row->state.v;
	if (row->unfinished.v && (row->ready_ms.set || str_equal(row->problem, V1_RELEASING)))
		return STATE_RELEASING;
	if (row->unfinished.v)
		return STATE_PREPARING;
	if (!row->sandbox_id || !*row->sandbox_id)
		return STATE_PREPARED;
	if (str_has_prefix(row->sandbox_id, V1_DHCP_SANDBOX))
		return STATE_RELEASING;
	return row->problem && !was_not_restored(row) ? STATE_ATTACHING : STATE_ATTACHED;
}

const char *alloc_row_problem(const struct alloc_row *row)
{
	if (!row->state.set && (str_equal(row->problem, V1_ATTACHING) ||
				       str_equal(row->problem, V1_RELEASING)))
		return NULL;
	return row->problem;
}

void alloc_row_migrate(struct alloc_row *row)
{
	if (row->state.set)
		return;
	row->state.v = alloc_row_state(row);
	if (!alloc_row_problem(row))
		free(take_ptr(row->problem));
	row->state.set = true;
	if (was_not_restored(row))
		row->not_restored = (struct rec_bool){true, true};
	if (row->note && str_has_prefix(row->note, NO_LEASE_TEXT))
		row->lease_lost = (struct rec_bool){true, true};
	if (state_is_unfinished(row->state.v))
		row->unfinished = (struct rec_bool){true, true};
	if (row->state.v == STATE_ATTACHED)
		row->state_ms = row->attached_ms;
	if (row->state.v == STATE_PREPARED)
		row->state_ms = row->has_left.v ? row->left_ms : row->ready_ms;
}
