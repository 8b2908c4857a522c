/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/plan_report.h"

#include "common/record/json_member.h"
#include "statctl/planning/network_change.h"

/* --- findings ----------------------------------------------------------------------------- */

void plan_findings_add(struct plan_findings *to, enum check_result result, const char *reason,
	const char *name)
{
	cleanup_free char *text = xstrdup(reason ? reason : "the node has given no reason");
	struct plan_finding *found;

	str_sanitize(text);
	found = LIST_FIND(to, reason, text);
	if (!found) {
		LIST_ADD(to, (struct plan_finding){.reason = take_ptr(text), .result = result});
		found = &to->v[to->n - 1];
	}
	found->result = check_result_worse(found->result, result);
	/* the findings of one node follow each other */
	if (name &&
		(found->names.n == 0 || !str_equal(found->names.v[found->names.n - 1], name)))
		strlist_add(&found->names, name);
}

static void findings_fini(struct plan_findings *findings)
{
	LIST_FOR_EACH (struct plan_finding, each, findings) {
		free(each->reason);
		strlist_fini(&each->names);
	}
	free(findings->v);
}

struct plan_findings *plan_findings_of(struct plan_report *report, const char *subject)
{
	struct plan_subject *found =
		subject ? LIST_FIND(&report->subjects, name, subject) : NULL;

	return found ? &found->findings : &report->findings;
}

/* --- subjects ----------------------------------------------------------------------------- */

static struct plan_subject *subject_named(struct plan_report *report, const char *name)
{
	struct plan_subject *found = LIST_FIND(&report->subjects, name, name);

	if (found)
		return found;
	LIST_ADD(&report->subjects, (struct plan_subject){.name = xstrdup(name)});
	return &report->subjects.v[report->subjects.n - 1];
}

void plan_report_init(struct plan_report *report, const json_t *before, const json_t *after)
{
	*report = (struct plan_report){};
	JSON_FOR_EACH (entry, after)
		subject_named(report, text_at(entry, "name"))->stays = true;
	JSON_FOR_EACH (entry, before)
		subject_named(report, text_at(entry, "name"))->existed = true;
	LIST_FOR_EACH (struct plan_subject, subject, &report->subjects)
		subject->is_network = true;
}

static void subject_fini(struct plan_subject *s)
{
	free(s->name);
	strlist_fini(&s->fields);
	strlist_fini(&s->kept_fields);
	strlist_fini(&s->offering);
	strlist_fini(&s->losing);
	findings_fini(&s->not_offering);
	findings_fini(&s->findings);
	strlist_fini(&s->changing);
	strlist_fini(&s->keeping);
	strlist_fini(&s->stopping);
	findings_fini(&s->why_stopping);
	findings_fini(&s->new_defaults);
}

void plan_report_drop_subject(struct plan_report *report, size_t at)
{
	struct plan_subject *s = &report->subjects.v[at];

	subject_fini(s);
	memmove(s, s + 1, (--report->subjects.n - at) * sizeof(*s));
}

void plan_report_fini(struct plan_report *report)
{
	LIST_FOR_EACH (struct plan_subject, s, &report->subjects)
		subject_fini(s);
	free(report->subjects.v);
	findings_fini(&report->requirements);
	findings_fini(&report->findings);
	*report = (struct plan_report){};
}

void plan_report_stop_pod(
	struct plan_report *report, const char *subject, const char *pod, const char *reason)
{
	struct plan_subject *s = subject_named(report, subject);

	if (strlist_has(&s->stopping, pod))
		return;
	strlist_remove(&s->changing, pod);
	strlist_remove(&s->keeping, pod);
	strlist_add(&s->stopping, pod);
	plan_findings_add(&s->why_stopping, CHECK_BAD, reason, pod);
}

/* --- one node ----------------------------------------------------------------------------- */

/* A subject on one node. */
struct node_subject {
	struct plan_subject *subject;
	const struct planned_node *node;
	const struct planned_pool *pool; /* NULL: the node has said nothing about it */
	bool is_planned;
	struct network_change change;
};

static const char *reason_of(const struct check_verdict *verdict)
{
	return verdict ? verdict->reason : NULL;
}

static void add_unchecked(
	struct plan_findings *to, const struct unchecked_fields *fields, const char *node)
{
	LIST_FOR_EACH (const struct unchecked_field, each, fields) {
		cleanup_free char *text = xasprintf("%s: %s", each->field, each->reason);

		plan_findings_add(to, CHECK_NOT_MADE, text, node);
	}
}

static void add_offer(const struct node_subject *n)
{
	const struct check_verdict *verdict = n->pool ? n->pool->verdict : NULL;
	const enum check_result result = planned_result(verdict);
	struct plan_subject *s = n->subject;
	const char *node = n->node->name;

	s->n_selected++;
	if (result == CHECK_GOOD)
		strlist_add(&s->offering, node);
	else
		plan_findings_add(result == CHECK_BAD ? &s->not_offering : &s->findings, result,
			n->node->failure ? n->node->failure : reason_of(verdict), node);
	if (!n->pool)
		return;
	if (result == CHECK_BAD && n->pool->is_offered.v)
		strlist_add(&s->losing, node);
	if (result != CHECK_BAD)
		add_unchecked(&s->findings, &n->pool->unchecked, node);
	for (size_t i = 0; i < n->pool->warnings.n; i++)
		plan_findings_add(&s->findings, CHECK_GOOD, n->pool->warnings.v[i], node);
}

/* These fields concern only the pods whose address they no longer allow. Adds those that have changed to the kept fields. */
static bool keeps_old_address(const struct node_subject *n, const struct planned_pod *pod)
{
	static const char *const fields[] = {"range", "exclude"};
	bool keeps = false;

	for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
		if (pod->new_addresses.n + pod->due_addresses.n > 0 &&
			strlist_has(&n->change.all, fields[i])) {
			strlist_add_once(&n->subject->kept_fields, fields[i]);
			keeps = true;
		}
	return keeps;
}

static void add_pod(const struct node_subject *n, const struct planned_pod *pod)
{
	const struct check_verdict *of_pool = n->pool ? n->pool->verdict : NULL;
	cleanup_free char *name = xasprintf("%s/%s", pod->namespace, pod->name);
	const enum check_result result = planned_result(pod->verdict);
	struct plan_subject *s = n->subject;

	for (size_t i = 0; i < pod->new_defaults.n; i++)
		plan_findings_add(&s->new_defaults, CHECK_GOOD, pod->new_defaults.v[i], name);
	if (pod->harm)
		plan_findings_add(&s->findings, CHECK_BAD, pod->harm, n->node->name);
	if (result == CHECK_BAD) {
		strlist_add(&s->stopping, name);
		if (n->is_planned && !str_equal(reason_of(pod->verdict), reason_of(of_pool)))
			plan_findings_add(
				&s->why_stopping, CHECK_BAD, reason_of(pod->verdict), name);
		return;
	}
	if (result == CHECK_NOT_MADE)
		plan_findings_add(&s->findings, result, reason_of(pod->verdict), n->node->name);
	if (n->change.live.n > 0)
		strlist_add(&s->changing, name);
	if (n->change.kept.n > 0 || keeps_old_address(n, pod))
		strlist_add(&s->keeping, name);
}

static void add_each_once(struct strlist *to, const struct strlist *texts)
{
	for (size_t i = 0; i < texts->n; i++)
		strlist_add_once(to, texts->v[i]);
}

/* Returns whether the node has the subject, before or after the change. */
static bool add_subject_of_node(struct plan_subject *s, const struct planned_node *node)
{
	const json_t *before = json_object_get(node->before, s->name),
		     *after = json_object_get(node->after, s->name);
	struct node_subject n = {.subject = s,
		.node = node,
		.pool = node->plan ? LIST_FIND(&node->plan->pools, name, s->name) : NULL,
		.is_planned = after ||
			      (node->config && pool_find(&node->config->spec.pools, s->name))};

	if (before && after)
		network_change_find(before, after, &n.change);
	else if (before && n.is_planned)
		strlist_add(&n.change.all, "pools");
	else if ((before || after) && s->existed && s->stays)
		strlist_add(&n.change.all, "nodeSelector");
	else if (n.pool)
		strlist_add_all(&n.change.all, &n.pool->changed);
	add_each_once(&s->fields, &n.change.all);
	add_each_once(&s->kept_fields, &n.change.kept);
	if (n.is_planned)
		add_offer(&n);
	else if (before && node->failure)
		plan_findings_add(&s->findings, CHECK_NOT_MADE, node->failure, node->name);
	if (node->plan)
		LIST_FOR_EACH (const struct planned_pod, pod, &node->plan->pods)
			if (str_equal(pod->pool, s->name))
				add_pod(&n, pod);
	network_change_fini(&n.change);
	return before || n.is_planned;
}

/* Only the nodes know their pools of the long form, and the networks that another configuration gave them. */
static void add_pools(struct plan_report *report, const struct planned_node *node)
{
	if (node->config)
		LIST_FOR_EACH (const struct pool, pool, &node->config->spec.pools.pools)
			subject_named(report, pool->name)->stays = true;
	if (!node->plan)
		return;
	LIST_FOR_EACH (const struct planned_pool, pool, &node->plan->pools) {
		struct plan_subject *s = subject_named(report, pool->name);

		s->is_network |= pool->is_network.v;
		s->existed |= pool->is_present.v && !(s->is_network && s->stays);
	}
	LIST_FOR_EACH (const struct planned_pod, pod, &node->plan->pods)
		(void)subject_named(report, pod->pool);
}

void plan_report_add_node(struct plan_report *report, const struct planned_node *node)
{
	bool has_subject = false;

	add_pools(report, node);
	LIST_FOR_EACH (struct plan_subject, subject, &report->subjects)
		has_subject |= add_subject_of_node(subject, node);
	if (node->plan)
		add_unchecked(&report->findings, &node->plan->unchecked, node->name);
	else if (!has_subject)
		plan_findings_add(&report->findings, CHECK_NOT_MADE, node->failure, node->name);
}

/* --- the result --------------------------------------------------------------------------- */

const char *plan_subject_change(const struct plan_subject *s)
{
	if (!s->stays)
		return "removed";
	if (!s->existed)
		return "new";
	return s->fields.n > 0 ? "changed" : "unchanged";
}

enum check_result plan_findings_result(const struct plan_findings *findings)
{
	enum check_result result = CHECK_GOOD;

	LIST_FOR_EACH (const struct plan_finding, each, findings)
		result = check_result_worse(result, each->result);
	return result;
}

/* A network that only some nodes lack is no problem, as in a rollout. */
enum check_result plan_subject_result(const struct plan_subject *s)
{
	const enum check_result result = plan_findings_result(&s->findings);

	if (s->losing.n > 0 || s->stopping.n > 0)
		return CHECK_BAD;
	return s->stays && s->offering.n == 0 && result == CHECK_GOOD ? CHECK_BAD : result;
}

enum check_result plan_report_result(const struct plan_report *report)
{
	enum check_result result = check_result_worse(plan_findings_result(&report->findings),
		plan_findings_result(&report->requirements));

	LIST_FOR_EACH (const struct plan_subject, subject, &report->subjects)
		result = check_result_worse(result, plan_subject_result(subject));
	return result;
}
