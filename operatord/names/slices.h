/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Which EndpointSlices of a Service are created, changed or deleted: a pure function of its
 * endpoints and of the slices that exist. Of a slice only hashes are kept.
 */

#include "operatord/names/endpoints.h"

#define SLICE_MAX_ENDPOINTS 100
#define SLICE_SERVICE_LABEL "kubernetes.io/service-name"
#define SLICE_MANAGER_LABEL "endpointslice.kubernetes.io/managed-by"
#define SLICE_MANAGER       "netclaim-names"

struct names_entry;

struct names_slice {
	char *name;
	uint64_t version;
	unsigned bits;     /* of its addresses; 0: they are of another type */
	uint64_t ports;    /* hash */
	uint64_t metadata; /* hash of labels and owners */
	struct {
		struct slice_member {
			uint64_t key;     /* hash of pod and address */
			uint64_t content; /* hash of the whole endpoint */
		} *v;
		size_t n;
	} members;

	/* for world.c */
	struct names_entry *entry;
	struct names_slice *prev, *next; /* of the same Service */
	bool seen;
	UT_hash_handle hh;
};

extern const struct json_mask names_slice_mask;

struct names_slice *names_slice_new(const json_t *object);
void names_slice_free(struct names_slice *slice);

struct names_step {
	const struct names_slice *slice; /* NULL: create one */
	const struct endpoint **members; /* all that it then has; none: delete it */
	size_t n_members;
};

struct names_plan {
	struct names_step *v; /* none: the slices are right */
	size_t n;
	uint64_t wanted; /* hash of what they should have */
};

/* slices: a list by `next`. The plan borrows from it and from endpoints. service may be NULL if
 * there are no endpoints. */
void names_plan_init(struct names_plan *ret, const struct names_service *service,
	const struct endpoints *endpoints, const struct names_slice *slices);
void names_plan_fini(struct names_plan *plan);
/* The EndpointSlice of a step that has members, with generateName. The caller owns it. */
json_t *names_step_encode(const struct names_step *step, const struct names_service *service);
