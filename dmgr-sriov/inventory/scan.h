/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Reads the node's functions and their links, and compares them with the last time. The
 * difference shows which events change the inventory, and which links have returned to the host.
 */

#include "dmgr-sriov/sriov.h"
#include "dmgr-sriov/state/state.h"

/* Reads sysfs into s->scan, which stays valid until look_end(). Of a scan that is there already, it uses what is still
 * valid. */
int look_begin(struct sriov *s, struct err *err);
/* Saves where all links are, for the next comparison and for events. */
void look_see(struct sriov *s);
/* The same for physical functions only. */
void look_see_pfs(struct sriov *s);
/* Saves a function's link on the host, and whether the node uses it. */
void look_see_link(struct sriov *s, const char *addr, const struct link_info *link, bool is_used);
/* Has the kernel report changes of the links that were saved. */
void look_watch(const struct sriov *s);
void look_end(struct sriov *s);

/* A physical function as it was when its link was last on the host. NULL: unknown address. */
const struct seen_pf *look_pf(const struct sriov *s, const char *addr);
/* Adds to a function what sysfs does not have. link is its link on the host, or NULL. */
void look_complete(struct sriov *s, const struct link_info *link, struct pci_vf *vf);
/* What is wrong with this function, for "PCI function X ...": the kernel has not recovered it from an error, or has done so again
 * and again. NULL: nothing. */
const char *look_pci_error(const struct sriov *s, const char *addr);
/* Adds the device to those that sriov_take_appeared() reports. */
void look_appeared(struct sriov *s, const char *addr);

/* The PCI address of a device: "0000-03-00-1" -> "0000:03:00.1". For other names the result is
 * undefined. */
void look_addr(const char *device, char out[static PCI_ADDR_SIZE]);
/* Whether the name can be used in messages and attributes. The kernel accepts nearly any bytes in a
 * link's name (dev_valid_name(), net/core/dev.c). */
bool look_can_read(const char *name);
/* Copies the names that can be used, up to a limit. */
void look_copy_names(struct strlist *to, const struct strlist *from);
