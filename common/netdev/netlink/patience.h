/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Repeats a request while an adapter is resetting. Many settings reset a virtual function, and its driver refuses the next
 * request until that is over. PATIENTLY() repeats one call; a loop with further steps calls patience_waits().
 *
 * The process serves nothing else meanwhile, so the time is short. A longer reset is left to the caller of the manager.
 */

#include <stdint.h>

#include "common/base/err.h"

struct patience {
	uint64_t end_ms; /* 0: nothing has failed yet; a caller may set an earlier end */
};

/* Whether a driver that answers with this errno may accept the same request a moment later. ENODEV is among them because a
 * driver detaches its link during a reset (iavf_reset_task() of Linux 6.1). */
bool errno_is_transient(int sys);

/* After a failure. If it is transient and there is time left, pauses and returns true. */
bool patience_waits(struct patience *patience, const struct err *err);

/* Repeats a call that fills err, for as long as it fails and patience_waits(). Returns its last result. */
#define PATIENTLY(call, err)                                                                   \
	__extension__({                                                                        \
		struct patience patience_ = {};                                                \
		int rc_;                                                                       \
		while ((rc_ = (call)) < 0 && patience_waits(&patience_, err))                  \
			;                                                                      \
		rc_;                                                                           \
	})
