/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operations that change a virtual function for a claim.
 *
 *	observe: check that the node does not use it  ->  read the settings of port and link
 *	setup:   mark the link  ->  set it down, if the claim sets its port  ->  set the MAC address, the
 *	         port's VLAN and what else the claim asks of the port  ->  set what it asks of the link's
 *	         driver (common/manager/link_ethtool.h)
 *	attach:  set port and driver again, if they differ  ->  move the link into the pod
 *	         (common/manager/link_move.h)
 *	detach:  move the link to the host, restore its settings
 *	free:    restore the port  ->  restore the link, remove the mark
 *
 * The mark is set first and removed last, so a function without a mark is not in a claim's VLAN.
 * Setup can be repeated: the claim's record has the observed settings before anything is
 * changed. Nothing is saved in the link's alias, because a pod could write there the VLAN for
 * the next user of the port.
 *
 * A function is identified by its PCI address. Its name and that of its physical function are
 * read each time, because both may change while it is prepared. The address is checked against
 * the physical function's list, so that the VLAN of another function's port is never changed.
 *
 * A link whose port has a claim's settings is down on the host: the node would be a host in the claim's
 * VLAN. Steps that an adapter refuses during a reset are repeated for a moment (common/netdev/patience.h).
 *
 * A function that is bound to another driver (vfio-pci) has no link and no mark. Nothing is
 * moved; the rest is the same.
 */
#include <errno.h>
#include <string.h>
#include <time.h>

#include "common/base/log.h"
#include "common/manager/link_ethtool.h"
#include "common/manager/node_use.h"
#include "common/netdev/patience.h"
#include "dmgr-sriov/look.h"
#include "dmgr-sriov/pci.h"
#include "dmgr-sriov/physical.h"
#include "dmgr-sriov/port.h"
#include "dmgr-sriov/port_mac.h"
#include "dmgr-sriov/sriov.h"
#include "dmgr-sriov/state.h"
#include "dmgr-sriov/vf_device.h"

#define LINK_WAIT_MS 3000 /* after a reset: device.free has 10 s (common/wire/api.c) */

/* --- which function it is ----------------------------------------------------------------- */

struct target {
	struct manager_device *d;
	struct vf_state *state; /* d's */
	struct pci_vf vf;
	struct link_info link; /* link.name is "" if there is none on the host */
};

/* For messages: "physical function %s". */
#define KIND_AND_ADDR(state)                                                                   \
	vf_state_is_physical(state) ? "physical" : "virtual", (state)->addr

static int read_function(
	struct sriov *s, const struct vf_state *state, struct pci_vf *ret, struct err *err)
{
	const int rc = vf_state_is_physical(state)
			       ? pci_physical_read(s->sys_fd, state->addr, ret, err)
			       : pci_vf_read_again(s->sys_fd, state->addr, (unsigned)state->vf_id.v, state->pf_name, ret, err);

	if (rc == 0)
		look_complete(s, NULL, ret);
	return rc;
}

static void target_fini(struct target *t)
{
	link_info_fini(&t->link);
}
#define cleanup_target __attribute__((cleanup(target_fini)))

/* Finds its link on the host, if it is there. udev may rename it meanwhile. */
static int find_link(struct sriov *s, struct target *t, struct err *err)
{
	for (int i = 0; i < 8; i++) {
		if (!*t->vf.if_name)
			return 0;
		if (nl_link_get(&s->host.nl, t->vf.if_name, &t->link, err) == 0)
			return 0;
		link_info_fini(&t->link);
		t->link = (struct link_info){0};
		if (err->kind != ERR_NOT_FOUND ||
			read_function(s, t->state, &t->vf, err) < 0)
			return -1;
	}
	return err_set(
		err, ERR_BUSY, "the link of %s keeps changing its name", t->state->addr);
}

static int open_target(
	struct sriov *s, struct manager_device *d, struct target *t, struct err *err)
{
	t->d = d;
	t->state = d->state;
	if (read_function(s, t->state, &t->vf, err) < 0)
		return -1;
	return find_link(s, t, err);
}

static bool has_link(const struct target *t)
{
	return *t->link.name;
}

/* ERR_BUSY if it must have a link, and the host has it not. */
static int check_link_is_here(const struct target *t, struct err *err)
{
	if (has_link(t) || pci_driver_has_no_link(t->vf.driver))
		return 0;
	return err_set(err, ERR_BUSY,
		"the link of %s function %s is not on the host: it is in another network namespace and returns when that ends",
		KIND_AND_ADDR(t->state));
}

static int check_owner(const struct target *t, struct err *err)
{
	return link_check_owner(&t->link, t->d->name, t->d->mark, err);
}

/* The record and the inventory are text; the kernel takes any bytes for a name. */
static int check_name(const struct target *t, struct err *err)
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

/* Checks that this claim can have the function. */
static int check_target(const struct target *t, struct err *err)
{
	if (check_link_is_here(t, err) < 0 || check_name(t, err) < 0)
		return -1;
	return check_owner(t, err);
}

/* Listing the links of the host is the costly part, and sysfs shows whether it is needed. */
static int check_function_unused(struct sriov *s, const struct target *t, const struct link_info *link, struct err *err)
{
	cleanup_uppers struct uppers uppers = {0};

	if (!link->master && pci_has_upper(s->sys_fd, t->state->addr) && uppers_read(&s->host.nl, &uppers, err) < 0)
		return -1;
	return node_use_check(&s->host.nl, &uppers, link, "it", err);
}

/* Only until the link has the claim's mark: it is the node's until then. */
static int check_unused(struct sriov *s, const struct target *t, struct err *err)
{
	const bool is_physical = vf_state_is_physical(t->state);

	if (is_physical && port_is_claimed(t->d->alloc))
		return err_set(err, ERR_INVALID,
			"physical function %s has no port of its own: take vlan and vf out of the parameters",
			t->state->addr);
	if (!has_link(t) || link_mark_is(t->link.alias, t->d->mark))
		return 0;
	if (is_physical)
		return t->state->link ? 0 : physical_check_unused(s, t->state->addr, &t->link, err);
	return check_function_unused(s, t, &t->link, err);
}

/* Makes a failure's kind say whether a retry can help. ENODEV is from a link that its driver has detached, not from a missing
 * device. Returns -1. */
static int failed(struct err *err)
{
	if (err->sys == ENODEV)
		err->kind = ERR_BUSY;
	else if (err->sys == EOPNOTSUPP)
		err->kind = ERR_INVALID;
	return -1;
}

/* --- setup -------------------------------------------------------------------------------- */

static int record_link(struct sriov *s, struct target *t, struct err *err)
{
	struct patience patience = {0};

	t->state->link = xcalloc(1, sizeof(*t->state->link));
	while (link_origin_of(&s->host.nl, &t->link, t->state->link, err) < 0) {
		if (!patience_waits(&patience, err))
			return failed(err);
		rec_fini(&rec_link_origin, t->state->link);
	}
	if (*link_boot())
		t->state->link->boot = xstrdup(link_boot());
	return 0;
}

/* Saves the settings of link and port before this claim, unless the device's state has them already
 * from observe or an earlier setup. */
static int record(struct sriov *s, struct target *t, struct err *err)
{
	if (!t->state->link && has_link(t)) {
		if (record_link(s, t, err) < 0)
			return -1;
		if (vf_state_is_physical(t->state) &&
			physical_record(s, t->link.name, t->state, err) < 0)
			return -1;
	}
	if (vf_state_is_physical(t->state))
		return 0;
	return port_record(&s->host.nl, t->d->alloc, &t->vf, &t->link, t->state, err);
}

static int set_mark(struct sriov *s, const struct target *t, struct err *err)
{
	if (!has_link(t) || link_mark_is(t->link.alias, t->d->mark))
		return 0;
	if (nl_link_set_alias(&s->host.nl, t->link.ifindex, t->d->mark, err) < 0)
		return err_wrap(err, "failed to mark the link of %s", t->state->addr);
	return 0;
}

/* The adapter drops longer frames without an error. */
static void warn_of_mtu(struct sriov *s, const struct target *t)
{
	cleanup_link_info struct link_info pf = {0};
	struct err none;

	if (!has_link(t) || !*t->vf.pf_name ||
		nl_link_get(&s->host.nl, t->vf.pf_name, &pf, &none) < 0 ||
		t->link.numbers[LINK_MTU] <= pf.numbers[LINK_MTU])
		return;
	LOG(WARN, FIELDS(F("device", t->d->name), F("claim", t->d->alloc->claim_uid)),
		"link '%s' has an MTU of %u, and its physical function '%s' one of %u: longer "
		"frames may be lost",
		t->link.name, t->link.numbers[LINK_MTU], t->vf.pf_name, pf.numbers[LINK_MTU]);
}

static bool changes_port(const struct manager_device *d)
{
	return port_is_claimed(d->alloc) || port_mac_wanted(d->alloc, d->state);
}

/* A physical port needs up to some seconds to go down, so that is done before a pod waits for it. */
static bool stays_down(const struct manager_device *d)
{
	return vf_state_is_physical(d->state) || changes_port(d);
}

static int set_down(struct sriov *s, struct target *t, struct err *err)
{
	if (t->link.up && nl_link_set_up(&s->host.nl, t->link.ifindex, false, err) < 0)
		return -1;
	t->link.up = false;
	return 0;
}

static int set_ethtool(struct sriov *s, const struct target *t, struct err *err)
{
	const struct device_alloc *a = t->d->alloc;
	struct patience patience = {0};

	while (has_link(t) && link_set_ethtool(&s->host, a, t->link.name, err) < 0)
		if (!patience_waits(&patience, err))
			return -1;
	if (!a->config || !a->config->ethtool || !pci_driver_has_no_link(t->vf.driver))
		return 0;
	return err_set(err, ERR_INVALID, "ethtool: %s function %s has no link (driver %s)",
		KIND_AND_ADDR(t->state), t->vf.driver);
}

/* is_first: as for port_mac_set(). */
static int set_port(struct sriov *s, struct target *t, bool is_first, struct err *err)
{
	if (!changes_port(t->d))
		return 0;
	if (set_down(s, t, err) < 0 ||
		port_mac_set(&s->host.nl, t->d->alloc, &t->vf, &t->link, t->state, is_first, err) < 0)
		return -1;
	return port_set(&s->host.nl, t->d->alloc, &t->vf, err);
}

static int apply(struct sriov *s, struct target *t, bool is_first, struct err *err)
{
	return set_port(s, t, is_first, err) < 0 || set_ethtool(s, t, err) < 0 ? failed(err) : 0;
}

/* The MAC address first: after its trust has changed, a function of ixgbe can set nothing until it is up again
 * (ixgbe_ndo_set_vf_trust()). */
static int restore_port(struct sriov *s, struct target *t, struct err *err)
{
	if (port_mac_restore(&s->host.nl, t->d->alloc, &t->vf, &t->link, t->state, err) < 0)
		return -1;
	return port_restore(&s->host.nl, t->d->alloc, &t->vf, t->state, err);
}

static int release_link(struct sriov *s, const struct target *t, struct err *err)
{
	struct patience patience = {0};

	while (t->state->link && link_release(&s->host.nl, t->d->mark, t->state->link, err) < 0)
		if (!patience_waits(&patience, err))
			return -1;
	return 0;
}

/* The failure that is being undone is what the caller reports. The mark of an earlier try stays, and what that
 * may have set: device.free restores it. So does the mark of this one if not all could be restored. */
static void undo(struct sriov *s, struct target *t)
{
	const bool is_marked = has_link(t) && link_mark_is(t->link.alias, t->d->mark);
	struct err err = ERR_INIT;

	if (!is_marked && (restore_port(s, t, &err) < 0 || release_link(s, t, &err) < 0))
		LOG(ERROR, FIELDS(F("device", t->state->addr), F("err", err.message)),
			"cannot undo a failed setup");
}

static void make_prepared(struct sriov *s, struct target *t, struct device *ret)
{
	look_complete(s, has_link(t) ? &t->link : NULL, &t->vf);
	free(t->state->kernel_if_name);
	t->state->kernel_if_name = xstrdup(t->link.name);
	free(t->state->pf_name);
	t->state->pf_name = xstrdup(t->vf.pf_name);
	free(t->state->driver);
	t->state->driver = xstrdup(t->vf.driver);
	t->state->vf_id = (struct rec_int){.v = t->vf.id, .set = true};
	vf_make_device(t->state, &t->vf, t->link.max_mtu, ret);
}

int sriov_observe(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	cleanup_target struct target t = {0};
	struct sriov *s = ctx;

	if (open_target(s, d, &t, err) < 0 || check_target(&t, err) < 0 ||
		check_unused(s, &t, err) < 0 || record(s, &t, err) < 0)
		return -1;
	make_prepared(s, &t, ret);
	return 0;
}

int sriov_setup(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	cleanup_target struct target t = {0};
	struct sriov *s = ctx;

	if (open_target(s, d, &t, err) < 0 || check_target(&t, err) < 0 ||
		check_unused(s, &t, err) < 0 || record(s, &t, err) < 0 ||
		set_mark(s, &t, err) < 0)
		return -1;
	provisioner_forget(s->provisioner, t.state->addr);
	if (apply(s, &t, !link_is_marked(&t.link), err) < 0 || (stays_down(d) && set_down(s, &t, err) < 0)) {
		undo(s, &t);
		return -1;
	}
	warn_of_mtu(s, &t);
	make_prepared(s, &t, ret);
	return 0;
}

int sriov_recover(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	cleanup_target struct target t = {0};
	struct sriov *s = ctx;

	if (open_target(s, d, &t, err) < 0 || check_link_is_here(&t, err) < 0 ||
		check_owner(&t, err) < 0 || set_mark(s, &t, err) < 0 || apply(s, &t, false, err) < 0)
		return -1;
	/* the state is the claim's, and stays what the claim's status has */
	rec_copy(&rec_device, ret, d->alloc->device);
	return 0;
}

/* --- free --------------------------------------------------------------------------------- */

/* Some drivers create the link only after they have answered. */
static int wait_for_link(struct sriov *s, struct target *t, struct err *err)
{
	const struct timespec pause = {.tv_nsec = 10 * 1000 * 1000};
	const uint64_t end_ms = now_ms() + LINK_WAIT_MS;

	for (;;) {
		if (read_function(s, t->state, &t->vf, err) < 0 ||
			find_link(s, t, err) < 0)
			return -1;
		if (has_link(t)) {
			provisioner_forget(s->provisioner, t->state->addr);
			return 0;
		}
		if (now_ms() >= end_ms)
			return err_set(err, ERR_BUSY,
				"virtual function %s was reset, and has no link yet",
				t->state->addr);
		(void)nanosleep(&pause, NULL);
	}
}

/* A physical function is never reset: that would remove its virtual functions. */
static bool is_reset(const struct sriov *s, const struct vf_state *state)
{
	return s->config.reset_functions.v && !vf_state_is_physical(state);
}

/* Gives the next pod a new link, without any setting of this one. */
static int reset_function(struct sriov *s, struct target *t, struct err *err)
{
	if (!is_reset(s, t->state) || pci_driver_has_no_link(t->vf.driver))
		return 0;
	if (provisioner_reset(s->provisioner, t->state->addr, err) < 0)
		return -1;
	link_info_fini(&t->link);
	t->link = (struct link_info){0};
	if (t->state->link)
		t->state->link->ifindex.set = false;
	return wait_for_link(s, t, err);
}

static int leave_ports(struct sriov *s, const struct target *t, struct err *err)
{
	if (vf_state_is_physical(t->state)) /* one for user space has no link, and nobody could set its ports */
		return has_link(t) ? physical_restore(s, t->d->alloc, t->state, t->link.name, err) : 0;
	return port_leave(&s->host.nl, t->d->alloc, &t->vf, err);
}

/* Frees a leftover that an audit has found, of which only the mark is known. Its next user must not
 * be in a claim's VLAN. */
static int free_leftover(struct sriov *s, struct target *t, struct err *err)
{
	if (leave_ports(s, t, err) < 0 || reset_function(s, t, err) < 0)
		return -1;
	return nl_link_set_alias(&s->host.nl, t->link.ifindex, "", err);
}

/* Whether the function that could not be opened does not exist: then nothing is left to undo. */
static bool is_gone(const struct manager_device *d, const struct err *err)
{
	if (err->kind != ERR_NOT_FOUND)
		return false;
	LOG(WARN, FIELDS(F("device", d->name), F("claim", d->alloc->claim_uid)),
		"%s function does not exist any more; there is nothing to restore",
		vf_state_is_physical(d->state) ? "physical" : "virtual");
	return true;
}

static int open_to_free(
	struct sriov *s, struct manager_device *d, struct target *t, struct err *err)
{
	if (open_target(s, d, t, err) == 0)
		return 0;
	/* a reset that was cut off has left it without a driver */
	if (!is_reset(s, t->state) || err->kind != ERR_UNAVAILABLE ||
		provisioner_reset(s->provisioner, t->state->addr, err) < 0)
		return -1;
	return wait_for_link(s, t, err);
}

static int reclaim_link(struct sriov *s, struct target *t, const struct link_origin *origin, struct err *err)
{
	struct patience patience = {0};

	while (link_reclaim(&s->host.nl, &t->link, t->d->mark, origin, err) < 0) {
		if (!patience_waits(&patience, err))
			return -1;
		link_info_fini(&t->link);
		if (read_function(s, t->state, &t->vf, err) < 0 || find_link(s, t, err) < 0)
			return -1;
	}
	return 0;
}

/* A CNI plugin, or a sandbox that ended before it was called, has left the link with another name, address, MTU or
 * alias. The function is still this claim's, whatever its mark is. */
static int restore_after_cni(struct sriov *s, struct target *t, struct err *err)
{
	return t->d->alloc->by_cni.v && t->state->link && has_link(t) ? reclaim_link(s, t, t->state->link, err) : 0;
}

/* statd records the observed state before anything is changed. Without it nothing was, unless the link has the claim's
 * mark: that of a leftover. */
static bool was_never_set_up(const struct target *t)
{
	return t->d->alloc->device->observe.v && !link_mark_is(t->link.alias, t->d->mark);
}

/* A function that had no link when it was claimed has got one since, and a mark. */
static int remove_mark(struct sriov *s, const struct target *t, struct err *err)
{
	if (t->state->link || !has_link(t) || !t->d->is_prepared)
		return 0;
	return nl_link_set_alias(&s->host.nl, t->link.ifindex, "", err);
}

int sriov_free(void *ctx, struct manager_device *d, struct err *err)
{
	cleanup_target struct target t = {0};
	struct sriov *s = ctx;

	if (open_to_free(s, d, &t, err) < 0)
		return is_gone(d, err) ? 0 : -1;
	/* of one that is prepared, any other alias is one that a pod has written */
	if (!d->is_prepared && link_is_anothers(&t.link, d->name, d->mark)) {
		manager_leave_alone(d, &t.link);
		return 0;
	}
	if (was_never_set_up(&t))
		return 0;
	/* a reset brings the link back from wherever it is, and finishes one that was cut off */
	if (!is_reset(s, t.state) && (check_link_is_here(&t, err) < 0 ||
				  (d->is_prepared && set_mark(s, &t, err) < 0)))
		return -1;
	if (!t.state->link && has_link(&t) && link_mark_is(t.link.alias, d->mark))
		return free_leftover(s, &t, err);
	if (vf_state_is_physical(t.state) ? leave_ports(s, &t, err) < 0 : restore_port(s, &t, err) < 0)
		return -1;
	if (reset_function(s, &t, err) < 0 || restore_after_cni(s, &t, err) < 0 || release_link(s, &t, err) < 0)
		return -1;
	return remove_mark(s, &t, err);
}

/* --- in the pod --------------------------------------------------------------------------- */

/* The node may have begun to use the link since the setup. A route by a port with the claim's settings is not the node's own: a
 * network manager has brought the link up in the claim's VLAN. */
static int check_still_unused(struct sriov *s, const struct target *t, struct err *err)
{
	struct link_info link = t->link;

	link.up &= !changes_port(t->d);
	return check_function_unused(s, t, &link, err);
}

/* A function that was made anew since setup has none of the claim's settings, and one that has been in a pod has those of its
 * link's driver no more. A link that is not on the host is in the pod already, or the move reports it as missing. */
static int apply_again(struct sriov *s, struct manager_device *d, struct err *err)
{
	const bool has_settings = changes_port(d) || (d->alloc->config && d->alloc->config->ethtool);
	cleanup_target struct target t = {0};

	if (open_target(s, d, &t, err) < 0)
		return has_settings ? -1 : 0;
	provisioner_forget(s->provisioner, t.state->addr);
	if (!has_link(&t) && t.state->link)
		return 0;
	if (has_settings && check_owner(&t, err) < 0)
		return -1;
	if (has_link(&t) && check_still_unused(s, &t, err) < 0)
		return -1;
	return apply(s, &t, false, err);
}

static int check_has_link(const struct vf_state *state, struct err *err)
{
	if (state->link)
		return 0;
	return err_set(err, ERR_INVALID,
		"%s function %s has no link to move (driver %s)", KIND_AND_ADDR(state),
		state->driver);
}

/* The link on the host between two sandboxes of its pod. One that stays down is without what only a link that is up can have;
 * device.free restores all of it. */
static struct link_origin between_sandboxes(const struct manager_device *d)
{
	const struct vf_state *state = d->state;
	const char *mac = port_mac_wanted(d->alloc, state);
	struct link_origin o = *state->link;

	if (mac)
		o.mac = (char *)(uintptr_t)mac;
	if (stays_down(d)) {
		o.up = (struct rec_bool){false, true};
		o.addresses.n = o.routes.n = o.neighbors.n = 0;
	}
	return o;
}

/* ixgbevf and igbvf cannot start without their physical function (ixgbevf_open()). */
static int attach_failed(const struct sriov *s, const struct vf_state *state, struct err *err)
{
	const struct seen_pf *pf = vf_state_is_physical(state) || !state->pf_addr ? NULL : look_pf(s, state->pf_addr);

	if (pf && pf->admin.is_failing)
		(void)err_wrap(err, "its port %s is down", pf->name);
	if (err->sys == EOPNOTSUPP)
		err->kind = ERR_INVALID;
	return -1;
}

int sriov_attach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct device_attach_result *ret, struct err *err)
{
	const struct vf_state *state = d->state;
	struct link_origin origin, between;

	if (apply_again(ctx, d, err) < 0 || check_has_link(state, err) < 0)
		return -1;
	between = between_sandboxes(d);
	origin = *state->link; /* with addresses and routes, which the pod may get */
	origin.up = between.up;
	origin.mac = between.mac;
	return link_give(ends, d->mark, &origin, a, ret, err) < 0 ? attach_failed(ctx, state, err) : 0;
}

int sriov_detach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct err *err)
{
	struct patience patience = {0};
	struct link_origin origin;
	int rc;

	if (check_has_link(d->state, err) < 0)
		return -1;
	origin = between_sandboxes(d);
	do
		rc = link_take(ends, d->mark, &origin, a->if_name, err);
	while (rc < 0 && patience_waits(&patience, err));
	/* neither in the pod nor on the host by its mark: it is looked for by its address */
	return rc > 0 ? sriov_reclaim(ctx, d, err) : rc;
}

/* --- returned by the kernel --------------------------------------------------------------- */

/* The function belongs to this claim, whatever mark the link has, because the pod may have written
 * it. No setup for another claim can have marked it meanwhile, because statd starts none while this
 * claim's row holds the device. */
int sriov_reclaim(void *ctx, struct manager_device *d, struct err *err)
{
	cleanup_target struct target t = {0};
	struct sriov *s = ctx;

	if (open_target(s, d, &t, err) < 0)
		return is_gone(d, err) ? 0 : -1;
	if (check_link_is_here(&t, err) < 0)
		return -1;
	if (t.state->link && has_link(&t)) {
		const struct link_origin origin = between_sandboxes(d);

		if (reclaim_link(s, &t, &origin, err) < 0)
			return -1;
	} else if (set_mark(s, &t, err) < 0) {
		return -1;
	}
	return set_port(s, &t, false, err);
}

/* --- leftovers ---------------------------------------------------------------------------- */

bool sriov_leftover(
	void *ctx, const struct link_info *link, const char *device, struct device *ret)
{
	char addr[PCI_ADDR_SIZE];
	struct sriov *s = ctx;
	struct vf_state state;
	struct pci_vf vf;
	struct err none;

	look_addr(device, addr);
	if ((pci_vf_read(s->sys_fd, addr, &vf, &none) < 0 &&
		    pci_physical_read(s->sys_fd, addr, &vf, &none) < 0) ||
		strcmp(vf.if_name, link->name) != 0)
		return false;
	look_complete(s, link, &vf);
	vf_state_of(&vf, &state);
	vf_make_device(&state, &vf, 0, ret);
	rec_fini(&rec_vf_state, &state);
	return true;
}
