/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* One look at the node: reads its functions from sysfs, and completes them with what their links report. */

#include "dmgr-sriov/state/context.h"

/* Reads sysfs into s->scan, which stays valid until scan_end(). Of a scan that is there already, it uses what is still
 * valid. */
[[nodiscard]] int scan_begin(struct sriov *s, struct err *err);
/* Saves the state of all links, for the next comparison and for events. */
void scan_save(struct sriov *s);
/* Adds to a function what sysfs does not have. link is its link on the host, or NULL. */
void scan_complete(struct sriov *s, const struct link_info *link, struct pci_vf *vf);
void scan_end(struct sriov *s);
/* An operation of common/manager/manager.h. */
void sriov_read_ahead(void *ctx);
/* Frees all that was saved of earlier looks. */
void scan_fini(struct sriov *s);
