/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What a claim may not do unless an entry of its pool's limits allows it: undo the VLAN or a setting of a VF that the
 * administrator has written, take another network's addresses or a vendor's MAC address, or make its pod a router.
 * claim_limits.h has what limits forbid beyond that. Commands are root's, so their claims are not checked.
 */

#include "statd/claims/claim.h"
#include "statd/config/config.h"

struct final_use {
	const char *namespace;
	const struct device_config *config; /* of pool, class and claim together */
	const struct device_config *given;  /* of pool and class */
	const struct strlist *own;          /* main paths of what the claim sets */
	bool has_foreign_addresses;         /* address_pool_is_foreign() of config's */
};

/* ERR_INVALID with a message that begins with "parameters", and says which limit would allow the claim. pool may be NULL. */
[[nodiscard]] int final_check(
	const struct pool *pool, const struct final_use *use, struct err *err);
/* The same of a device that is prepared. Its class is not known any more, so only the pool's parameters count as given. */
[[nodiscard]] int final_check_row(
	const struct node_config_spec *spec, const struct alloc_row *row, struct err *err);

/* Whether the address pool of this name has the addresses of another network or pool. name may be NULL. */
bool address_pool_is_foreign(
	const struct pool_list *pools, const struct pool *own, const char *name);

/* Whether this static address is refused if another host has it. Limits may grant it, and a dummy link takes nothing from others. */
bool row_must_have_free_address(const struct node_config_spec *spec,
	const struct alloc_row *row, const struct ip_prefix *address);
/* Whether the row's claim has chosen its MAC address, and no limit lets it have any one. */
bool row_must_have_free_mac(const struct node_config_spec *spec, const struct alloc_row *row);
