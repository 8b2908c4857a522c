/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/config/verdict.h"

#include <string.h>

#include "common/base/util.h"
#include "common/record/json_member.h"

static const json_t *condition_of(const json_t *status, const char *type)
{
	JSON_FOR_EACH (condition, json_object_get(status, "conditions"))
		if (str_equal(json_string_value(json_object_get(condition, "type")), type))
			return condition;
	return NULL;
}

/* Shortens the text between two characters. */
static char *fit(const char *message)
{
	size_t len = strlen(message);
	char *text;

	if (len > VERDICT_MAX_MESSAGE) {
		len = VERDICT_MAX_MESSAGE - strlen("...");
		while (len > 0 && ((unsigned char)message[len] & 0xc0) == 0x80)
			len--;
		text = xasprintf("%.*s...", (int)len, message);
	} else {
		text = xstrdup(message);
	}
	str_sanitize(text);
	return text;
}

/* lastTransitionTime is the time at which its status last changed. */
static json_t *make_condition(const struct verdict *v, const json_t *present, const char *type,
	const char *reason_if_true, const char *reason, const char *message, int64_t now_ms)
{
	const json_t *before = condition_of(present, type);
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
	if (n > 0 && !v->omits_subnets)
		(void)json_object_set(condition, CONDITION_SUBNETS, v->wanted);
	return condition;
}

bool verdict_status_has_subnets(const json_t *status)
{
	return json_object_get(condition_of(status, CONDITION_ADDRESSES), CONDITION_SUBNETS) != NULL;
}

json_t *verdict_status(const struct verdict *v, const json_t *present, int64_t now_ms)
{
	const char *reason = v->refused ? VERDICT_NOT_ACCEPTED : v->reason;
	const char *message = v->refused ? "the node continues with the last accepted configuration, if it has one"
					 : v->message;
	json_t *status = json_pack("{sI s[oo]}", "observedGeneration", (json_int_t)v->generation,
		"conditions",
		make_condition(v, present, "Accepted", "Valid", v->refused ? "Invalid" : NULL,
			v->refused, now_ms),
		make_condition(v, present, "Applied", "Applied", reason, message, now_ms));

	if (v->overlap)
		(void)json_array_append_new(json_object_get(status, "conditions"),
			make_condition(v, present, "AddressesUnique", NULL, "RangesOverlap", v->overlap, now_ms));
	if (v->empty_pools)
		(void)json_array_append_new(json_object_get(status, "conditions"),
			make_condition(v, present, "PoolsHaveDevices", NULL, "EmptyPool", v->empty_pools, now_ms));
	if (v->wanted)
		(void)json_array_append_new(
			json_object_get(status, "conditions"), make_addresses_condition(v, present, now_ms));
	if (v->in_use)
		(void)json_object_set(status, STATUS_IN_USE, v->in_use);
	if (!json_equal(status, present))
		return status;
	json_decref(status);
	return NULL;
}
