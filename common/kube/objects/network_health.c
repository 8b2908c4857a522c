/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/objects/network_health.h"

#include "common/base/shorten.h"
#include "common/base/util.h"
#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"

#define MAX_NAME 253
#define MAX_PODS 65536 /* of one node */

/* --- the failures of pods ----------------------------------------------------------------- */

static const struct failure_cause causes[] = {
	{"lost", "DeviceLost", false},
	{"no-carrier", "NoCarrier", false},
	{"no-lease", "NoLease", false},
	{"router-silent", "RouterSilent", false},
	{"router-lost", "RouterLost", false},
	{"address-conflict", "AddressConflict", true},
	{"altered", "DeviceAltered", true},
	{"filter", "FilterOutdated", true},
};

const struct failure_cause *failure_cause_find(const char *name)
{
	static const struct failure_cause unknown = {"unknown", "PodsFail", false};

	for (size_t i = 0; i < ARRAY_SIZE(causes); i++)
		if (str_equal(causes[i].name, name))
			return &causes[i];
	return &unknown;
}

static json_int_t count_at(const json_t *object, const char *name)
{
	return json_integer_value(json_object_get(object, name));
}

static void add_node_failure(json_t *by_network, const json_t *failure)
{
	const char *network = text_at(failure, "network");
	const json_int_t n_pods = MAX(1, MIN(count_at(failure, "pods"), MAX_PODS));
	json_t *known = json_object_get(by_network, network);
	cleanup_free char *message = str_shorten(text_at(failure, "message"), MAX_FAILURE_TEXT);

	str_sanitize(message);
	if (known)
		(void)json_object_set_new(
			known, "pods", json_integer(count_at(known, "pods") + n_pods));
	else if (strlen(network) <= MAX_NAME)
		(void)json_object_set_new(by_network, network,
			json_pack("{ss ss sI}", "cause",
				failure_cause_find(text_at(failure, "cause"))->name, "message",
				message, "pods", n_pods));
}

json_t *node_failures_read(const json_t *status)
{
	const json_t *list =
		json_object_get(find_condition(status, CONDITION_HEALTHY), CONDITION_FAILURES);
	json_t *by_network = json_array_size(list) > 0 ? json_object() : NULL;

	for (size_t i = 0; i < MIN(json_array_size(list), (size_t)MAX_FAILURES); i++)
		add_node_failure(by_network, json_array_get(list, i));
	return by_network;
}

static bool is_of_pod(const json_t *failure)
{
	return failure_cause_find(text_at(failure, "cause"))->is_of_pod;
}

void network_facts_add_failure(
	struct network_facts *facts, const char *node, const json_t *failure)
{
	if (!failure)
		return;
	facts->n_failing_nodes++;
	facts->n_failing_pods += count_at(failure, "pods");
	if (facts->failure &&
		!str_equal(text_at(failure, "cause"), text_at(facts->failure, "cause")))
		facts->has_other_causes = true;
	if (facts->failure && (is_of_pod(failure) == is_of_pod(facts->failure)
					      ? strcmp(node, facts->failing_node) > 0
					      : is_of_pod(failure)))
		return;
	facts->failure = failure;
	facts->failing_node = node;
}

/* --- the result --------------------------------------------------------------------------- */

/* Takes ownership of message, which may be NULL. */
static json_t *make_health(const char *result, const char *reason, char *message)
{
	cleanup_free char *text = message;

	if (text)
		str_sanitize(text);
	return json_pack("{ss ss ss*}", "result", result, "reason", reason, "message", text);
}

static json_t *health_of_failure(const struct network_facts *facts)
{
	const struct failure_cause *cause =
		failure_cause_find(text_at(facts->failure, "cause"));
	struct buf text = BUF_INIT;

	buf_printf(&text, "%s: %s", facts->failing_node, text_at(facts->failure, "message"));
	if (facts->n_failing_nodes > 1)
		buf_printf(&text, " (in all, %lld pods fail on %lld nodes, %s)",
			(long long)facts->n_failing_pods, (long long)facts->n_failing_nodes,
			facts->has_other_causes ? "which report different causes"
						: "which all report this cause");
	return make_health(
		cause->is_of_pod ? HEALTH_WARNING : HEALTH_BAD, cause->reason, buf_take(&text));
}

static const char *first_problem(const json_t *network)
{
	return json_string_value(json_array_get(json_object_get(network, "problems"), 0));
}

static const json_t *first_lacking_node(const json_t *network)
{
	return json_array_get(json_at(network, "nodes", "notOffering"), 0);
}

/* The caller frees the result, which may be NULL. */
static char *describe_lack(const json_t *network)
{
	const json_t *lacking = first_lacking_node(network);

	return lacking ? xasprintf(
				 "%s: %s", text_at(lacking, "node"), text_at(lacking, "reason"))
		       : xstrdup_opt(first_problem(network));
}

/* During a rollout, a new network is offered nowhere at first. A network for an empty group of nodes has no fault. */
static json_t *health_without_offer(const json_t *network, const struct network_facts *facts)
{
	if (facts->is_rolling_out)
		return make_health(HEALTH_IN_PROGRESS, "RollingOut", describe_lack(network));
	if (json_integer_value(json_at(network, "nodes", "selected")) == 0)
		return make_health(HEALTH_NOT_CHECKED, "NoNodes", describe_lack(network));
	return make_health(HEALTH_BAD,
		facts->has_failed_example ? REASON_NO_POD : REASON_NOT_OFFERED,
		describe_lack(network));
}

json_t *network_health_judge(const json_t *network, const struct network_facts *facts)
{
	const char *problem = first_problem(network);

	if (facts->failure && !is_of_pod(facts->failure))
		return health_of_failure(facts);
	if (json_integer_value(json_at(network, "nodes", "offering")) == 0)
		return health_without_offer(network, facts);
	if (facts->failure)
		return health_of_failure(facts);
	if (facts->node_without_nri)
		return make_health(HEALTH_WARNING, "NoNRI",
			xasprintf("%s: %s", facts->node_without_nri, facts->nri_problem));
	if (count_at(network, "podsWaiting") > 0)
		return make_health(HEALTH_WARNING, "PodsWaiting",
			xstrdup(problem ? problem : "pods wait for an address"));
	if (first_lacking_node(network) || problem)
		return make_health(HEALTH_WARNING,
			first_lacking_node(network) ? "PartlyOffered" : "NeedsAttention",
			describe_lack(network));
	return make_health(HEALTH_GOOD, "Healthy", NULL);
}

json_t *network_health_get(const json_t *network, bool is_rolling_out)
{
	const json_t *written = json_object_get(network, STATUS_HEALTH);

	return *text_at(written, "result")
		       ? json_shared(written)
		       : network_health_judge(network,
				 &(struct network_facts){.is_rolling_out = is_rolling_out});
}
