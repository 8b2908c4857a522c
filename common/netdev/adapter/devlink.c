/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/adapter/devlink.h"

#include <linux/devlink.h>
#include <linux/genetlink.h>
#include <netlink/attr.h>

#include "common/netdev/netlink/nl_generic.h"
#include "common/netdev/sysfs/pci_function.h"

/* enum devlink_port_flavour */
static const char *const flavours[] = {
	[DEVLINK_PORT_FLAVOUR_PHYSICAL] = "physical",
	[DEVLINK_PORT_FLAVOUR_CPU] = "cpu",
	[DEVLINK_PORT_FLAVOUR_DSA] = "dsa",
	[DEVLINK_PORT_FLAVOUR_PCI_PF] = "pcipf",
	[DEVLINK_PORT_FLAVOUR_PCI_VF] = "pcivf",
	[DEVLINK_PORT_FLAVOUR_VIRTUAL] = "virtual",
	[DEVLINK_PORT_FLAVOUR_UNUSED] = "unused",
	[DEVLINK_PORT_FLAVOUR_PCI_SF] = "pcisf",
};

const char *const eswitch_mode_names[] = {[ESWITCH_LEGACY] = "legacy", [ESWITCH_SWITCHDEV] = "switchdev"};

static bool read_u16(const struct nlattr *attr, uint16_t *ret)
{
	if (!attr || nla_len(attr) != sizeof(*ret))
		return false;
	*ret = nla_get_u16(attr);
	return true;
}

struct search {
	uint32_t ifindex;
	const char *flavour;
};

static int on_port(struct nl_msg *msg, void *ctx)
{
	struct search *s = ctx;
	uint32_t ifindex;
	uint16_t flavour;

	if (nl_generic_u32(nl_generic_find(msg, DEVLINK_ATTR_PORT_NETDEV_IFINDEX), &ifindex) &&
		ifindex == s->ifindex &&
		read_u16(nl_generic_find(msg, DEVLINK_ATTR_PORT_FLAVOUR), &flavour) &&
		flavour < ARRAY_SIZE(flavours))
		s->flavour = flavours[flavour];
	return NL_OK;
}

static int on_eswitch(struct nl_msg *msg, void *ctx)
{
	struct devlink_view *view = ctx;
	uint16_t mode;

	if (read_u16(nl_generic_find(msg, DEVLINK_ATTR_ESWITCH_MODE), &mode))
		view->eswitch = mode == DEVLINK_ESWITCH_MODE_LEGACY ? ESWITCH_LEGACY : ESWITCH_SWITCHDEV;
	return NL_OK;
}

/* A list that names no device takes the lock of each, also of virtual functions whose drivers are starting. */
static void ask(struct nl *generic, struct nl_msg *msg, const struct link_info *link, nl_each_fn *each, void *ctx)
{
	struct err none;

	if (pci_addr_ok(link->parent)) {
		nl_put_text(msg, DEVLINK_ATTR_BUS_NAME, "pci", sizeof("pci"));
		nl_put_text(msg, DEVLINK_ATTR_DEV_NAME, link->parent, sizeof(link->parent));
	}
	(void)nl_ask(generic, msg, each, ctx, &none);
}

struct devlink_view devlink_read(struct nl *generic, const struct link_info *link)
{
	struct devlink_view view = {};
	struct search s = {.ifindex = (uint32_t)link->ifindex};
	struct nl_family family;
	struct err none;

	if (nl_generic_family(generic, DEVLINK_GENL_NAME, &family, &none) < 0 || !family.id)
		return view;
	ask(generic, nl_generic_request(family.id, NLM_F_DUMP, DEVLINK_CMD_PORT_GET), link, on_port, &s);
	view.flavour = s.flavour;
	if (pci_addr_ok(link->parent))
		ask(generic, nl_generic_request(family.id, 0, DEVLINK_CMD_ESWITCH_GET), link, on_eswitch, &view);
	return view;
}
