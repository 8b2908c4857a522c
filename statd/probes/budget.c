/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/probes/budget.h"

#include <sys/param.h>

#define WINDOW_MS 1020 /* a second, and what clocks round away */

unsigned budget_count_free(const struct budget *b, uint64_t now)
{
	unsigned n = 0;

	for (unsigned i = 0; i < b->n_slots; i++)
		n += b->free_ms[i] <= now;
	return n;
}

uint64_t budget_next_change(const struct budget *b, uint64_t now)
{
	uint64_t next = UINT64_MAX;

	for (unsigned i = 0; i < b->n_slots; i++)
		if (b->free_ms[i] > now)
			next = MIN(next, b->free_ms[i]);
	return next;
}

/* Returns a bit for each of the n slots that are free first. */
static unsigned earliest_slots(const struct budget *b, unsigned n)
{
	unsigned slots = 0;

	for (unsigned i = 0; i < b->n_slots; i++) {
		unsigned n_earlier = 0;

		for (unsigned k = 0; k < b->n_slots; k++)
			n_earlier += b->free_ms[k] < b->free_ms[i] ||
				     (k < i && b->free_ms[k] == b->free_ms[i]);
		slots |= (n_earlier < n ? 1u : 0) << i;
	}
	return slots;
}

static void occupy(struct budget *b, unsigned slots, uint64_t until_ms)
{
	for (unsigned i = 0; i < b->n_slots; i++)
		if (slots >> i & 1)
			b->free_ms[i] = until_ms;
}

/* More packets than slots leave together, and the slots stay occupied for as many seconds. */
uint64_t budget_reserve(struct budget *b, unsigned n, uint64_t now)
{
	const unsigned slots = earliest_slots(b, n);
	uint64_t start_ms = now;

	for (unsigned i = 0; i < b->n_slots; i++)
		if (slots >> i & 1)
			start_ms = MAX(start_ms, b->free_ms[i]);
	occupy(b, slots,
		start_ms + BUDGET_GRACE_MS +
			(uint64_t)howmany(n, MAX(b->n_slots, 1)) * WINDOW_MS);
	return start_ms;
}

struct budget_loan budget_take(struct budget *b, unsigned n, uint64_t deadline_ms)
{
	const struct budget_loan loan = {b, earliest_slots(b, n), deadline_ms + WINDOW_MS};

	occupy(b, loan.slots, loan.until_ms);
	return loan;
}

/* A slot that has been reserved meanwhile keeps its later time. */
void budget_settle(const struct budget_loan *loan, unsigned n_sent, uint64_t sent_ms)
{
	struct budget *b = loan->budget;

	for (unsigned i = 0; i < b->n_slots; i++) {
		if (!(loan->slots >> i & 1) || b->free_ms[i] != loan->until_ms)
			continue;
		b->free_ms[i] = n_sent > 0 ? sent_ms + WINDOW_MS : 0;
		n_sent -= n_sent > 0;
	}
}
