/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The root object of operatord, its start and its stop. */

#include "common/base/daemon.h"
#include "common/metrics/endpoint.h"
#include "operatord/leader/election.h"
#include "operatord/status/rollout.h"
#include "operatord/world/world.h"
#include "operatord/writes/writer.h"

struct operator_options {
	struct daemon_options base;
	bool watches_multus_pods, is_without_multus;
	const char *kubeconfig, *kube_context, *service_account_dir;
	const char *user;
	const char *lease_namespace;
	int64_t lease_s;
	const char *driver;
	const char *max_unavailable;
	int64_t deadline_s, silence_s, address_hold_s;
	const char *metrics_address; /* NULL: no metrics are served */
	bool names;                  /* run names.h instead */
	const char *names_driver;
	bool network_status;         /* run annotation.h instead */
	const char *network_status_driver;
	int64_t wait_applied_s; /* 0 without --wait-applied */
	const char *cluster_config;
	bool then_status;
};

struct operatord {
	const struct operator_options *options;
	uv_loop_t *loop;
	struct daemon daemon;
	struct kube_access access;
	struct kube *kube;
	struct metrics_endpoint *metrics; /* NULL: no metrics are served */

	struct watched {
		struct operatord *o;
		enum source source;
		char *path;
		const char *query; /* NULL: none */
		struct kube_watch *watch;
	} watched[SOURCES];
	struct world world;
	struct rollout_limits limits;
	struct election election;
	struct writer writer;

	uv_timer_t decide; /* the next decision */
	uint64_t decide_ms; /* that it is set to; UINT64_MAX: none */
	uv_timer_t refresh; /* lists everything again */
	uv_timer_t probe;   /* asks again whether there are CiliumNodes */
	unsigned attempts;
	bool stopping, resigned;
	bool was_leader; /* after the last change of the election */
};

/* The privileged phase: finds the API server and binds the socket for metrics. */
[[nodiscard]] int operatord_open(struct operatord *o, uv_loop_t *loop, const struct operator_options *options,
	struct err *err);
void operatord_start(struct operatord *o);
void operatord_stop(void *ctx);
void operatord_fini(struct operatord *o);

/* scrape.c: writes all metrics; ctx is the struct operatord. */
metrics_write scrape;
