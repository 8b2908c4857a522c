/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/claim_lease.h"

#include "common/record/json_member.h"

bool pool_knows_clients(const struct address_pool *pool)
{
	return pool && pool->dhcp &&
	       (pool->dhcp->send_host_name.v || pool->dhcp->host_name.set);
}

/* NULL unless the device is to get a lease from a pool. */
static const struct address_pool *dhcp_pool_of(
	const struct plan_item *item, const struct address_pool_list *pools)
{
	const struct address_pool *pool =
		item->reuse ? NULL : address_pool_named_in(pools, &item->config);

	return pool && pool->dhcp ? pool : NULL;
}

/* The name of a StatefulSet's pod ends with its ordinal, so most pods need not be read. */
bool plan_needs_owner(const struct plan *plan, const struct address_pool_list *pools)
{
	int64_t ordinal;

	ARRAY_FOR_EACH (const struct plan_item, item, plan->items, plan->n_items)
		if (pool_knows_clients(dhcp_pool_of(item, pools)))
			return pod_name_ordinal(plan->pod_name, &ordinal);
	return false;
}

bool pod_is_of_stateful_set(const json_t *pod)
{
	JSON_FOR_EACH (owner, json_at(pod, "metadata", "ownerReferences"))
		if (str_equal(text_at(owner, "kind"), "StatefulSet"))
			return true;
	return false;
}

void plan_learn_clients(struct plan *plan, const struct address_pool_list *pools, bool returns)
{
	ARRAY_FOR_EACH (struct plan_item, item, plan->items, plan->n_items) {
		const struct address_pool *pool = dhcp_pool_of(item, pools);

		if (pool && pool->dhcp->client_id.v == CLIENT_ID_MAC)
			config_learnt(&item->config)->has_plain_id =
				(struct rec_bool){true, true};
		if (pool)
			config_learnt(&item->config)->returns =
				(struct rec_bool){returns, true};
	}
}

bool lease_is_over(const struct alloc_row *row)
{
	const struct rec_int end = learnt_of(row->config)->lease_end;

	return config_withholds_lease(row->config) && end.set && end.v == 0;
}
