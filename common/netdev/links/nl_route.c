/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libnl-route builds the request that adds a route. Its version 3.7 does not know the router preference, which
 * is added to the built message. Routes are read here, because it also drops what says that one is temporary,
 * or has a nexthop object.
 */
#include "common/netdev/links/nl_route.h"

#include <errno.h>
#include <netinet/in.h>
#include <netlink/attr.h>
#include <netlink/errno.h>
#include <netlink/route/route.h>
#include <string.h>

#include "common/netdev/netlink/nl_internal.h"

/* --- reading ------------------------------------------------------------------------------ */

/* attrs are those of a route, or of one of its next hops. RTA_VIA has a gateway of IPv6 for a route of IPv4. */
static struct ip_prefix read_gateway(const struct nlattr *attrs, int len)
{
	const struct nlattr *via = nla_find(attrs, len, RTA_VIA);
	struct ip_prefix gateway = {.bits = 128, .length = 128};

	if (!via || nla_len(via) != sizeof(struct rtvia) + sizeof(gateway.bytes))
		return nl_ip_or_none(nla_find(attrs, len, RTA_GATEWAY));
	memcpy(gateway.bytes, ((const struct rtvia *)nla_data(via))->rtvia_addr, sizeof(gateway.bytes));
	return gateway;
}

static void read_metrics(uint32_t out[static RTAX_MAX + 1], struct nlattr *list)
{
	struct nlattr *attrs[RTAX_MAX + 1];

	if (!list || nla_parse_nested(attrs, RTAX_MAX, list, NULL) < 0)
		return;
	for (int i = 1; i <= RTAX_MAX; i++)
		if (i != RTAX_CC_ALGO) /* a text */
			out[i] = nl_u32_or_0(attrs[i]);
}

static bool is_temporary(const struct nlattr *cacheinfo)
{
	struct rta_cacheinfo info;

	if (!cacheinfo || nla_len(cacheinfo) < (int)sizeof(info))
		return false;
	memcpy(&info, nla_data(cacheinfo), sizeof(info));
	return info.rta_expires != 0;
}

bool route_reader_next(struct route_reader *r)
{
	const struct nlattr *attrs;
	struct rtnexthop hop;
	const int size = sizeof(hop);

	if (!r->hops || r->end - r->hops < size)
		return false;
	memcpy(&hop, r->hops, sizeof(hop));
	if (hop.rtnh_len < size || hop.rtnh_len > r->end - r->hops)
		return false;
	attrs = (const void *)(r->hops + size);
	r->route.ifindex = hop.rtnh_ifindex;
	r->route.gateway = read_gateway(attrs, hop.rtnh_len - size);
	r->route.on_link = hop.rtnh_flags & RTNH_F_ONLINK;
	r->is_special |= nla_find(attrs, hop.rtnh_len - size, RTA_ENCAP) != NULL;
	r->hops += MIN((hop.rtnh_len + 3) / 4 * 4, r->end - r->hops);
	return true;
}

bool route_reader_init(struct route_reader *r, struct nlmsghdr *h)
{
	const struct rtmsg *body = nlmsg_data(h);
	struct nlattr *attrs[RTA_MAX + 1];

	if (nlmsg_parse(h, sizeof(*body), attrs, RTA_MAX, NULL) < 0 ||
		(body->rtm_family != AF_INET && body->rtm_family != AF_INET6))
		return false;
	*r = (struct route_reader){
		.is_multipath = attrs[RTA_MULTIPATH] != NULL,
		.is_cached = body->rtm_flags & RTM_F_CLONED,
		.is_special = attrs[RTA_ENCAP] || attrs[RTA_SRC],
	};
	r->is_plain = !r->is_multipath && !r->is_cached && !r->is_special && !attrs[RTA_NH_ID] &&
		      !is_temporary(attrs[RTA_CACHEINFO]);
	r->route = (struct link_route){
		.destination = nl_prefix_or_none(attrs[RTA_DST], body->rtm_dst_len),
		.gateway = read_gateway(nlmsg_attrdata(h, sizeof(*body)), nlmsg_attrlen(h, sizeof(*body))),
		.source = nl_ip_or_none(attrs[RTA_PREFSRC]),
		.table = attrs[RTA_TABLE] ? nl_u32_or_0(attrs[RTA_TABLE]) : body->rtm_table,
		.metric = nl_u32_or_0(attrs[RTA_PRIORITY]),
		.scope = body->rtm_scope,
		.proto = body->rtm_protocol,
		.type = body->rtm_type,
		.tos = body->rtm_tos,
		.pref = nl_u8_or_0(attrs[RTA_PREF]),
		.on_link = body->rtm_flags & RTNH_F_ONLINK,
		.ifindex = (int)nl_u32_or_0(attrs[RTA_OIF]),
	};
	if (!attrs[RTA_DST])
		r->route.destination.bits = body->rtm_family == AF_INET ? 32 : 128;
	read_metrics(r->route.metrics, attrs[RTA_METRICS]);
	if (attrs[RTA_MULTIPATH]) {
		r->hops = nla_data(attrs[RTA_MULTIPATH]);
		r->end = r->hops + nla_len(attrs[RTA_MULTIPATH]);
		(void)route_reader_next(r);
	}
	return r->route.destination.bits > 0;
}

/* Reads a message of an answer. A kernel without IPv6 answers a request for that family with all others. */
static bool read_route(struct nl_msg *msg, int family, struct route_reader *ret)
{
	return nlmsg_hdr(msg)->nlmsg_type == RTM_NEWROUTE && route_reader_init(ret, nlmsg_hdr(msg)) &&
	       ip_prefix_family(&ret->route.destination) == family;
}

/* Whether the first next hop can stand for the route. */
static bool is_unicast(const struct route_reader *r)
{
	return r->route.type == RTN_UNICAST && r->route.ifindex && !r->is_special && !r->is_cached;
}

static const int families[] = {AF_INET, AF_INET6};

/* Creates the request of a dump that the kernel filters by this attribute, unless the value is 0. */
static struct nl_msg *dump_request(int family, int attr, uint32_t value)
{
	const struct rtmsg body = {.rtm_family = (uint8_t)family};
	struct nl_msg *msg = nl_request(RTM_GETROUTE, NLM_F_DUMP, &body, sizeof(body));

	if (value)
		nl_put_u32(msg, attr, value);
	return msg;
}

struct harvest {
	int ifindex, family;
	bool all_hops;
	size_t max, allocated;
	struct route_list list;
};

static bool is_wanted(const struct harvest *h, const struct route_reader *r)
{
	return r->route.ifindex == h->ifindex && (h->all_hops ? !r->is_cached : r->is_plain);
}

static int on_route(struct nl_msg *msg, void *ctx)
{
	struct route_reader r;
	struct harvest *h = ctx;

	if (h->list.n == h->max || !read_route(msg, h->family, &r))
		return NL_OK;
	do {
		if (!is_wanted(h, &r))
			continue;
		h->list.v = array_grown(h->list.v, h->list.n, &h->allocated, sizeof(r.route));
		h->list.v[h->list.n++] = r.route;
	} while (h->all_hops && route_reader_next(&r));
	return NL_OK;
}

[[nodiscard]] static int list(struct nl *nl, struct harvest h, struct route_list *ret, struct err *err)
{
	for (size_t i = 0; i < ARRAY_SIZE(families); i++) {
		struct nl_msg *msg = dump_request(families[i], RTA_OIF, (uint32_t)h.ifindex);

		h.family = families[i];
		if (nl_collect(nl, msg, on_route, &h, &h.list.n, sizeof(h.list.n), err) < 0) {
			route_list_fini(&h.list);
			return err_wrap(err, "listing the routes of link %d", h.ifindex);
		}
	}
	*ret = h.list;
	return 0;
}

int nl_route_list(struct nl *nl, int ifindex, struct route_list *ret, struct err *err)
{
	return list(nl, (struct harvest){.ifindex = ifindex, .max = MAX_LISTED_ROUTES}, ret, err);
}

int nl_route_list_hops(struct nl *nl, int ifindex, struct route_list *ret, struct err *err)
{
	return list(nl, (struct harvest){.ifindex = ifindex, .all_hops = true, .max = SIZE_MAX}, ret, err);
}

struct route_search {
	const struct route_filter *filter;
	int family;
	size_t max; /* one more than may be found */
	struct route_list *found;
};

static int on_candidate(struct nl_msg *msg, void *ctx)
{
	struct route_search *s = ctx;
	const struct route_filter *f = s->filter;
	struct route_reader r;

	if (s->found->n == s->max || !read_route(msg, s->family, &r) || !is_unicast(&r) ||
		(f->ifindex && r.route.ifindex != f->ifindex) || (f->table && r.route.table != f->table) ||
		(f->proto && r.route.proto != f->proto) || (f->match && !f->match(f->ctx, &r.route)))
		return NL_OK;
	r.route.is_partial = !r.is_plain;
	LIST_ADD(s->found, r.route);
	return NL_OK;
}

/* flags: RTM_F_*, by which the kernel filters too. */
[[nodiscard]] static int find(struct nl *nl, const struct route_filter *filter, unsigned flags, struct route_list *to, struct err *err)
{
	struct route_search s = {.filter = filter, .max = to->n + MAX_FOUND_ROUTES + 1, .found = to};

	ARRAY_FOR_EACH (const int, family, families, ARRAY_SIZE(families)) {
		struct nl_msg *msg;

		if (filter->family && filter->family != *family)
			continue;
		s.family = *family;
		msg = dump_request(*family, RTA_TABLE, filter->table);
		((struct rtmsg *)nlmsg_data(nlmsg_hdr(msg)))->rtm_protocol = filter->proto;
		((struct rtmsg *)nlmsg_data(nlmsg_hdr(msg)))->rtm_flags = flags;
		if (filter->ifindex)
			nl_put_u32(msg, RTA_OIF, (uint32_t)filter->ifindex);
		/* ENOENT: nothing has ever used the table */
		if (nl_collect(nl, msg, on_candidate, &s, &to->n, sizeof(to->n), err) < 0 && err->sys != ENOENT)
			return err_wrap(err, "listing the routes");
	}
	if (to->n == s.max)
		return err_set(err, ERR_BUSY, "the pod has more than %d routes that netclaim would have to read", MAX_FOUND_ROUTES);
	return 0;
}

int nl_route_find(struct nl *nl, const struct route_filter *filter, struct route_list *to, struct err *err)
{
	return find(nl, filter, 0, to, err);
}

int nl_route_find_advertised_prefixes(struct nl *nl, int ifindex, struct route_list *to, struct err *err)
{
	return find(nl, &(const struct route_filter){.family = AF_INET6, .ifindex = ifindex}, RTM_F_PREFIX, to, err);
}

/* A lookup answers with the one next hop that it has chosen. */
static int on_lookup(struct nl_msg *msg, void *ctx)
{
	struct route_reader r;

	if (route_reader_init(&r, nlmsg_hdr(msg)) && !r.is_multipath)
		*(struct link_route *)ctx = r.route;
	return NL_OK;
}

static bool look_up(struct nl *nl, const struct ip_prefix *address, int ifindex, unsigned flags, struct link_route *ret)
{
	const struct rtmsg body = {
		.rtm_family = (uint8_t)ip_prefix_family(address), .rtm_dst_len = (uint8_t)address->bits, .rtm_flags = flags};
	struct nl_msg *msg = nl_request(RTM_GETROUTE, 0, &body, sizeof(body));
	struct err unreachable;

	*ret = (struct link_route){};
	nl_put_ip(msg, RTA_DST, address);
	if (ifindex)
		nl_put_u32(msg, RTA_OIF, (uint32_t)ifindex);
	return nl_ask(nl, msg, on_lookup, ret, &unreachable) == 0 && ret->ifindex > 0;
}

bool nl_route_look_up(struct nl *nl, const struct ip_prefix *address, struct link_route *ret)
{
	return look_up(nl, address, 0, 0, ret);
}

bool nl_route_match(struct nl *nl, const struct ip_prefix *address, struct link_route *ret)
{
	return look_up(nl, address, 0, RTM_F_FIB_MATCH, ret);
}

/* The last address of a subnet is the least likely to have a route of its own, but may be that of broadcasts. The addresses
 * for a default route are reserved for benchmarks (RFC 2544 and RFC 5180). */
static struct ip_prefix sample_of(struct ip_prefix subnet)
{
	if (ip_prefix_is_default(&subnet))
		return ip_prefix_from(ip_prefix_is_v6(&subnet) ? "2001:2::ffff" : "198.19.255.254");
	for (unsigned bit = subnet.length; bit + 1 < subnet.bits; bit++)
		subnet.bytes[bit / 8] |= (uint8_t)(0x80u >> bit % 8);
	return subnet;
}

/* The main table may be huge, so it is asked for one address. */
bool nl_route_follow_original(struct nl *nl, struct link_route *copy)
{
	const struct ip_prefix address = sample_of(copy->destination);
	struct link_route original;

	if (!look_up(nl, &address, copy->ifindex, RTM_F_FIB_MATCH, &original) || original.table != RT_TABLE_MAIN ||
		original.ifindex != copy->ifindex || !ip_prefix_equal(&original.destination, &copy->destination) ||
		!ip_address_equal(&original.gateway, &copy->gateway) || route_has_same_sizes(copy, &original))
		return false;
	copy->metrics[RTAX_MTU] = original.metrics[RTAX_MTU];
	copy->metrics[RTAX_ADVMSS] = original.metrics[RTAX_ADVMSS];
	return true;
}

bool route_has_same_sizes(const struct link_route *a, const struct link_route *b)
{
	return a->metrics[RTAX_MTU] == b->metrics[RTAX_MTU] && a->metrics[RTAX_ADVMSS] == b->metrics[RTAX_ADVMSS];
}

static void put_port(struct nl_msg *msg, int attr, uint16_t port)
{
	const uint16_t in_network_order = htons(port);

	if (port)
		nl_put(msg, attr, &in_network_order, sizeof(in_network_order));
}

int nl_route_ask(struct nl *nl, const struct route_question *packet, struct link_route *ret, struct err *err)
{
	const struct rtmsg body = {.rtm_family = (uint8_t)ip_prefix_family(&packet->destination),
		.rtm_dst_len = (uint8_t)packet->destination.bits,
		.rtm_src_len = (uint8_t)packet->source.bits,
		.rtm_flags = ip_prefix_is_v6(&packet->destination) ? 0 : RTM_F_LOOKUP_TABLE};
	struct nl_msg *msg = nl_request(RTM_GETROUTE, 0, &body, sizeof(body));

	*ret = (struct link_route){};
	nl_put_ip(msg, RTA_DST, &packet->destination);
	nl_put_ip(msg, RTA_SRC, &packet->source);
	if (packet->incoming)
		nl_put_u32(msg, RTA_IIF, (uint32_t)packet->incoming);
	if (packet->outgoing)
		nl_put_u32(msg, RTA_OIF, (uint32_t)packet->outgoing);
	/* the kernel refuses other protocols: rtm_getroute_parse_ip_proto(), net/ipv4/netlink.c */
	if (packet->protocol == IPPROTO_TCP || packet->protocol == IPPROTO_UDP)
		nl_put(msg, RTA_IP_PROTO, &packet->protocol, sizeof(packet->protocol));
	if (packet->mark)
		nl_put_u32(msg, RTA_MARK, packet->mark);
	put_port(msg, RTA_SPORT, packet->source_port);
	put_port(msg, RTA_DPORT, packet->port);
	return nl_ask(nl, msg, on_lookup, ret, err);
}

bool nl_route_is_direct(struct nl *nl, int ifindex, const struct ip_prefix *address)
{
	struct link_route route;

	return nl_route_look_up(nl, address, &route) && route.type == RTN_UNICAST && !route.gateway.bits &&
	       route.ifindex == ifindex;
}

struct table_search {
	uint32_t after, lowest;
};

static int on_default(struct nl_msg *msg, void *ctx)
{
	struct nlmsghdr *h = nlmsg_hdr(msg);
	const struct rtmsg *body = nlmsg_data(h);
	struct table_search *s = ctx;
	uint32_t table;

	if (h->nlmsg_type != RTM_NEWROUTE || !nlmsg_valid_hdr(h, sizeof(*body)) ||
		body->rtm_dst_len > DEFAULT_ROUTE_MAX_LEN || body->rtm_type != RTN_UNICAST)
		return NL_OK;
	table = nl_u32_or_0(nlmsg_find_attr(h, sizeof(*body), RTA_TABLE));
	if (table > s->after && (!s->lowest || table < s->lowest))
		s->lowest = table;
	return NL_OK;
}

/* The kernel's filter knows every way in which a route can use a link: fib_info_nh_uses_dev(), fib6_info_uses_dev(). */
int nl_route_next_default(struct nl *nl, int ifindex, int family, uint32_t *table, struct err *err)
{
	struct nl_msg *msg = dump_request(family, RTA_OIF, (uint32_t)ifindex);
	struct table_search s = {.after = *table};

	if (nl_collect(nl, msg, on_default, &s, &s, sizeof(s), err) < 0)
		return err_wrap(err, "looking for default routes");
	*table = s.lowest;
	return s.lowest != 0;
}

struct default_search {
	int family, ifindex;
	uint32_t metric;
};

static int on_main_default(struct nl_msg *msg, void *ctx)
{
	const struct rtmsg *body = nlmsg_data(nlmsg_hdr(msg));
	struct default_search *s = ctx;
	struct route_reader r;

	if (!nlmsg_valid_hdr(nlmsg_hdr(msg), sizeof(*body)) || body->rtm_dst_len || !read_route(msg, s->family, &r) ||
		!is_unicast(&r) || r.route.table != RT_TABLE_MAIN || r.route.tos || (s->ifindex && r.route.metric >= s->metric))
		return NL_OK;
	s->ifindex = r.route.ifindex;
	s->metric = r.route.metric;
	return NL_OK;
}

int nl_route_find_default(struct nl *nl, int *ret_ifindex, struct err *err)
{
	struct default_search s = {};

	for (size_t i = 0; !s.ifindex && i < ARRAY_SIZE(families); i++) {
		struct nl_msg *msg = dump_request(families[i], RTA_TABLE, RT_TABLE_MAIN);

		s.family = families[i];
		if (nl_collect(nl, msg, on_main_default, &s, &s, sizeof(s), err) < 0 && err->sys != ENOENT)
			return err_wrap(err, "looking for the default route");
	}
	*ret_ifindex = s.ifindex;
	return 0;
}

static int on_any(struct nl_msg *msg, void *ctx)
{
	*(bool *)ctx = nlmsg_hdr(msg)->nlmsg_type != RTM_NEWROUTE;
	return NL_OK;
}

int nl_route_table_is_empty(struct nl *nl, uint32_t table, bool *ret, struct err *err)
{
	*ret = true;
	for (size_t i = 0; *ret && i < ARRAY_SIZE(families); i++) {
		struct nl_msg *msg = dump_request(families[i], RTA_TABLE, table);

		/* ENOENT: nothing has ever used it */
		if (nl_collect(nl, msg, on_any, ret, ret, sizeof(*ret), err) < 0 && err->sys != ENOENT)
			return err_wrap(err, "listing the routes of table %u", table);
	}
	return 0;
}

int nl_route_table_uses_link(struct nl *nl, uint32_t table, int ifindex, bool *ret, struct err *err)
{
	struct nl_msg *msg = dump_request(AF_INET, RTA_TABLE, table);
	bool is_empty = true;

	nl_put_u32(msg, RTA_OIF, (uint32_t)ifindex);
	if (nl_collect(nl, msg, on_any, &is_empty, &is_empty, sizeof(is_empty), err) < 0)
		return err_wrap(err, "listing the routes of table %u", table);
	*ret = !is_empty;
	return 0;
}

struct rival_search {
	const struct link_route *route;
	uint8_t own_proto;
	struct route_rivals *found;
};

static int on_rival(struct nl_msg *msg, void *ctx)
{
	const struct rival_search *s = ctx;
	struct route_reader r;
	const struct link_route *other = &r.route;

	if (!read_route(msg, ip_prefix_family(&s->route->destination), &r) || r.is_cached || other->table != s->route->table ||
		other->type != s->route->type || !ip_prefix_equal(&other->destination, &s->route->destination))
		return NL_OK;
	if (r.is_plain && other->ifindex == s->route->ifindex && ip_address_equal(&other->gateway, &s->route->gateway)) {
		s->found->is_there = true;
		return NL_OK;
	}
	s->found->n++;
	s->found->highest_metric = MAX(s->found->highest_metric, other->metric);
	s->found->has_foreign |= other->proto != s->own_proto && other->proto != RTPROT_KERNEL;
	return NL_OK;
}

int nl_route_rivals(struct nl *nl, const struct link_route *route, uint8_t own_proto,
	struct route_rivals *ret, struct err *err)
{
	struct nl_msg *msg = dump_request(ip_prefix_family(&route->destination), RTA_TABLE, route->table);
	struct rival_search s = {route, own_proto, ret};

	*ret = (struct route_rivals){};
	if (nl_collect(nl, msg, on_rival, &s, ret, sizeof(*ret), err) < 0 && err->sys != ENOENT)
		return err_wrap(err, "listing the routes of table %u", route->table);
	return 0;
}

/* --- adding and deleting ------------------------------------------------------------------ */

static void add_next_hop(struct rtnl_route *to, const struct link_route *r)
{
	cleanup_nl_addr struct nl_addr *gateway = nl_address_of(&r->gateway);
	struct rtnl_nexthop *hop = allocated(rtnl_route_nh_alloc());

	rtnl_route_nh_set_ifindex(hop, r->ifindex);
	if (r->on_link)
		rtnl_route_nh_set_flags(hop, RTNH_F_ONLINK);
	if (gateway && r->gateway.bits == r->destination.bits)
		rtnl_route_nh_set_gateway(hop, gateway);
	else if (gateway)
		(void)rtnl_route_nh_set_via(hop, gateway);
	rtnl_route_add_nexthop(to, hop);
}

static void describe(struct rtnl_route *to, const struct link_route *r)
{
	cleanup_nl_addr struct nl_addr *destination = nl_address_of(&r->destination);
	cleanup_nl_addr struct nl_addr *source = nl_address_of(&r->source);

	/* these fail only for addresses of different families, and for numbers that they do not know */
	(void)rtnl_route_set_dst(to, destination);
	(void)rtnl_route_set_type(to, r->type);
	if (source)
		(void)rtnl_route_set_pref_src(to, source);
	for (int i = 1; i <= RTAX_MAX; i++)
		if (r->metrics[i])
			(void)rtnl_route_set_metric(to, i, r->metrics[i]);
	if (r->metric)
		rtnl_route_set_priority(to, r->metric);
	rtnl_route_set_table(to, r->table);
	rtnl_route_set_scope(to, r->scope);
	rtnl_route_set_protocol(to, r->proto);
	rtnl_route_set_tos(to, r->tos);
	add_next_hop(to, r);
}

[[nodiscard]] static int change(struct nl *nl, int (*build)(struct rtnl_route *, int, struct nl_msg **), int flags,
	const struct link_route *route, struct err *err)
{
	struct rtnl_route *object;
	struct nl_msg *msg = NULL;
	int rc;

	if (!route->destination.bits || (route->source.bits && route->source.bits != route->destination.bits))
		return err_set(err, ERR_INVALID, "the route is invalid, or mixes IPv4 and IPv6");
	object = allocated(rtnl_route_alloc());
	describe(object, route);
	rc = build(object, flags, &msg);
	rtnl_route_put(object);
	if (rc < 0)
		return err_set(err, ERR_INVALID, "building the request: %s", nl_geterror(rc));
	if (route->pref)
		nl_put(msg, RTA_PREF, &route->pref, sizeof(route->pref));
	return nl_ip_command(nl, msg, ip_prefix_is_v6(&route->destination), err);
}

int nl_route_add(struct nl *nl, const struct link_route *route, struct err *err)
{
	return change(nl, rtnl_route_build_add_request, NLM_F_EXCL, route, err);
}

int nl_route_replace(struct nl *nl, const struct link_route *route, struct err *err)
{
	return change(nl, rtnl_route_build_add_request, NLM_F_REPLACE, route, err);
}

int nl_route_prepend(struct nl *nl, const struct link_route *route, struct err *err)
{
	return change(nl, rtnl_route_build_add_request, 0, route, err);
}

int nl_route_del(struct nl *nl, const struct link_route *route, struct err *err)
{
	return change(nl, rtnl_route_build_del_request, 0, route, err) < 0 && err->sys != ESRCH ? -1 : 0;
}
