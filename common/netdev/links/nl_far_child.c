/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/links/nl_far_child.h"

#include <linux/net_namespace.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>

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

/* Returns true if the search has ended. The host gets a number in its own namespace when the
 * kernel first reports such a child, so *host_id is read only then. */
static bool search_netns(struct nl *host, int host_netns_fd, int netns_id, int *host_id,
	const struct far_child_search *search)
{
	cleanup_link_list struct link_list links = {0};
	struct err ignored;

	nl_look_into(host, netns_id);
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
	const uint64_t end_ms = search->max_ms ? now_ms() + search->max_ms : UINT64_MAX;
	const struct rtgenmsg body = {0};
	cleanup_netns_ids struct netns_ids ids = {0};
	int host_id = NETNS_NO_ID;

	if (nl_collect(host, nl_request(RTM_GETNSID, NLM_F_DUMP, &body, sizeof(body)), on_netns,
		    &ids, &ids.n, sizeof(ids.n), err) < 0)
		return err_wrap(err, "listing network namespaces");
	for (size_t i = 0; i < ids.n && now_ms() < end_ms; i++)
		if (search_netns(host, host_netns_fd, ids.v[i], &host_id, search))
			break;
	return 0;
}
