/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Carries out the steps that rollout.c has decided, and writes the ledger and the status of ClusterConfigs.
 *
 * Each write names the version that it replaces or deletes. So it does nothing if our view is
 * old, even if it arrives after another operator has become the leader. Nothing is repeated by
 * itself: a failure is followed by another decision, a while later.
 */

#include "operatord/leader/election.h"
#include "operatord/world.h"

enum writer_target { TARGET_NODE_CONFIG, TARGET_CLUSTER_STATUS, TARGET_LEDGER, TARGETS };

struct writer {
	struct kube *kube;
	struct world *world;
	const struct election *election;
	const char *namespace; /* of the ledger */
	void (*ended)(void *ctx); /* a write is over: decide again */
	void *ctx;

	uint64_t not_before_ms; /* the server is in trouble */
	unsigned attempts;      /* its failures in a row */
	struct writer_count {
		uint64_t succeeded, failed;
	} counts[TARGETS];
	unsigned n_events; /* that were sent lately */
};

/* Starts what is to be written now. Returns when there is more to do, UINT64_MAX: after the
 * next event. */
uint64_t writer_run(struct writer *w);
/* Ends all writes under way. The server may have done them all the same. */
void writer_cancel(struct writer *w);
