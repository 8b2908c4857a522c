/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Routes and rules in the words of ip(8), for messages. The caller frees the results. */

#include "common/netdev/links/nl_route.h"
#include "common/netdev/links/nl_rule.h"

/* link: the name of the route's link. The metric is left out. */
char *link_route_text(const struct link_route *route, const char *link);
char *link_rule_text(const struct link_rule *rule);
