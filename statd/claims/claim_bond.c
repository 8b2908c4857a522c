/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In most modes the kernel gives the members another MAC address than their own (bond_enslave(),
 * drivers/net/bonding/bond_main.c). The port of a virtual function allows that only if it trusts the
 * function. Two kinds of bonds need no trust: one that takes the address of its active member, and one
 * whose members all have the claim's hardwareAddr, which is set at their ports before.
 */
#include "statd/claims/claim_bond.h"

#include <string.h>

#define MODE(name) (1u << BOND_##name)

bool bond_is_same(const struct device_config *a, const struct device_config *b)
{
	return a && b && a->bond && b->bond && str_equal(a->pod_if_name, b->pod_if_name);
}

/* --- the parameters ----------------------------------------------------------------------- */

static int check_mode(const struct bond_options *o, struct err *err)
{
	const bool is_by_load =
		bond_mode(o) == BOND_BALANCE_TLB && !(o->dynamic_lb.set && !o->dynamic_lb.v);
	const struct {
		const char *name;
		bool is_set;
		unsigned modes;
	} fields[] = {
		{"failOverMac", o->fail_over_mac.v != BOND_MAC_SAME, MODE(ACTIVE_BACKUP)},
		{"xmitHashPolicy", o->hash.set,
			MODE(BALANCE_XOR) | MODE(8023AD) | MODE(BALANCE_TLB)},
		{"lacpRate", o->lacp_rate.set, MODE(8023AD)},
		{"tlbDynamicLb", o->dynamic_lb.set, MODE(BALANCE_TLB)},
	};

	for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
		if (fields[i].is_set && !(fields[i].modes & 1u << bond_mode(o)))
			return err_set(err, ERR_INVALID,
				"parameters.bond.%s: has no effect in mode %s", fields[i].name,
				bond_mode_names[bond_mode(o)]);
	if (o->hash.set && is_by_load)
		return err_set(err, ERR_INVALID,
			"parameters.bond.xmitHashPolicy: mode balance-tlb uses it only with "
			"\"tlbDynamicLb: 0\"");
	return 0;
}

/* The kernel would round it down. */
static int check_delay(
	const struct bond_options *o, const char *name, int64_t ms, struct err *err)
{
	if (ms % bond_miimon_ms(o) == 0)
		return 0;
	return err_set(err, ERR_INVALID, "parameters.bond.%s: must be a multiple of miimon, %u",
		name, bond_miimon_ms(o));
}

/* The kernel deletes them when the address of a link changes (arp_netdev_event(), net/ipv4/arp.c). */
static int check_neighbors(const struct device_config *c, struct err *err)
{
	if (c->neighbors.n == 0 || c->bond->fail_over_mac.v != BOND_MAC_OF_ACTIVE)
		return 0;
	return err_set(err, ERR_INVALID,
		"parameters.neighbors: a bond that takes the MAC address of its active member "
		"loses them at each failover: set interface.hardwareAddr, and no failOverMac");
}

int bond_check(const struct device_config *c, struct err *err)
{
	const struct bond_options *o = c->bond;

	if (!o)
		return 0;
	if (!o->mode.set) /* or limits, which name the fields, would not see the bond */
		return err_set(err, ERR_INVALID,
			"parameters.bond.mode: is missing: active-backup works with any "
			"switch");
	if (strlen(c->pod_if_name) > BOND_MAX_NAME)
		return err_set(err, ERR_INVALID,
			"parameters.podIfName: the name of a bond has at most %zu characters, "
			"because its members are named after it",
			BOND_MAX_NAME);
	if (config_interface(c)->addressing.v == ADDRESSING_INHERIT)
		return err_set(err, ERR_INVALID,
			"parameters.interface.addressing: a bond is created in the pod, and "
			"has no addresses to inherit");
	if (config_interface(c)->mac && o->fail_over_mac.v == BOND_MAC_FOLLOWS)
		return err_set(err, ERR_INVALID,
			"parameters.bond.failOverMac: 2 needs members with different MAC "
			"addresses, and interface.hardwareAddr gives all the same");
	if (check_mode(o, err) < 0 || check_delay(o, "updelay", o->up_delay_ms.v, err) < 0 ||
		check_delay(o, "downdelay", o->down_delay_ms.v, err) < 0)
		return -1;
	return check_neighbors(c, err);
}

/* --- one member --------------------------------------------------------------------------- */

static bool is_function(const struct plan_item *item, const struct device *device)
{
	return item->manager->has_vlan && device->part_of;
}

/* Of a bond with a virtual function, for which that is the default. */
static bool keeps_own_macs(const struct device_config *c)
{
	const struct rec_int *fail_over = &c->bond->fail_over_mac;

	if (fail_over->set)
		return fail_over->v == BOND_MAC_OF_ACTIVE;
	return bond_mode(c->bond) == BOND_ACTIVE_BACKUP && !config_interface(c)->mac;
}

static int check_function(const struct device_config *c, const char *name, struct err *err)
{
	const enum bond_mode mode = bond_mode(c->bond);

	if (mode == BOND_8023AD)
		return err_set(err, ERR_INVALID,
			"parameters.bond.mode: 802.3ad cannot work over virtual function %s: a "
			"switch has one LACP partner on a port, and all functions share the "
			"port; use active-backup, or whole adapters",
			name);
	if (mode == BOND_BALANCE_TLB || mode == BOND_BALANCE_ALB)
		return err_set(err, ERR_INVALID,
			"parameters.bond.mode: %s cannot work over virtual function %s: it "
			"moves MAC addresses between the members and sends with those of "
			"others, which the spoof check of a port drops; use active-backup, or "
			"whole adapters",
			bond_mode_names[mode], name);
	if (keeps_own_macs(c) || config_interface(c)->mac || (c->vf && c->vf->trust.v))
		return 0;
	return err_set(err, ERR_INVALID,
		"parameters.bond.%s: the bond would change the MAC address of virtual function "
		"%s, which its port may refuse: set interface.hardwareAddr or vf.trust",
		mode == BOND_ACTIVE_BACKUP ? "failOverMac" : "mode", name);
}

int bond_check_device(
	const struct plan_item *item, const struct device *device, struct err *err)
{
	const struct device_config *c = &item->config;

	if (!c->bond)
		return 0;
	if (!item->manager->moves_link || item->manager->makes_children)
		return err_set(err, ERR_INVALID,
			"parameters.bond: devices of manager %s cannot be members: use virtual "
			"functions or whole adapters",
			item->manager->name);
	if (device->infiniband.v)
		return err_set(err, ERR_INVALID,
			"parameters.bond: device %s is of InfiniBand, and members must be of "
			"Ethernet",
			device->name);
	if (c->rdma.v)
		return err_set(err, ERR_INVALID,
			"parameters.rdma: the RDMA device of a member would not have the "
			"addresses of its bond: set \"rdma: false\"");
	return is_function(item, device) ? check_function(c, device->name, err) : 0;
}

/* --- the members together ----------------------------------------------------------------- */

/* The parameters that belong to the bond, not to a member. */
static json_t *encode_shared(const struct device_config *c)
{
	struct device_config shared = *c;

	shared.vlan = (struct rec_int){0};
	shared.vf = NULL;
	shared.ethtool = NULL;
	shared.driver = NULL;
	shared.add_vhost_mount = shared.rdma = shared.umad = (struct rec_bool){0};
	return rec_encode(&rec_parameters, &shared);
}

int bond_check_pair(const struct device_config *config, const struct device_config *other,
	const char *other_name, struct err *err)
{
	json_t *a = encode_shared(config), *b = encode_shared(other);
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < rec_parameters.n_fields; i++) {
		const char *name = rec_field_at(&rec_parameters, i)->name;
		const json_t *of_a = json_object_get(a, name), *of_b = json_object_get(b, name);

		if ((of_a || of_b) && !json_equal(of_a, of_b))
			rc = err_set(err, ERR_INVALID,
				"parameters.%s: belongs to bond %s, and is another for its "
				"member %s: set it in one entry for all their requests",
				name, config->pod_if_name, other_name);
	}
	json_decref(a);
	json_decref(b);
	return rc;
}

int bond_refuse_single(const struct device_config *config, struct err *err)
{
	return err_set(err, ERR_INVALID,
		"parameters.bond: bond %s has only one device, and needs at least two: set "
		"count, or give another request the same parameters",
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
		if (!strlist_has(&plan->stale, key.data))
			strlist_add(&plan->stale, key.data);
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
		ret->ports[ret->n] =
			row && is_function(item, row->device) ? row->device->part_of : NULL;
		ret->has_function |= ret->ports[ret->n] != NULL;
		ret->items[ret->n++] = item;
	}
}

/* An adapter delivers the frames for one address to one function. */
static int check_ports(const struct members *m, struct err *err)
{
	for (size_t i = 0; i < m->n; i++)
		for (size_t k = 0; m->ports[i] && k < i; k++)
			if (str_equal(m->ports[i], m->ports[k]))
				return err_set(err, ERR_INVALID,
					"parameters.bond: members %s and %s are functions of "
					"the same port, and cannot have one MAC address: add a "
					"constraint with distinctAttribute",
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

static int settle_bond(const struct members *m, struct err *err)
{
	const struct device_config *first = &m->items[0]->config;

	if (m->n < 2)
		return bond_refuse_single(first, err);
	if (m->has_function && keeps_own_macs(first))
		for (size_t i = 0; i < m->n; i++)
			m->items[i]->config.bond->fail_over_mac =
				(struct rec_int){BOND_MAC_OF_ACTIVE, true};
	if (check_neighbors(first, err) < 0 ||
		((config_interface(first)->mac || !keeps_own_macs(first)) &&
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
		struct members members = {0};

		if (!item->config.bond || config_is_member(&item->config))
			continue;
		find_members(plan, tables, i, &members);
		if (members.n > 0 && settle_bond(&members, err) < 0)
			return err_wrap(err, "request %s, device %s", item->result->request,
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
