/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Before a device moves, its manager checks its name in the pod, including alternative names. Links
 * with the mark of the pod's own claims are ignored, because an interrupted attach may have moved
 * them already. A numbered name that is taken gets the next number, and is checked again.
 */
#include "statd/steps/steps.h"

#include "statd/claims/claim_bond.h"
#include "statd/plan/claim_names.h"

/* Gives the allocation, with the other members of its bond, the next free number. */
static void renumber(struct goal *g, const struct allocation *first)
{
	cleanup_free char *old = xstrdup(row_if_name(allocation_row(g, first)));
	cleanup_free char *name = row_next_name(&g->s->tables, allocation_row(g, first));
	struct alloc_row row;
	struct err err;

	if (!name) {
		(void)err_set(&err, ERR_CONFLICT,
			"the pod has \"%s\", and no higher number is free. Set another podIfName, and create the pod again.",
			old);
		goal_fail(g, &err);
		return;
	}
	FOR_EACH_ALLOCATION (a, g) {
		if (a->claim != first->claim || !row_can_renumber(allocation_row(g, a)) ||
			!str_equal(row_if_name(allocation_row(g, a)), old))
			continue;
		allocation_take(g, a, &row);
		str_replace(&row.config->pod_if_name, name);
		row_outdate_files(&row);
		(void)allocation_put(g, a, &row);
		allocation_changes_status(a, STATUS_DELAY_MS);
		a->due |= DUE(STEP_CHECK);
	}
}

static void on_checked(struct goal *g, struct allocation *first UNUSED, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct name_list_result *r = result;
	struct err wrapped;

	if (!err) {
		FOR_EACH_ALLOCATION (a, g)
			if (row_can_renumber(allocation_row(g, a)) &&
				strlist_has(&r->taken, row_if_name(allocation_row(g, a))))
				renumber(g, a);
		return;
	}
	wrapped = *err;
	(void)err_locate(&wrapped, "checking the names of the pod's interfaces");
	goal_fail(g, &wrapped);
}

/* A bond that exists is not checked: it has no mark before its first member has joined. */
static void add_names(const struct goal *g, const struct alloc_row *row, struct name_list *to)
{
	const char *name = plan_if_name(row->config, row->prepared);
	char member[BOND_NAME_SIZE];

	if (config_is_member(row->config))
		strlist_add(&to->names, config_member_name(row->config, member));
	FOR_EACH_BOND_ROW (other, &g->s->tables, row)
		if (str_equal(other->sandbox_id, g->sandbox->id) ||
			strlist_has(&to->names, name))
			return;
	strlist_add(&to->names, name);
	if (row_can_renumber(row))
		strlist_add(&to->numbered, name);
}

/* The attach of a pod's only link checks the name, which saves a call. That is too late for a filter and an RDMA device,
 * which may go first, and for a numbered name, which is recorded before the attach. A member of a bond has two names. */
bool name_is_checked_by_attach(const struct goal *g, const struct allocation *a)
{
	return g->allocations.n == 1 && !(a->due & DUE(STEP_APPLY)) && !a->was_there &&
	       !config_name_pattern(allocation_row(g, a)->config) &&
	       manager_type_parse(allocation_row(g, a)->manager)->moves_link &&
	       !config_is_member(allocation_row(g, a)->config) && !(a->due & DUE(STEP_RDMA));
}

/* One call checks all devices of the same manager. */
void step_check(struct goal *g, struct allocation *first)
{
	const enum peer_role manager = allocation_manager(g, first);
	struct name_list request = {};
	int fds[2];

	if (name_is_checked_by_attach(g, first))
		return;
	FOR_EACH_ALLOCATION (a, g)
		if (row_can_renumber(allocation_row(g, a)) &&
			row_name_is_contested(&g->s->tables, allocation_row(g, a)))
			renumber(g, a);
	FOR_EACH_ALLOCATION (a, g) {
		const struct alloc_row *row = allocation_row(g, a);

		if (a == first ||
			(a->due & DUE(STEP_CHECK) && allocation_manager(g, a) == manager)) {
			add_names(g, row, &request);
			a->due &= ~DUE(STEP_CHECK);
		}
		strlist_add_once(&request.claim_uids, row->claim_uid);
	}
	allocation_fds(g, first, fds);
	goal_call(g, manager, API_DEVICE_CHECK, &request, &fds[1], on_checked);
	strlist_fini(&request.names);
	strlist_fini(&request.numbered);
	strlist_fini(&request.claim_uids);
}
