/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/allocations/address_rivals.h"

#include <string.h>

#include "statd/addresses/claim_defaults.h"
#include "statd/allocations/addresses.h"
#include "statd/allocations/rows.h"
#include "statd/plan/claim_follow.h"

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
	return (row->config->vlan.v == other->config->vlan.v &&
		       str_equal(learnt_of(row->config)->address_space,
			       learnt_of(other->config)->address_space)) ||
	       (strcmp(row->pod_uid, other->pod_uid) == 0 &&
		       str_equal(vrf_of(row), vrf_of(other)));
}

/* A leased address that no link has is used again only after a server was asked, which may have given it away. */
static bool is_only_remembered(const struct alloc_row *row, const struct rec_ip *address)
{
	return str_equal(row->leased, address->text) && !row->is_lease_new.v &&
	       (config_withholds_lease(row->config) || !row_was_attached(row));
}

void row_rival_addresses(const struct statd *s, const struct alloc_row *row, struct strlist *to)
{
	FOR_EACH_ALLOC_ROW (other, &s->tables)
		FOR_EACH_ADDRESS (option, other->config)
			if (is_rival(row, other) && to->n < REC_MAX_ITEMS &&
				!is_only_remembered(other, option->address))
				strlist_add(to, option->address->text);
}

static bool has_address(const struct alloc_row *row, struct ip ip)
{
	FOR_EACH_ADDRESS (option, row->config)
		if (ip_compare(ip_of(&option->address->prefix), ip) == 0 &&
			!is_only_remembered(row, option->address))
			return true;
	return false;
}

const struct alloc_row *row_find_rival(
	const struct statd *s, const struct alloc_row *row, const char *address)
{
	struct ip ip = {};

	(void)ip_parse(address, &ip);
	FOR_EACH_ALLOC_ROW (other, &s->tables)
		if (has_address(other, ip) && is_rival(row, other))
			return other;
	return NULL;
}

/* The other device's claim may be another tenant's, so only the device is named. */
[[nodiscard]] static int check_unique(const struct statd *s, const struct alloc_row *row,
	const char *address, struct err *err)
{
	const struct alloc_row *rival = row_find_rival(s, row, address);
	cleanup_free char *source = row_address_source(s, row);

	if (!rival)
		return 0;
	return err_set(err, ERR_BUSY, "%s has given %s, which device %s has already", source,
		address, rival->device_name);
}

void row_set_offer(struct alloc_row *row, const struct address_result *offer)
{
	if (row->offer)
		rec_fini(&rec_address_result, row->offer);
	row->offer = xrealloc(row->offer, 1, sizeof(*row->offer));
	rec_copy(&rec_address_result, row->offer, offer);
}

int row_learn(const struct statd *s, struct alloc_row *row, const struct address_result *result,
	enum address_origin origin, struct err *err)
{
	cleanup_free char *name = row_address_source(s, row);
	struct address_source source;

	for (size_t i = 0; i < result->addresses.n; i++)
		if (check_unique(s, row, result->addresses.v[i], err) < 0)
			return -1;
	row_set_offer(row, result);
	if (config_add_addresses(row->config, &result->addresses, origin, err) < 0)
		return -1;
	source = source_of_row(&s->config.spec, row);
	if (routes_fit_source(&source, row->config))
		routes_describe(&source, NULL, row->config);
	routes_describe_mtu(result, row->config);
	return config_check_routers(row->config, name, err);
}
