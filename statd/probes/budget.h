/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A limit for the packets in any one second. Each packet occupies a slot until a second after it has left, so a late sender
 * cannot crowd the packets that follow. Pure functions; times are of now_ms().
 */

#include <stdint.h>

#define BUDGET_MAX_SLOTS 5
/* A reserved packet must leave within this time. */
#define BUDGET_GRACE_MS  250

struct budget {
	unsigned n_slots;
	uint64_t free_ms[BUDGET_MAX_SLOTS];
};

unsigned budget_count_free(const struct budget *b, uint64_t now);
/* When the next occupied slot becomes free; UINT64_MAX if all are free. */
uint64_t budget_next_change(const struct budget *b, uint64_t now);

/* Returns when so many packets may leave. Reservations are served in their order, and before budget_take(). */
uint64_t budget_reserve(struct budget *b, unsigned n, uint64_t now);

struct budget_loan {
	struct budget *budget;
	unsigned slots; /* a bit for each */
	uint64_t until_ms;
};
/* Occupies n free slots for packets that leave before deadline_ms. */
struct budget_loan budget_take(struct budget *b, unsigned n, uint64_t deadline_ms);
/* n_sent of these packets have left, the last one at sent_ms. */
void budget_settle(const struct budget_loan *loan, unsigned n_sent, uint64_t sent_ms);
