/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Writes the status of the node's CiliumNetworkDriverNodeConfig (config/verdict.h), for the operator and
 * for people. Nothing waits for it: it is written when it differs, and retried until it succeeds.
 */

#include <uv.h>

#include "statd/cluster/config_object.h"
#include "statd/config/verdict.h"

struct config_status {
	struct config_object *object; /* borrowed */
	/* Fills in why the configuration is not applied completely, if it is not. */
	void (*judge)(void *ctx, struct verdict *ret);
	void *ctx;
	uv_timer_t timer;
	struct kube_call *call; /* the running write */
	json_t *sent_in_use;    /* addressesInUse of the last write, or NULL */
	unsigned attempts;      /* number of consecutive failures */
	bool is_backing_off;    /* a write has failed, and changes wait for its retry */
	uint64_t freed_until_ms; /* freed addresses are reported then; 0: there are none */
	uint64_t since_ms;      /* now_ms() when it was first found to be not applied; 0: it is */
	int64_t no_status;      /* epoch of the object at which the API server had no status for it */
	unsigned sent;          /* the verdict_optional_members() of the running write */
	unsigned dropped;       /* those that the API server has dropped, because its CRD is older, */
	int64_t dropped_at;     /* at this epoch */
	bool has_told;          /* that it has none */
	char *trouble;          /* the last failure, to log each once */
	bool is_open;
};

void config_status_open(struct config_status *r, uv_loop_t *loop, struct config_object *object,
	void (*judge)(void *ctx, struct verdict *ret), void *ctx);
/* Something has changed that the status may describe. Does nothing unless it is open. */
void config_status_changed(struct config_status *r);
/* For a statd that stops: writes the addresses in use if they have changed, since the node may be shutting down.
 * Returns whether on_answer will be called. */
bool config_status_report_freed(struct config_status *r, kube_cb *on_answer, void *ctx);
/* Ends it; a running write is cancelled. */
void config_status_close(struct config_status *r);
