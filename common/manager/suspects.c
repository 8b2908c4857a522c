/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/suspects.h"

void suspects_fini(struct suspects *s)
{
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
		suspects_add(s, s->unwell.v[i]);
	strlist_fini(&s->unwell);
}
