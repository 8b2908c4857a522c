/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "common/wire/manager_type.h"

#define CHILD_MAX_COUNT  4096 /* of a node: DEVICE_LIST_MAX_DEVICES */
#define CHILD_LABEL_SIZE 16   /* IFNAMSIZ */

enum child_type { CHILD_MACVLAN, CHILD_IPVLAN, CHILD_VLAN };
extern const char *const child_type_names[]; /* also the kernel's kinds of links */

/* Those of macvlan, then those of ipvlan as in enum ipvlan_layer. */
enum child_mode {
	MODE_PRIVATE,
	MODE_VEPA,
	MODE_BRIDGE,
	MODE_PASSTHRU,
	MODE_SOURCE,
	MODE_L2,
	MODE_L3,
	MODE_L3S,
};
extern const char *const child_mode_names[];

#define CHILD_MAX_SOURCES 64

struct macvlan_iface {
	char *parent;
	struct rec_int count;
	struct REC_ENUM_OF(
		enum child_type) type; /* unset: that of the mode, or else the claim's choice */
	struct REC_ENUM_OF(enum child_mode) mode;
	struct strlist sources;
	struct rec_bool shared;
	char *bandwidth; /* NULL: the speed of the parent's link */
	struct rec_bool host_access;
};

struct macvlan_config {
	struct rec_bool enabled;
	struct REC_LIST(struct macvlan_iface) ifaces;
};

extern const struct manager_type manager_macvlan;

enum child_type child_type_of_mode(enum child_mode mode);
/* What the names of a parent's devices begin with: "eth0.100" -> "eth0-100". */
void child_label(const char *parent, char out[static CHILD_LABEL_SIZE]);
