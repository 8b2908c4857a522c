/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statd/node/node.h"

/* Stores what the tables say of a claim: its record, the marks of its pods, and its status. */

/* Writes the claim's record from its rows and from whether its status is due. Deletes the record
 * of a claim that holds nothing. After a failure that is repeated until it succeeds. */
[[nodiscard]] int record_write(struct statd *s, const char *claim_uid, struct err *err);
/* The same, for a change that has happened anyway: a failure is only logged. */
void record_write_or_log(struct statd *s, const char *claim_uid);

/* Marks the claim's pods for nrihookd. A pod must be marked before its prepare is answered. */
[[nodiscard]] int record_mark_pods(struct statd *s, const char *claim_uid, struct err *err);
/* Removes the pod's mark if it has no row left. */
void record_check_pod(struct statd *s, const char *pod_uid);
/* Removes the marks of all pods without rows. */
void record_prune_pods(struct statd *s);

/* Queues the claim's status as its rows have it, to be written after delay_ms, or its removal. The
 * record must be written afterwards: it says that the status is due. */
void status_follow_rows(struct statd *s, const struct claim_ref *claim, unsigned delay_ms);
/* The same if the claim has a device that it can use, or could not free. Returns whether it has. */
bool status_follow_claim(struct statd *s, const char *claim_uid, unsigned delay_ms);
