/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Carries out the steps that rollout.c has decided, and writes the ledger, the DeviceClasses and the statuses.
 *
 * Each write names the version that it replaces or deletes. So it does nothing if our view is
 * old, even if it arrives after another operator has become the leader. Nothing is repeated by
 * itself: a failure is followed by another decision, a while later.
 */

#include "operatord/writes/write.h"

/* Starts what is to be written now. Returns when there is more to do, UINT64_MAX: after the
 * next event. */
uint64_t writer_run(struct writer *w);
/* Ends all writes under way. The server may have done them all the same. */
void writer_cancel(struct writer *w);
