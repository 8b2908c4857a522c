/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a function still is what its claim has set up. A function that is removed, or loses its
 * driver, takes its link from the pod. It returns with a new link on the host, and its port has the
 * adapter's defaults.
 *
 * A port that has other settings is no loss. It is mended in place, and the pod keeps its link.
 *
 * A function without a driver is not bound here: it is about to be removed, or to get another.
 */
#include "dmgr-sriov/handover/verify.h"

#include <string.h>

#include "common/manager/checks/link_count.h"
#include "dmgr-sriov/handover/target.h"
#include "dmgr-sriov/port/port.h"
#include "dmgr-sriov/port/port_watch.h"

static int is_lost(struct device_verdict *ret, bool is_back, char *why)
{
	ret->lost = why;
	ret->is_back = (struct rec_bool){is_back, true};
	return 0;
}

/* A route in the claim's VLAN is not the node's own: a network manager has brought the link up there. */
[[nodiscard]] static int verify_unused(
	const struct target *t, struct device_verdict *ret, const char *why, struct err *err)
{
	const struct device_config *config = t->d->alloc->config;
	const int is_in_vlan = config && config->vlan.v ? port_is_as_claimed(&t->s->host.nl,
								  t->d->alloc, &t->vf, err)
							: 0;
	struct link_info link = t->link;

	if (is_in_vlan < 0)
		return -1;
	link.up &= !is_in_vlan;
	if (link_is_marked(&link) || target_check_link_unused(t, &link, err) == 0)
		return is_lost(ret, true, xstrdup(why));
	return err->kind == ERR_CONFLICT
		       ? is_lost(ret, false, xasprintf("%s: %s", why, err->message))
		       : -1;
}

/* After a restart the watch begins here. link_mac is as for port_watch_compare(). */
[[nodiscard]] static int verify_port(struct sriov *s, struct manager_device *d,
	const char *link_mac, struct device_verdict *ret, struct err *err)
{
	cleanup_target struct target t = {.detail = PCI_NAMES};
	const struct vf_state *state = d->state;
	struct port_state port = {};
	int rc;

	if (port_watch_is_missing(s, d) && target_open(s, d, &t, err) == 0)
		port_watch_start(s, d, &t.vf);
	rc = port_watch_compare(s, state->addr, link_mac, d->reads_anew, &port, err);
	if (rc == 0)
		ret->port = xmemdup(&port, sizeof(port));
	return MIN(rc, 0);
}

[[nodiscard]] static int verify_in_pod(
	const struct target *t, struct device_verdict *ret, struct err *err)
{
	if (target_has_link(t))
		return verify_unused(t, ret, "its link is on the host, not in the pod", err);
	if (!t->d->alloc->link) /* the MAC address of its link is unknown */
		return verify_port(t->s, t->d, "", ret, err);
	return is_lost(ret, false,
		xasprintf("its link is neither in the pod nor on the host (driver %s)",
			t->vf.driver));
}

/* A CNI plugin may have changed the mark. */
static bool has_new_link(const struct target *t)
{
	return t->state->link && target_has_link(t) && !t->d->alloc->by_cni.v &&
	       !link_mark_is(t->link.alias, t->d->mark);
}

[[nodiscard]] static int verify_on_host(
	const struct target *t, struct device_verdict *ret, struct err *err)
{
	const bool is_on_vfio = strcmp(t->vf.driver, DRIVER_VFIO) == 0;

	if (!t->state->bound && !t->state->vfio.v)
		return has_new_link(t)
			       ? verify_unused(t, ret, "its link was created again", err)
			       : 0;
	if (!is_on_vfio && t->state->bound && target_has_link(t))
		return verify_unused(
			t, ret, "it has the kernel's driver instead of " DRIVER_VFIO, err);
	if (!is_on_vfio)
		return is_lost(ret, false,
			xasprintf("it is bound to %s instead of " DRIVER_VFIO, t->vf.driver));
	return verify_port(t->s, t->d, NULL, ret, err);
}

int sriov_verify(
	void *ctx, struct manager_device *d, struct device_verdict *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	const struct link_place *place = d->alloc->link;
	const struct vf_state *state = d->state;
	cleanup_target struct target t = {};
	struct sriov *s = ctx;

	if (place && link_at_place(&s->host.nl, place, &link, err) == 0) {
		ret->wants_watch = (struct rec_bool){
			vf_state_is_physical(state) &&
				!link_is_watched(&s->host.watches, d->name, place),
			true};
		return verify_port(s, d, link.mac, ret, err);
	}
	if (place && err->kind != ERR_NOT_FOUND)
		return -1;
	if (rebind_is_running(&s->rebinds, state->addr))
		return err_set(err, ERR_BUSY, "its driver is being changed");
	if (target_open(s, d, &t, err) < 0)
		return err->kind == ERR_NOT_FOUND || err->kind == ERR_UNAVAILABLE
			       ? is_lost(ret, false, xstrdup(err->message))
			       : -1;
	if (!*t.vf.driver)
		return is_lost(ret, false, xstrdup("no driver is bound to it"));
	return d->alloc->in_sandbox.v ? verify_in_pod(&t, ret, err)
				      : verify_on_host(&t, ret, err);
}

int sriov_mend(void *ctx, struct manager_device *d, struct port_state *ret, struct err *err)
{
	cleanup_target struct target t = {.detail = PCI_NAMES};
	cleanup_link_info struct link_info link = {};
	const struct link_place *place = d->alloc->link;
	struct sriov *s = ctx;

	if ((place && link_at_place(&s->host.nl, place, &link, err) < 0) ||
		target_open(s, d, &t, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (target_has_link(&t)) /* it has left its pod, and a repair sets its port */
		return 0;
	if (port_watch_mend(s, d, &t.vf, d->alloc->in_sandbox.v ? link.mac : NULL, ret, err) <
		0)
		return target_failed(err);
	return 0;
}
