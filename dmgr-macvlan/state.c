/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-macvlan/state.h"

#include <string.h>

#include "common/manager/attributes.h"
#include "common/record/check.h"
#include "dmgr-macvlan/macvlan.h"

static const struct rec_field state_fields[] = {
	REC_STR(struct child_state, parent, "ParentName", REC_REQUIRED, 0, check_if_name,
		"interface of the host"),
	REC_STR(struct child_state, if_name, "KernelIfaceName", REC_REQUIRED, 0,
		check_kernel_if_name, "default name in the pod"),
	REC_ENUM(struct child_state, type, "Type", REC_OPTIONAL, enum child_type,
		child_type_names, "kind of link"),
	REC_ENUM(struct child_state, mode, "Mode", REC_OPTIONAL, enum child_mode,
		child_mode_names, "of macvlan or ipvlan"),
	REC_STRLIST(struct child_state, sources, "SourceMACs", REC_OPTIONAL, CHILD_MAX_SOURCES,
		check_mac, "of mode source"),
	REC_STR(struct child_state, parent_device, "ParentDevice", REC_OPTIONAL, 0,
		check_dns_label, "the parent as a device"),
	REC_INT(struct child_state, ifindex, "IfIndex", REC_OPTIONAL, 1, UINT16_MAX,
		"in a pod; set if it is prepared"),
	REC_STR(struct child_state, mac, "HWAddr", REC_OPTIONAL, 0, check_mac,
		"unset: the parent's"),
	REC_ENUM(struct child_state, flag, "Flag", REC_OPTIONAL, enum ipvlan_flag,
		ipvlan_flag_names, "of ipvlan"),
	REC_INT(struct child_state, vlan, "VLAN", REC_OPTIONAL, 1, 4094, "of a VLAN interface"),
	REC_INT(struct child_state, rate, "Rate", REC_OPTIONAL, 1, INT64_MAX,
		"booked bits per second"),
};
REC_DESC(rec_child_state, struct child_state, "child", state_fields, NULL,
	"state of a child interface");

int child_state_check(const void *state, const char *device, struct err *err)
{
	const struct child_state *s = state;
	char label[CHILD_LABEL_SIZE];

	child_label(s->parent, label);
	if (!str_has_prefix(device, label) || device[strlen(label)] != '-')
		return err_set(err, ERR_INVALID, "state.ParentName: '%s' is no device of %s",
			device, s->parent);
	if (s->mode.set && (!s->type.set || child_type_of_mode(s->mode.v) != s->type.v))
		return err_set(err, ERR_INVALID, "state.Mode: is none of its Type");
	if (s->ifindex.set && !(s->type.v == CHILD_VLAN ? s->vlan.set : s->mode.set))
		return err_set(
			err, ERR_INVALID, "state: a prepared child needs a Mode or a VLAN");
	return 0;
}

char *child_if_name(const char *parent, const char *suffix)
{
	const size_t room = IFNAMSIZ - 2 - strlen(suffix), len = strlen(parent);

	return xasprintf("%s.%s", parent + len - MIN(len, room), suffix);
}

static struct packed *attributes_of(const struct child_state *s, const struct parent *parent)
{
	const enum child_mode usual = s->type.v == CHILD_IPVLAN ? MODE_L2 : MODE_BRIDGE;
	struct attributes a = {0};

	attribute_put_text(&a, "kernelIfName", s->if_name);
	attribute_put_text(&a, "parentIfName", s->parent);
	attribute_put_text(&a, "interfaceType", child_type_names[s->type.v]);
	if (s->type.v != CHILD_VLAN)
		attribute_put_text(&a, s->type.v == CHILD_IPVLAN ? "ipvlanMode" : "macvlanMode",
			child_mode_names[s->mode.set ? s->mode.v : usual]);
	if (parent) {
		attribute_put_int(&a, "maxMTU", parent->mtu);
		attributes_put_function(&a,
			&(const struct function_names){.pf_addr = parent->function.pf_addr});
		attributes_put_adapter(
			&a, &(const struct adapter_view){.around = &parent->function.around,
				    .link_speed = parent->function.link_speed,
				    .uplink = &parent->uplink});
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
	};
}
