/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The addresses of ranges that were freed last, and who had them: a pod that is created again gets
 * its address back, and other pods get the one that has been free the longest. Nothing of it is
 * stored, unlike remembered.h. An entry says nothing about whether its address is free now.
 */

#include "common/record/ip_set.h"

#define FREED_MAX_ADDRESSES 2048

/* Two owners are the same if they have the namespace and the request in common, and either the
 * claim's name or the other two names. Each text may be NULL. */
struct address_owner {
	const char *namespace, *request;
	const char *claim_name;
	const char *pod_name, *pod_claim_name;
	const char *
		pod_uid; /* tells an owner's earlier addresses from those of its other devices */
};

struct freed_address {
	struct ip ip;
	uint64_t by_claim, by_pod, pod_uid; /* hashes */
};

struct freed_addresses {
	struct freed_address *v; /* the oldest first */
	size_t n, max;
};

void freed_fini(struct freed_addresses *f);
void freed_add(
	struct freed_addresses *f, const struct address_owner *owner, const char *address);

/* Both look among these addresses only. Of several the owner gets the lowest, as it did at first. */
bool freed_find_own(const struct freed_addresses *f, const struct address_owner *owner,
	const struct ip_set *among, struct ip *ret);
bool freed_find_oldest(
	const struct freed_addresses *f, const struct ip_set *among, struct ip *ret);
/* Adds all addresses that it has. */
void freed_list(const struct freed_addresses *f, struct ip_set *to);
