/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Reads the pages of the ledger, and writes its head and pages. The first two functions start what is
 * due, and return when there is more to do; UINT64_MAX: after the next event. */

#include "operatord/writes/write.h"

/* For every operator. */
uint64_t ledger_read_pages(struct writer *w, uint64_t now);
/* For the leader. */
uint64_t ledger_write(struct writer *w, uint64_t now);
/* Ends the writes under way. The server may have done them all the same. */
void ledger_cancel_writes(struct world *w);
