/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Calls of statd's about claims, which outlive a restart of it.
 */

#include "common/wire/api_front.h"
#include "common/wire/statd_client.h"

struct dra_rpc_call;

struct dra_rpc {
	struct statd_client statd;
	struct dra_rpc_call *calls;
	uv_timer_t end;
	bool stopping;
};

/* When the client has been opened: starts it. */
void dra_rpc_start(struct dra_rpc *rpc, uv_loop_t *loop);
/* statd is ready: sends what has waited for it. */
void dra_rpc_resume(struct dra_rpc *rpc);
/* Calls that wait for statd fail at once, those that it has are waited for; then the connection is
 * closed. */
void dra_rpc_stop(struct dra_rpc *rpc);

/* Makes a call about a claim, of the methods claim.*. While statd is away or not ready, the call
 * waits for it, but not for long; if it goes away during the call, the call is made again. left_ms
 * bounds all of that. cb is called once, never from inside here; claim is copied. */
void dra_rpc_call(struct dra_rpc *rpc, enum api_method method, const struct claim_ref *claim,
	uint64_t left_ms, rpc_done_cb *cb, void *ctx);
