/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/status/judge_pods.h"

#include "common/kube/objects/cut_off.h"
#include "statd/claims/failure.h"
#include "statd/config/title.h"
#include "statd/offer/reach.h"
#include "statd/plan/claim_outdated.h"
#include "statd/state_machine/queue.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/follow.h"
#include "statd/observer/inspection.h"
#include "statd/upkeep/routers.h"

/* After a restart of statd, the container runtime passes it the running pods. */
static bool awaits_sandbox(const struct statd *s, const struct alloc_row *row)
{
	return !row_can_be_inspected(s, row) && !row->pod_absent.v &&
	       peer_is_registered(&s->peers.peer[PEER_NRIHOOKD]);
}

/* row_is_behind() stays true for a row with PROBLEM_OUTDATED, so it cannot show an update of such a row. */
static bool is_being_updated(struct statd *s, const struct alloc_row *row)
{
	const struct node_claim *claim = node_claim_find(s, row->claim_uid);

	return claim && claim->queue &&
	       (row->change || claim->chores & DUE(STEP_UPDATE) ||
		       (!problem_find(row, PROBLEM_OUTDATED) && row_is_behind(s, row)));
}

/* A pod that cannot get the change has no inspection to wait for. */
static bool row_awaits_judgement(struct statd *s, const struct alloc_row *row)
{
	if (row->state.v != STATE_ATTACHED || problem_find(row, PROBLEM_NOT_RESTORED))
		return false;
	if (is_being_updated(s, row))
		return true;
	if (!routers_await_verdict(row))
		return false;
	return awaits_sandbox(s, row) || (row_can_be_inspected(s, row) && row->change &&
						 !problem_find(row, PROBLEM_OUTDATED));
}

bool pods_await_judgement(struct statd *s)
{
	FOR_EACH_ALLOC_ROW (row, &s->tables)
		if (row_awaits_judgement(s, row))
			return true;
	return inspections_judge_a_change(s);
}

/* NULL if the pool has none; the caller frees the result. */
static char *describe_mistake(const struct statd *s, const struct pool *pool)
{
	LIST_FOR_EACH (const struct known_router, entry, &s->watch.known.entries)
		if (entry->is_mistake.v && entry->replaces &&
			str_equal(entry->pool, pool->name))
			return routers_describe_replacement(
				"gateway", entry->address, entry->replaces);
	return NULL;
}

/* A pod that has the gateway's address answers the probes of all other pods, so only its own node can report that mistake. */
static void judge_pool(const struct statd *s, const struct pool *pool, struct lacks *to)
{
	cleanup_free char *cause = describe_mistake(s, pool), *count = NULL;
	const bool has_mistake = cause != NULL;
	size_t n = 0;

	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		cleanup_free char *why = NULL;

		if (!str_equal(row->logical_pool, pool->name) || !row_has_running_pod(row))
			continue;
		why = row_has_gateways_address(&s->config.spec, row);
		n += why || (has_mistake && router_problem_of(row));
		if (!cause)
			cause = take_ptr(why);
	}
	if (!cause)
		return;
	count = xasprintf("%zu", MAX(n, 1));
	(void)lacks_add(to, LACK_CUT_OFF, pool->name, count,
		"%s has pods that a change has left without a router: %s",
		pool_title_by_name(&s->config.spec.pools, pool->name).s, cause);
}

void judge_cut_off_pods(const struct statd *s, struct lacks *to)
{
	LIST_FOR_EACH (const struct pool, pool, &s->config.spec.pools.pools) {
		cleanup_free char *of_way = reach_describe_mistake(s, pool->name);

		if (of_way)
			(void)lacks_add(to, LACK_CUT_OFF, pool->name, "1",
				"network %s has no router for new pods: %s", pool->name,
				of_way);
		else
			judge_pool(s, pool, to);
	}
}
