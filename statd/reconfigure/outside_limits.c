/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/reconfigure/outside_limits.h"

#include "common/base/log.h"
#include "statd/allocations/rows.h"
#include "statd/plan/claim_final.h"
#include "statd/plan/claim_limits.h"

#define MAX_DESCRIBED 20

/* The caller's; NULL: the row is within the limits. */
static char *describe(const struct statd *s, const struct alloc_row *row)
{
	struct err why;

	if (limits_check_row(&s->config.spec.pools, row, &why) == 0 &&
		(row_is_of_command(s, row) || final_check_row(&s->config.spec, row, &why) == 0))
		return NULL;
	return xasprintf("%s [claim %s/%s keeps device %s, but would be refused now]",
		why.message, row->claim_namespace,
		row->claim_name ? row->claim_name : row->claim_uid, row->device_name);
}

void outside_limits_describe(const struct statd *s, struct strlist *to)
{
	size_t n = 0;

	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		cleanup_free char *text = describe(s, row);

		if (text && n++ < MAX_DESCRIBED)
			strlist_add(to, text);
	}
	if (n <= MAX_DESCRIBED)
		return;
	strlist_printf(to, "%zu more %s limits: see the log", n - MAX_DESCRIBED,
		n - MAX_DESCRIBED == 1 ? "device is outside its" : "devices are outside their");
}

void outside_limits_report(struct statd *s)
{
	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		cleanup_free char *text = describe(s, row);

		if (!text)
			continue;
		LOG(WARN, FIELDS(F("claim", row->claim_uid), F("pod", row->pod_uid)), "%s",
			text);
		if (row->pod_name)
			event_pod(&s->events, row->claim_namespace, row->pod_name, row->pod_uid,
				EVENT_OUTSIDE_LIMITS, text);
	}
}
