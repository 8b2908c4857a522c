/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libnl-route builds the request that adds a route. Its version 3.7 does not know the router preference, which
 * is added to the built message. Routes are read here, because it also drops what says that one is temporary,
 * or has a nexthop object.
 */
#include "common/netdev/nl_route.h"

#include <errno.h>
#include <netlink/attr.h>
#include <netlink/errno.h>
#include <netlink/route/route.h>
#include <string.h>

#include "common/netdev/nl_internal.h"

void route_list_fini(struct route_list *list)
{
	free(list->v);
	*list = (struct route_list){0};
}

/* --- reading ------------------------------------------------------------------------------ */

/* struct rtvia: a family of two bytes, and an address */
static void format_via(char out[static ADDRESS_SIZE], const struct nlattr *attr)
{
	char bytes[sizeof(struct nlattr) + 16] __attribute__((aligned(4)));
	struct nlattr *address = (void *)bytes;
	uint16_t family;

	if (nla_len(attr) != sizeof(family) + 16)
		return;
	memcpy(&family, nla_data(attr), sizeof(family));
	*address = (struct nlattr){.nla_len = sizeof(bytes)};
	memcpy(address + 1, (const char *)nla_data(attr) + sizeof(family), 16);
	if (family == AF_INET6)
		nl_format_address(out, AF_INET6, address, -1);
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

/* Returns its link. */
static int read_first_hop(const struct nlattr *list, int family, struct link_route *to)
{
	const struct rtnexthop *hop = nla_data(list);
	const int size = sizeof(*hop);
	struct nlattr *attrs = (void *)((char *)nla_data(list) + size);

	if (nla_len(list) < size || hop->rtnh_len < size || hop->rtnh_len > nla_len(list) ||
		nla_find(attrs, hop->rtnh_len - size, RTA_ENCAP))
		return 0;
	nl_format_address(to->gateway, family, nla_find(attrs, hop->rtnh_len - size, RTA_GATEWAY), -1);
	if (nla_find(attrs, hop->rtnh_len - size, RTA_VIA))
		format_via(to->gateway, nla_find(attrs, hop->rtnh_len - size, RTA_VIA));
	to->on_link = hop->rtnh_flags & RTNH_F_ONLINK;
	return hop->rtnh_ifindex;
}

/* Whether it is a route of this family. *ret_link is its link; 0 if struct link_route cannot describe all of it. ret->ifindex
 * is the link of its first next hop; 0 if that cannot be described either. */
static bool read_route(struct nl_msg *msg, int family, struct link_route *ret, int *ret_link)
{
	const struct rtmsg *body = nlmsg_data(nlmsg_hdr(msg));
	struct nlattr *attrs[RTA_MAX + 1];

	if (nlmsg_hdr(msg)->nlmsg_type != RTM_NEWROUTE ||
		nlmsg_parse(nlmsg_hdr(msg), sizeof(*body), attrs, RTA_MAX, NULL) < 0 ||
		body->rtm_family != family || (body->rtm_flags & RTM_F_CLONED))
		return false;
	*ret_link = (int)nl_u32_or_0(attrs[RTA_OIF]);
	if (attrs[RTA_MULTIPATH] || attrs[RTA_NH_ID] || attrs[RTA_ENCAP] || attrs[RTA_SRC] ||
		is_temporary(attrs[RTA_CACHEINFO]))
		*ret_link = 0;
	*ret = (struct link_route){
		.table = attrs[RTA_TABLE] ? nl_u32_or_0(attrs[RTA_TABLE]) : body->rtm_table,
		.metric = nl_u32_or_0(attrs[RTA_PRIORITY]),
		.scope = body->rtm_scope,
		.proto = body->rtm_protocol,
		.type = body->rtm_type,
		.tos = body->rtm_tos,
		.pref = nl_u8_or_0(attrs[RTA_PREF]),
		.on_link = body->rtm_flags & RTNH_F_ONLINK,
	};
	if (attrs[RTA_DST])
		nl_format_address(ret->destination, family, attrs[RTA_DST], body->rtm_dst_len);
	else
		(void)snprintf(ret->destination, ADDRESS_SIZE, "%s", family == AF_INET ? "0.0.0.0/0" : "::/0");
	nl_format_address(ret->gateway, family, attrs[RTA_GATEWAY], -1);
	if (attrs[RTA_VIA])
		format_via(ret->gateway, attrs[RTA_VIA]);
	nl_format_address(ret->source, family, attrs[RTA_PREFSRC], -1);
	read_metrics(ret->metrics, attrs[RTA_METRICS]);
	if (!attrs[RTA_ENCAP] && !attrs[RTA_SRC])
		ret->ifindex = attrs[RTA_MULTIPATH] ? read_first_hop(attrs[RTA_MULTIPATH], family, ret)
						    : (int)nl_u32_or_0(attrs[RTA_OIF]);
	return *ret->destination != '\0';
}

struct harvest {
	int ifindex, family; /* ifindex 0: the unicast routes of all links */
	struct route_list list;
	size_t n_before; /* of the other family */
};

static int on_route(struct nl_msg *msg, void *ctx)
{
	struct link_route route;
	struct harvest *h = ctx;
	int link;

	if (h->list.n == (h->ifindex ? MAX_LISTED_ROUTES : MAX_UNICAST_ROUTES) || !read_route(msg, h->family, &route, &link) ||
		(h->ifindex ? link != h->ifindex : !route.ifindex || route.type != RTN_UNICAST))
		return NL_OK;
	if (h->ifindex)
		route.ifindex = 0;
	LIST_ADD(&h->list, route);
	return NL_OK;
}

static void forget(void *ctx)
{
	struct harvest *h = ctx;

	h->list.n = h->n_before;
}

int nl_route_list(struct nl *nl, int ifindex, struct route_list *ret, struct err *err)
{
	static const int families[] = {AF_INET, AF_INET6};
	struct harvest h = {.ifindex = ifindex};

	for (size_t i = 0; i < ARRAY_SIZE(families); i++) {
		const struct rtmsg body = {.rtm_family = (uint8_t)families[i]};
		struct nl_msg *msg = nl_request(RTM_GETROUTE, NLM_F_DUMP, &body, sizeof(body));

		h.family = families[i];
		h.n_before = h.list.n;
		if (ifindex)
			nl_put_u32(msg, RTA_OIF, (uint32_t)ifindex);
		if (nl_collect(nl, msg, on_route, forget, &h, err) < 0) {
			route_list_fini(&h.list);
			return ifindex ? err_wrap(err, "listing the routes of link %d", ifindex) : err_wrap(err, "listing the routes");
		}
	}
	*ret = h.list;
	return 0;
}

int nl_route_list_unicast(struct nl *nl, struct route_list *ret, struct err *err)
{
	return nl_route_list(nl, 0, ret, err);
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

static void forget_default(void *ctx)
{
	((struct table_search *)ctx)->lowest = 0;
}

/* The kernel's filter knows every way in which a route can use a link: fib_info_nh_uses_dev(), fib6_info_uses_dev(). */
int nl_route_next_default(struct nl *nl, int ifindex, int family, uint32_t *table, struct err *err)
{
	const struct rtmsg body = {.rtm_family = (uint8_t)family};
	struct nl_msg *msg = nl_request(RTM_GETROUTE, NLM_F_DUMP, &body, sizeof(body));
	struct table_search s = {.after = *table};

	nl_put_u32(msg, RTA_OIF, (uint32_t)ifindex);
	if (nl_collect(nl, msg, on_default, forget_default, &s, err) < 0)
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
	struct link_route route;
	int link;

	if (!nlmsg_valid_hdr(nlmsg_hdr(msg), sizeof(*body)) || body->rtm_dst_len ||
		!read_route(msg, s->family, &route, &link) || route.table != RT_TABLE_MAIN ||
		route.type != RTN_UNICAST || route.tos || !route.ifindex || (s->ifindex && route.metric >= s->metric))
		return NL_OK;
	s->ifindex = route.ifindex;
	s->metric = route.metric;
	return NL_OK;
}

static void forget_main_default(void *ctx)
{
	((struct default_search *)ctx)->ifindex = 0;
}

int nl_route_find_default(struct nl *nl, int *ret_ifindex, struct err *err)
{
	static const int families[] = {AF_INET, AF_INET6};
	struct default_search s = {0};

	for (size_t i = 0; !s.ifindex && i < ARRAY_SIZE(families); i++) {
		const struct rtmsg body = {.rtm_family = (uint8_t)families[i]};
		struct nl_msg *msg = nl_request(RTM_GETROUTE, NLM_F_DUMP, &body, sizeof(body));

		s.family = families[i];
		nl_put_u32(msg, RTA_TABLE, RT_TABLE_MAIN);
		if (nl_collect(nl, msg, on_main_default, forget_main_default, &s, err) < 0 && err->sys != ENOENT)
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

static void forget_any(void *ctx)
{
	*(bool *)ctx = true;
}

int nl_route_table_is_empty(struct nl *nl, uint32_t table, bool *ret, struct err *err)
{
	static const int families[] = {AF_INET, AF_INET6};

	*ret = true;
	for (size_t i = 0; *ret && i < ARRAY_SIZE(families); i++) {
		const struct rtmsg body = {.rtm_family = (uint8_t)families[i]};
		struct nl_msg *msg = nl_request(RTM_GETROUTE, NLM_F_DUMP, &body, sizeof(body));

		nl_put_u32(msg, RTA_TABLE, table);
		/* ENOENT: nothing has ever used it */
		if (nl_collect(nl, msg, on_any, forget_any, ret, err) < 0 && err->sys != ENOENT)
			return err_wrap(err, "listing the routes of table %u", table);
	}
	return 0;
}

static int family_of(const struct link_route *route)
{
	return strchr(route->destination, ':') ? AF_INET6 : AF_INET;
}

struct rival_search {
	const struct link_route *route;
	int ifindex;
	uint8_t own_proto;
	struct route_rivals *found;
};

static int on_rival(struct nl_msg *msg, void *ctx)
{
	const struct rival_search *s = ctx;
	struct link_route other;
	int link;

	if (!read_route(msg, family_of(s->route), &other, &link) || other.table != s->route->table ||
		other.type != s->route->type || strcmp(other.destination, s->route->destination) != 0)
		return NL_OK;
	if (link == s->ifindex && strcmp(other.gateway, s->route->gateway) == 0) {
		s->found->is_there = true;
		return NL_OK;
	}
	s->found->n++;
	s->found->highest_metric = MAX(s->found->highest_metric, other.metric);
	s->found->has_foreign |= other.proto != s->own_proto && other.proto != RTPROT_KERNEL;
	return NL_OK;
}

static void forget_rivals(void *ctx)
{
	const struct rival_search *s = ctx;

	*s->found = (struct route_rivals){0};
}

int nl_route_rivals(struct nl *nl, int ifindex, const struct link_route *route, uint8_t own_proto,
	struct route_rivals *ret, struct err *err)
{
	const struct rtmsg body = {.rtm_family = (uint8_t)family_of(route)};
	struct nl_msg *msg = nl_request(RTM_GETROUTE, NLM_F_DUMP, &body, sizeof(body));
	struct rival_search s = {route, ifindex, own_proto, ret};

	*ret = (struct route_rivals){0};
	nl_put_u32(msg, RTA_TABLE, route->table);
	if (nl_collect(nl, msg, on_rival, forget_rivals, &s, err) < 0 && err->sys != ENOENT)
		return err_wrap(err, "listing the routes of table %u", route->table);
	return 0;
}

/* --- adding and deleting ------------------------------------------------------------------ */

static int add_next_hop(struct rtnl_route *to, int ifindex, const struct link_route *r, struct err *err)
{
	const int family = strchr(r->gateway, ':') ? AF_INET6 : family_of(r);
	cleanup_nl_addr struct nl_addr *gateway = NULL;
	struct rtnl_nexthop *hop;

	if (*r->gateway && !(gateway = nl_address_of(r->gateway, family, err)))
		return -1;
	hop = allocated(rtnl_route_nh_alloc());
	rtnl_route_nh_set_ifindex(hop, ifindex);
	if (r->on_link)
		rtnl_route_nh_set_flags(hop, RTNH_F_ONLINK);
	if (gateway && family == family_of(r))
		rtnl_route_nh_set_gateway(hop, gateway);
	else if (gateway)
		(void)rtnl_route_nh_set_via(hop, gateway);
	rtnl_route_add_nexthop(to, hop);
	return 0;
}

static int describe(struct rtnl_route *to, int ifindex, const struct link_route *r, struct err *err)
{
	cleanup_nl_addr struct nl_addr *destination = nl_address_of(r->destination, family_of(r), err);
	cleanup_nl_addr struct nl_addr *source = NULL;

	if (!destination || (*r->source && !(source = nl_address_of(r->source, family_of(r), err))))
		return -1;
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
	return add_next_hop(to, ifindex, r, err);
}

static int change(struct nl *nl, int (*build)(struct rtnl_route *, int, struct nl_msg **), int flags, int ifindex,
	const struct link_route *route, struct err *err)
{
	struct rtnl_route *object = allocated(rtnl_route_alloc());
	struct nl_msg *msg = NULL;
	int rc;

	rc = describe(object, ifindex, route, err);
	if (rc == 0 && (rc = build(object, flags, &msg)) < 0)
		(void)err_set(err, ERR_INVALID, "building the request: %s", nl_geterror(rc));
	rtnl_route_put(object);
	if (rc < 0)
		return -1;
	if (route->pref)
		nl_put(msg, RTA_PREF, &route->pref, sizeof(route->pref));
	return nl_command(nl, msg, err);
}

int nl_route_add(struct nl *nl, int ifindex, const struct link_route *route, struct err *err)
{
	return change(nl, rtnl_route_build_add_request, NLM_F_EXCL, ifindex, route, err);
}

int nl_route_del(struct nl *nl, int ifindex, const struct link_route *route, struct err *err)
{
	return change(nl, rtnl_route_build_del_request, 0, ifindex, route, err) < 0 && err->sys != ESRCH ? -1 : 0;
}
