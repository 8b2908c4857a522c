/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pool may take a physical function by mistake, and one mistake must not cut the node off.
 *
 * Root in a pod that has the link of a physical function can set the ports of all its virtual functions. No claim
 * has one of these meanwhile, and the next one must not find them in a VLAN of that pod. Those that a claim has
 * nevertheless, because the record of the physical function was lost, stay as they are.
 */
#include "dmgr-sriov/inventory/physical.h"

#include <string.h>

#include "common/base/log.h"
#include "common/manager/node/node_use.h"
#include "common/netdev/ethtool/ethtool_link.h"
#include "dmgr-sriov/inventory/uplinks.h"
#include "dmgr-sriov/port/port.h"
#include "dmgr-sriov/port/port_mac.h"
#include "dmgr-sriov/inventory/nics.h"
#include "dmgr-sriov/state/held.h"

/* The virtual functions of a physical function, and its link. */
struct port {
	const struct pci_scan *scan;
	const char *pf_addr;
	const struct link_info *link;
	struct link_list links; /* of all of them, on the host */
};

static bool is_of_port(const void *ctx, const struct link_info *link)
{
	const struct port *p = ctx;

	if (link->ifindex == p->link->ifindex)
		return true;
	for (size_t i = 0; i < p->scan->n_vfs; i++)
		if (strcmp(p->scan->vfs[i].pf_addr, p->pf_addr) == 0 &&
			strcmp(p->scan->vfs[i].if_name, link->name) == 0)
			return true;
	return false;
}

/* Somebody else uses the function: no claim of ours has it. One without a driver, or with one for user-space programs, shows
 * nothing. */
static bool is_elsewhere(const struct sriov *s, const struct port *p, const struct pci_vf *vf)
{
	return strcmp(vf->pf_addr, p->pf_addr) == 0 && !*vf->if_name && *vf->driver &&
	       !pci_driver_has_no_link(vf->driver) && !held_by_claim(s, vf->addr);
}

[[nodiscard]] static int check_port(struct sriov *s, const struct port *p, struct err *err)
{
	cleanup_uppers struct uppers uppers = {};

	for (size_t i = 0; i < p->scan->n_vfs; i++)
		if (is_elsewhere(s, p, &p->scan->vfs[i]))
			return err_set(err, ERR_CONFLICT,
				"the node uses it: the interface of its virtual function %s is in another network namespace",
				p->scan->vfs[i].addr);
	if (uppers_read(&s->host.nl, &uppers, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_info, link, &p->links) {
		cleanup_free char *function = xasprintf("its virtual function '%s'", link->name);

		if (node_use_check(&s->host.nl, &uppers, link, link->ifindex == p->link->ifindex ? "it" : function, err) < 0)
			return -1;
	}
	return 0;
}

/* Kernels before 6.15 do not report that the uplink of a switch cannot move (mlx5e_fix_features()). */
[[nodiscard]] static int check_movable(const struct sriov *s, const char *pf_addr, const struct link_info *link, struct err *err)
{
	const struct seen_pf *pf = uplinks_find(s, pf_addr);

	if (pf && pf->uplink.devlink.eswitch == ESWITCH_SWITCHDEV)
		return err_set(err, ERR_INVALID, "it is in switchdev mode, where its link stays with the adapter's switch");
	if (link->is_immovable)
		return err_set(err, ERR_INVALID, "its driver does not let its link move into a pod");
	return 0;
}

int physical_check_unused(
	struct sriov *s, const char *pf_addr, const struct link_info *link, struct err *err)
{
	struct pci_scan own = {};
	struct port port = {.scan = s->has_scan ? &s->scan : &own, .pf_addr = pf_addr, .link = link};
	int rc = check_movable(s, pf_addr, link, err);

	if (rc == 0 && !s->has_scan)
		rc = pci_scan(s->sys_fd, SCOPE_VIRTUAL, &own, err);
	if (rc == 0)
		rc = nl_link_find_all(&s->host.nl, is_of_port, &port, &port.links, err);
	if (rc == 0)
		rc = check_port(s, &port, err);
	if (rc == 0)
		rc = nics_check_addresses(s, pf_addr, link, err);
	link_list_fini(&port.links);
	pci_scan_fini(&own);
	return rc;
}

/* Records the spoof check of each port in vf_macs. */
[[nodiscard]] static int record_spoof_checks(struct sriov *s, const char *pf_name, struct vf_state *state, struct err *err)
{
	cleanup_buf struct buf checks = BUF_INIT;

	for (unsigned id = 0; id < strlen(state->vf_macs) / VF_MAC_DIGITS; id++) {
		struct vf_port port = {};

		if (nl_vf_get(&s->host.nl, pf_name, id, &port, err) < 0)
			return -1;
		buf_puts(&checks, !(port.known >> VF_SPOOF_CHECK & 1) ? "-" : port.numbers[VF_SPOOF_CHECK] ? "1" : "0");
	}
	state->vf_spoof_checks = checks.len > 0 ? buf_take(&checks) : NULL;
	return 0;
}

int physical_record(struct sriov *s, const char *pf_name, struct vf_state *state, struct err *err)
{
	state->port_link = ethtool_link_read(&s->host.nl, pf_name);
	if (state->is_nic.v)
		return 0;
	state->vf_macs = nl_vf_list_macs(&s->host.nl, pf_name, err);
	if (!state->vf_macs)
		return -1;
	if (strlen(state->vf_macs) > VF_MACS_MAX)
		state->vf_macs[VF_MACS_MAX] = '\0';
	return record_spoof_checks(s, pf_name, state, err);
}

[[nodiscard]] static int return_mac(struct sriov *s, const char *was, const char *now, const struct pci_vf *vf, struct err *err)
{
	const size_t at = (size_t)vf->id * VF_MAC_DIGITS;
	cleanup_link_info struct link_info link = {};
	char mac[VF_MAC_SIZE];
	struct err none;

	if (strlen(was) < at + VF_MAC_DIGITS || strlen(now) < at + VF_MAC_DIGITS ||
		strncmp(was + at, now + at, VF_MAC_DIGITS) == 0)
		return 0;
	if (*vf->if_name)
		(void)nl_link_get(&s->host.nl, vf->if_name, &link, &none);
	was += at;
	(void)snprintf(mac, sizeof(mac), "%.2s:%.2s:%.2s:%.2s:%.2s:%.2s", was, was + 2, was + 4, was + 6, was + 8, was + 10);
	return port_mac_return(&s->host.nl, vf, mac, link.mac, err);
}

[[nodiscard]] static int leave_port(struct sriov *s, const struct device_alloc *a, const struct vf_state *state,
	const char *macs, const struct pci_vf *vf, struct err *err)
{
	const char *checks = state->vf_spoof_checks;

	if (strcmp(vf->pf_addr, state->addr) != 0 || held_by_claim(s, vf->addr))
		return 0;
	if (port_leave(&s->host.nl, a, vf, err) < 0)
		return -1;
	if (state->vf_macs && return_mac(s, state->vf_macs, macs, vf, err) < 0)
		return -1;
	/* last, because some adapters refuse the check on a port without a MAC address */
	if (!checks || vf->id >= strlen(checks) || checks[vf->id] == '-')
		return 0;
	return port_restore_spoof_check(&s->host.nl, a, vf, checks[vf->id] == '1', err);
}

int physical_restore(struct sriov *s, const struct device_alloc *a, const struct vf_state *state,
	const char *pf_name, struct err *err)
{
	cleanup_free char *macs = NULL;
	struct pci_scan scan;
	struct err refused;
	int rc;

	if (!state->is_nic.v && !(macs = nl_vf_list_macs(&s->host.nl, pf_name, err)))
		return -1;
	if (state->port_link &&
		ethtool_link_restore(&s->host.nl, pf_name, state->port_link, &refused) < 0)
		LOG(WARN, FIELDS(F("device", state->addr), F("err", refused.message)),
			"the port is not as before the claim");
	if (!macs)
		return 0;
	rc = pci_scan(s->sys_fd, SCOPE_VIRTUAL, &scan, err);
	for (size_t i = 0; rc == 0 && i < scan.n_vfs; i++)
		rc = leave_port(s, a, state, macs, &scan.vfs[i], err);
	pci_scan_fini(&scan);
	return rc;
}
