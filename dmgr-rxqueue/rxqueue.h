/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "common/manager/inventory/damper.h"
#include "common/manager/manager.h"
#include "common/netdev/ethtool/ethtool_set.h"
#include "dmgr-rxqueue/channels.h"
#include "dmgr-rxqueue/queues.h"
#include "dmgr-rxqueue/rules.h"
#include "dmgr-rxqueue/state.h"
#include "dmgr-rxqueue/type.h"

/* A queue that belongs to a share of its interface's device. */
struct reservation {
	char *device, *share_id;
	char *if_name, *mac; /* of the interface when the claim was prepared; mac may be NULL */
	int ifindex;         /* of the interface when it was looked up last; 0: it is missing */
	bool is_followed;    /* it has been looked up */
	unsigned queue;
	struct flows flows; /* that may have a rule */
	bool in_sandbox;    /* then all of them must have one */
	bool is_leased;     /* the kernel has leased the queue to that sandbox */
	bool has_netkit;    /* the interface with the lease is the manager's, which can create it again */
};

/* The interface of a device when the inventory was made last. */
struct port {
	int ifindex;
	bool has_carrier;
	bool is_withheld; /* a reserved queue gets other traffic, or that is not known */
	struct damper carrier;
	struct nic nic;
};

struct rxqueue {
	struct manager_host host;
	struct queues queues;
	struct nl_family ethtool; /* id 0: the kernel lacks it, and no interface is offered */
	struct rxqueue_config config; /* own copy */
	struct REC_LIST(struct reservation) reservations;
	struct REC_LIST(struct port) ports;
	bool lacks_link; /* an interface of the configuration or of a reservation is missing */
	int links_fd;    /* reports changes of links */
	int channels_fd; /* and of their queues and RSS tables */
	int sys_fd;      /* sysfs */
	int io_uring_fd; /* the sysctl kernel.io_uring_disabled; -1: the kernel lacks it */
};

extern const struct manager_ops rxqueue_ops; /* ctx is a struct rxqueue */
void rxqueue_fini(struct rxqueue *r);
extern const struct privileges rxqueue_privileges;

/* if_name is borrowed. */
static inline struct ethtool_link rxqueue_ethtool(struct rxqueue *r, const char *if_name)
{
	return (struct ethtool_link){.nl = &r->queues.nl, .family = r->ethtool.id, .name = if_name};
}
