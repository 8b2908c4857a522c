/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The root object of `operatord --names`, which writes the EndpointSlices of Services on claimed
 * devices. It shares no state with the operator of configurations, and has a Lease of its own.
 */

#include "common/metrics/endpoint.h"
#include "operatord/names/writer.h"

/* All is borrowed but metrics, which names_stop() closes. */
struct names_setup {
	const struct kube_access *access;
	struct metrics_endpoint *metrics; /* NULL: no metrics are served */
	const char *driver;
	const char *lease_namespace;
	int64_t lease_s;
};

struct names {
	struct kube *kube;
	struct metrics_endpoint *metrics;
	struct names_watch {
		struct names *names;
		enum names_source source;
		struct kube_watch *watch;
	} watches[NAMES_SOURCES];
	struct names_world world;
	struct election election;
	struct names_writer writer;

	uv_timer_t run;  /* the next run of the writer */
	uint64_t run_ms; /* that it is set to; UINT64_MAX: none */
	bool stopping, resigned;
};

void names_start(struct names *n, uv_loop_t *loop, const struct names_setup *setup);
/* ctx is the struct names. Completes the calls under way, and gives the Lease back. */
void names_stop(void *ctx);
void names_fini(struct names *n);
