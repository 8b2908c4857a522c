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
	repeat_step *step;
	char *key;
	struct repeat *next;
};

static void run_due(struct statd *s)
{
	struct repeat *due = take_ptr(s->repeats.due), *r, *tmp;

	(void)uv_timer_stop(&s->repeats.timer);
	s->repeats.last_ms = now_ms();
	LL_FOREACH_SAFE(due, r, tmp)
	{
		if (!s->stopping)
			r->step(s, r->key);
		free(r->key);
		free(r);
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
	(void)uv_timer_start(&all->timer, on_timer, kube_backoff_ms(all->attempts++, 0), 0);
}

void repeat_later(struct statd *s, repeat_step *step, const char *key)
{
	struct repeat **end = &s->repeats.due;

	if (s->stopping)
		return;
	if (!*end)
		arm(&s->repeats);
	for (; *end; end = &(*end)->next)
		if ((*end)->step == step && strcmp((*end)->key, key) == 0)
			return;
	*end = xcalloc(1, sizeof(**end));
	**end = (struct repeat){.step = step, .key = xstrdup(key)};
}

void repeat_now(struct statd *s)
{
	s->repeats.attempts = 0;
	run_due(s);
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
