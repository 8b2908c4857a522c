/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Turns what was observed of one device into checks. A check is good only if its subject was looked at. The pod's
 * configuration chooses the words and the cure of a fault, and never makes a check good.
 */

#include "common/record/check.h"
#include "common/wire/api_query.h"
#include "statctl/diagnosis/diagnose_peer.h"
#include "statctl/diagnosis/report.h"
#include "statctl/diagnosis/silence.h"
#include "statd/config/title.h"

struct diagnosis {
	const struct alloc_row *row;
	const struct pool_status *pool;  /* may be NULL */
	const struct device_row *device; /* likewise */
	struct title pool_title;         /* also of a pool that was removed */
	bool has_dhcp_client;            /* ipam-dhcp is connected */
	const struct diagnosed_peer *peer;
	bool is_peer_on_node;  /* a device of this node has the peer's address */
	bool shows_connection; /* of the pod's devices, this one reports on the connection */
	struct link_findings found;
	bool is_inspected;     /* found is set */
	bool has_no_interface; /* netclaim puts no link of the device into the pod */
	struct device_report *report;
};

/* device_checks.c: all checks, from the cable up. */
void check_device(const struct diagnosis *d);

/* connection_checks.c: the routes, filters and server of the connection with the peer. */
void check_connection(const struct diagnosis *d);

static inline bool has_difference(const struct diagnosis *d, enum pod_part part)
{
	const struct differences *list = part >= PART_SYSCTLS && d->found.netns
						 ? &d->found.netns->differences
						 : &d->found.differences;

	LIST_FOR_EACH (const struct difference, difference, list)
		if (difference->part.v == part)
			return true;
	return false;
}

/* For a host at this address that does not answer the pod's ARP or neighbor discovery. */
static inline struct silence_facts silence_facts_of(
	const struct diagnosis *d, const char *address, bool is_router)
{
	const struct link_findings *f = &d->found;
	const bool has_node_asked = is_router && f->router_answers_node.set;
	const bool is_vlan_of_node = alloc_row_host_vlan(d->row) != 0;

	return (struct silence_facts){.is_router = is_router,
		.answers_node = has_node_asked && f->router_answers_node.v,
		.ignores_node = has_node_asked && !f->router_answers_node.v,
		.is_on_bridge = alloc_row_is_on_bridge(d->row),
		.is_stp_blocked = f->is_stp_blocked.v,
		.lacks_uplink = f->lacks_uplink.v,
		.shares_mac = d->row->prepared->shares_mac.v,
		.has_vlan = is_vlan_of_node || (d->row->config && d->row->config->vlan.v),
		.is_vlan_of_node = is_vlan_of_node,
		.is_outside_subnet = f->other_subnet && !f->is_bridged.v && !d->row->leased &&
				     is_ipv6(f->other_subnet) == is_ipv6(address)};
}

/* Whether the connection's packets have to pass this device. */
static inline bool carries_connection(const struct diagnosis *d)
{
	const struct way *out = d->found.ways ? d->found.ways->out : NULL;

	return d->peer->is_client || (out && out->link && out->role.v == ROLE_OWN);
}
