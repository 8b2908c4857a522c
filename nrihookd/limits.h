/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Detects a container that asks for a network under resources.limits, and has no claim for it.
 *
 * Only kube-scheduler makes that claim, and only a kubelet with the feature DRAExtendedResource
 * prepares it. Otherwise the kubelet ignores the limit. The runtime does not see limits, so an
 * admission policy (k8s/templates/limits.yaml) lists such containers in an annotation of the pod.
 * A pod that writes the annotation itself stops only its own containers.
 */

#include "common/base/err.h"
#include "common/base/util.h"

/* What is known of one container. Zero it first. */
struct limit_check {
	char *driver;          /* the prefix of the annotation; NULL if the pod has none */
	char *containers;      /* its value: names with commas between them */
	struct strlist served; /* drivers that have given the container a device for a limit */
};

/* Call these for each annotation of the pod and each mount of the container, in any order. */
void limit_check_annotation(struct limit_check *c, const char *key, const char *value);
void limit_check_mount(struct limit_check *c, const char *source);
/* Fails if the container must not start. */
[[nodiscard]] int limit_check_result(
	const struct limit_check *c, const char *container, struct err *err);
void limit_check_fini(struct limit_check *c);
