/* SPDX-License-Identifier: Apache-2.0 */
#include "common/parameters/bond_options.h"

#include <stdio.h>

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
static int check_miimon(const char *text, struct err *err)
{
	int64_t ms;

	if (*text >= '1' && *text <= '9' &&
		parse_i64(text, MIN_MIIMON_MS, MAX_MIIMON_MS, &ms) == 0)
		return 0;
	return err_set(err, ERR_INVALID, "must be a number of milliseconds from %d to %d",
		MIN_MIIMON_MS, MAX_MIIMON_MS);
}

FIELDS_OF(bond_fields){
	REC_ENUM(struct bond_options, mode, "mode", REC_OPTIONAL, enum bond_mode,
		bond_mode_names,
		"how the members share the traffic; the class or the claim must set it"),
	REC_STR(struct bond_options, miimon, "miimon", REC_NUMERIC, 0, check_miimon,
		"milliseconds between checks of the members' carrier; default 100"),
	REC_INT(struct bond_options, up_delay_ms, "updelay", REC_OPTIONAL, 0, MAX_DELAY_MS,
		"milliseconds until a member is used that has a carrier again"),
	REC_INT(struct bond_options, down_delay_ms, "downdelay", REC_OPTIONAL, 0, MAX_DELAY_MS,
		"milliseconds until a member without a carrier is not used"),
	REC_INT(struct bond_options, fail_over_mac, "failOverMac", REC_OPTIONAL, 0,
		BOND_MAC_FOLLOWS,
		"0: one MAC address for all; 1: that of the active member; 2: it moves to that "
		"member"),
	REC_ENUM(struct bond_options, hash, "xmitHashPolicy", REC_OPTIONAL, enum bond_hash,
		hash_names, "which headers choose the member; default layer2"),
	REC_ENUM(struct bond_options, lacp_rate, "lacpRate", REC_OPTIONAL, enum bond_lacp_rate,
		lacp_rate_names, "how often the switch is to send LACP; default slow"),
	REC_INT(struct bond_options, all_active, "allSlavesActive", REC_OPTIONAL, 0, 1,
		"1: accept what inactive members receive"),
	REC_INT(struct bond_options, dynamic_lb, "tlbDynamicLb", REC_OPTIONAL, 0, 1,
		"0: balance-tlb chooses the member by hash, not by load"),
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
