/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/link_stand_in.h"

#include "common/netdev/links/nl_child.h"
#include "common/wire/api.h"

#define WIRE_NAME "stand-in.wire"
#define WIRE_MAC  "02:6e:63:00:00:01"

int link_stand_in_add(const struct link_ends *ends, const char *name, uint32_t mtu,
	struct link_info *ret, struct err *err)
{
	const struct new_child pair = {
		.kind = "veth",
		.name = name,
		.netns_fd = -1,
		.veth = {WIRE_NAME, WIRE_MAC, ends->pod_netns_fd, MIN(mtu, ETH_MAX_MTU)},
	};
	cleanup_link_info struct link_info wire = {};

	if (nl_child_add(ends->pod, &pair, err) == 0 &&
		nl_link_get(ends->pod, WIRE_NAME, &wire, err) == 0 &&
		nl_link_set_up(ends->pod, wire.ifindex, true, err) == 0 &&
		nl_link_get(ends->pod, name, ret, err) == 0)
		return 0;
	err->kind = ERR_BUSY;
	return err_wrap(err, "creating a veth for the example pod");
}

int link_stand_in_set_up(const struct link_ends *ends, const char *mark,
	const struct device_attach *a, struct err *err)
{
	const struct link_origin origin = {.name = a->allocation->device->name};
	cleanup_link_info struct link_info link = {};
	struct device_attach_result unused;
	int rc;

	if (nl_link_get(ends->pod, a->if_name, &link, err) < 0)
		return -1;
	rc = link_complete(ends, mark, &origin, a, &link, &unused, err);
	rec_fini(api_method_info(API_DEVICE_ATTACH)->result, &unused);
	return rc;
}
