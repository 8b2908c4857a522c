/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An adapter delivers a frame from one of its VFs to another VF that has the destination address,
 * without sending it to the switch. If the standby member of an active-backup bond has the bond's
 * address, it so gets the frames of all pods on its port, and the bond discards them. Therefore the
 * members get different addresses where possible. Otherwise the bond accepts frames from its standby
 * members, at the price of receiving broadcasts once on each.
 */
#include "statd/claims/claim_bond.h"

#include <strings.h>

bool bond_is_same(const struct device_config *a, const struct device_config *b)
{
	return a && b && a->bond && b->bond && str_equal(a->pod_if_name, b->pod_if_name);
}

/* --- the members together ----------------------------------------------------------------- */

/* The parameters that belong to the bond, not to a member. */
static json_t *encode_shared(const struct device_config *c)
{
	struct bare_config shared;

	return rec_encode(&rec_parameters, parameters_select(c, SCOPES_IN_POD, &shared));
}

int bond_check_pair(const struct device_config *config, const struct device_config *other,
	const char *other_name, struct err *err)
{
	json_auto_t *a = encode_shared(config), *b = encode_shared(other);

	for (size_t i = 0; i < rec_parameters.n_fields; i++) {
		const char *name = rec_field_at(&rec_parameters, i)->name;
		const json_t *of_a = json_object_get(a, name), *of_b = json_object_get(b, name);

		if ((of_a || of_b) && !json_equal(of_a, of_b))
			return err_field(err,
				"parameters.%s: belongs to bond %s, and is another for its member %s: set it in one entry for all their requests",
				name, config->pod_if_name, other_name);
	}
	return 0;
}

int bond_refuse_single(const struct device_config *config, struct err *err)
{
	return err_field(err,
		"parameters.bond: bond %s has only one device, and needs at least two: set count, or give another request the same parameters",
		config->pod_if_name);
}

static bool has_changed(const struct plan *plan, const struct device_config *prepared)
{
	int64_t n = 0;

	for (size_t i = 0; i < plan->n_items; i++) {
		if (bond_is_same(&plan->items[i].config, prepared))
			return true;
		n += plan->items[i].reuse &&
		     bond_is_same(plan->items[i].reuse->config, prepared);
	}
	return n != prepared->learnt->members.v;
}

void plan_drop_changed_bonds(struct plan *plan)
{
	for (size_t i = 0; i < plan->n_items; i++) {
		const struct alloc_row *row = plan->items[i].reuse;
		cleanup_buf struct buf key = BUF_INIT;

		if (!row || !config_is_member(row->config) || !has_changed(plan, row->config))
			continue;
		schema_alloc_key(row->logical_pool, row->device_name, row->share_id, &key);
		strlist_add_once(&plan->stale, key.data);
	}
}

struct members {
	struct plan_item *items[BOND_MAX_MEMBERS];
	const char *ports[BOND_MAX_MEMBERS]; /* of virtual functions; NULL: it is none */
	size_t n;
	bool has_function;
};

static void find_members(
	struct plan *plan, const struct tables *tables, size_t first, struct members *ret)
{
	for (size_t i = first; i < plan->n_items && ret->n < BOND_MAX_MEMBERS; i++) {
		struct plan_item *item = &plan->items[i];
		const struct device_row *row = device_row_get(tables, item->result->device);

		if (!bond_is_same(&item->config, &plan->items[first].config))
			continue;
		ret->ports[ret->n] = row ? row->device->part_of : NULL;
		ret->has_function |= ret->ports[ret->n] != NULL;
		ret->items[ret->n++] = item;
	}
}

/* For a bond with a fixed MAC address, or whose members get that of the first. */
[[nodiscard]] static int check_ports(const struct members *m, struct err *err)
{
	for (size_t i = 0; i < m->n; i++)
		for (size_t k = 0; m->ports[i] && k < i; k++)
			if (str_equal(m->ports[i], m->ports[k]))
				return err_field(err,
					"parameters.bond: members %s and %s are functions of the same port: add a constraint with distinctAttribute",
					m->items[k]->result->device,
					m->items[i]->result->device);
	return 0;
}

static void make_member(struct device_config *config, size_t index, size_t n)
{
	struct device_config all = *config;
	struct bare_config own;

	if (index > 0) {
		rec_copy(&rec_device_config, config, config_of_member(&all, &own));
		rec_fini(&rec_device_config, &all);
	}
	config_learnt(config)->member = (struct rec_int){(int64_t)index, true};
	config_learnt(config)->members = (struct rec_int){(int64_t)n, true};
}

static bool takes_mac_of_active(const struct members *m)
{
	const struct device_config *first = &m->items[0]->config;
	const struct bond_options *bond = first->bond;

	if (bond_keeps_own_macs(first))
		return true;
	return m->items[0]->mac_may_change && bond_mode(bond) == BOND_ACTIVE_BACKUP &&
	       !bond->fail_over_mac.set && !bond->all_active.v;
}

static bool members_share_mac(const struct members *m)
{
	if (m->items[0]->config.bond->fail_over_mac.v == BOND_MAC_SAME)
		return true;
	for (size_t i = 0; i < m->n; i++) {
		const char *mac = config_mac(&m->items[i]->config);

		for (size_t k = 0; mac && k < i; k++)
			if (config_mac(&m->items[k]->config) &&
				strcasecmp(mac, config_mac(&m->items[k]->config)) == 0)
				return true;
	}
	return false;
}

/* For an active-backup bond with a VF: see the head of this file. */
static void settle_standby(const struct members *m)
{
	const bool is_of_active = takes_mac_of_active(m);

	for (size_t i = 0; is_of_active && i < m->n; i++) {
		struct plan_item *item = m->items[i];

		item->config.bond->fail_over_mac = (struct rec_int){BOND_MAC_OF_ACTIVE, true};
		if (i > 0 && item->has_derived_mac)
			free(take_ptr(item->config.interface->mac));
	}
	if (m->items[0]->config.bond->all_active.set || !members_share_mac(m))
		return;
	for (size_t i = 0; i < m->n; i++)
		m->items[i]->config.bond->all_active = (struct rec_int){1, true};
}

[[nodiscard]] static int settle_bond(const struct members *m, struct err *err)
{
	const struct device_config *first = &m->items[0]->config;

	if (m->n < 2)
		return bond_refuse_single(first, err);
	if (m->has_function && bond_mode(first->bond) == BOND_ACTIVE_BACKUP)
		settle_standby(m);
	if (bond_check(first, err) < 0 ||
		((config_interface(first)->mac || !bond_keeps_own_macs(first)) &&
			check_ports(m, err) < 0))
		return -1;
	for (size_t i = 0; i < m->n; i++)
		make_member(&m->items[i]->config, i, m->n);
	return 0;
}

int plan_settle_bonds(struct plan *plan, const struct tables *tables, struct err *err)
{
	plan_drop_changed_bonds(plan);
	for (size_t i = 0; plan->stale.n == 0 && i < plan->n_items; i++) {
		const struct plan_item *item = &plan->items[i];
		struct members members = {};

		if (!item->config.bond || config_is_member(&item->config))
			continue;
		find_members(plan, tables, i, &members);
		if (members.n > 0 && settle_bond(&members, err) < 0)
			return err_locate(err, "request %s, device %s", item->result->request,
				item->result->device);
	}
	return 0;
}

/* --- rows --------------------------------------------------------------------------------- */

const struct table_row *bond_next_row(
	const struct tables *tables, const struct alloc_row *member, const struct table_row *at)
{
	if (!config_is_member(member->config))
		return NULL;
	at = at ? table_index_next(at, ALLOC_BY_CLAIM)
		: table_index_first(tables->allocations, ALLOC_BY_CLAIM, member->claim_uid);
	while (at && !bond_is_same(alloc_row_of(at)->config, member->config))
		at = table_index_next(at, ALLOC_BY_CLAIM);
	return at;
}

const struct alloc_row *bond_first_row(const struct tables *tables, const struct alloc_row *row)
{
	FOR_EACH_BOND_ROW (member, tables, row)
		if (config_is_first_member(member->config))
			return member;
	return row;
}
