/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The taints that devices with faults get: spec.deviceTaints of the configuration. */

#include "common/wire/api_device.h"

struct device_taints {
	struct REC_ENUM_OF(enum taint_effect) effects[FAULT_MAX];
};
extern const struct rec_desc rec_device_taints;

/* Sets what is unset. */
void device_taints_set_defaults(struct device_taints *taints);
