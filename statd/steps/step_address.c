/* SPDX-License-Identifier: Apache-2.0 */
/* The step that gets a device's addresses from the plugin of its pool, before the setup. ipam-cni
 * calls the plugin, and remembers the result. */
#include "statd/steps/steps.h"

#include "statd/claims/claim.h"
#include "statd/allocations/address_rivals.h"
#include "statd/allocations/addresses.h"

static void on_taken(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	struct alloc_row row;
	struct err failure;

	if (err) {
		cleanup_free char *source = row_address_source(g->s, allocation_row(g, a));

		failure = *err;
		(void)err_wrap(&failure, "%s", source);
		goal_fail(g, &failure);
		return;
	}
	allocation_take(g, a, &row);
	if (row_learn(g->s, &row, result, ORIGIN_PLUGIN, &failure) < 0)
		goal_fail(g, &failure);
	(void)allocation_put(g, a, &row);
}

static void take(struct goal *g, const struct alloc_row *row, const struct address_pool *pool)
{
	cleanup_free char *id = row_address_id(row), *if_name = xstrdup_opt(row_if_name(row));
	const struct address_take request = {
		.id = id,
		.pool = pool->name,
		.ipam = pool->ipam,
		.pod_namespace = row->claim_namespace,
		.pod_name = row->pod_name,
		.pod_uid = *row->pod_uid ? row->pod_uid : NULL,
		.if_name = if_name,
	};
	struct err err;

	if (peer_conn(&g->s->peers, PEER_IPAM_CNI)) {
		goal_call(g, PEER_IPAM_CNI, API_ADDRESS_TAKE, &request, NULL, on_taken);
		return;
	}
	(void)err_set(&err, ERR_UNAVAILABLE, "%s needs ipam-cni, which is not connected; %s",
		address_pool_title(pool).s, peer_advice(PEER_IPAM_CNI));
	goal_fail(g, &err);
}

/* A DHCP server is asked after the setup, but what is missing for that is found here. */
void step_address(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	const struct address_pool *pool = row_address_pool(g->s, row);
	struct err err;

	if (pool && pool->ipam)
		take(g, row, pool);
	else if (pool && pool->dhcp && dhcp_check(g->s, row, &err) < 0)
		goal_fail(g, &err);
	else if (pool && pool->dhcp)
		a->due |= DUE(STEP_VISIT);
}
