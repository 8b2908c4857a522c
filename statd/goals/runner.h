/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statd/state_machine/types.h"

/* Does the goal's steps until one has to wait, or none is left. For queue_init(). */
void runner_run(struct goal *g);
