/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The protections of a network or pool are ingress and egress, also in its parameters, antiSpoofing,
 * macSpoofCheck and limits. A return to an older spec must not loosen them.
 */

#include <jansson.h>

#include "common/base/util.h"

/* Each element reads like "ingress of network lan". */
struct protections {
	struct strlist kept; /* the result has the newer value */
	struct strlist
		unkept; /* the result has the older value, because the newer one would make it invalid */
};

typedef bool spec_is_valid_fn(const void *ctx, const json_t *spec);

/* Returns older with each protection of newer, unless older's value is known to be at least as strict. Both specs are
 * those of one node, and unchecked. It changes only this network, or with NULL only the pools. The caller owns the result, which shares what is unchanged with them. */
[[nodiscard]] json_t *protections_keep(const json_t *older, const json_t *newer,
	const char *network, spec_is_valid_fn *is_valid, const void *ctx,
	struct protections *ret);
void protections_fini(struct protections *p);
