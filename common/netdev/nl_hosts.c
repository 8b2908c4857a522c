/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/nl_hosts.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <string.h>

#include "common/netdev/nl_internal.h"

void host_list_fini(struct host_list *list)
{
	free(list->v);
	*list = (struct host_list){0};
}

struct host_search {
	int ifindex;
	uint8_t proto;
	struct host_list *found;
	size_t n_before; /* of the other family */
};

static void forget_hosts(void *ctx)
{
	const struct host_search *s = ctx;

	s->found->n = s->n_before;
}

static struct link_host *add_host(
	struct host_list *to, int family, const struct nlattr *address)
{
	struct link_host *host;

	to->v = array_grown(to->v, to->n, &to->allocated, sizeof(*to->v));
	host = &to->v[to->n++];
	*host = (struct link_host){0};
	nl_format_address(host->address, family, address, -1);
	return host;
}

static int family_of_text(const char *address)
{
	return strchr(address, ':') ? AF_INET6 : AF_INET;
}

static uint8_t bits_of(int family)
{
	return family == AF_INET ? 32 : 128;
}

/* --- routes ------------------------------------------------------------------------------- */

/* NULL: the message is no route. */
static const struct rtmsg *parse_route(
	struct nl_msg *msg, struct nlattr *attrs[static RTA_MAX + 1])
{
	struct nlmsghdr *header = nlmsg_hdr(msg);

	if (header->nlmsg_type != RTM_NEWROUTE ||
		nlmsg_parse(header, sizeof(struct rtmsg), attrs, RTA_MAX, NULL) < 0)
		return NULL;
	return nlmsg_data(header);
}

static int collect_routes(struct nl *nl, int (*each)(struct nl_msg *msg, void *ctx),
	struct host_search *s, struct err *err)
{
	static const uint8_t families[] = {AF_INET, AF_INET6};

	for (size_t i = 0; i < ARRAY_SIZE(families); i++) {
		const struct rtmsg body = {.rtm_family = families[i]};
		struct nl_msg *msg = nl_request(RTM_GETROUTE, NLM_F_DUMP, &body, sizeof(body));

		s->n_before = s->found->n;
		nl_put_u32(msg, RTA_OIF, (uint32_t)s->ifindex);
		if (nl_collect(nl, msg, each, forget_hosts, s, err) < 0)
			return err_wrap(err, "listing the routes of link %d", s->ifindex);
	}
	return 0;
}

static int on_host_route(struct nl_msg *msg, void *ctx)
{
	struct nlattr *attrs[RTA_MAX + 1];
	const struct rtmsg *body = parse_route(msg, attrs);
	const struct host_search *s = ctx;

	if (body && body->rtm_protocol == s->proto && body->rtm_table == RT_TABLE_MAIN &&
		!(body->rtm_flags & RTM_F_CLONED) &&
		body->rtm_dst_len == bits_of(body->rtm_family) &&
		nl_u32_or_0(attrs[RTA_OIF]) == (uint32_t)s->ifindex)
		nl_format_address(add_host(s->found, body->rtm_family, attrs[RTA_DST])->source,
			body->rtm_family, attrs[RTA_PREFSRC], -1);
	return NL_OK;
}

int nl_hosts_routed(
	struct nl *nl, int ifindex, uint8_t proto, struct host_list *ret, struct err *err)
{
	struct host_search s = {.ifindex = ifindex, .proto = proto, .found = ret};

	return collect_routes(nl, on_host_route, &s, err);
}

/* attrs are those of a route, or of one of its next hops. */
static void add_gateway(struct host_list *to, int family, const struct nlattr *attrs, int len)
{
	const struct nlattr *gateway = nla_find(attrs, len, RTA_GATEWAY);
	const struct nlattr *via = nla_find(attrs, len, RTA_VIA);

	if (gateway)
		(void)add_host(to, family, gateway);
	else if (via && nla_len(via) == sizeof(struct rtvia) + sizeof(struct in6_addr))
		(void)inet_ntop(AF_INET6, ((const struct rtvia *)nla_data(via))->rtvia_addr,
			add_host(to, AF_INET6, NULL)->address, ADDRESS_SIZE);
}

static void add_next_hops(
	const struct host_search *s, int family, const struct nlattr *multipath)
{
	const char *at = nla_data(multipath), *end = at + nla_len(multipath);
	struct rtnexthop hop;

	for (; end - at >= (ptrdiff_t)sizeof(hop); at += NLA_ALIGN(hop.rtnh_len)) {
		memcpy(&hop, at, sizeof(hop));
		if (hop.rtnh_len < sizeof(hop) || hop.rtnh_len > end - at)
			return;
		if (hop.rtnh_ifindex == s->ifindex)
			add_gateway(s->found, family, (const void *)(at + sizeof(hop)),
				hop.rtnh_len - (int)sizeof(hop));
	}
}

/* The kernel shows the next hops of a nexthop object, too, unless nexthop_compat_mode is off. */
static int on_gateway_route(struct nl_msg *msg, void *ctx)
{
	struct nlattr *attrs[RTA_MAX + 1];
	const struct rtmsg *body = parse_route(msg, attrs);
	const struct host_search *s = ctx;

	if (body && attrs[RTA_MULTIPATH])
		add_next_hops(s, body->rtm_family, attrs[RTA_MULTIPATH]);
	else if (body && nl_u32_or_0(attrs[RTA_OIF]) == (uint32_t)s->ifindex)
		add_gateway(s->found, body->rtm_family,
			nlmsg_attrdata(nlmsg_hdr(msg), sizeof(*body)),
			nlmsg_attrlen(nlmsg_hdr(msg), sizeof(*body)));
	return NL_OK;
}

int nl_hosts_gateways(struct nl *nl, int ifindex, struct host_list *ret, struct err *err)
{
	struct host_search s = {.ifindex = ifindex, .found = ret};

	return collect_routes(nl, on_gateway_route, &s, err);
}

/* Writes the route's link if it leads to the host itself. */
static int on_lookup(struct nl_msg *msg, void *ctx)
{
	struct nlattr *attrs[RTA_MAX + 1];
	const struct rtmsg *body = parse_route(msg, attrs);

	if (body && body->rtm_type == RTN_UNICAST && !attrs[RTA_GATEWAY] && !attrs[RTA_VIA])
		*(int *)ctx = (int)nl_u32_or_0(attrs[RTA_OIF]);
	return NL_OK;
}

bool nl_host_is_on_link(struct nl *nl, int ifindex, const char *address)
{
	const int family = family_of_text(address);
	const struct rtmsg body = {
		.rtm_family = (uint8_t)family, .rtm_dst_len = bits_of(family)};
	cleanup_nl_msg struct nl_msg *msg = nl_request(RTM_GETROUTE, 0, &body, sizeof(body));
	int found = 0;
	struct nl_answer a = {.on_message = on_lookup, .ctx = &found};
	struct err unreachable;

	return nl_put_address(msg, RTA_DST, address, family, &unreachable) >= 0 &&
	       nl_talk(nl, msg, &a, &unreachable) == 0 && found == ifindex;
}

/* --- neighbors ---------------------------------------------------------------------------- */

static int on_permanent(struct nl_msg *msg, void *ctx)
{
	const struct ndmsg *body = nlmsg_data(nlmsg_hdr(msg));
	struct nlattr *attrs[NDA_MAX + 1];
	const struct host_search *s = ctx;
	char mac[LINK_MAC_SIZE] = "";

	if (nlmsg_parse(nlmsg_hdr(msg), sizeof(*body), attrs, NDA_MAX, NULL) < 0 ||
		body->ndm_ifindex != s->ifindex || !(body->ndm_state & NUD_PERMANENT) ||
		(body->ndm_family != AF_INET && body->ndm_family != AF_INET6))
		return NL_OK;
	nl_format_mac(mac, attrs[NDA_LLADDR]);
	memcpy(add_host(s->found, body->ndm_family, attrs[NDA_DST])->mac, mac, VF_MAC_SIZE - 1);
	return NL_OK;
}

int nl_hosts_permanent(struct nl *nl, int ifindex, struct host_list *ret, struct err *err)
{
	const struct ndmsg body = {0};
	struct nl_msg *msg = nl_request(RTM_GETNEIGH, NLM_F_DUMP, &body, sizeof(body));
	struct host_search s = {.ifindex = ifindex, .found = ret};

	nl_put_u32(msg, NDA_IFINDEX, (uint32_t)ifindex);
	if (nl_collect(nl, msg, on_permanent, forget_hosts, &s, err) < 0)
		return err_wrap(err, "listing the neighbors of link %d", ifindex);
	return 0;
}

int nl_host_forget(struct nl *nl, int ifindex, const char *address, struct err *err)
{
	const int family = family_of_text(address);
	const struct ndmsg body = {.ndm_family = (uint8_t)family, .ndm_ifindex = ifindex};
	cleanup_nl_msg struct nl_msg *msg = nl_request(RTM_DELNEIGH, 0, &body, sizeof(body));
	struct nl_answer a = {0};

	if (nl_put_address(msg, NDA_DST, address, family, err) < 0)
		return -1;
	return nl_talk(nl, msg, &a, err) < 0 && err->sys != ENOENT ? -1 : 0;
}
