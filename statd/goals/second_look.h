/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * An IPv6 router advertises itself only after the link is up. A pod with SLAAC waits for that, and others
 * do not. So their link is updated once more, some seconds after the attach.
 */

#include "statd/goals/goal.h"

/* Schedules that, if the row's link has an IPv6 address and no router of its own. */
void second_look_schedule(struct statd *s, const struct alloc_row *row);
