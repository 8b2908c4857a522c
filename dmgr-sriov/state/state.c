/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/state/state.h"

#include <string.h>

#include "common/netdev/ethtool/ethtool_link.h"
#include "common/record/check.h"
#include "common/wire/access.h"
#include "dmgr-sriov/state/config.h"

static RECORD(rec_port_vlan, struct port_vlan, "port", NULL,
	"the VLAN of a virtual function's port",
	REC_INT(struct port_vlan, id, "ID", REC_REQUIRED, 0, 4095, "0: none"),
	REC_INT(struct port_vlan, qos, "QoS", REC_OPTIONAL, 0, 7, "priority"),
	REC_INT(struct port_vlan, proto, "Proto", REC_OPTIONAL, 0, UINT16_MAX,
		"ETH_P_* (linux/if_ether.h); unset: 802.1Q"));

#define NUMBER(which_, name_, max_, doc_)                                                      \
	REC_INT(struct port_numbers, v[which_], name_, REC_OPTIONAL, 0, max_, doc_)

static RECORD(rec_port_numbers, struct port_numbers, "port", NULL,
	"what a claim changes of a virtual function's port",
	NUMBER(VF_MIN_TX_RATE, "MinTxRate", UINT32_MAX, "Mbit/s; 0: none"),
	NUMBER(VF_MAX_TX_RATE, "MaxTxRate", UINT32_MAX, "Mbit/s; 0: no limit"),
	NUMBER(VF_SPOOF_CHECK, "SpoofCheck", UINT32_MAX, "1: on"),
	NUMBER(VF_LINK_STATE, "LinkState", UINT32_MAX,
		"IFLA_VF_LINK_STATE_* (linux/if_link.h)"),
	NUMBER(VF_TRUST, "Trust", UINT32_MAX, "1: on"));

static RECORD(rec_rdma_state, struct rdma_state, "RDMA device", NULL,
	"the RDMA device of a function",
	REC_STR(struct rdma_state, name, "Name", REC_REQUIRED, 0, check_rdma_name, "before the claim"),
	REC_STR(struct rdma_state, kind, "Kind", REC_OPTIONAL, IFNAMSIZ - 1, NULL, "of a device in software"),
	REC_BOOL(struct rdma_state, moves_first, "MovesFirst", REC_OPTIONAL, "it moves before the link"),
	REC_INT(struct rdma_state, index, "Index", REC_OPTIONAL, 0, UINT32_MAX, "set before it first moves"),
	REC_INT(struct rdma_state, gid_index, "GIDIndex", REC_OPTIONAL, 0, INT32_MAX, "of the pod's address"));

[[nodiscard]] static int check_addr(const char *text, struct err *err)
{
	if (!pci_addr_ok(text))
		return err_set(err, ERR_INVALID, "'%s' is not a PCI address", text);
	return 0;
}

RECORD(rec_vf_state, struct vf_state, "virtual function", NULL, "state of a virtual function",
	REC_STR(struct vf_state, addr, "Addr", REC_REQUIRED, PCI_ADDR_SIZE - 1, check_addr,
		"PCI address"),
	REC_STR(struct vf_state, driver, "Driver", REC_ALWAYS, PCI_TEXT_SIZE - 1, NULL,
		"kernel driver"),
	REC_STR(struct vf_state, vendor, "Vendor", REC_ALWAYS, PCI_TEXT_SIZE - 1, NULL,
		"PCI vendor"),
	REC_STR(struct vf_state, device_id, "DeviceID", REC_ALWAYS, PCI_TEXT_SIZE - 1, NULL,
		"PCI device"),
	REC_STR(struct vf_state, pf_name, "PFName", REC_ALWAYS, IFNAMSIZ - 1, NULL,
		"link of the physical function"),
	REC_INT(struct vf_state, vf_id, "VFID", REC_ALWAYS, 0, UINT16_MAX,
		"index in the physical function"),
	REC_STR(struct vf_state, kernel_if_name, "KernelIfaceName", REC_ALWAYS, IFNAMSIZ - 1,
		NULL, "its link on the host"),
	REC_STR(struct vf_state, pf_addr, "PFAddr", REC_OPTIONAL, PCI_ADDR_SIZE - 1, check_addr,
		"PCI address of the physical function"),
	REC_SUB(struct vf_state, link, "Link", REC_OPTIONAL, struct link_origin,
		&rec_link_origin, "the link as it was before the claim"),
	REC_SUB(struct vf_state, port_vlan, "PortVLAN", REC_OPTIONAL, struct port_vlan,
		&rec_port_vlan, "the port's VLAN as it was before the claim"),
	REC_SUB(struct vf_state, port, "Port", REC_OPTIONAL, struct port_numbers,
		&rec_port_numbers, "the port as it was before the claim"),
	REC_STR(struct vf_state, port_mac, "PortMAC", REC_OPTIONAL, VF_MAC_SIZE - 1, NULL,
		"the function's MAC address that the port had before the claim"),
	REC_STR(struct vf_state, port_boot, "PortBoot", REC_OPTIONAL, LINK_BOOT_SIZE - 1, NULL,
		"boot of the node in which PortMAC was read"),
	REC_BOOL(struct vf_state, chose_mac, "ChoseMAC", REC_OPTIONAL,
		"the function was free to choose its MAC address before the claim"),
	REC_BOOL(struct vf_state, mac_untried, "MACUntried", REC_OPTIONAL,
		"ChoseMAC is not known yet, and the port's address has not been written"),
	REC_STR(struct vf_state, node_guid, "NodeGUID", REC_OPTIONAL, VF_GUID_SIZE - 1, NULL, "before the claim; without PortGUID its own"),
	REC_STR(struct vf_state, port_guid, "PortGUID", REC_OPTIONAL, VF_GUID_SIZE - 1, NULL, "before the claim"),
	REC_STR(struct vf_state, bound, "Bound", REC_OPTIONAL, PCI_TEXT_SIZE - 1, NULL,
		"driver that the claim binds it to in place of Driver"),
	REC_BOOL(struct vf_state, vfio, "VFIO", REC_OPTIONAL, "containers get the files of VFIO"),
	REC_SUB(struct vf_state, rdma, "RDMA", REC_OPTIONAL, struct rdma_state, &rec_rdma_state,
		"its RDMA device, which the claim asks for"),
	REC_BOOL(struct vf_state, is_nic, STATE_IS_NIC, REC_OPTIONAL, "it is offered whole, and has no virtual functions"),
	REC_INT(struct vf_state, plug, "Plug", REC_OPTIONAL, 0, INT64_MAX, "changes when it is unplugged, within PortBoot"),
	REC_STR(struct vf_state, vf_macs, "VFMACs", REC_OPTIONAL, VF_MACS_MAX, NULL,
		"MAC addresses of the ports of its virtual functions before the claim, by their index"),
	REC_STR(struct vf_state, vf_spoof_checks, "VFSpoofChecks", REC_OPTIONAL, VF_MACS_MAX / VF_MAC_DIGITS, NULL,
		"spoof checks of those ports before the claim, by their index"),
	REC_STR(struct vf_state, port_link, "PortLink", REC_OPTIONAL, ETHTOOL_LINK_SIZE - 1, NULL,
		"speed, duplex and autonegotiation before the claim"),
	REC_INT(struct vf_state, max_mtu, "MaxMTU", REC_OPTIONAL, 1, UINT32_MAX,
		"largest MTU of its link, whatever its physical function's"),
	REC_INT(struct vf_state, rx_queues, "RxQueues", REC_OPTIONAL, 1, UINT32_MAX,
		"receive queues that its link can have"),
	REC_INT(struct vf_state, tx_queues, "TxQueues", REC_OPTIONAL, 1, UINT32_MAX,
		"transmit queues that its link can have"));

int vf_state_check(const void *state, const char *device, struct err *err)
{
	const struct vf_state *s = state;
	char name[PCI_ADDR_SIZE];

	pci_device_name(s->addr, name);
	if (strcmp(name, device) == 0)
		return 0;
	return err_set(
		err, ERR_INVALID, "state.Addr is %s, which is not '%s'", s->addr, device);
}

bool vf_state_is_physical(const struct vf_state *state)
{
	return str_equal(state->addr, state->pf_addr);
}

bool vf_state_rebinds(const struct vf_state *state)
{
	return state->bound || state->node_guid;
}

void vf_state_of(const struct pci_vf *vf, struct vf_state *ret)
{
	*ret = (struct vf_state){
		.is_nic = {vf->is_named, vf->is_named},
		.addr = xstrdup(vf->addr),
		.driver = xstrdup(vf->driver),
		.vendor = xstrdup(vf->vendor),
		.device_id = xstrdup(vf->device_id),
		.pf_name = xstrdup(vf->pf_name),
		.vf_id = {.v = vf->id, .set = true},
		.kernel_if_name = xstrdup(vf->if_name),
		.pf_addr = xstrdup(vf->pf_addr),
	};
}

/* --- the port's VLAN ---------------------------------------------------------------------- */

struct vf_vlan vf_vlan_of(const struct port_vlan *p)
{
	return (struct vf_vlan){
		.id = (uint16_t)p->id.v,
		.qos = (uint8_t)p->qos.v,
		.proto = p->proto.set ? (uint16_t)p->proto.v : ETH_P_8021Q,
	};
}

struct port_vlan *port_vlan_of(const struct vf_vlan *v)
{
	return NEW(struct port_vlan,
		.id = {.v = v->id, .set = true},
		.qos = {.v = v->qos, .set = v->qos != 0},
		.proto = {.v = v->proto, .set = v->proto != ETH_P_8021Q});
}
