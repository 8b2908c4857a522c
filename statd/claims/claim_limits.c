/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The checks see parameters in their canonical form, after the merge, so spellings and the forms of
 * other drivers need no thought here. statctl/policy.c has the same rules in CEL, for all spellings.
 */
#include "statd/claims/claim_limits.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "common/record/check.h"
#include "statd/claims/claim_internal.h"

#define MAX_SHOWN 8 /* elements of a list in a message */

/* --- values ------------------------------------------------------------------------------- */

static bool has_vlan(const struct limit *limit, int64_t vlan)
{
	unsigned first, last;

	for (size_t i = 0; i < limit->vlans.n; i++)
		if (limit_parse_vlans(limit->vlans.v[i], &first, &last) && vlan >= first &&
			vlan <= last)
			return true;
	return false;
}

/* True also for no address. */
static bool has_address(const struct limit *limit, const char *text)
{
	struct ip_prefix subnet, address;

	if (!ip_prefix_parse(text, &address))
		return !text || !*text;
	for (size_t i = 0; i < limit->subnets.n; i++)
		if (ip_prefix_parse(limit->subnets.v[i], &subnet) &&
			ip_prefix_has(&subnet, &address))
			return true;
	return false;
}

static int check_address(
	const struct limit *limit, const char *path, const char *address, struct err *err)
{
	return has_address(limit, address)
		       ? 0
		       : err_set(err, ERR_INVALID, "parameters.%s: %s", path, address);
}

/* These take addresses that neither a pool nor the subnets have. */
static int check_addressing(const struct interface_options *i, struct err *err)
{
	if (i->addressing.v == ADDRESSING_STATIC || i->addressing.v == ADDRESSING_UNNUMBERED)
		return 0;
	return err_set(err, ERR_INVALID, "parameters.interface.addressing: an address by %s",
		addressing_names[i->addressing.v]);
}

/* An interface that answers for an address takes its traffic. */
static int check_proxy(const struct device_config *c, const char *sysctl, struct err *err)
{
	for (size_t i = 0; i < c->sysctl_ipv4.n; i++)
		if (strcasecmp(c->sysctl_ipv4.v[i].key, sysctl) == 0 &&
			strcmp(c->sysctl_ipv4.v[i].value, "0") != 0)
			return err_set(err, ERR_INVALID,
				"parameters.interfaceSysctlIPv4.%s: answering for any address",
				sysctl);
	return 0;
}

/* err says what is outside the limit. */
static int check_value(const struct limit *limit, enum limited what,
	const struct device_config *c, struct err *err)
{
	const struct interface_options *i = config_interface(c);

	switch (what) {
	case LIMITED_VLAN:
		if (has_vlan(limit, c->vlan.v))
			return 0;
		return c->vlan.v ? err_set(err, ERR_INVALID, "parameters.vlan: %" PRId64,
					   c->vlan.v)
				 : err_set(err, ERR_INVALID,
					   "parameters.vlan: a device without a VLAN");
	case LIMITED_ADDRESS_POOL:
		if (!i->address_pool || strlist_has(&limit->address_pools, i->address_pool))
			return 0;
		return err_set(err, ERR_INVALID, "parameters.interface.addressPool: %s",
			i->address_pool);
	case LIMITED_ADDRESSES:
		for (size_t n = 0; n < i->addresses.n; n++)
			if (check_address(limit, "interface.addresses",
				    i->addresses.v[n].address, err) < 0)
				return -1;
		return 0;
	case LIMITED_IPV4_ADDRESS:
		return check_address(limit, "ipv4Addr", c->ipv4_address, err);
	case LIMITED_IPV6_ADDRESS:
		return check_address(limit, "ipv6Addr", c->ipv6_address, err);
	case LIMITED_ADDRESSING: return check_addressing(i, err);
	case LIMITED_NEIGHBORS:
		for (size_t n = 0; n < c->neighbors.n; n++)
			if (c->neighbors.v[n].proxy.v &&
				check_address(limit, "neighbors", c->neighbors.v[n].destination,
					err) < 0)
				return -1;
		return 0;
	case LIMITED_PROXY_ARP: return check_proxy(c, "proxy_arp", err);
	case LIMITED_PROXY_ARP_PVLAN: return check_proxy(c, "proxy_arp_pvlan", err);
	case LIMITED_MAX: break;
	}
	abort();
}

bool limit_applies(const struct limit *limit, enum limited what)
{
	return what == LIMITED_VLAN ? limit->vlans.v != NULL : limit_has_addresses(limit);
}

static const struct strlist *list_of(const struct limit *limit, enum limited what)
{
	if (what == LIMITED_VLAN)
		return &limit->vlans;
	return what == LIMITED_ADDRESS_POOL || what == LIMITED_ADDRESSING
		       ? &limit->address_pools
		       : &limit->subnets;
}

const char *limit_list_name(const struct limit *limit, enum limited what)
{
	const struct strlist *list = list_of(limit, what);

	return list == &limit->vlans     ? "vlans"
	       : list == &limit->subnets ? "subnets"
					 : "addressPools";
}

bool limit_allows(
	const struct limit *limit, enum limited what, const struct device_config *config)
{
	struct err why;

	return check_value(limit, what, config, &why) == 0;
}

/* --- what a claim sets -------------------------------------------------------------------- */

static void add_inner(struct strlist *to, const char *outer, const char *inner)
{
	cleanup_free char *path = xasprintf("%s.%s", outer, inner);

	parameter_add_main(to, path);
}

static void list_field(
	const struct rec_field *f, const struct device_config *config, struct strlist *to)
{
	if (f->type == REC_TYPE_SUB) {
		for (size_t i = 0; i < f->sub->n_fields; i++)
			if (rec_is_given(rec_field_at(f->sub, i), rec_below(f, config)))
				add_inner(to, f->name, rec_field_at(f->sub, i)->name);
	} else if (f->type == REC_TYPE_STRMAP) {
		const struct strmap *map = rec_below(f, config);

		for (size_t i = 0; i < map->n; i++)
			add_inner(to, f->name, map->v[i].key);
	} else {
		parameter_add_main(to, f->name);
	}
}

/* An empty list counts: it replaces that of the class. */
void parameters_list(const struct device_config *config, struct strlist *to)
{
	for (size_t i = 0; i < rec_parameters.n_fields; i++)
		if (rec_is_given(rec_field_at(&rec_parameters, i), config))
			list_field(rec_field_at(&rec_parameters, i), config, to);
}

void own_configs_list(
	const struct own_configs *configs, const char *request, struct strlist *to)
{
	for (size_t i = 0; i < configs->n; i++)
		if (!str_equal(configs->v[i].config.source, "FromClass") &&
			config_applies(&configs->v[i].config, request))
			parameters_list(&configs->v[i].parameters, to);
}

/* --- all of it ---------------------------------------------------------------------------- */

/* Completes err, which says what is outside. */
static int name_limit(const struct pool *pool, const struct limit *limit, const char *namespace,
	const char *list_name, const struct strlist *list, struct err *err)
{
	cleanup_buf struct buf allowed = BUF_INIT;
	const struct err what = *err;

	for (size_t i = 0; i < MIN(list->n, (size_t)MAX_SHOWN); i++)
		buf_printf(&allowed, "%s%s", i ? ", " : "", list->v[i]);
	return err_set(err, ERR_INVALID,
		"%s is not allowed in namespace %s by limits[%zu].%s of pool %s (%s%s)",
		what.message, namespace, (size_t)(limit - pool->limits.v), list_name,
		pool->name, list->n ? allowed.data : "empty",
		list->n > MAX_SHOWN ? ", ..." : "");
}

static int check_own(const struct pool *pool, const struct limit *limit,
	const struct limits_use *use, struct err *err)
{
	struct strlist allowed = {0}, final = {0};
	int r = 0;

	limit_allowed(limit, &allowed);
	limit_final(limit, &final);
	for (size_t i = 0; r == 0 && i < use->own->n; i++) {
		const char *path = use->own->v[i];
		const bool is_final = parameter_is_in(&final, path);

		if (!is_final && (!limit->parameters.v || parameter_is_in(&allowed, path)))
			continue;
		(void)err_set(err, ERR_INVALID, "parameters.%s: setting it in a claim", path);
		r = name_limit(pool, limit, use->namespace, is_final ? "final" : "parameters",
			is_final ? &limit->final : &limit->parameters, err);
	}
	strlist_fini(&allowed);
	strlist_fini(&final);
	return r;
}

int limits_check(const struct pool *pool, const struct limits_use *use, struct err *err)
{
	const struct limit *limit = pool ? limits_find(&pool->limits, use->namespace) : NULL;

	if (!pool || pool->limits.n == 0)
		return 0;
	if (!limit)
		return err_set(err, ERR_INVALID,
			"parameters: the limits of pool %s have no entry for namespace %s, so "
			"its claims get no device of the pool",
			pool->name, use->namespace);
	if (check_own(pool, limit, use, err) < 0)
		return -1;
	for (enum limited what = 0; what < LIMITED_MAX; what++) {
		if (!limit_applies(limit, what) ||
			(what == LIMITED_VLAN && use->lacks_class && !use->config->vlan.set))
			continue;
		if (check_value(limit, what, use->config, err) < 0)
			return name_limit(pool, limit, use->namespace,
				limit_list_name(limit, what), list_of(limit, what), err);
	}
	return 0;
}

int plan_check_limits(const struct plan_rules *rules, const char *namespace,
	const struct own_configs *configs, struct plan_item *item, const struct device *device,
	struct err *err)
{
	const struct pool *pool =
		rules->pools ? pool_resolve(rules->pools, item->manager, device, NULL) : NULL;
	struct strlist own = {0};
	const struct limits_use use = {namespace, &item->config, &own, false};
	struct buf text = BUF_INIT;
	int r;

	own_configs_list(configs, item->result->request, &own);
	r = limits_check(pool, &use, err);
	for (size_t i = 0; i < own.n; i++)
		buf_printf(&text, "%s%s", i ? " " : "", own.v[i]);
	free(item->own_parameters);
	item->own_parameters = text.data;
	strlist_fini(&own);
	return r;
}

/* Addresses of a pool or a DHCP server were appended to the static ones. If the claim has set static ones, the first is
 * one of them; of the others that is not known. */
int limits_check_row(
	const struct pool_list *pools, const struct alloc_row *row, struct err *err)
{
	const struct pool *pool = pool_find(pools, row->logical_pool ? row->logical_pool : "");
	struct interface_options interface = *config_interface(row->config);
	struct device_config config = row->config ? *row->config : (struct device_config){0};
	struct strlist own = {0};
	const struct limits_use use = {row->claim_namespace, &config, &own, false};
	cleanup_free char *words = NULL;
	char *rest = NULL;
	int r;

	if (!pool || pool->limits.n == 0 || !row->claim_namespace)
		return 0;
	words = xstrdup(row->own_parameters ? row->own_parameters : "");
	for (const char *word = strtok_r(words, " ", &rest); word;
		word = strtok_r(NULL, " ", &rest))
		strlist_add(&own, word);
	if (interface.address_pool || interface.addressing.v == ADDRESSING_DHCP)
		interface.addresses.n =
			strlist_has(&own, "interface.addresses") && interface.addresses.n > 1;
	config.interface = &interface;
	r = limits_check(pool, &use, err);
	strlist_fini(&own);
	return r;
}
