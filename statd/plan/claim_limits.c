/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The checks see parameters in their canonical form, after the merge, so spellings and the forms of
 * other drivers need no thought here. Each rule stands beside its form in CEL, which statctl/check/policy.c applies to all spellings.
 */
#include "statd/plan/claim_limits.h"

#include <inttypes.h>
#include <string.h>

#include "statd/plan/claim_annotation.h"

#define MAX_SHOWN 8 /* elements of a list in a message */

/* --- values ------------------------------------------------------------------------------- */

[[nodiscard]] static int check_vlan(
	const struct limit *limit, const void *value, struct err *err)
{
	const int64_t vlan = ((const struct rec_int *)value)->v;
	unsigned first, last;

	for (size_t i = 0; i < limit->vlans.n; i++)
		if (limit_parse_vlans(limit->vlans.v[i], &first, &last) && vlan >= first &&
			vlan <= last)
			return 0;
	return vlan ? err_set(err, ERR_INVALID, "%" PRId64, vlan)
		    : err_set(err, ERR_INVALID, "a device without a VLAN");
}

[[nodiscard]] static int check_pool(
	const struct limit *limit, const void *value, struct err *err)
{
	const char *name = *(char *const *)value;

	return strlist_has(&limit->address_pools, name) ? 0
							: err_set(err, ERR_INVALID, "%s", name);
}

[[nodiscard]] static int check_in_subnets(
	const struct limit *limit, const struct rec_ip *address, struct err *err)
{
	struct ip_prefix subnet;

	for (size_t i = 0; i < limit->subnets.n; i++)
		if (ip_prefix_parse(limit->subnets.v[i], &subnet) &&
			ip_prefix_has(&subnet, &address->prefix))
			return 0;
	return err_set(err, ERR_INVALID, "%s", address->text);
}

[[nodiscard]] static int check_address(
	const struct limit *limit, const void *value, struct err *err)
{
	cleanup_free struct rec_ip *address = rec_ip_new(*(char *const *)value);

	return *address->text ? check_in_subnets(limit, address, err) : 0;
}

[[nodiscard]] static int check_addresses(
	const struct limit *limit, const void *value, struct err *err)
{
	const typeof(((struct interface_options *)0)->addresses) *list = value;

	for (size_t i = 0; i < list->n; i++)
		if (check_in_subnets(limit, list->v[i].address, err) < 0)
			return -1;
	return 0;
}

/* These take addresses that neither a pool nor the subnets have. */
[[nodiscard]] static int check_addressing(
	const struct limit *limit UNUSED, const void *value, struct err *err)
{
	const enum addressing addressing = *(const enum addressing *)value;

	if (addressing == ADDRESSING_STATIC || addressing == ADDRESSING_UNNUMBERED)
		return 0;
	return err_set(err, ERR_INVALID, "an address by %s", addressing_names[addressing]);
}

/* An interface that answers for an address takes its traffic. */
[[nodiscard]] static int check_neighbors(
	const struct limit *limit, const void *value, struct err *err)
{
	const typeof(((struct device_config *)0)->neighbors) *list = value;

	for (size_t i = 0; i < list->n; i++)
		if (list->v[i].proxy.v &&
			check_in_subnets(limit, list->v[i].destination, err) < 0)
			return -1;
	return 0;
}

[[nodiscard]] static int check_zero(
	const struct limit *limit UNUSED, const void *value, struct err *err)
{
	return strcmp(value, "0") == 0
		       ? 0
		       : err_set(err, ERR_INVALID, "taking or answering for any address");
}

#define OUTSIDE(address)                                                                       \
	"![" address ".split('/')[0]].exists(t, isIP(t) && " CEL_SUBNETS                       \
	".split(' ').exists(s, s != '' && cidr(s).containsIP(t)))"

/* clang-format off */
const struct value_limit value_limits[LIMIT_MAX] = {
	[LIMIT_VLAN] = {"vlans", "the VLAN, or its absence,", check_vlan,
		"!" CEL_VLANS ".split(' ').exists(s, v >= int(s.split('-')[0]) && v <= int(s.split('-')[1]))"},
	[LIMIT_ADDRESS_POOL] = {"addressPools", "the address pool", check_pool,
		"v.contains('/') || !" CEL_ADDRESS_POOLS ".contains('/' + v + '/')"},
	[LIMIT_ADDRESS] = {"subnets", NULL, check_address, "v != '' && " OUTSIDE("v")},
	[LIMIT_ADDRESSES] = {"subnets", "an address", check_addresses,
		"v.exists(a, type(a) == string ? " OUTSIDE("a") " : a.exists(n, n.lowerAscii() == 'address' && " OUTSIDE("a[n]") "))"},
	[LIMIT_ADDRESSING] = {"addressPools", "addressing by DHCP, SLAAC or Inherit", check_addressing,
		"type(v) == bool ? v == true : !(v.lowerAscii() in ['static', 'unnumbered'])"},
	[LIMIT_NEIGHBORS] = {"subnets", "the address of a proxy neighbor", check_neighbors,
		"v.exists(e, e.exists(n, n.lowerAscii() == 'proxy' && e[n] == true) && e.exists(n, n.lowerAscii() == 'destination' && " OUTSIDE("e[n]") "))"},
	[LIMIT_ZERO] = {"subnets", NULL, check_zero, "string(v) != '0'"},
};
/* clang-format on */

[[nodiscard]] static int check_value(
	const struct limit *limit, const struct parameter_at *at, struct err *err)
{
	const struct value_limit *form = &value_limits[at->row->limit];
	const bool applies = at->row->limit == LIMIT_VLAN ? limit->vlans.v != NULL
							  : limit_has_addresses(limit);

	if (!applies || !form->check || form->check(limit, at->value, err) == 0)
		return 0;
	return err_wrap_field(err, "parameters.%s", at->path);
}

bool limit_allows(const struct limit *limit, const struct parameter_at *at)
{
	struct err why;

	return check_value(limit, at, &why) == 0;
}

/* --- what a claim sets -------------------------------------------------------------------- */

void own_configs_list(
	const struct own_configs *configs, const char *request, struct strlist *to)
{
	for (size_t i = 0; i < configs->n; i++)
		if (!str_equal(configs->v[i].config.source, "FromClass") &&
			config_applies(&configs->v[i].config, request))
			parameters_list(&configs->v[i].parameters, to);
}

void row_list_own(const struct alloc_row *row, struct strlist *to)
{
	cleanup_free char *words = xstrdup(row->own_parameters ? row->own_parameters : "");

	for (char *rest = words, *word; (word = strsep(&rest, " "));)
		if (*word)
			strlist_add(to, word);
}

bool row_claim_sets(const struct alloc_row *row, const char *path)
{
	cleanup_strlist struct strlist own = {};

	row_list_own(row, &own);
	return strlist_has(&own, path);
}

/* --- all of it ---------------------------------------------------------------------------- */

/* Completes err, which says what is outside. */
[[nodiscard]] static int name_limit(const struct pool *pool, const struct limit *limit,
	const char *namespace, const char *list_name, struct err *err)
{
	const struct strlist *list = limit_list(limit, list_name);
	cleanup_buf struct buf allowed = BUF_INIT;
	const struct err what = *err;

	for (size_t i = 0; i < MIN(list->n, (size_t)MAX_SHOWN); i++)
		buf_printf(&allowed, "%s%s", i ? ", " : "", list->v[i]);
	return err_field(err,
		"%s is not allowed in namespace %s by limits[%zu].%s of %s (%s%s)",
		what.message, namespace, (size_t)(limit - pool->limits.v), list_name,
		pool_title(pool).s, list->n ? allowed.data : "empty",
		list->n > MAX_SHOWN ? ", ..." : "");
}

[[nodiscard]] static int check_own(const struct pool *pool, const struct limit *limit,
	const struct limits_use *use, struct err *err)
{
	cleanup_strlist struct strlist allowed = {}, final = {};

	limit_allowed(limit, &allowed);
	limit_final(limit, &final);
	for (size_t i = 0; i < use->own->n; i++) {
		const char *path = use->own->v[i];
		const bool is_final = parameter_is_in(&final, path);

		if (!is_final && (!limit->parameters.v || parameter_is_in(&allowed, path)))
			continue;
		(void)err_field(err, "parameters.%s: setting it in a claim", path);
		return name_limit(
			pool, limit, use->namespace, is_final ? "final" : "parameters", err);
	}
	return 0;
}

/* With the hardware address of another host, an interface takes that host's traffic. */
[[nodiscard]] static int check_hardware_address(const struct pool *pool,
	const struct limit *limit, const struct limits_use *use, struct err *err)
{
	for (size_t i = 0;
		limit_has_addresses(limit) && !limit->parameters.v && i < use->own->n; i++) {
		const struct parameter *outer, *row = parameter_find(use->own->v[i], &outer);

		if (row && row->limit == LIMIT_HARDWARE_ADDRESS)
			return err_field(err,
				"parameters.%s: setting it in a claim is not allowed in namespace %s by limits[%zu] of %s, which limits addresses and does not list it in parameters",
				use->own->v[i], use->namespace,
				(size_t)(limit - pool->limits.v), pool_title(pool).s);
	}
	return 0;
}

/* Addresses of its own would take the place of the pool's. */
[[nodiscard]] static int check_default_pool(const struct pool *pool, const struct limit *limit,
	const struct limits_use *use, struct err *err)
{
	const char *name = config_interface(pool->parameters)->address_pool;
	cleanup_strlist struct strlist final = {};

	if (!name || config_interface(use->config)->address_pool)
		return 0;
	limit_final(limit, &final);
	if (!parameter_is_in(&final, "interface.addressPool"))
		return 0;
	(void)err_field(
		err, "parameters.interface.addressPool: replacing %s by other addresses", name);
	return name_limit(pool, limit, use->namespace, "final", err);
}

/* With the parent's RDMA device a program sends with any of its GIDs: from the addresses of others, and in their VLANs. */
[[nodiscard]] static int check_shared_rdma(const struct pool *pool, const struct limit *limit,
	const struct limits_use *use, struct err *err)
{
	if (!use->is_child || !use->config->rdma.v || !strlist_has(use->own, "rdma") ||
		limit->parameters.v || !(limit->vlans.v || limit_has_addresses(limit)))
		return 0;
	return err_field(err,
		"parameters.rdma: setting it in a claim for a child is not allowed in namespace %s by limits[%zu] of %s, which limits addresses or VLANs and does not list it in parameters",
		use->namespace, (size_t)(limit - pool->limits.v), pool_title(pool).s);
}

/* On such a device AF_XDP in zero-copy mode hands frames straight to the adapter, with any address and VLAN. */
[[nodiscard]] static int check_netkit(const struct pool *pool, const struct limit *limit,
	const struct limits_use *use, struct err *err)
{
	if (!config_queue(use->config)->netkit.v || !strlist_has(use->own, "rxQueue.netkit") ||
		limit->parameters.v || !(limit->vlans.v || limit_has_addresses(limit)))
		return 0;
	return err_field(err,
		"parameters.rxQueue.netkit: setting it in a claim is not allowed in namespace %s by limits[%zu] of %s, which limits addresses or VLANs and does not list it in parameters",
		use->namespace, (size_t)(limit - pool->limits.v), pool_title(pool).s);
}

[[nodiscard]] static int check_limit(const struct pool *pool, const struct limit *limit,
	const struct limits_use *use, struct err *err)
{
	struct device_config whole = *use->config;

	if (check_own(pool, limit, use, err) < 0 ||
		check_default_pool(pool, limit, use, err) < 0 ||
		check_hardware_address(pool, limit, use, err) < 0 ||
		check_shared_rdma(pool, limit, use, err) < 0 ||
		check_netkit(pool, limit, use, err) < 0)
		return -1;
	whole.vlan.set |= !use->lacks_class; /* none is VLAN 0 */
	FOR_EACH_PARAMETER (at, &whole)
		if (check_value(limit, &at, err) < 0)
			return name_limit(pool, limit, use->namespace,
				value_limits[at.row->limit].list, err);
	return 0;
}

static enum vlan_proto vlan_proto_of(const struct device_config *config)
{
	return config->vf ? config->vf->vlan_proto.v : VLAN_8021Q;
}

/* The other networks of a vfPool are on the same port, so another VLAN would lead into one of them, past its limits and filter. */
[[nodiscard]] static int check_vlan_in_vf_pool(
	const struct pool *pool, const struct limits_use *use, struct err *err)
{
	struct device_config of_pool = {};
	const char *changed = NULL;

	if (parameters_add_defaults(&of_pool, pool->parameters, err) < 0)
		return -1;
	if (strlist_has(use->own, "vlan") && use->config->vlan.v != of_pool.vlan.v)
		changed = "vlan";
	else if (strlist_has(use->own, "vf.vlanProto") &&
		 vlan_proto_of(use->config) != vlan_proto_of(&of_pool))
		changed = "vf.vlanProto";
	rec_fini(&rec_device_config, &of_pool);
	if (!changed)
		return 0;
	return err_field(err,
		"parameters.%s: a claim cannot change the VLAN of %s, which has a vfPool: ask for the network of that VLAN, or allow the VLAN under vlans in this network's limits",
		changed, pool_title(pool).s);
}

int limits_check(const struct pool *pool, const struct limits_use *use, struct err *err)
{
	const struct limit *limit = pool ? limits_find(&pool->limits, use->namespace) : NULL;

	if (pool && pool->vf_pool && !(limit && limit->vlans.v) &&
		check_vlan_in_vf_pool(pool, use, err) < 0)
		return -1;
	if (!pool || pool->limits.n == 0)
		return 0;
	if (!limit)
		return err_set(err, ERR_INVALID,
			"The network %s is not allowed in the namespace %s. Add the namespace to the network's limits.",
			pool->name, use->namespace);
	if (check_limit(pool, limit, use, err) < 0)
		return err_advise(err, "Change the claim, or the network's limits.");
	return 0;
}

int plan_check_limits(const struct pool *pool, const char *namespace,
	const struct own_configs *configs, struct plan_item *item, struct err *err)
{
	cleanup_strlist struct strlist own = {};
	const struct limits_use use = {
		namespace, &item->config, &own, false, item->manager->kinds == KIND_CHILD};

	own_configs_list(configs, item->result->request, &own);
	annotation_list(item, &own);
	free(item->own_parameters);
	item->own_parameters = own.n > 0 ? strlist_join(&own, " ") : NULL;
	return limits_check(pool, &use, err);
}

/* Checks the parameters as they were before the address pool added to them. */
int limits_check_row(
	const struct pool_list *pools, const struct alloc_row *row, struct err *err)
{
	const struct pool *pool = pool_find(pools, row->logical_pool);
	struct interface_options interface = *config_interface(row->config);
	struct device_config config = row->config ? *row->config : (struct device_config){};
	cleanup_strlist struct strlist own = {};
	const struct limits_use use = {row->claim_namespace, &config, &own, false,
		manager_type_parse(row->manager)->kinds == KIND_CHILD};
	struct address_option chosen[MAX_LINK_ADDRESSES];
	size_t n_chosen = 0;

	if (!pool || pool->limits.n == 0 || !row->claim_namespace)
		return 0;
	row_list_own(row, &own);
	LIST_FOR_EACH (const struct address_option, option, &interface.addresses)
		if (!config_was_given(&config, option->address))
			chosen[n_chosen++] = *option;
	if (config_has_origin(&config, ORIGIN_ANNOTATION))
		interface.address_pool = NULL;
	interface.addresses.v = n_chosen > 0 ? chosen : NULL;
	interface.addresses.n = n_chosen;
	config.interface = &interface;
	return limits_check(pool, &use, err);
}

void limits_bind_port(const struct pool *pool, const char *namespace,
	const struct candidate *device, struct device_config *config)
{
	const struct limit *limit = pool ? limits_find(&pool->limits, namespace) : NULL;

	if (limit && limit->vlans.v && device->kind & KINDS_VF && !device->device->infiniband.v)
		config->vlan.set = true;
}

void limits_bind_vlan(const struct device *device, struct device_config *config)
{
	const int64_t vlan = packed_int(device->attributes, ATTRIBUTE_VLAN, "int");

	if (!config->vlan.set && vlan > 0 && vlan <= 4094)
		config->vlan = (struct rec_int){vlan, true};
}

void limits_bind_example(const struct limit *limit, const struct examples *examples,
	struct device_config *config)
{
	const struct rec_int given = config->vlan;
	struct err outside;

	LIST_FOR_EACH (const struct example, example, examples) {
		config->vlan = given;
		limits_bind_vlan(&example->device, config);
		if (!limit || check_vlan(limit, &config->vlan, &outside) == 0)
			return;
	}
}

/* A claim with SLAAC was prepared before the limit. */
bool limits_refuse_routers(const struct pool_list *pools, const struct alloc_row *row)
{
	const struct pool *pool = pool_find(pools, row->logical_pool);
	const struct limit *limit = pool && row->claim_namespace
					    ? limits_find(&pool->limits, row->claim_namespace)
					    : NULL;

	return limit && limit_has_addresses(limit) &&
	       manager_type_parse(row->manager)->moves_link &&
	       config_interface(row->config)->addressing.v != ADDRESSING_SLAAC &&
	       (!config_is_member(row->config) || config_is_first_member(row->config));
}
