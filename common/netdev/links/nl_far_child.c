/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/links/nl_far_child.h"

#include <linux/net_namespace.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>

#include "common/base/hash.h"
#include "common/netdev/netlink/nl_internal.h"
#include "common/netdev/links/nl_netns.h"

LIST_TYPE(netns_ids, int);
#define cleanup_netns_ids __attribute__((cleanup(netns_ids_fini)))

static int on_netns(struct nl_msg *msg, void *ctx)
{
	const struct nlattr *id =
		nlmsg_find_attr(nlmsg_hdr(msg), sizeof(struct rtgenmsg), NETNSA_NSID);
	struct netns_ids *ids = ctx;

	if (id)
		LIST_ADD(ids, (int)nl_u32_or_0(id));
	return NL_OK;
}

static size_t bit_of(const struct far_addresses *seen, const struct ip_prefix *address)
{
	const size_t len = ip_prefix_family(address) == AF_INET ? 4 : sizeof(address->bytes);

	return hash_bytes(address->bytes, len) % (8 * sizeof(seen->bits));
}

static bool is_known_to_be_absent(const struct far_child_search *search)
{
	const struct far_addresses *seen = search->seen;
	const size_t bit = seen ? bit_of(seen, &search->address) : 0;

	return seen && seen->read_ms && now_ms() - seen->read_ms <= search->max_age_ms &&
	       !(seen->bits[bit / 8] >> bit % 8 & 1);
}

struct holder_search {
	const struct ip_prefix *address;
	struct far_addresses *seen;
	int ifindex;
};

static int on_far_address(struct nl_msg *msg, void *ctx)
{
	struct holder_search *s = ctx;
	struct link_address a;
	const int ifindex = nl_address_read(nlmsg_hdr(msg), &a);

	if (ifindex && s->seen) {
		const size_t bit = bit_of(s->seen, &a.local);

		s->seen->bits[bit / 8] |= (uint8_t)(1u << bit % 8);
	}
	if (ifindex && !a.is_duplicate && ip_address_equal(&a.local, s->address))
		s->ifindex = ifindex;
	return NL_OK;
}

/* A list of addresses is much shorter than one of links. */
static void list_holder(
	struct nl *nl, const struct far_child_search *search, struct link_list *ret)
{
	const struct ip_prefix *address = &search->address;
	const struct ifaddrmsg body = {.ifa_family = (uint8_t)ip_prefix_family(address)};
	struct nl_msg *msg = nl_request(RTM_GETADDR, NLM_F_DUMP, &body, sizeof(body));
	struct holder_search s = {.address = address, .seen = search->seen};
	struct err ignored;

	nl_put_netns(nl, msg, IFA_TARGET_NETNSID);
	if (nl_collect(nl, msg, on_far_address, &s, &s, sizeof(s), &ignored) < 0 || !s.ifindex)
		return;
	LIST_ADD(ret, (struct link_info){});
	(void)nl_link_get_by_index(nl, s.ifindex, &ret->v[0], &ignored);
}

/* Returns true if the search has ended. The host gets a number in its own namespace when the
 * kernel first reports such a child, so *host_id is read only then. */
static bool search_netns(struct nl *host, int host_netns_fd, int netns_id, int *host_id,
	const struct far_child_search *search)
{
	cleanup_link_list struct link_list links = {};
	struct err ignored;

	nl_look_into(host, netns_id);
	if (search->address.bits)
		list_holder(host, search, &links);
	else
		(void)nl_link_list_kind(host, search->kind, &links, &ignored);
	nl_look_back(host);
	if (links.n && *host_id == NETNS_NO_ID)
		(void)nl_netns_id(host, host_netns_fd, NETNS_NO_ID, host_id, &ignored);
	for (size_t i = 0; i < links.n; i++)
		if (links.v[i].far_lower && links.v[i].far_netns_id == *host_id &&
			search->each(search->ctx, &links.v[i]))
			return true;
	return false;
}

int nl_far_child_search(struct nl *host, int host_netns_fd,
	const struct far_child_search *search, struct err *err)
{
	const uint64_t begun_ms = now_ms();
	const uint64_t end_ms = search->max_ms ? begun_ms + search->max_ms : UINT64_MAX;
	const struct rtgenmsg body = {};
	cleanup_netns_ids struct netns_ids ids = {};
	int host_id = NETNS_NO_ID;

	if (is_known_to_be_absent(search))
		return 0;
	if (search->seen)
		*search->seen = (struct far_addresses){};
	if (nl_collect(host, nl_request(RTM_GETNSID, NLM_F_DUMP, &body, sizeof(body)), on_netns,
		    &ids, &ids.n, sizeof(ids.n), err) < 0)
		return err_wrap(err, "listing network namespaces");
	for (size_t i = 0; i < ids.n && now_ms() < end_ms; i++)
		if (search_netns(host, host_netns_fd, ids.v[i], &host_id, search))
			return 0;
	if (search->seen)
		search->seen->read_ms = begun_ms;
	return 0;
}
