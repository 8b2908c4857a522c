/* SPDX-License-Identifier: Apache-2.0 */
/* The parameter `bond`. */
#include <stdio.h>
#include <string.h>

#include "common/parameters/parameter.h"

#define OF_BOND(...) PARAMETER(KINDS_MEMBER, SCOPE_BOND, LIMIT_NAME_ONLY, __VA_ARGS__)
#define MODE(name)   (1u << BOND_##name)

#define MIN_MIIMON_MS 10 /* each check takes the RTNL lock of the node */
#define MAX_MIIMON_MS 10000
#define MAX_DELAY_MS  600000

const char *const bond_mode_names[] = {
	[BOND_BALANCE_RR] = "balance-rr",
	[BOND_ACTIVE_BACKUP] = "active-backup",
	[BOND_BALANCE_XOR] = "balance-xor",
	[BOND_BROADCAST] = "broadcast",
	[BOND_8023AD] = "802.3ad",
	[BOND_BALANCE_TLB] = "balance-tlb",
	[BOND_BALANCE_ALB] = "balance-alb",
	NULL,
};
static const char *const hash_names[] = {
	[BOND_HASH_L2] = "layer2",
	[BOND_HASH_L34] = "layer3+4",
	[BOND_HASH_L23] = "layer2+3",
	[BOND_HASH_ENCAP23] = "encap2+3",
	[BOND_HASH_ENCAP34] = "encap3+4",
	[BOND_HASH_VLAN_MAC] = "vlan+srcmac",
	NULL,
};
static const char *const lacp_rate_names[] = {
	[BOND_LACP_SLOW] = "slow", [BOND_LACP_FAST] = "fast", NULL};

/* Each value has one spelling, so that texts can be compared. */
[[nodiscard]] static int check_miimon(const char *text, struct err *err)
{
	int64_t ms;

	if (*text >= '1' && *text <= '9' &&
		parse_i64(text, MIN_MIIMON_MS, MAX_MIIMON_MS, &ms) == 0)
		return 0;
	return err_set(err, ERR_INVALID, "must be a number of milliseconds from %d to %d",
		MIN_MIIMON_MS, MAX_MIIMON_MS);
}

PARAMETERS_OF(bond_fields){
	OF_BOND(" in mode $",
		REC_ENUM(struct bond_options, mode, "mode", REC_OPTIONAL, enum bond_mode,
			bond_mode_names,
			"How the members share the traffic. There is no default: the class or the claim must "
			"set it.")),
	OF_BOND("carrier checked every $ ms",
		REC_STR(struct bond_options, miimon, "miimon", REC_NUMERIC, 0, check_miimon,
			"The milliseconds between two checks of the members' links, 10 to 10000. The default "
			"is 100.")),
	OF_BOND("member used $ ms after it is up",
		REC_INT(struct bond_options, up_delay_ms, "updelay", REC_OPTIONAL, 0,
			MAX_DELAY_MS,
			"The milliseconds until a member that has a carrier again is used, a multiple of "
			"`miimon`. The default is 0.")),
	OF_BOND("member given up $ ms after it is down",
		REC_INT(struct bond_options, down_delay_ms, "downdelay", REC_OPTIONAL, 0,
			MAX_DELAY_MS,
			"The milliseconds until a member without a carrier is no longer used, a multiple of "
			"`miimon`. The default is 0.")),
	OF_BOND("failOverMac $",
		REC_INT(struct bond_options, fail_over_mac, "failOverMac", REC_OPTIONAL, 0,
			BOND_MAC_FOLLOWS,
			"For `active-backup`. With 0, all members get the bond's MAC address. With 1, the "
			"bond takes that of the active member. With 2, the active member gets the bond's. The "
			"default is 1 if a member is a VF and the bond needs no fixed MAC address, otherwise "
			"0.")),
	OF_BOND("member chosen by $",
		REC_ENUM(struct bond_options, hash, "xmitHashPolicy", REC_OPTIONAL,
			enum bond_hash, hash_names,
			"The headers that choose the member. The default is `layer2`.")),
	OF_BOND("$ LACP",
		REC_ENUM(struct bond_options, lacp_rate, "lacpRate", REC_OPTIONAL,
			enum bond_lacp_rate, lacp_rate_names,
			"For `802.3ad`: how often the switch is asked to send LACP. The default is `slow`.")),
	OF_BOND("allSlavesActive $",
		REC_INT(struct bond_options, all_active, "allSlavesActive", REC_OPTIONAL, 0, 1,
			"With 1, frames that arrive on inactive members are delivered, too. The default is 1 for "
			"`active-backup` if a member is a VF and the members have one MAC address, otherwise 0.")),
	OF_BOND("tlbDynamicLb $",
		REC_INT(struct bond_options, dynamic_lb, "tlbDynamicLb", REC_OPTIONAL, 0, 1,
			"For `balance-tlb`. With 1, the default, flows are distributed by load, and with 0 by "
			"their hash.")),
};
REC_DESC(rec_bond_options, struct bond_options, "bond", bond_fields, NULL,
	"a bond of devices of the claim");

enum bond_mode bond_mode(const struct bond_options *bond)
{
	return bond->mode.set ? bond->mode.v : BOND_ACTIVE_BACKUP;
}

uint32_t bond_miimon_ms(const struct bond_options *bond)
{
	int64_t ms;

	if (!bond->miimon || parse_i64(bond->miimon, MIN_MIIMON_MS, MAX_MIIMON_MS, &ms) < 0)
		return BOND_DEFAULT_MIIMON_MS;
	return (uint32_t)ms;
}

char *bond_member_name(const char *bond_name, int64_t index, char out[static BOND_NAME_SIZE])
{
	(void)snprintf(out, BOND_NAME_SIZE, "%.*s_%u", (int)BOND_MAX_NAME, bond_name,
		(unsigned)index % BOND_MAX_MEMBERS);
	return out;
}

bool bond_keeps_own_macs(const struct device_config *c)
{
	const struct rec_int *fail_over = &c->bond->fail_over_mac;

	if (fail_over->set)
		return fail_over->v == BOND_MAC_OF_ACTIVE;
	return bond_mode(c->bond) == BOND_ACTIVE_BACKUP && !config_sets_link_mac(c);
}

/* --- fields together ---------------------------------------------------------------------- */

[[nodiscard]] static int check_mode(const struct bond_options *o, struct err *err)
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
			return err_field(err, "parameters.bond.%s: has no effect in mode %s",
				fields[i].name, bond_mode_names[bond_mode(o)]);
	if (o->hash.set && is_by_load)
		return err_field(err,
			"parameters.bond.xmitHashPolicy: mode balance-tlb uses it only with \"tlbDynamicLb: 0\"");
	return 0;
}

/* The kernel would round it down. */
[[nodiscard]] static int check_delay(
	const struct bond_options *o, const char *name, int64_t ms, struct err *err)
{
	if (ms % bond_miimon_ms(o) == 0)
		return 0;
	return err_field(err, "parameters.bond.%s: must be a multiple of miimon, %u", name,
		bond_miimon_ms(o));
}

/* The kernel deletes them when the address of a link changes (arp_netdev_event(), net/ipv4/arp.c). */
[[nodiscard]] static int check_neighbors(const struct device_config *c, struct err *err)
{
	if (c->neighbors.n == 0 || c->bond->fail_over_mac.v != BOND_MAC_OF_ACTIVE)
		return 0;
	return err_field(err,
		"parameters.neighbors: a bond that takes the MAC address of its active member loses them at each failover: set interface.hardwareAddr, and no failOverMac");
}

/* Each member gets a fixed address before it joins. In balance-tlb and balance-alb the kernel then
 * refuses the second (alb_handle_addr_collision_on_attach(), drivers/net/bonding/bond_alb.c). */
[[nodiscard]] static int check_fixed_mac(const struct device_config *c, struct err *err)
{
	const char *field = config_interface(c)->mac ? "hardwareAddr" : "stableMAC";
	const enum bond_mode mode = bond_mode(c->bond);

	if (!config_sets_link_mac(c))
		return 0;
	if (c->bond->fail_over_mac.v == BOND_MAC_FOLLOWS)
		return err_field(err,
			"parameters.bond.failOverMac: 2 needs members with different MAC addresses, and interface.%s gives all the same",
			field);
	if (mode == BOND_BALANCE_TLB || mode == BOND_BALANCE_ALB)
		return err_field(err,
			"parameters.bond.mode: %s needs members with different MAC addresses, and interface.%s gives all the same: use active-backup, or whole adapters without a fixed address",
			bond_mode_names[mode], field);
	return 0;
}

int bond_check(const struct device_config *c, struct err *err)
{
	const struct bond_options *o = c->bond;

	if (!o)
		return 0;
	if (!o->mode.set) /* or limits, which name the fields, would not see the bond */
		return err_field(err,
			"parameters.bond.mode: is missing: active-backup works with any switch");
	if (strlen(c->pod_if_name) > BOND_MAX_NAME)
		return err_field(err,
			"parameters.podIfName: the name of a bond has at most %zu characters, because its members are named after it",
			BOND_MAX_NAME);
	if (config_interface(c)->addressing.v == ADDRESSING_INHERIT)
		return err_field(err,
			"parameters.interface.addressing: a bond is created in the pod, and has no addresses to inherit");
	if (check_fixed_mac(c, err) < 0 || check_mode(o, err) < 0 ||
		check_delay(o, "updelay", o->up_delay_ms.v, err) < 0 ||
		check_delay(o, "downdelay", o->down_delay_ms.v, err) < 0)
		return -1;
	return check_neighbors(c, err);
}
