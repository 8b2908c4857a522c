/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The part of device.read that lists a link's routers and gateways, with what the pod's kernel knows of them. */

#include "common/manager/checks/inspection.h"

/* For a link that is up. */
[[nodiscard]] int link_read_next_hops(const struct link_inspection *k,
	const struct link_info *link, const struct address_list *addresses,
	struct link_findings *to, struct err *err);
