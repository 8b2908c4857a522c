/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The addresses that nodesViaEth0 keeps on a pod's eth0: those of all Nodes, and the endpoints of the
 * API server. They are in ANNOTATION_NODES, or join the addresses of Services in ANNOTATION_SERVICES. The device managers
 * choose those that a link's subnets and routes cover. A zeroed struct has no address.
 */

#include "operatord/world/services.h"

/* A change costs one write for each node. The next change waits this long for each node. */
#define HOSTS_PACE_MS 50

struct cluster_hosts {
	bool is_wanted;          /* a ClusterConfig leaves nodesViaEth0 on */
	struct ip_set endpoints; /* of the API server */
	bool has_slice;          /* the running or last list has reported its EndpointSlice */
	struct ip_set of_api_server, of_nodes; /* the addresses that the annotation has now */
	uint64_t not_before_ms;                /* when these two sets may change again */
	char *alone, *with_services; /* the two annotations; NULL: there is no address */
	uint64_t alone_hash, with_services_hash;
	const char *problem; /* why the annotation lacks addresses; NULL: it has all */
};

extern const struct json_mask *const cluster_hosts_mask;

/* Reads the API server's EndpointSlice; NULL if it does not exist. */
void cluster_hosts_read_slice(struct cluster_hosts *h, const json_t *slice);
/* Takes the present addresses, unless the last change is too recent. Returns the time at which to
 * call it again, or UINT64_MAX. */
uint64_t cluster_hosts_update(
	struct cluster_hosts *h, const struct ip_set *of_nodes, size_t n_nodes, uint64_t now);
/* Sets the annotations and the problem. of_services: the addresses that all nodes get. */
void cluster_hosts_annotate(struct cluster_hosts *h, const struct ip_set *of_services);
void cluster_hosts_fini(struct cluster_hosts *h);
