/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What is kept of pods and ResourceClaims. The API server cannot select either by driver, so there
 * is a record for each of the cluster. A pod without claims has only its name and labels.
 */

#include "common/base/hash.h"
#include "common/kube/documents/json_mask.h"
#include "common/record/check.h"
#include "common/kube/objects/selector.h"

struct names_pod {
	char *name;
	struct labels labels;
	bool is_running; /* it has a sandbox, and has not finished */
	bool is_ready, is_terminating;
	struct {
		struct pod_claim {
			char *name; /* of the ResourceClaim */
			char *alias; /* in spec.resourceClaims; NULL: it is that of extended resources */
		} *v;
		size_t n;
	} claims;
	char *uid, *node, *hostname, *subdomain; /* NULL: none */
	struct {
		struct pod_port {
			uint64_t key; /* hash of name and protocol */
			json_int_t number;
		} *v;
		size_t n;
	} ports;
	uint64_t hash; /* of all that was read */

	bool seen; /* by the list under way */
	UT_hash_handle hh;
};

/* An address of a device of the driver, or a device that has none. */
struct claim_address {
	char *pool;          /* a network's pool has the network's name; "": none */
	struct ip_prefix ip; /* bits 0: none */
	bool is_ready;       /* NetworkReady */
};

struct names_claim {
	char *name;
	struct {
		struct claim_user {
			char *name;
			uint64_t uid; /* its hash */
		} *v;
		size_t n;
	} users; /* the pods that it is reserved for */
	struct {
		struct claim_address *v;
		size_t n;
	} addresses;
	bool is_pending; /* it has devices of the driver, and the node has not reported all */

	bool seen;
	UT_hash_handle hh;
};

extern const struct json_mask names_pod_mask, names_claim_mask;

struct names_pod *names_pod_new(const json_t *object);
void names_pod_free(struct names_pod *pod);
/* The number of a container's port with this name; 0: there is none. */
json_int_t names_pod_port(const struct names_pod *pod, const char *name, const char *protocol);

struct names_claim *names_claim_new(const json_t *object, const char *driver);
void names_claim_free(struct names_claim *claim);
bool names_claim_is_for(const struct names_claim *claim, const struct names_pod *pod);
