/* SPDX-License-Identifier: Apache-2.0 */
/*
 * If several pods use a claim, the kubelet prepares it for the first of them only. The others are
 * recognised by the claims of their containers. A device can be in one pod at a time: while it is in
 * the first pod, or being attached to it, the others are refused. When that pod's sandbox has ended,
 * the next pod that asks gets the device. A device that statd has not attached, such as one on
 * vfio-pci, does not pass to another pod, because no detach shows that the first pod has let it go.
 */
#include "statd/goals/attach_rows.h"

#include <string.h>

#include "common/base/log.h"
#include "statd/claims/claim_bond.h"
#include "statd/plan/claim_names.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/findings.h"
#include "statd/observer/inspection.h"
#include "statd/observer/observer.h"
#include "statd/upkeep/renewals.h"
#include "statd/upkeep/settle.h"
#include "statd/steps/steps.h"

/* Adds the keys of the rows of a container's claim. Usually the claim is the pod's own: then the
 * table is not searched, and nothing is added. Returns whether the claim has any row. */
static bool find_in_other_pods(
	const struct statd *s, const char *pod_uid, const char *claim, struct strlist *ret)
{
	const size_t n_before = ret->n;

	if (claim_is_of_pod(s, claim, pod_uid))
		return true;
	TABLE_FOR_EACH (at, s->tables.allocations)
		if (row_is_of_claim(alloc_row_of(at), claim))
			strlist_add(ret, at->key);
	return ret->n > n_before;
}

/* Adds the keys of the pod's own rows, and of rows whose pod is unknown and may be this one. */
static void find_own(const struct statd *s, const char *pod_uid, struct strlist *ret)
{
	FOR_EACH_ROW (at, s, ALLOC_BY_POD, pod_uid)
		strlist_add(ret, at->key);
	FOR_EACH_ROW (at, s, ALLOC_BY_POD, POD_UNKNOWN)
		if (row_may_be_of(alloc_row_of(at), pod_uid))
			strlist_add(ret, at->key);
}

static const struct alloc_row *row_at(
	const struct statd *s, const struct strlist *keys, size_t i)
{
	return table_get(s->tables.allocations, keys->v[i]);
}

void attach_rows_claims(
	const struct statd *s, const struct pod_attach *pod, struct strlist *ret)
{
	cleanup_strlist struct strlist keys = {};

	find_own(s, pod->pod_uid, &keys);
	for (size_t i = 0; i < pod->claims.n; i++)
		(void)find_in_other_pods(s, pod->pod_uid, pod->claims.v[i], &keys);
	for (size_t i = 0; i < keys.n; i++)
		strlist_add(ret, row_at(s, &keys, i)->claim_uid);
}

/* --- claims of other pods ----------------------------------------------------------------- */

[[nodiscard]] static int check_can_have(
	const struct pod_attach *pod, const struct alloc_row *row, struct err *err)
{
	cleanup_free char *name = NULL;

	if (row_is_unfinished(row))
		return err_set(err, ERR_UNAVAILABLE, "claim %s/%s is being prepared",
			row->claim_namespace, row->claim_name);
	if (row_may_be_of(row, pod->pod_uid) || (row->has_left.v && !row_is_in_a_sandbox(row)))
		return 0;
	if (row->pod_name && *row->pod_name)
		name = xasprintf(" (%s)", row->pod_name);
	return err_set(err, ERR_CONFLICT,
		"device %s of claim %s/%s %s pod %s%s, and can be in one pod at a time; use resourceClaimTemplateName to give each pod its own claim%s",
		row->device_name, row->claim_namespace, row->claim_name,
		row_is_in_a_sandbox(row) ? "is in" : "is prepared for",
		*row->pod_uid ? row->pod_uid : "(unknown)", name ? name : "",
		row_is_in_a_sandbox(row)
			? ""
			: ". If that pod has ended, delete all pods that use the claim (scale their Deployment to 0), and create one again when they are gone");
}

[[nodiscard]] static int transfer(
	struct goal *g, const struct pod_attach *pod, const char *key, struct err *err)
{
	struct allocation *a = goal_add(g, key, AIM_NONE);
	cleanup_free char *before = xstrdup(allocation_row(g, a)->pod_uid);
	struct alloc_row row;

	if (!*before) /* it gets its pod when it is attached */
		return 0;
	if (records_pod_add(&g->s->records, pod->pod_uid, err) < 0)
		return -1;
	LOG(INFO, FIELDS(F("claim", a->claim->uid), F("pod", pod->pod_uid)),
		"transferring the claim's device to this pod, because pod %s has ended",
		before);
	allocation_take(g, a, &row);
	row_set_pod(&row, pod->pod_uid, pod->pod_name);
	(void)allocation_put(g, a, &row);
	record_check_pod(g->s, before);
	return 0;
}

[[nodiscard]] static int take_claims(
	struct goal *g, const struct pod_attach *pod, struct err *err)
{
	cleanup_strlist struct strlist keys = {};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < pod->claims.n; i++)
		if (!find_in_other_pods(g->s, pod->pod_uid, pod->claims.v[i], &keys))
			rc = err_set(err, ERR_CONFLICT,
				"a container of the pod has claim %s, of which nothing is prepared on this node; delete the pod, so that the claim is prepared again",
				pod->claims.v[i]);
	for (size_t i = 0; rc == 0 && i < keys.n; i++)
		rc = check_can_have(pod, row_at(g->s, &keys, i), err);
	for (size_t i = 0; rc == 0 && i < keys.n; i++)
		rc = transfer(g, pod, keys.v[i], err);
	goal_drop_allocations(g);
	return rc;
}

/* --- the pod's own rows ------------------------------------------------------------------- */

static bool moves_link(const struct alloc_row *row)
{
	return manager_type_parse(row->manager)->moves_link;
}

/* Receive queues may be for the same interface. */
[[nodiscard]] static int check_name(
	const struct goal *g, const struct alloc_row *row, struct err *err)
{
	const char *name = plan_if_name(row->config, row->prepared);

	if (!name)
		return err_set(err, ERR_INTERNAL, "device %s has no name for the pod",
			row->device_name);
	FOR_EACH_ALLOCATION (a, g) {
		const struct alloc_row *other = allocation_row(g, a);

		if (str_equal(row->claim_uid, other->claim_uid) &&
			bond_is_same(row->config, other->config))
			continue;
		if (moves_link(row) && moves_link(other) && !row_can_renumber(row) &&
			!row_can_renumber(other) &&
			str_equal(plan_if_name(other->config, other->prepared), name))
			return err_set(err, ERR_INVALID,
				"two devices of the pod need the name \"%s\". Give one of them another podIfName, and create the pod again.",
				name);
	}
	return 0;
}

/* A bond is attached as a whole: when its first member has left, the others are in no bond. */
static bool is_attached(const struct goal *g, const struct alloc_row *row)
{
	FOR_EACH_BOND_ROW (member, &g->s->tables, row)
		if (!row_is_attached(g->s, member, g->sandbox->id))
			return false;
	return row_is_attached(g->s, row, g->sandbox->id);
}

/* After a restart: whether its manager has seen the link in this sandbox, and an attach would add nothing to
 * that but the sandbox's namespace. */
static bool is_in_place(const struct goal *g, const char *key, const struct alloc_row *row)
{
	const enum addressing addressing = config_interface(row->config)->addressing.v;

	if (!strlist_has(&g->sandbox->in_place, key) || row->state.v != STATE_ATTACHED ||
		!str_equal(row->sandbox_id, g->sandbox->id) || row->problems.n > 0 ||
		row->files_due.v)
		return false;
	return !row->leased && !row_has_rdma(row) && !config_is_member(row->config) &&
	       addressing != ADDRESSING_SLAAC && !link_is_behind(g->s, row);
}

/* An unprepare that failed may have freed some members. */
[[nodiscard]] static int check_members(
	const struct statd *s, const struct alloc_row *row, struct err *err)
{
	int64_t n = 0;

	FOR_EACH_BOND_ROW (member, &s->tables, row)
		n++;
	if (n == 0 || n == row->config->learnt->members.v)
		return 0;
	return err_set(err, ERR_CONFLICT,
		"bond %s of claim %s/%s lacks a member; delete the pod, so that the claim is prepared again",
		row->config->pod_if_name, row->claim_namespace, row->claim_name);
}

/* The name of a device that was attached before is not checked: its link may have that name, but no
 * mark any more. */
struct allocation *attach_rows_add(struct goal *g, const char *key)
{
	struct allocation *a = goal_add(g, key, AIM_ATTACHED);

	a->was_there = str_equal(allocation_row(g, a)->sandbox_id, g->sandbox->id);
	/* a restart forgets the problem of a pending change, which the status may still show */
	if (a->was_there && row_is_behind(g->s, allocation_row(g, a)))
		allocation_changes_status(a, STATUS_DELAY_MS);
	address_probe_resume(g, a);
	link_describe(g, a);
	link_reach(g, a, LINK_UNSEEN);
	return a;
}

[[nodiscard]] static int add_row(
	struct goal *g, const char *key, size_t *ret_there, struct err *err)
{
	const struct alloc_row *row = table_get(g->s->tables.allocations, key);

	if (!row_needs_attach(row))
		return 0;
	if (g->sandbox->netns_fd < 0 &&
		(row->sandbox_id || row->problem || row->state.v == STATE_HELD))
		g->sandbox->may_have_tables = true;
	if (row_is_unfinished(row))
		return err_set(err, ERR_UNAVAILABLE,
			"device %s of claim %s/%s is held, but not prepared", row->device_name,
			row->claim_namespace, row->claim_name);
	if (is_attached(g, row) || is_in_place(g, key, row)) {
		if (!is_attached(g, row))
			observer_resume(g->s, key);
		if (!is_attached(g, row) && row_is_behind(g->s, row))
			settle_soon(g->s, row->claim_uid)->chores |= DUE(STEP_UPDATE);
		if (row->is_inspection_due.v)
			inspection_resume(g->s, key);
		++*ret_there;
		return 0;
	}
	if (check_name(g, row, err) < 0 || check_members(g->s, row, err) < 0)
		return -1;
	if (row_is_in_a_sandbox(row) && !str_equal(row->sandbox_id, g->sandbox->id))
		LOG(INFO, FIELDS(F("pod", row->pod_uid), F("sandbox", row->sandbox_id)),
			"a new sandbox replaces this one; detaching its devices first");
	(void)attach_rows_add(g, key);
	return 0;
}

/* Refuses the namespace of another pod's sandbox, which a faulty runtime may report: the device
 * would be moved into that pod. */
[[nodiscard]] static int check_is_own(
	const struct statd *s, const struct pod_attach *pod, int netns_fd, struct err *err)
{
	const char *other = sandbox_of_netns(&s->sandboxes, pod->sandbox_id, netns_fd);

	if (!other)
		return 0;
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_SANDBOX, other)
		if (*row->pod_uid && strcmp(row->pod_uid, pod->pod_uid) != 0)
			return err_set(err, ERR_CONFLICT,
				"the sandbox has the network namespace of pod %s, which contains its device %s",
				row->pod_uid, row->device_name);
	return 0;
}

/* A sealed sandbox would not see a link that is moved into its namespace. The device's row shows that. */
[[nodiscard]] static int check_is_open(
	struct goal *g, const struct pod_attach *pod, struct err *err)
{
	FOR_EACH_ALLOCATION (a, g) {
		if (!pod->sealed.v || (a->was_there && a->before == STATE_ATTACHED))
			continue;
		(void)err_set(err, ERR_INVALID,
			"the pod's runtime class (gVisor or Kata) takes interfaces only while its sandbox starts, and this runtime asks netclaim afterwards; run the pod with another runtime class");
		(void)err_locate(err, "device %s", allocation_row(g, a)->device_name);
		if (allocation_set_problem(g, a, err))
			allocation_changes_status(a, STATUS_DELAY_MS);
		return -1;
	}
	return 0;
}

int attach_rows_choose(struct goal *g, const struct pod_attach *pod, int netns_fd,
	size_t *ret_there, struct err *err)
{
	cleanup_strlist struct strlist keys = {};
	int rc = take_claims(g, pod, err);

	find_own(g->s, pod->pod_uid, &keys);
	for (size_t i = 0; rc == 0 && i < keys.n; i++)
		rc = add_row(g, keys.v[i], ret_there, err);
	strlist_fini(&g->sandbox->in_place);
	if (rc < 0 ||
		(g->allocations.n == 0 && (*ret_there == 0 || g->sandbox->netns_fd >= 0))) {
		goal_drop_allocations(g);
		return rc;
	}
	if (check_is_open(g, pod, err) == 0 && check_is_own(g->s, pod, netns_fd, err) == 0 &&
		sandbox_put(&g->s->sandboxes, pod->sandbox_id, netns_fd, err) == 0)
		return 0;
	goal_drop_allocations(g);
	return -1;
}

/* --- the end of an attach ----------------------------------------------------------------- */

static void set_attached(struct goal *g, struct allocation *a, const struct pod_attach *pod)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	row.state.v = STATE_ATTACHED;
	if (row.problem) /* the status may show it, also from before a restart */
		allocation_changes_status(a, STATUS_DELAY_MS);
	row_set_problem(&row, NULL);
	if (pod)
		str_replace(&row.netns_path, pod->netns_path);
	if (pod && !*row.pod_uid) /* now the pod is known */
		row_set_pod(&row, pod->pod_uid, pod->pod_name);
	if (a->is_incomplete)
		event_pod(&g->s->events, row.claim_namespace,
			pod && pod->pod_name ? pod->pod_name : row.pod_name, row.pod_uid,
			EVENT_ATTACH_INCOMPLETE, problem_text(&row, PROBLEM_INCOMPLETE));
	row_end_loss(g, a, &row);
	if (a->stage != LINK_IN_USE)
		inspection_start(g->s, a->key, &row, a->waits_for == LINK_WAIT_CARRIER);
	else if (row.is_inspection_due.v)
		inspection_resume(g->s, a->key);
	if (a->stage == LINK_IN_USE && config_has_addresses(row.config))
		settle_suspect(g->s, row.claim_uid,
			a->key); /* its manager needs a socket in the pod */
	if (carrier_follow(g->s, &row))
		allocation_changes_status(a, STATUS_DELAY_MS);
	row.is_lease_new = (struct rec_bool){};
	if (row.leased || config_is_member(row.config))
		renewals_soon(g->s, row.claim_uid);
	(void)allocation_put(g, a, &row);
	if (row_has_service_address(g->s, allocation_row(g, a)))
		settle_descriptions(g->s);
	a->aim = AIM_NONE;
}

void attach_rows_commit(struct goal *g, const struct pod_attach *pod)
{
	db_begin(g->s->tables.db);
	FOR_EACH_ALLOCATION (a, g)
		if (a->aim == AIM_ATTACHED)
			set_attached(g, a, pod);
	db_commit(g->s->tables.db);
}

/* A device that stays in the sandbox is attaching unless no step is due for it, so that the next
 * call completes it and no container starts before. */
static void undo_allocation(struct goal *g, struct allocation *a, const struct pod_attach *pod)
{
	struct alloc_row row;

	if (a->aim != AIM_ATTACHED || allocation_place(g, a) != PLACE_SANDBOX) {
		a->aim = AIM_NONE;
	} else if (a->is_moved || (a->has_rdma && !a->was_there)) {
		a->aim = AIM_HOST;
	} else if (!a->has_failed && !a->due) {
		set_attached(g, a, pod);
	} else {
		allocation_take(g, a, &row);
		row.state.v = a->was_there || a->is_there ? STATE_ATTACHING : a->before;
		if (row.state.v != STATE_ATTACHING)
			row_set_sandbox(&row, NULL, NULL);
		(void)allocation_put(g, a, &row);
		a->aim = AIM_NONE;
	}
}

void attach_rows_undo(struct goal *g, const struct pod_attach *pod)
{
	FOR_EACH_ALLOCATION (a, g)
		undo_allocation(g, a, pod);
}
