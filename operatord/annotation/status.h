/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The text of a pod's annotation network-status, from what is kept of the pod and of its claim
 * (Kubernetes Network Custom Resource Definition De-facto Standard, section 5).
 *
 * The text exists as soon as the node has reported each network, even if the pod's status has no
 * address yet. The kubelet often publishes that together with the phase Running, and some readers
 * look at the annotation only at that moment.
 */

#include <jansson.h>

#include "common/kube/documents/json_mask.h"

/* The NRI plugins without which a runtime's default validator creates none of the pod's containers. */
#define REQUIRED_PLUGINS "required-plugins.noderesource.dev"

/* A pod whose networks netclaim attaches by Multus's annotation, or a pod that Multus has left. */
struct status_pod {
	char *namespace, *name, *version;
	char *plugins; /* only of a left pod, which has nothing below: its new REQUIRED_PLUGINS */
	char *claim_key; /* NAMESPACE/NAME of its claim for extended resources */
	struct strlist ips;
	struct {
		struct status_network {
			char *name; /* NAMESPACE/NAME of the definition */
			char *interface;
			struct strlist gateways;
		} *v;
		size_t n;
	} networks;
	uint64_t status_hash; /* of the annotation that it has */
};

/* A claim for extended resources, whose pod has all devices of the driver now. */
struct status_claim {
	char *pod_uid;
	struct {
		struct status_device {
			char *interface; /* "": none */
			bool has_no_link;
			char *mac, *pci_address, *pf_pci_address; /* NULL: none */
			struct strlist ips;
		} *v;
		size_t n;
	} devices;
};

extern const struct json_mask status_pod_mask, status_claim_mask;

/* Both return false, and write nothing, for an object that cannot lead to a status. */
bool status_pod_init(struct status_pod *ret, const json_t *object, const char *driver);
bool status_claim_init(struct status_claim *ret, const json_t *object, const char *driver);
/* For a pod that has Multus's annotation but no claim, because it is older than the admission policy. Only nrihookd can
 * refuse its next sandbox, so the runtime must wait for nrihookd. Returns false if the pod requires nrihookd already, or
 * has its list in YAML's block style. */
bool status_pod_init_left(struct status_pod *ret, const json_t *object, const char *driver);
void status_pod_fini(struct status_pod *pod);
void status_claim_fini(struct status_claim *claim);

/* The caller frees it. NULL while the claim lacks one of the pod's networks. */
char *status_format(const struct status_pod *pod, const struct status_claim *claim);
