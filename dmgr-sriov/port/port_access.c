/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/port/port_access.h"

#include <errno.h>

#include "common/netdev/netlink/patience.h"
#include "common/netdev/adapter/uplink.h"

#define KERNEL_ENOTSUPP                                                                        \
	524 /* include/linux/errno.h; bnxt_set_vf_vlan() returns it to user space */

const char *const port_parameters[PORT_SETTINGS] = {
	[VF_MIN_TX_RATE] = "vf.minTxRate",
	[VF_MAX_TX_RATE] = "vf.maxTxRate",
	[VF_SPOOF_CHECK] = "vf.spoofChk",
	[VF_LINK_STATE] = "vf.linkState",
	[VF_TRUST] = "vf.trust",
	[PORT_VLAN] = "vlan",
	[PORT_MAC] = "vf.mac",
	[PORT_GUIDS] = "vf.guid",
};

[[nodiscard]] static int pf_is_away(const struct pci_vf *vf, struct err *err)
{
	return err_set(err, ERR_BUSY,
		"port of virtual function %u: the link of its physical function is not on the host",
		vf->id);
}

int port_read(struct nl *host, const struct pci_vf *vf, struct vf_port *ret, struct err *err)
{
	struct patience patience = {};
	int rc;

	if (!*vf->pf_name)
		return pf_is_away(vf, err);
	do
		rc = nl_vf_get(host, vf->pf_name, vf->id, ret, err);
	while (rc < 0 && err->sys != ENODEV && patience_waits(&patience, err));
	return rc < 0 ? err_wrap(err, "port of virtual function %u", vf->id) : rc;
}

bool port_is_not_shown(const struct err *err)
{
	return err->kind == ERR_NOT_FOUND && err->sys == 0;
}

[[nodiscard]] static int write_once(struct nl *host, const struct pci_vf *vf, int setting,
	const struct vf_port *wanted, struct err *err)
{
	if (setting == PORT_VLAN)
		return nl_vf_set_vlan(host, vf->pf_name, vf->id, &wanted->vlan, err);
	if (setting == PORT_MAC)
		return nl_vf_set_mac(host, vf->pf_name, vf->id, wanted->mac, err);
	if (setting == PORT_GUIDS)
		return nl_vf_set_guids(host, vf->pf_name, vf->id, wanted, err);
	return nl_vf_set_number(
		host, vf->pf_name, vf->id, (enum vf_number)setting, wanted->numbers, err);
}

/* Makes the refusal of a setting that the adapter does not have final. */
static void explain_refusal(const struct pci_vf *vf, struct err *err)
{
	const bool is_switchdev =
		vf->uplink && vf->uplink->devlink.eswitch == ESWITCH_SWITCHDEV;
	const struct err refusal = *err;

	if (refusal.sys != EOPNOTSUPP && refusal.sys != EPROTONOSUPPORT &&
		refusal.sys != KERNEL_ENOTSUPP)
		return;
	(void)err_set(err, ERR_INVALID, "%s; %s", refusal.message,
		is_switchdev && refusal.sys == EOPNOTSUPP
			? "the adapter is in switchdev mode, where the rules on the function's representor decide this"
			: "the adapter does not support this");
	err->sys = refusal.sys;
}

/* ice and i40e answer EINVAL during a reset, too (ice_check_vf_ready_for_cfg(), i40e_validate_vf()). They do not list the
 * function then, so the answer counts only after the port was read. */
int port_write(struct nl *host, const struct pci_vf *vf, int setting,
	const struct vf_port *wanted, struct err *err)
{
	struct vf_port unused;
	int rc = *vf->pf_name ? PATIENTLY(write_once(host, vf, setting, wanted, err), err)
			      : pf_is_away(vf, err);

	if (rc < 0 && err->sys == EINVAL && port_read(host, vf, &unused, err) >= 0)
		rc = PATIENTLY(write_once(host, vf, setting, wanted, err), err);
	if (rc == 0)
		return 0;
	explain_refusal(vf, err);
	return err_wrap(err, "%s",
		err->sys == EPROTONOSUPPORT ? "vf.vlanProto" : port_parameters[setting]);
}
