/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/routing/link_canary.h"

#include <sys/socket.h>

#include "common/manager/routing/link_rules.h"

bool link_needs_canary(const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);

	if (options->plain.v)
		return false;
	LIST_FOR_EACH (const struct address_option, option, &options->addresses)
		if (rec_ip_is_v6(option->address))
			return true;
	return config && (config->routes.n > 0 || config->neighbors.n > 0 ||
				 options->addressing.v == ADDRESSING_INHERIT);
}

/* No packet has this destination, so the route is harmless even in the main table, where a kernel without policy
 * routing puts it. */
static struct link_route canary_of(int ifindex)
{
	return (struct link_route){.destination = {.bits = 32, .length = 32},
		.table = CANARY_TABLE,
		.scope = RT_SCOPE_LINK,
		.proto = CLUSTER_PROTO,
		.type = RTN_UNICAST,
		.ifindex = ifindex};
}

enum canary link_canary_read(struct nl *pod, int ifindex)
{
	struct err err;
	bool is_used;

	if (nl_route_table_uses_link(pod, CANARY_TABLE, ifindex, &is_used, &err) < 0)
		return CANARY_UNKNOWN;
	return is_used ? CANARY_PRESENT : CANARY_MISSING;
}

/* The canaries of all links have the same destination and metric, which nl_route_add() would refuse. */
int link_canary_add(struct nl *pod, int ifindex, struct err *err)
{
	const struct link_route canary = canary_of(ifindex);

	if (nl_route_prepend(pod, &canary, err) < 0 && err->kind != ERR_CONFLICT)
		return err_wrap(err, "adding a route to the table %d", CANARY_TABLE);
	return 0;
}

int link_canary_remove(struct nl *pod, int ifindex, struct err *err)
{
	const struct link_route canary = canary_of(ifindex);

	return nl_route_del(pod, &canary, err);
}
