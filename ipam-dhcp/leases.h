/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The leases of this node, one for each device that statd names. This process stores nothing: after a restart, statd
 * passes back the address, the terms and the remaining time of each lease.
 */

#include "common/wire/rpc.h"
#include "ipam-dhcp/session.h"

struct device_lease;

struct leases {
	uv_loop_t *loop;
	struct device_lease *list;
	/* The lease of an address in use has ended, or is granted again. */
	void (*changed)(void *ctx, const struct address_lost *news);
	void *ctx;
};

/* Each answers the call, and takes the packet socket in *fd. Get an address: while the device is prepared. */
void leases_take(struct leases *l, const struct address_device *request, int *fd, struct rpc_call *call);
/* Keep its lease: while the device is in a pod. */
void leases_renew(struct leases *l, const struct address_leased *request, int *fd, struct rpc_call *call);
/* End its lease: the device is to be freed. */
void leases_release(struct leases *l, const struct address_leased *request, int *fd, struct rpc_call *call);
/* Forgets devices that are not in use. Their leases end by themselves. */
void leases_keep(struct leases *l, const struct address_keep *keep);
/* statd has gone, and with it what it knows of the pods' namespaces. An open socket would keep one alive from which a
 * link is to return, so all are closed; the next statd passes new ones. */
void leases_pause(struct leases *l);
void leases_close(struct leases *l);
