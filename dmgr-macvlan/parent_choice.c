/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Links that belong together often match together: a bond or bridge has the MAC address of a port, a
 * VLAN interface that of its parent, and "eth0*" matches eth0.100. Of those, only the one that can
 * have the children counts. Any other doubt is left to the administrator.
 *
 * A default route goes and comes with a lease or a VPN, and a backup uplink is another network. The
 * parent therefore changes only when the node has left it, and the route has been on another
 * Ethernet interface for some time.
 */
#include "dmgr-macvlan/parent_choice.h"

#include <string.h>

#include "common/manager/node/node_use.h"
#include "common/netdev/links/nl_route.h"
#include "common/record/check.h"
#include "common/record/pattern.h"

#define MOVE_AFTER_MS 3000
#define MAX_SHOWN     8 /* candidates in a note */

bool link_is_ethernet(const struct link_info *link)
{
	return !(link->flags & IFF_LOOPBACK) && strlen(link->mac) == VF_MAC_SIZE - 1;
}

static bool is_default(const struct macvlan_iface *iface)
{
	return strcmp(iface->parent, PARENT_DEFAULT) == 0;
}

static bool has_pattern(const struct macvlan_iface *iface)
{
	return !iface_names_parent(iface) && !is_default(iface);
}

/* --- patterns and addresses --------------------------------------------------------------- */

struct matches {
	const struct link_info **v;
	size_t n;
};

static bool can_match(const void *ctx UNUSED, const struct link_info *link)
{
	return link_is_ethernet(link) && !link->vrf_table && !link_is_marked(link);
}

static bool has_index(const struct matches *all, uint32_t ifindex)
{
	for (size_t i = 0; ifindex && i < all->n; i++)
		if ((uint32_t)all->v[i]->ifindex == ifindex)
			return true;
	return false;
}

static bool is_on_match(const struct matches *all, const struct link_info *link)
{
	return link_is_upper(link) && has_index(all, link->lower);
}

/* It is on top of another match, a port of one, or the bridge of a match's VLAN. */
static bool is_secondary(const struct matches *all, const struct link_info *link)
{
	for (size_t i = 0; i < all->n; i++)
		if (all->v[i]->master == (uint32_t)link->ifindex && is_on_match(all, all->v[i]))
			return true;
	return is_on_match(all, link) || has_index(all, link->master);
}

/* That of a pod, unless the node is a container itself. */
static bool leads_to_namespace(const struct link_info *link)
{
	return link->far_lower &&
	       (str_equal(link->kind, "veth") || str_equal(link->kind, "netkit"));
}

static void find_matches(
	const struct link_list *links, const char *pattern, struct matches *ret)
{
	struct matches all = {};
	bool has_own = false;

	LIST_FOR_EACH (const struct link_info, link, links)
		if (pattern_matches_link(pattern, link->name, &link->altnames, link->mac))
			LIST_ADD(&all, link);
	for (size_t i = 0; i < all.n; i++)
		has_own |= !leads_to_namespace(all.v[i]) && !is_secondary(&all, all.v[i]);
	for (size_t i = 0; i < all.n; i++)
		if (!(has_own && leads_to_namespace(all.v[i])) && !is_secondary(&all, all.v[i]))
			LIST_ADD(ret, all.v[i]);
	free((void *)all.v);
}

[[nodiscard]] static int choose_match(
	const struct link_list *links, struct parent_choice *choice, struct err *err)
{
	cleanup_buf struct buf names = BUF_INIT;
	struct matches found = {};

	find_matches(links, choice->iface->parent, &found);
	for (size_t i = 0; i < MIN(found.n, (size_t)MAX_SHOWN); i++)
		buf_printf(&names, "%s%s", i ? ", " : "", found.v[i]->name);
	if (found.n == 1) {
		memcpy(choice->name, found.v[0]->name, sizeof(choice->name));
		choice->ifindex = found.v[0]->ifindex;
	}
	free((void *)found.v);
	choice->is_ambiguous = found.n > 1;
	if (choice->is_ambiguous)
		return err_set(err, ERR_CONFLICT,
			"several interfaces match, and only one may: %s%s", names.data,
			found.n > MAX_SHOWN ? ", ..." : "");
	if (found.n == 0)
		return err_set(err, ERR_CONFLICT, "no Ethernet interface of the node matches");
	return 0;
}

/* --- the default route -------------------------------------------------------------------- */

/* For a process that starts while the route is away, or on another link than its running pods are.
 * After a boot the name of a child's parent may belong to another adapter. */
static void recall_default(struct macvlan *m, bool has_route)
{
	LIST_FOR_EACH (const struct macvlan_iface, iface, &m->config.ifaces) {
		LIST_FOR_EACH (const struct child, c, &m->children)
			if (is_default(iface) && str_equal(c->group, iface->group) &&
				!c->is_parent_given && (c->parent_ifindex || !has_route))
				memcpy(m->default_parent.name, c->parent, sizeof(c->parent));
	}
}

static bool node_is_on(struct macvlan *m, const struct link_info *link)
{
	cleanup_address_list struct address_list addresses = {};
	struct err none;

	if (link->master ||
		nl_address_list_all(&m->host.nl, link->ifindex, &addresses, &none) < 0)
		return false;
	LIST_FOR_EACH (const struct link_address, address, &addresses)
		if (!ip_prefix_is_link_local(&address->local))
			return true;
	return false;
}

/* A virtual link may get a random MAC address each time that it is created. */
static bool is_another_adapter(const struct default_parent *p, const struct link_info *link)
{
	const bool may_be_random = *link->kind && strtoul(link->mac, NULL, 16) & 2;

	return *p->mac && strcmp(p->mac, link->mac) != 0 && !may_be_random;
}

/* Finds the earlier parent, also under another name. A new link with its name counts only while the
 * route is on no other Ethernet interface. */
static bool find_former(
	struct macvlan *m, const struct link_info *routed, struct link_info *ret)
{
	struct default_parent *p = &m->default_parent;
	const bool has_route = link_is_ethernet(routed);
	struct err none;

	if (p->is_guess && has_route)
		return false;
	if (p->ifindex && nl_link_get_by_index(&m->host.nl, p->ifindex, ret, &none) == 0)
		memcpy(p->name, ret->name, sizeof(p->name));
	else if (!*p->name || (p->ifindex && has_route) ||
		 nl_link_get(&m->host.nl, p->name, ret, &none) < 0 ||
		 is_another_adapter(p, ret))
		return false;
	else
		p->is_guess = !has_route && *p->mac && strcmp(p->mac, ret->mac) != 0;
	p->ifindex = ret->ifindex;
	memcpy(p->mac, ret->mac, sizeof(p->mac));
	return link_is_ethernet(ret);
}

/* Returns 1 if the route has moved a moment ago. */
[[nodiscard]] static int follow_default(
	struct macvlan *m, struct device_list *inventory, struct err *err)
{
	cleanup_link_info struct link_info link = {}, former = {};
	struct default_parent *p = &m->default_parent;
	cleanup_free char *note = NULL;
	bool can_stay;
	int ifindex;

	if (nl_route_find_default(&m->host.nl, &ifindex, err) < 0 ||
		(ifindex && nl_link_get_by_index(&m->host.nl, ifindex, &link, err) < 0))
		return -1;
	if (ifindex != p->route_ifindex)
		p->route_since_ms = now_ms();
	p->route_ifindex = ifindex;
	if (!*p->name)
		recall_default(m, ifindex != 0);
	can_stay = find_former(m, &link, &former);
	if (can_stay && former.ifindex == ifindex && strcmp(former.name, p->name) == 0)
		return 0;
	if (can_stay && !link_is_ethernet(&link)) {
		note = xasprintf("parent " PARENT_DEFAULT
				 ": stays %s while the node has no default route by Ethernet",
			p->name);
		manager_note(&m->host, inventory, LOG_INFO, note);
	} else if (can_stay && former.ifindex != ifindex && node_is_on(m, &former)) {
		note = xasprintf(
			"parent " PARENT_DEFAULT
			": stays %s, which has addresses, although the default route is on %s: to change that, name the parent",
			p->name, link.name);
		str_sanitize(note);
		manager_note(&m->host, inventory, LOG_WARN, note);
	} else if (can_stay && now_ms() - p->route_since_ms < MOVE_AFTER_MS) {
		return 1;
	} else if (ifindex) {
		memcpy(p->name, link.name, sizeof(p->name));
		memcpy(p->mac, link.mac, sizeof(p->mac));
		p->ifindex = ifindex;
		p->is_guess = false;
	} else if (former.ifindex) {
		*p->name = '\0'; /* another adapter has that name now */
	}
	m->watches_all |= can_stay && ifindex &&
			  !link_is_ethernet(&link); /* its routes go with it, unreported */
	return 0;
}

/* --- all entries -------------------------------------------------------------------------- */

[[nodiscard]] static int choose_parent(const struct macvlan *m, const struct link_list *links,
	struct parent_choice *choice, struct err *err)
{
	const struct macvlan_iface *iface = choice->iface;

	if (has_pattern(iface) && choose_match(links, choice, err) < 0)
		return -1;
	if (!has_pattern(iface))
		(void)snprintf(choice->name, sizeof(choice->name), "%s",
			is_default(iface) ? m->default_parent.name : iface->parent);
	if (is_default(iface))
		choice->ifindex = m->default_parent.ifindex;
	if (!*choice->name)
		return err_set(err, ERR_CONFLICT, "the node has no default route");
	if (check_if_name(choice->name, err) == 0)
		return 0;
	*choice->name = '\0';
	return -1;
}

/* Returns 1 as follow_default() does. */
[[nodiscard]] static int read_node(struct macvlan *m, struct link_list *links,
	struct device_list *inventory, struct err *err)
{
	bool has_default = false, has_patterns = false;

	m->watches_all = false;
	LIST_FOR_EACH (const struct macvlan_iface, iface, &m->config.ifaces) {
		has_default |= is_default(iface);
		has_patterns |= has_pattern(iface);
		m->watches_all |= has_pattern(iface) || iface->vlan.set;
	}
	if (has_default != m->default_parent.is_watched) {
		link_reports_watch_routes(m->links_fd, has_default);
		m->default_parent = (struct default_parent){.is_watched = has_default};
	}
	if (has_patterns && nl_link_find_all(&m->host.nl, can_match, NULL, links, err) < 0)
		return -1;
	return has_default ? follow_default(m, inventory, err) : 0;
}

void parent_lack(struct macvlan *m, struct device_list *inventory,
	const struct macvlan_iface *iface, const char *code, struct err *why)
{
	char *cause;

	str_sanitize(why->message);
	cause = xstrdup(why->message);
	if (iface->group)
		(void)err_wrap(why, "group %s", iface->group);
	str_sanitize(why->message);
	manager_lack(&m->host, inventory, LOG_WARN,
		(struct lack_key){code, iface->group, iface->parent}, why->message);
	inventory->lacks.v[inventory->lacks.n - 1].cause = cause;
}

int parent_choices_update(struct macvlan *m, struct device_list *inventory, struct err *err)
{
	cleanup_link_list struct link_list links = {};
	const int rc = read_node(m, &links, inventory, err);
	struct err why;

	if (rc < 0)
		return -1;
	m->choices.n = 0;
	LIST_FOR_EACH (const struct macvlan_iface, iface, &m->config.ifaces) {
		struct parent_choice choice = {.iface = iface};

		if (choose_parent(m, &links, &choice, &why) < 0) {
			(void)err_wrap(&why, "parent %s", iface->parent);
			parent_lack(m, inventory, iface, "no-parent", &why);
		}
		LIST_ADD(&m->choices, choice);
	}
	return rc;
}

static const struct parent_choice *find_choice(
	const struct macvlan *m, const struct macvlan_iface *iface)
{
	LIST_FOR_EACH (const struct parent_choice, choice, &m->choices)
		if (choice->iface == iface)
			return choice;
	return NULL;
}

/* The inventory follows the kernel after a pause, in which another link may have got the name. */
static bool is_current(struct macvlan *m, const struct parent_choice *choice)
{
	cleanup_link_info struct link_info link = {};
	struct err none;

	return choice && *choice->name &&
	       nl_link_get(&m->host.nl, choice->name, &link, &none) == 0 &&
	       link.ifindex == choice->ifindex &&
	       (is_default(choice->iface) || pattern_matches_link(choice->iface->parent,
						     link.name, &link.altnames, link.mac));
}

const struct macvlan_iface *iface_of_group(const struct macvlan *m, const char *group)
{
	LIST_FOR_EACH (const struct macvlan_iface, iface, &m->config.ifaces)
		if (iface->group && str_equal(iface->group, group))
			return iface;
	return NULL;
}

bool parent_of_group(struct macvlan *m, const char *group, char out[static IFNAMSIZ])
{
	const struct macvlan_iface *iface = iface_of_group(m, group);
	const struct parent_choice *choice = find_choice(m, iface);
	struct device_list notes = {};
	struct err err;

	if (!iface)
		return false;
	if (!iface_names_parent(iface) && !is_current(m, choice)) {
		choice = parent_choices_update(m, &notes, &err) < 0 ? NULL
								    : find_choice(m, iface);
		for (size_t i = 0; i < notes.notes.n; i++) /* they are logged now */
			strlist_add_once(&m->host.noted, notes.notes.v[i]);
		rec_fini(&rec_device_list, &notes);
	}
	(void)snprintf(out, IFNAMSIZ, "%s",
		iface_names_parent(iface) ? iface->parent
		: choice                  ? choice->name
					  : "");
	return true;
}

static bool changes_default(const struct default_parent *p, const struct link_report *report)
{
	if (report->is_of_routes)
		return !report->ifindex ||
		       (report->lost_address && (report->ifindex == p->route_ifindex ||
							report->ifindex == p->ifindex));
	return report->ifindex == p->route_ifindex &&
	       (report->is_gone || !(report->flags & IFF_UP));
}

bool parent_choices_see(const struct macvlan *m, const struct link_report *report)
{
	if (changes_default(&m->default_parent, report))
		return true;
	LIST_FOR_EACH (const struct parent_choice, choice, &m->choices) {
		if (report->is_of_routes || !has_pattern(choice->iface))
			continue;
		if (choice->is_ambiguous ||
			(report->ifindex == choice->ifindex) !=
				pattern_matches_link(choice->iface->parent, report->name,
					&report->altnames, report->mac))
			return true;
	}
	return false;
}
