/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/type.h"

#include <string.h>

#include "common/record/check.h"
#include "dmgr-sriov/pci/pci.h"

#define MAX_IFACES 1024

static int check_absolute(const char *text, struct err *err)
{
	if (*text == '/' || *text == '\0')
		return 0;
	return err_set(err, ERR_INVALID, "\"%.64s\" is not an absolute path", text);
}

static int check_nic(const char *text, struct err *err)
{
	if (*text && !strpbrk(text, " \t\n/"))
		return 0;
	return err_set(err, ERR_INVALID, "must be one name, MAC address, PCI address or pattern, like eth1 or 0000:3b:00.*");
}

static const struct rec_field sriov_iface_fields[] = {
	REC_STR(struct sriov_iface, if_name, "ifName", REC_REQUIRED, 0, check_any_if_name,
		"name or alternative name of the physical function's interface"),
	REC_INT(struct sriov_iface, vf_count, "vfCount", REC_OPTIONAL, 0, PCI_MAX_VFS,
		"virtual functions to create if it has none; existing ones are kept. Default 0; in a cluster it cannot be changed"),
	REC_BOOL(struct sriov_iface, bring_up, "bringUp", REC_OPTIONAL,
		"bring its link up whenever it is down. Default false: its virtual functions then have the fault no-carrier"),
};
static REC_DESC(rec_sriov_iface, struct sriov_iface, "an interface", sriov_iface_fields, NULL,
	"a physical function whose virtual functions are made at start");

static const struct rec_field sriov_config_fields[] = {
	REC_BOOL(struct sriov_config, enabled, "enabled", REC_OPTIONAL, "whether functions are offered; default false"),
	REC_STR(struct sriov_config, sysfs_root, "sysBusPCIDevPath", REC_OPTIONAL, 0,
		check_absolute, "mount point of the host's sysfs, despite the name; empty or absent: as the manager was started"),
	REC_RECS(struct sriov_config, ifaces, "ifaces", REC_OPTIONAL, MAX_IFACES,
		struct sriov_iface, &rec_sriov_iface,
		"physical functions that get virtual functions. Existing ones of others are offered too"),
	REC_BOOL(struct sriov_config, reset_functions, "resetFunctions", REC_OPTIONAL,
		"bind a function to its driver again after each claim, so that no setting of a pod remains; default false"),
	REC_STRLIST(struct sriov_config, nics, "nics", REC_ADDRESSES, MAX_IFACES, check_nic,
		"adapters to offer whole: names, MAC or PCI addresses, or patterns of them"),
};
static REC_DESC(rec_sriov_config, struct sriov_config, "sriov", sriov_config_fields, NULL,
	"virtual functions of network adapters with SR-IOV, and whole adapters");

static void set_defaults(void *config)
{
	struct sriov_config *c = config;

	if (c->sysfs_root && !*c->sysfs_root)
		free(take_ptr(c->sysfs_root));
	for (size_t i = 0; i < c->ifaces.n; i++)
		c->ifaces.v[i].vf_count.set = true;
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
	.has_vlan = true,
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
