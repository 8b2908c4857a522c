/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The devices that the kubelet has assigned to the containers of a pod, in the order in which Multus hands them out.
 */

#include <jansson.h>

#include "common/base/err.h"

/* Releases of Multus differ in where they look for the devices of claims, and in how they sort. */
enum multus_release {
	MULTUS_NOW, /* since September 2026 */
	MULTUS_4_1, /* by DeviceClass, from the names of CDI devices; also 4.2.0 and 4.2.1 */
	MULTUS_4_2, /* by ResourceClaim */
	MULTUS_4_3, /* the same; the IDs of all containers are sorted together */
};

struct grant {
	char *resource, *id;
	char *container; /* NULL: it comes from a claim that is not assigned to a container here */
	char *claim, *request;
	size_t group;  /* by which they are sorted: devices of one container and resource have the same */
	bool is_taken; /* by a network */
	bool is_repeated; /* an earlier grant has the same resource and ID */
};

struct grants {
	struct grant *v;
	size_t n;
};

#define GRANTS_MAX 16384

/* Appends a copy of the grant's texts. ERR_INVALID: there are too many. */
[[nodiscard]] int grants_add(struct grants *g, const struct grant *grant, struct err *err);
void grants_fini(struct grants *g);

/* Appends what the pod has in the answer of the pod-resources API, a list of answer_decode(). 1: it is not in there. */
[[nodiscard]] int grants_of_answer(const json_t *pods, const char *namespace, const char *name, enum multus_release release,
	struct grants *ret, struct err *err);
/* The same of the text of the file kubelet_internal_checkpoint, for the pod with this UID. */
[[nodiscard]] int grants_of_checkpoint(const char *text, size_t len, const char *uid, enum multus_release release, struct grants *ret,
	struct err *err);

/*
 * Puts the containers in the order of the pod. The answer has that order; the kubelet writes its checkpoint in any.
 * True: it was another one, and containers have devices of the same resource.
 */
bool grants_order(struct grants *g, const json_t *pod, enum multus_release release);

#define CHECKPOINT_MAX_BYTES (64u << 20)
