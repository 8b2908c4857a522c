/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* device.read: reads a link in its pod. statd/probes/ asks the other hosts. */

#include "common/manager/checks/inspection.h"

/* *ret is zeroed. */
[[nodiscard]] int link_inspect(
	const struct link_inspection *k, struct link_findings *ret, struct err *err);
