/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What a device manager declares of itself, in the file type.c of its directory. The manager and statd both
 * compile it, so statd can check a configuration before any manager is connected; it knows no more of a manager
 * than this. All managers are listed in statd/config/manager_list.c.
 */

#include "common/parameters/parameter.h"
#include "common/wire/api_manager.h"

/* The lists of a pool's filter; statd/config/pool.c says which attribute each is compared with. */
enum filter_list {
	FILTER_DEVICE_MANAGERS, /* compared for every type */
	FILTER_IF_NAMES,
	FILTER_PF_NAMES,
	FILTER_PARENT_IF_NAMES,
	FILTER_PCI_ADDRS,
	FILTER_VENDOR_IDS,
	FILTER_DEVICE_IDS,
	FILTER_DRIVERS,
	FILTER_GROUPS,
	FILTER_MAX
};

enum filter_use {
	FILTER_NEVER, /* a list that is not empty matches no device of this type */
	FILTER_COMPARED,
	FILTER_IGNORED,
};

/* A netlink socket inside the pod's network namespace, which a manager is handed to attach a device. */
enum pod_socket {
	POD_SOCKET_ROUTE,
	POD_SOCKET_GENERIC,
	POD_SOCKET_RDMA, /* beside that of the type, for device.rdma */
	POD_SOCKET_MAX
};

/* A device that parameters are held against. */
struct candidate {
	const struct device *device; /* of the inventory, or an example */
	const char *subject;         /* for messages: "device eth1" */
	enum device_kind kind;       /* with these parameters; manager_fit() sets it */
};

/* The attribute of a device whose VLAN the configuration sets, an int. */
#define ATTRIBUTE_VLAN "vlan"
/* That of an ipvlan interface, a string. */
#define ATTRIBUTE_IPVLAN_MODE "ipvlanMode"
/* The capacity of a shared device that limits what a share sends, in bits per second. */
#define CAPACITY_BANDWIDTH "bandwidth"
/* The capacity of a shared device of which each share takes one. */
#define CAPACITY_INTERFACES "interfaces"

#define FIT_INCOMPLETE 1 /* a parameter is missing, and err names it */

struct manager_type {
	const char *name;    /* in claims, pools and manager.hello, whatever its case */
	const char *program;
	const char *section; /* of deviceManagerConfigs */
	const struct rec_desc *config; /* that section; its field `enabled` is statd's */
	void (*set_defaults)(void *config); /* NULL: it has none */
	/* What an element of the section's list `ifaces` is called in errors; none may have the `ifName` of
	 * another. NULL: it has no such list. */
	const char *iface;
	const char *iface_key; /* in place of `ifName`, or NULL */
	const char *iface_group; /* NULL, or a field with which an element may repeat the key of another */
	enum pod_socket socket;
	bool moves_link; /* into the pod; but for a device that has no link on the host */
	bool has_port; /* the node can change a device's settings from outside its pod, so the watch has it verified */
	bool keeps_record; /* its configuration changes the node, and it undoes that: manager.record */
	enum filter_use filter[FILTER_MAX];
	unsigned kinds; /* enum device_kind: what its devices can be */
	/* NULL if it has one kind. */
	enum device_kind (*kind_of)(const struct device *device, const struct device_config *config);
	/* What the rows of parameters cannot say; it returns as manager_fit() does. NULL: nothing. */
	int (*check)(const struct candidate *candidate, const struct device_config *config, struct err *err);
	/* Adds a device of each sort that a section offers, or that any could if it is NULL, with what kind_of() and
	 * check() read. NULL: all its devices are alike. */
	void (*list_examples)(const void *config, struct device_list *to);
};

/* Whether a device takes these merged parameters: statd, the manager and `statctl check` all ask this. Returns 0, -1 or
 * FIT_INCOMPLETE. The message begins with "parameters". */
[[nodiscard]] int manager_fit(const struct manager_type *manager, struct candidate *candidate,
	const struct device_config *config, struct err *err);
/* For list_examples(): one more device, which has a link. Borrowed. */
struct device *manager_add_example(struct device_list *to);
