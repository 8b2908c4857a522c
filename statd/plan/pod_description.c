/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/pod_description.h"

#include "common/base/siphash.h"
#include "statd/addresses/link_sysctls.h"
#include "statd/claims/claim_bond.h"
#include "statd/plan/claim_guard.h"
#include "statd/plan/claim_lease.h"
#include "statd/plan/claim_limits.h"

struct describing {
	const struct pool_list *pools;
	const struct tables *tables;
	const struct alloc_row *row;
	struct row_filter wanted;
	struct pod_table *to;
};

/* --- the tables of a link ----------------------------------------------------------------- */

const char *pod_table_link(
	const struct alloc_row *row, enum pod_table_kind kind, char out[static BOND_NAME_SIZE])
{
	if (!(TABLE_BIT(kind) & TABLES_OF_LINK))
		return NULL;
	return config_is_member(row->config) && kind != POD_TABLE_GUARD
		       ? config_member_name(row->config, out)
		       : plan_if_name(row->config, row->prepared);
}

/* An address whose lease is over may be another host's. */
static void add_configured(const struct alloc_row *row, size_t max, struct strlist *to)
{
	FOR_EACH_ADDRESS (address, row->config)
		if (to->n < max && !(lease_is_over(row) &&
					   config_withholds(row->config, address->address)))
			strlist_add_once(to, address->address->text);
}

/* The only source that the link's frames may have, if nothing else of them is checked; else NULL. A virtual machine
 * takes the configured address, and its launcher may give the link another one. */
static char *only_mac(const struct describing *k, const struct alloc_row *row)
{
	if (k->wanted.anti_spoofing.v != GUARDS_MAC)
		return NULL;
	if (config_is_member(row->config) &&
		row->config->bond->fail_over_mac.v == BOND_MAC_OF_ACTIVE)
		return NULL; /* it changes with each failover */
	return xstrdup_opt(config_mac(row->config) ? config_mac(row->config) : row->mac);
}

/* A veth on a bridge is meant for guests behind a bridge in the pod, whose frames no filter could examine. */
static void describe_bridged(const struct describing *k)
{
	if (k->row->link && alloc_row_is_on_bridge(k->row) &&
		(k->wanted.rules.set || k->wanted.anti_spoofing.set))
		k->to[POD_TABLE_BRIDGED].bridged =
			NEW(struct netns_bridged, k->row->link->ifindex,
				k->wanted.rules.set ? NULL : only_mac(k, k->row));
}

/* A socket can be bound to a member of a bond. */
static void describe_filter(const struct describing *k)
{
	const struct alloc_row *row = k->row;
	const struct pool *pool = pool_find(k->pools, row->logical_pool);
	struct pod_table *table = &k->to[POD_TABLE_FILTER];
	char member[BOND_NAME_SIZE];
	struct netns_filter *r;

	if (!k->wanted.rules.set || table->is_kept.v)
		return;
	r = table->filter = xcalloc(1, sizeof(*r));
	if (pool && packet_filter_field(&pool->packets))
		LIST_ADD(&r->filters, pool->packets);
	if (row->config && packet_filter_field(&row->config->packets))
		LIST_ADD(&r->filters, row->config->packets);
	if (table->link)
		strlist_add(&r->links, plan_if_name(row->config, row->prepared));
	for (int64_t i = 0; row->config && config_is_member(row->config) &&
			    i < row->config->learnt->members.v;
		i++)
		strlist_add(&r->links, bond_member_name(row->config->pod_if_name, i, member));
	/* a VRF's addresses are unknown outside of it, and its own packets do not come by the loopback */
	if (config_interface(row->config)->vrf)
		return;
	add_configured(bond_first_row(k->tables, k->row), MAX_LINK_ADDRESSES, &r->addresses);
	for (size_t i = 0; i < row->addresses.n; i++)
		strlist_add_once(&r->addresses, row->addresses.v[i]);
}

/* The hook of a member's table is on the bond and on that member. */
static void describe_frames(const struct describing *k)
{
	const struct netns_filter *filter = k->to[POD_TABLE_FILTER].filter;
	struct pod_table *table = &k->to[POD_TABLE_FRAMES];
	bool has_egress = false;

	for (size_t i = 0; filter && i < filter->filters.n; i++)
		has_egress |= filter->filters.v[i].egress.v != NULL;
	if (!has_egress || !table->link)
		return;
	table->frames = xcalloc(1, sizeof(*table->frames));
	strlist_add(&table->frames->links, filter->links.v[0]);
	strlist_add_once(&table->frames->links, table->link);
	LIST_FOR_EACH (const struct packet_filter, each, &filter->filters)
		LIST_ADD(&table->frames->filters,
			(struct packet_filter){.egress = each->egress});
}

/* With `plain`, the answers for all addresses in one subnet leave by one link. An address that a claim has chosen counts only on
 * the wire on which it was probed: on another one it may be a host's. */
static void add_siblings(
	const struct describing *k, const struct alloc_row *row, struct strlist *to)
{
	FOR_EACH_ALLOC_ROW_WITH (other, k->tables, ALLOC_BY_POD, row->pod_uid)
		if (*row->pod_uid && other != row && other->config && row->config &&
			(links_share_wire(row, other) ||
				(configs_share_subnet(row->config, other->config) &&
					!row_claim_sets(other, "interface.addresses"))))
			add_configured(other, NETNS_MAX_SOURCES, to);
}

/* All members of a bond have the same table. */
static void describe_guard(const struct describing *k)
{
	const struct alloc_row *row = bond_first_row(k->tables, k->row);
	const bool is_default = row->is_guarded.v && k->wanted.anti_spoofing.v != GUARDS_ALL;
	struct netns_guard *r;

	if (k->to[POD_TABLE_GUARD].is_kept.v ||
		(!is_default && !k->wanted.anti_spoofing.set && !filter_bandwidth(row).set))
		return;
	r = k->to[POD_TABLE_GUARD].guard = NEW(struct netns_guard,
		.bits_per_s = filter_bandwidth(row), .only_mac = only_mac(k, row));
	if (row->link && !config_is_member(row->config))
		r->ifindex = row->link->ifindex;
	if (!is_default && (!k->wanted.anti_spoofing.set || r->only_mac))
		return;
	r->anti_spoofing = (struct rec_bool){true, true};
	r->is_default = (struct rec_bool){is_default, is_default};
	/* netclaim renews a guest's lease from that address */
	if (is_default && row->is_bridged.v)
		r->guest_mac = xstrdup_opt(
			config_mac(row->config) ? config_mac(row->config) : row->mac);
	r->autoconf = (struct rec_bool){link_has_autoconf(row), true};
	add_configured(row, NETNS_MAX_SOURCES, &r->addresses);
	if (config_interface(row->config)->addressing.v == ADDRESSING_INHERIT)
		strlist_add_all(&r->addresses, &row->addresses);
	for (size_t i = 0; row->config && i < row->config->neighbors.n; i++)
		if (row->config->neighbors.v[i].proxy.v)
			strlist_add(
				&r->addresses, row->config->neighbors.v[i].destination->text);
	add_siblings(k, row, &r->addresses);
}

/* --- the answers of UDP servers ----------------------------------------------------------- */

/* With sourceRoutingOnly the kernel would answer a multicast by eth0. The link's first address of the
 * family is used instead. Beyond MAX_ANSWER_ADDRESSES, the kernel chooses the source. */
static void add_answers_of(const struct alloc_row *row, struct udp_answers *to)
{
	const bool is_source_only = config_interface(row->config)->source_routing_only.v;
	bool has_family[2] = {false, false};

	if (!row->answers || to->addresses.n + row->answers->addresses.n > MAX_ANSWER_ADDRESSES)
		return;
	for (size_t i = 0; i < row->answers->addresses.n; i++)
		strlist_add_once(&to->addresses, row->answers->addresses.v[i]);
	for (size_t i = 0; is_source_only && i < row->addresses.n; i++) {
		const struct ip_prefix ip = ip_prefix_from(row->addresses.v[i]);

		if (!has_family[ip_prefix_is_v6(&ip)] &&
			strlist_has(&to->addresses, ip_address_text(&ip).s))
			strmap_set(&to->links, ip_address_text(&ip).s, row->pod_if_name);
		has_family[ip_prefix_is_v6(&ip)] = true;
	}
}

/* Each link changes the direct peers of the others. So a manager reports those of the whole pod, and the last report counts.
 * NULL: the pod's table has no address. */
static const struct udp_answers *last_report(
	const struct tables *tables, const char *sandbox_id)
{
	const struct udp_answers *last = NULL;
	bool has_address = false;

	FOR_EACH_ALLOC_ROW_WITH (row, tables, ALLOC_BY_SANDBOX, sandbox_id) {
		if (!row->answers)
			continue;
		has_address |= row->answers->addresses.n > 0;
		if (!last || row->answers->revision.v > last->revision.v)
			last = row->answers;
	}
	return has_address ? last : NULL;
}

void row_take_answers(
	const struct tables *tables, struct alloc_row *row, const struct udp_answers *reported)
{
	static const struct udp_answers none;
	const struct udp_answers *last = last_report(tables, row->sandbox_id),
				 *own = row->answers ? row->answers : &none;
	const int64_t revision = MAX(own->revision.v, last ? last->revision.v : 0) + 1;

	if (strlist_has_same(&own->addresses, &reported->addresses) &&
		(last ? strmap_equal(&last->direct, &reported->direct)
		      : reported->addresses.n == 0))
		return;
	if (!row->answers)
		row->answers = xcalloc(1, sizeof(*row->answers));
	rec_fini(&rec_udp_answers, row->answers);
	rec_copy(&rec_udp_answers, row->answers, reported);
	row->answers->revision = (struct rec_int){revision, true};
}

/* --- a pod is no router ------------------------------------------------------------------- */

static bool has_source(const struct device_config *config, const struct route_option *route)
{
	const struct interface_options *options = config_interface(config);

	LIST_FOR_EACH (const struct address_option, own, &options->addresses)
		if (route->source ? ip_address_equal(
					    &own->address->prefix, &route->source->prefix)
				  : rec_ip_is_v6(own->address) == route_is_ipv6(route))
			return true;
	return options->addressing.v == ADDRESSING_INHERIT ||
	       (options->addressing.v == ADDRESSING_SLAAC && route_is_ipv6(route));
}

/* Whether a route of the link may send from the address of eth0. The answers then arrive on the link. */
static bool borrows_source(const struct device_config *config)
{
	for (size_t i = 0; config && i < config->routes.n; i++)
		if (!has_source(config, &config->routes.v[i]))
			return true;
	return false;
}

/* Sysctls enforce most of that (statd/addresses/link_sysctls.c), and the fence does the rest. */
static bool needs_fence(const struct alloc_row *row)
{
	return link_is_wired(row) && !config_forwards(row->config) &&
	       !config_interface(row->config)->plain.v;
}

bool pod_stops_ipv6_forwarding(const struct tables *tables, const struct alloc_row *row)
{
	if (!link_is_wired(row) || !config_interface(row->config)->plain.v)
		return false;
	FOR_EACH_ALLOC_ROW_WITH (other, tables, ALLOC_BY_POD, row->pod_uid)
		if (config_forwards(other->config))
			return false;
	return true;
}

/* --- all ---------------------------------------------------------------------------------- */

static void sort_texts(struct strlist *list)
{
	if (list->n > 0)
		qsort((void *)list->v, list->n, sizeof(*list->v), str_compare_p);
}

static void describe_whole_pod(const struct describing *k, const struct alloc_row *without)
{
	const struct udp_answers *last = last_report(k->tables, k->row->sandbox_id);
	struct udp_answers answers = {};
	struct netns_fence fence = {};

	FOR_EACH_ALLOC_ROW_WITH (row, k->tables, ALLOC_BY_SANDBOX, k->row->sandbox_id) {
		if (row == without)
			continue;
		add_answers_of(row, &answers);
		if (!row->pod_if_name || !needs_fence(row))
			continue;
		strlist_add(&fence.not_forwarding, row->pod_if_name);
		if (!borrows_source(row->config))
			strlist_add(&fence.not_for_eth0, row->pod_if_name);
	}
	for (size_t i = 0; answers.addresses.n > 0 && i < last->direct.n; i++)
		strmap_set(&answers.direct, last->direct.v[i].key, last->direct.v[i].value);
	sort_texts(&answers.addresses);
	sort_texts(&fence.not_forwarding);
	sort_texts(&fence.not_for_eth0);
	if (answers.addresses.n > 0)
		k->to[POD_TABLE_ANSWERS].answers = xmemdup(&answers, sizeof(answers));
	if (fence.not_forwarding.n > 0)
		k->to[POD_TABLE_FENCE].fence = xmemdup(&fence, sizeof(fence));
}

/* A receive queue may have the name of another claim's link. */
unsigned tables_concerning(const struct alloc_row *row)
{
	return (manager_type_parse(row->manager)->moves_link ? TABLES_OF_LINK : 0) |
	       (row->answers && row->answers->addresses.n > 0 ? TABLE_BIT(POD_TABLE_ANSWERS)
							      : 0) |
	       (needs_fence(row) ? TABLE_BIT(POD_TABLE_FENCE) : 0);
}

/* netnsd reads the MAC address, the members and the kernel's own addresses from the link. A link that is down has no link-local
 * address yet. */
static void add_facts_of_link(const struct alloc_row *row, struct buf *to)
{
	buf_printf(to, " %d %lld %s", row->attached_ms.set,
		row->link ? (long long)row->link->ifindex.v : 0, row->mac ? row->mac : "");
	for (size_t i = 0; i < row->addresses.n; i++)
		buf_printf(to, " %s", row->addresses.v[i]);
}

/* A pool's filter may be large, and has a hash already. */
static uint64_t digest_of(const struct describing *k, struct pod_table table)
{
	struct netns_filter **rules = table.frames ? &table.frames : &table.filter;
	struct netns_filter filter = *rules ? **rules : (struct netns_filter){};
	const bool has_hook = table.guard || table.frames;
	cleanup_buf struct buf facts = BUF_INIT;

	if (!pod_table_has_rules(&table))
		return table.is_kept.v;
	if (*rules) {
		buf_printf(&facts, "%lld %lld", (long long)k->wanted.rules.v,
			k->row->config ? (long long)packet_filter_hash(&k->row->config->packets)
				       : 0);
		filter.filters = (struct netns_filter){}.filters;
		*rules = &filter;
	}
	if (table.frames && k->row->link)
		buf_printf(&facts, " %lld", (long long)k->row->link->ifindex.v);
	if (table.guard && table.guard->anti_spoofing.v && !config_is_member(k->row->config))
		add_facts_of_link(k->row, &facts);
	if (has_hook)
		FOR_EACH_BOND_ROW (member, k->tables, k->row)
			add_facts_of_link(member, &facts);
	rec_pack(&rec_pod_table, &table, &facts);
	return siphash_stable(facts.data, facts.len);
}

/* Protection fails closed: without its pool, a link keeps the tables that cannot be described. */
void pod_describe(const struct pool_list *pools, const struct tables *tables,
	const struct alloc_row *row, bool has_left, struct pod_description *ret)
{
	const struct describing k = {
		pools, tables, row, filter_wanted(pools, tables, row), ret->tables};
	char member[BOND_NAME_SIZE];

	for (enum pod_table_kind kind = 0; kind < POD_TABLE_MAX; kind++)
		ret->tables[kind] = (struct pod_table){.kind = {kind, true},
			.link = xstrdup_opt(pod_table_link(row, kind, member))};
	if (!has_left && filter_is_unknown(pools, row) && k.wanted.rules.set) {
		ret->tables[POD_TABLE_FILTER].is_kept = ret->tables[POD_TABLE_FRAMES].is_kept =
			(struct rec_bool){k.wanted.rules.v != RULES_OF_CLAIM, true};
		ret->tables[POD_TABLE_GUARD].is_kept = (struct rec_bool){
			k.wanted.rules.v == 0 && !k.wanted.anti_spoofing.set, true};
	}
	if (!has_left) {
		describe_bridged(&k);
		describe_filter(&k);
		describe_guard(&k);
		describe_frames(&k);
	}
	if (row->sandbox_id)
		describe_whole_pod(&k, has_left ? row : NULL);
	for (enum pod_table_kind kind = 0; kind < POD_TABLE_MAX; kind++)
		ret->digests[kind] = digest_of(&k, ret->tables[kind]);
}

void pod_description_fini(struct pod_description *d)
{
	if (d->tables[POD_TABLE_FILTER].filter)
		d->tables[POD_TABLE_FILTER].filter->filters.n = 0;
	if (d->tables[POD_TABLE_FRAMES].frames)
		d->tables[POD_TABLE_FRAMES].frames->filters.n = 0;
	ARRAY_FOR_EACH (struct pod_table, table, d->tables, POD_TABLE_MAX)
		rec_fini(&rec_pod_table, table);
}

struct pod_tables pod_tables_of(const struct pod_description *d, unsigned kinds,
	struct pod_table room[static POD_TABLE_MAX])
{
	struct pod_tables list = {};

	for (enum pod_table_kind kind = 0; kind < POD_TABLE_MAX; kind++)
		if (kinds & TABLE_BIT(kind))
			room[list.n++] = d->tables[kind];
	list.v = list.n > 0 ? room : NULL;
	return list;
}
