/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Shared by manager.c (process, connection, restore, inventory) and manager_calls.c (the methods
 * that statd calls). */

#include "common/manager/manager.h"
#include "common/wire/statd_client.h"

#define RETRY_MS 5000 /* until the inventory is read again, if devices are missing */

struct manager {
	struct statd_client statd;
	const struct manager_ops *ops;
	void *ctx;
	struct manager_host *host;
	uv_loop_t loop;
	struct daemon daemon;
	uv_timer_t rediscover;
	uint64_t looked_at; /* time of the last inventory */
	uint64_t look_by;   /* time of the next one at the latest, if is_due */
	bool is_due;        /* an event has changed devices since */
	uv_timer_t rest;    /* active while reports of the kernel wait */
	uint64_t burst_at;  /* when n_wakes began to count them */
	unsigned n_wakes;
	uv_timer_t tidy; /* active while tidy() must be called */
	uv_poll_t watch;
	/* for link_view.c */
	uv_poll_t node_watch;
	struct strlist routed; /* devices whose links in pods depend on the node's addresses */
	uint64_t node_hash;    /* of those addresses when the devices were last suspected */

	struct buf names; /* of the inventory's devices, each with its NUL */
	size_t n_names;
	uint64_t published; /* hash of the last inventory */
	bool is_recording;  /* manager.record is not answered yet */
	bool is_outdated;   /* only another process can apply the configuration */
};

/* --- manager.c ---------------------------------------------------------------------------- */

/* Fills err for a call that cannot be served yet. Returns -1. */
[[nodiscard]] int manager_not_ready(const struct manager *m, struct err *err);
/* Whether the last reported inventory contains this device. */
bool manager_has_name(const struct manager *m, const char *name);
void manager_keep_prepared(
	struct manager *m, const struct device_alloc *a, const struct device *device);
/* Has the inventory read again, when no more changes come. */
void manager_look_soon(struct manager *m);
/* Reports the devices that have appeared or are suspected. */
void manager_report_news(struct manager *m);
rpc_handler manager_on_configure, manager_on_restore;

/* --- manager_calls.c ---------------------------------------------------------------------- */

#define N_MANAGER_CALLS 20
extern const struct rpc_service manager_calls[N_MANAGER_CALLS];
/* *ret is zeroed. */
[[nodiscard]] int manager_verify(struct manager *m, const struct device_alloc *a,
	struct device_verdict *ret, struct err *err);
/* The numbers of the files that containers would get of this prepared device now. *ret is zeroed. */
void manager_read_files(const struct manager *m, const struct device_alloc *a,
	const struct device *device, struct file_numbers *ret);
/* Calls tidy(). */
void manager_on_tidy(uv_timer_t *timer);
