/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/findings.h"

#include "common/base/log.h"

bool row_can_be_inspected(const struct statd *s, const struct alloc_row *row)
{
	return row && row_is_attached(s, row, row->sandbox_id) &&
	       manager_type_parse(row->manager)->moves_link;
}

void finding_report_end(struct statd *s, const struct alloc_row *row, const char *text)
{
	cleanup_free char *note = row_note(row, text);

	LOG(INFO, FIELDS(F("claim", row->claim_uid), F("pod", row->pod_uid)), "%s", note);
	event_pod(&s->events, row->claim_namespace, row->pod_name, row->pod_uid,
		EVENT_NETWORK_RECOVERED, note);
}

bool finding_set(struct statd *s, struct alloc_row *row, enum problem_kind kind,
	enum event_reason reason, const char *text)
{
	cleanup_free char *note = NULL;

	if (!problem_set(row, kind, text))
		return false;
	if (!text) {
		note = xasprintf("the problem %s is over", problem_names[kind]);
		finding_report_end(s, row, note);
		return true;
	}
	note = row_note(row, problem_text(row, kind));
	LOG(WARN, FIELDS(F("claim", row->claim_uid), F("pod", row->pod_uid)), "%s", note);
	event_pod(&s->events, row->claim_namespace, row->pod_name, row->pod_uid, reason, note);
	return true;
}

const char *carrier_fault(const struct statd *s, const struct alloc_row *row)
{
	const struct device_row *device = device_row_get(&s->tables, row->device_name);

	if (!device || row->state.v != STATE_ATTACHED ||
		!manager_type_parse(row->manager)->moves_link)
		return NULL;
	LIST_FOR_EACH (const struct device_fault, fault, &device->faults)
		if (fault->fault.v == FAULT_NO_CARRIER)
			return fault->message;
	return NULL;
}

bool carrier_follow(struct statd *s, struct alloc_row *row)
{
	if (!finding_set(s, row, PROBLEM_NO_CARRIER, EVENT_NO_CARRIER, carrier_fault(s, row)))
		return false;
	row->is_inspection_due = (struct rec_bool){true, true};
	return true;
}
