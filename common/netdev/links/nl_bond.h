/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Creates bonds. nl_link_set_master() adds a member, which must be down; the kernel brings it up. */

#include "common/netdev/netlink/nl.h"

#define LINK_KIND_BOND "bond"

struct bond_setting {
	int attr; /* IFLA_BOND_* (linux/if_link.h) */
	uint32_t value;
};

struct new_bond {
	const char *name;
	uint32_t group; /* IFLA_GROUP */
	uint32_t mtu;   /* 0: the kernel's */
	struct bond_setting settings[IFLA_BOND_MAX];
	size_t n_settings;
};

/* The bond is down. ERR_CONFLICT: another link has the name. */
[[nodiscard]] int nl_bond_add(struct nl *nl, const struct new_bond *bond, struct err *err);
