/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-macvlan/state.h"

#include <string.h>

#include "common/manager/inventory/attributes.h"
#include "dmgr-macvlan/macvlan.h"

int child_state_check(const void *state, const char *device, struct err *err)
{
	const struct child_state *s = state;
	char label[CHILD_LABEL_SIZE];

	child_label(child_family(s), label);
	if (!str_has_prefix(device, label) || device[strlen(label)] != '-')
		return err_set(err, ERR_INVALID, "state.ParentName: '%s' is no device of %s",
			device, child_family(s));
	if (s->mode.set && (!s->type.set || child_type_of_mode(s->mode.v) != s->type.v))
		return err_set(err, ERR_INVALID, "state.Mode: is none of its Type");
	if (s->ifindex.set && s->type.v != CHILD_BRIDGE &&
		!(s->type.v == CHILD_VLAN ? s->vlan.set : s->mode.set))
		return err_set(
			err, ERR_INVALID, "state: a prepared child needs a Mode or a VLAN");
	return 0;
}

char *child_if_name(const struct child_state *s, const char *suffix)
{
	const char *family = child_family(s);
	const size_t room = IFNAMSIZ - 2 - strlen(suffix), len = strlen(family);

	return xasprintf("%s.%s", family + len - MIN(len, room), suffix);
}

static struct packed *attributes_of(const struct child_state *s, const struct parent *parent)
{
	const enum child_mode usual = s->type.v == CHILD_IPVLAN ? MODE_L2 : MODE_BRIDGE;
	struct pci_surroundings around = PCI_SURROUNDINGS_INIT;
	struct attributes a = {};

	attribute_put_text(&a, "kernelIfName", s->if_name);
	attribute_put_text(&a, "parentIfName", s->parent);
	attribute_put_text(&a, "group", s->group);
	if (s->vlan.set)
		attribute_put_int(&a, ATTRIBUTE_VLAN, s->vlan.v);
	attribute_put_text(&a, "interfaceType", child_type_names[s->type.v]);
	if (child_type_has_modes(s->type.v))
		attribute_put_text(&a,
			s->type.v == CHILD_IPVLAN ? ATTRIBUTE_IPVLAN_MODE : "macvlanMode",
			child_mode_names[s->mode.set ? s->mode.v : usual]);
	attribute_put_text(&a, "rdmaPCIAddr", s->rdma_function);
	if (s->gid_index.set)
		attribute_put_int(&a, "rdmaGIDIndex", s->gid_index.v);
	if (parent) {
		struct uplink uplink = parent->uplink;

		if (s->type.v == CHILD_BRIDGE) /* its carrier comes and goes with the pods */
			uplink.has_carrier = parent->is_up;
		around = parent->function.around;
		(void)snprintf(around.rdma, sizeof(around.rdma), "%s", s->rdma ? s->rdma : "");
		attribute_put_int(&a, "maxMTU", parent->mtu);
		attributes_put_function(&a,
			&(const struct function_names){.pf_addr = parent->function.pf_addr});
		attributes_put_adapter(&a, &(const struct adapter_view){.around = &around,
						   .link_speed = parent->function.link_speed,
						   .uplink = &uplink});
	}
	return attributes_take(&a);
}

void child_make_device(const char *name, const struct child_state *s,
	const struct parent *parent, struct device *ret)
{
	const bool shares_mac = s->type.v == CHILD_IPVLAN;

	*ret = (struct device){
		.name = xstrdup(name),
		.if_name = xstrdup(s->if_name),
		.kernel_if_name = xstrdup(s->if_name),
		.mac = xstrdup_opt(s->mac),
		.state = rec_packed(&rec_child_state, s),
		.attributes = attributes_of(s, parent),
		.parent = xstrdup_opt(s->parent_device),
		.shares_mac = {shares_mac, shares_mac},
		.needs = s->rdma ? NEW(struct device_needs, .rdma = xstrdup(s->rdma)) : NULL,
	};
}
