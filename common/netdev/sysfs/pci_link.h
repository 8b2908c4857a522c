/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The network link of a PCI function: the one that is its own, of all that are below its directory in
 * sysfs. device is a descriptor of that directory. Names are as they are, which may be no UTF-8.
 */

#include <net/if.h>
#include <stdint.h>

struct pci_link {
	char name[IFNAMSIZ]; /* "": it has none */
	int64_t speed, mtu; /* Mb/s, bytes; -1: unknown, or down */
};

void pci_link_read(int device, struct pci_link *ret);
void pci_link_name(int device, char out[static IFNAMSIZ]);
/* The same for a virtual function. It seldom has more than one, and to ask a link about its port takes
 * the lock of all links. */
void pci_link_name_of_vf(int device, char out[static IFNAMSIZ]);
/* The one of this name, of all links of the function but representors; name has less than IFNAMSIZ bytes. False: it has none. */
bool pci_link_find(int device, const char *name, struct pci_link *ret);
/* Whether this link is right below the function, and no representor. */
bool pci_link_has(int device, const char *name);
/* Whether a link of the function has a master, or another link on top of it. */
bool pci_link_has_upper(int device);

/* What a representor stands for, by the name of its port. */
struct representor_name {
	int pf, vf;       /* numbers of the physical and the virtual function; -1: the name has none */
	bool is_external; /* a function of another host, as on a DPU */
};
/* port_name is a link's phys_port_name. Returns false if it is not that of a representor. */
bool representor_parse(const char *port_name, struct representor_name *ret);
