/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operations that change a virtual function for a claim.
 *
 *	observe: check that the node does not use it  ->  read the settings of port and link
 *	setup:   mark the link  ->  give the function a GUID, if it needs one (port_guid.h)
 *	         ->  set the link down, if the claim sets its port  ->  set the MAC address, the
 *	         port's VLAN and what else the claim asks of the port  ->  set what it asks of the link's
 *	         driver (common/manager/link_ethtool.h)  ->  bind it to vfio-pci
 *	attach:  set port and driver again, if they differ  ->  move the link into the pod
 *	         (common/manager/link/link_move.h)
 *	detach:  move the link to the host, restore its settings
 *	free:    restore the port  ->  bind the kernel's driver  ->  restore the link, remove the mark
 *
 * The mark is set first and removed last, so a link without a mark is not in a claim's VLAN.
 * Setup can be repeated: the claim's record has the observed settings before anything is
 * changed. Nothing is saved in the link's alias, because a pod could write there the VLAN for
 * the next user of the port.
 *
 * A link whose port has a claim's settings is down on the host: the node would be a host in the claim's
 * VLAN. Steps that an adapter refuses during a reset are repeated for a moment (common/netdev/netlink/patience.h).
 *
 * A function that is bound to another driver (vfio-pci) has no link and no mark. Nothing is
 * moved; the rest is the same.
 */
#include "dmgr-sriov/handover/handover.h"

#include <errno.h>
#include <string.h>

#include "common/base/log.h"
#include "common/manager/link_ethtool.h"
#include "common/manager/origin/link_restore.h"
#include "common/netdev/netlink/patience.h"
#include "dmgr-sriov/handover/driver.h"
#include "dmgr-sriov/handover/function_rdma.h"
#include "dmgr-sriov/handover/port_guid.h"
#include "dmgr-sriov/inventory/nics.h"
#include "dmgr-sriov/inventory/physical.h"
#include "dmgr-sriov/inventory/scan.h"
#include "dmgr-sriov/inventory/uplinks.h"
#include "dmgr-sriov/inventory/vf_device.h"
#include "dmgr-sriov/port/port.h"
#include "dmgr-sriov/port/port_mac.h"
#include "dmgr-sriov/port/port_watch.h"

/* --- setup -------------------------------------------------------------------------------- */

/* Leaves out what differs each time that the kernel creates the link: its index, and the address of an IPoIB link, which has
 * the number of its queue pair. */
static void expect_new_link(struct target *t)
{
	const struct vf_state *state = t->state;

	if (state->node_guid)
		state->link->ifindex.set = false;
	if (t->vf.is_infiniband && (vf_state_rebinds(state) || (state->rdma && state->rdma->moves_first.v)))
		free(take_ptr(state->link->mac));
}

[[nodiscard]] static int record_link(struct target *t, struct err *err)
{
	const struct vf_state *state = t->state;
	struct patience patience = {};

	t->state->link = xcalloc(1, sizeof(*state->link));
	while (link_origin_of(&t->s->host.nl, &t->link, state->link, err) < 0) {
		if (!patience_waits(&patience, err))
			return target_failed(err);
		rec_fini(&rec_link_origin, state->link);
	}
	if (*link_boot())
		state->link->boot = xstrdup(link_boot());
	return 0;
}

/* Saves the settings of link and port before this claim, unless the device's state has them already
 * from observe or an earlier setup. */
[[nodiscard]] static int record(struct target *t, struct err *err)
{
	const bool is_new = !t->state->link && target_has_link(t);

	if (driver_record(t, err) < 0 || port_guid_record(t, err) < 0 ||
		function_rdma_record(t, err) < 0 || (is_new && record_link(t, err) < 0))
		return -1;
	if (t->state->link)
		expect_new_link(t);
	if (vf_state_is_physical(t->state))
		return is_new ? physical_record(t->s, t->link.name, t->state, err) : 0;
	if (port_record(&t->s->host.nl, t->d->alloc, &t->vf, &t->link, t->state, err) < 0)
		return -1;
	if (is_new && !link_is_marked(&t->link))
		port_mac_plan(t->d->alloc, t->state);
	return 0;
}

/* The adapter drops longer frames without an error. */
static void warn_of_mtu(const struct target *t)
{
	const struct rec_int asked = config_interface(t->d->alloc->config)->mtu;
	const uint32_t mtu = asked.set ? (uint32_t)asked.v : t->link.numbers[LINK_MTU];
	cleanup_link_info struct link_info pf = {};
	struct err none;

	if (!target_has_link(t) || !*t->vf.pf_name ||
		nl_link_get(&t->s->host.nl, t->vf.pf_name, &pf, &none) < 0 ||
		mtu <= pf.numbers[LINK_MTU])
		return;
	LOG(WARN, FIELDS(F("device", t->d->name), F("claim", t->d->alloc->claim_uid)),
		"link '%s' has an MTU of %u, and its physical function '%s' one of %u: longer "
		"frames may be lost",
		t->link.name, mtu, t->vf.pf_name, pf.numbers[LINK_MTU]);
}

static bool changes_port(const struct manager_device *d)
{
	return port_is_claimed(d->alloc) || port_mac_wanted(d->alloc, d->state);
}

/* A physical port needs up to some seconds to go down, so that is done before a pod waits for it. */
static bool stays_down(const struct manager_device *d)
{
	const struct device_config *config = d->alloc->config;

	return vf_state_is_physical(d->state) || changes_port(d) || (config && config->vf && config->vf->guid);
}

[[nodiscard]] static int set_ethtool(const struct target *t, struct err *err)
{
	const struct device_alloc *a = t->d->alloc;

	if (target_has_link(t) && PATIENTLY(link_set_ethtool(&t->s->host, a, t->link.name, err), err) < 0)
		return -1;
	if (!a->config || !a->config->ethtool || !pci_driver_has_no_link(t->vf.driver))
		return 0;
	return err_set(err, ERR_INVALID, "ethtool: %s function %s has no link (driver %s)",
		KIND_AND_ADDR(t->state), t->vf.driver);
}

/* is_setup: as for port_mac_set(). */
[[nodiscard]] static int set_port(struct target *t, bool is_setup, struct err *err)
{
	struct nl *host = &t->s->host.nl;

	if (!changes_port(t->d))
		return 0;
	if (link_ensure_down(host, &t->link, err) < 0 ||
		port_mac_set(host, t->d->alloc, &t->vf, &t->link, t->state, is_setup, err) < 0)
		return -1;
	return port_set(host, t->d->alloc, &t->vf, err);
}

[[nodiscard]] static int apply(struct target *t, bool is_setup, struct err *err)
{
	return set_port(t, is_setup, err) < 0 || set_ethtool(t, err) < 0 ? target_failed(err) : 0;
}

[[nodiscard]] static int reclaim_link(struct target *t, const struct link_origin *origin, struct err *err)
{
	struct patience patience = {};

	while (link_reclaim(&t->s->host.nl, &t->link, t->d->mark, origin, err) < 0)
		if (!patience_waits(&patience, err) || target_refresh(t, err) < 0)
			return -1;
	return 0;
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

/* The link and the RDMA device that the bind has made get the settings and the name of the old ones. */
[[nodiscard]] static int set_guid(struct target *t, struct err *err)
{
	const int rc = port_guid_set(t, err);
	struct link_origin origin;

	if (rc != 0 || !t->state->node_guid || !t->state->link || t->state->bound)
		return rc;
	origin = between_sandboxes(t->d);
	if (reclaim_link(t, &origin, err) < 0 || function_rdma_keep_name(t, err) < 0)
		return -1;
	return target_refresh(t, err);
}

/* All that a setup changes. Whether the port is locked must be in the record before the port is written. */
[[nodiscard]] static int set_up(struct target *t, struct err *err)
{
	int rc = set_guid(t, err);

	if (rc != 0 || (rc = driver_check_turn(t, err)) != 0)
		return rc;
	if (function_rdma_check_files(t, err) < 0)
		return -1;
	if (t->state->mac_untried.v) {
		if (port_mac_try(&t->s->host.nl, t->d->alloc, &t->link, t->state, err) < 0)
			return target_failed(err);
		return target_waits_for(t, "the record of the port", err);
	}
	if (apply(t, true, err) < 0)
		return -1;
	port_watch_start(t->s, t->d, &t->vf);
	return driver_set(t, err);
}

/* The MAC address first: after its trust has changed, a function of ixgbe can set nothing until it is up again
 * (ixgbe_ndo_set_vf_trust()). */
[[nodiscard]] static int restore_port(struct target *t, struct err *err)
{
	struct nl *host = &t->s->host.nl;

	if (port_mac_restore(host, t->d->alloc, &t->vf, &t->link, t->state, err) < 0)
		return -1;
	return port_restore(host, t->d->alloc, &t->vf, t->state, err);
}

[[nodiscard]] static int release_link(const struct target *t, struct err *err)
{
	if (t->state->link && PATIENTLY(link_release(&t->s->host.nl, t->d->mark, t->state->link, err), err) < 0)
		return -1;
	return 0;
}

/* The failure that is being undone is what the caller reports. If this is not the first try, device.free restores what the
 * tries have set. The mark also stays if not all could be restored. */
static void undo(struct target *t, bool is_first)
{
	struct err err = ERR_INIT;

	if (is_first && (restore_port(t, &err) < 0 || release_link(t, &err) < 0))
		LOG(ERROR, FIELDS(F("device", t->state->addr), F("err", err.message)),
			"cannot undo a failed setup");
}

/* The state of a function that the claim binds keeps the kernel's driver, and the name of its link. */
static void make_prepared(struct target *t, struct device *ret)
{
	scan_complete(t->s, target_has_link(t) ? &t->link : NULL, &t->vf);
	if (t->state->is_nic.v) {
		t->s->has_had_nic = true;
		t->state->plug = (struct rec_int){(int64_t)(t->vf.plug & INT64_MAX), true};
		str_replace(&t->state->port_boot, link_boot());
	}
	if (target_has_link(t) || !vf_state_rebinds(t->state)) {
		str_replace(&t->state->kernel_if_name, t->link.name);
		str_replace(&t->state->driver, t->vf.driver);
	}
	str_replace(&t->state->pf_name, t->vf.pf_name);
	t->state->vf_id = (struct rec_int){.v = t->vf.id, .set = true};
	vf_make_device(t->state, &t->vf, t->link.max_mtu, ret);
}

int sriov_observe(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	cleanup_target struct target t = {};

	if (target_open(ctx, d, &t, err) < 0 || target_check(&t, err) < 0 || record(&t, err) < 0)
		return -1;
	driver_forget(&t);
	make_prepared(&t, ret);
	return 0;
}

/* For an answer that leaves the device as statd has it. */
static int unchanged(const struct manager_device *d, int rc, struct device *ret)
{
	if (rc >= 0)
		rec_copy(&rec_device, ret, d->alloc->device);
	return rc;
}

/* A driver that was bound anew for the claim's GUID may not have made its link yet. */
[[nodiscard]] static int check_for_setup(const struct target *t, struct err *err)
{
	return t->state->node_guid && !target_has_link(t) ? 0 : target_check(t, err);
}

/* Once the driver changes, only device.free can undo the setup; a first call that has started that is unfinished. */
int sriov_setup(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	cleanup_target struct target t = {};
	bool is_first;
	int rc = driver_check_settled(ctx, d, err);

	if (rc != 0)
		return unchanged(d, rc, ret);
	if (target_open(ctx, d, &t, err) < 0 || check_for_setup(&t, err) < 0 ||
		record(&t, err) < 0 || target_mark(&t, err) < 0)
		return -1;
	is_first = target_has_link(&t) ? !link_mark_is(t.link.alias, d->mark) : !vf_state_rebinds(t.state);
	if (!vf_state_rebinds(t.state))
		driver_forget(&t);
	if (t.state->node_guid && !d->is_prepared) {
		rc = target_waits_for(&t, "the record of the port", err);
	} else if ((rc = set_up(&t, err)) < 0 ||
		   (rc == 0 && stays_down(d) && link_ensure_down(&t.s->host.nl, &t.link, err) < 0)) {
		undo(&t, is_first);
		return -1;
	}
	if (rc == 0)
		warn_of_mtu(&t);
	make_prepared(&t, ret);
	return rc;
}

/* A function may be without a driver for long. nrihookd takes "unavailable" for no answer, and repeats the attach at once. */
[[nodiscard]] static int open_for_pod(struct sriov *s, struct manager_device *d, struct target *t, struct err *err)
{
	if (target_open(s, d, t, err) == 0)
		return 0;
	if (err->kind == ERR_UNAVAILABLE)
		err->kind = ERR_BUSY;
	return -1;
}

/* The state is the claim's, and stays what the claim's status has. */
int sriov_recover(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	cleanup_target struct target t = {};
	const struct vf_state *state = d->state;
	const bool had_files = state->vfio.v;
	int rc = driver_check_settled(ctx, d, err);

	if (rc != 0)
		return unchanged(d, rc, ret);
	if (open_for_pod(ctx, d, &t, err) < 0 || (!state->node_guid && target_check_link(&t, err) < 0) ||
		target_check_owner(&t, err) < 0)
		return -1;
	if (state->bound && target_has_link(&t) && target_check(&t, err) < 0)
		return -1;
	if (target_mark(&t, err) < 0 || function_rdma_after_move(&t, err) < 0)
		return -1;
	/* a function that was created again has no GUID */
	if (!state->node_guid && state->link && !state->bound && target_has_link(&t)) {
		if (port_guid_record(&t, err) < 0)
			return -1;
		if (state->node_guid) {
			expect_new_link(&t);
			make_prepared(&t, ret);
			return target_waits_for(&t, "the record of the port", err);
		}
	}
	rc = set_up(&t, err);
	if (rc != 0 || (had_files == state->vfio.v && !state->is_nic.v && !state->node_guid))
		return unchanged(d, rc, ret);
	make_prepared(&t, ret);
	return 0;
}

/* --- free --------------------------------------------------------------------------------- */

/* A physical function is never reset: that would remove its virtual functions. */
static bool is_reset(const struct target *t)
{
	return t->s->config.reset_functions.v && !vf_state_is_physical(t->state);
}

/* Gives the next pod a new link, without any setting of this one. */
[[nodiscard]] static int reset_function(struct target *t, struct err *err)
{
	return is_reset(t) && !t->is_renewed && !pci_driver_has_no_link(t->vf.driver) ? driver_renew_now(t, err) : 0;
}

[[nodiscard]] static int leave_ports(const struct target *t, struct err *err)
{
	if (!vf_state_is_physical(t->state))
		return port_leave(&t->s->host.nl, t->d->alloc, &t->vf, err);
	/* one for user space has no link, and nobody could set its ports */
	return target_has_link(t) ? physical_restore(t->s, t->d->alloc, t->state, t->link.name, err) : 0;
}

/* Frees a leftover that an audit has found, of which only the mark is known. Its next user must not
 * be in a claim's VLAN. */
[[nodiscard]] static int free_leftover(struct target *t, struct err *err)
{
	if (leave_ports(t, err) < 0 || reset_function(t, err) < 0)
		return -1;
	return nl_link_set_alias(&t->s->host.nl, t->link.ifindex, "", err);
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

[[nodiscard]] static int open_to_free(
	struct sriov *s, struct manager_device *d, struct target *t, struct err *err)
{
	if (target_open(s, d, t, err) == 0)
		return 0;
	/* a reset that was cut off has left it without a driver */
	t->is_renewed = is_reset(t) && err->kind == ERR_UNAVAILABLE && rebind_is_running(&s->rebinds, t->state->addr);
	return is_reset(t) && err->kind == ERR_UNAVAILABLE ? driver_renew_now(t, err) : -1;
}

/* A CNI plugin, or a sandbox that ended before it was called, has left the link with another name, address, MTU or
 * alias. The function is still this claim's, whatever its mark is. */
[[nodiscard]] static int restore_after_cni(struct target *t, struct err *err)
{
	return t->d->alloc->by_cni.v && t->state->link && target_has_link(t) ? reclaim_link(t, t->state->link, err) : 0;
}

/* statd records the observed state before anything is changed. Without it nothing was, unless the link has the claim's
 * mark: that of a leftover. */
static bool was_never_set_up(const struct target *t)
{
	return t->d->alloc->device->observe.v && !link_mark_is(t->link.alias, t->d->mark);
}

/* A function that had no link when it was claimed has got one since, and a mark. */
[[nodiscard]] static int remove_mark(const struct target *t, struct err *err)
{
	if (t->state->link || !target_has_link(t) || !t->d->is_prepared)
		return 0;
	return nl_link_set_alias(&t->s->host.nl, t->link.ifindex, "", err);
}

/* The port first, so that the kernel's driver does not start in the claim's VLAN, or with its address. Its new link gets the
 * settings of the old one. */
[[nodiscard]] static int free_rebound(struct target *t, struct err *err)
{
	struct nl *host = &t->s->host.nl;
	const struct device_alloc *a = t->d->alloc;
	int rc;

	if (port_restore(host, a, &t->vf, t->state, err) < 0)
		return -1;
	if (strcmp(t->vf.driver, t->state->driver) != 0 && port_mac_unlock(host, &t->vf, t->state, err) < 0)
		return -1;
	if ((rc = port_guid_restore(t, err)) != 0 || (t->state->bound && (rc = driver_restore(t, err)) != 0))
		return rc;
	if (!t->state->bound && reset_function(t, err) < 0)
		return -1;
	if (target_check_link(t, err) < 0 || function_rdma_restore(t, err) < 0 ||
		(t->state->is_nic.v && leave_ports(t, err) < 0))
		return -1;
	if (t->state->link && target_has_link(t) &&
		(target_mark(t, err) < 0 ||
			port_mac_restore(host, a, &t->vf, &t->link, t->state, err) < 0 ||
			reclaim_link(t, t->state->link, err) < 0 || release_link(t, err) < 0))
		return -1;
	driver_forget(t);
	return 0;
}

[[nodiscard]] static int free_function(struct target *t, struct err *err)
{
	/* a reset brings the link back from wherever it is, and finishes one that was cut off */
	if (!is_reset(t) && (target_check_link(t, err) < 0 || (t->d->is_prepared && target_mark(t, err) < 0)))
		return -1;
	if (!t->state->link && target_has_link(t) && link_mark_is(t->link.alias, t->d->mark))
		return free_leftover(t, err);
	if (vf_state_is_physical(t->state) ? leave_ports(t, err) < 0 : restore_port(t, err) < 0)
		return -1;
	if (reset_function(t, err) < 0 || function_rdma_restore(t, err) < 0 ||
		restore_after_cni(t, err) < 0 || release_link(t, err) < 0)
		return -1;
	return remove_mark(t, err);
}

int sriov_free(void *ctx, struct manager_device *d, struct err *err)
{
	cleanup_target struct target t = {.detail = PCI_NAMES};
	int rc = driver_check_settled(ctx, d, err);

	if (rc != 0)
		return rc;
	port_watch_stop(ctx, ((const struct vf_state *)d->state)->addr);
	if (open_to_free(ctx, d, &t, err) < 0)
		return is_gone(d, err) ? 0 : -1;
	/* of one that is prepared, any other alias is one that a pod has written */
	if (!d->is_prepared && link_is_anothers(&t.link, d->name, d->mark)) {
		manager_leave_alone(d, &t.link);
		return 0;
	}
	if (was_never_set_up(&t))
		return 0;
	if (driver_check_closed(&t, err) < 0)
		return -1;
	/* its port could not be read while it was in the pod */
	d->host->is_changed |= vf_state_is_physical(t.state);
	/* its adapter may have left ifaces, and then only its claim kept it in the inventory */
	d->host->is_changed |= t.s->config.only_ifaces.v;
	rc = vf_state_rebinds(t.state) ? free_rebound(&t, err) : free_function(&t, err);
	if (rc < 0 && err->sys == ENODEV)
		err->kind = ERR_BUSY;
	return rc;
}

/* --- in the pod --------------------------------------------------------------------------- */

/* The node may have begun to use the link since the setup. A route by a port with the claim's settings is not the node's own: a
 * network manager has brought the link up in the claim's VLAN. */
[[nodiscard]] static int check_still_unused(const struct target *t, struct err *err)
{
	struct link_info link = t->link;

	link.up &= !changes_port(t->d);
	return target_check_link_unused(t, &link, err);
}

/* A function that was made anew since setup has none of the claim's settings, and one that has been in a pod has those of its
 * link's driver no more. A link that is not on the host is in the pod already, or the move reports it as missing. */
[[nodiscard]] static int apply_again(struct sriov *s, struct manager_device *d, struct err *err)
{
	const bool has_settings = changes_port(d) || (d->alloc->config && d->alloc->config->ethtool);
	cleanup_target struct target t = {.detail = PCI_NAMES};

	if (open_for_pod(s, d, &t, err) < 0)
		return has_settings || t.state->is_nic.v ? -1 : 0;
	if (nic_was_replugged(t.state, &t.vf))
		return err_set(err, ERR_NOT_FOUND, "adapter %s was plugged in again", t.state->addr);
	driver_forget(&t);
	if (!target_has_link(&t) && t.state->link)
		return 0;
	if (has_settings && target_check_owner(&t, err) < 0)
		return -1;
	if (target_has_link(&t) && check_still_unused(&t, err) < 0)
		return -1;
	if (function_rdma_check_files(&t, err) < 0)
		return -1;
	return apply(&t, false, err) < 0 ? -1 : function_rdma_before_move(&t, err);
}

[[nodiscard]] static int check_has_link(const struct vf_state *state, struct err *err)
{
	if (state->link && !state->bound)
		return 0;
	return err_set(err, ERR_INVALID, "%s function %s has no link to move (driver %s)",
		KIND_AND_ADDR(state), state->bound ? state->bound : state->driver);
}

/* ixgbevf and igbvf cannot start without their physical function (ixgbevf_open()). A link that is missing is reported without
 * an errno, and one that its driver has detached with ENODEV. */
[[nodiscard]] static int attach_failed(const struct sriov *s, const struct vf_state *state, struct err *err)
{
	const struct seen_pf *pf = vf_state_is_physical(state) || !state->pf_addr ? NULL : uplinks_find(s, state->pf_addr);
	char if_name[IFNAMSIZ];

	if (pf && pf->admin.is_failing)
		(void)err_wrap(err, "its port %s is down", pf->name);
	if (err->sys == EOPNOTSUPP)
		err->kind = ERR_INVALID;
	if (err->sys == ENODEV && pci_look(s->sys_fd, state->addr, if_name) != PCI_OTHER && *if_name)
		err->kind = ERR_BUSY;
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
	if (link_give(ends, d->mark, &origin, a, ret, err) < 0)
		return attach_failed(ctx, state, err);
	if (vf_state_is_physical(state)) /* so that its carrier is watched */
		suspects_add(&d->host->suspects, d->name);
	return 0;
}

int sriov_rdma(void *ctx, struct manager_device *d, const struct device_rdma *request,
	struct nl *pod, int pod_netns_fd, struct device *ret, struct err *err)
{
	cleanup_target struct target t = {};
	int rc;

	if (target_open(ctx, d, &t, err) < 0 ||
		(rc = function_rdma_give(&t, request, pod, pod_netns_fd, err)) < 0)
		return -1;
	vf_make_device(t.state, &t.vf, 0, ret);
	return rc;
}

[[nodiscard]] static int take_link(struct sriov *s, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct err *err)
{
	const struct link_origin origin = between_sandboxes(d);
	const int rc = link_take(ends, d->mark, &origin, a->if_name, err);

	if (rc < 0 && a->is_repeated.v && errno_is_transient(err->sys))
		return MANAGER_UNFINISHED;
	/* neither in the pod nor on the host by its mark: it is looked for by its address */
	return rc > 0 ? sriov_reclaim(s, d, err) : rc;
}

int sriov_detach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct err *err)
{
	cleanup_target struct target t = {.s = ctx, .d = d, .state = d->state};
	int rc;

	if (nic_was_unplugged(ctx, d->state))
		return 1;
	if (check_has_link(d->state, err) < 0 || function_rdma_before_move(&t, err) < 0)
		return -1;
	rc = take_link(ctx, d, a, ends, err);
	if (rc < 0 || rc == MANAGER_UNFINISHED)
		return rc;
	return function_rdma_after_move(&t, err) < 0 && !is_gone(d, err) ? -1 : 0;
}

/* --- returned by the kernel --------------------------------------------------------------- */

/* The function belongs to this claim, whatever mark the link has, because the pod may have written
 * it. No setup for another claim can have marked it meanwhile, because statd starts none while this
 * claim's row holds the device. */
int sriov_reclaim(void *ctx, struct manager_device *d, struct err *err)
{
	cleanup_target struct target t = {};

	if (target_open(ctx, d, &t, err) < 0)
		return is_gone(d, err) ? 0 : -1;
	if (target_check_link(&t, err) < 0)
		return -1;
	if (t.state->link && target_has_link(&t)) {
		const struct link_origin origin = between_sandboxes(d);

		if (reclaim_link(&t, &origin, err) < 0)
			return -1;
	} else if (target_mark(&t, err) < 0) {
		return -1;
	}
	return set_port(&t, false, err) < 0 ? -1 : function_rdma_after_move(&t, err);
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

	pci_device_addr(device, addr);
	if ((pci_vf_read(s->sys_fd, addr, &vf, &none) < 0 &&
		    pci_physical_read(s->sys_fd, addr, &vf, &none) < 0) ||
		strcmp(vf.if_name, link->name) != 0)
		return false;
	scan_complete(s, link, &vf);
	vf.is_named = vf.is_nic && !pci_is_port(&vf);
	vf_state_of(&vf, &state);
	vf_make_device(&state, &vf, 0, ret);
	rec_fini(&rec_vf_state, &state);
	return true;
}
