/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The routers and gateways that have answered pods of this node. The list outlasts these pods and a boot, so that a new pod on
 * a dead network is reported, too. A node keeps it in its NodeConfig's status, and a host in a file of the claims directory.
 */

#include "statd/config/config.h"

#define KNOWN_ROUTERS_FILE ".routers.json" /* no release takes a hidden file for a claim */
#define MAX_KNOWN_ROUTERS  256
/* The gateways that the tenants of one pool choose must not fill the list. */
#define MAX_POOL_ROUTERS   16

struct known_router {
	char *pool;
	struct rec_int vlan; /* unset if the pod has none, or that of its network */
	char *address;
	char *replaces; /* it has never answered, and has taken the place of this address, which had */
	struct rec_bool
		is_router; /* the last router of its subnet that has answered the network */
	/* The configuration names it, and it is silent for a pod that still hears the address which it replaces. This is the
	 * proof that a change has cut pods off. It belongs to the network, so it outlasts these pods. */
	struct rec_bool is_mistake;
	char *heard_by; /* the way by which it has last answered a trial: statd/offer/reach.h */
};

struct known_routers {
	struct REC_LIST(struct known_router) entries;
};

void known_routers_fini(struct known_routers *list);
#define cleanup_known_routers __attribute__((cleanup(known_routers_fini)))

/* The entry with the pool, VLAN and address of `like`, or NULL. */
const struct known_router *known_routers_find(
	const struct known_routers *list, const struct known_router *like);
/* Copies the entry into the list, and returns whether that has changed. Beyond the limits, only a router or a mistake is
 * added, in place of another entry of its pool. */
bool known_routers_set(struct known_routers *list, const struct known_router *entry);
/* Removes the entries of other pools, and the mistakes that the configuration no longer has. */
void known_routers_keep(struct known_routers *list, const struct node_config_spec *spec);

/* Returns a new array, or NULL for an empty list. */
json_t *known_routers_encode(const struct known_routers *list);
/* Adds those of such an array that the list lacks. array may be NULL. A failure adds nothing. */
[[nodiscard]] int known_routers_decode(
	struct known_routers *list, const json_t *array, struct err *err);

/* The same for the file. A missing file is no failure. */
[[nodiscard]] int known_routers_load(struct known_routers *list, int dir_fd, struct err *err);
[[nodiscard]] int known_routers_save(
	const struct known_routers *list, int dir_fd, struct err *err);
