/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The last change and the last error of the claims and pods that were busy most recently, for `statctl
 * explain`. It is for people only: nothing depends on it, and it is lost when statd ends.
 */

#include "common/wire/api_query.h"
#include "statd/claims/claim.h"
#include "statd/tables/table.h"

#define HISTORY_SIZE 128 /* claims and pods; the one that was idle for longest is replaced */

struct history {
	struct history_entry entries[HISTORY_SIZE];
	uint64_t used[HISTORY_SIZE]; /* value of the clock at its last change; 0: unused */
	uint64_t clock;
};

/* Remembers the error. The names and UIDs are copied. */
void history_pod_error(struct history *h, const struct pod_attach *pod, const char *error);
/* claim has the pod for which it is; NULL, or without a status if it could not be read. */
void history_claim_error(struct history *h, const struct claim_ref *ref, const struct claim *claim,
	const char *error);
/* Remembers when the allocations of a claim moved to another step. */
void history_changed(struct history *h, const struct table_commit *commit);
/* Borrowed entries in *ret, whose list the caller frees. */
void history_list(const struct history *h, struct history_result *ret);
void history_fini(struct history *h);
