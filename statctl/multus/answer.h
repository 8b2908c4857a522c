/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What the kubelet's pod-resources API answers to List and Get (k8s.io/kubelet, pkg/apis/podresources/v1): the members
 * that concern devices, as the JSON form of protobuf has them.
 */

#include <jansson.h>

#include "common/base/err.h"

/* Multus accepts no larger answer. */
#define ANSWER_MAX_BYTES (16u << 20)

/* bytes is a gRPC message with or without its prefix, or the same as JSON, as grpcurl prints it. Returns a list of
 * PodResources, the caller's; NULL with ERR_INVALID: it is none. */
json_t *answer_decode(const void *bytes, size_t len, struct err *err);
