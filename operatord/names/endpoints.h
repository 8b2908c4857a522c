/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Which endpoints a Service has: a pure function of the Service and of the pods and claims of its
 * namespace. Conditions, host names and ports follow the rules of kube-controller-manager
 * (k8s.io/endpointslice), with the claimed addresses in the place of the pod's own.
 */

#include "operatord/names/pod.h"
#include "operatord/names/service.h"

struct endpoint {
	const struct names_pod *pod; /* borrowed */
	struct ip_prefix ip;
	bool is_serving;
};

struct endpoints {
	struct endpoint *v; /* one for each pod and address */
	size_t n, max;
	/* Why there are none although selected pods run; NULL: there are some, or it is too early to say. */
	const char *reason;
	char *note;
};

/* pods, claims: hash tables by name. An invalid Service has no endpoints. */
void endpoints_init(struct endpoints *ret, const struct names_service *service,
	const struct names_pod *pods, const struct names_claim *claims);
void endpoints_fini(struct endpoints *endpoints);

/* An element of `endpoints` of an EndpointSlice, and the `ports` of a slice that has it. The caller
 * owns them. */
json_t *endpoint_encode(const struct endpoint *endpoint, const struct names_service *service);
json_t *endpoint_encode_ports(
	const struct endpoint *endpoint, const struct names_service *service);
