/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Addresses of links over rtnetlink. Messages are read and built here rather than by libnl-route (3.7 to
 * 3.12), which lacks metric and protocol, and refuses an IPv6 peer and a prefix length of 0.
 */
#include <arpa/inet.h>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/netdev/nl_internal.h"

/* IFA_PROTO and its values, of Linux 5.18 (linux/if_addr.h) */
#define ATTR_PROTO    11
#define ATTR_MAX      ATTR_PROTO
#define PROTO_LO      1 /* IFAPROT_KERNEL_LO */
#define PROTO_RA      2 /* IFAPROT_KERNEL_RA */
#define PROTO_LL      3 /* IFAPROT_KERNEL_LL */
/* A link that has more is a router's, and nobody hands it out; a claim's status has 10 KiB. */
#define MAX_ADDRESSES 64

/* IFA_F_* that are a user's to give. */
#define ADDRESS_FLAGS                                                                          \
	(IFA_F_NODAD | IFA_F_HOMEADDRESS | IFA_F_MANAGETEMPADDR | IFA_F_NOPREFIXROUTE |        \
		IFA_F_MCAUTOJOIN)

void address_list_fini(struct address_list *list)
{
	free(list->v);
	*list = (struct address_list){0};
}

/* --- reading ------------------------------------------------------------------------------ */

void nl_format_address(char out[static ADDRESS_SIZE], int family, const struct nlattr *attr, int prefix_len)
{
	const int size = family == AF_INET ? 4 : 16;
	size_t len;

	*out = '\0';
	if (!attr || nla_len(attr) < size ||
		!inet_ntop(family, nla_data(attr), out, ADDRESS_SIZE))
		return;
	len = strlen(out);
	if (prefix_len >= 0)
		(void)snprintf(out + len, ADDRESS_SIZE - len, "/%d", prefix_len);
}

static bool is_same(const struct nlattr *a, const struct nlattr *b)
{
	return a && b && nla_len(a) == nla_len(b) &&
	       memcmp(nla_data(a), nla_data(b), (size_t)nla_len(a)) == 0;
}

/* The kernel gives these by itself, when the link is up or by a router's advertisement. */
static bool is_of_the_kernel(const struct link_address *a)
{
	return a->proto == PROTO_LO || a->proto == PROTO_RA || a->proto == PROTO_LL;
}

static uint32_t flags_of(const struct ifaddrmsg *body, const struct nlattr *attr)
{
	return attr && nla_len(attr) >= 4 ? nla_get_u32(attr) : body->ifa_flags;
}

static bool read_address(struct nl_msg *msg, int ifindex, struct link_address *ret)
{
	const struct ifaddrmsg *body = nlmsg_data(nlmsg_hdr(msg));
	struct nlattr *attrs[ATTR_MAX + 1];
	const struct nlattr *local;
	uint32_t flags;

	if (nlmsg_hdr(msg)->nlmsg_type != RTM_NEWADDR ||
		nlmsg_parse(nlmsg_hdr(msg), sizeof(*body), attrs, ATTR_MAX, NULL) < 0 ||
		(int)body->ifa_index != ifindex ||
		(body->ifa_family != AF_INET && body->ifa_family != AF_INET6))
		return false;
	flags = flags_of(body, attrs[IFA_FLAGS]);
	*ret = (struct link_address){.flags = flags & ADDRESS_FLAGS,
		.scope = body->ifa_scope,
		.is_tentative = flags & IFA_F_TENTATIVE,
		.is_duplicate = flags & IFA_F_DADFAILED,
		.is_temporary = !(flags & IFA_F_PERMANENT)};
	/* IPv6 has IFA_LOCAL only beside a peer, IPv4 always: ip-address(8) */
	local = attrs[IFA_LOCAL] ? attrs[IFA_LOCAL] : attrs[IFA_ADDRESS];
	if (attrs[IFA_ADDRESS] && !is_same(local, attrs[IFA_ADDRESS])) {
		nl_format_address(ret->local, body->ifa_family, local, -1);
		nl_format_address(
			ret->peer, body->ifa_family, attrs[IFA_ADDRESS], body->ifa_prefixlen);
	} else {
		nl_format_address(ret->local, body->ifa_family, local, body->ifa_prefixlen);
	}
	nl_format_address(ret->broadcast, body->ifa_family, attrs[IFA_BROADCAST], -1);
	if (attrs[IFA_LABEL])
		(void)nla_strlcpy(ret->label, attrs[IFA_LABEL], sizeof(ret->label));
	if (attrs[IFA_RT_PRIORITY] && nla_len(attrs[IFA_RT_PRIORITY]) >= 4)
		ret->metric = nla_get_u32(attrs[IFA_RT_PRIORITY]);
	if (attrs[ATTR_PROTO] && nla_len(attrs[ATTR_PROTO]) >= 1)
		ret->proto = nla_get_u8(attrs[ATTR_PROTO]);
	return *ret->local != '\0';
}

struct harvest {
	int ifindex;
	bool all; /* not only those that a user has added for ever */
	struct address_list list;
};

static int on_address(struct nl_msg *msg, void *ctx)
{
	struct link_address address;
	struct harvest *h = ctx;

	if (h->list.n == MAX_ADDRESSES || !read_address(msg, h->ifindex, &address) ||
		(!h->all && (address.is_temporary || is_of_the_kernel(&address))))
		return NL_OK;
	LIST_ADD(&h->list, address);
	return NL_OK;
}

static void forget(void *ctx)
{
	struct harvest *h = ctx;

	address_list_fini(&h->list);
}

static int list(struct nl *nl, int ifindex, bool all, struct address_list *ret, struct err *err)
{
	/* an older kernel lists those of all links */
	const struct ifaddrmsg body = {.ifa_index = (unsigned)ifindex};
	struct nl_msg *msg = nl_request(RTM_GETADDR, NLM_F_DUMP, &body, sizeof(body));
	struct harvest h = {.ifindex = ifindex, .all = all};

	nl_put_netns(nl, msg, IFA_TARGET_NETNSID);
	if (nl_collect(nl, msg, on_address, forget, &h, err) < 0)
		return err_wrap(err, "listing the addresses of link %d", ifindex);
	*ret = h.list;
	return 0;
}

int nl_address_list(struct nl *nl, int ifindex, struct address_list *ret, struct err *err)
{
	return list(nl, ifindex, false, ret, err);
}

int nl_address_list_all(struct nl *nl, int ifindex, struct address_list *ret, struct err *err)
{
	return list(nl, ifindex, true, ret, err);
}

/* --- adding ------------------------------------------------------------------------------- */

/* Returns its prefix length, that of a single address if the text has none. */
static int parse_address(const char *text, int family, char bytes[static 16], struct err *err)
{
	const char *slash = strchrnul(text, '/');
	int64_t prefix_len = family == AF_INET ? 32 : 128;
	char host[ADDRESS_SIZE];

	(void)snprintf(host, sizeof(host), "%.*s", (int)(slash - text), text);
	if (inet_pton(family, host, bytes) != 1 ||
		(*slash && parse_i64(slash + 1, 0, prefix_len, &prefix_len) < 0))
		return err_set(err, ERR_INVALID, "'%s' is not an address of IPv%c", text,
			family == AF_INET ? '4' : '6');
	return (int)prefix_len;
}

int nl_put_address(struct nl_msg *msg, int attr, const char *text, int family, struct err *err)
{
	char bytes[16];
	const int prefix_len = parse_address(text, family, bytes, err);

	if (prefix_len >= 0)
		nl_put(msg, attr, bytes, family == AF_INET ? 4 : 16);
	return prefix_len;
}

static int put_all(struct nl_msg *msg, const struct link_address *a, struct err *err)
{
	struct ifaddrmsg *body = nlmsg_data(nlmsg_hdr(msg));
	const int family = body->ifa_family;
	int prefix_len;

	if (nl_put_address(msg, IFA_LOCAL, a->local, family, err) < 0 ||
		(*a->broadcast && nl_put_address(msg, IFA_BROADCAST, a->broadcast, family, err) < 0))
		return -1;
	prefix_len = nl_put_address(msg, IFA_ADDRESS, *a->peer ? a->peer : a->local, family, err);
	if (prefix_len < 0)
		return -1;
	body->ifa_prefixlen = (uint8_t)prefix_len;
	if (*a->label && family == AF_INET)
		nl_put_text(msg, IFA_LABEL, a->label, sizeof(a->label));
	nl_put_u32(msg, IFA_FLAGS, a->flags & ADDRESS_FLAGS);
	if (a->metric)
		nl_put_u32(msg, IFA_RT_PRIORITY, a->metric);
	if (a->proto)
		nl_put(msg, ATTR_PROTO, &a->proto, sizeof(a->proto));
	if (a->is_temporary)
		nl_put(msg, IFA_CACHEINFO,
			&(struct ifa_cacheinfo){.ifa_valid = a->valid_s, .ifa_prefered = a->preferred_s},
			sizeof(struct ifa_cacheinfo));
	return 0;
}

static int set_address(
	struct nl *nl, int ifindex, int flags, const struct link_address *address, struct err *err)
{
	const struct ifaddrmsg body = {
		.ifa_family = strchr(address->local, ':') ? AF_INET6 : AF_INET,
		.ifa_scope = address->scope,
		.ifa_index = (unsigned)ifindex,
	};
	cleanup_nl_msg struct nl_msg *msg =
		nl_request(RTM_NEWADDR, flags, &body, sizeof(body));
	struct nl_answer a = {0};

	return put_all(msg, address, err) < 0 ? -1 : nl_talk(nl, msg, &a, err);
}

int nl_address_add(
	struct nl *nl, int ifindex, const struct link_address *address, struct err *err)
{
	return set_address(nl, ifindex, NLM_F_CREATE | NLM_F_EXCL, address, err);
}

int nl_address_change(
	struct nl *nl, int ifindex, const struct link_address *address, struct err *err)
{
	return set_address(nl, ifindex, NLM_F_REPLACE, address, err);
}

int address_normalize(const char *text, char out[static ADDRESS_SIZE])
{
	const char *slash = strchrnul(text, '/');
	const int family = strchr(text, ':') ? AF_INET6 : AF_INET;
	char host[INET6_ADDRSTRLEN + 1], bytes[16];
	int64_t prefix_len;

	if (slash - text >= (ptrdiff_t)sizeof(host))
		return -1;
	(void)snprintf(host, sizeof(host), "%.*s", (int)(slash - text), text);
	if (inet_pton(family, host, bytes) != 1 || !inet_ntop(family, bytes, out, ADDRESS_SIZE))
		return -1;
	if (!*slash)
		return family;
	if (parse_i64(slash + 1, 0, family == AF_INET ? 32 : 128, &prefix_len) < 0)
		return -1;
	(void)snprintf(out + strlen(out), ADDRESS_SIZE - strlen(out), "/%d", (int)prefix_len);
	return family;
}

bool address_is_link_local(const char *text)
{
	return str_has_prefix(text, "fe80:") || str_has_prefix(text, "ff");
}

struct nl_addr *nl_address_of(const char *text, int family, struct err *err)
{
	char bytes[16];
	const int prefix_len = parse_address(text, family, bytes, err);
	struct nl_addr *address;

	if (prefix_len < 0)
		return NULL;
	address = allocated(nl_addr_build(family, bytes, family == AF_INET ? 4 : 16));
	nl_addr_set_prefixlen(address, prefix_len);
	return address;
}

void nl_addr_put_p(struct nl_addr **address)
{
	nl_addr_put(*address);
}
