/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/allocation_state.h"

#include <stddef.h>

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
