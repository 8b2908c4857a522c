/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An address that is set at the port locks the function: Intel and Broadcom adapters then refuse every address that the function
 * sets, igb even the port's own, until the port is set to all zeros. Without a lock their ports show the address that the
 * function has chosen. mlx5 never refuses, and its ports show only what was set there. So the order is always:
 *
 *	unlock the port, if necessary  ->  set the link  ->  set the port
 *
 * The kernel does not report whether a port is locked. An attempt to set the link shows it, and that is recorded before the port
 * is written. Where it is unknown, as for a function without a link, the port is locked after the claim: to lose an administrator's lock is worse.
 */
#include "dmgr-sriov/port/port_mac.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "common/base/log.h"
#include "common/manager/origin/link_restore.h"
#include "common/netdev/netlink/patience.h"
#include "dmgr-sriov/port/port_access.h"

static bool is_same(const char *a, const char *b)
{
	return strcasecmp(a, b) == 0;
}

/* The spoof check of mlx5 admits only the port's address, also if that is all zeros (esw_acl_ingress_lgcy_setup()). A
 * program in user space finds the port's address, so a function that the claim binds keeps its own there. */
const char *port_mac_wanted(const struct device_alloc *a, const struct vf_state *state)
{
	if (!state->port_mac)
		return NULL;
	if (config_mac(a->config))
		return config_mac(a->config);
	if (!state->bound && !(a->config && a->config->vf && a->config->vf->spoof_check.v))
		return NULL;
	if (!is_same(state->port_mac, VF_NO_MAC))
		return state->port_mac;
	return state->link ? state->link->mac : NULL;
}

[[nodiscard]] static int write_port(
	struct nl *host, const struct pci_vf *vf, const char *mac, struct err *err)
{
	struct vf_port wanted = {};

	(void)snprintf(wanted.mac, sizeof(wanted.mac), "%s", mac);
	return port_write(host, vf, PORT_MAC, &wanted, err);
}

/* While it is down: many drivers refuse it otherwise. */
[[nodiscard]] static int write_link(
	struct nl *host, struct link_info *link, const char *mac, struct err *err)
{
	if (link_ensure_down(host, link, err) < 0)
		return -1;
	if (PATIENTLY(nl_link_set_mac(host, link->ifindex, mac, err), err) < 0)
		return -1;
	(void)snprintf(link->mac, sizeof(link->mac), "%s", mac);
	return 0;
}

/* Another address than this one, which no sibling has: functions of one adapter differ in their last bytes. */
static void make_other(const char *mac, char out[static VF_MAC_SIZE])
{
	(void)snprintf(out, VF_MAC_SIZE, "%s%s", strncmp(mac, "02", 2) == 0 ? "06" : "02",
		mac + strnlen(mac, 2));
}

/* ice ignores a request for the address that its port shows, and so sets no lock (__ice_set_vf_mac()). The port gets another
 * address first. All zeros would not do: the function reports its own again as soon as it is reset. */
[[nodiscard]] static int lock_port(
	struct nl *host, const struct pci_vf *vf, const char *mac, struct err *err)
{
	struct vf_port now = {};
	char other[VF_MAC_SIZE];

	if (str_equal(vf->pf_driver, "ice") && port_read(host, vf, &now, err) < 0)
		return -1;
	make_other(mac, other);
	if (now.has_mac && is_same(now.mac, mac) && write_port(host, vf, other, err) < 0)
		return -1;
	return write_port(host, vf, mac, err);
}

void port_mac_plan(const struct device_alloc *a, struct vf_state *state)
{
	const char *mac = port_mac_wanted(a, state);

	if (mac && state->link->mac && (state->bound || !is_same(mac, state->link->mac)))
		state->mac_untried = (struct rec_bool){true, true};
}

/* A link that has the address already has got it from an earlier try, whose answer was lost. */
int port_mac_try(struct nl *host, const struct device_alloc *a, struct link_info *link,
	struct vf_state *state, struct err *err)
{
	const char *mac = port_mac_wanted(a, state);
	char other[VF_MAC_SIZE];

	if (mac && *link->name && state->link && state->link->mac) {
		make_other(mac, other);
		if (is_same(mac, state->link->mac))
			mac = other;
		if (is_same(link->mac, mac) || write_link(host, link, mac, err) == 0)
			state->chose_mac = (struct rec_bool){true, true};
		else if (!link_is_refusal(err))
			return -1;
	}
	state->mac_untried = (struct rec_bool){};
	return 0;
}

[[nodiscard]] static int write_link_despite_lock(struct nl *host, const struct pci_vf *vf,
	struct link_info *link, const char *mac, struct err *err)
{
	if (write_link(host, link, mac, err) == 0)
		return 0;
	if (!link_is_refusal(err) || write_port(host, vf, VF_NO_MAC, err) < 0)
		return -1;
	if (write_link(host, link, mac, err) < 0)
		return err_wrap(
			err, "setting the MAC address of link '%s' to %s", link->name, mac);
	return 0;
}

[[nodiscard]] static int check_port_has(
	struct nl *host, const struct pci_vf *vf, const char *mac, struct err *err)
{
	struct vf_port now;
	const int rc = port_read(host, vf, &now, err);

	if (rc != 0 || is_same(now.mac, mac))
		return MIN(rc, 0);
	return err_set(err, ERR_INVALID, "vf.mac: the adapter has accepted %s, and has %s", mac,
		now.mac);
}

int port_mac_lock(struct nl *host, const struct pci_vf *vf, const char *mac, struct err *err)
{
	return lock_port(host, vf, mac, err) < 0 ? -1 : check_port_has(host, vf, mac, err);
}

int port_mac_set(struct nl *host, const struct device_alloc *a, const struct pci_vf *vf,
	struct link_info *link, const struct vf_state *state, bool is_setup, struct err *err)
{
	const char *mac = port_mac_wanted(a, state);
	struct vf_port now = {};

	if (!mac)
		return 0;
	if (*link->name && !is_same(link->mac, mac)) {
		if (write_link_despite_lock(host, vf, link, mac, err) < 0)
			return -1;
	} else if (port_read(host, vf, &now, err) < 0) {
		return -1;
	}
	/* a port without a lock shows the link's address, too, and forgets it with the next reset */
	if (is_same(now.mac, mac) &&
		!(is_setup && *link->name && (state->chose_mac.v || state->bound)))
		return 0;
	if (lock_port(host, vf, mac, err) == 0)
		return check_port_has(host, vf, mac, err);
	/* interface.hardwareAddr is served by the link alone where a port has no address */
	return err->sys == EOPNOTSUPP && *link->name && !(a->config->vf && a->config->vf->mac)
		       ? 0
		       : -1;
}

int port_mac_unlock(
	struct nl *host, const struct pci_vf *vf, const struct vf_state *state, struct err *err)
{
	if (!state->port_mac || state->mac_untried.v ||
		write_port(host, vf, VF_NO_MAC, err) == 0)
		return 0;
	return link_is_refusal(err) ? 0 : -1;
}

/* An address that the kernel refuses is reported with the link's other differences. The kernel does not pass the address that
 * a link has to its driver, and so not to the port. */
[[nodiscard]] static int restore_link(struct nl *host, const struct pci_vf *vf,
	struct link_info *link, const char *mac, bool tells_port, struct vf_port *now,
	struct err *err)
{
	char other[VF_MAC_SIZE];

	make_other(mac, other);
	if (now->has_mac && write_port(host, vf, VF_NO_MAC, err) < 0 && !link_is_refusal(err))
		return -1;
	if (tells_port && is_same(link->mac, mac) && write_link(host, link, other, err) < 0 &&
		!link_is_refusal(err))
		return -1;
	if (!is_same(link->mac, mac) && write_link(host, link, mac, err) < 0 &&
		!link_is_refusal(err))
		return -1;
	return port_read(host, vf, now, err) < 0 ? -1 : 0;
}

int port_mac_restore(struct nl *host, const struct device_alloc *a, const struct pci_vf *vf,
	struct link_info *link, const struct vf_state *state, struct err *err)
{
	const char *before = state->port_mac, *wanted = port_mac_wanted(a, state);
	const char *of_link = *link->name && state->link ? state->link->mac : NULL;
	bool was_unlocked;
	struct vf_port now;
	int rc;

	if (state->mac_untried.v)
		return of_link && !is_same(link->mac, of_link)
			       ? write_link(host, link, of_link, err)
			       : 0;
	/* drivers choose addresses anew at each boot, so an earlier one only replaces that of the claim or of a CNI plugin */
	if (!before || (state->port_boot && strcmp(state->port_boot, link_boot()) != 0 &&
			       !wanted && !a->by_cni.v))
		return 0;
	rc = port_read(host, vf, &now, err);
	if (rc != 0)
		return MIN(rc, 0);
	/* by this call, or by an earlier one that was cut off */
	was_unlocked =
		wanted && of_link && !(is_same(wanted, before) && is_same(wanted, of_link));
	if (of_link && (state->bound || !is_same(now.mac, before) ||
			       (wanted && !is_same(link->mac, of_link)))) {
		if (restore_link(host, vf, link, of_link, state->chose_mac.v, &now, err) < 0)
			return -1;
		was_unlocked = true;
	}
	if (is_same(before, VF_NO_MAC) &&
		(!now.has_mac || (of_link && is_same(now.mac, of_link))))
		return 0;
	/* a CNI plugin locks the port for its own address, and most ports have no lock of an administrator */
	if (is_same(now.mac, before) && (!was_unlocked || state->chose_mac.v || a->by_cni.v))
		return 0;
	if (lock_port(host, vf, before, err) == 0)
		return 0;
	if (!link_is_refusal(err))
		return -1;
	LOG(WARN, FIELDS(F("device", vf->addr), F("err", err->message)),
		"the MAC address of the port is not as before the claim");
	return 0;
}

int port_mac_return(struct nl *host, const struct pci_vf *vf, const char *mac, const char *own,
	struct err *err)
{
	LOG(WARN, FIELDS(F("device", vf->addr)),
		"a pod with the physical function has changed the MAC address of virtual function %u of %s; it becomes %s again",
		vf->id, vf->pf_name, mac);
	if (write_port(host, vf, VF_NO_MAC, err) < 0)
		return link_is_refusal(err) ? 0 : -1;
	/* the function reports its own address when it is up again */
	if (is_same(mac, VF_NO_MAC) || is_same(mac, own))
		return 0;
	return write_port(host, vf, mac, err);
}
