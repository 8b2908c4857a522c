/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The routers and gateways through which a pod's link sends, and whether they answer. */

#include "common/wire/problems.h"

#define MAX_NEXT_HOPS 4 /* of one link; further gateways are not asked */

struct next_hop {
	char *address;
	struct rec_bool is_router; /* of the link's network; otherwise only a route names it */
	struct rec_bool
		answers; /* unset: it was not asked; in a row: it has answered at some time */
	char *mac;       /* of its last answer */
	char *replaces; /* in a row: it has never answered, and has taken the place of this address, which had */
};
struct next_hops {
	struct next_hop *v;
	size_t n;
};
extern const struct rec_desc rec_next_hop;

/* What a row remembers, so that a restart of statd does not end the report of a silent router. */
struct row_routers {
	struct next_hops hops;
	char *proxy_mac; /* of a host that answers ARP for every address; NULL: none is known */
	struct rec_bool
		awaits_verdict; /* the link has a change that no inspection has judged */
};
extern const struct rec_desc rec_row_routers;

/* NULL: the list does not have the address. */
const struct next_hop *next_hop_find(const struct next_hops *hops, const char *address);
/* For a hop of a row: whether its silence is a fault. */
bool next_hop_must_answer(const struct next_hop *hop);
