/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Repeats steps that a daemon has not answered, and that neither the kubelet nor the runtime
 * asks for again. A daemon that hangs and then continues keeps its connection, so no hello
 * shows that it is back.
 *
 * Nothing of this is recorded: after a restart the hellos and the runtime's list of sandboxes
 * start the same steps.
 */
#include <string.h>
#include <utlist.h>

#include "common/kube/kube.h"
#include "statd/flows/flows.h"

#define CALM_MS 60000 /* longer than any deadline: a failure after this time is a new one */

struct repeat {
	enum peer_role peer;
	repeat_step *step;
	char *key;
	bool may_run;
	struct repeat *next;
};

/* Calls to a daemon that hangs would pile up, with their descriptors. */
static bool is_idle(const struct statd *s, enum peer_role peer)
{
	const struct rpc_conn *conn = peer_conn(&s->peers, peer);

	return conn && rpc_conn_pending(conn) == 0;
}

static void run_due(struct statd *s)
{
	struct repeat *due = take_ptr(s->repeats.due), *r, *tmp;
	bool any = false;

	/* first for all, because a step makes its peer busy */
	LL_FOREACH(due, r)
	{
		r->may_run = !s->stopping && is_idle(s, r->peer);
		any |= r->may_run;
	}
	LL_FOREACH_SAFE(due, r, tmp)
	{
		if (r->may_run)
			r->step(s, r->key);
		else
			repeat_later(s, r->peer, r->step, r->key);
		free(r->key);
		free(r);
	}
	if (any) {
		s->repeats.attempts++;
		s->repeats.last_ms = now_ms();
	}
}

static void on_timer(uv_timer_t *timer)
{
	run_due(timer->data);
}

static void arm(struct repeats *all)
{
	if (now_ms() - all->last_ms > CALM_MS)
		all->attempts = 0;
	(void)uv_timer_start(&all->timer, on_timer, kube_backoff_ms(all->attempts, 0), 0);
}

void repeat_later(struct statd *s, enum peer_role peer, repeat_step *step, const char *key)
{
	struct repeat **end = &s->repeats.due;

	if (s->stopping)
		return;
	if (!*end)
		arm(&s->repeats);
	for (; *end; end = &(*end)->next)
		if ((*end)->peer == peer && (*end)->step == step && strcmp((*end)->key, key) == 0)
			return;
	*end = xcalloc(1, sizeof(**end));
	**end = (struct repeat){.peer = peer, .step = step, .key = xstrdup(key)};
}

size_t repeat_count(const struct statd *s)
{
	const struct repeat *r;
	size_t n;

	LL_COUNT(s->repeats.due, r, n);
	return n;
}

void repeat_init(struct statd *s)
{
	(void)uv_timer_init(s->loop, &s->repeats.timer);
	s->repeats.timer.data = s;
}

void repeat_close(struct statd *s)
{
	run_due(s); /* only frees them, because statd is stopping */
	uv_close((uv_handle_t *)&s->repeats.timer, NULL);
}
