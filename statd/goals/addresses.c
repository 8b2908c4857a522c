/* SPDX-License-Identifier: Apache-2.0 */
/*
 * statd does not give addresses back to ipam-cni, but lists those in use. So it does not matter why
 * a row ended, or whether ipam-cni was running then: what is not in the list has no owner. A row
 * exists before its address is taken, and both messages use one connection, so an address that is
 * being taken is in each list that follows.
 */
#include "statd/goals/addresses.h"

#include <string.h>

#include "statd/goals/persist.h"
#include "statd/goals/rows.h"

/* The ID of a share is unique. */
char *row_address_id(const struct alloc_row *row)
{
	return xasprintf("%s.%s", row->claim_uid,
		row->share_id && *row->share_id ? row->share_id : row->device_name);
}

static const char *pool_of(const struct alloc_row *row)
{
	return row->config && row->config->interface ? row->config->interface->address_pool
						     : NULL;
}

const struct address_pool *row_address_pool(const struct statd *s, const struct alloc_row *row)
{
	const char *name = pool_of(row);

	return name ? address_pool_find(&s->config.spec.address_pools, name) : NULL;
}

int config_add_addresses(
	struct device_config *config, const struct address_result *result, struct err *err)
{
	struct interface_options *i = config->interface;

	if (i->addresses.n + result->addresses.n > MAX_LINK_ADDRESSES)
		return err_set(err, ERR_INVALID,
			"parameters.interface.addresses: an interface has at most %d "
			"addresses, and %zu come from address pool %s",
			MAX_LINK_ADDRESSES, result->addresses.n, i->address_pool);
	i->addresses.v = xrealloc(
		i->addresses.v, i->addresses.n + result->addresses.n, sizeof(*i->addresses.v));
	for (size_t n = 0; n < result->addresses.n; n++)
		i->addresses.v[i->addresses.n++] =
			(struct address_option){.address = xstrdup(result->addresses.v[n])};
	if (config->routes.n > 0 || result->routes.n == 0)
		return 0;
	config->routes.v = xcalloc(result->routes.n, sizeof(*config->routes.v));
	for (size_t n = 0; n < result->routes.n; n++)
		rec_copy(&rec_route_option, &config->routes.v[config->routes.n++],
			&result->routes.v[n]);
	return 0;
}

struct device_config *config_without_addresses(
	const struct device_config *config, struct bare_config *ret)
{
	ret->config = *config;
	ret->config.routes.n = ret->config.rules.n = ret->config.neighbors.n = 0;
	if (config->interface) {
		ret->interface = *config->interface;
		ret->interface.addresses.n = 0;
		ret->interface.addressing.v = ADDRESSING_STATIC;
		ret->interface.vrf = NULL;
		ret->config.interface = &ret->interface;
	}
	return &ret->config;
}

void addresses_keep(struct statd *s)
{
	const struct table_row *at = table_first(s->tables.allocations);
	struct rpc_conn *cni = peer_conn(&s->peers, PEER_IPAM_CNI),
			*dhcp = peer_conn(&s->peers, PEER_IPAM_DHCP);
	struct address_keep keep = {0};

	/* a claim that cannot be read may have any, as long as this process runs: see audit.c */
	if ((!cni && !dhcp) || s->has_unreadable)
		return;
	for (; at; at = table_next(at)) {
		cleanup_free char *id =
			pool_of(alloc_row_of(at)) ? row_address_id(alloc_row_of(at)) : NULL;

		if (id)
			strlist_add(&keep.ids, id);
	}
	keep.claim_uids = s->broken; /* borrowed */
	rpc_notify(cni, API_ADDRESS_KEEP, &keep);
	rpc_notify(dhcp, API_ADDRESS_KEEP, &keep);
	strlist_fini(&keep.ids);
}

/* The key of the row, which the caller frees, or NULL. */
static char *find_by_id(const struct statd *s, const char *id)
{
	cleanup_free char *claim_uid = xmemdup0(id, strcspn(id, "."));
	const struct table_row *at =
		table_index_first(s->tables.allocations, ALLOC_BY_CLAIM, claim_uid);

	for (; at; at = table_index_next(at, ALLOC_BY_CLAIM)) {
		cleanup_free char *its = row_address_id(alloc_row_of(at));

		if (strcmp(its, id) == 0)
			return xstrdup(at->key);
	}
	return NULL;
}

/* The pod keeps the address: to take it away would break what may still work. */
void addresses_lost(struct statd *s, const struct address_lost *lost)
{
	cleanup_free char *key = find_by_id(s, lost->id), *claim_uid = NULL;
	const bool is_lost = lost->reason != NULL;
	struct alloc_row row;

	if (!key || !row_take(s, key, &row))
		return;
	if (is_lost || row.lease_lost.v)
		free(take_ptr(row.note));
	row.lease_lost = (struct rec_bool){is_lost, is_lost};
	if (is_lost) {
		row.note = xasprintf("its address has no DHCP lease: %s", lost->reason);
		str_sanitize(row.note);
		event_pod(&s->events, row.claim_namespace, row.pod_name, row.pod_uid,
			EVENT_LEASE_LOST, row.note);
	}
	claim_uid = xstrdup(row.claim_uid);
	(void)row_put(s, &row);
	(void)status_follow_claim(s, claim_uid, STATUS_DELAY_MS);
	record_write_or_log(s, claim_uid);
}
