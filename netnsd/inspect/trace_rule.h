/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Evaluates the expressions of one rule, as the kernel's nft_do_chain() does, with registers whose bits may be unknown. */

#include "netnsd/inspect/trace.h"

#define CONNTRACK_PRIORITY (-200) /* NF_IP_PRI_CONNTRACK */

struct rule_context {
	const struct tracer *tracer;
	const struct example_packet *packet;
	/* at this hook: */
	bool has_link_header, is_link_unknown, is_tracked;
};

#define VERDICT_UNKNOWN INT32_MAX /* the rule does something else with the packet */

struct rule_result {
	enum truth matches;
	int32_t verdict;              /* NF_*, NFT_* or VERDICT_UNKNOWN */
	char target[NFT_NAME_MAXLEN]; /* of a jump */
	const char *counter, *doubt;  /* as in struct trace_result */
};

struct rule_result trace_rule(
	const struct rule_context *context, const struct chain *chain, const struct rule *rule);
