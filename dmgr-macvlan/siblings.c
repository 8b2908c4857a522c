/* SPDX-License-Identifier: Apache-2.0 */
/* The children in each VLAN of a parent have a link of their own below them, so they are no siblings of the others. */
#include "dmgr-macvlan/siblings.h"

#include <string.h>
#include <strings.h>

#include "dmgr-macvlan/node_links.h"

bool is_same_parent(const struct macvlan *m, const char *a, const char *b)
{
	const struct parent *one, *other;

	if (strcmp(a, b) == 0)
		return true;
	one = LIST_FIND(&m->parents, name, a);
	other = one ? LIST_FIND(&m->parents, name, b) : NULL;
	return other && one->ifindex == other->ifindex;
}

[[nodiscard]] static int check_mac_is_free(
	const struct child_state *s, const struct child *other, struct err *err)
{
	if (s->mac && strcasecmp(s->mac, other->mac) == 0)
		return err_set(err, ERR_CONFLICT,
			"another pod has the MAC address %s; a Deployment with a fixed MAC address needs the strategy Recreate",
			other->mac);
	return 0;
}

[[nodiscard]] static int check_sibling(
	const struct child_state *s, const struct child *other, struct err *err)
{
	if (s->type.v == CHILD_BRIDGE || other->type == CHILD_BRIDGE)
		return s->vlan.v == other->vlan ? check_mac_is_free(s, other, err) : 0;
	if (s->type.v == CHILD_VLAN || other->type == CHILD_VLAN)
		return s->vlan.v == other->vlan ? err_set(err, ERR_CONFLICT,
							  "VLAN %d exists already", other->vlan)
						: 0;
	if (s->vlan.v != other->vlan)
		return 0;
	if (s->type.v != other->type)
		return err_set(err, ERR_CONFLICT,
			"it cannot have children of %s beside those of %s",
			child_type_names[s->type.v], child_type_names[other->type]);
	if (s->mode.v == MODE_PASSTHRU || other->mode == MODE_PASSTHRU)
		return err_set(
			err, ERR_CONFLICT, "a child in mode passthru must be the only one");
	if (s->type.v == CHILD_IPVLAN && (s->mode.v != other->mode || s->flag.v != other->flag))
		return err_set(err, ERR_CONFLICT,
			"all its children of ipvlan must have the mode %s and the flag %s",
			child_mode_names[other->mode], ipvlan_flag_names[other->flag]);
	return check_mac_is_free(s, other, err);
}

[[nodiscard]] static int name_sibling(
	const struct child_state *s, const struct child *other, struct err *err)
{
	const struct err why = *err;
	struct link_mark mark;

	if (!link_mark_parse(other->mark, &mark))
		return err_wrap(err, "parent %s", s->parent);
	return err_set(err, why.kind, "parent %s: %s (device %s of claim %s)", s->parent,
		why.message, mark.device, mark.claim_uid);
}

int siblings_check(
	const struct macvlan *m, const struct child_state *s, const char *mark, struct err *err)
{
	LIST_FOR_EACH (const struct child, other, &m->children) {
		if (strcmp(other->mark, mark) == 0 ||
			!is_same_parent(m, other->parent, s->parent) ||
			check_sibling(s, other, err) == 0)
			continue;
		(void)name_sibling(s, other, err);
		return s->type.v == CHILD_VLAN ? vlan_name_ways(err) : -1;
	}
	return 0;
}

/* --- entries ------------------------------------------------------------------------------ */

/* An entry without a type counts as macvlan, which a claim gets that does not choose. Otherwise a claim can choose what fits. */
[[nodiscard]] static int check_offer(
	const struct child_state *offered, const struct child *other, struct err *err)
{
	struct child_state s = *offered;

	if ((s.type.v == CHILD_VLAN && !s.vlan.set) ||
		(other->type == CHILD_VLAN && !other->vlan))
		return 0;
	if (!s.mode.set)
		s.mode.v = other->type == CHILD_IPVLAN ? other->mode : MODE_BRIDGE;
	s.flag.v = other->flag;
	return check_sibling(&s, other, err);
}

int siblings_check_prepared(
	const struct macvlan *m, const struct child_state *s, struct err *err)
{
	LIST_FOR_EACH (const struct child, other, &m->children)
		if (strcmp(other->group, s->group ? s->group : "") != 0 &&
			is_same_parent(m, other->parent, s->parent) &&
			check_offer(s, other, err) < 0)
			return name_sibling(s, other, err);
	return 0;
}

int siblings_check_change(const struct macvlan *m, const struct child_state *s, struct err *err)
{
	struct child_state any = *s;

	any.mac = NULL;
	LIST_FOR_EACH (const struct child, other, &m->children)
		if (str_equal(other->group, s->group) &&
			(other->type != s->type.v || other->mode != s->mode.v) &&
			is_same_parent(m, other->parent, s->parent) &&
			check_sibling(&any, other, err) < 0)
			return err_wrap(err,
				"parent %s, until all of the network's present pods have left the node",
				s->parent);
	return 0;
}

int siblings_check_entry(const struct macvlan *m, const struct child_state *s,
	const struct child_state *other, struct err *err)
{
	const enum child_mode fitting =
		s->type.v == CHILD_IPVLAN && s->mode.set ? s->mode.v : MODE_BRIDGE;
	const struct child child = {.type = other->type.v,
		.mode = other->mode.set ? other->mode.v : fitting,
		.vlan = (int)other->vlan.v};
	struct err why;

	if ((!s->group && !other->group) || !is_same_parent(m, s->parent, other->parent) ||
		check_offer(s, &child, &why) == 0)
		return 0;
	return err_set(err, why.kind, "parent %s: %s (the devices of %s)", s->parent,
		why.message, child_family(other));
}
