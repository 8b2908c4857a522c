/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* MultiNetworkPolicies as filters of networks and of ResourceClaimTemplates, for `convert`. */

#include "statctl/convert/fields.h"

#define POLICY_KIND "MultiNetworkPolicy"

/* A zeroed struct has no policies. */
struct policies {
	struct policy *v;
	size_t n, max;
	json_t *by_object; /* "namespace/name" -> index */
};

void policies_fini(struct policies *all);

/* Adds a policy, also an invalid one. namespace is for one that names none. Nothing is borrowed. */
void policies_read(struct policies *all, const char *file, unsigned line, const struct doc *doc,
	const char *namespace);

/*
 * Adds filters to the elements of networks, which have their names. definitions maps the
 * "namespace/name" of each definition to the index of its network. Returns the list of
 * ResourceClaimTemplates for the rules that only some pods of a network get; the caller owns it.
 */
json_t *policies_apply(struct policies *all, json_t *networks, const json_t *definitions,
	bool isolates_namespaces);

/* Has the remarks about a policy; borrowed. */
struct conversion *policies_conversion(const struct policies *all, size_t index);
