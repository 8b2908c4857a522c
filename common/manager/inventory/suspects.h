/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Prepared devices that may have lost something, or got it back. The manager only names them; statd
 * then calls device.verify for each allocation, in the claim's turn.
 *
 * A parent that flaps would keep all daemons busy with its children. So a device that changes again
 * and again is reported only after a pause, which is longer the more devices change with it.
 */

#include "common/wire/api_manager.h"

struct suspect_history {
	char *device;
	uint64_t
		n_recent; /* times that it was reported for a change; one less after each pause */
	uint64_t named_ms;
};

struct suspects {
	struct strlist due;    /* may have changed, and are not reported yet */
	struct strlist again;  /* `unwell` at the last inventory, and not reported yet */
	struct strlist unwell; /* the last verdict for one of their allocations was not good */
	struct {
		struct suspect_history *v;
		size_t n;
	} history;
	/* The names that the last suspects_take() has left, and when the first of them is due. The lists only grow between
	 * two calls, so the same count means the same names. */
	size_t n_waiting;
	uint64_t next_ms;
};

void suspects_fini(struct suspects *s);
void suspects_add(struct suspects *s, const char *device);
/* Notes a verdict. What was not good is due again after the next inventory. */
void suspects_judged(
	struct suspects *s, const char *device, const struct device_verdict *verdict);
void suspects_after_inventory(struct suspects *s);
/* Moves the devices to be reported now to the list. Returns whether others have to wait. */
bool suspects_take(struct suspects *s, uint64_t now, struct strlist *to);

static inline bool verdict_is_good(const struct device_verdict *v)
{
	return !v->lost && !v->impaired && !v->is_back.v && !(v->port && v->port->difference);
}
