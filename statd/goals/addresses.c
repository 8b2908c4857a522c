/* SPDX-License-Identifier: Apache-2.0 */
/*
 * statd does not give addresses back to ipam-cni, but lists those in use. So it does not matter why
 * a row ended, or whether ipam-cni was running then: what is not in the list has no owner. A row
 * exists before its address is taken, and both messages use one connection, so an address that is
 * being taken is in each list that follows.
 */
#include "statd/goals/addresses.h"

#include <string.h>

#include "statd/goals/rows.h"

/* The ID of a share is unique. */
char *row_address_id(const struct alloc_row *row)
{
	return xasprintf("%s.%s", row->claim_uid,
		row->share_id && *row->share_id ? row->share_id : row->device_name);
}

/* Whether it may have an address from ipam-cni or ipam-dhcp, whatever the configuration says now. */
static bool has_source(const struct alloc_row *row)
{
	const struct interface_options *i = config_interface(row->config);

	return i->address_pool || i->addressing.v == ADDRESSING_DHCP;
}

const struct address_pool *row_address_pool(const struct statd *s, const struct alloc_row *row)
{
	static struct empty server;
	static const struct address_pool dhcp = {.dhcp = &server};
	const char *name = config_interface(row->config)->address_pool;

	if (name)
		return address_pool_find(&s->config.spec.address_pools, name);
	return has_source(row) ? &dhcp : NULL;
}

char *row_address_source(const struct alloc_row *row)
{
	const char *name = config_interface(row->config)->address_pool;

	return name ? xasprintf("address pool %s", name) : xstrdup("addressing DHCP");
}

void addresses_keep(struct statd *s)
{
	struct rpc_conn *cni = peer_conn(&s->peers, PEER_IPAM_CNI),
			*dhcp = peer_conn(&s->peers, PEER_IPAM_DHCP);
	struct address_keep keep = {0};

	/* a claim that cannot be read may have any, as long as this process runs: see audit.c */
	if ((!cni && !dhcp) || s->has_unreadable)
		return;
	TABLE_FOR_EACH (at, s->tables.allocations) {
		cleanup_free char *id =
			has_source(alloc_row_of(at)) ? row_address_id(alloc_row_of(at)) : NULL;

		if (id)
			strlist_add(&keep.ids, id);
	}
	keep.claim_uids = s->broken; /* borrowed */
	rpc_notify(cni, API_ADDRESS_KEEP, &keep);
	rpc_notify(dhcp, API_ADDRESS_KEEP, &keep);
	strlist_fini(&keep.ids);
}

const struct table_row *row_of_address_id(const struct statd *s, const char *id)
{
	cleanup_free char *claim_uid = xmemdup0(id, strcspn(id, "."));

	FOR_EACH_ROW (at, s, ALLOC_BY_CLAIM, claim_uid) {
		cleanup_free char *its = row_address_id(alloc_row_of(at));

		if (strcmp(its, id) == 0)
			return at;
	}
	return NULL;
}
