/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/report.h"

#include <string.h>

#include "common/base/shorten.h"
#include "common/kube/documents/json_hash.h"
#include "common/kube/objects/network_health.h"
#include "common/kube/objects/own_fields.h"
#include "common/record/json_member.h"
#include "operatord/world/holding.h"

#define MAX_CAUSE 200  /* bytes of a node's message that the ClusterConfig's status repeats */
#define MAX_LACKS 1024 /* bytes: as many as statd writes */
#define MAX_LACK_CODES 4096 /* bytes of their JSON */
#define MAX_IN_USE     8192 /* addresses: IPv4 and IPv6 for 4,096 devices */
#define MAX_ITEMS      256  /* subnets, pools or networks */
#define MAX_NAME       64
#define MAX_CUT_OFF    1000000 /* pods */

static char *bounded_text(const char *text, size_t max_bytes)
{
	char *copy = str_shorten(text, max_bytes);

	str_sanitize(copy);
	return copy;
}

static bool has_status(const json_t *condition, const char *status)
{
	return str_equal(text_at(condition, "status"), status);
}

/* The status is also stale if the CRD lacks fields that the node has accepted, because the node then stops writing it.
 * An object without a spec is judged by its generation alone. */
static bool is_stale(const json_t *object)
{
	const json_t *status = json_object_get(object, "status"),
		     *observed = json_object_get(status, "observedGeneration");
	const json_t *spec = json_object_get(object, "spec");

	return (observed && !json_equal(observed, json_at(object, "metadata", "generation"))) ||
	       (spec && own_fields_are_missing(spec,
				json_object_get(find_condition(status, CONDITION_ACCEPTED),
					CONDITION_FIELDS)));
}

static const json_t *networks_of(const json_t *status)
{
	return json_object_get(find_condition(status, CONDITION_OFFERED), CONDITION_NETWORKS);
}

/* --- the report --------------------------------------------------------------------------- */

/* Whether each problem in lacks, a list with semicolons, also occurs in before. */
static bool had_all_messages(const char *before, const char *lacks)
{
	cleanup_free char *copy = bounded_text(lacks, MAX_LACKS);
	char *rest = copy;

	for (const char *lack; (lack = strsep(&rest, ";"));)
		if (!strstr(before, lack + strspn(lack, " ")))
			return false;
	return *lacks;
}

static bool is_cut_off(const json_t *lack)
{
	return str_equal(text_at(lack, "code"), LACK_CUT_OFF);
}

/* Whether the node lacks only what it lacked before the last change, beside pods that are cut off. Cilium's CRD drops the codes. */
static bool lacked_all(const json_t *object, const json_t *applied)
{
	const char *codes = find_annotation(object, ANNOTATION_LACKED_CODES);
	json_auto_t *before = codes ? json_loads(codes, 0, NULL) : NULL;
	const json_t *lacks = json_object_get(applied, CONDITION_LACKS);

	if (!before || json_array_size(lacks) == 0)
		return had_all_messages(find_annotation(object, ANNOTATION_LACKED),
			text_at(applied, "message"));
	for (size_t i = 0; i < MIN(json_array_size(lacks), (size_t)MAX_CONDITION_LACKS); i++)
		if (!json_has_element(before, json_array_get(lacks, i)) &&
			!is_cut_off(json_array_get(lacks, i)))
			return false;
	return true;
}

/* before: NULL if no rollout has changed this NodeConfig. */
static enum report judge_applied(const json_t *object, const char *before)
{
	const json_t *status = json_object_get(object, "status");
	const json_t *applied = find_condition(status, "Applied");
	const char *reason = text_at(applied, "reason");

	if (has_status(applied, "True"))
		return REPORT_APPLIED;
	if (str_equal(reason, REASON_NO_ADDRESSES))
		return REPORT_NO_ADDRESSES;
	if (str_equal(reason, REASON_CUT_OFF))
		return REPORT_CUT_OFF;
	/* The node may have been inspecting its pods before the change, too. */
	if (str_equal(reason, REASON_INSPECTING) ||
		json_find_by(
			json_object_get(applied, CONDITION_LACKS), "code", LACK_INSPECTING))
		return REPORT_PENDING;
	/* An older CRD drops the list of networks, without which a loss cannot be seen. */
	if (str_equal(reason, REASON_LACKS_NETWORK) && (networks_of(status) || !before))
		return REPORT_LACKS_NETWORK;
	if (before ? lacked_all(object, applied) : str_equal(reason, REASON_DEGRADED))
		return REPORT_LACKS_AS_BEFORE;
	return REPORT_PENDING;
}

static enum report judge_object(const json_t *object)
{
	const json_t *status = json_object_get(object, "status");
	const json_t *accepted = find_condition(status, "Accepted");
	const char *before = find_annotation(object, ANNOTATION_LACKED);

	if (!json_object_get(status, "observedGeneration"))
		return REPORT_NONE;
	if (is_stale(object))
		return before && str_has_prefix(before, LACK_OF_REPORTS)
			       ? REPORT_LACKS_AS_BEFORE
			       : REPORT_PENDING;
	if (!has_status(accepted, "True"))
		return has_status(accepted, "False") ? REPORT_REFUSED : REPORT_PENDING;
	if (status_lost_network(status))
		return status_waits_for_daemon(status) ? REPORT_PENDING : REPORT_LOST_NETWORK;
	return judge_applied(object, before);
}

static char *cause_of(const json_t *object, enum report report)
{
	const json_t *status = json_object_get(object, "status"),
		     *lost = status_lost_network(status);
	const json_t *condition =
		find_condition(status, report == REPORT_REFUSED ? "Accepted" : "Applied");
	cleanup_free char *text = NULL;
	char *cause;

	if (is_stale(object) || !condition || report == REPORT_APPLIED || report == REPORT_NONE)
		return NULL;
	if (report == REPORT_LOST_NETWORK) {
		text = str_shorten(text_at(lost, "problem"), MAX_CAUSE);
		cause = xasprintf(
			"%.*s: %s; undo the change of the network or of the node's labels, or give the network a nodeSelector without this node",
			MAX_NAME, text_at(lost, "name"), text);
	} else {
		text = str_shorten(text_at(condition, "message"), MAX_CAUSE);
		cause = xasprintf("%.*s: %s", MAX_NAME, text_at(condition, "reason"), text);
	}
	str_sanitize(cause);
	return cause;
}

enum report read_report(const json_t *object, char **ret_cause)
{
	const enum report report = judge_object(object);

	if (ret_cause)
		*ret_cause = cause_of(object, report);
	return report;
}

bool report_is_success(enum report report)
{
	return report == REPORT_APPLIED || report == REPORT_NO_ADDRESSES ||
	       report == REPORT_LACKS_NETWORK || report == REPORT_CUT_OFF;
}

/* Takes ownership of value. */
static void set_bounded(json_t *map, const char *name, json_t *value)
{
	if (json_object_size(map) < MAX_ITEMS && strlen(name) <= MAX_NAME)
		(void)json_object_set(map, name, value);
	json_decref(value);
}

enum report read_report_beside_loss(const json_t *object)
{
	return judge_applied(object, find_annotation(object, ANNOTATION_LACKED));
}

json_t *read_lost(const json_t *object)
{
	json_t *lost = json_object();

	JSON_FOR_EACH (network, networks_of(json_object_get(object, "status")))
		if (*text_at(network, "problem") && *text_at(network, "offeredWith"))
			set_bounded(lost, text_at(network, "name"), json_true());
	return lost;
}

static json_t *parse_pods(const char *text)
{
	int64_t n;

	return json_integer(parse_i64(text, 1, MAX_CUT_OFF, &n) == 0 ? n : 1);
}

/* An older CRD drops the list of lacks. The reason PodsCutOff then counts as one pod of an unknown network. */
json_t *read_cut_off(const json_t *object)
{
	const json_t *applied = find_condition(json_object_get(object, "status"), "Applied");
	json_auto_t *networks = json_object();

	JSON_FOR_EACH (lack, json_object_get(applied, CONDITION_LACKS))
		if (is_cut_off(lack))
			set_bounded(networks, text_at(lack, "entry"),
				parse_pods(text_at(lack, "subject")));
	if (json_object_size(networks) == 0 &&
		str_equal(text_at(applied, "reason"), REASON_CUT_OFF))
		set_bounded(networks, "", json_integer(1));
	return json_object_size(networks) > 0 && !is_stale(object) ? take_ptr(networks) : NULL;
}

/* --- the details -------------------------------------------------------------------------- */

static void read_in_use(struct node_status *s, const json_t *status)
{
	const json_t *list = json_object_get(status, STATUS_IN_USE);
	cleanup_ip_set struct ip_set all = {};

	s->is_in_use_current = false;
	if (!list || !spans_decode(list, &all))
		return;
	ip_set_fini(&s->in_use);
	s->in_use = ip_set_take(&all, MAX_IN_USE, MAX_IN_USE);
	s->reports_in_use = true;
	s->is_in_use_current =
		all.n == 0 && !s->is_stale && json_object_get(status, "observedGeneration");
}

static void read_other_hosts(struct node_status *s, const json_t *list)
{
	cleanup_ip_set struct ip_set all = {};

	ip_set_fini(&s->other_hosts);
	if (list && spans_decode(list, &all))
		s->other_hosts = ip_set_take(&all, MAX_IN_USE, MAX_IN_USE);
}

/* An older definition of the NodeConfig drops the subnets. The pods may then wait in any. */
static void read_wants(struct node_status *s, const json_t *condition)
{
	const json_t *subnets = json_object_get(condition, CONDITION_SUBNETS);
	struct ip_span span;

	ip_set_fini(&s->wants);
	s->reports_wants = condition != NULL;
	if (!has_status(condition, "False"))
		return;
	if (!subnets)
		ip_set_append(&s->wants,
			(struct ip_span){.last = {.high = UINT64_MAX, .low = UINT64_MAX}});
	for (size_t i = 0; i < MIN(json_array_size(subnets), (size_t)MAX_ITEMS); i++)
		if (ip_span_of_subnet(json_string_value(json_array_get(subnets, i)), &span))
			ip_set_append(&s->wants, span);
	ip_set_sort(&s->wants);
}

static void read_counts(json_t **to, const json_t *counts)
{
	json_decref(*to);
	*to = counts ? json_object() : NULL;
	JSON_FOR_EACH_MEMBER (name, count, counts)
		set_bounded(*to, name,
			json_integer(MAX(1, MIN(json_integer_value(count), MAX_IN_USE))));
}

static void read_networks(struct node_status *s, const json_t *networks)
{
	json_decref(s->networks);
	s->networks = networks ? json_object() : NULL;
	s->lacks_networks = false;
	JSON_FOR_EACH (network, networks) {
		cleanup_free char *problem =
			bounded_text(text_at(network, "problem"), MAX_CAUSE);

		s->lacks_networks |= *problem != '\0';
		set_bounded(s->networks, text_at(network, "name"),
			*problem ? json_string(problem) : json_true());
	}
}

static void read_routers(struct node_status *s, const json_t *status)
{
	json_decref(s->routers);
	s->routers = json_object();
	s->has_lost_router = false;
	JSON_FOR_EACH (entry,
		json_object_get(find_condition(status, CONDITION_ACCEPTED), CONDITION_ROUTERS))
		if (json_is_true(json_object_get(entry, "router")))
			set_bounded(s->routers, text_at(entry, "pool"), json_true());
	JSON_FOR_EACH (network, networks_of(status))
		if (json_is_true(json_object_get(network, NETWORK_ROUTER_LOST))) {
			set_bounded(s->routers, text_at(network, "name"), json_false());
			s->has_lost_router = true;
		}
}

static void read_lack_codes(struct node_status *s, const json_t *lacks)
{
	free(s->lack_codes);
	s->lack_codes = json_array_size(lacks) > 0 ? json_canonical(lacks) : NULL;
	if (s->lack_codes && strlen(s->lack_codes) > MAX_LACK_CODES)
		free(take_ptr(s->lack_codes));
}

void node_status_read(struct node_status *s, const json_t *object)
{
	const json_t *status = json_object_get(object, "status");
	const json_t *applied = find_condition(status, "Applied"),
		     *addresses = find_condition(status, CONDITION_ADDRESSES);

	s->is_stale = is_stale(object);
	read_in_use(s, status);
	read_other_hosts(s, json_object_get(addresses, CONDITION_OTHER_HOSTS));
	read_wants(s, addresses);
	json_decref(s->failures);
	s->failures = node_failures_read(status);
	read_counts(&s->waiting, json_object_get(addresses, CONDITION_WAITING));
	read_counts(&s->pods, json_object_get(status, STATUS_PODS));
	read_networks(s, networks_of(status));
	read_routers(s, status);
	read_lack_codes(s, json_object_get(applied, CONDITION_LACKS));
	free(s->lacks);
	s->lacks = has_status(applied, "False")
			   ? bounded_text(text_at(applied, "message"), MAX_LACKS)
			   : NULL;
}

void node_status_fini(struct node_status *s)
{
	ip_set_fini(&s->in_use);
	ip_set_fini(&s->other_hosts);
	ip_set_fini(&s->wants);
	json_decref(s->failures);
	json_decref(s->waiting);
	json_decref(s->pods);
	json_decref(s->networks);
	json_decref(s->routers);
	free(s->lacks);
	free(s->lack_codes);
	*s = (struct node_status){};
}
