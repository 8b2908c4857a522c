/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The networks that a pod asks for in its annotation: a JSON list of objects, or the short form
 * "net-a, other/net-b@eth5" (Kubernetes Network Custom Resource Definition De-facto Standard, section 4).
 */

#include <jansson.h>
#include <stddef.h>

#include "common/base/err.h"
#include "common/base/util.h"
#include "common/record/multus_keys.h"

#define NETWORK_STATUS "k8s.v1.cni.cncf.io/network-status"
#define MULTUS_DEFAULT "v1.multus-cni.io/default-network"

/* The admission policy asks for each network by the extended resource DRIVER/NETWORK and this suffix. */
#define MULTUS_RESOURCE_SUFFIX ".multus"

#define MULTUS_MAX_NETWORKS 256

struct selection {
	char *namespace, *name;
	char *interface; /* NULL: Multus chooses it */
	char *device_id; /* what the annotation itself asks for; NULL: nothing */
	size_t v4_gateway_count, v6_gateway_count; /* of default-route */
	bool has_cni_args;
	struct strlist ips, gateways; /* gateways: those of default-route */
	bool has_default_route;       /* also an empty list asks for it */
	char *mac;                    /* NULL: none */
	/* The first key with a value that netclaim does not read: one that Multus acts on, and one that Multus ignores. */
	char *unsupported_key, *unknown_key;
};

struct selections {
	struct selection *v;
	size_t n;
};

/* Whether the admission policy has given the pod to this driver (NULL: to any). Otherwise the pod is Multus's. */
bool pod_has_multus_limit(const json_t *pod, const char *driver);

/* namespace is that of networks without one. Appends to *ret, which has nothing new after a failure. ERR_INVALID names
 * the element, or line and column of broken JSON. */
[[nodiscard]] int selections_parse(const char *annotation, const char *namespace, struct selections *ret, struct err *err);
void selections_fini(struct selections *s);
/* The name of the interface of the entry with this index, as Multus chooses it. The caller frees it. */
char *selection_if_name(const struct selections *s, size_t index);
