/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/links/nl_neighbor.h"

#include <errno.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <strings.h>
#include <unistd.h>

#include "common/netdev/netlink/nl_internal.h"

/* NTF_* that are a user's to give. */
#define NEIGHBOR_FLAGS (NTF_PROXY | NTF_ROUTER | NTF_EXT_LEARNED)

struct harvest {
	int ifindex;
	bool proxies;
	size_t max, allocated;
	struct neighbor_list list;
};

static bool read_neighbor(struct nl_msg *msg, const struct harvest *h, struct link_neighbor *ret)
{
	const struct ndmsg *body = nlmsg_data(nlmsg_hdr(msg));
	struct nlattr *attrs[NDA_MAX + 1];

	if (nlmsg_hdr(msg)->nlmsg_type != RTM_NEWNEIGH ||
		nlmsg_parse(nlmsg_hdr(msg), sizeof(*body), attrs, NDA_MAX, NULL) < 0 ||
		body->ndm_ifindex != h->ifindex || (body->ndm_family != AF_INET && body->ndm_family != AF_INET6) ||
		(!h->proxies && !(body->ndm_state & NUD_PERMANENT)))
		return false;
	*ret = (struct link_neighbor){
		.flags = body->ndm_flags & NEIGHBOR_FLAGS, .proto = nl_u8_or_0(attrs[NDA_PROTOCOL])};
	ret->address = nl_ip_or_none(attrs[NDA_DST]);
	if (!h->proxies)
		nl_format_mac(ret->mac, attrs[NDA_LLADDR]);
	return ret->address.bits > 0;
}

static int on_neighbor(struct nl_msg *msg, void *ctx)
{
	struct link_neighbor neighbor;
	struct harvest *h = ctx;

	if (h->list.n == h->max || !read_neighbor(msg, h, &neighbor))
		return NL_OK;
	h->list.v = array_grown(h->list.v, h->list.n, &h->allocated, sizeof(neighbor));
	h->list.v[h->list.n++] = neighbor;
	return NL_OK;
}

[[nodiscard]] static int list(struct nl *nl, int ifindex, bool with_proxies, size_t max, struct neighbor_list *ret, struct err *err)
{
	struct harvest h = {.ifindex = ifindex, .max = max};

	for (int i = 0; i < (with_proxies ? 2 : 1); i++) {
		const struct ndmsg body = {.ndm_flags = i ? NTF_PROXY : 0};
		struct nl_msg *msg = nl_request(RTM_GETNEIGH, NLM_F_DUMP, &body, sizeof(body));

		h.proxies = i;
		nl_put_u32(msg, NDA_IFINDEX, (uint32_t)ifindex);
		if (nl_collect(nl, msg, on_neighbor, &h, &h.list.n, sizeof(h.list.n), err) < 0) {
			neighbor_list_fini(&h.list);
			return err_wrap(err, "listing the neighbors of link %d", ifindex);
		}
	}
	*ret = h.list;
	return 0;
}

int nl_neighbor_list(struct nl *nl, int ifindex, struct neighbor_list *ret, struct err *err)
{
	return list(nl, ifindex, true, MAX_LISTED_NEIGHBORS, ret, err);
}

int nl_neighbor_list_permanent(struct nl *nl, int ifindex, struct neighbor_list *ret, struct err *err)
{
	return list(nl, ifindex, false, SIZE_MAX, ret, err);
}

struct mac_search {
	const char *mac;
	int ifindex;
	struct ip_prefix address;
};

static int on_any_neighbor(struct nl_msg *msg, void *search)
{
	const struct ndmsg *body = nlmsg_data(nlmsg_hdr(msg));
	struct nlattr *attrs[NDA_MAX + 1];
	struct mac_search *s = search;
	char mac[LINK_MAC_SIZE] = "";

	if (s->ifindex || nlmsg_hdr(msg)->nlmsg_type != RTM_NEWNEIGH ||
		nlmsg_parse(nlmsg_hdr(msg), sizeof(*body), attrs, NDA_MAX, NULL) < 0)
		return NL_OK;
	nl_format_mac(mac, attrs[NDA_LLADDR]);
	s->address = nl_ip_or_none(attrs[NDA_DST]);
	if (s->address.bits && strcasecmp(mac, s->mac) == 0 &&
		(body->ndm_flags & NTF_ROUTER || !ip_prefix_is_link_local(&s->address)))
		s->ifindex = body->ndm_ifindex;
	return NL_OK;
}

int nl_neighbor_find(struct nl *nl, const char *mac, struct ip_prefix *ret, struct err *err)
{
	const struct ndmsg body = {};
	struct mac_search s = {.mac = mac};

	if (nl_collect(nl, nl_request(RTM_GETNEIGH, NLM_F_DUMP, &body, sizeof(body)), on_any_neighbor, &s, &s, sizeof(s), err) < 0)
		return err_wrap(err, "listing the node's neighbors");
	*ret = s.address;
	return s.ifindex;
}

/* Creates a request for the entry of this address. */
static struct nl_msg *entry_request(int type, int flags, struct ndmsg body, const struct ip_prefix *address)
{
	struct nl_msg *msg;

	body.ndm_family = (uint8_t)ip_prefix_family(address);
	msg = nl_request(type, flags, &body, sizeof(body));
	nl_put_ip(msg, NDA_DST, address);
	return msg;
}

[[nodiscard]] static int set_entry(struct nl *nl, int ifindex, const struct link_neighbor *neighbor, uint16_t state, struct err *err)
{
	const struct ndmsg body = {.ndm_ifindex = ifindex, .ndm_state = state, .ndm_flags = neighbor->flags};
	uint8_t mac[LINK_MAC_SIZE / 3];
	const size_t mac_len = nl_parse_mac(neighbor->mac, mac);
	struct nl_msg *msg;

	if (*neighbor->mac && mac_len == 0)
		return err_set(err, ERR_INVALID, "'%s' is not a link-layer address", neighbor->mac);
	msg = entry_request(RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE, body, &neighbor->address);
	if (mac_len)
		nl_put(msg, NDA_LLADDR, mac, mac_len);
	if (neighbor->proto)
		nl_put(msg, NDA_PROTOCOL, &neighbor->proto, sizeof(neighbor->proto));
	return nl_command(nl, msg, err);
}

int nl_neighbor_set(struct nl *nl, int ifindex, const struct link_neighbor *neighbor, struct err *err)
{
	return set_entry(nl, ifindex, neighbor, NUD_PERMANENT, err);
}

int nl_neighbor_probe(struct nl *nl, int ifindex, const struct link_neighbor *neighbor, struct err *err)
{
	return set_entry(nl, ifindex, neighbor, NUD_PROBE, err);
}

int nl_neighbor_expect(struct nl *nl, int ifindex, const struct ip_prefix *address, struct err *err)
{
	return set_entry(nl, ifindex, &(struct link_neighbor){.address = *address}, NUD_NONE, err);
}

int nl_neighbor_remove(struct nl *nl, int ifindex, const struct link_neighbor *neighbor, struct err *err)
{
	const struct ndmsg body = {.ndm_ifindex = ifindex, .ndm_flags = neighbor->flags & NTF_PROXY};
	struct nl_msg *msg = entry_request(RTM_DELNEIGH, 0, body, &neighbor->address);

	return nl_command(nl, msg, err) < 0 && err->sys != ENOENT ? -1 : 0;
}

/* --- neighbors that the kernel resolves --------------------------------------------------- */

static int on_entry(struct nl_msg *msg, void *ctx)
{
	const struct ndmsg *body = nlmsg_data(nlmsg_hdr(msg));
	struct nlattr *attrs[NDA_MAX + 1];
	struct neighbor_entry *entry = ctx;

	if (nlmsg_hdr(msg)->nlmsg_type != RTM_NEWNEIGH || nlmsg_parse(nlmsg_hdr(msg), sizeof(*body), attrs, NDA_MAX, NULL) < 0)
		return NL_OK;
	entry->exists = true;
	entry->is_reachable = body->ndm_state & NUD_REACHABLE;
	entry->is_static = body->ndm_state & (NUD_PERMANENT | NUD_NOARP) || body->ndm_flags & NTF_EXT_LEARNED ||
			   nl_u32_or_0(attrs[NDA_FLAGS_EXT]) & NTF_EXT_MANAGED;
	entry->is_incomplete = body->ndm_state & NUD_INCOMPLETE;
	entry->is_failed = body->ndm_state & NUD_FAILED;
	if (attrs[NDA_CACHEINFO] && (size_t)nla_len(attrs[NDA_CACHEINFO]) >= sizeof(struct nda_cacheinfo)) {
		const struct nda_cacheinfo *ticks = nla_data(attrs[NDA_CACHEINFO]);

		entry->confirmed_ms = ticks->ndm_confirmed * UINT64_C(1000) / (uint64_t)sysconf(_SC_CLK_TCK);
		entry->updated_ms = ticks->ndm_updated * UINT64_C(1000) / (uint64_t)sysconf(_SC_CLK_TCK);
	}
	nl_format_mac(entry->mac, attrs[NDA_LLADDR]); /* only a valid entry has it */
	return NL_OK;
}

int nl_neighbor_get(struct nl *nl, int ifindex, const struct ip_prefix *address, struct neighbor_entry *ret, struct err *err)
{
	struct nl_msg *msg = entry_request(RTM_GETNEIGH, 0, (struct ndmsg){.ndm_ifindex = ifindex}, address);

	*ret = (struct neighbor_entry){};
	return nl_ask(nl, msg, on_entry, ret, err) < 0 && err->sys != ENOENT ? -1 : 0;
}

bool neighbor_entry_is_confirmed(const struct neighbor_entry *entry, uint64_t within_ms)
{
	return entry->is_reachable && entry->confirmed_ms < within_ms;
}

bool neighbor_entry_has_failed(const struct neighbor_entry *entry, uint64_t within_ms)
{
	return entry->is_incomplete || (entry->is_failed && entry->updated_ms < within_ms);
}

int nl_neighbor_use(struct nl *nl, int ifindex, const struct ip_prefix *address, struct err *err)
{
	const struct ndmsg body = {.ndm_ifindex = ifindex, .ndm_flags = NTF_USE};

	return nl_command(nl, entry_request(RTM_NEWNEIGH, NLM_F_CREATE, body, address), err);
}

/* An entry that is used is resolved at once (neigh_add(), net/core/neighbour.c). The kernel would repeat its request after a
 * second, so the entry is emptied again. An incomplete entry is left to the traffic that has caused it. */
int nl_neighbor_solicit(struct nl *nl, int ifindex, const struct ip_prefix *address, struct err *err)
{
	struct neighbor_entry entry;

	if (nl_neighbor_get(nl, ifindex, address, &entry, err) < 0)
		return -1;
	if (*entry.mac || entry.is_static || entry.is_incomplete)
		return 0;
	if (nl_neighbor_use(nl, ifindex, address, err) < 0 || nl_neighbor_get(nl, ifindex, address, &entry, err) < 0)
		return -1;
	return entry.is_incomplete ? nl_neighbor_expect(nl, ifindex, address, err) : 0;
}

int nl_neighbor_forget_unresolved(struct nl *nl, int ifindex, const struct ip_prefix *address, struct err *err)
{
	struct neighbor_entry entry;

	if (nl_neighbor_get(nl, ifindex, address, &entry, err) < 0)
		return -1;
	if (!entry.exists || *entry.mac || entry.is_static || entry.is_incomplete)
		return 0;
	return nl_neighbor_remove(nl, ifindex, &(struct link_neighbor){.address = *address}, err);
}
