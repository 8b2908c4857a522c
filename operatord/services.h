/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The load balancer and external addresses of all Services. A zeroed struct has none. */

#include <jansson.h>

#include "common/kube/json_mask.h"
#include "common/record/ip_set.h"

struct services {
	struct service_addresses *by_name; /* only Services that have such an address */
	struct ip_set all;
	bool is_outdated; /* all must be made again */
};

extern const struct json_mask *const services_mask;

/* The callbacks of a watch. */
void services_begin(struct services *s);
void services_event(struct services *s, const json_t *object, bool is_deleted);
void services_synced(struct services *s);
void services_fini(struct services *s);

/* Valid until the next call. */
const struct ip_set *services_addresses(struct services *s);
