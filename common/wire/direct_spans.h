/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The field `direct` of struct udp_answers, as sets of addresses. */

#include "common/record/ip_set.h"
#include "common/wire/api_device.h"

#define MAX_DIRECT_SPANS 8 /* of one address; a packet is compared with each */

/* Stores the MAX_DIRECT_SPANS largest spans of the set. */
void udp_answers_set_direct(
	struct udp_answers *a, const char *address, const struct ip_set *peers);
struct ip_set udp_answers_direct(const struct udp_answers *a, const char *address);
