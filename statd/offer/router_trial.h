/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Asks a network's routers by the way that a new pod would take, without a pod and without an address.
 *
 * The parent itself asks for an untagged network, so the LAN sees no new MAC address. A macvlan or ipvlan in a VLAN gets a temporary
 * child in an empty namespace, because the VLAN interface below it drops the node's own frames.
 */

#include "statd/node/node.h"

enum trial_result {
	TRIAL_NONE, /* nothing could be asked */
	TRIAL_HEARD,
	TRIAL_SILENT,
};
typedef void trial_done(void *ctx, enum trial_result result);

bool router_trial_is_possible(const struct network *network);

/* Asks up to n_tries times, until one router answers. Returns NULL if the network has no device on the node. Otherwise done is called
 * once, and never during this call. The arguments are copied. */
struct router_trial *router_trial_start(struct statd *s, const struct network *network,
	const struct strlist *routers, unsigned n_tries, trial_done *done, void *ctx);
/* Frees the trial without calling done. trial may be NULL. */
void router_trial_cancel(struct router_trial *trial);
