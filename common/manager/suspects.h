/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Prepared devices that may have lost something, or got it back. The manager only names them; statd
 * then calls device.verify for each allocation, in the claim's turn.
 */

#include "common/wire/api.h"

struct suspects {
	struct strlist due;    /* not reported yet */
	struct strlist unwell; /* the last verdict for one of their allocations was not good */
};

void suspects_fini(struct suspects *s);
void suspects_add(struct suspects *s, const char *device);
/* Notes a verdict. What was not good is due again after the next inventory. */
void suspects_judged(
	struct suspects *s, const char *device, const struct device_verdict *verdict);
void suspects_after_inventory(struct suspects *s);

static inline bool verdict_is_good(const struct device_verdict *v)
{
	return !v->lost && !v->impaired && !v->is_back.v;
}
