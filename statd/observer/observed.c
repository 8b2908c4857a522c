/* SPDX-License-Identifier: Apache-2.0 */
/* The observed pods and their links, and the one timer of each pod. */
#include "statd/observer/observed.h"

#include <utlist.h>

/* Much of a look's cost is waking an idle processor and filling its caches, so the pods share this many times of the interval. */
#define N_PHASES 16

uint64_t watch_interval_ms(const struct statd *s)
{
	return s->options->watch_interval_ms > 0 ? (uint64_t)s->options->watch_interval_ms
						 : WATCH_INTERVAL_S * UINT64_C(1000);
}

const struct alloc_row *observed_row(const struct observed_link *link)
{
	return table_get(link->s->tables.allocations, link->key);
}

static uint64_t earlier(uint64_t a_ms, uint64_t b_ms)
{
	return a_ms && b_ms ? MIN(a_ms, b_ms) : a_ms | b_ms;
}

/* A link is not read again before its last reading is judged. */
void observed_pod_set_alarm(struct observed_pod *pod)
{
	struct retries *retries = &pod->s->goals.retries;
	uint64_t due_ms = pod->look_ms;

	for (const struct observed_link *link = pod->links; link; link = link->next)
		for (enum occasion at = 0; at < AT_MAX && !link->seen; at++)
			due_ms = earlier(due_ms, link->due_ms[at]);
	if (!due_ms || pod->is_running || pod->prev)
		(void)retry_cancel(retries, &pod->alarm);
	else
		retry_in(retries, &pod->alarm, due_ms - MIN(due_ms, now_ms()));
}

void observed_link_at(struct observed_link *link, enum occasion occasion, uint64_t due_ms)
{
	link->due_ms[occasion] = due_ms;
	link->occasions &=
		~(AT(occasion) & AT(AT_ROUND)); /* that reading is of an earlier round */
	observed_pod_set_alarm(link->pod);
}

void observed_link_by(struct observed_link *link, enum occasion occasion, uint64_t due_ms)
{
	observed_link_at(link, occasion, earlier(link->due_ms[occasion], due_ms));
}

void observed_pod_set_next_look(struct observed_pod *pod)
{
	const uint64_t interval_ms = watch_interval_ms(pod->s), now = now_ms();

	pod->look_ms = now - now % interval_ms + interval_ms * pod->phase / N_PHASES;
	if (pod->look_ms <= now)
		pod->look_ms += interval_ms;
	if (pod->s->options->watch_interval_ms == 0)
		pod->look_ms = 0;
}

const char *observed_pod_id(const struct alloc_row *row, const char *key)
{
	return row->sandbox_id ? row->sandbox_id : key;
}

/* Multiples of the golden ratio are spread evenly over the interval, however many there are. They count from now, so the
 * first look at a single pod does not follow its attach at once. */
static struct observed_pod *pod_get(struct statd *s, const char *id)
{
	const uint64_t interval_ms = watch_interval_ms(s);
	const unsigned phase_now = (unsigned)(now_ms() % interval_ms * N_PHASES / interval_ms);
	struct observed_pod *pod = HASH_GET(s->watch.pods, id);

	if (pod)
		return pod;
	pod = xcalloc(1, sizeof(*pod) + strlen(id) + 1);
	*pod = (struct observed_pod){.s = s,
		.alarm.run = s->watch.on_alarm,
		.phase = (phase_now + 1 +
				 ++s->watch.n_added * 40503u % 65536 * N_PHASES / 65536) %
			 N_PHASES,
		.socket_fd = -1};
	memcpy(pod->id, id, strlen(id) + 1);
	HASH_ADD_STR(s->watch.pods, id, pod);
	observed_pod_set_next_look(pod);
	observed_pod_set_alarm(pod);
	return pod;
}

struct observed_link *observed_link_get(struct statd *s, const char *key)
{
	struct observed_link *link = HASH_GET(s->watch.links, key);

	if (link)
		return link;
	link = xcalloc(1, sizeof(*link) + strlen(key) + 1);
	memcpy(link->key, key, strlen(key) + 1);
	link->s = s;
	link->pod = pod_get(s, observed_pod_id(observed_row(link), key));
	link->n_probes = s->watch.n_added; /* so that the rarer probes are spread, too */
	LL_APPEND(link->pod->links, link);
	HASH_ADD_STR(s->watch.links, key, link);
	return link;
}
