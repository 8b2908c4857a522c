/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The manager's section of the node's configuration. type.c has its fields. */

#include "common/record/rec.h"

#define STATE_IS_NIC "NIC" /* the field of a function's state that type.c reads, too */

struct sriov_iface {
	char *if_name;
	struct rec_int vf_count;
	struct rec_bool bring_up, any_count;
};

struct sriov_config {
	struct rec_bool enabled;
	/* sysBusPCIDevPath: in spite of its name the root of sysfs; NULL: as the manager was
	 * started */
	char *sysfs_root;
	struct REC_LIST(struct sriov_iface) ifaces;
	struct rec_bool only_ifaces, reset_functions;
	struct strlist nics; /* patterns */
};

/* Whether the child of provision.h must stay. A PF loses its VFs whenever its driver is reloaded, and then needs new ones. */
static inline bool sriov_config_needs_child(const struct sriov_config *c)
{
	LIST_FOR_EACH (const struct sriov_iface, iface, &c->ifaces)
		if (iface->vf_count.v > 0)
			return true;
	return c->reset_functions.v;
}
