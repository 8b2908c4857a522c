/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/config/verdict.h"

#include <string.h>

#include "common/base/shorten.h"
#include "common/base/util.h"
#include "common/kube/objects/network_health.h"
#include "common/kube/objects/own_fields.h"
#include "common/record/json_member.h"

static char *fit(const char *message)
{
	char *text = str_shorten(message, VERDICT_MAX_MESSAGE);

	str_sanitize(text);
	return text;
}

/* lastTransitionTime is the time at which its status last changed. */
static json_t *make_condition(const struct verdict *v, const json_t *present, const char *type,
	const char *reason_if_true, const char *reason, const char *message, int64_t now_ms)
{
	const json_t *before = find_condition(present, type);
	const char *status = reason ? "False" : "True", *since = NULL;
	cleanup_free char *text = fit(reason && message ? message : "");
	char now[RFC3339_SIZE];

	if (str_equal(json_string_value(json_object_get(before, "status")), status))
		since = json_string_value(json_object_get(before, "lastTransitionTime"));
	return json_pack("{ss ss ss ss ss sI}", "type", type, "status", status, "reason",
		reason ? reason : reason_if_true, "message", text, "lastTransitionTime",
		since ? since : rfc3339_format(now_ms, false, now), "observedGeneration",
		(json_int_t)v->generation);
}

static json_t *make_addresses_condition(const struct verdict *v, const json_t *present, int64_t now_ms)
{
	const size_t n = json_array_size(v->wanted);
	cleanup_buf struct buf message = BUF_INIT;
	json_t *condition;

	for (size_t i = 0; i < n; i++)
		buf_printf(&message, "%s%s", i ? ", " : "a pod waits for an address in ",
			json_string_value(json_array_get(v->wanted, i)));
	condition = make_condition(
		v, present, CONDITION_ADDRESSES, "NoPodWaits", n > 0 ? "PodWaits" : NULL, message.data, now_ms);
	if (n > 0) {
		(void)json_object_set(condition, CONDITION_SUBNETS, v->wanted);
		(void)json_object_set(condition, CONDITION_WAITING, v->waiting);
	}
	if (v->other_hosts)
		(void)json_object_set(condition, CONDITION_OTHER_HOSTS, v->other_hosts);
	return condition;
}

static json_t *make_network(const struct verdict *v, const json_t *before, const char *name, const char *problem)
{
	cleanup_free char *now = xasprintf("%08x%s", v->devices_id, text_at(v->settings_ids, name));
	const char *offered_with = problem ? text_at(before, "offeredWith") : now;

	/* A network that became unavailable while the configuration stayed the same was not lost by a change. */
	if (problem && (!*offered_with || str_equal(now, offered_with)))
		offered_with = NULL;
	return json_pack("{ss ss* ss* so*}", "name", name, "problem", problem, "offeredWith", offered_with, NETWORK_ROUTER_LOST,
		strlist_has(&v->without_router, name) ? json_true() : NULL);
}

/* NULL if the node has no networks. */
static json_t *make_networks_condition(const struct verdict *v, const json_t *present, int64_t now_ms)
{
	const json_t *before = find_condition(present, CONDITION_OFFERED);
	cleanup_buf struct buf message = BUF_INIT;
	json_t *list, *condition;

	if (json_object_size(v->networks) == 0)
		return v->networks ? NULL : json_deep_copy(before);
	list = json_array();
	JSON_FOR_EACH_MEMBER (name, value, v->networks) {
		const json_t *earlier = json_find_by(json_object_get(before, CONDITION_NETWORKS), "name", name);
		const char *problem = json_string_value(value);

		(void)json_array_append_new(list, make_network(v, earlier, name, problem));
		if (problem)
			buf_printf(&message, "%snetwork %s: %s", message.len ? "; " : "", name, problem);
	}
	condition = make_condition(
		v, present, CONDITION_OFFERED, "Offered", message.len ? REASON_LACKS_NETWORK : NULL, message.data, now_ms);
	(void)json_object_set_new(condition, CONDITION_NETWORKS, list);
	return condition;
}

/* NULL while no pod fails. */
static json_t *make_health_condition(const struct verdict *v, const json_t *present, int64_t now_ms)
{
	cleanup_strlist struct strlist messages = {};
	cleanup_free char *message = NULL;
	json_t *condition;

	if (json_array_size(v->failures) == 0)
		return v->failures ? NULL : json_deep_copy(find_condition(present, CONDITION_HEALTHY));
	JSON_FOR_EACH (failure, v->failures)
		strlist_add_once(&messages, text_at(failure, "message"));
	message = strlist_join(&messages, "; ");
	condition = make_condition(v, present, CONDITION_HEALTHY, NULL,
		failure_cause_find(text_at(json_array_get(v->failures, 0), "cause"))->reason, message, now_ms);
	(void)json_object_set(condition, CONDITION_FAILURES, v->failures);
	return condition;
}

/* Returns NULL unless the spec itself is the cause. A daemon that restarts, or a node that shuts down, must not fail a deployment. */
static json_t *make_stalled_condition(const struct verdict *v, const json_t *status, const json_t *present, int64_t now_ms)
{
	const json_t *before = find_condition(present, CONDITION_STALLED), *cause = NULL;
	char now[RFC3339_SIZE];

	if (v->refused)
		cause = find_condition(status, CONDITION_ACCEPTED);
	else if (v->is_stalled)
		cause = find_condition(status, "Applied");
	else if (status_lost_network(status) && !status_waits_for_daemon(status))
		cause = find_condition(status, CONDITION_OFFERED);
	if (!cause)
		return NULL;
	return json_pack("{ss ss ss ss ss sI}", "type", CONDITION_STALLED, "status", "True", "reason", text_at(cause, "reason"),
		"message", text_at(cause, "message"), "lastTransitionTime",
		before ? text_at(before, "lastTransitionTime") : rfc3339_format(now_ms, false, now), "observedGeneration",
		(json_int_t)v->generation);
}

/* The members that older CRDs lack, with their conditions. */
static const struct {
	const char *condition, *name;
} optional_members[] = {
	{NULL, STATUS_IN_USE},
	{CONDITION_ADDRESSES, CONDITION_SUBNETS},
	{CONDITION_ADDRESSES, CONDITION_WAITING},
	{CONDITION_OFFERED, CONDITION_NETWORKS},
	{CONDITION_ACCEPTED, CONDITION_FIELDS},
	{"Applied", CONDITION_LACKS},
	{CONDITION_ACCEPTED, STATUS_LAST_GOOD},
	{CONDITION_ADDRESSES, CONDITION_OTHER_HOSTS},
	{CONDITION_HEALTHY, CONDITION_FAILURES},
	{CONDITION_ACCEPTED, CONDITION_ROUTERS},
	{NULL, STATUS_PODS},
};

static const json_t *owner_of_member(const json_t *status, size_t i)
{
	return optional_members[i].condition ? find_condition(status, optional_members[i].condition) : status;
}

unsigned verdict_optional_members(const json_t *status)
{
	unsigned members = 0;

	for (size_t i = 0; i < ARRAY_SIZE(optional_members); i++)
		if (json_object_get(owner_of_member(status, i), optional_members[i].name))
			members |= 1u << i;
	return members;
}

void verdict_fini(struct verdict *v)
{
	free(v->message);
	free(v->empty_pools);
	json_decref(v->lacks);
	json_decref(v->in_use);
	json_decref(v->pods);
	json_decref(v->wanted);
	json_decref(v->waiting);
	json_decref(v->other_hosts);
	json_decref(v->failures);
	json_decref(v->routers);
	json_decref(v->networks);
	json_decref(v->settings_ids);
	strlist_fini(&v->without_router);
}

static char *describe_fallback(const json_t *last_good)
{
	if (!last_good)
		return xstrdup("the node has accepted no earlier configuration, so no pod with a claim starts on it");
	return xasprintf("the node continues with the last accepted configuration, generation %lld",
		(long long)json_integer_value(json_object_get(last_good, "generation")));
}

json_t *verdict_status(const struct verdict *v, const json_t *present, int64_t now_ms)
{
	const char *reason = v->refused ? VERDICT_NOT_ACCEPTED : v->reason;
	cleanup_free char *fallback = v->refused ? describe_fallback(v->last_good) : NULL;
	const char *message = fallback ? fallback : v->message;
	json_auto_t *status = json_pack("{sI s[oo]}", "observedGeneration", (json_int_t)v->generation,
		"conditions",
		make_condition(v, present, CONDITION_ACCEPTED, "Valid", v->refused ? "Invalid" : NULL,
			v->refused, now_ms),
		make_condition(v, present, "Applied", "Applied", reason, message, now_ms));
	json_t *conditions = json_object_get(status, "conditions");

	if (v->fields)
		(void)json_object_set(json_array_get(conditions, 0), CONDITION_FIELDS, v->fields);
	if (v->last_good && strlen(text_at(v->last_good, SAVED_SPEC)) <= MAX_SAVED_SPEC)
		(void)json_object_set(json_array_get(conditions, 0), STATUS_LAST_GOOD, v->last_good);
	if (v->routers)
		(void)json_object_set(json_array_get(conditions, 0), CONDITION_ROUTERS, v->routers);
	if (!v->refused && json_array_size(v->lacks) > 0)
		(void)json_object_set(json_array_get(conditions, 1), CONDITION_LACKS, v->lacks);
	if (v->overlap)
		(void)json_array_append_new(conditions,
			make_condition(v, present, "AddressesUnique", NULL, "RangesOverlap", v->overlap, now_ms));
	if (v->empty_pools)
		(void)json_array_append_new(conditions,
			make_condition(v, present, "PoolsHaveDevices", NULL, "EmptyPool", v->empty_pools, now_ms));
	if (v->wanted)
		(void)json_array_append_new(conditions, make_addresses_condition(v, present, now_ms));
	if (v->in_use)
		(void)json_object_set(status, STATUS_IN_USE, v->in_use);
	if (v->pods)
		(void)json_object_set(status, STATUS_PODS, v->pods);
	(void)json_array_append_new(conditions, make_networks_condition(v, present, now_ms));
	(void)json_array_append_new(conditions, make_health_condition(v, present, now_ms));
	(void)json_array_append_new(conditions, make_stalled_condition(v, status, present, now_ms));
	for (size_t i = 0; i < ARRAY_SIZE(optional_members); i++)
		if (v->omitted & 1u << i)
			(void)json_object_del((json_t *)(uintptr_t)owner_of_member(status, i), optional_members[i].name);
	return json_equal(status, present) ? NULL : take_ptr(status);
}
