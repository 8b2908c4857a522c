/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A call is in one of two places: with statd, or waiting for statd with a timer of its own. It is
 * sent as soon as statd says that it is ready, in the order in which calls were made. When the
 * connection is lost the calls that were with statd wait again: claim.prepare and claim.unprepare
 * are repeatable, so it does not matter how far statd had come.
 *
 * A lost connection and an answer of statd's that something else is unavailable have the same kind
 * of error. The epoch distinguishes them: a call whose connection is not the present one was
 * lost.
 */
#include "draplugind/rpc.h"

#include <stdckdint.h>
#include <utlist.h>

/* For a restart of statd, which may take long on a busy node. The kubelet repeats a prepare that has failed after
 * up to minutes, and waits for an answer for 45 s. */
#define WAIT_MS 30000

struct dra_rpc_call {
	struct dra_rpc_call *prev, *next;
	struct dra_rpc *rpc;
	enum api_method method;
	struct claim_ref claim;
	uint64_t deadline_ms;
	rpc_done_cb *cb;
	void *ctx;
	uv_timer_t waiting;
	bool sent;
	unsigned epoch; /* that it was sent in */
};

/* --- calls ----------------------------------------------------------------------------------- */

static void on_call_closed(uv_handle_t *handle)
{
	struct dra_rpc_call *call = handle->data;

	rec_fini(api_method_info(call->method)->request, &call->claim);
	free(call);
}

/* The end has a timer of its own: the last call is answered from inside the connection. */
static void on_end(uv_timer_t *timer)
{
	struct dra_rpc *rpc = timer->data;

	statd_client_close(&rpc->statd);
	uv_close((uv_handle_t *)timer, NULL);
}

static void end_if_done(struct dra_rpc *rpc)
{
	if (rpc->stopping && !rpc->calls)
		(void)uv_timer_start(&rpc->end, on_end, 0, 0);
}

static void call_done(
	struct dra_rpc_call *call, const struct err *err, const void *result, int *fds)
{
	struct dra_rpc *rpc = call->rpc;

	DL_DELETE(rpc->calls, call);
	call->cb(call->ctx, err, result, fds);
	uv_close((uv_handle_t *)&call->waiting, on_call_closed);
	end_if_done(rpc);
}

static uint64_t left_ms(const struct dra_rpc_call *call)
{
	uint64_t now = now_ms();

	return call->deadline_ms > now ? call->deadline_ms - now : 0;
}

static void on_waited(uv_timer_t *timer)
{
	struct dra_rpc_call *call = timer->data;
	const struct dra_rpc *rpc = call->rpc;
	struct err err;

	if (rpc->stopping)
		(void)err_set(&err, ERR_UNAVAILABLE, "the driver is stopping");
	else
		(void)statd_client_missing(&rpc->statd, &err);
	call_done(call, &err, NULL, NULL);
}

static void call_wait(struct dra_rpc_call *call)
{
	uint64_t wait_ms = call->rpc->stopping ? 0 : MIN((uint64_t)WAIT_MS, left_ms(call));

	call->sent = false;
	(void)uv_timer_start(&call->waiting, on_waited, wait_ms, 0);
}

static void on_answer(void *ctx, const struct err *err, const void *result, int *fds)
{
	struct dra_rpc_call *call = ctx;

	if (err && err->kind == ERR_UNAVAILABLE && call->epoch != call->rpc->statd.epoch)
		call_wait(call);
	else
		call_done(call, err, result, fds);
}

static void call_send(struct dra_rpc_call *call)
{
	uint64_t deadline_ms = MIN(left_ms(call), api_method_info(call->method)->deadline_ms);

	(void)uv_timer_stop(&call->waiting);
	call->sent = true;
	call->epoch = call->rpc->statd.epoch;
	(void)rpc_start(call->rpc->statd.loop, statd_client_conn(&call->rpc->statd), call->method,
		&call->claim, NULL, MAX(deadline_ms, 1u), on_answer, call);
}

void dra_rpc_call(struct dra_rpc *rpc, enum api_method method, const struct claim_ref *claim,
	uint64_t wanted_ms, rpc_done_cb *cb, void *ctx)
{
	struct dra_rpc_call *call = NEW(struct dra_rpc_call, .rpc = rpc, .method = method, .cb = cb, .ctx = ctx);

	rec_copy(api_method_info(method)->request, &call->claim, claim);
	if (ckd_add(&call->deadline_ms, now_ms(), wanted_ms))
		call->deadline_ms = UINT64_MAX;
	(void)uv_timer_init(rpc->statd.loop, &call->waiting);
	call->waiting.data = call;
	DL_APPEND(rpc->calls, call);
	if (rpc->statd.state == STATD_READY)
		call_send(call);
	else
		call_wait(call);
}

/* --- beginning and end ----------------------------------------------------------------------- */

void dra_rpc_start(struct dra_rpc *rpc, uv_loop_t *loop)
{
	(void)uv_timer_init(loop, &rpc->end);
	rpc->end.data = rpc;
	statd_client_start(&rpc->statd, loop);
}

void dra_rpc_resume(struct dra_rpc *rpc)
{
	for (struct dra_rpc_call *call = rpc->calls; call; call = call->next)
		if (!call->sent)
			call_send(call);
}

void dra_rpc_stop(struct dra_rpc *rpc)
{
	rpc->stopping = true;
	for (struct dra_rpc_call *call = rpc->calls; call; call = call->next)
		if (!call->sent)
			call_wait(call);
	end_if_done(rpc);
}
