/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Ports that a claim names as its pod's containers do: rxQueue.podEndpoint.port. */

#include "common/kube/documents/json_mask.h"
#include "statd/claims/claim.h"

/* The fields of a pod that a plan reads, and of a list of pods. */
extern const struct json_mask pod_ports_mask;

/* Whether a device that is to be set up names one. */
bool plan_names_ports(const struct plan *plan);
/* Adds their numbers and protocols to what is learnt of these devices. */
[[nodiscard]] int plan_find_ports(struct plan *plan, const json_t *pod, struct err *err);
