/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/type.h"

#include <string.h>

#include "common/record/check.h"
#include "common/record/mp.h"
#include "common/record/pattern.h"
#include "dmgr-sriov/pci/pci.h"

#define MAX_IFACES 1024

[[nodiscard]] static int check_absolute(const char *text, struct err *err)
{
	if (*text == '/' || *text == '\0')
		return 0;
	return err_set(err, ERR_INVALID, "\"%.64s\" is not an absolute path", text);
}

[[nodiscard]] static int check_nic(const char *text, struct err *err)
{
	if (*text && !strpbrk(text, " \t\n/"))
		return 0;
	return err_set(err, ERR_INVALID, "must be one name, MAC address, PCI address or pattern, like eth1 or 0000:3b:00.*");
}

static RECORD(rec_sriov_iface, struct sriov_iface, "an interface", NULL,
	"a physical function whose virtual functions are made at start",
	REC_STR(struct sriov_iface, if_name, "ifName", REC_REQUIRED, 0, check_adapter_pattern,
		"The name, an alternative name or the MAC address of the PF's interface, the PF's PCI address, "
		"or a pattern."),
	REC_INT(struct sriov_iface, vf_count, "vfCount", REC_OPTIONAL, 0, PCI_MAX_VFS,
		"The number of VFs to create if the PF has none. Existing VFs are kept. The default is 0. In "
		"a cluster the field cannot be changed."),
	REC_BOOL(struct sriov_iface, any_count, "anyCount", REC_OPTIONAL,
		"With `true`, a PF that already has another number of VFs is accepted and not reported. A PF "
		"that supports fewer than `vfCount` VFs gets as many as it supports. The default is `false`."),
	REC_BOOL(struct sriov_iface, bring_up, "bringUp", REC_OPTIONAL,
		"With `true`, the manager brings the PF up whenever it is down, unless a claim has the PF. "
		"With `false`, the default, the VFs of a PF that is down have the fault `no-carrier`."));

static RECORD(rec_sriov_config, struct sriov_config, "sriov", NULL,
	"The VFs of SR-IOV adapters, and whole NICs.",
	REC_BOOL(struct sriov_config, enabled, "enabled", REC_OPTIONAL,
		"Whether the manager is used. The default is `false`."),
	REC_STR(struct sriov_config, sysfs_root, "sysBusPCIDevPath", REC_OPTIONAL, 0,
		check_absolute,
		"The mount point of the host's sysfs, despite the name. The default is the directory with "
		"which the manager was started."),
	REC_RECS(struct sriov_config, ifaces, "ifaces", REC_OPTIONAL, MAX_IFACES,
		struct sriov_iface, &rec_sriov_iface,
		"The PFs on which the manager creates VFs. The existing VFs of other PFs are offered too, "
		"unless `onlyIfaces` is set."),
	REC_BOOL(struct sriov_config, only_ifaces, "onlyIfaces", REC_OPTIONAL,
		"With `true`, the manager offers only the devices of the NICs in `ifaces` and `nics`. The "
		"default is `false`."),
	REC_BOOL(struct sriov_config, reset_functions, "resetFunctions", REC_OPTIONAL,
		"With `true`, the manager unbinds a VF from its driver and binds it again after each claim, "
		"so that no setting of a pod remains. The default is `false`."),
	REC_STRLIST(struct sriov_config, nics, "nics", REC_ADDRESSES, MAX_IFACES, check_nic,
		"The NICs to offer whole, given by names, MAC addresses, PCI addresses or patterns."));

static void set_defaults(void *config)
{
	struct sriov_config *c = config;

	if (c->sysfs_root && !*c->sysfs_root)
		free(take_ptr(c->sysfs_root));
	for (size_t i = 0; i < c->ifaces.n; i++)
		c->ifaces.v[i].vf_count.set = true;
}

/* --- parameters --------------------------------------------------------------------------- */

static bool is_nic(const struct device *device)
{
	cleanup_mp_doc struct mp_doc doc = {};

	return mp_find(packed_unpack(&doc, device->state), STATE_IS_NIC) != NULL;
}

/* A physical function is bound for a claim only if it has no virtual functions and nics names it. */
static enum device_kind kind_of(const struct device *device, const struct device_config *config)
{
	const bool is_bound = device->attributes && !device->kernel_if_name;

	if (device->parts.set)
		return is_bound ? KIND_VFIO_NIC : KIND_PF;
	if (is_nic(device))
		return is_bound || config_driver(config) ? KIND_VFIO_NIC : KIND_NIC;
	if (is_bound || config_driver(config))
		return KIND_VFIO_VF;
	return device->infiniband.v ? KIND_IB_VF : KIND_VF;
}

/*
 * In most modes the kernel gives the members another MAC address than their own (bond_enslave(),
 * drivers/net/bonding/bond_main.c). The port of a virtual function allows that only if it trusts the
 * function. Two kinds of bonds need no trust: one that takes the address of its active member, and one
 * whose members all have the claim's hardwareAddr, which is set at their ports before.
 */
[[nodiscard]] static int check_bond(const struct device_config *c, const char *subject, struct err *err)
{
	const enum bond_mode mode = bond_mode(c->bond);

	if (mode == BOND_8023AD)
		return err_field(err,
			"parameters.bond.mode: 802.3ad cannot work over %s, a virtual function: a "
			"switch has one LACP partner on a port, and all functions share the "
			"port; use active-backup, or whole adapters",
			subject);
	if (mode == BOND_BALANCE_TLB || mode == BOND_BALANCE_ALB)
		return err_field(err,
			"parameters.bond.mode: %s cannot work over %s, a virtual function: it "
			"moves MAC addresses between the members and sends with those of "
			"others, which the spoof check of a port drops; use active-backup, or "
			"whole adapters",
			bond_mode_names[mode], subject);
	if (bond_keeps_own_macs(c) || config_sets_link_mac(c) || (c->vf && c->vf->trust.v))
		return 0;
	return err_field(err,
		"parameters.bond.%s: the bond would change the MAC address of %s, "
		"a virtual function, which its port may refuse: set interface.hardwareAddr or vf.trust",
		mode == BOND_ACTIVE_BACKUP ? "failOverMac" : "mode", subject);
}

[[nodiscard]] static int check_parameters(const struct candidate *d, const struct device_config *c, struct err *err)
{
	if (c->bond && c->rdma.v)
		return err_field(err,
			"parameters.rdma: the RDMA device of a member would not have the addresses of its bond: set \"rdma: false\"");
	if (c->bond && d->device->part_of && check_bond(c, d->subject, err) < 0)
		return -1;
	if (!c->umad.v || c->rdma.v)
		return 0;
	(void)err_field(err, "parameters.rdmaUmad: needs \"rdma: true\"");
	return FIT_INCOMPLETE;
}

static void list_examples(const void *config, struct device_list *to)
{
	const struct sriov_config *c = config;
	struct device *infiniband;

	manager_add_example(to)->part_of = xstrdup("port");
	infiniband = manager_add_example(to);
	infiniband->part_of = xstrdup("port");
	infiniband->infiniband = (struct rec_bool){true, true};
	manager_add_example(to)->parts.set = true;
	if (!c || c->nics.n > 0)
		manager_add_example(to)->state = packed_take(json_pack("{sb}", STATE_IS_NIC, true));
}

const struct manager_type manager_sriov = {
	.name = "sr-iov",
	.program = "dmgr-sriov",
	.section = "sriov",
	.config = &rec_sriov_config,
	.set_defaults = set_defaults,
	.iface = "SR-IOV interface",
	.socket = POD_SOCKET_ROUTE,
	.moves_link = true,
	.has_port = true,
	.kinds = KINDS_PCI,
	.kind_of = kind_of,
	.check = check_parameters,
	.list_examples = list_examples,
	.filter = {
		[FILTER_IF_NAMES] = FILTER_COMPARED,
		[FILTER_PF_NAMES] = FILTER_COMPARED,
		[FILTER_PARENT_IF_NAMES] = FILTER_IGNORED,
		[FILTER_PCI_ADDRS] = FILTER_COMPARED,
		[FILTER_VENDOR_IDS] = FILTER_COMPARED,
		[FILTER_DEVICE_IDS] = FILTER_COMPARED,
		[FILTER_DRIVERS] = FILTER_COMPARED,
	},
};
