/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/handover/target.h"

#include <errno.h>
#include <string.h>

#include "common/manager/node/node_use.h"
#include "dmgr-sriov/inventory/nics.h"
#include "dmgr-sriov/inventory/physical.h"
#include "dmgr-sriov/inventory/scan.h"
#include "dmgr-sriov/port/port.h"

/* A bind that was cut off leaves a function without a driver. The failure hides any other, so its index is checked. */
static bool is_between_drivers(const struct target *t, const struct err *err)
{
	return vf_state_rebinds(t->state) && err->kind == ERR_UNAVAILABLE && !*t->vf.driver &&
	       (t->state->is_nic.v || (*t->vf.pf_name && t->vf.id == t->state->vf_id.v));
}

[[nodiscard]] static int read_function(struct target *t, struct err *err)
{
	const struct vf_state *state = t->state;
	const int rc =
		vf_state_is_physical(state)
			? pci_physical_read(t->s->sys_fd, state->addr, &t->vf, err)
			: pci_vf_read_again(t->s->sys_fd, state->addr, (unsigned)state->vf_id.v,
				  state->pf_name, t->detail, &t->vf, err);

	if (nic_was_unplugged(t->s, state))
		return err_set(err, ERR_NOT_FOUND,
			"adapter %s was unplugged after the claim was prepared: plug it in again, or create the pod again",
			state->addr);
	if (rc < 0 && !is_between_drivers(t, err))
		return -1;
	scan_complete(t->s, NULL, &t->vf);
	return 0;
}

/* The link of virtio is of a device on another bus, which is numbered anew each time that the function gets its driver. */
static void follow_parent(struct target *t)
{
	struct link_origin *origin = t->state->link;

	if (!origin || !origin->parent || !*t->link.parent)
		return;
	str_replace(&origin->parent, t->link.parent);
}

/* udev may rename the link between the two reads. */
int target_refresh(struct target *t, struct err *err)
{
	for (int i = 0; i < 8; i++) {
		link_info_fini(&t->link);
		t->link = (struct link_info){};
		if (read_function(t, err) < 0)
			return -1;
		if (!*t->vf.if_name ||
			nl_link_get(&t->s->host.nl, t->vf.if_name, &t->link, err) == 0) {
			follow_parent(t);
			return 0;
		}
		if (err->kind != ERR_NOT_FOUND)
			return -1;
	}
	return err_set(err, ERR_BUSY, "the link of %s keeps changing its name", t->state->addr);
}

int target_open(struct sriov *s, struct manager_device *d, struct target *t, struct err *err)
{
	t->s = s;
	t->d = d;
	t->state = d->state;
	return target_refresh(t, err);
}

void target_fini(struct target *t)
{
	link_info_fini(&t->link);
}

bool target_has_link(const struct target *t)
{
	return *t->link.name;
}

int target_mark(const struct target *t, struct err *err)
{
	if (!target_has_link(t) || link_mark_is(t->link.alias, t->d->mark))
		return 0;
	if (nl_link_set_alias(&t->s->host.nl, t->link.ifindex, t->d->mark, err) < 0)
		return err_wrap(err, "failed to mark the link of %s", t->state->addr);
	return 0;
}

/* --- checks ------------------------------------------------------------------------------- */

int target_check_link(const struct target *t, struct err *err)
{
	if (target_has_link(t) || !*t->vf.driver || pci_driver_has_no_link(t->vf.driver))
		return 0;
	return err_set(err, ERR_BUSY,
		"the link of %s function %s is not on the host: it is in another network namespace and returns when that ends",
		KIND_AND_ADDR(t->state));
}

int target_check_owner(const struct target *t, struct err *err)
{
	return link_check_owner(&t->link, t->d->name, t->d->mark, err);
}

/* The record and the inventory are text; the kernel takes any bytes for a name. */
[[nodiscard]] static int check_name(const struct target *t, struct err *err)
{
	char name[IFNAMSIZ];

	if (utf8_valid(t->link.name, strlen(t->link.name)))
		return 0;
	memcpy(name, t->link.name, sizeof(name));
	str_sanitize(name);
	return err_set(err, ERR_CONFLICT,
		"the name of link '%s' of %s function %s is not UTF-8: rename it", name,
		KIND_AND_ADDR(t->state));
}

/* Listing the links of the host is the costly part, and sysfs shows whether it is needed. */
int target_check_link_unused(
	const struct target *t, const struct link_info *link, struct err *err)
{
	cleanup_uppers struct uppers uppers = {};
	struct nl *host = &t->s->host.nl;

	if (!link->master && pci_has_upper(t->s->sys_fd, t->state->addr) &&
		uppers_read(host, &uppers, err) < 0)
		return -1;
	return node_use_check(host, &uppers, link, "it", err);
}

/* Only until the link has the claim's mark: it is the node's until then. */
[[nodiscard]] static int check_unused(const struct target *t, struct err *err)
{
	const bool is_physical = vf_state_is_physical(t->state);

	if (is_physical && port_is_claimed(t->d->alloc))
		return err_set(err, ERR_INVALID,
			"physical function %s has no port of its own: take vlan and vf out of the parameters",
			t->state->addr);
	if (!target_has_link(t) || link_mark_is(t->link.alias, t->d->mark))
		return 0;
	if (is_physical && !(t->state->is_nic.v && t->state->link))
		return t->state->link
			       ? 0
			       : physical_check_unused(t->s, t->state->addr, &t->link, err);
	if (target_check_link_unused(t, &t->link, err) < 0)
		return -1;
	return is_physical ? nics_check_addresses(t->s, t->state->addr, &t->link, err) : 0;
}

int target_check(const struct target *t, struct err *err)
{
	if (target_check_link(t, err) < 0 || check_name(t, err) < 0 ||
		target_check_owner(t, err) < 0)
		return -1;
	return check_unused(t, err);
}

/* --- outcomes ----------------------------------------------------------------------------- */

int target_waits_for(const struct target *t, const char *what, struct err *err)
{
	(void)err_set(err, ERR_BUSY, "%s of function %s", what, t->state->addr);
	return MANAGER_UNFINISHED;
}

/* ENODEV is from a link that its driver has detached, not from a missing device. */
int target_failed(struct err *err)
{
	if (err->sys == ENODEV)
		err->kind = ERR_BUSY;
	else if (err->sys == EOPNOTSUPP)
		err->kind = ERR_INVALID;
	return -1;
}
