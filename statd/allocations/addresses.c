/* SPDX-License-Identifier: Apache-2.0 */
/*
 * statd does not give addresses back to ipam-cni, but lists those in use. So it does not matter why
 * a row ended, or whether ipam-cni was running then: what is not in the list has no owner. A row
 * exists before its address is taken, and both messages use one connection, so an address that is
 * being taken is in each list that follows.
 */
#include "statd/allocations/addresses.h"

#include <string.h>
#include <strings.h>

#include "common/record/check.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/plan/claim_lease.h"
#include "statd/allocations/rows.h"

#define MAX_HOST_NAME      63
/* The name of a Deployment's or Job's pod ends with five random characters, which may be digits. */
#define MAX_LIKELY_ORDINAL 9999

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
	static struct pool_dhcp server;
	static const struct address_pool dhcp = {.dhcp = &server};
	const char *name = config_interface(row->config)->address_pool;

	if (name)
		return address_pool_find(&s->config.spec.address_pools, name);
	return has_source(row) ? &dhcp : NULL;
}

const char *row_address_space(const struct statd *s, const struct alloc_row *row)
{
	return config_address_space(&s->config.spec.address_pools, row->config);
}

char *row_address_source(const struct statd *s, const struct alloc_row *row)
{
	const char *name = config_interface(row->config)->address_pool;
	const struct address_pool *pool = row_address_pool(s, row);

	if (!name)
		return xstrdup("addressing DHCP");
	if (pool)
		return xstrdup(address_pool_title(pool).s);
	return xstrdup(title_of_address_pool(name, s->config.spec.networks.n > 0).s);
}

char *row_host_name(const struct statd *s, const struct alloc_row *row)
{
	const struct address_pool *pool = row_address_pool(s, row);
	const bool is_command = row_is_of_command(s, row);
	const char *name = is_command ? row->pod_claim_name : row->pod_name;
	cleanup_free char *with_namespace = NULL;

	if (!pool || !pool->dhcp) /* the configuration has changed under the lease */
		return xstrdup_opt(learnt_of(row->config)->host_name);
	if (!pool_knows_clients(pool) || pool->dhcp->host_name.v == HOST_NAME_NONE || !name)
		return NULL;
	if (pool->dhcp->host_name.v == HOST_NAME_POD_AND_NAMESPACE && !is_command)
		with_namespace = xasprintf("%s-%s", name, row->claim_namespace);
	return dns_label_of(with_namespace ? with_namespace : name, MAX_HOST_NAME);
}

/* For a lease of a release that did not read the pod's owner. */
static bool seems_to_return(const struct statd *s, const struct alloc_row *row)
{
	const char *mac = config_mac(row->config),
		   *client_mac = learnt_of(row->config)->client_mac;
	int64_t ordinal;

	if (!mac || !client_mac || strcasecmp(mac, client_mac) != 0)
		return false;
	return row_is_of_command(s, row) ||
	       (pod_name_ordinal(row->pod_name, &ordinal) && ordinal <= MAX_LIKELY_ORDINAL);
}

/* A server may give a released address to any client, and after a forced deletion the release would
 * end the lease of the next pod. But a lease for each pod of a Deployment or Job would soon fill
 * the server's range, so it is kept only for clients that return (claim_lease.h). */
bool row_keeps_lease(const struct statd *s, const struct alloc_row *row)
{
	const struct rec_bool returns = learnt_of(row->config)->returns;

	return pool_knows_clients(row_address_pool(s, row)) &&
	       (returns.set ? returns.v : seems_to_return(s, row));
}

bool row_has_ordinal_address(const struct statd *s, const struct alloc_row *row)
{
	const struct address_pool *pool = row_address_pool(s, row);

	return pool &&
	       (address_pool_range_of_pod(pool, row->claim_namespace, row->pod_name, false) ||
		       address_pool_range_of_pod(
			       pool, row->claim_namespace, row->pod_name, true));
}

bool row_has_only_address(const struct statd *s, const struct alloc_row *row)
{
	const struct address_pool *pool = row_address_pool(s, row);
	cleanup_ip_set struct ip_set all = pool ? address_pool_set(pool) : (struct ip_set){};

	for (int is_v6 = 0; is_v6 < 2; is_v6++) {
		cleanup_ip_set struct ip_set own = ip_set_of_family(&all, is_v6);

		if (ip_set_count(&own) == 1)
			return true;
	}
	return row_has_ordinal_address(s, row);
}

void row_remember_addresses(struct statd *s, const struct alloc_row *row)
{
	const struct address_owner owner = {
		.namespace = row->claim_namespace,
		.pod_name = row_is_of_command(s, row) ? "" : row->pod_name,
		.pod_uid = row->pod_uid,
		.claim_name = row->claim_name,
		.pod_claim_name = row->pod_claim_name,
		.request = row->request,
	};

	FOR_EACH_ADDRESS (option, row->config)
		if (config_origin(row->config, option->address) == ORIGIN_RANGE)
			freed_add(&s->address_turns.freed, &owner, option->address->text);
}

void addresses_keep(struct statd *s)
{
	struct rpc_conn *cni = peer_conn(&s->peers, PEER_IPAM_CNI),
			*dhcp = peer_conn(&s->peers, PEER_IPAM_DHCP);
	struct address_keep keep = {};

	/* a claim that cannot be read may have any, as long as this process runs: see audit.c */
	if ((!cni && !dhcp) || s->has_unreadable)
		return;
	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		cleanup_free char *id = has_source(row) ? row_address_id(row) : NULL;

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

/* The operator keeps an address for a node while it is in the node's part, or in the node's last report. It deletes the NodeConfig,
 * and with it that report, when it takes all addresses back. */
struct ip_set row_lost_addresses(const struct statd *s, const struct alloc_row *row)
{
	const struct config_object *object = &s->cluster.object;
	const struct address_pool *pool = row_address_pool(s, row);
	cleanup_ip_set struct ip_set part = {};
	struct ip_set lost = {};

	if (!object->is_operators || !object->is_in_use_known || !address_pool_is_divided(pool))
		return lost;
	part = address_pool_set(pool);
	FOR_EACH_ADDRESS (option, row->config) {
		struct ip ip = ip_of(&option->address->prefix);

		if (config_origin(row->config, option->address) != ORIGIN_RANGE ||
			ip_set_has(&part, ip) ||
			address_pool_range_of_pod(
				pool, row->claim_namespace, row->pod_name, ip_is_v6(ip)))
			continue;
		ip.space = ip_space_of(pool->address_space);
		if (!ip_set_has(&object->in_use, ip))
			ip_set_append(&lost, (struct ip_span){ip, ip});
	}
	ip_set_sort(&lost);
	return lost;
}
