/* SPDX-License-Identifier: Apache-2.0 */
/* Calls of a process to itself: the answer is copied, and given from the loop. */
#include "common/wire/rpc_internal.h"

struct rpc_local {
	uv_timer_t timer;
	enum api_method method;
	rpc_done_cb *cb;
	void *ctx;
	void *result; /* NULL: err says why */
	struct err err;
};

struct rpc_local *rpc_local_new(
	uv_loop_t *loop, enum api_method method, rpc_done_cb *cb, void *ctx)
{
	struct rpc_local *l = NEW(struct rpc_local, .method = method, .cb = cb, .ctx = ctx);

	(void)uv_timer_init(loop, &l->timer);
	l->timer.data = l;
	return l;
}

static void on_closed(uv_handle_t *handle)
{
	struct rpc_local *l = handle->data;

	if (l->result)
		rec_fini(api_method_info(l->method)->result, l->result);
	free(l->result);
	free(l);
}

static void on_timer(uv_timer_t *timer)
{
	struct rpc_local *l = timer->data;
	int none[RPC_MAX_FDS] = {-1, -1, -1, -1};

	l->cb(l->ctx, l->result ? NULL : &l->err, l->result, none);
	uv_close((uv_handle_t *)&l->timer, on_closed);
}

void rpc_local_answer(struct rpc_local *l, const void *result, const struct err *err)
{
	const struct rec_desc *desc = api_method_info(l->method)->result;

	if (err) {
		l->err = *err;
	} else {
		l->result = xcalloc(1, MAX(desc->size, 1));
		rec_copy(desc, l->result, result);
	}
	(void)uv_timer_start(&l->timer, on_timer, 0, 0);
}
