/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Devices that Multus attaches. netclaim sets up their ports and drivers on the host. What is set in the pod, a CNI
 * plugin sets there: a claim that asks netclaim for it is refused, because it would have no effect.
 */
#include "statd/claims/claim_internal.h"

int plan_find_multus(const struct pool *pool, struct plan_item *item, const struct device *device, struct err *err)
{
	if (pool_multus(pool, item->manager, device, &item->multus, err) < 0)
		return -1;
	if (!pool || !item->multus)
		return 0;
	FOR_EACH_PARAMETER (at, &item->config)
		if (at.row->scopes & SCOPES_IN_POD && !at.is_empty)
			return err_field(err,
				"parameters.%s: Multus attaches the devices of pool %s, so this belongs into the NetworkAttachmentDefinition: take it out of the parameters",
				at.path, pool->name);
	return 0;
}

static bool is_found_by_cdi(const struct plan_item *item)
{
	const struct multus_device *multus = item->reuse ? item->reuse->multus : item->multus;

	return multus && multus->contract.v == MULTUS_CDI;
}

/* Such a Multus takes every CDI device of the claim for one of its own. */
int plan_check_multus(const struct plan *plan, struct err *err)
{
	for (size_t i = 1; i < plan->n_items; i++) {
		const bool is_first = is_found_by_cdi(&plan->items[0]);

		if (is_found_by_cdi(&plan->items[i]) != is_first)
			return err_set(err, ERR_INVALID,
				"device %s is of a pool with \"multusContract: cdi\", and device %s is not: request them by two claims",
				plan->items[is_first ? 0 : i].result->device,
				plan->items[is_first ? i : 0].result->device);
	}
	return 0;
}
