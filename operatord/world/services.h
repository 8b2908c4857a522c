/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The load balancer and external addresses of all Services. A zeroed struct has none. */

#include <jansson.h>

#include "common/kube/documents/json_mask.h"
#include "common/record/ip_set.h"

struct services {
	struct service_addresses *by_name; /* only Services that have such an address */
	struct ip_set all;
	struct ip_set balanced, external; /* of the status of load balancers; of externalIPs */
	bool is_outdated;                 /* the sets must be made again */
	struct ip_set passed;             /* the addresses in the annotation */
	char *annotation; /* ANNOTATION_SERVICES for all nodes; NULL: there is no address */
	uint64_t annotation_hash;
	bool is_cut; /* the annotation lacks addresses */
};

extern const struct json_mask *const services_mask;

/* The callbacks of a watch. */
void services_begin(struct services *s);
void services_event(struct services *s, const json_t *object, bool is_deleted);
void services_synced(struct services *s);
void services_fini(struct services *s);

/* Valid until the next call. */
const struct ip_set *services_addresses(struct services *s);
/* Sets the annotation. It leaves out the addresses of Nodes, which some load balancers use. */
void services_annotate(struct services *s, const struct ip_set *of_nodes);
/* 0 for NULL. */
uint64_t services_hash(const char *annotation);
