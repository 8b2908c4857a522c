/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The settings of ethtool(8) for a link: features, rings, channels, coalescing and others. They
 * belong to the driver and stay when the link moves to another namespace.
 *
 * A setting is a text such as "ring=1000 0 0 1000 100": its numbers, in the format of the
 * running kernel and driver.
 */

#include "common/base/util.h"
#include "common/netdev/netlink/nl.h"

#define ETHTOOL_TEXT_SIZE 320 /* bytes of one setting, with the NUL */
#define ETHTOOL_SETTINGS  16  /* limit of settings */

/* ioctl(SIOCETHTOOL) for this link, in the namespace of nl: request is a structure of linux/ethtool.h, which begins with its
 * command. Returns like ioctl(2). */
int ethtool_call(struct nl *nl, const char *name, void *request);

/* Adds the driver's settings to *ret, except those whose numbers are all zero. Fails if the driver cannot answer
 * now, as during a reset. After another error the setting is listed as unread, and ethtool_restore() leaves it alone. */
[[nodiscard]] int ethtool_read(struct nl *nl, const char *name, struct strlist *ret, struct err *err);
/* After an ethtool_call() that has failed to read a setting. Returns -1 if errno means that the driver may answer later. */
[[nodiscard]] int ethtool_read_failed(const char *what, struct err *err);
/* Restores each setting that differs between `is` and `was`; a setting that a list lacks is zero in
 * it. Continues after a refused setting, and returns the first failure. */
[[nodiscard]] int ethtool_restore(struct nl *nl, const char *name, const struct strlist *was,
	const struct strlist *is, struct err *err);

/* --- RSS: how received packets are spread over the queues --------------------------------- */

/* Adds "rss=80 0 1 2", a table of 0x80 entries that repeats the queues 0 to 2, and "rsskey=28 ...", the key of
 * the hash with 0x28 bytes, if the driver has them. A table is left out if it would need more than ETHTOOL_TEXT_SIZE. */
[[nodiscard]] int ethtool_rss_read(struct nl *nl, const char *name, struct strlist *ret, struct err *err);
/* The same texts, or "" for what is to stay. */
[[nodiscard]] int ethtool_rss_restore(
	struct nl *nl, const char *name, const char *table, const char *key, struct err *err);
/* Returns the size of the table, whose entries the caller frees. 0: the driver shows none. -1: it cannot answer now.
 * context: as of `ethtool -X context`; 0 is the table for packets that match no rule. */
[[nodiscard]] int ethtool_rss_read_table(
	struct nl *nl, const char *name, uint32_t context, uint32_t **ret, struct err *err);
[[nodiscard]] int ethtool_rss_write_table(struct nl *nl, const char *name, const uint32_t *table, uint32_t size, struct err *err);
/* The driver's own table. */
[[nodiscard]] int ethtool_rss_reset(struct nl *nl, const char *name, struct err *err);
/* Spreads packets evenly over the first queues; 0: the table stays. key may be NULL. */
[[nodiscard]] int ethtool_rss_set(struct nl *nl, const char *name, uint32_t queues, const uint8_t *key,
	size_t key_len, struct err *err);
