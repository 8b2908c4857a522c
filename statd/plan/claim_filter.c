/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/claim_filter.h"

#include "common/base/quantity.h"
#include "statd/claims/claim_bond.h"
#include "statd/plan/claim_guard.h"

static const char *field_of_claim(const struct device_config *config)
{
	return config ? packet_filter_field(&config->packets) : NULL;
}

int filter_fits(const struct pool *pool, const struct manager_type *manager,
	const struct device *device, const struct device_config *config, bool is_by_multus,
	struct err *err)
{
	const struct ipvlan_options *ipvlan = config_interface(config)->ipvlan;
	cleanup_free char *mode = NULL;
	const char *why;

	if (!field_of_claim(config) && !pool_filter_field(pool))
		return 0;
	mode = packed_text(device->attributes, ATTRIBUTE_IPVLAN_MODE, "string");
	why = packet_path_why_unfiltered(
		&(struct packet_path){
			.kind = manager->kind_of ? manager->kind_of(device, config)
						 : manager->kinds,
			.is_by_multus = is_by_multus,
			.has_rdma = config && config->rdma.v,
			.is_l3s = str_equal(mode, "l3s") ||
				  (ipvlan && ipvlan->mode.v == IPVLAN_L3S),
		},
		pool);
	if (!why)
		return 0;
	if (field_of_claim(config))
		return err_field(err, "parameters.%s: cannot be enforced, because %s",
			field_of_claim(config), why);
	return err_set(err, ERR_INVALID, "%s has %s, which cannot be enforced, because %s",
		pool_title(pool).s, pool_filter_field(pool), why);
}

int filter_fits_row(const struct pool_list *pools, const struct alloc_row *row, struct err *err)
{
	if (guard_fits_row(row, err) < 0)
		return -1;
	return filter_fits(pool_find(pools, row->logical_pool),
		manager_type_parse(row->manager), row->prepared, row->config,
		row->multus != NULL, err);
}

bool filter_is_unknown(const struct pool_list *pools, const struct alloc_row *row)
{
	return learnt_of(row->config)->pool_filters.v && !pool_find(pools, row->logical_pool);
}

struct row_filter filter_of_row(const struct alloc_row *row)
{
	return row->filter ? *row->filter : (struct row_filter){};
}

static int64_t guards_of(const struct pool_list *pools, const struct alloc_row *row)
{
	const struct pool *pool = pool_find(pools, row->logical_pool);

	if (filter_is_unknown(pools, row) && filter_of_row(row).anti_spoofing.set)
		return learnt_of(row->config)->guards_only_mac.v ? GUARDS_MAC : GUARDS_ALL;
	return pool_guards(pool);
}

/* A bond has one table for its sources, with the strictest check that the pool of any member asks for. */
struct row_filter filter_wanted(
	const struct pool_list *pools, const struct tables *tables, const struct alloc_row *row)
{
	const struct pool *pool = pool_find(pools, row->logical_pool);
	int64_t guards = guards_of(pools, row);
	struct row_filter wanted = {};

	FOR_EACH_BOND_ROW (member, tables, row)
		if (guards != GUARDS_ALL && guards_of(pools, member))
			guards = guards_of(pools, member);
	wanted.anti_spoofing = (struct rec_int){guards, guards != 0};
	if (pool && pool->packets_hash)
		wanted.rules = (struct rec_int){pool->packets_hash, true};
	else if (filter_is_unknown(pools, row) && (!row->filter || row->filter->rules.set))
		wanted.rules = (struct rec_int){filter_of_row(row).rules.v, true};
	else if (field_of_claim(row->config))
		wanted.rules = (struct rec_int){RULES_OF_CLAIM, true};
	return wanted;
}

struct rec_int filter_bandwidth(const struct alloc_row *row)
{
	const char *booked = strmap_get(&row->consumed_capacity, CAPACITY_BANDWIDTH);
	struct quantity bits;
	struct err err;

	if (!booked || !manager_type_parse(row->manager)->moves_link ||
		quantity_parse(booked, &bits, &err) < 0 || bits.whole < 8 ||
		bits.whole > INT64_MAX)
		return (struct rec_int){};
	return (struct rec_int){(int64_t)bits.whole, true};
}

bool filter_is_behind(
	const struct pool_list *pools, const struct tables *tables, const struct alloc_row *row)
{
	const struct row_filter wanted = filter_wanted(pools, tables, row),
				known = filter_of_row(row);
	const struct rec_bool guard = guard_wanted(pools, row);

	return !rec_equal(&rec_row_filter, &wanted, &known) || guard.v != row->is_guarded.v ||
	       guard.set != row->is_guarded.set;
}
