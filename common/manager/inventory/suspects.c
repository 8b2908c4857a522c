/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/inventory/suspects.h"

#define FREE_CHANGES 12 /* are reported without a pause; a new parent causes about five */
#define PAUSE_MS_PER_DEVICE 80 /* ten times the processor time of a repair */
#define MOST_PAUSE_MS       15000

void suspects_fini(struct suspects *s)
{
	LIST_FOR_EACH (struct suspect_history, h, &s->history)
		free(h->device);
	free(s->history.v);
	strlist_fini(&s->again);
	strlist_fini(&s->due);
	strlist_fini(&s->unwell);
}

void suspects_add(struct suspects *s, const char *device)
{
	strlist_add_once(&s->due, device);
}

void suspects_judged(
	struct suspects *s, const char *device, const struct device_verdict *verdict)
{
	if (!verdict_is_good(verdict))
		strlist_add_once(&s->unwell, device);
}

void suspects_after_inventory(struct suspects *s)
{
	for (size_t i = 0; i < s->unwell.n; i++)
		strlist_add_once(&s->again, s->unwell.v[i]);
	strlist_fini(&s->unwell);
}

static void take_from(struct suspects *s, struct strlist *from, uint64_t now, uint64_t pause_ms,
	struct strlist *to)
{
	cleanup_strlist struct strlist names = *from;

	*from = (struct strlist){};
	for (size_t i = 0; i < names.n; i++) {
		struct suspect_history *h = LIST_FIND(&s->history, device, names.v[i]);
		const uint64_t pauses = h ? (now - h->named_ms) / pause_ms : 0;
		const bool waits = h && h->n_recent >= FREE_CHANGES && pauses == 0;

		strlist_add_once(waits ? from : to, names.v[i]);
		if (waits)
			s->next_ms = MIN(s->next_ms, h->named_ms + pause_ms);
		if (waits || from != &s->due)
			continue;
		if (h)
			*h = (struct suspect_history){
				h->device, 1 + h->n_recent - MIN(h->n_recent, pauses), now};
		else
			LIST_ADD(&s->history,
				(struct suspect_history){xstrdup(names.v[i]), 1, now});
	}
}

bool suspects_take(struct suspects *s, uint64_t now, struct strlist *to)
{
	const uint64_t pause_ms =
		MIN(MAX(s->due.n, s->again.n) * PAUSE_MS_PER_DEVICE, MOST_PAUSE_MS);

	if (s->due.n + s->again.n == s->n_waiting && now < s->next_ms)
		return s->n_waiting > 0;
	s->next_ms = UINT64_MAX;
	take_from(s, &s->again, now, pause_ms, to);
	take_from(s, &s->due, now, pause_ms, to);
	s->n_waiting = s->due.n + s->again.n;
	return s->n_waiting > 0;
}
