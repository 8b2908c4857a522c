/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The pods of a dead network fail one after the other, as the watch gets to them. So the NodeConfig's status gets a new
 * or an ended cause at once, and anything else after a pause.
 */
#include "statd/status/failing_pods.h"

#include "common/base/shorten.h"
#include "common/kube/objects/network_health.h"
#include "common/record/json_member.h"
#include "statd/claims/failure.h"
#include "statd/status/problem_notes.h"

#define PAUSE_MS 10000

/* --- devices ------------------------------------------------------------------------------ */

/* The caller frees the result. */
static char *parent_of(const struct alloc_row *row)
{
	char *name = row->prepared ? device_parent_name(row->prepared) : NULL;

	return name ? name : xstrdup("");
}

static int compare_text(const char *a, const char *b)
{
	return strcmp(a ? a : "", b ? b : "");
}

static int compare_groups(const struct failing_device *a, const struct failing_device *b)
{
	int order = failure_cause_find(a->cause)->is_of_pod -
		    failure_cause_find(b->cause)->is_of_pod;

	order = order ? order : (int)a->problem->kind.v - (int)b->problem->kind.v;
	order = order ? order : strcmp(a->parent, b->parent);
	return order ? order : strcmp(a->network, b->network);
}

static int compare_pods(const struct failing_device *a, const struct failing_device *b)
{
	int order = compare_groups(a, b);

	order = order ? order : compare_text(a->row->claim_namespace, b->row->claim_namespace);
	return order ? order : compare_text(a->row->pod_name, b->row->pod_name);
}

static int compare_devices(const void *left, const void *right)
{
	const struct failing_device *a = left, *b = right;
	int order = compare_pods(a, b);

	order = order ? order : strcmp(a->row->device_name, b->row->device_name);
	return order ? order : strcmp(a->row->claim_uid, b->row->claim_uid);
}

void failing_devices_find(const struct statd *s, struct failing_devices *ret)
{
	size_t max = 0;

	*ret = (struct failing_devices){};
	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		const struct problem *problem = row_failure_in(&s->tables, row);
		const struct pool *pool;

		if (!problem)
			continue;
		pool = pool_find(&s->config.spec.pools, row->logical_pool);
		ret->v = array_grown(ret->v, ret->n, &max, sizeof(*ret->v));
		ret->v[ret->n++] = (struct failing_device){
			.row = row,
			.problem = problem,
			.cause = problem_names[problem->kind.v],
			.network = pool ? pool->name : "",
			.parent = parent_of(row),
		};
	}
	if (ret->n > 1)
		qsort(ret->v, ret->n, sizeof(*ret->v), compare_devices);
}

void failing_devices_fini(struct failing_devices *list)
{
	for (size_t i = 0; i < list->n; i++)
		free(list->v[i].parent);
	free(list->v);
}

size_t failing_devices_run(const struct failing_devices *list, size_t first, bool of_one_pod)
{
	size_t end = first + 1;

	while (end < list->n && (of_one_pod ? compare_pods : compare_groups)(
					&list->v[first], &list->v[end]) == 0)
		end++;
	return end - first;
}

/* --- sentences ---------------------------------------------------------------------------- */

static size_t count_pods(const struct failing_device *devices, size_t n)
{
	json_auto_t *pods = json_object();

	for (size_t i = 0; i < n; i++) {
		const struct alloc_row *row = devices[i].row;

		(void)json_object_set_new(
			pods, row->pod_name ? row->pod_uid : row->claim_uid, json_true());
	}
	return json_object_size(pods);
}

/* Returns the devices of the parent if several pods use it and all of them fail with this cause. */
static struct failing_devices find_whole_parent(const struct statd *s,
	const struct failing_devices *list, const struct failing_device *one)
{
	struct failing_devices all = {};
	size_t n_running = 0;

	if (!*one->parent || failure_cause_find(one->cause)->is_of_pod)
		return all;
	LIST_FOR_EACH (struct failing_device, each, list)
		if (each->cause == one->cause && str_equal(each->parent, one->parent) &&
			all.n++ == 0)
			all.v = each;
	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		cleanup_free char *parent = row_has_running_pod(row) ? parent_of(row) : NULL;

		n_running += str_equal(parent, one->parent);
	}
	return all.n == n_running && count_pods(all.v, all.n) > 1 ? all
								  : (struct failing_devices){};
}

/* The caller frees the result. */
static char *name_of_pod(const struct alloc_row *row)
{
	return xasprintf(
		"%s/%s", row->claim_namespace, row->pod_name ? row->pod_name : row->claim_name);
}

/* An element of CONDITION_FAILURES, for n devices of one group. */
static json_t *describe_group(const struct statd *s, const struct failing_devices *list,
	const struct failing_device *first, size_t n)
{
	const struct failing_devices of_parent = find_whole_parent(s, list, first);
	const size_t n_pods = count_pods(first, n);
	cleanup_free char *pod = name_of_pod(first->row), *text = NULL;

	if (of_parent.v)
		text = xasprintf("all %zu pods on parent %s fail: %s",
			count_pods(of_parent.v, of_parent.n), first->parent,
			of_parent.v[0].problem->message);
	else if (n_pods > 1)
		text = xasprintf("%zu pods%s%s fail, such as %s: %s", n_pods,
			*first->network ? " of network " : "", first->network, pod,
			first->problem->message);
	else
		text = problem_note(first->row);
	str_sanitize(text);
	return json_pack("{ss ss sI ss ss* ss}", "network", first->network, "cause",
		first->cause, "pods", (json_int_t)n_pods, "pod", pod, "parent",
		of_parent.v ? first->parent : NULL, "message", text);
}

static json_t *describe_groups(const struct statd *s)
{
	json_t *groups = json_array();
	struct failing_devices list;

	failing_devices_find(s, &list);
	for (size_t at = 0, n; at < list.n && json_array_size(groups) < MAX_FAILURES; at += n) {
		n = failing_devices_run(&list, at, false);
		(void)json_array_append_new(groups, describe_group(s, &list, &list.v[at], n));
	}
	failing_devices_fini(&list);
	return groups;
}

void failing_pods_describe(const struct statd *s, struct strlist *to)
{
	json_auto_t *groups = describe_groups(s);

	JSON_FOR_EACH (group, groups)
		strlist_add_once(to, text_at(group, "message"));
}

/* --- the NodeConfig's status -------------------------------------------------------------- */

static void shorten_messages(json_t *groups)
{
	for (size_t i = 0; i < json_array_size(groups); i++) {
		json_t *group = json_array_get(groups, i);
		cleanup_free char *text =
			str_shorten(text_at(group, "message"), MAX_FAILURE_TEXT);

		str_sanitize(text);
		(void)json_object_set_new(group, "message", json_string(text));
	}
}

static bool have_same_causes(const json_t *a, const json_t *b)
{
	JSON_FOR_EACH_AT (i, group, a)
		if (!str_equal(
			    text_at(group, "cause"), text_at(json_array_get(b, i), "cause")) ||
			!str_equal(text_at(group, "network"),
				text_at(json_array_get(b, i), "network")))
			return false;
	return json_array_size(a) == json_array_size(b);
}

/* An older CRD drops the list, so that any change of a lasting failure looks like one of its details. */
static bool is_new_in_details_only(const json_t *groups, const json_t *condition)
{
	const json_t *reported = json_object_get(condition, CONDITION_FAILURES);

	return condition && json_array_size(groups) > 0 && !json_equal(groups, reported) &&
	       (!reported || have_same_causes(groups, reported));
}

void judge_failing_pods(struct statd *s, struct verdict *ret)
{
	json_auto_t *groups = s->ready ? describe_groups(s) : NULL;
	uint64_t *due_ms = &s->failures_due_ms;

	shorten_messages(groups);
	if (!is_new_in_details_only(
		    groups, find_condition(s->cluster.object.status, CONDITION_HEALTHY)) ||
		(*due_ms && *due_ms <= now_ms()))
		*due_ms = 0;
	else if (!*due_ms)
		*due_ms = now_ms() + PAUSE_MS;
	if (!*due_ms)
		ret->failures = take_ptr(groups);
	else if (!ret->wanted_until_ms || *due_ms < ret->wanted_until_ms)
		ret->wanted_until_ms = *due_ms;
}
