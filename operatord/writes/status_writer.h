/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Writes the status of each ClusterConfig and Network, and the finalizer of each Network. */

#include "operatord/writes/write.h"

/* Both return when there is more to do, or UINT64_MAX. */
uint64_t statuses_write(struct writer *w, uint64_t now);
uint64_t finalizers_write(struct writer *w, uint64_t now);
/* When the counts in a status may be written next; UINT64_MAX: none has counts. */
uint64_t status_counts_due(const struct world *w);
/* Sends an Event for each ClusterConfig whose fields have become hidden or unstorable. */
void status_report_hidden_fields(struct writer *w);
