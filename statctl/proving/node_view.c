/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/proving/node_view.h"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <stddef.h>

#include "statctl/proving/ping.h"
#include "statctl/relay/own_pods.h"

#define NODE_TRIES 3

/* With the lengths of their subnets. */
struct node_addresses {
	struct ip_prefix *v;
	size_t n;
};

static const uint8_t *bytes_of(const struct sockaddr *address)
{
	return (const uint8_t *)address +
	       (address->sa_family == AF_INET6 ? offsetof(struct sockaddr_in6, sin6_addr)
					       : offsetof(struct sockaddr_in, sin_addr));
}

static void list_node_addresses(struct node_addresses *to)
{
	struct ifaddrs *all = NULL;

	if (getifaddrs(&all) < 0)
		return;
	for (const struct ifaddrs *each = all; each; each = each->ifa_next) {
		const int family = each->ifa_addr ? each->ifa_addr->sa_family : AF_UNSPEC;
		struct ip_prefix address = {.bits = family == AF_INET6 ? 128 : 32};

		if ((family != AF_INET && family != AF_INET6) || !each->ifa_netmask)
			continue;
		for (unsigned i = 0; i < address.bits / 8u; i++) {
			address.bytes[i] = bytes_of(each->ifa_addr)[i];
			address.length +=
				(uint8_t)__builtin_popcount(bytes_of(each->ifa_netmask)[i]);
		}
		LIST_ADD(to, address);
	}
	freeifaddrs(all);
}

/* The node asks only a router of one of its own subnets. Any other answer would come from another side of the router, which
 * may have other firewall rules, or from another host with that address. */
static bool is_near_node(const struct node_addresses *own, const struct ip_prefix *router)
{
	LIST_FOR_EACH (const struct ip_prefix, address, own)
		if (!ip_prefix_is_link_local(router) && ip_prefix_has(address, router))
			return true;
	return false;
}

/* statd's container has no CAP_NET_RAW, and not every node allows ping sockets. */
static void ping_router(
	const struct node_addresses *own, const char *address, struct probed_hosts *to)
{
	struct pinging p = {.host = ip_prefix_from(address), .may_be_raw = true};
	struct probed_host router = {};
	struct err refused;

	if (!is_near_node(own, &p.host) || to->n == MAX_PROBED_HOSTS)
		return;
	if (ping_open(&p, &refused) == 0)
		router.answers =
			(struct rec_bool){ping_answers(&p, SMALL_PACKET, NODE_TRIES), true};
	else
		router.refuses_udp = (struct rec_bool){ping_closed_port(&p, NODE_TRIES), true};
	ping_close(&p);
	router.address = xstrdup(address);
	LIST_ADD(to, router);
}

static struct pod_view view_pod(const struct alloc_row *row, const struct link_findings *found,
	const struct node_addresses *own)
{
	struct pod_view view = {.network = xstrdup(row->logical_pool),
		.is_stp_blocked = found->is_stp_blocked,
		.lacks_uplink = found->lacks_uplink,
		.router_answers_node = found->router_answers_node,
		.router = xstrdup_opt(found->router),
		.other_subnet = xstrdup_opt(found->other_subnet),
		.is_vlan_of_node = {alloc_row_host_vlan(row) != 0, true}};

	for (size_t i = 0; i < found->addresses.n; i++) {
		const struct ip_prefix subnet = ip_prefix_from(found->addresses.v[i]);

		LIST_FOR_EACH (const struct ip_prefix, address, own)
			if (ip_prefix_has(&subnet, address) &&
				view.node_addresses.n < MAX_VIEW_ADDRESSES)
				strlist_add_once(
					&view.node_addresses, ip_address_text(address).s);
	}
	LIST_FOR_EACH (const struct next_hop, hop, &found->next_hops)
		if (hop->answers.v)
			ping_router(own, hop->address, &view.routers);
	return view;
}

static void view_pods(
	struct statctl *s, const struct alloc_row *const *rows, size_t n, struct node_view *ret)
{
	cleanup_free struct diagnose_request *requests = xcalloc(n, sizeof(*requests));
	cleanup_free struct link_findings *found = xcalloc(n, sizeof(*found));
	struct node_addresses own = {};
	const void *sent[MAX_OWN_PODS] = {};
	void *results[MAX_OWN_PODS] = {};
	struct err ignored;

	for (size_t i = 0; i < n; i++) {
		requests[i] = (struct diagnose_request){.claim_uid = rows[i]->claim_uid,
			.device = rows[i]->device_name,
			.share_id = rows[i]->share_id};
		sent[i] = &requests[i];
		results[i] = &found[i];
	}
	(void)statctl_call_all(s, API_DIAGNOSE, n, sent, results, &ignored);
	list_node_addresses(&own);
	for (size_t i = 0; i < n; i++) {
		if (found[i].is_up.v)
			LIST_ADD(&ret->pods, view_pod(rows[i], &found[i], &own));
		rec_fini(&rec_link_findings, &found[i]);
	}
	free(own.v);
}

void node_view_make(struct statctl *s, const char *pod_prefix, struct node_view *ret)
{
	const struct table_list allocations = {.table = TABLE_ALLOCATIONS};
	const struct alloc_row *chosen[MAX_OWN_PODS];
	struct table_list_result rows = {};
	struct err ignored;
	size_t n = 0;

	if (statctl_call(s, API_TABLE_LIST, &allocations, &rows, &ignored) < 0)
		return;
	LIST_FOR_EACH (const struct alloc_row, row, &rows.allocations)
		if (n < MAX_OWN_PODS && row->pod_name && row->logical_pool &&
			str_has_prefix(row->pod_name, pod_prefix) &&
			row->state.v == STATE_ATTACHED)
			chosen[n++] = row;
	if (n > 0)
		view_pods(s, chosen, n, ret);
	rec_fini(api_method_info(API_TABLE_LIST)->result, &rows);
}
