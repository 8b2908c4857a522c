/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The common part of all device managers.
 *
 * It connects to statd, registers the manager, receives the manager's section of the
 * configuration, restores the devices that were prepared before a restart, reports the
 * inventory, and then serves the device.* methods, one at a time. A manager's directory
 * implements the operations of struct manager_ops. An operation may block for as long as the
 * kernel needs, because the process does nothing else.
 */

#include <uv.h>

#include "common/base/daemon.h"
#include "common/base/log.h"
#include "common/base/privileges.h"
#include "common/manager/link/link_move.h"
#include "common/manager/checks/link_watch.h"
#include "common/manager/node/node_net.h"
#include "common/manager/inventory/prepared.h"
#include "common/manager/checks/router_watch.h"
#include "common/manager/inventory/suspects.h"
#include "common/netdev/links/nl_far_child.h"
#include "common/wire/manager_type.h"

/* The open descriptors and state of the common part, valid from before open() until the process
 * ends. */
struct manager_host {
	struct nl nl; /* rtnetlink in the host's network namespace */
	struct nl generic; /* generic netlink there; only of a manager that moves links */
	int netns_fd; /* that namespace */
	int wake_fd;  /* epoll(7) for the descriptors of manager_watch(); -1: there are none */
	struct node_net net; /* only of a manager that moves links */
	struct far_addresses far_addresses[2]; /* for link_ask_on_host() */
	struct prepared *prepared; /* NULL unless uses_prepared */
	struct suspects suspects;  /* reported after each operation, woken() and discover() */
	struct strlist appeared;   /* likewise: devices whose links have returned to the host, unless the manager moved them */
	struct link_watches watches;
	struct router_watches router_watches;
	struct strlist noted;      /* notes of the last inventory */
	bool offers_physical;      /* a pool offers physical functions */
	bool inherits;             /* a pool has addressing: Inherit */
	bool binds;                /* a pool lets functions be bound to another driver, or anew for a GUID */
	bool plans;                /* it serves `statctl plan`, and changes nothing on the host */
	struct packed *record;     /* as statd has it; NULL: none */
	struct packed *new_record; /* of MANAGER_RECORD_FIRST; NULL: none */
	bool is_changed;           /* an operation may set it: the inventory must be read again */
};

struct manager_ops;

/* The device of one allocation, the argument of most operations. */
struct manager_device {
	const struct manager_ops *ops;
	struct manager_host *host;
	const struct device_alloc *alloc;
	const char *name;
	void *state; /* decoded and checked; the operation may change it */
	char mark[LINK_MARK_SIZE]; /* the alias of its link */
	bool reads_anew;  /* verify must not use what it has read earlier */
	bool is_prepared; /* according to statd; false unless uses_prepared */
	int pod_socket;   /* for attach and detach: a netlink socket in the pod, of the family that
			   * the type declares */
	char *note;       /* setup and recover may set it: what the pod will lack. stand_in: what it could not try */
	/* attach may set it: the parent's MTU when the link's MTU was last set. If it is unset, the MTU
	 * in the allocation's view is used instead. */
	struct rec_int fitted_mtu;
};

/* The MTU of a link's parent: now, and its extremes since the link's own MTU was last set. Unset: unknown. */
struct parent_mtu {
	struct rec_int now, lowest, highest;
};

/* A virtual link that is created on the host for a claim. It has the device's name. */
struct made_link {
	const char *kind;
	int ifindex; /* 0: unknown */
};

/* setup, recover, rdma, detach and free may return this, with what they wait for in err. statd records the device, and
 * repeats the call. Other calls are served in between. */
#define MANAGER_UNFINISHED 2

/* discover() may return this, after it has set host->new_record. Its inventory is dropped, and it is called again when
 * statd has stored the record. */
#define MANAGER_RECORD_FIRST 2

/* Writes the result to *ret, which is zeroed. */
typedef int manager_device_op(
	void *ctx, struct manager_device *d, struct device *ret, struct err *err);

struct manager_ops {
	const struct manager_type *type;
	/* Whether the program has the option --sysfs-root. */
	bool reads_sysfs;
	/* Whether the common part stores the prepared devices in host->prepared, for a discover()
	 * that cannot see devices while they are in pods. */
	bool uses_prepared;
	/* Called once, before the process is confined: opens the descriptors that the manager needs
	 * later. sysfs_root is NULL unless reads_sysfs; it stays valid. NULL: nothing to open. */
	int (*open)(void *ctx, const char *sysfs_root, struct err *err);
	/* NULL, or called once when the process is confined, before it connects to statd: reads what
	 * the first discover() needs, while statd is still starting. */
	void (*read_ahead)(void *ctx);
	/* config is the record that the type declares, borrowed. Called again after each connection
	 * to statd, and when the configuration changes; prepared devices stay as they are. After a
	 * failure the earlier configuration stays. Returns 1 if the process must start anew to
	 * apply it. */
	int (*configure)(void *ctx, const void *config, struct err *err);
	/* NULL, or forgets the prepared devices: restore() is called for each of them next. */
	void (*forget)(void *ctx);
	/* Writes the complete inventory to *ret, which is zeroed. Returns 1 if it is incomplete;
	 * then discover() is called again a little later. */
	int (*discover)(void *ctx, struct device_list *ret, struct err *err);
	/* NULL if the manager does not call manager_watch(). Reads from those descriptors, and
	 * returns whether discover() must be called. */
	bool (*woken)(void *ctx);
	/* NULL, or called after each operation that may have moved the device's link. */
	void (*settle)(void *ctx, const char *device);

	/* The record of a device's state, and a check that a state belongs to the device of this
	 * name. */
	const struct rec_desc *state;
	int (*check_state)(const void *state, const char *device, struct err *err);

	/* Rebuilds a prepared device from its stored state. Changes nothing in the kernel. */
	manager_device_op *restore;
	/* NULL if no device needs it. Returns the device with the settings that setup() will
	 * change, in its state; setup() receives this state and must keep it. Changes nothing in
	 * the kernel. */
	manager_device_op *observe;
	manager_device_op *setup;
	manager_device_op *recover;
	/* Returns 1 if the device is free and tidy() must be called. */
	int (*free)(void *ctx, struct manager_device *d, struct err *err);
	/* NULL if free() never returns 1. Does the work that the answer to device.free need not
	 * wait for. Called shortly after free(), again after a failure, before the process ends,
	 * and before each search for leftovers, so it also completes the work of a killed process. */
	int (*tidy)(void *ctx, struct err *err);
	/* For a manager that creates links for claims: returns the link of the device. The next
	 * three operations are then those of common/manager/link_made.h. */
	struct made_link (*made_link)(void *ctx, const struct manager_device *d);
	/* ERR_NOT_FOUND: the link is not on the host, and the namespace has no link with this
	 * allocation's mark. After any failure a moved link is back on the host with its earlier
	 * settings. Needs POD_SOCKET_ROUTE for ends->pod. */
	int (*attach)(void *ctx, struct manager_device *d, const struct device_attach *a,
		const struct link_ends *ends, struct device_attach_result *ret,
		struct err *err);
	/* NULL if no network has such devices. Refuses what setup() and attach() would refuse on the host, but changes nothing
	 * there. Then creates a link like the device's in the empty namespace of ends->pod: link_stand_in.h. Returns 1 if no link
	 * can stand in for it. */
	int (*stand_in)(void *ctx, struct manager_device *d, const char *if_name, const struct link_ends *ends, struct err *err);
	/* NULL if no device is in a VLAN by itself. Creates the link of struct lan_probe in that namespace, and brings it up. tidy() must
	 * follow its end. */
	int (*lan_probe)(void *ctx, struct manager_device *d, const struct device_attach *a, const struct link_ends *ends, struct err *err);
	/* NULL if no device has an RDMA device. Gives it to the pod; pod is an RDMA socket there. Returns the
	 * prepared device. Can be repeated. */
	int (*rdma)(void *ctx, struct manager_device *d, const struct device_rdma *request,
		struct nl *pod, int pod_netns_fd, struct device *ret, struct err *err);
	/* Set together with rdma(). Returns the directory of the allocation's RDMA device below sysfs, open, or -1. */
	int (*open_rdma)(void *ctx, const struct manager_device *d, struct err *err);
	/* Returns 1 if the link is no longer in the namespace and will not return to the host.
	 * ERR_BUSY: it is neither in the namespace nor on the host, but will return. */
	int (*detach)(void *ctx, struct manager_device *d, const struct device_attach *a,
		const struct link_ends *ends, struct err *err);
	/* NULL if no device has files of VFIO or RDMA. Returns the manager's descriptor of the root of sysfs. */
	int (*sysfs)(void *ctx);
	/* Called when the sandbox of a prepared device has ended and no process has a descriptor of
	 * its namespace. Restores a link that the kernel has returned to the host, and marks it
	 * again, whatever the pod has changed. The link belongs to this allocation even if its
	 * alias differs. Returns 0 also if the device no longer exists; 1 if the link is not on the
	 * host and was deleted with its namespace. ERR_BUSY: the link is still in a namespace. Can
	 * be repeated. */
	int (*reclaim)(void *ctx, struct manager_device *d, struct err *err);
	/* NULL if no device can be lost. Compares an allocation with the kernel, and changes nothing there. Called for the devices in
	 * host->suspects, and after restore(). A read that fails is a failure, not a verdict. */
	int (*verify)(void *ctx, struct manager_device *d, struct device_verdict *ret, struct err *err);
	/* NULL if verify() compares no port. Gives the port its claim's settings again, and leaves the device in its pod. *ret,
	 * which is zeroed, gets how the port had differed. */
	int (*mend)(void *ctx, struct manager_device *d, struct port_state *ret, struct err *err);
	/* NULL, or returns a hash of what else the device's link in its pod depends on, and sets the MTU of its parent. The
	 * manager suspects the device when these change: link_view.h. */
	uint64_t (*view)(void *ctx, const struct manager_device *d, struct parent_mtu *ret_mtu);
	/* NULL, or returns whether the kernel gives the link each new MTU of its parent, also a higher one. */
	bool (*takes_parents_mtu)(const struct manager_device *d);
	/* NULL if the manager marks no links. Called for a link on the host with the mark of an unknown claim. Returns whether it is a
	 * device of this manager; then *ret, which is zeroed, is a device that free() can free. */
	bool (*leftover)(void *ctx, const struct link_info *link, const char *device,
		struct device *ret);
	/* NULL if no device has one. Writes the name of the host's link whose network the device is in, apart from a
	 * VLAN: the parent of a child, the physical function of a VF. Returns false if there is none. */
	bool (*uplink)(void *ctx, const struct manager_device *d, char out[static IFNAMSIZ]);
	/* NULL if no device has a port that counts its traffic. Fills ret[i] for each device of the request
	 * that has no link. */
	void (*count_ports)(void *ctx, const struct device_count *request, struct device_traffic *ret);
};

/* The main function of a manager: parses the common options, then starts and runs it. host is a
 * member of ctx. */
int manager_main(const struct manager_ops *ops, void *ctx, struct manager_host *host,
	const struct privileges *privileges, const char *summary, int argc, char **argv);

/* The default of --sysfs-root. */
const char *manager_default_sysfs_root(void);

/* --- for the common part itself, and tests of managers ------------------------------------- */

/* ret is zeroed, also after a failure. */
[[nodiscard]] int manager_state_open(const struct manager_ops *ops, const struct device *device, void *ret,
	struct err *err);

/* Call manager_device_close() for *ret, also after a failure. */
[[nodiscard]] int manager_device_open(const struct manager_ops *ops, struct manager_host *host,
	const struct device_alloc *a, struct manager_device *ret, struct err *err);
void manager_device_close(struct manager_device *d);
#define cleanup_manager_device __attribute__((cleanup(manager_device_close)))

/* Decodes the device's state, runs one operation and frees the state. */
[[nodiscard]] int manager_device_run(const struct manager_ops *ops, void *ctx, struct manager_host *host,
	const struct device_alloc *a, manager_device_op *op, struct device *ret,
	struct err *err);

/* Finds the devices of this manager in the kernel that have the mark of a claim which is not in
 * claim_uids. *ret is zeroed. */
[[nodiscard]] int manager_find_leftovers(const struct manager_ops *ops, void *ctx, struct manager_host *host,
	const struct strlist *claim_uids, struct device_audit_result *ret, struct err *err);

/* --- for managers ------------------------------------------------------------------------- */

/* For open(): has woken() called whenever fd is readable. If fd is -1, opening it has failed: returns -1 and keeps err. */
[[nodiscard]] int manager_watch(struct manager_host *host, int fd, struct err *err);

/* Adds a note for the operator to an inventory. Logs it unless the last inventory had the same
 * note. */
void manager_note(struct manager_host *host, struct device_list *inventory,
	enum log_level level, const char *text);
/* The same for a part of the configuration that is not in effect: the node then does not report it as applied. */
void manager_lack(struct manager_host *host, struct device_list *inventory,
	enum log_level level, struct lack_key key, const char *text);
/* Logs that free() does not change the link, because it does not belong to this claim. */
void manager_leave_alone(const struct manager_device *d, const struct link_info *link);
