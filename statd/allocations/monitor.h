/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statd/claims/claim.h"
#include "statd/node/node.h"

/* Replaces the monitors of the plan's claim by those of the plan. */
void monitors_put(struct statd *s, const struct plan *plan);
/* After a restart: takes the record's. */
void monitors_restore(struct statd *s, struct claim_record *record);
void monitors_drop(struct statd *s, const char *claim_uid);
bool claim_has_monitors(const struct statd *s, const char *claim_uid);
