/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Decides which rows of a claim outlast a reboot, as docs/reboots.md describes. statd does this when the claim is prepared
 * again, and `statctl plan` for a reboot that has not happened.
 */

#include "statd/claims/claim.h"

/* The node after the boot. The functions get ctx, and may be NULL. */
struct boot_review {
	const struct node_config *config;
	const struct tables *tables;
	bool (*is_from_boot)(const struct alloc_row *row); /* NULL: all rows are */
	/* Why an address of the row is no longer the pod's, or NULL. The caller frees it. */
	char *(*why_address_is_gone)(void *ctx, const struct alloc_row *row);
	void (*on_stale)(void *ctx, const struct plan *plan, const struct alloc_row *row,
		const char *why);
	void *ctx;
};

/* Call it after plan_make() with the same rules. Adds the rows that must be set up as for a new pod to plan->stale. Fails if
 * a new pod with this claim would be refused. */
[[nodiscard]] int plan_review_boot_rows(const struct boot_review *review,
	const struct plan_rules *rules, struct plan *plan, struct err *err);

/* Whether the row's device would join the row's pool again if it were free. The device must be in the table. */
bool row_stays_in_pool(const struct node_config_spec *spec, const struct tables *tables,
	const struct alloc_row *row);
