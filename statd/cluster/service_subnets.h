/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The subnets of the cluster's Services, from its ServiceCIDR objects. They are read only when a pod
 * gets routes that may cover them. */

#include "common/base/util.h"

struct kube;

struct service_subnets {
	struct strlist subnets; /* as they were last read */
	uint64_t due_ms;        /* now_ms() from which they are read again */
	bool has_failed;        /* the last read, which was logged */
};

/* kube: NULL if there is no API server. */
bool service_subnets_are_due(const struct service_subnets *all, const struct kube *kube);
/* Calls done() later, within a second, also after a failure. */
void service_subnets_read(
	struct service_subnets *all, struct kube *kube, void (*done)(void *ctx), void *ctx);
void service_subnets_fini(struct service_subnets *all);
