/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * `operatord --network-status`, which writes Multus's annotation network-status on the pods whose
 * networks netclaim attaches. It shares no state with the other parts, and has a Lease of its own.
 */

#include "common/base/daemon.h"
#include "operatord/leader/controller.h"

/* Runs until the daemon is stopped, and returns its exit status. */
int annotation_run(struct daemon *daemon, uv_loop_t *loop, const struct controller_setup *setup,
	bool is_without_multus);
