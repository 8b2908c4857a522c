/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What a link and its node remember of routers and gateways. A host that has answered and is silent now is a fault, and so is a
 * silent one that has replaced such a host. One that has never answered is no fault, unless it answers the node.
 *
 * Pure functions of records.
 */

#include "common/wire/api_diagnosis.h"
#include "statd/addresses/known_routers.h"

/* The silence of a link that cannot send says nothing about its routers. */
bool link_can_send(const struct link_findings *found);
/* Also true for a hop that is not in the list: the kernel has dropped its route. */
bool next_hop_is_silent(const struct next_hops *asked, const char *address);

/* Makes the hops of the row's copy those of the findings, and keeps what it knows of each. */
void routers_remember(struct alloc_row *row, const struct link_findings *found);
/* The node forgets an ARP proxy after ten minutes, but the watch keeps meeting it. mac may be NULL. */
void routers_remember_proxy(struct alloc_row *row, const char *mac);
/* Whether the row has a hop that has never answered, and has replaced none that had. */
bool routers_have_unknown(const struct alloc_row *row);
/* The next hops that the row remembers; never NULL. */
const struct next_hops *routers_hops(const struct alloc_row *row);

/* Gives the row's hops that have never answered it what the node knows of them. */
void routers_recall(struct alloc_row *row, const struct link_findings *found,
	const struct known_routers *known);
/* Adds the hops that answer now, and new ones that have replaced such a hop, to the node's list. Returns whether that has
 * changed. */
bool routers_make_known(const struct alloc_row *row, const struct link_findings *found,
	struct known_routers *known);
/* Call this for a verdict that is not pending. Marks the network's own hops that are a mistake (struct known_router), and returns
 * whether the list has changed. asked has the results for the link's hops and for those that they replace. A hop in
 * heard_by_others is no mistake. */
bool routers_blame(const struct alloc_row *row, const struct next_hops *asked,
	const struct strlist *heard_by_others, struct known_routers *known);
/* The caller frees the text. */
char *routers_describe_replacement(const char *noun, const char *address, const char *replaced);
/* Whether the link's router, or the one that it replaces, has answered on this network. */
bool routers_confirm_subnet(const struct alloc_row *row, const struct link_findings *found);

/* Whether a change may give the link other next hops. change may be NULL. */
bool routers_may_change(const struct link_change *change);
/* Call this when the row's copy gets a change, before that is in the kernel. Its record then lets a new statd find out
 * what the change has done. */
void routers_see_change(struct alloc_row *row);
/* Call this for a verdict that is not pending. */
void routers_end_change(struct alloc_row *row);
bool routers_await_verdict(const struct alloc_row *row);
