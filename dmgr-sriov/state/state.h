/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The state of a virtual function as statd stores it: for a device in the inventory, and with
 * more fields for a prepared device. The latter is in the claim's record and status.
 */

#include "common/manager/origin/link_origin.h"
#include "common/netdev/netlink/nl.h"
#include "dmgr-sriov/pci/pci.h"

/* Of 512 functions: a claim's status has 10 KiB for everything (statd/claims/claim_data.c). */
#define VF_MACS_MAX (512 * VF_MAC_DIGITS)

/* The VLAN of a virtual function's port before a claim. */
struct port_vlan {
	struct rec_int id, qos, proto;
};

/* Its other settings before a claim that changes them; those that it leaves alone are unset. */
struct port_numbers {
	struct rec_int v[VF_NUMBER_MAX];
};

/* The RDMA device of a function whose claim asks for it. */
struct rdma_state {
	char *name;
	char *kind; /* of a device in software: "rxe", "siw"; NULL: it is the adapter's */
	struct rec_bool moves_first; /* before the link, which the kernel creates anew then */
	struct rec_int index;        /* the kernel's; set before it first moves */
	struct rec_int gid_index;    /* of the link's address in the pod */
};

struct vf_state {
	/* fields of the Cilium Network Driver */
	char *addr, *driver, *vendor, *device_id, *pf_name;
	struct rec_int vf_id;
	char *kernel_if_name; /* "": no netdev */
	/* additional fields */
	char *pf_addr;
	struct link_origin *link;    /* settings before the claim; NULL: not prepared, or no network
				      * link */
	struct port_vlan *port_vlan; /* NULL unless the claim sets a VLAN */
	struct port_numbers *port;   /* NULL unless the claim sets any */
	char *port_mac;              /* NULL: nothing of the claim changes it. For a CNI plugin the three have all */
	char *port_boot;             /* ID of the boot in which port_mac was read; NULL: unknown */
	struct rec_bool chose_mac;   /* true: the port had no address of an administrator; unset: it had, or unknown */
	struct rec_bool mac_untried; /* that is still to be found out, and the port's address has not been written */
	char *node_guid, *port_guid; /* before a claim that sets them; RoCE has only the first, and in it the function's own */
	char *bound;                 /* the claim binds it to this driver; driver and kernel_if_name stay the kernel's */
	struct rec_bool vfio;        /* containers get the files of VFIO */
	struct rdma_state *rdma;
	struct rec_bool is_nic; /* dmgr-sriov/inventory/nics.h */
	struct rec_int plug;    /* of a prepared NIC, in the boot of port_boot: struct pci_vf */
	/* of a physical function before the claim */
	char *vf_macs;   /* MAC addresses of its functions' ports: nl_vf_list_macs() */
	char *vf_spoof_checks; /* of those ports, a character each: '1': on, '0': off, '-': unknown */
	char *port_link; /* speed, duplex and autonegotiation: ethtool_link_read(); or NULL */
	/* maxima of the link's driver; only of a prepared device */
	struct rec_int max_mtu, rx_queues, tx_queues;
};
extern const struct rec_desc rec_vf_state;

/* Checks that the state belongs to the device of this name. */
[[nodiscard]] int vf_state_check(const void *state, const char *device, struct err *err);

/* Whether it is that of a physical function. */
bool vf_state_is_physical(const struct vf_state *state);

/* Whether the claim changes its driver, or binds it anew. */
bool vf_state_rebinds(const struct vf_state *state);

/* The state of a device that is not prepared. Call rec_fini() for *ret. */
void vf_state_of(const struct pci_vf *vf, struct vf_state *ret);

struct vf_vlan vf_vlan_of(const struct port_vlan *p);
struct port_vlan *port_vlan_of(const struct vf_vlan *v);
