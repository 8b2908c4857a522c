/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Holds the parameters of a device against the limits of its pool (statd/config/limits.h).
 *
 * VLAN and addresses are limited whether the class or the claim sets them, because a tenant chooses
 * the class, too. `parameters` and `final` limit only the claim.
 */

#include "statd/plan/claim_fit.h"

/* How a value of one form is limited. */
struct value_limit {
	const char *list; /* of an entry, which decides on it; NULL: the value is not limited */
	const char *what; /* for the policy's message; NULL: the parameter's name */
	/* Fills err with what is outside the entry. */
	int (*check)(const struct limit *limit, const void *value, struct err *err);
	/* The same in CEL, for a value v as it is written and the entry r.e: true if it is outside. */
	const char *is_outside;
};
extern const struct value_limit value_limits[LIMIT_MAX];

/* An entry in the policy is a list of these texts. Lists have spaces between their elements, and are * if absent. */
#define CEL_INDEX         "r.e[0]"
#define CEL_VLANS         "r.e[1]" /* 100-100 200-299 */
#define CEL_SUBNETS       "r.e[2]" /* absent only if the address pools are, too */
#define CEL_PARAMETERS    "r.e[3]"
#define CEL_FINAL         "r.e[4]"
#define CEL_CLASSES       "r.e[5]" /* whose own value is outside: PATH=CLASS */
#define CEL_ADDRESS_POOLS "r.e[6]" /* /red/blue/: a name may have any other character */
#define CEL_ENTRY_FIELDS  "7"

/* Whether the value of a parameter is within the entry. */
bool limit_allows(const struct limit *limit, const struct parameter_at *at);

/* The main paths of what the row's claim sets. */
void row_list_own(const struct alloc_row *row, struct strlist *to);
bool row_claim_sets(const struct alloc_row *row, const char *path);

struct limits_use {
	const char *namespace;
	const struct device_config *config; /* of class and claim together */
	const struct strlist *own;          /* main paths of what the claim sets */
	bool lacks_class;                   /* config may be incomplete */
	bool is_child;                      /* of an interface of the host; false if unknown */
};

/* ERR_INVALID with a message that begins with "parameters", and names the limit. */
[[nodiscard]] int limits_check(
	const struct pool *pool, const struct limits_use *use, struct err *err);
/* The same of a device that is prepared. */
[[nodiscard]] int limits_check_row(
	const struct pool_list *pools, const struct alloc_row *row, struct err *err);

/* Limits bind the device, not only what a claim says. Under `vlans` a VF without the parameter leaves the VLAN that it
 * was in. pool may be NULL. */
void limits_bind_port(const struct pool *pool, const char *namespace,
	const struct candidate *device, struct device_config *config);
/* Gives parameters without a VLAN the one that the configuration gives the device, so that limits and conflicts of
 * addresses are judged by the VLAN that it is in. */
void limits_bind_vlan(const struct device *device, struct device_config *config);
/* The same without a node: by an example whose VLAN the limit allows, if there is one. limit may be NULL. */
void limits_bind_example(const struct limit *limit, const struct examples *examples,
	struct device_config *config);
/* Whether the interface of the row must take no address from a router. */
bool limits_refuse_routers(const struct pool_list *pools, const struct alloc_row *row);
