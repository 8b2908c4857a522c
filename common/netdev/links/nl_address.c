/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Addresses of links over rtnetlink. Messages are read and built here rather than by libnl-route (3.7 to
 * 3.12), which lacks metric and protocol, and refuses an IPv6 peer and a prefix length of 0.
 */
#include <errno.h>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/errno.h>
#include <string.h>

#include "common/netdev/netlink/nl_internal.h"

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

/* --- reading ------------------------------------------------------------------------------ */

struct ip_prefix nl_prefix_or_none(const struct nlattr *attr, unsigned length)
{
	struct ip_prefix ip = {.bits = attr ? 8 * (unsigned)nla_len(attr) : 0};

	if (ip.bits != 32 && ip.bits != 128)
		return (struct ip_prefix){};
	memcpy(ip.bytes, nla_data(attr), ip.bits / 8);
	ip.length = MIN(length, ip.bits);
	return ip;
}

struct ip_prefix nl_ip_or_none(const struct nlattr *attr)
{
	return nl_prefix_or_none(attr, 128);
}

/* The kernel gives these by itself, when the link is up or by a router's advertisement. */
bool link_address_is_of_the_kernel(const struct link_address *a)
{
	return a->proto == PROTO_LO || a->proto == PROTO_RA || a->proto == PROTO_LL;
}

int nl_address_read(struct nlmsghdr *h, struct link_address *ret)
{
	const struct ifaddrmsg *body = nlmsg_data(h);
	struct nlattr *attrs[ATTR_MAX + 1];
	uint32_t flags;

	if (nlmsg_parse(h, sizeof(*body), attrs, ATTR_MAX, NULL) < 0 || (int)body->ifa_index <= 0 ||
		(body->ifa_family != AF_INET && body->ifa_family != AF_INET6))
		return 0;
	flags = attrs[IFA_FLAGS] ? nl_u32_or_0(attrs[IFA_FLAGS]) : body->ifa_flags;
	*ret = (struct link_address){.flags = flags & ADDRESS_FLAGS,
		.local = nl_ip_or_none(attrs[IFA_LOCAL]),
		.peer = nl_prefix_or_none(attrs[IFA_ADDRESS], body->ifa_prefixlen),
		.broadcast = nl_ip_or_none(attrs[IFA_BROADCAST]),
		.metric = nl_u32_or_0(attrs[IFA_RT_PRIORITY]),
		.proto = nl_u8_or_0(attrs[ATTR_PROTO]),
		.scope = body->ifa_scope,
		.is_tentative = flags & IFA_F_TENTATIVE,
		.is_duplicate = flags & IFA_F_DADFAILED,
		.is_temporary = !(flags & IFA_F_PERMANENT)};
	/* IPv6 has IFA_LOCAL only beside a peer, IPv4 always: ip-address(8) */
	if (!ret->peer.bits) {
		ret->local = nl_prefix_or_none(attrs[IFA_LOCAL], body->ifa_prefixlen);
	} else if (!ret->local.bits || ip_address_equal(&ret->local, &ret->peer)) {
		ret->local = ret->peer;
		ret->peer = (struct ip_prefix){};
	}
	if (attrs[IFA_LABEL])
		(void)nla_strlcpy(ret->label, attrs[IFA_LABEL], sizeof(ret->label));
	return ret->local.bits ? (int)body->ifa_index : 0;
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

	if (h->list.n == MAX_ADDRESSES || nlmsg_hdr(msg)->nlmsg_type != RTM_NEWADDR ||
		!h->ifindex || nl_address_read(nlmsg_hdr(msg), &address) != h->ifindex ||
		(!h->all && (address.is_temporary || link_address_is_of_the_kernel(&address))))
		return NL_OK;
	LIST_ADD(&h->list, address);
	return NL_OK;
}

[[nodiscard]] static int list(struct nl *nl, int ifindex, bool all, struct address_list *ret, struct err *err)
{
	/* an older kernel lists those of all links */
	const struct ifaddrmsg body = {.ifa_index = (unsigned)ifindex};
	struct nl_msg *msg = nl_request(RTM_GETADDR, NLM_F_DUMP, &body, sizeof(body));
	struct harvest h = {.ifindex = ifindex, .all = all};

	nl_put_netns(nl, msg, IFA_TARGET_NETNSID);
	if (nl_collect(nl, msg, on_address, &h, &h.list.n, sizeof(h.list.n), err) < 0) {
		address_list_fini(&h.list);
		return err_wrap(err, "listing the addresses of link %d", ifindex);
	}
	*ret = h.list;
	return 0;
}

int nl_address_list(struct nl *nl, int ifindex, struct address_list *ret, struct err *err)
{
	return list(nl, ifindex, false, ret, err);
}

struct address_sought {
	const struct ip_prefix *address;
	bool is_found;
};

static int on_any_address(struct nl_msg *msg, void *ctx)
{
	struct address_sought *s = ctx;
	struct link_address address;

	s->is_found |= nlmsg_hdr(msg)->nlmsg_type == RTM_NEWADDR && nl_address_read(nlmsg_hdr(msg), &address) &&
		       ip_address_equal(&address.local, s->address);
	return NL_OK;
}

bool nl_address_is_anywhere(struct nl *nl, const struct ip_prefix *address)
{
	const struct ifaddrmsg body = {.ifa_family = (uint8_t)ip_prefix_family(address)};
	struct nl_msg *msg = nl_request(RTM_GETADDR, NLM_F_DUMP, &body, sizeof(body));
	struct address_sought s = {.address = address};
	struct err err;

	return nl_collect(nl, msg, on_any_address, &s, &s.is_found, sizeof(s.is_found), &err) < 0 || s.is_found;
}

const struct link_address *address_list_find(const struct address_list *list, const struct ip_prefix *address)
{
	LIST_FOR_EACH (const struct link_address, a, list)
		if (ip_address_equal(&a->local, address))
			return a;
	return NULL;
}

int nl_address_list_all(struct nl *nl, int ifindex, struct address_list *ret, struct err *err)
{
	return list(nl, ifindex, true, ret, err);
}

/* --- adding ------------------------------------------------------------------------------- */

void nl_put_ip(struct nl_msg *msg, int attr, const struct ip_prefix *ip)
{
	if (ip->bits)
		nl_put(msg, attr, ip->bytes, ip->bits / 8);
}

[[nodiscard]] static int set_address(
	struct nl *nl, int type, int ifindex, int flags, const struct link_address *a, struct err *err)
{
	const struct ip_prefix *subnet = a->peer.bits ? &a->peer : &a->local;
	const struct ifaddrmsg body = {
		.ifa_family = (uint8_t)ip_prefix_family(&a->local),
		.ifa_prefixlen = (uint8_t)subnet->length,
		.ifa_scope = a->scope,
		.ifa_index = (unsigned)ifindex,
	};
	struct nl_msg *msg;

	if (!a->local.bits || subnet->bits != a->local.bits ||
		(a->broadcast.bits && a->broadcast.bits != a->local.bits))
		return err_set(err, ERR_INVALID, "the address is invalid, or mixes IPv4 and IPv6");
	msg = nl_request(type, flags, &body, sizeof(body));
	nl_put_ip(msg, IFA_LOCAL, &a->local);
	nl_put_ip(msg, IFA_BROADCAST, &a->broadcast);
	nl_put_ip(msg, IFA_ADDRESS, subnet);
	if (*a->label && body.ifa_family == AF_INET)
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
	return nl_ip_command(nl, msg, body.ifa_family == AF_INET6, err);
}

int nl_address_add(
	struct nl *nl, int ifindex, const struct link_address *address, struct err *err)
{
	return set_address(nl, RTM_NEWADDR, ifindex, NLM_F_CREATE | NLM_F_EXCL, address, err);
}

int nl_address_change(
	struct nl *nl, int ifindex, const struct link_address *address, struct err *err)
{
	return set_address(nl, RTM_NEWADDR, ifindex, NLM_F_REPLACE, address, err);
}

int nl_address_del(struct nl *nl, int ifindex, const struct link_address *address, struct err *err)
{
	return set_address(nl, RTM_DELADDR, ifindex, 0, address, err) < 0 && err->sys != EADDRNOTAVAIL ? -1 : 0;
}

struct nl_addr *nl_address_of(const struct ip_prefix *ip)
{
	struct nl_addr *address;

	if (!ip->bits)
		return NULL;
	address = allocated(nl_addr_build(ip_prefix_family(ip), ip->bytes, ip->bits / 8));
	nl_addr_set_prefixlen(address, (int)ip->length);
	return address;
}

void nl_addr_put_p(struct nl_addr **address)
{
	nl_addr_put(*address);
}
