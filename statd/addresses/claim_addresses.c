/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/addresses/claim_addresses.h"

#include <inttypes.h>
#include <string.h>

#include "common/record/check.h"
#include "common/record/json_member.h"
#include "common/wire/api_front.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/addresses/claim_routes.h"
#include "statd/addresses/pool_subnets.h"

#define CURE_OF_FULL_POOL "Give the network more addresses, or end a pod that has one."

static const char *why_no_more(const struct address_use *use)
{
	if (use->has_hidden_fields)
		return "the node cannot ask for more while the API server hides fields of its configuration; 'kubectl netclaim status' says what to do";
	return "the node has asked for more; if this lasts, check that netclaim-operator runs, and run 'kubectl netclaim networks'";
}

/* An IPv6 address skips duplicate address detection, which takes a second: its source gives it to only one pod. */
int config_add_addresses(struct device_config *config, const struct strlist *addresses, enum address_origin origin, struct err *err)
{
	struct interface_options *i = config->interface;

	if (i->addresses.n + addresses->n > MAX_LINK_ADDRESSES)
		return err_field(err,
			"parameters.interface.addresses: an interface has at most %d addresses, and %zu would come from %s",
			MAX_LINK_ADDRESSES, addresses->n, i->address_pool ? i->address_pool : "DHCP");
	for (size_t n = 0; n < addresses->n; n++) {
		struct rec_ip *address = rec_ip_new(addresses->v[n]);
		const bool v6 = rec_ip_is_v6(address);

		LIST_ADD(&i->addresses, (struct address_option){.address = address, .no_dad = {v6, v6}});
		config_set_origin(config, address, origin);
	}
	return 0;
}

const char *config_address_space(const struct address_pool_list *pools, const struct device_config *config)
{
	const char *name = config_interface(config)->address_pool;
	const struct address_pool *pool = address_pool_find(pools, name);

	return pool ? pool->address_space : name ? learnt_of(config)->address_space : NULL;
}

void config_take_address_space(const struct address_pool *pool, struct device_config *config)
{
	if (pool && !str_equal(pool->address_space, learnt_of(config)->address_space))
		str_replace(&config_learnt(config)->address_space, pool->address_space);
}

/* --- ranges ------------------------------------------------------------------------------- */

void address_turns_fini(struct address_turns *turns)
{
	strmap_fini(&turns->last);
	address_wants_fini(&turns->wants);
	freed_fini(&turns->freed);
	remembered_fini(&turns->remembered);
	taken_addresses_fini(&turns->taken);
}

static void add_address(struct ip_set *to, const struct rec_ip *address)
{
	if (address)
		ip_set_append(to, (struct ip_span){ip_of(&address->prefix), ip_of(&address->prefix)});
}

static void add_addresses(struct ip_set *to, const struct device_config *config)
{
	FOR_EACH_ADDRESS (option, config)
		add_address(to, option->address);
}

static void add_gateways(struct ip_set *to, const struct address_source *source, const struct device_config *config)
{
	const struct address_pool *pool = source->pool;
	struct ip ip;

	for (size_t i = 0; source->network && i < source->network->gateways.n; i++)
		if (ip_parse(source->network->gateways.v[i], &ip))
			ip_set_append(to, (struct ip_span){ip, ip});
	for (size_t i = 0; i < pool->routes.n; i++)
		add_address(to, pool->routes.v[i].gateway);
	for (size_t i = 0; i < config->routes.n; i++)
		add_address(to, config->routes.v[i].gateway);
	pool_append_gateways(pool, to);
	ip_set_sort(to);
}

/* The operator enlarges a part only if it has no unused address. */
static void keep_gateways(struct address_turns *turns, const struct address_source *source, const struct device_config *config)
{
	ip_set_fini(&turns->taken.gateways);
	add_gateways(&turns->taken.gateways, source, config);
}

static bool is_same_row(const struct alloc_row *a, const struct alloc_row *b)
{
	return b && strcmp(a->claim_uid, b->claim_uid) == 0 && strcmp(a->device_name, b->device_name) == 0 &&
	       str_equal(a->share_id, b->share_id);
}

/* A link without an address pool may be on any network, so its static addresses count in every space. */
static bool shares_space(const struct address_pool_list *pools, const struct device_config *config, const char *space)
{
	return !config_interface(config)->address_pool || str_equal(config_address_space(pools, config), space);
}

const struct rec_ip *rows_shared_address(const struct address_pool_list *pools, const struct alloc_row *row, const struct alloc_row *other)
{
	FOR_EACH_ADDRESS (own, row->config)
		FOR_EACH_ADDRESS (its, other->config)
			if (ip_compare(ip_of(&own->address->prefix), ip_of(&its->address->prefix)) == 0 &&
				config_origin(row->config, own->address) == ORIGIN_RANGE &&
				shares_space(pools, other->config, config_address_space(pools, row->config)))
				return own->address;
	return NULL;
}

static void add_given(struct ip_set *to, const struct address_use *use)
{
	struct ip ip;

	for (size_t i = 0; i < use->given->n; i++)
		if (ip_parse(use->given->v[i], &ip))
			ip_set_append(to, (struct ip_span){ip, ip});
}

/* The devices of one pod have different addresses even in different address spaces. */
static void list_in_use(const struct address_pool_list *pools, const struct tables *tables, const struct address_use *use,
	const struct device_config *own, struct ip_set *ret)
{
	const char *space = config_address_space(pools, own);

	FOR_EACH_ALLOC_ROW (row, tables)
		if (!is_same_row(row, use->replaced) &&
			(shares_space(pools, row->config, space) || str_equal(row->pod_uid, use->owner.pod_uid)))
			add_addresses(ret, row->config);
	add_given(ret, use);
	add_addresses(ret, own);
	ip_set_sort(ret);
}

static bool is_for_any_pod(const struct address_range *range, bool v6)
{
	return !range->stateful_set && rec_ip_is_v6(range->subnet) == v6;
}

/* The owner's last address, or with NULL the one that was freed first. The caller frees it; NULL: there is none. */
static char *freed_address(const struct address_range *range, const struct ip_set *excluded,
	const struct address_owner *owner, const struct freed_addresses *freed)
{
	cleanup_ip_set struct ip_set unused = address_range_set(range);
	char text[IP_TEXT_SIZE];
	struct ip ip = {};

	ip_set_remove(&unused, excluded);
	if (owner ? !freed_find_own(freed, owner, &unused, &ip) : !freed_find_oldest(freed, &unused, &ip))
		return NULL;
	return xasprintf("%s%s", ip_format(ip, text), strchr(range->subnet->text, '/'));
}

/* The next address of the first range that has one, which the caller frees; NULL: there is none. Those
 * that were freed come last, because their owners may return. */
static char *next_address(const struct address_pool *pool, bool v6, const struct ip_set *excluded, struct address_turns *turns)
{
	cleanup_ip_set struct ip_set not_new = {};

	freed_list(&turns->freed, &not_new);
	ip_set_add(&not_new, excluded);
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges) {
		char *address;

		if (!is_for_any_pod(range, v6))
			continue;
		address = address_range_next(range, &not_new, strmap_get(&turns->last, range->subnet->text));
		if (!address)
			address = freed_address(range, excluded, NULL, &turns->freed);
		if (!address)
			continue;
		strmap_set(&turns->last, range->subnet->text, address);
		return address;
	}
	return NULL;
}

/* The address that is remembered for a command, or with NULL the one that another name gives up first. The caller frees it; NULL:
 * there is none. */
static char *remembered_address(const struct address_pool *pool, bool v6, const struct ip_set *excluded,
	const struct address_owner *owner, const struct remembered *remembered)
{
	cleanup_ip_set struct ip_set unused = {};
	char text[IP_TEXT_SIZE];
	struct ip ip = {};

	if (remembered->entries.n == 0 || (owner && !str_equal(owner->namespace, RUN_NAMESPACE)))
		return NULL;
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges) {
		cleanup_ip_set struct ip_set all = address_range_set(range);

		if (is_for_any_pod(range, v6))
			ip_set_add(&unused, &all);
	}
	ip_set_remove(&unused, excluded);
	if (owner ? !remembered_find_own(remembered, owner->pod_claim_name, owner->request, pool->address_space, &unused, &ip)
		  : !remembered_find_oldest(remembered, pool->address_space, &unused, &ip))
		return NULL;
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges) {
		cleanup_ip_set struct ip_set all = address_range_set(range);

		if (ip_set_has(&all, ip))
			return xasprintf("%s%s", ip_format(ip, text), strchr(range->subnet->text, '/'));
	}
	return NULL;
}

/* Addresses that were taken earlier come last: they may be free by now. owner: NULL if its last address is no choice. */
static char *choose_address(const struct address_pool *pool, bool v6, const struct ip_set *in_use,
	const struct address_owner *owner, struct address_turns *turns)
{
	cleanup_ip_set struct ip_set avoided = {}, spared = {};
	char *address = NULL;

	ip_set_add(&avoided, in_use);
	taken_add_node(&turns->taken, &avoided);
	taken_add_answers(&turns->taken, pool->address_space, TAKEN_SKIP_MS, &avoided);
	remembered_list(&turns->remembered, pool->address_space, &spared);
	ip_set_add(&spared, &avoided);
	if (owner)
		address = remembered_address(pool, v6, &avoided, owner, &turns->remembered);
	LIST_FOR_EACH (const struct address_range, range, &pool->ranges)
		if (owner && !address && is_for_any_pod(range, v6))
			address = freed_address(range, &spared, owner, &turns->freed);
	if (!address)
		address = next_address(pool, v6, &spared, turns);
	if (!address)
		address = remembered_address(pool, v6, &avoided, NULL, &turns->remembered);
	if (!address)
		address = next_address(pool, v6, in_use, turns);
	return address;
}

/* One device that gets the addresses of a pool. */
struct pool_request {
	const struct address_pool_list *pools;
	const struct address_pool *pool;
	const struct address_use *use;
	const struct tables *tables;
	struct ip_set in_use;   /* by rows, by the claim, and as gateways */
	struct ip_set excluded; /* these, and the ranges of StatefulSets */
	struct address_turns *turns;
};

static void set_wanted(const struct pool_request *r, bool v6, bool is_lacking)
{
	address_wants_set(&r->turns->wants, r->pool, r->use->owner.namespace, r->use->owner.claim_name, v6, is_lacking);
}

static bool has_address_spaces(const struct address_pool_list *pools)
{
	LIST_FOR_EACH (const struct address_pool, pool, &pools->pools)
		if (pool->address_space)
			return true;
	return false;
}

/* See list_in_use(). */
static void block_addresses_of_pod(const struct pool_request *r)
{
	cleanup_ip_set struct ip_set of_pod = {};

	if (!has_address_spaces(r->pools))
		return;
	FOR_EACH_ALLOC_ROW (row, r->tables)
		if (str_equal(row->pod_uid, r->use->owner.pod_uid))
			add_addresses(&of_pod, row->config);
	add_given(&of_pod, r->use);
	ip_set_sort(&of_pod);
	address_wants_block(&r->turns->wants, r->pool, r->use->owner.namespace, r->use->owner.claim_name, &of_pod);
}

static const struct alloc_row *find_holder(const struct pool_request *r, struct ip ip)
{
	FOR_EACH_ALLOC_ROW (row, r->tables) {
		cleanup_ip_set struct ip_set held = {};

		add_addresses(&held, row->config);
		ip_set_sort(&held);
		if (ip_set_has(&held, ip) && shares_space(r->pools, row->config, r->pool->address_space))
			return row;
	}
	return NULL;
}

/* The row that has the node's only address of this pool and family; NULL if there are more addresses. */
static const struct alloc_row *find_sole_holder(const struct pool_request *r, bool v6, char out[static IP_TEXT_SIZE])
{
	cleanup_ip_set struct ip_set all = address_pool_set(r->pool), own = ip_set_of_family(&all, v6);

	if (ip_set_count(&own) != 1)
		return NULL;
	(void)ip_format(own.v[0].first, out);
	return find_holder(r, own.v[0].first);
}

/* The message becomes an Event, so it names no pod of another namespace. */
[[nodiscard]] static int refuse_full(const struct pool_request *r, bool v6, struct err *err)
{
	const char *shortage = text_at(r->use->shortages, r->pool->name);
	char address[IP_TEXT_SIZE];
	const struct alloc_row *holder = find_sole_holder(r, v6, address);
	cleanup_free char *who = NULL;

	if (!*shortage && r->use->has_operator && address_pool_is_divided(r->pool))
		shortage = why_no_more(r->use);
	if (holder && holder->pod_name && str_equal(holder->claim_namespace, r->use->owner.namespace))
		who = xasprintf(" (pod %s has %s)", holder->pod_name, address);
	(void)err_set(err, ERR_BUSY, "%s has no free %s address%s%s%s", address_pool_title(r->pool).s, v6 ? "IPv6" : "IPv4",
		who ? who : "", *shortage ? ": " : "", shortage);
	return *shortage ? -1 : err_advise(err, CURE_OF_FULL_POOL);
}

static const struct address_range *range_of_ordinal(const struct pool_request *r, bool v6)
{
	return address_pool_range_of_pod(r->pool, r->use->owner.namespace, r->use->owner.pod_name, v6);
}

[[nodiscard]] static int take_by_ordinal(
	const struct pool_request *r, const struct address_range *range, struct strlist *to, struct err *err)
{
	const char *pod_name = r->use->owner.pod_name;
	cleanup_ip_set struct ip_set all = address_range_set(range);
	cleanup_free char *address = NULL;
	const struct alloc_row *holder;
	int64_t ordinal = 0;
	struct ip ip = {};

	(void)pod_name_ordinal(pod_name, &ordinal);
	address = address_range_at(range, (uint64_t)ordinal);
	if (!address)
		return err_set(err, ERR_INVALID,
			"%s: the range of StatefulSet %s in %s has %" PRIu64 " addresses, and pod %s needs %" PRId64 ": raise its rangeEnd",
			address_pool_title(r->pool).s, range->stateful_set, range->subnet->text, ip_set_count(&all), pod_name, ordinal + 1);
	if (strlist_has(r->use->given, address))
		return err_set(err, ERR_INVALID,
			"%s has one address for pod %s, %s, and two of its devices ask for it: give each its own %s",
			address_pool_title(r->pool).s, pod_name, address, address_pool_title(r->pool).noun);
	(void)ip_parse(address, &ip);
	holder = ip_set_has(&r->in_use, ip) ? find_holder(r, ip) : NULL;
	if (holder && holder->pod_name && str_equal(holder->claim_namespace, r->use->owner.namespace) &&
		!str_equal(holder->pod_name, pod_name))
		return err_set(err, ERR_BUSY, "%s: pod %s waits for its address %s, which pod %s has. " CURE_OF_ORDINAL,
			address_pool_title(r->pool).s, pod_name, address, holder->pod_name);
	if (ip_set_has(&r->in_use, ip))
		return err_set(err, ERR_BUSY,
			"%s: pod %s waits for its address %s, which another device of this node or a gateway has",
			address_pool_title(r->pool).s, pod_name, address);
	strlist_add(to, address);
	return 0;
}

/* Adds an address of this family, if the pool has the family for this pod. */
[[nodiscard]] static int take_of_family(const struct pool_request *r, bool v6, struct strlist *to, struct err *err)
{
	const struct address_range *reserved = range_of_ordinal(r, v6);
	cleanup_free char *address = NULL;
	bool has_family = false;

	if (reserved)
		return take_by_ordinal(r, reserved, to, err);
	LIST_FOR_EACH (const struct address_range, range, &r->pool->ranges)
		has_family |= is_for_any_pod(range, v6);
	if (!has_family)
		return 0;
	address = choose_address(r->pool, v6, &r->excluded, &r->use->owner, r->turns);
	set_wanted(r, v6, !address);
	if (!address) {
		block_addresses_of_pod(r);
		return refuse_full(r, v6, err);
	}
	strlist_add(to, address);
	return 0;
}

/* An address by ordinal needs no part from the operator. */
[[nodiscard]] static int check_part(const struct pool_request *r, struct err *err)
{
	const struct strlist *subnets = &r->pool->without_part;
	bool needs_part = false;
	struct err why;

	for (size_t i = 0; i < subnets->n; i++) {
		if (range_of_ordinal(r, is_ipv6(subnets->v[i])))
			continue;
		set_wanted(r, is_ipv6(subnets->v[i]), true);
		needs_part = true;
	}
	if (!needs_part)
		return 0;
	if (*text_at(r->use->shortages, r->pool->name))
		return refuse_full(r, is_ipv6(subnets->v[0]), err);
	(void)address_pool_check_part(r->pool, &why);
	return err_set(err, ERR_BUSY, "%s: %s", why.message, why_no_more(r->use));
}

[[nodiscard]] static int take_from_ranges(const struct pool_request *r, struct device_config *config, struct strlist *ret, struct err *err)
{
	const struct address_pool *pool = r->pool;

	if (check_part(r, err) < 0 || take_of_family(r, false, ret, err) < 0 || take_of_family(r, true, ret, err) < 0)
		return -1;
	if (pool->ranges.n > 0 && ret->n == 0)
		return err_set(err, ERR_INVALID,
			"%s has only ranges of StatefulSets, such as %s, and this pod is of none of them: add a range without statefulSet",
			address_pool_title(pool).s, pool->ranges.v[0].stateful_set);
	if (config->interface->addresses.n + MAX(ret->n, 1u) > MAX_LINK_ADDRESSES)
		return err_field(err,
			"parameters.interface.addresses: an interface has at most %d addresses, and one is to come from %s",
			MAX_LINK_ADDRESSES, address_pool_title(pool).s);
	return config_add_addresses(config, ret, ORIGIN_RANGE, err);
}

[[nodiscard]] static int take_from_pool(const struct pool_request *r, const struct address_source *source, struct device_config *config,
	struct strlist *ret, struct err *err)
{
	if (address_pool_check_safe(r->pool, err) < 0 ||
		(!config_has_origin(config, ORIGIN_ANNOTATION) && take_from_ranges(r, config, ret, err) < 0))
		return -1;
	config_take_address_space(r->pool, config);
	routes_describe(source, NULL, config);
	return address_pool_has_ranges(r->pool) ? config_check_routers(config, address_pool_title(r->pool).s, err) : 0;
}

int claim_take_addresses(const struct address_pool_list *pools, const struct tables *tables,
	const struct address_use *use, struct address_turns *turns, struct device_config *config, struct err *err)
{
	const char *name = config_interface(config)->address_pool;
	const struct address_source source = address_source_of(pools, use->network, config);
	const struct address_pool *pool = source.pool;
	struct pool_request request = {.pools = pools, .pool = pool, .use = use, .tables = tables, .turns = turns};
	cleanup_strlist struct strlist taken = {};
	int rc;

	if (!name && config_interface(config)->addressing.v == ADDRESSING_DHCP)
		return 0;
	if (!name) {
		routes_describe(&source, NULL, config);
		if (!config_has_addresses(config))
			return config_check_routers(config, "the claim has no address, so it", err);
		return config_check_routers(config, use->network ? pool_title(use->network).s : "the claim", err);
	}
	if (!pool)
		return err_field(err,
			"parameters.interface.addressPool: the configuration of this node has no address pool \"%s\", and no such network with addresses", name);
	if (!pool->dhcp && config->learnt && config->learnt->client_mac)
		return err_field(err,
			"parameters.interface.stableMAC: an ipvlan interface has the address of its parent, so this has an effect only with DHCP, which %s does not have: remove it",
			address_pool_title(pool).s);
	if (config_driver(config) && (pool->dhcp || pool->ipam || pool->conflict_detection.v))
		return err_field(err,
			"parameters.interface.addressPool: %s has %s, which needs an interface, and a device on %s has none: use a range without it",
			address_pool_title(pool).s, pool->dhcp ? "dhcp" : pool->ipam ? "ipam" : "conflictDetection", config->driver);
	address_wants_expire(&turns->wants, pools, now_ms());
	if (pool->ranges.n > 0)
		list_in_use(pools, tables, use, config, &request.in_use);
	add_gateways(&request.in_use, &source, config);
	ip_set_add(&request.excluded, &request.in_use);
	address_pools_add_reserved(pools, pool->address_space, &request.excluded);
	rc = take_from_pool(&request, &source, config, &taken, err);
	if (rc < 0)
		keep_gateways(turns, &source, config);
	strlist_add_all(use->given, &taken);
	ip_set_fini(&request.in_use);
	ip_set_fini(&request.excluded);
	return rc;
}

/* Says who has the addresses of a family. If no pod has one, waiting for a pod's end would not help. */
[[nodiscard]] static int refuse_taken(const struct address_pool *pool, const struct rec_ip *tried, const struct ip_set *of_rows,
	const struct taken_addresses *taken, uint64_t search_ms, struct err *err)
{
	cleanup_ip_set struct ip_set all = address_pool_set(pool), ranges = ip_set_of_family(&all, rec_ip_is_v6(tried));
	cleanup_ip_set struct ip_set node = {}, of_pods = {}, of_node = {};
	cleanup_free char *answers = NULL, *needed = NULL;
	char first[IP_TEXT_SIZE];
	struct ip_span own = {ip_of(&tried->prefix), ip_of(&tried->prefix)};

	of_pods = ip_set_common(&ranges, of_rows);
	ip_set_remove(&of_pods, &(struct ip_set){&own, 1});
	taken_add_node(taken, &node);
	of_node = ip_set_common(&ranges, &node);
	if (of_node.n > 0)
		needed = xasprintf(", the node needs %" PRIu64 " of them as its own addresses or next hops, such as %s",
			ip_set_count(&of_node), ip_format(of_node.v[0].first, first));
	answers = taken_describe_answers(taken, pool->address_space, &ranges, search_ms);
	if (answers && ip_set_count(&ranges) == 1) {
		(void)err_set(err, ERR_CONFLICT, "%s has no free %s address, because another host has its only one: %s",
			address_pool_title(pool).s, rec_ip_is_v6(tried) ? "IPv6" : "IPv4", answers);
		return err_advise(err, "Change the address of that host, or that of the network.");
	}
	(void)err_set(err, of_pods.n > 0 ? ERR_BUSY : ERR_CONFLICT,
		"%s has no free %s address: pods have %" PRIu64 " of them%s%s%s", address_pool_title(pool).s,
		rec_ip_is_v6(tried) ? "IPv6" : "IPv4", ip_set_count(&of_pods), needed ? needed : "", answers ? ", " : "",
		answers ? answers : "");
	return err_advise(err, CURE_OF_FULL_POOL);
}

int claim_replace_address(const struct address_pool_list *pools, const struct tables *tables, struct address_turns *turns,
	const struct address_swap *swap, struct device_config *config, struct err *err)
{
	const struct address_source source = address_source_of(pools, swap->network, config);
	const struct address_pool *pool = source.pool;
	struct rec_ip **address = &config->interface->addresses.v[swap->at].address;
	cleanup_ip_set struct ip_set of_rows = {}, in_use = {};
	struct strlist none = {};
	cleanup_free char *other = NULL;

	list_in_use(pools, tables, &(struct address_use){.owner.pod_uid = swap->pod_uid, .given = &none}, config, &of_rows);
	ip_set_add(&in_use, &of_rows);
	add_gateways(&in_use, &source, config);
	address_pools_add_reserved(pools, pool->address_space, &in_use);
	taken_add_node(&turns->taken, &in_use);
	taken_add_answers(&turns->taken, pool->address_space, swap->search_ms, &in_use);
	other = choose_address(pool, rec_ip_is_v6(*address), &in_use, NULL, turns);
	address_wants_set(&turns->wants, pool, swap->namespace, swap->claim_name, rec_ip_is_v6(*address), !other);
	if (!other) {
		keep_gateways(turns, &source, config);
		return refuse_taken(pool, *address, &of_rows, &turns->taken, swap->search_ms, err);
	}
	config_set_origin(config, *address, ORIGIN_STATIC);
	free(*address);
	*address = rec_ip_new(other);
	config_set_origin(config, *address, ORIGIN_RANGE);
	routes_describe(&source, NULL, config);
	return config_check_routers(config, "the range of its address", err);
}

struct ip_set claim_pool_addresses(const struct address_pool_list *pools, const struct tables *tables)
{
	struct ip_set all = {};

	FOR_EACH_ALLOC_ROW (row, tables) {
		const char *name = config_interface(row->config)->address_pool;
		const struct address_pool *pool = address_pool_find(pools, name);
		const size_t first = all.n;

		if (name && !row->leased && !(pool && pool->node_local.v))
			add_addresses(&all, row->config);
		for (size_t i = first; i < all.n; i++)
			all.v[i].first.space = all.v[i].last.space = ip_space_of(config_address_space(pools, row->config));
	}
	ip_set_sort(&all);
	return all;
}

void claim_add_skipped(const struct address_pool_list *pools, const struct taken_addresses *taken, struct ip_set *to)
{
	LIST_FOR_EACH (const struct address_pool, pool, &pools->pools) {
		cleanup_ip_set struct ip_set ranges = address_pool_set(pool), all = {}, skipped = {};

		ip_set_add(&all, &taken->gateways);
		taken_add_node(taken, &all);
		taken_add_answers(taken, pool->address_space, TAKEN_SKIP_MS, &all);
		skipped = ip_set_common(&ranges, &all);
		if (!pool->node_local.v)
			ip_set_add_in_space(to, &skipped, ip_space_of(pool->address_space));
	}
}

int64_t claim_count_free(const struct address_pool *pool, const struct tables *tables, const struct taken_addresses *taken)
{
	cleanup_ip_set struct ip_set ranges = address_pool_set(pool), used = {};
	uint64_t fewest = ranges.n > 0 ? INT32_MAX : 0;

	FOR_EACH_ALLOC_ROW (row, tables)
		add_addresses(&used, row->config);
	add_gateways(&used, &(struct address_source){.pool = pool}, &(struct device_config){});
	taken_add_node(taken, &used);
	taken_add_answers(taken, pool->address_space, TAKEN_SKIP_MS, &used);
	for (int is_v6 = 0; is_v6 < 2; is_v6++) {
		cleanup_ip_set struct ip_set of_family = ip_set_of_family(&ranges, is_v6);
		const bool has_family = of_family.n > 0;

		ip_set_remove(&of_family, &used);
		if (has_family)
			fewest = MIN(fewest, ip_set_count(&of_family));
	}
	return (int64_t)fewest;
}
