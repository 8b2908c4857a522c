/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* operatord --wait-applied: waits until the nodes run their configurations, for `helm test`. */

#include "operatord/operatord.h"

/* Runs the loop until the result is known, and prints it. Returns the exit status. */
int applied_wait(struct operatord *o);
