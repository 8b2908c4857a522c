/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Rebuilds the ResourceClaim of a running pod from its rows, because `plan` cannot read claims on a node. A row has the
 * merged parameters of claim, class and pool. What is not from the pool, and not derived, goes into the claim again.
 */

#include "statd/claims/claim.h"

struct claim_rows {
	struct alloc_row *v;
	size_t n;
};

struct rebuilt_claim {
	struct claim claim;
	json_t *pod; /* for struct plan_rules */
};

/* rows: at least one. spec: config_settings() of the configuration that has given them their parameters. */
[[nodiscard]] int claim_of_rows(const struct claim_rows *rows, const json_t *spec,
	const struct node_config_spec *planned, struct rebuilt_claim *ret, struct err *err);
void rebuilt_claim_fini(struct rebuilt_claim *rebuilt);
