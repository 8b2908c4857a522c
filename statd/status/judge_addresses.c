/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/status/judge_addresses.h"

#define LOOKUP_MS 10000 /* between two checks that a waiting claim still exists */

/* --- addresses in use --------------------------------------------------------------------- */

/* While the node refuses its NodeConfig, it may still give out ranges that the object no longer has. */
static void add_kept_ranges(const struct statd *s, struct ip_set *to)
{
	LIST_FOR_EACH (const struct address_pool, pool, &s->config.spec.address_pools.pools) {
		cleanup_ip_set struct ip_set kept = address_pool_set(pool);

		ip_set_remove(&kept, &s->cluster.object.ranges);
		if (address_pool_is_divided(pool))
			ip_set_add(to, &kept);
	}
}

/* The operator gives an address to another node if it is not in this list. So omit the list until all claims are known. */
static json_t *addresses_in_use(const struct statd *s)
{
	cleanup_ip_set struct ip_set in_use = {0};
	char text[IP_SPAN_TEXT_SIZE];
	json_t *list;

	if (!s->ready || s->has_unreadable || s->broken.n > 0)
		return NULL;
	in_use = claim_pool_addresses(&s->config.spec.address_pools, &s->tables);
	claim_add_skipped(&s->config.spec.address_pools, &s->address_turns.taken, &in_use);
	if (s->cluster.object.refused)
		add_kept_ranges(s, &in_use);
	list = json_array();
	for (size_t i = 0; i < in_use.n; i++)
		(void)json_array_append_new(
			list, json_string(ip_span_format(&in_use.v[i], text)));
	return list;
}

/* --- claims that wait --------------------------------------------------------------------- */

struct claim_lookup {
	struct statd *s;
	char *namespace, *name;
};

static void on_waiting_claim_read(void *ctx, const struct err *err, const json_t *claim)
{
	cleanup_free struct claim_lookup *lookup = ctx;
	const json_t *pods = json_object_get(json_object_get(claim, "status"), "reservedFor");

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
	cleanup_strlist struct strlist subnets = {0};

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
	ret->in_use = addresses_in_use(s);
	if (address_pools_are_divided(&s->config.spec.address_pools))
		judge_wants(s, ret);
}
