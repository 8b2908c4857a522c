/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What the claims of some namespaces may do with the devices of a pool. Pure functions of records.
 *
 * A list that is absent allows everything, and an empty one nothing. Parameters are named by their
 * paths of one or two names, "vlan" or "vf.trust", in any case.
 */

#include "common/record/rec.h"

#define POOL_MAX_LIMITS 1024

struct limit {
	struct strlist namespaces; /* absent: those that no other entry names */
	struct strlist vlans;      /* "100", "200-299" */
	struct strlist address_pools, subnets;
	struct strlist parameters; /* that a claim may set */
	struct strlist final;      /* that it may not */
};
extern const struct rec_desc rec_limit;

struct limits {
	struct limit *v;
	size_t n;
};

/* Fails if two entries are for one namespace. */
[[nodiscard]] int limits_check_unique(const struct limits *limits, struct err *err);
/* The entry for this namespace; NULL: there is none. */
const struct limit *limits_find(const struct limits *limits, const char *namespace);

/* The list of this name, which must exist. */
const struct strlist *limit_list(const struct limit *limit, const char *name);
/* Of an element of vlans. False: it is malformed. */
bool limit_parse_vlans(const char *text, unsigned *ret_first, unsigned *ret_last);
/* addressPools and subnets are one limit: otherwise each would be the way round the other. */
bool limit_has_addresses(const struct limit *limit);

/* Whether the path is in the list, or below one that is. */
bool parameter_is_in(const struct strlist *paths, const char *path);
/* The main paths of `parameters`, and of `final`. What is final is so in each spelling: "vf"
 * includes "vlan", because of vf.vlan. */
void limit_allowed(const struct limit *limit, struct strlist *ret);
void limit_final(const struct limit *limit, struct strlist *ret);
