/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The state of an interface whose receive queues are offered, which statd keeps and the claim's status has, and the
 * device that it describes. */

#include <jansson.h>

#include "common/netdev/sysfs/pci_function.h"
#include "common/netdev/adapter/uplink.h"
#include "common/wire/api_device.h"

#define RXQUEUE_CAPACITY "rxQueues"

/* The state as the Cilium Network Driver writes it. */
struct rxqueue_state {
	char *if_name, *mac;
	struct rec_int mtu, n_queues;
	json_t *reserved; /* the queues of the device, the first to be given away first */
	/* of a prepared share */
	struct rec_bool prepared;
	char *share_id, *pod_if_name;
	struct rec_int queue, virtual_queue;
};
extern const struct rec_desc rec_rxqueue_state;

/* The adapter and port behind the interface. */
struct nic {
	struct pci_function function;
	struct uplink uplink;
	bool can_lease, can_steer, can_split;
	bool is_split;     /* headers, by the configuration */
	bool is_dedicated; /* the queues of claims are known to get no other traffic */
};

/* As manager_ops.check_state. */
[[nodiscard]] int rxqueue_check_state(const void *state, const char *device, struct err *err);
/* nic is NULL if the interface is missing; its attributes are then, too. */
void rxqueue_make_device(const struct rxqueue_state *s, const struct nic *nic, struct device *ret);
