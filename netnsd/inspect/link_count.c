/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/link_count.h"

#include "common/netdev/netlink/nl.h"
#include "common/wire/api_netns.h"

/* The modules of tunnels create these links in every namespace. */
static bool is_of_another_program(const void *ctx UNUSED, const struct link_info *link)
{
	static const char *const fallbacks[] = {"tunl0", "sit0", "gre0", "gretap0", "erspan0",
		"ip_vti0", "ip6_vti0", "ip6tnl0", "ip6gre0"};

	return link->ifindex != LOOPBACK_INDEX &&
	       !str_has_prefix(link->alias, LINK_MARK_PREFIX) &&
	       !str_is_one_of(link->name, fallbacks, ARRAY_SIZE(fallbacks));
}

int link_count(const void *ctx UNUSED, void *result, struct err *err)
{
	cleanup_link_list struct link_list links = {};
	cleanup_nl struct nl nl = {};

	if (nl_init(&nl, -1, err) < 0 ||
		nl_link_find_all(&nl, is_of_another_program, NULL, &links, err) < 0)
		return -1;
	((struct netns_count *)result)->links = (struct rec_int){(int64_t)links.n, true};
	return 0;
}
