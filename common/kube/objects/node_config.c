/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/objects/node_config.h"

#include "common/base/util.h"
#include "common/record/json_member.h"

bool is_written_by_operator(const json_t *object)
{
	const json_t *entries = json_at(object, "metadata", "managedFields");

	return json_find_by(entries, "manager", OPERATOR_FIELD_MANAGER) != NULL;
}

bool has_unconfirmed_withdrawal(const json_t *object)
{
	const json_t *spec = json_object_get(object, "spec"),
		     *observed = json_at(object, "status", "observedGeneration");

	return is_written_by_operator(object) && !json_object_get(spec, "pools") &&
	       !json_object_get(spec, "addressPools") && !json_object_get(spec, "networks") &&
	       observed && !json_equal(observed, json_at(object, "metadata", "generation"));
}

const json_t *status_lost_network(const json_t *status)
{
	JSON_FOR_EACH (network,
		json_object_get(find_condition(status, CONDITION_OFFERED), CONDITION_NETWORKS))
		if (*text_at(network, "problem") && *text_at(network, "offeredWith"))
			return network;
	return NULL;
}

bool status_waits_for_daemon(const json_t *status)
{
	const json_t *applied = find_condition(status, "Applied"),
		     *lacks = json_object_get(applied, CONDITION_LACKS);

	return str_equal(text_at(applied, "reason"), REASON_RESTARTING) ||
	       json_find_by(lacks, "code", LACK_NOT_CONNECTED) ||
	       json_find_by(lacks, "code", LACK_NOT_REGISTERED) ||
	       json_find_by(lacks, "code", LACK_NO_INVENTORY);
}

const char *status_why_stalled(const json_t *status)
{
	const json_t *stalled = find_condition(status, CONDITION_STALLED);

	return str_equal(text_at(stalled, "status"), "True") ? text_at(stalled, "message")
							     : NULL;
}

json_t *status_open_fallback(const json_t *status)
{
	const json_t *accepted = find_condition(status, CONDITION_ACCEPTED),
		     *last_good =
			     json_object_get(accepted ? accepted : status, STATUS_LAST_GOOD);

	return status_why_stalled(status)
		       ? json_loads(text_at(last_good, SAVED_SPEC), JSON_ALLOW_NUL, NULL)
		       : NULL;
}

const json_t *find_condition(const json_t *status, const char *type)
{
	return json_find_by(json_object_get(status, "conditions"), "type", type);
}

const char *find_annotation(const json_t *object, const char *name)
{
	const json_t *annotations = json_at(object, "metadata", "annotations");

	return json_string_value(json_object_get(annotations, name));
}
