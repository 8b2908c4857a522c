/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/goals/sandboxes.h"

#include <string.h>

#include "common/base/log.h"
#include "statd/upkeep/settle.h"

void sandbox_end(struct statd *s, const char *sandbox_id)
{
	struct sandbox *sandbox = sandbox_get(&s->sandboxes, sandbox_id);
	struct err err;

	sandbox->has_ended = true;
	sandbox->is_late = false;
	(void)err_set(
		&err, ERR_CONFLICT, "the sandbox has ended before its devices were attached");
	for (struct goal *g = sandbox->attaches; g; g = g->next_of_sandbox)
		if (!goal_has_failed(g))
			goal_fail(g, &err);
	sandbox_drop_unused(s, sandbox_id);
}

/* --- one pod ------------------------------------------------------------------------------ */

void pod_is_present(struct statd *s, const char *pod_uid)
{
	FOR_EACH_ROW (at, s, ALLOC_BY_POD, pod_uid)
		settle_absence(s, at, false);
	FOR_EACH_ROW (at, s, ALLOC_BY_POD, POD_UNKNOWN)
		if (row_may_be_of(alloc_row_of(at), pod_uid))
			settle_absence(s, at, false);
}

/* While an attach runs nothing counts as there: after a restart it is still checking the devices. A
 * row of another pod that may be this pod's, or is of a claim of its container, is missing. */
void pod_check(const struct statd *s, const struct pod_ref *pod, struct pod_check_result *ret)
{
	const struct sandbox *sandbox = sandbox_find(&s->sandboxes, pod->sandbox_id);

	*ret = (struct pod_check_result){.wanted = {0, true}, .there = {0, true}};
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_POD, pod->pod_uid) {
		if (!row_needs_attach(row))
			continue;
		ret->wanted.v++;
		ret->there.v += sandbox && !sandbox->attaches &&
				row_is_attached(s, row, pod->sandbox_id);
	}
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_POD, POD_UNKNOWN)
		ret->wanted.v += row_may_be_of(row, pod->pod_uid) && row_needs_attach(row);
	for (size_t i = 0; i < pod->claims.n; i++)
		ret->wanted.v += !claim_is_of_pod(s, pod->claims.v[i], pod->pod_uid);
}

/* --- the runtime's list ------------------------------------------------------------------- */

/* Sorted, and borrowed from the request. */
struct names {
	const char **v;
	size_t n;
};

static bool names_have(const struct names *names, const char *name)
{
	return bsearch(&name, names->v, names->n, sizeof(*names->v), str_compare_p) != NULL;
}

static void sort_list(const struct pod_sync *list, struct names *sandboxes, struct names *pods)
{
	sandboxes->v = xcalloc(list->pods.n + 1, sizeof(*sandboxes->v));
	pods->v = xcalloc(list->pods.n + list->host_pods.n + 1, sizeof(*pods->v));
	for (size_t i = 0; i < list->pods.n; i++) {
		sandboxes->v[sandboxes->n++] = list->pods.v[i].sandbox_id;
		pods->v[pods->n++] = list->pods.v[i].pod_uid;
	}
	for (size_t i = 0; i < list->host_pods.n; i++)
		pods->v[pods->n++] = list->host_pods.v[i];
	qsort(sandboxes->v, sandboxes->n, sizeof(*sandboxes->v), str_compare_p);
	qsort(pods->v, pods->n, sizeof(*pods->v), str_compare_p);
}

/* nrihookd does not report a pod that starts with devices of Multus only, so such a pod may be
 * absent now and run a moment later. It must be prepared first if its devices are only held. */
static bool is_absent(const struct alloc_row *row, const struct names *pods)
{
	if (row->state.v != STATE_HELD && (row->multus || row_needs_attach(row)))
		return false;
	for (size_t i = 0; i < row->pods.n; i++)
		if (names_have(pods, row->pods.v[i]))
			return false;
	return !names_have(pods, row->pod_uid);
}

static void compare_row(
	struct statd *s, const struct alloc_row *row, const struct names *listed)
{
	const struct sandbox *sandbox;

	if (!row_is_in_a_sandbox(row) || row_is_unfinished(row) ||
		names_have(listed, row->sandbox_id))
		return;
	sandbox = sandbox_find(&s->sandboxes, row->sandbox_id);
	if (!sandbox || !sandbox->has_ended) {
		metrics_difference(&s->metrics, DIFFERENCE_ENDED_SANDBOX);
		LOG(WARN, FIELDS(F("pod", row->pod_uid), F("sandbox", row->sandbox_id)),
			"the runtime no longer has this sandbox");
		sandbox_end(s, row->sandbox_id);
	}
	(void)settle_soon(s, row->claim_uid);
}

/* Whether the sandbox lacks a device that is in no other running sandbox. If a pod has two sandboxes,
 * the one with the device keeps it, because the newer one was attached when it started. */
static bool lacks_devices(
	const struct statd *s, const struct pod_ref *pod, const struct names *listed)
{
	struct pod_check_result devices;

	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_POD, pod->pod_uid)
		if (row_is_in_a_sandbox(row) && strcmp(row->sandbox_id, pod->sandbox_id) != 0 &&
			names_have(listed, row->sandbox_id))
			return false;
	pod_check(s, pod, &devices);
	return devices.there.v < devices.wanted.v;
}

static void add_path(const struct statd *s, const char *sandbox_id, struct strmap *paths)
{
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_SANDBOX, sandbox_id)
		if (row->netns_path) {
			strmap_put(paths, sandbox_id, row->netns_path);
			return;
		}
}

static void forget_late(struct statd *s)
{
	HASH_FOR_EACH (struct sandbox, sandbox, s->sandboxes.by_id) {
		sandbox->is_late = false;
		sandbox_drop_unused(s, sandbox->id);
	}
}

void pods_sync(struct statd *s, const struct pod_sync *list, struct pod_sync_result *ret)
{
	struct names sandboxes = {}, pods = {};

	sort_list(list, &sandboxes, &pods);
	forget_late(s);
	TABLE_FOR_EACH (at, s->tables.allocations) {
		if (row_is_of_command(s, alloc_row_of(at)))
			continue;
		compare_row(s, alloc_row_of(at), &sandboxes);
		settle_absence(s, at, is_absent(alloc_row_of(at), &pods));
	}
	LIST_FOR_EACH (const struct pod_ref, pod, &list->pods) {
		if (pod->lacks_netns.v)
			add_path(s, pod->sandbox_id, &ret->netns_paths);
		if (!lacks_devices(s, pod, &sandboxes))
			continue;
		strlist_add(&ret->sandbox_ids, pod->sandbox_id);
		sandbox_get(&s->sandboxes, pod->sandbox_id)->is_late = true;
		metrics_difference(&s->metrics, DIFFERENCE_LATE_SANDBOX);
	}
	free(sandboxes.v);
	free(pods.v);
}
