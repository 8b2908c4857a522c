/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/status/judge.h"

#include "statd/reconfigure/empty_pools.h"
#include "statd/reconfigure/reconfigure.h"
#include "statd/status/query.h"

static const char *reason_of(const struct statd *s, bool is_refused)
{
	if (s->wanted_driver)
		return table_count(s->tables.allocations) > 0 ? VERDICT_DRAIN_NEEDED
							      : VERDICT_RESTART_NEEDED;
	return s->ready || is_refused ? VERDICT_DEGRADED : VERDICT_RESTARTING;
}

static void add_lacks_of_peers(const struct statd *s, struct strlist *to)
{
	for (int role = 0; role < PEER_ROLE_MAX; role++) {
		const struct strlist *lacks = &s->peers.peer[role].lacks;

		for (size_t i = 0; i < lacks->n; i++)
			strlist_printf(to, "%s: %s", peer_role_name((enum peer_role)role),
				lacks->v[i]);
	}
}

/* The operator gives an address to another node if it is not in this list. So there is none unless all claims are known. */
static json_t *addresses_in_use(const struct statd *s)
{
	cleanup_ip_set struct ip_set in_use = {0};
	char text[IP_SPAN_TEXT_SIZE];
	json_t *list;

	if (!s->cluster.object.is_operators || !s->ready || s->has_unreadable || s->broken.n > 0)
		return NULL;
	in_use = claim_pool_addresses(&s->config.spec.address_pools, &s->tables);
	claim_add_skipped(&s->config.spec.address_pools, &s->address_turns.taken, &in_use);
	list = json_array();
	for (size_t i = 0; i < in_use.n; i++)
		(void)json_array_append_new(list, json_string(ip_span_format(&in_use.v[i], text)));
	return list;
}

static void judge_wants(struct statd *s, struct verdict *ret)
{
	const struct address_pool_list *pools = &s->config.spec.address_pools;
	struct address_wants *wants = &s->address_turns.wants;
	const uint64_t until_ms = address_wants_expire(wants, pools, now_ms());

	if (!s->cluster.object.is_operators || !address_pools_are_divided(pools))
		return;
	ret->wanted_until_ms = until_ms;
	ret->wanted = json_array();
	for (size_t i = 0; i < wants->n; i++)
		(void)json_array_append_new(ret->wanted, json_string(wants->v[i].subnet));
}

/* The range need not be too small: the node may get an address as soon as a pod waits. */
static int check_part_while_no_pod_waits(const struct address_pool *pool, struct err *err)
{
	if (pool->per_node.set || pool->without_part.n == 0)
		return address_pool_check_part(pool, err);
	return err_set(err, ERR_BUSY,
		"address pool %s: the operator has no part of %s left for this node, and no pod waits for an address",
		pool->name, pool->without_part.v[0]);
}

void judge_config(void *ctx, struct verdict *ret)
{
	struct statd *s = ctx;
	struct strlist lacks = {0};
	size_t n_lasting;

	reconfigure_notes(s, &lacks);
	n_lasting = lacks.n;
	add_lacks_of_peers(s, &lacks);
	query_missing(s, &lacks);
	if (lacks.n > 0 || !s->ready) {
		ret->reason = reason_of(s, n_lasting > 0);
		ret->may_pass = n_lasting == 0;
	}
	judge_wants(s, ret);
	reconfigure_pool_notes(
		s, s->address_turns.wants.n > 0 ? address_pool_check_part : check_part_while_no_pod_waits, &lacks);
	if (lacks.n > 0 && !ret->reason)
		ret->reason = REASON_NO_ADDRESSES;
	if (ret->reason)
		ret->message = strlist_join(&lacks, "; ");
	ret->overlap = s->cluster.overlap.message;
	ret->in_use = addresses_in_use(s);
	strlist_fini(&lacks);
	empty_pools_describe(s, &lacks);
	ret->empty_pools = lacks.n > 0 ? strlist_join(&lacks, "; ") : NULL;
	strlist_fini(&lacks);
}
