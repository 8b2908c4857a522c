/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/node_plan_record.h"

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

json_t *node_plan_encode(const struct node_plan *plan)
{
	return json_pack("{so}", "node", rec_encode(&rec_node_plan, plan));
}

int node_plan_decode(const json_t *answer, struct node_plan *ret, struct err *err)
{
	const json_t *record = json_object_get(answer, "node");

	if (!record)
		return err_set(err, ERR_INVALID, "the node's answer is no plan");
	return rec_decode(&rec_node_plan, record, REC_LENIENT, "node", NULL, ret, err);
}
