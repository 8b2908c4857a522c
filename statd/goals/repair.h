/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The goal that gives a running pod the devices which it has lost. */

#include "statd/state_machine/goal.h"

/* For the runner: starts it for the claims of a goal that has found a device back. */
void repair_after(struct goal *g);
