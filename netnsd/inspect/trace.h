/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Works out what a ruleset does with a packet, without sending one. A result may be uncertain: parts of the packet are
 * unknown, such as its length, and so are the results of some expressions. A packet is dropped for certain only if that
 * happens for each possible value of these.
 */

#include "common/wire/api_diagnosis.h"
#include "netnsd/inspect/example_packet.h"
#include "netnsd/kernel/ruleset.h"

struct tracer {
	const struct ruleset *ruleset;
	set_lookup_fn *look_up;
	void *ctx;
	bool *may_be_filled; /* for each set: a rule may have added an earlier packet of the connection to it */
};

struct trace_result {
	enum fate fate;
	/* the rule that drops the packet, or the first one that makes its fate uncertain */
	const struct chain *chain;
	const struct rule *rule; /* NULL: the chain's policy */
	const char *counter;     /* that the rule names; NULL: none */
	const char *doubt;       /* the kind of expression whose result is unknown */
};

/* Passes the packet through all hooks between its link and the pod's sockets. The result points into the ruleset. */
struct trace_result trace_packet(
	const struct tracer *tracer, const struct example_packet *packet);
