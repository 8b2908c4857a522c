/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The part of device.inspect that asks a link's routers and gateways. */

#include "common/manager/checks/inspection.h"

/* For a link that is up. Round 0 only asks. Each later round reads the answers, and asks the silent hosts again. */
int link_ask_next_hops(const struct link_inspection *k, const struct link_info *link,
	const struct address_list *addresses, struct link_findings *to, struct err *err);
