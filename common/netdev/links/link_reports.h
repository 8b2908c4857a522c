/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Changes of links for which there are no uevents: MTU, flags, master and alternative names (RTNLGRP_LINK
 * of rtnetlink(7)); on request also changes of default routes, and of the rules and addresses that select them. */

#include <net/if.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "common/base/util.h"
#include "common/netdev/netlink/nl.h"

struct link_report {
	int ifindex;
	bool is_of_routes; /* default routes may have changed: of this link, or with ifindex 0 of any; the rest is unset */
	bool lost_address;    /* only with is_of_routes */
	bool has_new_address; /* likewise; a link-local one does not count */
	bool is_gone;         /* it was deleted or has left the namespace */
	bool has_master, is_vlan;
	bool has_new_path; /* a bond or team below it has changed its active member, and asks for its groups to be reported again */
	char name[IFNAMSIZ], mac[LINK_MAC_SIZE];
	unsigned flags; /* IFF_* */
	int64_t mtu;    /* -1: unknown */
	struct strlist altnames;
};

/* Opens a non-blocking socket. It reports no link before link_reports_watch(). */
[[nodiscard]] int link_reports_open(bool with_routes, struct err *err);
/* Reports changes of these links, because links of pods change all the time; of very many links also
 * those of some others. Does nothing if fd is -1. */
void link_reports_watch(int fd, const int *ifindexes, size_t n);
/* Reports changes of all links. */
void link_reports_watch_all(int fd);
/* For a socket that was opened without routes: begins or ends the reports of default routes, and of the IPv4 addresses of
 * the watched links. */
void link_reports_watch_routes(int fd, bool is_on);
/* Parses one message, aligned as a struct nlmsghdr. Returns false if it is no such report; otherwise
 * the caller frees altnames with strlist_fini(). */
bool link_report_read(const void *message, size_t len, struct link_report *ret);
/* Whether a link with these IFF_* has a carrier. One that an administrator has set down needs none. */
bool link_has_carrier(unsigned flags);
/* Calls each for all reports that have arrived. Returns false if the kernel has dropped some. */
bool link_reports_drain(
	int fd, void (*each)(void *ctx, const struct link_report *report), void *ctx);
