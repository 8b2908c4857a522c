/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The parameter `bond` of a claim. Its fields have the names and values of bond-cni. */

#include "common/record/rec.h"

#define BOND_DEFAULT_NAME      "bond0"
#define BOND_DEFAULT_MIIMON_MS 100
#define BOND_NAME_SIZE         16 /* IFNAMSIZ */
#define BOND_MAX_MEMBERS       32 /* the devices of a claim: resource.k8s.io/v1 */
#define BOND_MAX_NAME (BOND_NAME_SIZE - sizeof("_31")) /* bytes: see bond_member_name() */

/* These three have the values of the kernel: linux/if_bonding.h, include/net/bonding.h. */
enum bond_mode {
	BOND_BALANCE_RR,
	BOND_ACTIVE_BACKUP,
	BOND_BALANCE_XOR,
	BOND_BROADCAST,
	BOND_8023AD,
	BOND_BALANCE_TLB,
	BOND_BALANCE_ALB,
};
extern const char *const bond_mode_names[];
enum bond_hash {
	BOND_HASH_L2,
	BOND_HASH_L34,
	BOND_HASH_L23,
	BOND_HASH_ENCAP23,
	BOND_HASH_ENCAP34,
	BOND_HASH_VLAN_MAC,
};
enum bond_mac {
	BOND_MAC_SAME,      /* all members get the address of the bond */
	BOND_MAC_OF_ACTIVE, /* the bond takes the address of its active member */
	BOND_MAC_FOLLOWS,   /* the active member gets the address of the bond */
};

enum bond_lacp_rate { BOND_LACP_SLOW, BOND_LACP_FAST };

struct bond_options {
	struct REC_ENUM_OF(enum bond_mode) mode;
	char *miimon; /* a number, which bond-cni has as a text */
	struct rec_int up_delay_ms, down_delay_ms;
	struct rec_int fail_over_mac; /* enum bond_mac */
	struct REC_ENUM_OF(enum bond_hash) hash;
	struct REC_ENUM_OF(enum bond_lacp_rate) lacp_rate;
	struct rec_int all_active, dynamic_lb;
};
extern const struct rec_desc rec_bond_options;

/* With their defaults. */
enum bond_mode bond_mode(const struct bond_options *bond);
uint32_t bond_miimon_ms(const struct bond_options *bond);

/* The name of a member's link in the pod: "bond0_1". Returns out. */
char *bond_member_name(const char *bond_name, int64_t index, char out[static BOND_NAME_SIZE]);
