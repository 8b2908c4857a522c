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

/* --- an address that is given twice ------------------------------------------------------- */

static const char *vrf_of(const struct alloc_row *row)
{
	const struct vrf_option *vrf = config_interface(row->config)->vrf;

	return vrf ? vrf->name : NULL;
}

static bool is_rival(const struct alloc_row *row, const struct alloc_row *other)
{
	if (!other->config || (strcmp(row->device_name, other->device_name) == 0 &&
				      str_equal(row->share_id, other->share_id)))
		return false;
	return row->config->vlan.v == other->config->vlan.v ||
	       (strcmp(row->pod_uid, other->pod_uid) == 0 &&
		       str_equal(vrf_of(row), vrf_of(other)));
}

void row_rival_addresses(const struct statd *s, const struct alloc_row *row, struct strlist *to)
{
	for (const struct table_row *at = table_first(s->tables.allocations); at;
		at = table_next(at)) {
		const struct interface_options *i = config_interface(alloc_row_of(at)->config);

		for (size_t n = 0; n < i->addresses.n && is_rival(row, alloc_row_of(at)); n++)
			if (to->n < REC_MAX_ITEMS)
				strlist_add(to, i->addresses.v[n].address);
	}
}

static bool has_address(const struct alloc_row *row, struct ip ip)
{
	const struct interface_options *i = config_interface(row->config);
	struct ip own;

	for (size_t n = 0; n < i->addresses.n; n++)
		if (ip_parse(i->addresses.v[n].address, &own) && ip_compare(own, ip) == 0)
			return true;
	return false;
}

const struct alloc_row *row_find_rival(
	const struct statd *s, const struct alloc_row *row, const char *address)
{
	struct ip ip = {0};

	(void)ip_parse(address, &ip);
	for (const struct table_row *at = table_first(s->tables.allocations); at;
		at = table_next(at))
		if (has_address(alloc_row_of(at), ip) && is_rival(row, alloc_row_of(at)))
			return alloc_row_of(at);
	return NULL;
}

/* The other device's claim may be another tenant's, so only the device is named. */
static int check_unique(const struct statd *s, const struct alloc_row *row, const char *address,
	struct err *err)
{
	const struct alloc_row *rival = row_find_rival(s, row, address);
	cleanup_free char *source = row_address_source(row);

	if (!rival)
		return 0;
	return err_set(err, ERR_BUSY, "%s has given %s, which device %s has already", source,
		address, rival->device_name);
}

int row_learn(const struct statd *s, struct alloc_row *row, const struct address_result *result,
	struct err *err)
{
	for (size_t i = 0; i < result->addresses.n; i++)
		if (check_unique(s, row, result->addresses.v[i], err) < 0)
			return -1;
	return config_learn(row->config, result, err);
}

/* --- ipam-cni and ipam-dhcp --------------------------------------------------------------- */

struct device_config *config_without_addresses(
	const struct device_config *config, struct bare_config *ret)
{
	ret->config = *config;
	ret->config.routes.n = ret->config.rules.n = ret->config.neighbors.n = 0;
	ret->config.learnt = NULL;
	ret->config.bond = NULL;
	if (config->interface) {
		ret->interface = *config->interface;
		ret->interface.addresses.n = 0;
		ret->interface.addressing.v = ADDRESSING_STATIC;
		ret->interface.source_routing = (struct rec_bool){0};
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
			has_source(alloc_row_of(at)) ? row_address_id(alloc_row_of(at)) : NULL;

		if (id)
			strlist_add(&keep.ids, id);
	}
	keep.claim_uids = s->broken; /* borrowed */
	rpc_notify(cni, API_ADDRESS_KEEP, &keep);
	rpc_notify(dhcp, API_ADDRESS_KEEP, &keep);
	strlist_fini(&keep.ids);
}

static void on_plugins_due(struct retry *retry)
{
	addresses_check_plugins(container_of(retry, struct statd, plugins_retry));
}

static void on_plugins_checked(
	void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct address_plugins_result *r = result;
	struct statd *s = ctx;

	if (err || s->stopping) /* it is asked again when it connects */
		return;
	peer_set_notes(&s->peers, PEER_IPAM_CNI, &r->lacks, &r->lacks);
	cluster_state_changed(&s->cluster);
	s->plugins_retry.run = on_plugins_due;
	if (r->lacks.n > 0)
		retry_later(
			&s->goals.retries, &s->plugins_retry, PEER_IPAM_CNI, RETRY_NO_LIMIT);
}

void addresses_check_plugins(struct statd *s)
{
	const struct address_pool_list *pools = &s->config.spec.address_pools;
	struct rpc_conn *conn = peer_conn(&s->peers, PEER_IPAM_CNI);
	struct address_plugins request = {0};

	if (!conn)
		return;
	for (size_t i = 0; i < pools->pools.n; i++) {
		cleanup_free char *type = address_pool_plugin(&pools->pools.v[i]);

		if (type && !strlist_has(&request.types, type))
			strlist_add(&request.types, type);
	}
	(void)rpc_start(
		s->loop, conn, API_ADDRESS_PLUGINS, &request, NULL, 0, on_plugins_checked, s);
	strlist_fini(&request.types);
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
