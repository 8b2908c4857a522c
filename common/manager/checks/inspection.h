/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What the parts of device.read share. */

#include "common/manager/node/node_net.h"
#include "common/wire/api_diagnosis.h"

struct link_inspection {
	struct nl *pod, *host;
	int host_netns_fd;
	const struct node_net *node;
	const struct device_read *request;
};
