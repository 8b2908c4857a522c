/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "common/wire/manager_type.h"

#define CHILD_MAX_COUNT  4096       /* of a node: DEVICE_LIST_MAX_DEVICES */
#define CHILD_LABEL_SIZE 41         /* of a group; a parent's is shorter */
#define PARENT_DEFAULT   "@default" /* the interface of the default route */

enum child_type { CHILD_MACVLAN, CHILD_IPVLAN, CHILD_VLAN, CHILD_BRIDGE };
extern const char *const child_type_names[];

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
	char *parent; /* with a group also a pattern, a MAC address or PARENT_DEFAULT */
	char *group;  /* NULL: the devices are named after the parent */
	struct rec_int vlan;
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

struct child_state {
	char *parent; /* a name, whatever the configuration has */
	char *group;
	struct rec_int vlan; /* that a VLAN interface has, or that another child is in */
	char *if_name;       /* in the pod, unless the claim has another */
	/* as in struct macvlan_iface; of a prepared child both are set, but only macvlan and ipvlan have a mode */
	struct REC_ENUM_OF(enum child_type) type;
	struct REC_ENUM_OF(enum child_mode) mode;
	struct strlist sources;
	char *parent_device;
	struct rec_bool host_access;
	struct rec_bool
		is_parent_given; /* by its group: it says nothing about the default route */
	/* of a prepared child */
	struct rec_int ifindex; /* in a pod, if it is free there */
	char *mac;              /* NULL: the parent's */
	struct REC_ENUM_OF(enum ipvlan_flag) flag;
	struct rec_bool on_node_vlan; /* the node makes the VLAN interface below it */
	char *rdma, *rdma_function;   /* the parent's RDMA device, and its PCI address */
	struct rec_int gid_index;     /* of its address in the pod */
	struct rec_int rate;          /* bits per second that it may send */
};
extern const struct rec_desc rec_child_state;

/* For is_parent_given. iface may be NULL. */
struct rec_bool iface_gives_parent(const struct macvlan_iface *iface);
/* As the inventory has it, without its name. It borrows from iface. */
struct child_state child_state_of(const struct macvlan_iface *iface);
/* Whether it is a macvlan or ipvlan on top of a VLAN interface of its parent. */
bool child_is_on_vlan(const struct child_state *s);
/* What its device is named after: the group, or else the parent. */
const char *child_family(const struct child_state *s);
/* The number of children that pods can have at a time. */
int64_t iface_count(const struct macvlan_iface *iface);
/* Whether the parent is given by its name. */
bool iface_names_parent(const struct macvlan_iface *iface);
/* Sets type, mode, flag and VLAN as the claim has them, or else to their defaults. Returns as manager_fit() does. */
[[nodiscard]] int child_choose(
	struct child_state *s, const struct device_config *config, struct err *err);
/* Refuses parameters that a child of this type and mode cannot have. */
[[nodiscard]] int child_check_options(
	const struct child_state *s, const struct device_config *config, struct err *err);

extern const struct manager_type manager_macvlan;

/* The kernel's kind of the link in the pod. */
const char *child_kind(enum child_type type);
bool child_type_has_modes(enum child_type type);
enum child_type child_type_of_mode(enum child_mode mode);
/* What the names of a family's devices begin with: "eth0.100" -> "eth0-100". */
void child_label(const char *family, char out[static CHILD_LABEL_SIZE]);
