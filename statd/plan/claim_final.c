/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/claim_final.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_limits.h"

#define PATH_MAC  "interface.hardwareAddr"
#define PATH_POOL "interface.addressPool"
#define MAC_LOCAL 0x02 /* in the first byte */

/* The sysctls by which an interface passes packets on, or answers for other hosts. */
static const char *const router_sysctls[] = {
	"interfaceSysctlIPv4.forwarding",
	"interfaceSysctlIPv4.proxy_arp",
	"interfaceSysctlIPv4.proxy_arp_pvlan",
	"interfaceSysctlIPv6.forwarding",
	"interfaceSysctlIPv6.force_forwarding",
};

/* --- what the limits allow ---------------------------------------------------------------- */

/* The entry {}. One that only names namespaces reserves the network, and allows nothing more. */
static bool allows_all(const struct limit *limit)
{
	return limit && !limit->namespaces.v && !limit->vlans.v &&
	       !limit_has_addresses(limit) && !limit->parameters.v && limit->final.n == 0;
}

static bool allows(const struct limit *limit, const char *path)
{
	cleanup_strlist struct strlist allowed = {};

	if (limit)
		limit_allowed(limit, &allowed);
	return allows_all(limit) || parameter_is_in(&allowed, path);
}

static const struct limit *limit_of_row(
	const struct node_config_spec *spec, const struct alloc_row *row)
{
	const struct pool *pool = pool_of_row(spec, row);

	return pool && row->claim_namespace ? limits_find(&pool->limits, row->claim_namespace)
					    : NULL;
}

bool row_must_have_free_address(const struct node_config_spec *spec,
	const struct alloc_row *row, const struct ip_prefix *address)
{
	const struct limit *limit = limit_of_row(spec, row);

	for (size_t i = 0; limit && i < limit->subnets.n; i++) {
		const struct ip_prefix subnet = ip_prefix_from(limit->subnets.v[i]);

		if (subnet.length == subnet.bits && ip_address_equal(&subnet, address))
			return false;
	}
	return !allows_all(limit) && manager_type_parse(row->manager)->kinds != KIND_LINK;
}

bool row_must_have_free_mac(const struct node_config_spec *spec, const struct alloc_row *row)
{
	return config_mac(row->config) && row_claim_sets(row, PATH_MAC) &&
	       !allows_all(limit_of_row(spec, row));
}

bool address_pool_is_foreign(
	const struct pool_list *pools, const struct pool *own, const char *name)
{
	if (!name || !own || str_equal(config_interface(own->parameters)->address_pool, name))
		return false;
	LIST_FOR_EACH (const struct pool, other, &pools->pools)
		if (str_equal(config_interface(other->parameters)->address_pool, name))
			return true;
	return false;
}

/* --- the rules ---------------------------------------------------------------------------- */

/* One claim's use of one pool. */
struct trial {
	const struct pool *pool;
	const struct limit *limit; /* NULL: there is none */
	const struct final_use *use;
	struct err *err;
};

static bool is_restricted(const struct trial *t, const char *path)
{
	return strlist_has(t->use->own, path) && !allows(t->limit, path);
}

/* list: of an entry in the limits, which would allow it. */
static int refuse(const struct trial *t, const char *path, const char *deed, const char *list)
{
	cleanup_free char *cure = xasprintf(
		"Change the claim, or have the administrator allow it by \"%s\" in the limits.",
		list);

	(void)err_field(t->err, "parameters.%s: a claim for %s cannot %s", path,
		pool_title(t->pool).s, deed);
	return err_advise(t->err, cure);
}

/* A network without a VLAN is untagged. A pool without one leaves the choice to the claim. */
static int check_vlan(const struct trial *t)
{
	const struct device_config *given = t->use->given, *config = t->use->config;
	const bool has_other_protocol = (config->vf ? config->vf->vlan_proto.v : VLAN_8021Q) !=
					(given->vf ? given->vf->vlan_proto.v : VLAN_8021Q);

	if ((!given->vlan.set && !t->pool->is_network) || (t->limit && t->limit->vlans.v))
		return 0;
	if (config->vlan.v != given->vlan.v && is_restricted(t, "vlan"))
		return refuse(t, "vlan", "change the VLAN", "vlans");
	if (has_other_protocol && is_restricted(t, "vf.vlanProto"))
		return refuse(t, "vf.vlanProto", "change the VLAN", "vlans");
	return 0;
}

static int check_port(const struct trial *t)
{
	FOR_EACH_PARAMETER (at, t->use->given) {
		const char *main = at.row->main[0] ? at.row->main[0] : at.path;

		if (str_has_prefix(at.path, "vf.") && is_restricted(t, main) &&
			!(str_equal(at.path, "vf.vlanProto") && t->limit &&
				t->limit->vlans.v) &&
			!parameter_is_equal(t->use->config, t->use->given, at.path))
			return refuse(t, at.path, "change what the administrator has set",
				"parameters");
	}
	return 0;
}

static int check_address_pool(const struct trial *t)
{
	const char *name = config_interface(t->use->config)->address_pool;
	cleanup_free char *deed = NULL;

	if (!t->use->has_foreign_addresses || !strlist_has(t->use->own, PATH_POOL) ||
		str_equal(name, config_interface(t->use->given)->address_pool) ||
		allows_all(t->limit) || (t->limit && t->limit->address_pools.v))
		return 0;
	deed = xasprintf("take an address of %s, which belongs to another network", name);
	return refuse(t, PATH_POOL, deed, "addressPools");
}

static int check_mac(const struct trial *t)
{
	const char *mac = config_mac(t->use->config), *given = config_mac(t->use->given);
	cleanup_free char *deed = NULL;

	if (!mac || strtoul(mac, NULL, 16) & MAC_LOCAL ||
		(given && strcasecmp(mac, given) == 0) || !is_restricted(t, PATH_MAC))
		return 0;
	deed = xasprintf(
		"have the MAC address %s, which is a vendor's: a locally administered one begins with 02, 06, 0a or 0e",
		mac);
	return refuse(t, PATH_MAC, deed, "parameters");
}

static bool has_proxy_neighbor(const struct device_config *config)
{
	LIST_FOR_EACH (const struct neighbor_option, neighbor, &config->neighbors)
		if (neighbor->proxy.v)
			return true;
	return false;
}

static int check_router(const struct trial *t)
{
	const struct device_config *given = t->use->given, *config = t->use->config;

	FOR_EACH_PARAMETER (at, config)
		for (size_t i = 0; i < ARRAY_SIZE(router_sysctls); i++)
			if (str_equal(at.path, router_sysctls[i]) &&
				!str_equal(at.value, "0") && is_restricted(t, at.path) &&
				!parameter_is_equal(config, given, at.path))
				return refuse(t, at.path,
					strstr(at.path, "forwarding") ? "turn on forwarding"
								      : "turn on proxy ARP",
					"parameters");
	if (has_proxy_neighbor(config) && is_restricted(t, "neighbors") &&
		!(t->limit && t->limit->subnets.v) &&
		!parameter_is_equal(config, given, "neighbors"))
		return refuse(
			t, "neighbors", "answer for other addresses as a proxy", "subnets");
	return 0;
}

int final_check(const struct pool *pool, const struct final_use *use, struct err *err)
{
	const struct trial t = {
		pool, pool ? limits_find(&pool->limits, use->namespace) : NULL, use, err};

	if (pool && (check_vlan(&t) < 0 || check_port(&t) < 0 || check_address_pool(&t) < 0 ||
			    check_mac(&t) < 0 || check_router(&t) < 0))
		return -1;
	return 0;
}

int final_check_row(
	const struct node_config_spec *spec, const struct alloc_row *row, struct err *err)
{
	const struct pool *pool = pool_of_row(spec, row);
	cleanup_strlist struct strlist own = {};
	struct device_config given = {};
	const struct final_use use = {row->claim_namespace, row->config, &given, &own,
		address_pool_is_foreign(
			&spec->pools, pool, config_interface(row->config)->address_pool)};
	int rc;

	if (!pool || !row->config || !row->own_parameters || !row->claim_namespace)
		return 0;
	row_list_own(row, &own);
	rc = parameters_add_defaults(&given, pool->parameters, err);
	if (row->prepared)
		limits_bind_vlan(row->prepared, &given);
	if (rc == 0)
		rc = final_check(pool, &use, err);
	rec_fini(&rec_device_config, &given);
	return rc;
}
