/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/claims/failure.h"

#include "common/kube/objects/network_health.h"
#include "statd/claims/claim_bond.h"
#include "statd/config/manager_types.h"

/* The first problem that a row has is the cause. A conflict or an altered device can explain a lost router. */
static const struct {
	enum problem_kind kind;
	bool is_outage;
	bool is_of_member; /* a bond goes on with another member */
} failures[] = {
	{.kind = PROBLEM_LOST, .is_outage = true, .is_of_member = true},
	{.kind = PROBLEM_NO_CARRIER, .is_outage = true, .is_of_member = true},
	{.kind = PROBLEM_NO_LEASE, .is_outage = true},
	{.kind = PROBLEM_ROUTER_SILENT, .is_outage = true},
	{.kind = PROBLEM_CONFLICT},
	{.kind = PROBLEM_ALTERED},
	{.kind = PROBLEM_ROUTER_LOST},
	{.kind = PROBLEM_FILTER},
};

/* statd does not learn when a pod starts with a device that netclaim does not attach. */
bool row_has_running_pod(const struct alloc_row *row)
{
	if (row->attached_ms.set)
		return true;
	if (row_is_unfinished(row) || !row->ready_ms.set)
		return false;
	if (row->sandbox_id && *row->sandbox_id)
		return problem_find(row, PROBLEM_LOST) != NULL;
	return !row->pod_absent.v &&
	       (row->multus ||
		       (row->prepared && !device_needs_attach(manager_type_parse(row->manager),
						 row->prepared)));
}

bool row_carries_bond_of(const struct alloc_row *row, const struct alloc_row *member)
{
	return bond_is_same(row->config, member->config) &&
	       !problem_find(row, PROBLEM_NO_CARRIER) && !problem_find(row, PROBLEM_LOST);
}

const struct problem *row_failure(const struct alloc_row *row, bool is_carried)
{
	if (row->problems.n == 0 || !row_has_running_pod(row))
		return NULL;
	for (size_t i = 0; i < ARRAY_SIZE(failures); i++) {
		const struct problem *problem = problem_find(row, failures[i].kind);

		if (!problem || (is_carried && failures[i].is_of_member))
			continue;
		/* A missing filter does not explain a lost router, and must not hide it. */
		if (failures[i].kind == PROBLEM_ALTERED && !row->is_cut_off.v &&
			problem_find(row, PROBLEM_ROUTER_LOST))
			continue;
		/* A pod may keep its address without a lease. */
		if (failures[i].kind != PROBLEM_NO_LEASE || config_withholds_lease(row->config))
			return problem;
	}
	return NULL;
}

const struct problem *row_failure_in(const struct tables *tables, const struct alloc_row *row)
{
	const struct table_row *at = NULL;
	bool is_carried = false;

	while (row->problems.n > 0 && (at = bond_next_row(tables, row, at)))
		is_carried |= row_carries_bond_of(alloc_row_of(at), row);
	return row_failure(row, is_carried);
}

bool failure_is_outage(const struct alloc_row *row, const struct problem *failure)
{
	if (failure->kind.v == PROBLEM_ALTERED) /* a bond may go on with another member */
		return row->is_cut_off.v && !config_is_member(row->config);
	for (size_t i = 0; i < ARRAY_SIZE(failures); i++)
		if (failures[i].kind == failure->kind.v)
			return failures[i].is_outage;
	return false;
}

const char *failure_reason(const struct problem *failure)
{
	return failure_cause_find(problem_names[failure->kind.v])->reason;
}
