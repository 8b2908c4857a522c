/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/status/address_notes.h"

#include <inttypes.h>

#include "statd/allocations/addresses.h"

#define MAX_NOTES 8 /* on addresses that two devices have */

static void note_pool(const struct address_pool *pool, const struct taken_addresses *taken,
	struct strlist *to)
{
	cleanup_ip_set struct ip_set ranges = address_pool_set(pool), of_node = {}, both = {};
	cleanup_free char *answers =
		taken_describe_answers(taken, pool->address_space, &ranges, TAKEN_SKIP_MS);
	char first[IP_TEXT_SIZE];

	taken_add_node(taken, &of_node);
	both = ip_set_common(&ranges, &of_node);
	if (both.n > 0)
		strlist_printf(to,
			"%s: its ranges have %" PRIu64
			" of the node's addresses and next hops, such as %s, which are skipped; set %s to addresses that no other host may get",
			address_pool_title(pool).s, ip_set_count(&both),
			ip_format(both.v[0].first, first),
			pool->is_network ? "range" : "rangeStart and rangeEnd");
	if (answers)
		strlist_printf(to, "%s: addresses of other hosts are skipped: %s",
			address_pool_title(pool).s, answers);
}

/* One address of one row. */
struct held_address {
	struct ip ip;
	int64_t vlan;
	const char *device;
};

static int compare_held(const void *left, const void *right)
{
	const struct held_address *a = left, *b = right;
	const int order = ip_compare(a->ip, b->ip);

	return order ? order : (a->vlan > b->vlan) - (a->vlan < b->vlan);
}

static void note_duplicates(const struct statd *s, struct strlist *to)
{
	cleanup_free struct held_address *all = NULL;
	size_t n = 0, max = 0, n_notes = 0;
	char text[IP_TEXT_SIZE];

	FOR_EACH_ALLOC_ROW (row, &s->tables)
		FOR_EACH_ADDRESS (option, row->config) {
			all = array_grown(all, n, &max, sizeof(*all));
			all[n] = (struct held_address){
				.vlan = row->config->vlan.v, .device = row->device_name};
			all[n].ip = ip_of(&option->address->prefix);
			all[n++].ip.space = ip_space_of(row_address_space(s, row));
		}
	if (n > 1)
		qsort(all, n, sizeof(*all), compare_held);
	for (size_t i = 1; i < n && n_notes < MAX_NOTES; i++) {
		if (compare_held(&all[i - 1], &all[i]) != 0 ||
			all[i - 1].device == all[i].device)
			continue;
		strlist_printf(to, "devices %s and %s both have the address %s",
			all[i - 1].device, all[i].device, ip_format(all[i].ip, text));
		n_notes++;
	}
}

static bool has_address_near(
	const struct alloc_row *row, const struct ip_prefix *gateway, const char **other)
{
	FOR_EACH_ADDRESS (option, row->config) {
		if (option->address->prefix.bits != gateway->bits)
			continue;
		if (ip_prefix_has(&option->address->prefix, gateway))
			return true;
		*other = option->address->text;
	}
	return false;
}

/* A network may have several subnets, so one pod that cannot use the gateway proves no mistake. */
static void note_unused_gateway(
	const struct statd *s, const struct pool *pool, const char *text, struct strlist *to)
{
	const struct ip_prefix gateway = ip_prefix_from(text);
	const char *other = NULL;

	if (ip_prefix_is_link_local(&gateway))
		return;
	FOR_EACH_ALLOC_ROW (row, &s->tables)
		if (str_equal(row->logical_pool, pool->name) &&
			has_address_near(row, &gateway, &other))
			return;
	if (other)
		strlist_printf(to,
			"%s: no pod uses its gateway %s, because that is not in the subnet of their addresses, such as %s; correct the gateway or the addresses",
			pool_title(pool).s, text, other);
}

void address_notes(const struct statd *s, struct strlist *to)
{
	const struct address_pool_list *pools = &s->config.spec.address_pools;

	for (size_t i = 0; i < pools->pools.n; i++)
		note_pool(&pools->pools.v[i], &s->address_turns.taken, to);
	LIST_FOR_EACH (const struct pool, pool, &s->config.spec.pools.pools)
		for (size_t i = 0; i < pool->gateways.n; i++)
			note_unused_gateway(s, pool, pool->gateways.v[i], to);
	note_duplicates(s, to);
}

void address_notes_missing_parts(const struct statd *s, struct lacks *to)
{
	struct err err;

	LIST_FOR_EACH (const struct address_pool, p, &s->config.spec.address_pools.pools) {
		if (address_pool_check_part(p, &err) == 0)
			continue;
		if (p->per_node.set || LIST_FIND(&s->address_turns.wants, pool, p->name))
			(void)lacks_add(to, "no-part", p->name, NULL,
				"%s; the status of the ClusterConfig says why", err.message);
		else if (!LIST_FIND(&s->config.spec.networks, name, p->name))
			(void)lacks_add(to, "no-part", p->name, NULL,
				"%s, and no pod waits for an address", err.message);
	}
}
