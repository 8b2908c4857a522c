/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/present_node.h"

#include <net/if.h>

#include "common/netdev/links/nl_route.h"
#include "common/netdev/links/node_addresses.h"
#include "common/record/ip_set.h"

/* --- statd -------------------------------------------------------------------------------- */

int present_node_read(struct statctl *s, struct present_node *ret, struct err *err)
{
	if (statctl_call(s, API_TABLE_LIST, &(struct table_list){}, &ret->rows, err) < 0)
		return statctl_is_away(err) ? 0 : -1;
	ret->has_statd = true;
	if (statctl_call(s, API_POOLS, NULL, &ret->pools, err) < 0 ||
		statctl_call(s, API_STATUS, NULL, &ret->status, err) < 0)
		return -1;
	return statctl_call(s, API_CONFIG, NULL, &ret->config, err);
}

void present_node_fini(struct present_node *node)
{
	rec_fini(api_method_info(API_TABLE_LIST)->result, &node->rows);
	rec_fini(api_method_info(API_POOLS)->result, &node->pools);
	rec_fini(api_method_info(API_STATUS)->result, &node->status);
	rec_fini(api_method_info(API_CONFIG)->result, &node->config);
}

/* A statd that is not ready does not let nrihookd register. */
static struct rec_bool nri_is_connected(const struct status_result *status)
{
	const struct status_peer *hook = LIST_FIND(&status->peers, role, "nrihookd");

	if (!hook || !status->ready.v || status->standalone.v)
		return (struct rec_bool){};
	return (struct rec_bool){
		str_equal(hook->state, "registered") || str_equal(hook->state, "draining"),
		true};
}

/* --- the kernel --------------------------------------------------------------------------- */

[[nodiscard]] static int add_addresses_of_link(
	struct nl *nl, int ifindex, struct strlist *to, struct err *err)
{
	cleanup_address_list struct address_list all = {};

	if (nl_address_list_all(nl, ifindex, &all, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_address, address, &all)
		if (address->scope < RT_SCOPE_LINK)
			strlist_add_once(to, ip_prefix_text(&address->local).s);
	return 0;
}

static void add_next_hop(void *set, const struct node_address *address)
{
	if (address->kind == NODE_NEXT_HOP)
		ip_set_append(set, ip_span_of(&address->prefix));
}

[[nodiscard]] static int list_next_hops(struct nl *nl, struct strlist *to, struct err *err)
{
	cleanup_ip_set struct ip_set hops = {};

	if (node_addresses_list(nl, add_next_hop, &hops, err) < 0)
		return err_wrap(err, "listing the node's next hops");
	ip_set_sort(&hops);
	ip_set_format(&hops, to);
	return 0;
}

static bool is_any_link(const void *ctx UNUSED, const struct link_info *link UNUSED)
{
	return true;
}

int present_node_describe(const struct statctl *s, const struct present_node *node,
	struct node_plan *to, struct err *err)
{
	/* in a pod, both directories are mounted elsewhere; on a host, the runtime directory may not exist yet */
	const char *last_slash = strrchr(s->runtime_dir, '/');
	cleanup_free char *nri = xasprintf("%.*s/nri/nri.sock",
		last_slash ? (int)(last_slash - s->runtime_dir) : 0, s->runtime_dir);
	cleanup_link_list struct link_list links = {};
	cleanup_nl struct nl nl = {};

	to->has_statd = (struct rec_bool){node->has_statd, true};
	to->has_nri_socket = (struct rec_bool){access(nri, F_OK) == 0, true};
	to->is_nri_connected = nri_is_connected(&node->status);
	to->has_cilium = (struct rec_bool){if_nametoindex("cilium_host") != 0, true};
	if (nl_init(&nl, -1, err) < 0 ||
		nl_link_find_all(&nl, is_any_link, NULL, &links, err) < 0)
		return err_wrap(err, "listing the node's interfaces");
	LIST_FOR_EACH (const struct link_info, link, &links)
		if (add_addresses_of_link(&nl, link->ifindex, &to->addresses, err) < 0 &&
			if_nametoindex(link->name) != 0)
			return err_wrap(err, "listing the addresses of %s", link->name);
	return list_next_hops(&nl, &to->next_hops, err);
}

void present_parent_describe(struct planned_parent *parent)
{
	cleanup_link_info struct link_info link = {};
	cleanup_nl struct nl nl = {};
	struct err err;
	int uplink = 0;

	if (nl_init(&nl, -1, &err) < 0 || nl_link_get(&nl, parent->name, &link, &err) < 0 ||
		add_addresses_of_link(&nl, link.ifindex, &parent->addresses, &err) < 0 ||
		nl_route_find_default(&nl, &uplink, &err) < 0)
		return;
	parent->mtu = (struct rec_int){link.numbers[LINK_MTU], true};
	parent->is_uplink = (struct rec_bool){uplink == link.ifindex, true};
}
