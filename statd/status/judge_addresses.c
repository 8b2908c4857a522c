/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/status/judge_addresses.h"

#include "common/kube/objects/address_parts.h"
#include "common/record/json_member.h"
#include "statd/allocations/addresses.h"
#include "statd/allocations/rows.h"

#define LOOKUP_MS 10000 /* between two checks that a waiting claim still exists */

/* --- addresses in use --------------------------------------------------------------------- */

/* The node's part of a pool, as the operator knows it. */
static struct ip_set part_of(const struct address_pool *pool)
{
	cleanup_ip_set struct ip_set part = address_pool_set(pool);

	return ip_set_in_space(&part, ip_space_of(pool->address_space));
}

/* While the node refuses its NodeConfig, it may still give out ranges that the object no longer has. */
static void add_kept_ranges(const struct statd *s, struct ip_set *to)
{
	LIST_FOR_EACH (const struct address_pool, pool, &s->config.spec.address_pools.pools) {
		cleanup_ip_set struct ip_set kept = part_of(pool);

		ip_set_remove(&kept, &s->cluster.object.ranges);
		if (address_pool_is_divided(pool))
			ip_set_add(to, &kept);
	}
}

/* Whether addresses were only freed, and each in a part that has many unused ones. The operator must
 * learn of the last address at once: it holds the part of a deleted node that had any. */
static bool only_frees_spare(const struct statd *s, const struct ip_set *in_use)
{
	const struct ip_set *reported = &s->cluster.object.in_use;
	cleanup_ip_set struct ip_set freed = {};

	if (in_use->n == 0 || ip_set_count_common(in_use, reported) != ip_set_count(in_use))
		return false;
	ip_set_add(&freed, reported);
	ip_set_remove(&freed, in_use);
	LIST_FOR_EACH (const struct address_pool, pool, &s->config.spec.address_pools.pools) {
		cleanup_ip_set struct ip_set both = part_of(pool);

		for (int is_v6 = 0; is_v6 < 2; is_v6++) {
			cleanup_ip_set struct ip_set part = ip_set_of_family(&both, is_v6);

			if (part_has_room(
				    ip_set_count(&part), ip_set_count_common(&part, reported)))
				ip_set_remove(&freed, &part);
		}
	}
	return freed.n == 0;
}

/* A pod from before the boot will not get these again. Listing them would take them from the node that has them now. */
static void remove_lost_addresses(const struct statd *s, struct ip_set *in_use)
{
	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		cleanup_ip_set struct ip_set lost =
			row_is_from_boot(row) ? row_lost_addresses(s, row) : (struct ip_set){};

		ip_set_remove(in_use, &lost);
	}
}

static json_t *encode_spans(const struct ip_set *addresses)
{
	json_t *list = json_array();
	char text[IP_SPAN_TEXT_SIZE];

	for (size_t i = 0; i < addresses->n; i++)
		(void)json_array_append_new(
			list, json_string(ip_span_format(&addresses->v[i], text)));
	return list;
}

/* The operator gives an address to another node if it is not in this list. So omit the list until all claims are known. */
static void judge_in_use(const struct statd *s, struct verdict *ret)
{
	cleanup_ip_set struct ip_set in_use = {}, skipped = {};

	if (!s->ready || s->has_unreadable || s->broken.n > 0)
		return;
	in_use = claim_pool_addresses(&s->config.spec.address_pools, &s->tables);
	remove_lost_addresses(s, &in_use);
	claim_add_skipped(&s->config.spec.address_pools, &s->address_turns.taken, &skipped);
	ip_set_remove(&skipped, &in_use);
	ip_set_add(&in_use, &skipped);
	ret->other_hosts = skipped.n > 0 ? encode_spans(&skipped) : NULL;
	LIST_FOR_EACH (const struct address_want, want, &s->address_turns.wants)
		ip_set_add(&in_use, &want->blocked);
	if (s->cluster.object.refused)
		add_kept_ranges(s, &in_use);
	ret->in_use = encode_spans(&in_use);
	ret->may_report_later = only_frees_spare(s, &in_use);
}

/* --- claims that wait --------------------------------------------------------------------- */

struct claim_lookup {
	struct statd *s;
	char *namespace, *name;
};

static void on_waiting_claim_read(void *ctx, const struct err *err, const json_t *claim)
{
	cleanup_free struct claim_lookup *lookup = ctx;
	const json_t *pods = json_at(claim, "status", "reservedFor");

	if (err ? err->kind == ERR_NOT_FOUND : json_array_size(pods) == 0) {
		address_wants_end(
			&lookup->s->address_turns.wants, lookup->namespace, lookup->name);
		config_status_changed(&lookup->s->cluster.status);
	}
	free(lookup->namespace);
	free(lookup->name);
	statd_job_end(lookup->s);
}

/* Checks that the claim still has a pod. Otherwise the operator would reserve an address here for nobody. */
static void look_up_if_due(struct statd *s, struct address_want *want)
{
	if (want->seen_ms + LOOKUP_MS > now_ms() || s->stopping)
		return;
	want->seen_ms = now_ms();
	statd_job_begin(s);
	s->store->ops->get_claim(s->store, want->namespace, want->claim, on_waiting_claim_read,
		NEW(struct claim_lookup, s, xstrdup(want->namespace), xstrdup(want->claim)));
}

static void judge_wants(struct statd *s, struct verdict *ret)
{
	cleanup_strlist struct strlist subnets = {};

	address_wants_subnets(&s->address_turns.wants, &s->config.spec.address_pools, &subnets);
	ret->wanted = json_array();
	for (size_t i = 0; i < subnets.n; i++)
		(void)json_array_append_new(ret->wanted, json_string(subnets.v[i]));
	ret->waiting = json_object();
	LIST_FOR_EACH (struct address_want, want, &s->address_turns.wants) {
		const json_int_t n =
			json_integer_value(json_object_get(ret->waiting, want->pool));

		(void)json_object_set_new(ret->waiting, want->pool, json_integer(n + 1));
		look_up_if_due(s, want);
		if (!ret->wanted_until_ms || want->seen_ms + LOOKUP_MS < ret->wanted_until_ms)
			ret->wanted_until_ms = want->seen_ms + LOOKUP_MS;
	}
}

void judge_addresses(struct statd *s, struct verdict *ret)
{
	address_wants_expire(&s->address_turns.wants, &s->config.spec.address_pools, now_ms());
	if (!s->cluster.object.is_operators)
		return;
	judge_in_use(s, ret);
	if (address_pools_are_divided(&s->config.spec.address_pools))
		judge_wants(s, ret);
}
