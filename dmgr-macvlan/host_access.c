/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A macvlan cannot reach its parent, but it reaches its siblings. So the host has a macvlan of its
 * own (host_link.h), and a route by it to each address of an attached child (host_routes.h). The
 * pod gets a permanent neighbor for the node's address, because that macvlan answers no request.
 *
 * The host's macvlan exists only while a child of the parent is prepared. A manager that has no
 * allocation may be disabled or uninstalled at any time, and then nothing is left.
 *
 * Nothing is stored. statd restores the prepared children, and the kernel shows which of them are
 * in a pod.
 */
#include "dmgr-macvlan/host_access.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "common/base/log.h"
#include "common/base/siphash.h"
#include "common/manager/routing/link_rules.h"
#include "common/netdev/links/nl_far_child.h"
#include "common/netdev/links/nl_neighbor.h"
#include "dmgr-macvlan/host_link.h"
#include "dmgr-macvlan/host_routes.h"
#include "dmgr-macvlan/siblings.h"

/* A child may be older than the configuration of its entry. */
void host_access_choose(const struct macvlan *m, struct child *c)
{
	c->has_access = false;
	LIST_FOR_EACH (const struct macvlan_iface, iface, &m->config.ifaces)
		if (iface->group ? strcmp(iface->group, c->group) == 0
				 : !*c->group && strcmp(iface->parent, c->parent) == 0)
			c->has_access = iface->host_access.v && c->type == CHILD_MACVLAN &&
					c->mode == MODE_BRIDGE && *c->mac && !c->vlan;
}

static bool has_access_on(const struct macvlan *m, const struct child *c, const char *parent)
{
	return c->has_access && is_same_parent(m, c->parent, parent);
}

bool host_access_is_needed(const struct macvlan *m, const char *parent)
{
	for (size_t i = 0; i < m->children.n; i++)
		if (has_access_on(m, &m->children.v[i], parent))
			return true;
	return false;
}

/* A child stays on its parent when that of its entry changes. */
static void list_needed_parents(const struct macvlan *m, struct strlist *to)
{
	LIST_FOR_EACH (const struct child, c, &m->children)
		if (c->has_access)
			strlist_add_once(to, c->parent);
}

/* The addresses of a member are those of its bond, which has another MAC address. */
void host_access_take_addresses(struct child *child, const struct device_config *config)
{
	const struct interface_options *options =
		config_interface(config_is_member(config) ? NULL : config);

	strlist_fini(&child->addresses);
	for (size_t i = 0; i < options->addresses.n; i++)
		if (!config_withholds(config, options->addresses.v[i].address))
			strlist_add(&child->addresses, options->addresses.v[i].address->text);
	child->has_eui64 = options->addressing.v == ADDRESSING_SLAAC &&
			   options->addr_gen_mode.v == ADDR_GEN_EUI64;
}

/* --- one parent --------------------------------------------------------------------------- */

struct access {
	struct link_info parent, link;
	struct host_routes routes;
	const struct child *attached; /* by this call; else NULL */
};

static void access_fini(struct access *a)
{
	link_info_fini(&a->parent);
	link_info_fini(&a->link);
	host_routes_fini(&a->routes);
}
#define cleanup_access __attribute__((cleanup(access_fini)))

/* The routes would be in another table than the parent's subnets. A port has no children at all. */
[[nodiscard]] static int read_parent(
	struct macvlan *m, const char *name, struct link_info *ret, struct err *err)
{
	if (nl_link_get(&m->host.nl, name, ret, err) < 0)
		return -1;
	return ret->master ? err_set(err, ERR_INVALID,
				     "it is in a VRF, or a port of another interface")
			   : 0;
}

/* An address that never had a route is in the note of the attach. */
static void see_lost_routes(struct macvlan *m, const char *parent, const struct access *a)
{
	/* The index is a set of families, as in routed_families of struct child. */
#define LOST(what) "its parent has lost its " what " of the pod, or another pod has the route"
	static const char *const lost_families[] = {"", LOST("IPv4 address in the subnet"),
		LOST("IPv6 address in the subnet"), LOST("addresses in the subnets")};
#undef LOST
	const uint64_t of_mac = siphash_stable(a->link.mac, strlen(a->link.mac));
	const struct host_routes *routes = &a->routes;
	cleanup_free const char **refusals = xcalloc(m->children.n + 1, sizeof(*refusals));
	cleanup_free uint64_t *sources = xcalloc(m->children.n + 1, sizeof(*sources));
	cleanup_free unsigned *families = xcalloc(m->children.n + 1, sizeof(*families));

	for (size_t i = 0; i < routes->n; i++) {
		const size_t at = (size_t)(routes->v[i].child - m->children.v);

		if (!routes->v[i].refusal)
			sources[at] += of_mac ^ siphash_stable(&routes->v[i].source,
							sizeof(struct ip_prefix));
		families[at] |= 1u << ip_prefix_is_v6(&routes->v[i].address);
		if (routes->v[i].refusal || !refusals[at])
			refusals[at] = routes->v[i].refusal ? routes->v[i].refusal : "";
	}
	for (size_t i = 0; i < m->children.n; i++) {
		struct child *c = &m->children.v[i];
		const char *why = refusals[i];

		if (!has_access_on(m, c, parent))
			continue;
		if (!why || !*why)
			why = lost_families[c->routed_families & ~families[i]];
		if (c->place != PLACE_POD)
			c->routed_families = 0;
		else if (!*why)
			c->routed_families = families[i];
		if (!c->routed_families || !*why)
			why = NULL;
		if (c->place == PLACE_POD &&
			(why != c->lost_route ||
				(sources[i] != c->sources && c != a->attached)))
			child_suspect(m, c);
		c->sources = sources[i];
		c->lost_route = why;
	}
}

[[nodiscard]] static int update_routes(
	struct macvlan *m, const char *parent, struct access *a, struct err *err)
{
	cleanup_address_list struct address_list own = {};

	if (nl_address_list_all(&m->host.nl, a->parent.ifindex, &own, err) < 0)
		return -1;
	for (size_t i = 0; i < m->children.n; i++)
		if (m->children.v[i].place == PLACE_POD &&
			has_access_on(m, &m->children.v[i], parent))
			host_routes_add(&a->routes, &m->children.v[i], &own);
	if (host_routes_apply(
		    &m->host.nl, a->parent.ifindex, a->link.ifindex, &a->routes, err) < 0)
		return -1;
	see_lost_routes(m, parent, a);
	return 0;
}

/* The reports begin before anything is read that they are about. */
[[nodiscard]] static int open_access(
	struct macvlan *m, const char *parent, struct access *ret, struct err *err)
{
	int rc;

	if (read_parent(m, parent, &ret->parent, err) < 0)
		return -1;
	host_reports_watch(&m->host_reports, ret->parent.ifindex, 0);
	rc = host_link_open(&m->host.nl, &ret->parent, !ret->attached, &ret->link, err);
	host_reports_watch(&m->host_reports, ret->parent.ifindex, ret->link.ifindex);
	return rc;
}

/* --- a pod starts and ends ---------------------------------------------------------------- */

static bool has_own_neighbor(
	const struct device_config *config, const struct ip_prefix *address)
{
	for (size_t i = 0; config && i < config->neighbors.n; i++)
		if (ip_address_equal(&config->neighbors.v[i].destination->prefix, address))
			return true;
	return false;
}

static void add_pod_neighbors(const struct access *a, const struct child *child,
	const struct device_config *config, struct neighbor_list *to)
{
	struct link_neighbor node = {.proto = LINK_PROTO};

	memcpy(node.mac, a->link.mac, sizeof(node.mac));
	LIST_FOR_EACH (const struct host_route, route, &a->routes) {
		node.address = route->source;
		if (route->child == child && !route->refusal &&
			!has_own_neighbor(config, &route->source))
			LIST_ADD(to, node);
	}
}

/* Whether the node has a route to this address of the child; with NULL, to any. */
static bool is_routed(const struct host_routes *routes, const struct child *child,
	const struct ip_prefix *address)
{
	LIST_FOR_EACH (const struct host_route, route, routes)
		if (route->child == child &&
			(!address || ip_address_equal(&route->address, address)))
			return true;
	return false;
}

/* Returns 1 and sets err if only some addresses of the child have a route. */
[[nodiscard]] static int check_routed(
	const struct host_routes *routes, const struct child *child, struct err *err)
{
	LIST_FOR_EACH (const struct host_route, route, routes)
		if (route->child == child && route->refusal)
			return err_set(err, ERR_CONFLICT, "no route to %s: %s",
				ip_address_text(&route->address).s, route->refusal);
	if (!is_routed(routes, child, NULL))
		return err_set(err, ERR_INVALID,
			"parent %s has no address in a subnet of the interface", child->parent);
	for (size_t i = 0; i < child->addresses.n; i++) {
		const struct ip_prefix address = ip_prefix_from(child->addresses.v[i]);

		if (!ip_prefix_is_link_local(&address) && !is_routed(routes, child, &address)) {
			(void)err_set(err, ERR_INVALID,
				"no route to %s: parent %s has no address in its subnet, or another pod has the route",
				ip_address_text(&address).s, child->parent);
			return 1;
		}
	}
	return 0;
}

char *host_access_attach(struct macvlan *m, struct child *child,
	const struct device_config *config, struct neighbor_list *to)
{
	cleanup_access struct access a = {.attached = child};
	struct err err;
	int rc;

	if (!child->attach_number || child->place != PLACE_POD)
		child->attach_number = ++m->n_attaches;
	child->place = PLACE_POD;
	child->is_partly_routed = false;
	host_access_take_addresses(child, config);
	if (config_withholds_lease(config))
		child->routed_families = 0;
	if (child->has_access && !child->addresses.n && !child->has_eui64 &&
		!config_is_member(config) &&
		config_interface(config)->addressing.v == ADDRESSING_SLAAC)
		return xstrdup(
			"hostAccess: the node cannot know a SLAAC address that is not derived from the MAC address: remove interface.addrGenMode, or set it to eui64");
	/* the route to a withheld address must go, because another host may have that address */
	if (!child->has_access ||
		(!child->addresses.n && !child->has_eui64 && !config_withholds_lease(config)))
		return NULL;
	rc = open_access(m, child->parent, &a, &err) < 0
		     ? -1
		     : update_routes(m, child->parent, &a, &err);
	m->host.is_changed |= rc < 0;
	add_pod_neighbors(&a, child, config, to);
	if (rc == 0 && !config_withholds_lease(config))
		rc = check_routed(&a.routes, child, &err);
	child->is_partly_routed = rc > 0;
	return rc == 0 ? NULL : xasprintf("hostAccess: %s", err.message);
}

void host_access_detach(struct macvlan *m, struct child *child)
{
	const bool had_routes = child->place == PLACE_POD && child->has_access;
	cleanup_access struct access a = {};
	struct err err;

	child->place = PLACE_NONE;
	if (!had_routes)
		return;
	if ((nl_link_get(&m->host.nl, child->parent, &a.parent, &err) == 0 &&
		    host_link_get(&m->host.nl, a.parent.ifindex, &a.link, &err) == 0 &&
		    update_routes(m, child->parent, &a, &err) == 0) ||
		err.kind == ERR_NOT_FOUND)
		return;
	LOG(WARN, FIELDS(F("link", child->parent), F("err", err.message)),
		"the routes of hostAccess are not up to date; retrying");
	m->host.is_changed = true;
}

/* --- all parents -------------------------------------------------------------------------- */

int host_access_tidy(void *ctx, struct err *err)
{
	struct macvlan *m = ctx;
	cleanup_strlist struct strlist parents = {}, names = {};
	char name[IFNAMSIZ];
	int rc = 0;

	list_needed_parents(m, &parents);
	for (size_t i = 0; rc == 0 && i < parents.n; i++) {
		cleanup_link_info struct link_info link = {};

		if (read_parent(m, parents.v[i], &link, err) == 0) {
			host_link_name(link.ifindex, name);
			strlist_add(&names, name);
		} else if (err->kind != ERR_NOT_FOUND && !link.master) {
			rc = -1;
		}
	}
	if (rc == 0 && names.n == 0)
		host_reports_clear(&m->host_reports);
	if (rc == 0)
		rc = host_links_delete_others(&m->host.nl, &names, err);
	return rc;
}

/* A pod can only hide its own link from this, or pretend to be a child that no pod has yet. Neither
 * gives it a route to another address or MAC address than statd has recorded. */
static bool on_far_macvlan(void *ctx, const struct link_info *link)
{
	const struct macvlan *m = ctx;

	LIST_FOR_EACH (struct child, c, &m->children)
		if (c->place == PLACE_UNKNOWN && strcasecmp(c->mac, link->mac) == 0)
			c->place = PLACE_POD;
	return false;
}

[[nodiscard]] static int find_children(struct macvlan *m, const char *parent, struct err *err)
{
	const struct far_child_search search = {
		.kind = "macvlan", .each = on_far_macvlan, .ctx = m};
	bool is_unknown = false;

	for (size_t i = 0; i < m->children.n; i++)
		is_unknown |= m->children.v[i].place == PLACE_UNKNOWN &&
			      has_access_on(m, &m->children.v[i], parent);
	if (!is_unknown)
		return 0;
	if (nl_far_child_search(&m->host.nl, m->host.netns_fd, &search, err) < 0)
		return -1;
	for (size_t i = 0; i < m->children.n; i++)
		if (m->children.v[i].place == PLACE_UNKNOWN)
			m->children.v[i].place = PLACE_NONE;
	return 0;
}

/* The kernel deletes all children with their parent, and the host's macvlan, too. */
static void doubt_children(struct macvlan *m, const char *parent)
{
	cleanup_access struct access a = {};
	struct err err;

	if (nl_link_get(&m->host.nl, parent, &a.parent, &err) == 0 &&
		host_link_get(&m->host.nl, a.parent.ifindex, &a.link, &err) == 0)
		return;
	for (size_t i = 0; i < m->children.n; i++)
		if (m->children.v[i].place == PLACE_POD &&
			has_access_on(m, &m->children.v[i], parent))
			m->children.v[i].place = PLACE_UNKNOWN;
}

[[nodiscard]] static int converge_parent(struct macvlan *m, const char *parent, struct err *err)
{
	cleanup_access struct access a = {};

	if (!host_access_is_needed(m, parent))
		return read_parent(m, parent, &a.parent, err);
	doubt_children(m, parent);
	if (open_access(m, parent, &a, err) < 0 || find_children(m, parent, err) < 0)
		return -1;
	return update_routes(m, parent, &a, err);
}

bool host_access_converge(struct macvlan *m, struct device_list *inventory)
{
	cleanup_strlist struct strlist parents = {};
	bool again = false;
	struct err err;

	host_reports_clear(&m->host_reports);
	if (host_access_tidy(m, &err) < 0) {
		(void)err_wrap(&err, "hostAccess: deleting interfaces of the host");
		manager_note(&m->host, inventory, LOG_WARN, err.message);
		again = true;
	}
	list_needed_parents(m, &parents);
	LIST_FOR_EACH (const struct parent_choice, choice, &m->choices)
		if (choice->iface->host_access.v && *choice->name)
			strlist_add_once(&parents, choice->name);
	for (size_t i = 0; i < parents.n; i++) {
		/* a missing parent has a note already, and the kernel reports its return */
		if (converge_parent(m, parents.v[i], &err) == 0 || err.sys == ENODEV)
			continue;
		(void)err_wrap(&err, "parent %s: hostAccess", parents.v[i]);
		manager_lack(&m->host, inventory, LOG_WARN,
			(struct lack_key){"no-host-access", NULL, parents.v[i]}, err.message);
		again |= host_access_is_needed(m, parents.v[i]);
	}
	return again;
}
