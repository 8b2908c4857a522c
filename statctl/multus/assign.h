/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Which network of a pod gets which device from Multus. Everything is given as objects, nothing is read here.
 *
 * Each network takes the next device of the resource that its NetworkAttachmentDefinition names, in the order of the
 * pod's annotation.
 */

#include "statctl/multus/findings.h"
#include "statctl/multus/grants.h"
#include "common/kube/objects/multus_selection.h"

#define NETWORK_RESOURCE "k8s.v1.cni.cncf.io/resourceName"

struct assign_input {
	const json_t *pod;
	const json_t *definitions; /* NetworkAttachmentDefinitions */
	const json_t *claims, *slices;
	const struct grants *kubelet; /* of this pod */
	bool has_no_kubelet;          /* its devices are unknown */
	/* kubelet is from the checkpoint, but Multus asks the pod-resources API, which omits init containers except sidecars. */
	bool omits_init_containers;
	enum multus_release release;
};

struct assigned {
	const struct selection *network;
	char *interface;  /* the name that it gets */
	char *resource;   /* NULL: it needs no device */
	char *config;     /* of the CNI plugin; NULL: unknown */
	const struct grant *device; /* NULL: it gets none */
};

struct assignment {
	struct selections networks;
	struct grants grants; /* what there is to be had */
	struct assigned *v;   /* for each network */
	size_t n;
	struct findings findings;
};

/* Problems of the objects are findings, too. For assignment_fini(). */
void assign(const struct assign_input *in, struct assignment *ret);
void assignment_fini(struct assignment *a);
