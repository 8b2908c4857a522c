/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* operatord --wait-applied: waits until the nodes run their configurations, for `helm test`. */

#include "operatord/operatord.h"

/* Runs the loop until the result is known, and prints it. Returns the exit status. */
int applied_wait(struct operatord *o);

/* For --then-status: forks, and returns 0 in the child. If the child succeeds, the parent becomes
 * `statctl status`; otherwise it exits with status 1. Call it before the process is confined. */
[[nodiscard]] int applied_fork_status(struct err *err);
