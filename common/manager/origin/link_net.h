/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Addresses, routes and permanent neighbors of a link, as records: those that it has on the host. */

#include "common/netdev/links/nl_neighbor.h"
#include "common/netdev/links/nl_route.h"
#include "common/record/rec.h"

#define MAX_ORIGIN_ADDRESSES 64 /* as many as are listed: common/netdev/links/nl_address.c */
/* A claim's status has 10 KiB, and a link that is handed out is no router's. */
#define MAX_ORIGIN_ROUTES    32
#define MAX_ORIGIN_NEIGHBORS 32

/* struct link_address. */
struct origin_address {
	char *local, *peer, *broadcast, *label;
	struct rec_int flags, metric, scope, proto;
};
extern const struct rec_desc rec_origin_address;

/* struct link_route. */
struct origin_route {
	char *destination, *gateway, *source;
	struct rec_int table; /* unset: the main one */
	struct rec_int metric, metrics[RTAX_MAX + 1];
	struct rec_int scope;
	struct rec_int proto; /* unset: boot, as ip(8) adds them */
	struct rec_int type;  /* unset: unicast */
	struct rec_int tos, pref;
	struct rec_bool on_link;
};
extern const struct rec_desc rec_origin_route;

/* struct link_neighbor. */
struct origin_neighbor {
	char *address, *mac;
	struct rec_int flags, proto;
};
extern const struct rec_desc rec_origin_neighbor;

/* What an unset field means is not written: the claim's status is kept short. */
struct rec_int int_unless(int64_t v, int64_t unset);
char *dup_unless_empty(const char *text);

/* If a text of a record is no address, the result has no local address or destination, and cannot be added. */
void origin_address_set(struct origin_address *to, const struct link_address *from);
void origin_address_get(const struct origin_address *from, struct link_address *to);
void origin_route_set(struct origin_route *to, const struct link_route *from);
void origin_route_get(const struct origin_route *from, int ifindex, struct link_route *to);
void origin_neighbor_set(struct origin_neighbor *to, const struct link_neighbor *from);
void origin_neighbor_get(const struct origin_neighbor *from, struct link_neighbor *to);

/* Whether the kernel adds this route by itself: with an address, when the link is up, or when a router announces it. */
bool route_is_of_the_kernel(const struct link_route *route);
