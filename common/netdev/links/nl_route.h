/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Routes by a link, over rtnetlink. */

#include <linux/rtnetlink.h>

#include "common/netdev/netlink/nl.h"

/* A route with one next hop. What has several, an encapsulation or a nexthop object is none. */
struct link_route {
	struct ip_prefix destination;
	struct ip_prefix gateway;       /* may be none. One of IPv6 may be that of an IPv4 route. */
	struct ip_prefix source;        /* preferred source address; may be none */
	uint32_t table;                 /* RT_TABLE_* or another number */
	uint32_t metric;                /* 0: the kernel's */
	uint32_t metrics[RTAX_MAX + 1]; /* by RTAX_*; 0: the kernel's */
	uint8_t scope;                  /* RT_SCOPE_*, of IPv4 */
	uint8_t proto;                  /* RTPROT_* */
	uint8_t type;                   /* RTN_* */
	uint8_t tos;
	uint8_t pref;                   /* ICMPV6_ROUTER_PREF_* */
	bool on_link;                   /* the gateway is on the link even if no subnet has it */
	bool is_partial;                /* of nl_route_find(): it has more than these fields, so it cannot be copied */
	int ifindex;                    /* of its link */
};

LIST_TYPE(route_list, struct link_route);
#define cleanup_route_list __attribute__((cleanup(route_list_fini)))

#define MAX_LISTED_ROUTES 256

/* Lists the routes by this link in all tables, without temporary ones: the first MAX_LISTED_ROUTES. *ret is zeroed. */
[[nodiscard]] int nl_route_list(struct nl *nl, int ifindex, struct route_list *ret, struct err *err);

/* Which routes nl_route_find() lists. A zero selects all. The kernel filters by family, link, table and protocol. It still walks through
 * each table that it is asked for, but sends only the routes that are selected. */
struct route_filter {
	int family, ifindex;
	uint32_t table;
	uint8_t proto;
	bool (*match)(const void *ctx, const struct link_route *route);
	const void *ctx;
};
#define MAX_FOUND_ROUTES 1024
/* Appends the selected unicast routes to *to. These include temporary ones, and those with several next hops or a nexthop
 * object, each by its first next hop. Fails if there are more than MAX_FOUND_ROUTES. */
[[nodiscard]] int nl_route_find(struct nl *nl, const struct route_filter *filter, struct route_list *to, struct err *err);
/* The same for the on-link routes that the kernel has made from the prefixes of router advertisements. Their protocol does
 * not tell them from the routes of addresses, so the kernel selects them. */
[[nodiscard]] int nl_route_find_advertised_prefixes(struct nl *nl, int ifindex, struct route_list *to, struct err *err);
/* Lists each next hop by this link, in all tables, as a route. There is no limit, so it is not for a pod's namespace. */
[[nodiscard]] int nl_route_list_hops(struct nl *nl, int ifindex, struct route_list *ret, struct err *err);
/* Whether the kernel sends to this address by this link, to one host and without a gateway. */
bool nl_route_is_direct(struct nl *nl, int ifindex, const struct ip_prefix *address);
/* Sets *ret to the route that a packet to this address would take. Returns false if there is none. */
bool nl_route_look_up(struct nl *nl, const struct ip_prefix *address, struct link_route *ret);
/* The same, but *ret has the route's own destination instead of the address. */
bool nl_route_match(struct nl *nl, const struct ip_prefix *address, struct link_route *ret);
/* Gives a copy of a route of the main table the MTU and MSS that the original has now. Returns whether that changes it. */
bool nl_route_follow_original(struct nl *nl, struct link_route *copy);
/* Whether they have the same MTU and MSS. */
bool route_has_same_sizes(const struct link_route *a, const struct link_route *b);
/* A packet whose route is asked for. */
struct route_question {
	struct ip_prefix destination, source; /* the source may be none */
	int incoming;                         /* the link by which it arrives; 0: it is sent here */
	int outgoing;                         /* the link that its socket is bound to; 0: none */
	uint8_t protocol;                     /* IPPROTO_*; 0: any */
	uint16_t source_port, port;
	uint32_t mark;
};
/* Sets *ret to the route that the packet would take, with its table. If the kernel would not route it, err->sys says why. */
[[nodiscard]] int nl_route_ask(struct nl *nl, const struct route_question *packet, struct link_route *ret, struct err *err);
/* A route with a prefix no longer than this counts as a default route: VPNs and routing daemons write one as 0.0.0.0/1 and
 * 128.0.0.0/1, or as 2000::/3. */
#define DEFAULT_ROUTE_MAX_LEN 3
/* Advances *table, at first 0, to the next table with a default route that uses the link: directly, as one of several next
 * hops, or by a nexthop object. Returns 1, or 0 if there is no further one. */
[[nodiscard]] int nl_route_next_default(struct nl *nl, int ifindex, int family, uint32_t *table, struct err *err);
/* The link of the main table's default route with the lowest metric, of IPv4 or else of IPv6; of several next hops the
 * first. *ret_ifindex is 0 if there is none. */
[[nodiscard]] int nl_route_find_default(struct nl *nl, int *ret_ifindex, struct err *err);
/* Whether the table has no route at all. */
[[nodiscard]] int nl_route_table_is_empty(struct nl *nl, uint32_t table, bool *ret, struct err *err);
/* Whether the table has a route of IPv4 by this link. Fails with ENOENT if nothing has ever used the table. */
[[nodiscard]] int nl_route_table_uses_link(struct nl *nl, uint32_t table, int ifindex, bool *ret, struct err *err);

/* The unicast routes in a route's table that have its destination, in whatever form they are. */
struct route_rivals {
	bool is_there; /* the link has it, by the same gateway and with any metric */
	/* of the others: */
	size_t n;
	uint32_t highest_metric;
	bool has_foreign; /* one is neither the subnet of an address nor of this RTPROT_* */
};
[[nodiscard]] int nl_route_rivals(struct nl *nl, const struct link_route *route, uint8_t own_proto,
	struct route_rivals *ret, struct err *err);

/* The link must be up. ERR_CONFLICT: the table has a route to this destination with the same metric, maybe by another
 * link. */
[[nodiscard]] int nl_route_add(struct nl *nl, const struct link_route *route, struct err *err);
/* It takes the place of the route with the same destination and metric. */
[[nodiscard]] int nl_route_replace(struct nl *nl, const struct link_route *route, struct err *err);
/* Adds a route of IPv4 in front of those with the same destination and metric. */
[[nodiscard]] int nl_route_prepend(struct nl *nl, const struct link_route *route, struct err *err);
/* Deletes a route as it was listed or added. It is no error if there is none. */
[[nodiscard]] int nl_route_del(struct nl *nl, const struct link_route *route, struct err *err);

/* Reads a route's message, one next hop after the other. The kernel shows those of a nexthop object, too, unless
 * nexthop_compat_mode is off. */
struct route_reader {
	struct link_route route; /* with the present next hop */
	bool is_multipath;
	bool is_cached;          /* an exception that the kernel has learnt */
	bool is_special;         /* it has an encapsulation, or is only for some sources */
	bool is_plain;           /* it is none of these, not temporary, and has no nexthop object */
	const char *hops, *end;  /* the next hops that are left */
};
/* Reads RTM_NEWROUTE or RTM_DELROUTE, with the first next hop. Returns false if it is no route of IPv4 or IPv6. */
bool route_reader_init(struct route_reader *r, struct nlmsghdr *h);
/* Returns false if there is no further next hop. */
bool route_reader_next(struct route_reader *r);
