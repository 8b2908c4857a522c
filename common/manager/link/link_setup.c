/* SPDX-License-Identifier: Apache-2.0 */
/*
 *	link down:  MAC, MTU and other numbers, flags ─▶ VRF ─▶ (sysctls, by netnsd) ─▶ addrgenmode ─▶ addresses ─▶ up
 *	link up:    rules ─▶ routes ─▶ neighbors ─▶ what keeps the cluster on the pod's own interface
 *
 * The order is the kernel's: a port of a VRF loses its routes and its addresses of IPv6 when it becomes one; a MAC address
 * decides on those that are made from it; a link that is down has neither routes nor neighbors.
 *
 * After a kill a link that is down is set up from the beginning, and each setting that exists is taken for set. Before a
 * link with routes, rules or neighbors is up its mark says that it is unfinished. So one that is up and has no such mark
 * is whole, and is the pod's to change. It gets the same steps, but only for the settings that have changed since, and
 * for netclaim's own tables and rules, which are compared each time.
 */
#include "common/manager/link/link_setup.h"

#include <errno.h>
#include <inttypes.h>
#include <linux/if_addr.h>
#include <string.h>
#include <strings.h>

#include "common/base/log.h"
#include "common/manager/link/link_takeover.h"
#include "common/manager/origin/link_net.h"
#include "common/manager/routing/link_canary.h"
#include "common/manager/routing/link_routes.h"
#include "common/manager/routing/link_rules.h"
#include "common/manager/routing/link_vrf.h"
#include "common/netdev/netlink/patience.h"
#include "common/netdev/links/tcx.h"
#include "common/record/check.h"

#define MAC_WAIT_MS 1000 /* the cause must reach the runtime, which waits for 2 s */

static bool inherits(const struct device_config *config)
{
	return config_interface(config)->addressing.v == ADDRESSING_INHERIT;
}

bool link_is_bridged(struct nl *pod, const struct link_info *link)
{
	cleanup_link_info struct link_info master = {};
	struct err gone;

	return link->master &&
	       nl_link_get_by_index(pod, (int)link->master, &master, &gone) == 0 &&
	       str_equal(master.kind, "bridge");
}

/* --- on the host -------------------------------------------------------------------------- */

#define MAX_NAMED_PROGRAMS 32

static void log_programs(const struct link_info *link, const struct strlist *ids)
{
	cleanup_buf struct buf text = BUF_INIT;

	for (size_t i = 0; i < MIN(ids->n, MAX_NAMED_PROGRAMS); i++)
		buf_printf(&text, "%s %s", i ? "," : "", ids->v[i]);
	if (ids->n > MAX_NAMED_PROGRAMS)
		buf_printf(&text, " and %zu more", ids->n - MAX_NAMED_PROGRAMS);
	LOG(INFO, FIELDS(F("link", link->name)), "BPF programs of the host were detached:%s",
		text.data);
}

[[nodiscard]] static int refuse_program(struct err *err)
{
	if (err->sys == EBUSY)
		(void)err_wrap(err,
			"a BPF link, which is pinned or belongs to a process, holds a program");
	err->sys = 0; /* it is no reset of the adapter, which would be waited for */
	return err_wrap(err, "interface.disableEbpfPrograms");
}

int link_setup_detach_programs(struct nl *host, const struct link_info *link,
	const struct device_config *config, struct err *err)
{
	const bool is_of_a_bus =
		!*link->kind; /* one that was made for its claim has none of tc's */
	cleanup_strlist struct strlist ids = {};
	int rc = 0;

	if (!config_interface(config)->disable_ebpf.v)
		return 0;
	for (int i = 0; rc == 0 && i < LINK_XDP_MAX; i++) {
		if (!link->xdp[i])
			continue;
		strlist_printf(&ids, "%u", link->xdp[i]);
		rc = nl_link_detach_xdp(host, link->ifindex, (enum link_xdp)i, err);
	}
	if (rc == 0 && is_of_a_bus) {
		tcx_list(link->ifindex, &ids);
		rc = tcx_detach_all(link->ifindex, err);
	}
	if (rc == 0 && ids.n > 0)
		log_programs(link, &ids);
	return rc < 0 ? refuse_program(err) : 0;
}

/* --- the interface ------------------------------------------------------------------------ */

#define NUMBER(name, member, which, usual)                                                     \
	{"interface." name, offsetof(struct interface_options, member), which, usual}

/* In the order in which they must be set: enum link_number. */
static const struct {
	const char *path;
	size_t offset; /* of a struct rec_int in struct interface_options */
	enum link_number which;
	uint32_t usual; /* of a new Ethernet link */
} numbers[] = {
	NUMBER("mtu", mtu, LINK_MTU, 1500),
	NUMBER("txQueueLen", tx_queue_len, LINK_TX_QUEUE_LEN, 1000),
	NUMBER("gsoMaxSize", gso_max_size, LINK_GSO_MAX_SIZE, 65536),
	NUMBER("groMaxSize", gro_max_size, LINK_GRO_MAX_SIZE, 65536),
	NUMBER("gsoIPv4MaxSize", gso_ipv4_max_size, LINK_GSO_IPV4_MAX_SIZE, 65536),
	NUMBER("groIPv4MaxSize", gro_ipv4_max_size, LINK_GRO_IPV4_MAX_SIZE, 65536),
};

static bool has_changed(const struct link_setup *s, const char *path)
{
	return s->a->change && strlist_has(&s->a->change->paths, path);
}

static const struct rec_int *number_of(const struct interface_options *options, size_t i)
{
	return (const void *)((const char *)options + numbers[i].offset);
}

struct rec_int link_setup_number(const struct device_config *config, enum link_number which)
{
	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
		if (numbers[i].which == which)
			return *number_of(config_interface(config), i);
	return (struct rec_int){};
}

static bool has_numbers(const struct interface_options *options)
{
	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
		if (number_of(options, i)->set)
			return true;
	return false;
}

static uint32_t limited(const struct link_setup *s, enum link_number which, int64_t number)
{
	return which == LINK_MTU && s->max_mtu ? MIN((uint32_t)number, s->max_mtu)
					       : (uint32_t)number;
}

/* Without its parameter a link has the number that it had on the host. For a child that is its parent's MTU. */
[[nodiscard]] static int set_number(
	const struct link_setup *s, const struct link_info *link, size_t i, struct err *err)
{
	const struct rec_int *value = number_of(config_interface(s->config), i),
			     *own = &s->origin->numbers[numbers[i].which];
	const int64_t number = value->set ? value->v : own->set ? own->v : numbers[i].usual;

	/* an older kernel ignores it without an error */
	if (!(link->known >> numbers[i].which & 1))
		return value->set ? err_set(err, ERR_UNAVAILABLE,
					    "%s: this kernel does not have it", numbers[i].path)
				  : 0;
	if (nl_link_set_number(s->pod, link->ifindex, numbers[i].which,
		    limited(s, numbers[i].which, number), err) == 0)
		return 0;
	if (link->far_lower && own->set && number > own->v)
		(void)err_set(err, err->kind,
			"%" PRId64 " is more than the %" PRId64 " of its parent", number,
			own->v);
	return err_wrap_setting(err, "%s", numbers[i].path);
}

/* Also one that it has already: it may change with another one. */
[[nodiscard]] static int set_numbers(
	const struct link_setup *s, const struct link_info *link, struct err *err)
{
	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
		if ((number_of(config_interface(s->config), i)->set ||
			    has_changed(s, numbers[i].path)) &&
			set_number(s, link, i, err) < 0)
			return -1;
	return 0;
}

/* Without its parameter a VF or NIC has the flag that it had on the host, and any other link lacks it. */
static unsigned with_flag(const struct link_setup *s, unsigned flags, unsigned flag,
	const struct rec_bool *wanted, bool is_new, const char *path)
{
	const bool is_on = wanted->set
				   ? wanted->v
				   : s->origin->flags.set && (s->origin->flags.v & flag) != 0;

	if (!has_changed(s, path) && !(is_new && wanted->set))
		return flags;
	return is_on ? flags | flag : flags & ~flag;
}

[[nodiscard]] static int set_flags(
	const struct link_setup *s, const struct link_info *link, bool is_new, struct err *err)
{
	const struct interface_options *options = config_interface(s->config);
	const unsigned promiscuous = with_flag(s, link->flags, IFF_PROMISC,
		&options->promiscuous, is_new, "interface.promiscuous");
	const unsigned flags = with_flag(s, promiscuous, IFF_ALLMULTI, &options->all_multicast,
		is_new, "interface.allMulticast");

	if (flags == link->flags || nl_link_set_flags(s->pod, link->ifindex, flags, err) == 0)
		return 0;
	return err_wrap(err,
		options->promiscuous.set ? "interface.promiscuous" : "interface.allMulticast");
}

/* A DHCP server names one MTU for all hosts, and not every adapter can have it. link_setup_note() reports that. */
static void try_learnt_mtu(const struct link_setup *s, const struct link_info *link)
{
	const struct learnt *learnt = s->config->learnt;
	struct err err;

	if (learnt && learnt->mtu.set && !config_interface(s->config)->mtu.set &&
		nl_link_set_number(s->pod, link->ifindex, LINK_MTU,
			limited(s, LINK_MTU, learnt->mtu.v), &err) < 0)
		LOG(WARN, FIELDS(F("link", s->a->if_name), F("err", err.message)),
			"the link keeps its MTU instead of that of the DHCP server");
}

[[nodiscard]] static int set_interface(
	const struct link_setup *s, const struct link_info *link, struct err *err)
{
	const struct interface_options *options = config_interface(s->config);

	if (options->mac && strcasecmp(options->mac, link->mac) != 0 &&
		nl_link_set_mac(s->pod, link->ifindex, options->mac, err) < 0)
		return err_wrap_setting(err, "interface.hardwareAddr");
	if (set_numbers(s, link, err) < 0 || set_flags(s, link, true, err) < 0)
		return -1;
	try_learnt_mtu(s, link);
	if (options->vrf && link_vrf_join(s->pod, link, options->vrf, err) < 0)
		return err_wrap(err, "interface.vrf");
	return 0;
}

/* Saves the first failure of several steps. */
static void keep_first(int rc, const struct err *failure, struct err *first)
{
	if (rc < 0 && first->kind == ERR_NONE)
		*first = *failure;
}

/* Applies the changed flags and numeric settings, such as the MTU. It goes on after a failure, and returns the first one. */
[[nodiscard]] static int update_interface(
	const struct link_setup *s, const struct link_info *link, struct err *first)
{
	struct err err;

	err_clear(first);
	/* setting a general GSO or GRO size overwrites the one for IPv4, which stands two entries later in numbers[] */
	for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
		if (has_changed(s, numbers[i].path) ||
			(numbers[i].which >= LINK_GSO_IPV4_MAX_SIZE &&
				number_of(config_interface(s->config), i)->set &&
				has_changed(s, numbers[i - 2].path)))
			keep_first(set_number(s, link, i, &err), &err, first);
	if (has_changed(s, "interface.mtu"))
		try_learnt_mtu(s, link);
	keep_first(set_flags(s, link, false, &err), &err, first);
	return first->kind == ERR_NONE ? 0 : -1;
}

/* After the sysctls: one of them is the secret that "stable-privacy" needs. */
[[nodiscard]] static int set_addr_gen_mode(
	const struct link_setup *s, const struct link_info *link, struct err *err)
{
	const struct interface_options *options = config_interface(s->config);
	const int mode = (int)options->addr_gen_mode.v;

	/* the mode that it had is gone with its move */
	if (!options->addr_gen_mode.set ||
		nl_link_set_addr_gen_mode(s->pod, link->ifindex, mode, err) == 0)
		return 0;
	return err_wrap(err, "interface.addrGenMode");
}

/* --- addresses ---------------------------------------------------------------------------- */

/* A route's source must be in use, which an address of IPv6 is not before other hosts have been asked for it. */
static bool is_source(const struct link_setup *s, const struct link_address *a)
{
	for (size_t i = 0; i < s->config->routes.n; i++)
		if (ip_address_equal(&a->local, rec_ip_prefix(s->config->routes.v[i].source)))
			return true;
	return inherits(s->config) && link_origin_has_source(s->origin, &a->local);
}

[[nodiscard]] static int add_address(
	const struct link_setup *s, int ifindex, struct link_address *a, struct err *err)
{
	if (is_source(s, a))
		a->flags |= IFA_F_NODAD;
	if (config_interface(s->config)->source_routing_only.v)
		a->flags |= IFA_F_NOPREFIXROUTE;
	return nl_address_add(s->pod, ifindex, a, err) < 0 && err->kind != ERR_CONFLICT ? -1
											: 0;
}

static void address_of(const struct address_option *option, struct link_address *ret)
{
	*ret = (struct link_address){
		.local = option->address->prefix,
		.peer = *rec_ip_prefix(option->peer),
		.broadcast = *rec_ip_prefix(option->broadcast),
		.flags = (option->no_dad.v ? IFA_F_NODAD : 0) |
			 (option->no_prefix_route.v ? (uint32_t)IFA_F_NOPREFIXROUTE : 0),
		.metric = (uint32_t)option->metric.v,
		.is_temporary = option->valid_lifetime.set || option->preferred_lifetime.set,
		.valid_s = option->valid_lifetime.set ? (uint32_t)option->valid_lifetime.v
						      : UINT32_MAX,
	};
	ret->preferred_s = option->preferred_lifetime.set
				   ? (uint32_t)option->preferred_lifetime.v
				   : ret->valid_s;
	if (option->peer)
		ret->peer.length = ret->local.length;
	else if (!option->broadcast)
		ret->broadcast = ip_broadcast_of(&ret->local);
}

[[nodiscard]] static int inherit_addresses(
	const struct link_setup *s, int ifindex, struct err *err)
{
	for (size_t i = 0; i < s->origin->addresses.n; i++) {
		struct link_address a;

		origin_address_get(&s->origin->addresses.v[i], &a);
		*a.label = '\0'; /* it has the link's name on the host */
		if (!ip_prefix_is_link_local(&a.local) && add_address(s, ifindex, &a, err) < 0)
			return err_wrap(err, "interface.addressing: address %s of the host",
				s->origin->addresses.v[i].local);
	}
	return 0;
}

/* The kernel refuses an IPv6 address without giving a reason if the link's MTU is too small for IPv6. */
static void explain_small_mtu(struct nl *pod, int ifindex, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	struct err gone;

	if (nl_link_get_by_index(pod, ifindex, &link, &gone) == 0 &&
		link.numbers[LINK_MTU] < IPV6_MTU_MIN)
		(void)err_set(err, ERR_INVALID,
			"IPv6 needs an MTU of at least %d, but the interface has %" PRIu32
			". Raise the MTU of the interface or its parent.",
			IPV6_MTU_MIN, link.numbers[LINK_MTU]);
}

[[nodiscard]] static int set_addresses(
	const struct link_setup *s, int ifindex, bool is_v6, struct err *err)
{
	const struct interface_options *options = config_interface(s->config);

	for (size_t i = 0; i < options->addresses.n; i++) {
		struct link_address a;

		address_of(&options->addresses.v[i], &a);
		if (ip_prefix_is_v6(&a.local) != is_v6 ||
			config_withholds(s->config, options->addresses.v[i].address) ||
			add_address(s, ifindex, &a, err) == 0)
			continue;
		if (ip_prefix_is_v6(&a.local))
			explain_small_mtu(s->pod, ifindex, err);
		return err_wrap_setting(err, "interface.addresses[%zu] %s", i,
			options->addresses.v[i].address->text);
	}
	return 0;
}

/* With the address the kernel deletes the routes that depend on it. A port of a bridge does not get the address back,
 * because the pod would then answer for it beside its guest. */
[[nodiscard]] static int update_lease(
	const struct link_setup *s, const struct link_info *link, struct err *err)
{
	const int ifindex = link->ifindex;
	struct link_address a;

	if (!has_changed(s, CHANGE_LEASE) || !s->config->learnt || !s->config->learnt->lease ||
		config_interface(s->config)->addresses.n ==
			0 || /* a member, whose bond has the address */
		(!config_withholds_lease(s->config) && link_is_bridged(s->pod, link)))
		return 0;
	address_of(&(struct address_option){.address = s->config->learnt->lease}, &a);
	if ((config_withholds_lease(s->config) ? nl_address_del(s->pod, ifindex, &a, err)
					       : add_address(s, ifindex, &a, err)) < 0)
		return err_wrap(
			err, "its address from DHCP, %s", s->config->learnt->lease->text);
	return 0;
}

static bool is_configured_subnet(
	const struct device_config *config, const struct ip_prefix *subnet)
{
	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(config)->addresses) {
		const struct ip_prefix own = ip_prefix_subnet(&option->address->prefix);

		if (ip_prefix_equal(&own, subnet))
			return true;
	}
	return false;
}

/* Whether an advertised prefix's route also serves the claim or an address of the pod. An address that came after the
 * advertisement has got no route of its own, nor has a route with the same metric. */
static bool is_shared_prefix(const struct device_config *config,
	const struct address_list *addresses, const struct link_route *advertised)
{
	const struct ip_prefix *prefix = &advertised->destination;

	LIST_FOR_EACH (const struct link_address, a, addresses) {
		const struct ip_prefix subnet = ip_prefix_subnet(&a->local),
				       of_peer = ip_prefix_subnet(&a->peer);

		if (!(a->flags & (IFA_F_NOPREFIXROUTE | IFA_F_TEMPORARY)) &&
			(ip_prefix_equal(&subnet, prefix) || ip_prefix_equal(&of_peer, prefix)))
			return true;
	}
	LIST_FOR_EACH (const struct route_option, route, &config->routes) {
		const struct ip_prefix subnet =
			ip_prefix_subnet(rec_ip_prefix(route->destination));

		if (!route->gateway && route->metric.v == advertised->metric &&
			ip_prefix_equal(&subnet, prefix))
			return true;
	}
	return is_configured_subnet(config, prefix);
}

/* Call it after the advertised addresses are deleted. */
[[nodiscard]] static int drop_advertised_prefixes(
	const struct link_setup *s, int ifindex, struct err *err)
{
	cleanup_address_list struct address_list addresses = {};
	cleanup_route_list struct route_list routes = {};

	if (nl_address_list_all(s->pod, ifindex, &addresses, err) < 0 ||
		nl_route_find_advertised_prefixes(s->pod, ifindex, &routes, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_route, route, &routes)
		if (!is_shared_prefix(s->config, &addresses, route) &&
			nl_route_del(s->pod, route, err) < 0)
			return -1;
	return 0;
}

/* The kernel keeps what a link has taken from a router until its lifetime ends, also if accept_ra is 0 by then. */
[[nodiscard]] static int drop_advertised(
	const struct link_setup *s, int ifindex, struct err *err)
{
	cleanup_address_list struct address_list addresses = {};
	const struct route_filter filter = {AF_INET6, ifindex, .proto = RTPROT_RA};
	cleanup_route_list struct route_list routes = {};

	if (!has_changed(s, CHANGE_ADVERTISED) || !config_refuses_advertisements(s->config))
		return 0;
	if (nl_address_list_all(s->pod, ifindex, &addresses, err) < 0 ||
		nl_route_find(s->pod, &filter, &routes, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_route, route, &routes)
		if (nl_route_del(s->pod, route, err) < 0)
			return -1;
	LIST_FOR_EACH (const struct link_address, a, &addresses)
		if (a->flags & IFA_F_MANAGETEMPADDR &&
			nl_address_del(s->pod, ifindex, a, err) < 0)
			return -1;
	return drop_advertised_prefixes(s, ifindex, err);
}

/* --- neighbors ---------------------------------------------------------------------------- */

static void neighbor_of(const struct neighbor_option *option, struct link_neighbor *ret)
{
	*ret = (struct link_neighbor){.flags = option->proxy.v ? NTF_PROXY : 0};
	ret->address = option->destination->prefix;
	if (option->mac && !option->proxy.v)
		(void)snprintf(ret->mac, sizeof(ret->mac), "%s", option->mac);
}

[[nodiscard]] static int set_neighbors(const struct link_setup *s, int ifindex, struct err *err)
{
	struct link_neighbor neighbor;

	for (size_t i = 0; inherits(s->config) && i < s->origin->neighbors.n; i++) {
		origin_neighbor_get(&s->origin->neighbors.v[i], &neighbor);
		if (nl_neighbor_set(s->pod, ifindex, &neighbor, err) < 0)
			return err_wrap(err, "interface.addressing: neighbor %s of the host",
				ip_address_text(&neighbor.address).s);
	}
	for (size_t i = 0; i < s->config->neighbors.n; i++) {
		neighbor_of(&s->config->neighbors.v[i], &neighbor);
		if (nl_neighbor_set(s->pod, ifindex, &neighbor, err) < 0)
			return err_wrap_setting(err, "neighbors[%zu] %s", i,
				ip_address_text(&neighbor.address).s);
	}
	return 0;
}

/* Gives a child the neighbors by which it reaches its node, and removes earlier ones. */
[[nodiscard]] static int set_node_neighbors(
	const struct link_setup *s, int ifindex, bool is_new, struct err *err)
{
	cleanup_neighbor_list struct neighbor_list present = {};

	if (!s->of_node)
		return 0;
	if (!is_new && nl_neighbor_list(s->pod, ifindex, &present, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_neighbor, old, &present) {
		bool is_wanted = old->proto != LINK_PROTO;

		LIST_FOR_EACH (const struct link_neighbor, wanted, s->of_node)
			is_wanted |= ip_address_equal(&wanted->address, &old->address);
		if (!is_wanted && nl_neighbor_remove(s->pod, ifindex, old, err) < 0)
			return err_wrap(err, "hostAccess: removing the neighbor %s",
				ip_address_text(&old->address).s);
	}
	LIST_FOR_EACH (const struct link_neighbor, wanted, s->of_node)
		if (nl_neighbor_set(s->pod, ifindex, wanted, err) < 0)
			return err_wrap(err, "hostAccess: adding the neighbor %s",
				ip_address_text(&wanted->address).s);
	return 0;
}

/* --- all options -------------------------------------------------------------------------- */

bool link_setup_has_options(const struct device_config *config)
{
	const struct interface_options *i = config_interface(config);

	if (!config)
		return false;
	return config->routes.n || config->rules.n || config->neighbors.n || i->mac ||
	       has_numbers(i) || i->promiscuous.set || i->all_multicast.set ||
	       i->addr_gen_mode.set || i->addresses.n || i->vrf || i->stays_down.v ||
	       inherits(config) || i->addressing.v == ADDRESSING_SLAAC;
}

bool link_setup_is_complete(const struct link_info *link)
{
	const char *end = strchr(link->alias, ' ');

	return link->up && !(end && strcmp(end, LINK_MARK_UNFINISHED) == 0);
}

/* A link that needs no rule still changes which peers the pod's other links must help. One that was lost may have left rules. */
static bool needs_plan(const struct link_setup *s)
{
	LIST_FOR_EACH (const struct other_link, other, &s->a->others)
		if (link_cluster_is_touched(&s->cluster, other->config) || configs_share_subnet(s->config, other->config))
			return true;
	return link_cluster_is_touched(&s->cluster, s->config) ||
	       (s->cluster.node && s->a->allocation->view);
}

/* Whether there are settings that only a link has which is up. */
static bool has_routing(const struct link_setup *s)
{
	return s->config->routes.n || s->config->rules.n || s->config->neighbors.n ||
	       config_routes_by_source(s->config) || needs_plan(s) ||
	       (s->of_node && s->of_node->n > 0) ||
	       (inherits(s->config) && s->origin->routes.n + s->origin->neighbors.n > 0);
}

/* Whether a link that is up may still lack something. It then has LINK_MARK_UNFINISHED. */
static bool goes_on_when_up(const struct link_setup *s)
{
	return has_routing(s) || config_interface(s->config)->addresses.n > 0;
}

static bool changes_routes(const struct link_setup *s)
{
	return has_changed(s, "routes") || has_changed(s, "interface.defaultRoute") ||
	       has_changed(s, "interface.sourceRouting") || has_changed(s, CHANGE_LEASE) ||
	       (has_changed(s, "rules") && config_routes_by_source(s->config));
}

/* Removes what the link's earlier parameters have added. Rules outlast a link, so this is also for a new one. */
[[nodiscard]] static int drop_changed(
	const struct link_setup *s, int ifindex, struct route_list *dropped, struct err *err)
{
	const struct link_change *change = s->a->change;
	struct link_neighbor neighbor;

	if (!change)
		return 0;
	LIST_FOR_EACH (const struct neighbor_option, option, &change->neighbors) {
		neighbor_of(option, &neighbor);
		if (nl_neighbor_remove(s->pod, ifindex, &neighbor, err) < 0)
			return err_wrap(
				err, "removing the neighbor %s", option->destination->text);
	}
	if (changes_routes(s) &&
		link_routes_drop(s->pod, ifindex, s->config, change, dropped, err) < 0)
		return -1;
	return link_rules_remove(s->pod, change->rules.v, change->rules.n, s->a->if_name, err);
}

[[nodiscard]] static int keep_cluster(
	const struct link_setup *s, const struct link_info *link, struct err *err)
{
	const struct claimed_link own = {.info = link,
		.config = s->config,
		.origin = s->origin,
		.neighbors = s->of_node ? *s->of_node : (struct neighbor_list){}};

	return s->cluster.node
		       ? link_cluster_keep(s->pod, &s->cluster, &own, s->a, s->answers, err)
		       : 0;
}

/* The kernel deletes the links of a namespace some time after its end. Until then an earlier pod's macvlan has its
 * MAC address, which may be this one's. alias may be NULL. */
[[nodiscard]] static int bring_up(const struct link_setup *s, const struct link_info *link,
	const char *alias, struct err *err)
{
	const char *mac = config_interface(s->config)->mac;
	struct patience patience = {.end_ms = now_ms() + MAC_WAIT_MS};

	while ((alias ? nl_link_set_alias_and_up(s->pod, link->ifindex, alias, err)
		      : nl_link_set_up(s->pod, link->ifindex, true, err)) < 0) {
		if (err->sys != EADDRINUSE)
			return -1;
		if (!patience_waits(&patience, &(const struct err){.sys = EBUSY}))
			return err_wrap(err,
				"another interface on its parent has the MAC address %s",
				mac ? mac : link->mac);
	}
	return 0;
}

[[nodiscard]] static int set_up(
	const struct link_setup *s, const struct link_info *link, struct err *err)
{
	char unfinished[LINK_ALIAS_SIZE];

	(void)snprintf(unfinished, sizeof(unfinished), "%s" LINK_MARK_UNFINISHED, s->mark);
	if (set_addr_gen_mode(s, link, err) < 0 ||
		set_addresses(s, link->ifindex, true, err) < 0 ||
		(inherits(s->config) && inherit_addresses(s, link->ifindex, err) < 0))
		return -1;
	/* also if it needs no rule now: the pod may have some from before the link was lost */
	if (s->cluster.node && config_has_routing(s->config) &&
		nl_link_set_number(s->pod, link->ifindex, LINK_GROUP, LINK_GROUP_CLAIMED, err) <
			0)
		return -1;
	return bring_up(s, link, goes_on_when_up(s) ? unfinished : NULL, err);
}

int link_setup(const struct link_setup *s, const struct link_info *link, bool keep_down,
	struct err *err)
{
	cleanup_route_list struct route_list dropped = {};

	if (drop_changed(s, link->ifindex, &dropped, err) < 0)
		return -1;
	if (!link_setup_has_options(s->config)) {
		/* the parent's MTU may have changed while the link was down */
		if (!link->up && set_numbers(s, link, err) < 0)
			return -1;
		return keep_down || link->up ? 0 : bring_up(s, link, NULL, err);
	}
	if ((link->up ? update_interface : set_interface)(s, link, err) < 0)
		return -1;
	if (!link->up && keep_down)
		return 0;
	if (config_interface(s->config)->stays_down.v)
		return link->up ? 0 : set_addr_gen_mode(s, link, err);
	if (!link->up && set_up(s, link, err) < 0)
		return -1;
	/* The kernel would announce an IPv4 address while the link comes up, and link_probe() announces it again. */
	if (!link_setup_is_complete(link) && set_addresses(s, link->ifindex, false, err) < 0)
		return -1;
	if (link_needs_canary(s->config) && link_canary_add(s->pod, link->ifindex, err) < 0)
		return -1;
	if (!has_routing(s))
		return goes_on_when_up(s)
			       ? nl_link_set_alias(s->pod, link->ifindex, s->mark, err)
			       : 0;
	if (link_rules_add(s->pod, s->config, s->a->if_name, err) < 0 ||
		link_routes_add(s->pod, link->ifindex, s->config, s->origin, &dropped, err) <
			0 ||
		set_neighbors(s, link->ifindex, err) < 0 ||
		set_node_neighbors(s, link->ifindex, true, err) < 0 ||
		(needs_plan(s) && keep_cluster(s, link, err) < 0))
		return -1;
	return nl_link_set_alias(s->pod, link->ifindex, s->mark, err);
}

static bool has_foreign_master(const struct link_setup *s, const struct link_info *link)
{
	const struct vrf_option *vrf = config_interface(s->config)->vrf;
	cleanup_link_info struct link_info master = {};
	struct err err;

	return link->master &&
	       (!vrf || nl_link_get_by_index(s->pod, (int)link->master, &master, &err) < 0 ||
		       strcmp(master.name, vrf->name) != 0);
}

/* Whether the pod has removed an IPv4 address of the link, or has put it into a bridge. Also true if it cannot be read. */
static bool is_taken_over(const struct link_setup *s, const struct link_info *link)
{
	cleanup_address_list struct address_list present = {};
	struct ip_prefix inherited;
	struct err err;

	if (has_foreign_master(s, link) ||
		nl_address_list_all(s->pod, link->ifindex, &present, &err) < 0)
		return true;
	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(s->config)->addresses)
		if (!rec_ip_is_v6(option->address) &&
			!config_withholds(s->config, option->address) &&
			!address_list_find(&present, &option->address->prefix))
			return true;
	for (size_t i = 0; inherits(s->config) && i < s->origin->addresses.n; i++)
		if (ip_prefix_parse(s->origin->addresses.v[i].local, &inherited) &&
			!ip_prefix_is_v6(&inherited) && !ip_prefix_is_link_local(&inherited) &&
			!address_list_find(&present, &inherited))
			return true;
	return false;
}

/* Returns whether the pod has set the link down and up again, so that it needs its routes, neighbors and IPv6 addresses.
 * The canary returns before these do, so that it also shows if the link goes down again meanwhile. */
static bool renew_canary(
	const struct link_setup *s, const struct link_info *link, struct err *first)
{
	const bool is_needed = link_needs_canary(s->config);
	enum canary canary = CANARY_UNKNOWN;
	struct err err;
	bool was_down;

	if (!link->up)
		return false;
	if (is_needed)
		canary = link_canary_read(s->pod, link->ifindex);
	else if (has_changed(s, "routes") || has_changed(s, "neighbors") ||
		 has_changed(s, "interface.plain"))
		keep_first(link_canary_remove(s->pod, link->ifindex, &err), &err, first);
	was_down = canary == CANARY_MISSING ||
		   (canary == CANARY_UNKNOWN && config_has_routing(s->config) &&
			   link_has_lost_its_table(s->pod, link->ifindex));
	if (was_down && is_taken_over(s, link))
		return false;
	if (is_needed && canary != CANARY_PRESENT)
		keep_first(link_canary_add(s->pod, link->ifindex, &err), &err, first);
	return was_down;
}

static void list_given_addresses(const struct link_setup *s, struct address_list *to)
{
	struct link_address a;

	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(s->config)->addresses) {
		address_of(option, &a);
		if (!config_withholds(s->config, option->address))
			LIST_ADD(to, a);
	}
}

/* NULL: the link's address follows its parent or a member. */
static const char *given_mac(const struct link_setup *s)
{
	const struct device *device = s->a->allocation->device;

	if (config_is_member(s->config) || device->shares_mac.v)
		return NULL;
	return config_mac(s->config) ? config_mac(s->config)
	       : s->origin->mac      ? s->origin->mac
				     : device->mac;
}

static void list_lost_addresses(
	const struct link_setup *s, const struct link_info *link, struct address_list *to)
{
	const struct rec_bool *promiscuous = &config_interface(s->config)->promiscuous;
	const unsigned flags = (unsigned)s->origin->flags.v;
	cleanup_address_list struct address_list addresses = {};
	const struct link_as_given given = {.name = s->a->if_name,
		.mac = given_mac(s),
		.is_promiscuous =
			promiscuous->set ? promiscuous->v : (flags & IFF_PROMISC) != 0,
		.lacks_arp = flags & IFF_NOARP || str_equal(link->kind, "ipvlan") ||
			     str_equal(link->kind, "dummy"),
		.addresses = &addresses};

	list_given_addresses(s, &addresses);
	if (!has_foreign_master(s, link))
		link_list_lost_addresses(s->pod, link, &given, to);
}

static void add_address_texts(const struct address_list *list, struct strlist *to)
{
	for (size_t i = 0; i < MIN(list->n, MAX_LINK_ADDRESSES); i++)
		strlist_add(to, ip_prefix_text(&list->v[i].local).s);
}

void link_setup_list_lost(struct nl *pod, const struct device_alloc *alloc,
	const struct link_info *link, const char *if_name, const char *mac, struct strlist *to)
{
	cleanup_free char *own_mac = xstrdup_opt(mac);
	cleanup_address_list struct address_list lost = {};
	struct device_alloc of_link = *alloc;
	const struct device_attach a = {.allocation = &of_link, .if_name = if_name};
	const struct link_origin origin = {.mac = own_mac};

	list_lost_addresses(
		&(struct link_setup){pod, alloc->config, &origin, .a = &a}, link, &lost);
	add_address_texts(&lost, to);
}

/* `ip address flush` also removes the link-local address, and the kernel makes one only when a link comes up. This is the one
 * of RFC 4291, appendix A. Ipvlans share their MAC address, so the kernel makes theirs in another way. */
static void restore_link_local(const struct link_setup *s, const struct link_info *link)
{
	struct link_address a = {.local = ip_prefix_from("fe80::ff:fe00:0/64")};
	uint8_t mac[LINK_MAC_SIZE / 3];
	struct err ignored;

	if (link->addr_gen_mode != IN6_ADDR_GEN_MODE_EUI64 || str_equal(link->kind, "ipvlan") ||
		nl_parse_mac(link->mac, mac) != ETH_ALEN)
		return;
	mac[0] ^= 0x02;
	memcpy(a.local.bytes + 8, mac, 3);
	memcpy(a.local.bytes + 13, mac + 3, 3);
	(void)nl_address_add(s->pod, link->ifindex, &a, &ignored);
}

/* Answers s->a->restore. Returns whether addresses are back, so that the link needs its routes. EACCES shows that the pod has
 * turned IPv6 off. */
static bool restore_addresses(
	const struct link_setup *s, const struct link_info *link, struct err *first)
{
	cleanup_address_list struct address_list lost = {};
	cleanup_strlist struct strlist texts = {};
	size_t n_added = 0;
	struct err err;

	if (s->a->restore.n > 0)
		list_lost_addresses(s, link, &lost);
	add_address_texts(&lost, &texts);
	if (!strlist_has_all(&s->a->restore, &texts))
		return false;
	LIST_FOR_EACH (struct link_address, a, &lost) {
		if (add_address(s, link->ifindex, a, &err) == 0) {
			n_added++;
			if (ip_prefix_is_v6(&a->local))
				restore_link_local(s, link);
		} else if (err.sys != EACCES) {
			keep_first(-1, &err, first);
			*s->has_restored = (struct rec_bool){false, true};
			return false;
		}
	}
	if (n_added > 0)
		*s->has_restored = (struct rec_bool){true, true};
	return n_added > 0;
}

[[nodiscard]] static int update_routing(
	const struct link_setup *s, const struct link_info *link, struct err *first)
{
	const uint32_t group = config_has_routing(s->config) || config_is_member(s->config)
				       ? LINK_GROUP_CLAIMED
				       : 0;
	cleanup_route_list struct route_list dropped = {};
	const bool is_readdressed = restore_addresses(s, link, first);
	const bool was_down = renew_canary(s, link, first);
	struct err err;

	if (was_down) {
		keep_first(set_addresses(s, link->ifindex, false, &err), &err, first);
		keep_first(set_addresses(s, link->ifindex, true, &err), &err, first);
		keep_first(inherits(s->config) ? inherit_addresses(s, link->ifindex, &err) : 0,
			&err, first);
	}
	keep_first(drop_changed(s, link->ifindex, &dropped, &err), &err, first);
	if (s->cluster.node && has_changed(s, "routes") &&
		link->numbers[LINK_GROUP] == (group ? 0 : LINK_GROUP_CLAIMED))
		keep_first(nl_link_set_number(s->pod, link->ifindex, LINK_GROUP, group, &err),
			&err, first);
	keep_first(link_rules_add(s->pod, s->config, s->a->if_name, &err), &err, first);
	if (link->up && (was_down || is_readdressed ||
				(changes_routes(s) && !link_is_bridged(s->pod, link))))
		keep_first(link_routes_add(
				   s->pod, link->ifindex, s->config, s->origin, &dropped, &err),
			&err, first);
	else if (link->up)
		keep_first(link_routes_add_own_table(
				   s->pod, link->ifindex, s->config, s->origin, &dropped, &err),
			&err, first);
	if (link->up && (was_down || has_changed(s, "neighbors")))
		keep_first(set_neighbors(s, link->ifindex, &err), &err, first);
	if (was_down && first->kind != ERR_NONE) /* so that the retry restores them, too */
		(void)link_canary_remove(s->pod, link->ifindex, &err);
	if (link->up) {
		keep_first(set_node_neighbors(s, link->ifindex, false, &err), &err, first);
		keep_first(keep_cluster(s, link, &err), &err, first);
	}
	return first->kind == ERR_NONE ? 0 : -1;
}

int link_update(const struct link_setup *s, const struct link_info *link, struct err *first)
{
	struct err err;

	err_clear(first);
	if (!s->config)
		return 0;
	(void)update_interface(s, link, first);
	keep_first(update_lease(s, link, &err), &err, first);
	keep_first(drop_advertised(s, link->ifindex, &err), &err, first);
	return update_routing(s, link, first);
}

void link_setup_clean(struct nl *pod, const struct device_config *config, const char *if_name)
{
	const struct vrf_option *vrf = config_interface(config)->vrf;
	struct err err = ERR_INIT;

	if ((config && link_rules_remove(pod, config->rules.v, config->rules.n, if_name, &err) <
			       0) ||
		link_routes_clean(pod, config, &err) < 0 || link_cluster_clean(pod, &err) < 0 ||
		(vrf && link_vrf_drop(pod, vrf, &err) < 0))
		LOG(WARN, FIELDS(F("link", if_name), F("err", err.message)),
			"what was set beside the link stays in the pod's network namespace");
}

/* --- reading ------------------------------------------------------------------------------ */

void link_address_texts(const struct address_list *list, struct strlist *to)
{
	/* the addresses that the kernel has formed come last */
	for (int is_formed = 0; is_formed <= 1; is_formed++)
		LIST_FOR_EACH (const struct link_address, a, list)
			if (a->scope < RT_SCOPE_LINK && to->n < MAX_LINK_ADDRESSES &&
				is_formed == (ip_prefix_is_v6(&a->local) &&
						     a->flags & (IFA_F_MANAGETEMPADDR |
									IFA_F_TEMPORARY)) &&
				!(a->is_tentative && a->flags & IFA_F_MANAGETEMPADDR))
				strlist_add(to, ip_prefix_text(&a->local).s);
}

/* Whether the link has the address by its parameters or from an IPv6 router, and not from a program in the pod. */
static bool is_given(const struct link_setup *s, const struct link_address *a)
{
	struct ip_prefix inherited;

	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(s->config)->addresses)
		if (ip_address_equal(&option->address->prefix, &a->local))
			return true;
	for (size_t i = 0; inherits(s->config) && i < s->origin->addresses.n; i++)
		if (ip_prefix_parse(s->origin->addresses.v[i].local, &inherited) &&
			ip_address_equal(&inherited, &a->local))
			return true;
	return ip_prefix_is_v6(&a->local) &&
	       (a->is_temporary || a->flags & IFA_F_MANAGETEMPADDR);
}

/* A guest has the addresses that its pod has taken from a bridged link. The link is down while that happens. */
static void add_addresses_of_guest(
	const struct device_config *config, bool is_bridged, struct strlist *to)
{
	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(config)->addresses)
		if ((is_bridged || !rec_ip_is_v6(option->address)) &&
			!config_withholds(config, option->address) &&
			to->n < MAX_LINK_ADDRESSES)
			strlist_add_once(to, ip_prefix_text(&option->address->prefix).s);
}

void link_setup_read(struct nl *pod, const struct link_info *link,
	const struct device_config *config, const struct link_origin *origin, char **mac,
	struct strlist *addresses)
{
	const struct link_setup s = {.config = config, .origin = origin};
	const bool is_bridged = link_is_bridged(pod, link), was_down = !link->up;
	const char *guest_mac = is_bridged ? config_interface(config)->mac : NULL;
	size_t n_given = 0;
	cleanup_link_info struct link_info now = {};
	cleanup_address_list struct address_list list = {};
	struct err err;

	if (config_interface(config)->mac &&
		nl_link_get_by_index(pod, link->ifindex, &now, &err) == 0)
		link = &now;
	if (*link->mac)
		*mac = xstrdup(guest_mac ? guest_mac : link->mac);
	if (nl_address_list_all(pod, link->ifindex, &list, &err) < 0)
		return;
	LIST_FOR_EACH (const struct link_address, a, &list)
		if (!config || is_given(&s, a))
			list.v[n_given++] = *a;
	list.n = n_given;
	link_address_texts(&list, addresses);
	if (is_bridged || (was_down && !config_interface(config)->stays_down.v))
		add_addresses_of_guest(config, is_bridged, addresses);
}

bool link_setup_may_have_note(const struct device_config *config)
{
	return config && (inherits(config) || (config->learnt && config->learnt->lease));
}

char *link_setup_note(const struct device_config *config, const struct link_info *link,
	const struct strlist *addresses)
{
	const struct learnt *learnt = config->learnt;
	const uint32_t mtu = link->numbers[LINK_MTU];

	if (inherits(config) && addresses->n == 0)
		return xstrdup(
			"the interface has inherited no address, because it had no permanent one on the host: use 'addressing: DHCP' or 'addressing: SLAAC' for an address with a lifetime");
	if (learnt && learnt->mtu.set && !config_interface(config)->mtu.set &&
		mtu != learnt->mtu.v)
		return xasprintf(
			"the interface has the MTU %" PRIu32
			" instead of the DHCP server's %" PRId64
			", so large packets may be lost: raise the MTU of the node's adapter, or set the network's mtu",
			mtu, learnt->mtu.v);
	return NULL;
}
