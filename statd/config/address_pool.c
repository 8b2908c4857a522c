/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/config/address_pool.h"

#include <ctype.h>
#include <string.h>

#include "common/record/check.h"

/* --- the next address --------------------------------------------------------------------- */

char *address_range_next(const struct address_range *r, const struct ip_set *in_use, const char *last)
{
	cleanup_ip_set struct ip_set unused = address_range_set(r), later = {};
	struct ip_span behind = {.last = {.high = UINT64_MAX, .low = UINT64_MAX}};
	char text[IP_TEXT_SIZE];

	ip_set_remove(&unused, in_use);
	if (unused.n == 0)
		return NULL;
	if (ip_parse(last, &behind.first)) {
		behind.first = ip_after(behind.first, 1);
		later = ip_set_common(&unused, &(struct ip_set){&behind, 1});
	}
	return xasprintf("%s%s", ip_format((later.n ? later : unused).v[0].first, text), strchr(r->subnet->text, '/'));
}

bool address_pool_has_ranges(const struct address_pool *pool)
{
	return pool && pool->ranges.n + pool->without_part.n > 0;
}

struct ip_set address_pool_set(const struct address_pool *pool)
{
	cleanup_ip_set struct ip_set reserved = {};
	struct ip_set all = {};

	for (size_t i = 0; i < pool->ranges.n; i++) {
		cleanup_ip_set struct ip_set range = address_range_set(&pool->ranges.v[i]);

		ip_set_add(pool->ranges.v[i].stateful_set ? &reserved : &all, &range);
	}
	ip_set_remove(&all, &reserved);
	return all;
}

/* --- StatefulSets ------------------------------------------------------------------------- */

void address_pools_add_reserved(const struct address_pool_list *pools, const char *space, struct ip_set *to)
{
	LIST_FOR_EACH (const struct address_pool, pool, &pools->pools)
		LIST_FOR_EACH (const struct address_range, range, &pool->ranges) {
			cleanup_ip_set struct ip_set set = {};

			if (!range->stateful_set || !str_equal(pool->address_space, space))
				continue;
			set = address_range_set(range);
			ip_set_add(to, &set);
		}
}

/* "db-01" is another pod than "db-1", and must not get its address. */
bool pod_name_ordinal(const char *name, int64_t *ret)
{
	const char *dash = name ? strrchr(name, '-') : NULL;

	return dash && isdigit((unsigned char)dash[1]) && (dash[1] != '0' || !dash[2]) &&
	       parse_i64(dash + 1, 0, INT32_MAX, ret) == 0;
}

static const struct address_range *find_reserved(const struct address_pool *pool, const char *stateful_set, bool v6)
{
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges)
		if (str_equal(range->stateful_set, stateful_set) && rec_ip_is_v6(range->subnet) == v6)
			return range;
	return NULL;
}

const struct address_range *address_pool_range_of_pod(
	const struct address_pool *pool, const char *namespace, const char *pod_name, bool v6)
{
	cleanup_free char *stateful_set = NULL;
	int64_t ordinal;

	if (!namespace || !pod_name_ordinal(pod_name, &ordinal))
		return NULL;
	stateful_set = xasprintf("%s/%.*s", namespace, (int)(strrchr(pod_name, '-') - pod_name), pod_name);
	return find_reserved(pool, stateful_set, v6);
}

char *address_range_at(const struct address_range *r, uint64_t n)
{
	cleanup_ip_set struct ip_set rest = address_range_set(r);
	struct ip_set before = ip_set_take(&rest, n, SIZE_MAX);
	char text[IP_TEXT_SIZE];

	ip_set_fini(&before);
	return rest.n ? xasprintf("%s%s", ip_format(rest.v[0].first, text), strchr(r->subnet->text, '/')) : NULL;
}

[[nodiscard]] static int check_one_range_each(const struct address_pool *pool, struct err *err)
{
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges)
		if (range->stateful_set && find_reserved(pool, range->stateful_set, rec_ip_is_v6(range->subnet)) != range)
			return err_set(err, ERR_INVALID,
				"ranges[%zu].statefulSet: %s has a range of this family already: join them",
				(size_t)(range - pool->ranges.v), range->stateful_set);
	return 0;
}

/* --- records ------------------------------------------------------------------------------ */

[[nodiscard]] static int check_dhcp(const void *rec, struct err *err)
{
	const struct pool_dhcp *dhcp = rec;

	if (dhcp->host_name.set && dhcp->send_host_name.set)
		return err_set(err, ERR_INVALID, "hostName: cannot be used with sendHostName: remove one of them");
	return 0;
}

static RECORD(rec_pool_dhcp, struct pool_dhcp, "dhcp", check_dhcp, "how DHCP servers are asked",
	REC_BOOL(struct pool_dhcp, send_host_name, "sendHostName", REC_OPTIONAL,
		"With `true`, the server gets the pod's name, and the lease of a StatefulSet's pod with a "
		"fixed MAC address is kept for its successor. The default is `false`."),
	REC_ENUM(struct pool_dhcp, host_name, "hostName", REC_OPTIONAL, enum dhcp_host_name, dhcp_host_name_names,
		"Instead of `sendHostName`: the host name that the server gets. It is the pod's name with "
		"`pod`, and `POD-NAMESPACE` with `podAndNamespace`. Leases are kept as with `sendHostName`. "
		"By default no name is sent."),
	REC_ENUM(struct pool_dhcp, client_id, "clientID", REC_OPTIONAL, enum dhcp_client_id, dhcp_client_id_names,
		"The client identifier: `duid` as in RFC 4361, the default, or `mac` for the MAC address "
		"alone."));

static const struct rec_field pool_fields[] = {
	REC_STR(struct address_pool, name, "name", REC_REQUIRED, 0, check_pool_name,
		"The unique name of the address pool: at most 64 characters, without a slash."),
	REC_RECS(struct address_pool, ranges, "ranges", REC_OPTIONAL, MAX_POOL_RANGES, struct address_range, &rec_address_range,
		"The parts of subnets from which pods get addresses. A pod gets one address of each family, "
		"from the first range with a free address."),
	REC_SUB(struct address_pool, dhcp, "dhcp", REC_OPTIONAL, struct pool_dhcp, &rec_pool_dhcp,
		"Instead of `ranges`: addresses come from a DHCP server in the device's network. The object "
		"may be empty. The node must run netclaim-ipam-dhcp(8)."),
	ADDRESS_POOL_SHARED_FIELDS(struct address_pool, ),
	REC_STRLIST(struct address_pool, without_part, "withoutPart", REC_OPTIONAL, MAX_POOL_RANGES, check_ip_subnet,
		"Set by the operator in a NodeConfig: the subnets in which the operator has no address left "
		"for the node."),
	REC_RECS(struct address_pool, subnets, "subnets", REC_OPTIONAL, 2 * MAX_POOL_RANGES, struct address_range, &rec_address_range,
		"Set by the operator in a NodeConfig: the subnets and gateways of the whole address pool. The "
		"node gives out no address from them."),
};

char *address_pool_plugin(const struct address_pool *pool)
{
	json_auto_t *ipam = packed_open(pool->ipam);

	return xstrdup_opt(json_string_value(json_object_get(ipam, "type")));
}

/* The plugin's type becomes a file's name, and the pool's name may become one in the plugin. */
[[nodiscard]] static int check_plugin(const struct address_pool *pool, struct err *err)
{
	cleanup_free char *type = address_pool_plugin(pool);

	if (!type)
		return err_set(err, ERR_INVALID, "ipam.type: is missing: the name of the plugin");
	if (check_sandbox_id(type, err) < 0 || *type == '.')
		return err_set(err, ERR_INVALID, "ipam.type: is no name of a plugin");
	if (check_sandbox_id(pool->name, err) < 0 || !isalnum((unsigned char)*pool->name))
		return err_set(err, ERR_INVALID,
			"name: with ipam it has letters, digits, '.', '_' and '-', and begins with a letter or digit");
	return 0;
}

[[nodiscard]] static int check_pool(const void *rec, struct err *err)
{
	const struct address_pool *pool = rec;
	const bool has_ranges = address_pool_has_ranges(pool);
	const int sources = has_ranges + (pool->ipam != NULL) + (pool->dhcp != NULL);

	if (sources != 1)
		return err_set(err, ERR_INVALID, "ranges: %s",
			sources > 1 ? "excludes ipam and dhcp, which exclude each other" : "is missing, and so are ipam and dhcp");
	if (!has_ranges && (pool->node_local.set || pool->per_node.set))
		return err_set(err, ERR_INVALID, "%s: is for ranges, not for dhcp or ipam: remove it",
			pool->per_node.set ? "addressesPerNode" : "nodeLocal");
	if (pool->node_local.v && pool->per_node.set)
		return err_set(err, ERR_INVALID, "addressesPerNode: ranges with nodeLocal are not divided: remove one of them");
	if (pool->discovery.v && pool->routes.n > MAX_LINK_ROUTES - DISCOVERY_ROUTES)
		return err_set(err, ERR_INVALID, "routes: at most %d are allowed with discovery", MAX_LINK_ROUTES - DISCOVERY_ROUTES);
	if (pool->reconciler_disabled.set && !pool->ipam)
		return err_set(err, ERR_INVALID, "reconcilerDisabled: is for the plugin whereabouts: remove it");
	return pool->ipam ? check_plugin(pool, err) : check_one_range_each(pool, err);
}
REC_DESC(rec_address_pool, struct address_pool, "an address pool", pool_fields, check_pool, "IP addresses for pods");

struct title address_pool_title(const struct address_pool *pool)
{
	return title_of_address_pool(pool->name, pool->is_network);
}

/* --- pools that give no address ----------------------------------------------------------- */

/* The reconciler keeps an address only if the pod's annotation k8s.v1.cni.cncf.io/network-status has it. That
 * annotation is Multus's, and to write it each node would need the permission to change every pod. */
int address_pool_check_safe(const struct address_pool *pool, struct err *err)
{
	cleanup_free char *type = address_pool_plugin(pool);

	if (!str_equal(type, "whereabouts") || pool->reconciler_disabled.v)
		return 0;
	return err_set(err, ERR_INVALID,
		"%s: the reconciler of whereabouts would give the addresses of running pods to other pods: use ranges in a ClusterConfig, or switch the reconciler off and set reconcilerDisabled",
		address_pool_title(pool).s);
}

int address_pool_check_part(const struct address_pool *pool, struct err *err)
{
	if (pool->without_part.n == 0)
		return 0;
	return err_set(err, ERR_BUSY,
		"%s: the operator has no part of %s left for this node",
		address_pool_title(pool).s, pool->without_part.v[0]);
}

/* --- lookup ------------------------------------------------------------------------------- */

const struct address_pool *address_pool_find(const struct address_pool_list *pools, const char *name)
{
	return pools && name ? LIST_FIND(&pools->pools, name, name) : NULL;
}

const struct address_pool *address_pool_named_in(
	const struct address_pool_list *pools, const struct device_config *config)
{
	return address_pool_find(pools, config_interface(config)->address_pool);
}
