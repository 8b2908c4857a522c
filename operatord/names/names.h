/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * `operatord --names`, which writes the EndpointSlices of Services on claimed devices. It shares no
 * state with the operator of configurations, and has a Lease of its own.
 */

#include "common/base/daemon.h"
#include "operatord/leader/controller.h"

/* Runs until the daemon is stopped, and returns its exit status. */
int names_run(struct daemon *daemon, uv_loop_t *loop, const struct controller_setup *setup);
