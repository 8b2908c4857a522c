/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The settings of a link before a claim. They are part of the prepared device's state, and so of
 * the claim's record and status.
 */

#include "common/manager/origin/link_net.h"
#include "common/netdev/netlink/nl.h"
#include "common/record/rec.h"

/* Unset fields are not restored. */
struct link_origin {
	char *name;
	char *mac, *broadcast;
	struct strlist altnames;
	struct rec_int numbers[LINK_NUMBER_MAX];
	struct rec_int xdp[LINK_XDP_MAX]; /* IDs of its XDP programs; unset: it had none */
	struct strlist ethtool;           /* common/netdev/ethtool/ethtool.h; empty: unknown */
	struct rec_int flags, addr_gen_mode;
	struct rec_int ifindex; /* restored if no other link has it */
	char *master;           /* name of the link that it was a port of */
	struct rec_bool up;
	struct REC_LIST(struct origin_address) addresses;
	/* without those that the kernel adds itself */
	struct REC_LIST(struct origin_route) routes;
	struct REC_LIST(struct origin_neighbor) neighbors;
	char *alias; /* alias before the mark; link_release() restores it */
	/* Names and alias are bytes to the kernel and text in a record: link_text_encode(). */
	char *boot; /* ID of the boot in which this was recorded; unset: unknown */
	/* identifies the link, so that another link with a copied mark is not mistaken for it; a
	 * link with a parent is identified by the parent alone if its mark is missing */
	char *kind, *parent;
};
extern const struct rec_desc rec_link_origin;

/* Encodes an alias or alternative name for a record: bytes that are not UTF-8, or that look like an
 * encoded text, become "\\x" and hexadecimal digits. The caller frees it. */
char *link_text_encode(const char *bytes);
/* Writes at most size - 1 bytes and a NUL. */
void link_text_decode(const char *text, char *out, size_t size);

#define LINK_BOOT_SIZE 40 /* a UUID */
/* The kernel's ID of this boot; "" if it cannot be read. The first call opens a file. */
const char *link_boot(void);

/* Whether origin was recorded in this boot. After a boot, interface indexes and the random MAC
 * addresses of drivers differ without any change by the claim. */
bool link_is_of_this_boot(const struct link_origin *origin);

/* Does not set boot. Call rec_fini() for *ret, also after a failure. */
[[nodiscard]] int link_origin_of(
	struct nl *nl, const struct link_info *link, struct link_origin *ret, struct err *err);
/* The same without the settings that only the driver knows, as reading each of them waits for the RTNL
 * lock, and without routes and neighbors. */
[[nodiscard]] int link_origin_read(
	struct nl *nl, const struct link_info *link, struct link_origin *ret, struct err *err);
/* Whether one of the link's routes on the host has this address as its source. */
bool link_origin_has_source(const struct link_origin *origin, const struct ip_prefix *address);
