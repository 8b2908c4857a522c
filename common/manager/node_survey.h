/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* device.survey: what the node has of the addresses that a device is to get. */

#include "common/manager/manager.h"

/* d->host->net is up to date. ctx is the manager's. *ret is zeroed. */
[[nodiscard]] int node_survey(void *ctx, const struct manager_device *d,
	const struct device_survey *request, struct device_survey_result *ret, struct err *err);
