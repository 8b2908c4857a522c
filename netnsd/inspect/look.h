/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * One look of statd's watch at a link in a running pod. It runs for every pod again and again, so all of it is in one child:
 * it reads the link and netclaim's tables, asks the next hops, and sends one probe for each address.
 */

#include "common/wire/api_diagnosis.h"
#include "netnsd/kernel/inquiry.h"

struct look_order {
	const struct netns_look *request;
	int pod_netns, own_netns;
};

/* The context is a struct look_order, and the result a struct look_findings. It takes PROBE_LISTEN_MS if it sends anything. */
inquiry_job look;
