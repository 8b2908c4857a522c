/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The sysctls of a link in a pod: those of its claim, and those that its addresses need. */

#include "common/wire/api_netns.h"

/* Whether the claim gives the link addresses of IPv6, or may do so. */
bool link_needs_ipv6(const struct device_config *c);

#define SYSCTL_ROUTER_METRIC "ra_defrtr_metric"
/* Whether advertised routers come right behind a preferred default route of the link. */
bool link_has_routers_second(const struct device_config *c);

/* Fills ret->settings, in the order in which they must be written. The caller frees the array; its
 * texts are borrowed. */
void link_sysctls(const struct device_config *c, struct netns_sysctl *ret);
