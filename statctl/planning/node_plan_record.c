/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/node_plan_record.h"

#include "common/record/json_member.h"

#define WHY_OF_OLD_AGENT                                                                       \
	"the node's statctl is too old to plan running pods and changed fields: name a newer image with --image"

#define TEXT(s, m, name, flags) REC_STR(struct s, m, name, flags, 0, NULL, NULL)
#define TEXTS(s, m, name)       REC_STRLIST(struct s, m, name, REC_OPTIONAL, 0, NULL, NULL)
#define FLAG(s, m, name)        REC_BOOL(struct s, m, name, REC_OPTIONAL, NULL)
#define COUNT(s, m, name)       REC_INT(struct s, m, name, REC_OPTIONAL, 0, INT64_MAX, NULL)
#define LIST(s, m, name, of)                                                                   \
	REC_RECS(struct s, m, name, REC_OPTIONAL, 0, struct of, &rec_##of, NULL)
#define VERDICT(s)                                                                             \
	REC_SUB(struct s, verdict, "verdict", REC_OPTIONAL, struct check_verdict,              \
		&rec_check_verdict, NULL)

static RECORD(rec_unchecked_field, struct unchecked_field, "an unchecked field", NULL, NULL,
	TEXT(unchecked_field, field, "field", REC_REQUIRED),
	TEXT(unchecked_field, reason, "reason", REC_REQUIRED));

static RECORD(rec_planned_parent, struct planned_parent, "a parent", NULL, NULL,
	TEXT(planned_parent, name, "name", REC_OPTIONAL), COUNT(planned_parent, mtu, "mtu"),
	TEXTS(planned_parent, addresses, "addresses"),
	FLAG(planned_parent, is_uplink, "isUplink"));

static RECORD(rec_planned_pool, struct planned_pool, "a planned pool", NULL, NULL,
	TEXT(planned_pool, name, "name", REC_REQUIRED),
	FLAG(planned_pool, is_network, "isNetwork"),
	FLAG(planned_pool, is_present, "isPresent"),
	FLAG(planned_pool, is_offered, "isOffered"),
	REC_PACKED(struct planned_pool, settings, "settings", REC_OPTIONAL, NULL),
	FLAG(planned_pool, is_planned, "isPlanned"), VERDICT(planned_pool),
	TEXTS(planned_pool, changed, "changed"),
	LIST(planned_pool, unchecked, "unchecked", unchecked_field),
	TEXTS(planned_pool, warnings, "warnings"), COUNT(planned_pool, devices, "devices"),
	LIST(planned_pool, parents, "parents", planned_parent));

static RECORD(rec_planned_pod, struct planned_pod, "a planned pod", NULL, NULL,
	TEXT(planned_pod, namespace, "namespace", REC_REQUIRED),
	TEXT(planned_pod, name, "name", REC_REQUIRED),
	TEXT(planned_pod, pool, "pool", REC_REQUIRED), VERDICT(planned_pod),
	TEXTS(planned_pod, addresses, "addresses"),
	TEXT(planned_pod, harm, "harm", REC_OPTIONAL),
	TEXTS(planned_pod, new_defaults, "newDefaults"),
	TEXT(planned_pod, address_pool, "addressPool", REC_OPTIONAL),
	TEXT(planned_pod, address_space, "addressSpace", REC_OPTIONAL),
	TEXTS(planned_pod, kept_addresses, "keptAddresses"),
	TEXTS(planned_pod, due_addresses, "dueAddresses"),
	TEXTS(planned_pod, new_addresses, "newAddresses"));

RECORD(rec_node_plan, struct node_plan, "a node's plan", NULL, NULL,
	FLAG(node_plan, is_complete, "isComplete"),
	LIST(node_plan, pools, "pools", planned_pool),
	LIST(node_plan, pods, "pods", planned_pod),
	LIST(node_plan, unchecked, "unchecked", unchecked_field),
	FLAG(node_plan, has_statd, "hasStatd"), FLAG(node_plan, has_nri_socket, "hasNRISocket"),
	FLAG(node_plan, is_nri_connected, "isNRIConnected"),
	FLAG(node_plan, has_cilium, "hasCilium"), TEXTS(node_plan, addresses, "addresses"),
	TEXTS(node_plan, next_hops, "nextHops"));

void node_plan_fini(struct node_plan *plan)
{
	rec_fini(&rec_node_plan, plan);
}

enum check_result planned_result(const struct check_verdict *verdict)
{
	return verdict ? verdict->result.v : CHECK_NOT_MADE;
}

/* --- the members of release 0.6.0 --------------------------------------------------------- */

/* That plugin reads no verdict of a pod and no unchecked field, so the network's verdict stands for them. */
static json_t *encode_old_verdict(const struct node_plan *plan, const struct planned_pool *pool)
{
	enum check_result result = planned_result(pool->verdict);
	const char *reason = pool->verdict ? pool->verdict->reason : NULL;

	LIST_FOR_EACH (const struct planned_pod, pod, &plan->pods)
		if (result == CHECK_GOOD && str_equal(pod->pool, pool->name) &&
			planned_result(pod->verdict) != CHECK_GOOD) {
			result = CHECK_NOT_MADE;
			reason =
				"a running pod may not start again: a newer kubectl-netclaim says why";
		}
	if (result == CHECK_GOOD && pool->unchecked.n + plan->unchecked.n > 0) {
		result = CHECK_NOT_MADE;
		reason = "a changed field cannot be tried: a newer kubectl-netclaim names it";
	}
	return json_pack("{ss ss*}", "result", check_result_names[result], "reason", reason);
}

json_t *node_plan_encode(const struct node_plan *plan)
{
	json_t *networks = json_object(), *present = json_object(), *pods = json_object();

	LIST_FOR_EACH (const struct planned_pool, pool, &plan->pools) {
		if (pool->is_planned.v && pool->is_network.v)
			(void)json_object_set_new(
				networks, pool->name, encode_old_verdict(plan, pool));
		if (pool->is_present.v)
			(void)json_object_set_new(present, pool->name,
				json_pack("{so* sb}", "settings",
					pool->settings ? packed_open(pool->settings) : NULL,
					"isOffered", pool->is_offered.v));
	}
	LIST_FOR_EACH (const struct planned_pod, pod, &plan->pods) {
		if (!json_object_get(pods, pod->pool))
			(void)json_object_set_new(pods, pod->pool, json_array());
		(void)json_array_append_new(json_object_get(pods, pod->pool),
			json_sprintf("%s/%s", pod->namespace, pod->name));
	}
	return json_pack("{so so so sb sb so}", "networks", networks, "present", present,
		"pods", pods, "hasNRI", plan->has_nri_socket.v, "hasCilium", plan->has_cilium.v,
		"node", rec_encode(&rec_node_plan, plan));
}

static struct rec_bool flag_at(const json_t *object, const char *name)
{
	const json_t *member = json_object_get(object, name);

	return (struct rec_bool){json_is_true(member), json_is_boolean(member)};
}

static struct check_verdict *new_verdict(enum check_result result, const char *reason)
{
	struct check_verdict *verdict = xcalloc(1, sizeof(*verdict));

	*verdict = check_verdict_make(result, reason);
	return verdict;
}

static struct planned_pool *pool_named(struct node_plan *plan, const char *name)
{
	struct planned_pool *known = LIST_FIND(&plan->pools, name, name);

	if (known)
		return known;
	LIST_ADD(&plan->pools, (struct planned_pool){.name = xstrdup(name)});
	return &plan->pools.v[plan->pools.n - 1];
}

static void decode_old_pools(const json_t *answer, struct node_plan *ret)
{
	JSON_FOR_EACH_MEMBER (name, verdict, json_object_get(answer, "networks")) {
		const enum check_result result = check_result_parse(text_at(verdict, "result"));
		struct planned_pool *pool = pool_named(ret, name);

		pool->is_network = pool->is_planned = (struct rec_bool){true, true};
		pool->verdict = result == CHECK_GOOD
					? new_verdict(CHECK_NOT_MADE, WHY_OF_OLD_AGENT)
					: new_verdict(result, text_at(verdict, "reason"));
	}
	JSON_FOR_EACH_MEMBER (name, present, json_object_get(answer, "present")) {
		const json_t *settings = json_object_get(present, "settings");
		struct planned_pool *pool = pool_named(ret, name);

		pool->is_present = (struct rec_bool){true, true};
		pool->is_offered = flag_at(present, "isOffered");
		if (json_is_object(settings)) {
			pool->is_network = pool->is_present;
			pool->settings = packed_take(json_deep_copy(settings));
		}
	}
}

static void decode_old_pods(const json_t *answer, struct node_plan *ret)
{
	JSON_FOR_EACH_MEMBER (pool, pods, json_object_get(answer, "pods"))
		JSON_FOR_EACH (pod, pods) {
			const char *full_name = json_string_value(pod);
			const char *slash = full_name ? strchr(full_name, '/') : NULL;

			if (slash)
				LIST_ADD(&ret->pods,
					(struct planned_pod){
						.namespace = xmemdup0(
							full_name, (size_t)(slash - full_name)),
						.name = xstrdup(slash + 1),
						.pool = xstrdup(pool),
						.verdict = new_verdict(
							CHECK_NOT_MADE, WHY_OF_OLD_AGENT)});
		}
}

int node_plan_decode(const json_t *answer, struct node_plan *ret, struct err *err)
{
	const json_t *record = json_object_get(answer, "node");

	if (record)
		return rec_decode(&rec_node_plan, record, REC_LENIENT, "node", NULL, ret, err);
	if (!json_is_object(json_object_get(answer, "networks")))
		return err_set(err, ERR_INVALID, "the node's answer is no plan");
	decode_old_pools(answer, ret);
	decode_old_pods(answer, ret);
	ret->has_nri_socket = flag_at(answer, "hasNRI");
	ret->has_cilium = flag_at(answer, "hasCilium");
	return 0;
}
