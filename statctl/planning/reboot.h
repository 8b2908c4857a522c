/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Plays a reboot of the node with a planned configuration, in tables only. The claims of all running pods are prepared again
 * by the code with which statd does it, so each device, share and address is given out once.
 */

#include "statctl/output/verdict.h"
#include "statctl/planning/claim_of_rows.h"

struct reboot_node {
	const struct node_config *config; /* the planned one */
	struct tables *tables;            /* with its devices; it gets the allocations */
	const struct strlist *addresses;  /* the node's own */
	const struct strlist *next_hops;  /* of its routes, in spans */
	const json_t *present_spec;       /* config_settings() */
	const char *present_driver_name, *cluster_id;
};

struct rebooted_claim {
	struct claim_rows before;
	struct claim_rows after; /* in the same order; empty if it would be refused */
	struct check_verdict verdict;
};
struct rebooted_claims {
	struct rebooted_claim *v;
	size_t n;
};

/* *ret must be zeroed. */
void reboot_play(const struct reboot_node *node, const struct table_list_result *present,
	struct rebooted_claims *ret);
void rebooted_claims_fini(struct rebooted_claims *claims);

/* Replaces the claim's verdict if this one is worse. */
void rebooted_claim_judge(struct rebooted_claim *claim, enum check_result result,
	const char *fmt, ...) __attribute__((format(printf, 3, 4)));
