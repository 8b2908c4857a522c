/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The warnings of `check` about static addresses and routes: parameters that a node accepts, and that probably
 * do not do what their author wants. Each is a text "FILE:LINE: MESSAGE".
 */

#include "statd/plan/examine.h"
#include "statd/config/address_pool.h"

/* What the files have. Zeroed, it is empty. */
struct address_warnings {
	json_t *gateways;      /* address -> the name of its address pool */
	struct ip_set subnets; /* of all ranges */
	json_t *claimed;       /* VLAN and address -> the first ResourceClaim that has it */
};

/* Adds the gateways of a configuration. All configurations come before the first object. */
void address_warnings_add_pools(
	struct address_warnings *w, const struct node_config_spec *spec);
/* Appends the warnings of a claim, template or class that is accepted, and remembers its addresses.
 * namespace: of an object that names none. */
void address_warnings_find(struct address_warnings *w, const struct doc *doc,
	const char *namespace, const struct examined *examined, struct strlist *to);
void address_warnings_fini(struct address_warnings *w);
