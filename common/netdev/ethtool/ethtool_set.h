/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Changes the settings of ethtool(8) for a claim, by generic netlink: the kernel names what it refuses, and
 * calls features and flags by their names. common/netdev/ethtool/ethtool.h reads and restores them.
 *
 * Errors begin with the name of the refused setting, if it is known: "rx: requested ring size exceeds maximum".
 */

#include "common/netdev/netlink/nl.h"

struct ethtool_link {
	struct nl *nl; /* generic netlink, in the link's namespace */
	uint16_t family;
	const char *name;
};
/* Both arguments are borrowed. */
[[nodiscard]] int ethtool_open(struct nl *generic, const char *name, struct ethtool_link *ret, struct err *err);

/* --- numbers ------------------------------------------------------------------------------ */

enum ethtool_group { ETHTOOL_RINGS, ETHTOOL_CHANNELS, ETHTOOL_COALESCE, ETHTOOL_PAUSE, ETHTOOL_GROUP_MAX };

struct ethtool_number {
	const char *name;
	int attr; /* ETHTOOL_A_* (linux/ethtool_netlink.h) */
	bool is_byte;
	bool is_wanted; /* the others are not changed */
	uint32_t value;
};

/* Reads those that are wanted; one that the driver does not report keeps its value. */
[[nodiscard]] int ethtool_read_numbers(const struct ethtool_link *link, enum ethtool_group group,
	struct ethtool_number *v, size_t n, struct err *err);
/* Sets all at once. Drivers round some numbers: the value in v is then the driver's. */
[[nodiscard]] int ethtool_set_numbers(const struct ethtool_link *link, enum ethtool_group group,
	struct ethtool_number *v, size_t n, struct err *err);

/* --- features and private flags ----------------------------------------------------------- */

#define ETHTOOL_MAX_BITS 128 /* Linux 7 has some 60 features, and no driver as many flags */

struct ethtool_bit {
	char name[33]; /* ETH_GSTRING_LEN and a NUL */
	bool can_change, is_on;
	bool is_wanted, wanted; /* to be changed, to this */
};

struct ethtool_bits {
	bool are_features; /* else private flags */
	struct ethtool_bit v[ETHTOOL_MAX_BITS];
	size_t n;
};

[[nodiscard]] int ethtool_read_bits(
	const struct ethtool_link *link, bool features, struct ethtool_bits *ret, struct err *err);
/* Asks for a feature or flag. A feature can also be a group as `ethtool -k` shows it, by its long or short
 * name: "tcp-segmentation-offload", "tso". What a group and a single name ask for differently is as the later
 * call says. */
[[nodiscard]] int ethtool_want(struct ethtool_bits *bits, const char *name, bool on, struct err *err);
/* Sets what was asked for. The kernel accepts a change that the link does not make; this does not. */
[[nodiscard]] int ethtool_set_bits(
	const struct ethtool_link *link, const struct ethtool_bits *bits, struct err *err);

/* --- forward error correction ------------------------------------------------------------- */

/* auto, off, rs, baser, llrs */
[[nodiscard]] int ethtool_set_fec(
	const struct ethtool_link *link, const struct strlist *modes, struct err *err);
