/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The subnets of the cluster's Services, from its ServiceCIDR objects. They are watched only after a
 * pod has got routes that may cover them. */

#include "common/record/rec.h"

struct kube;

struct service_subnets {
	struct kube_watch *watch; /* NULL: no pod has needed them */
	uint64_t since_ms;        /* now_ms() when the watch began */
	json_t *objects;          /* name -> spec.cidrs */
	struct strlist subnets;   /* sorted */
	bool is_listing, is_known;
	bool has_failed; /* which was logged */
	void (*changed)(
		void *ctx); /* the owner's; called when they are known, and after each change */
	void *ctx;
};

/* Begins to watch them, unless that has begun. */
void service_subnets_watch(struct service_subnets *all, struct kube *kube);
/* Whether the first answer is worth waiting for. That is true for a second at most. */
bool service_subnets_are_awaited(const struct service_subnets *all);
void service_subnets_stop(struct service_subnets *all);
void service_subnets_fini(struct service_subnets *all);
