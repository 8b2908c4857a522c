/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-macvlan/type.h"

#include <ctype.h>
#include <string.h>

#include "common/base/quantity.h"
#include "common/record/check.h"
#include "common/record/pattern.h"

#define MAX_IFACES 256

const char *const child_type_names[] = {[CHILD_MACVLAN] = "macvlan",
	[CHILD_IPVLAN] = "ipvlan",
	[CHILD_VLAN] = "vlan",
	[CHILD_BRIDGE] = "bridge",
	NULL};
const char *const child_mode_names[] = {
	[MODE_PRIVATE] = "private",
	[MODE_VEPA] = "vepa",
	[MODE_BRIDGE] = "bridge",
	[MODE_PASSTHRU] = "passthru",
	[MODE_SOURCE] = "source",
	[MODE_L2] = "l2",
	[MODE_L3] = "l3",
	[MODE_L3S] = "l3s",
	NULL,
};

const char *child_kind(enum child_type type)
{
	return type == CHILD_BRIDGE ? "veth" : child_type_names[type];
}

bool child_type_has_modes(enum child_type type)
{
	return type == CHILD_MACVLAN || type == CHILD_IPVLAN;
}

enum child_type child_type_of_mode(enum child_mode mode)
{
	return mode >= MODE_L2 ? CHILD_IPVLAN : CHILD_MACVLAN;
}

void child_label(const char *family, char out[static CHILD_LABEL_SIZE])
{
	(void)snprintf(out, CHILD_LABEL_SIZE, "%s", family);
	for (char *c = out; *c; c++)
		*c = isalnum((unsigned char)*c) ? (char)tolower((unsigned char)*c)
		     : c == out                 ? 'x'
						: '-';
}

bool iface_names_parent(const struct macvlan_iface *iface)
{
	return *iface->parent != '@' && pattern_is_name(iface->parent);
}

int64_t iface_count(const struct macvlan_iface *iface)
{
	if (iface->type.v == CHILD_VLAN && iface->vlan.set)
		return 1;
	return iface->mode.v == MODE_PASSTHRU ? MIN(iface->count.v, 1) : iface->count.v;
}

[[nodiscard]] static int check_parent(const char *text, struct err *err)
{
	if (*text == '@')
		return strcmp(text, PARENT_DEFAULT) == 0
			       ? 0
			       : err_set(err, ERR_INVALID,
					 "only " PARENT_DEFAULT " may begin with @");
	return pattern_is_name(text) ? check_if_name(text, err) : check_link_pattern(text, err);
}

[[nodiscard]] static int check_group(const char *text, struct err *err)
{
	if (strlen(text) >= CHILD_LABEL_SIZE)
		return err_set(
			err, ERR_INVALID, "has more than %d characters", CHILD_LABEL_SIZE - 1);
	return check_dns_label(text, err);
}

[[nodiscard]] static int check_bandwidth(const char *text, struct err *err)
{
	struct quantity bits;

	if (quantity_parse(text, &bits, err) < 0 || bits.whole < 1000000 || bits.nanos)
		return err_set(
			err, ERR_INVALID, "must be bits per second from 1M on, like 10G");
	return 0;
}

[[nodiscard]] static int check_iface(const void *rec, struct err *err)
{
	const struct macvlan_iface *i = rec;

	if (!i->group && !iface_names_parent(i))
		return err_set(err, ERR_INVALID,
			"group: is missing; the devices need a name that stays, and parentIfName is not the name of an interface");
	if (i->host_access.v && i->vlan.set && i->type.v != CHILD_BRIDGE)
		return err_set(err, ERR_INVALID,
			"hostAccess: the node needs an address in the VLAN: give it a VLAN interface, and make that the parent in place of vlan");
	if (i->mode.set && i->type.set && child_type_of_mode(i->mode.v) != i->type.v)
		return err_set(err, ERR_INVALID, "mode: %s is a mode of %s, and the type is %s",
			child_mode_names[i->mode.v],
			child_type_names[child_type_of_mode(i->mode.v)],
			child_type_names[i->type.v]);
	if (i->sources.n && i->mode.v != MODE_SOURCE)
		return err_set(
			err, ERR_INVALID, "sourceMACs: has no effect without \"mode: source\"");
	if (i->host_access.v && i->type.set && i->type.v != CHILD_MACVLAN)
		return err_set(err, ERR_INVALID,
			"hostAccess: needs the type macvlan, and the type is %s",
			child_type_names[i->type.v]);
	if (i->host_access.v && i->mode.set && i->mode.v != MODE_BRIDGE)
		return err_set(err, ERR_INVALID,
			"hostAccess: needs the mode bridge, and the mode is %s",
			child_mode_names[i->mode.v]);
	if (i->bandwidth && !i->shared.v)
		return err_set(
			err, ERR_INVALID, "bandwidth: has no effect without \"shared: true\"");
	if (i->shared.v && iface_count(i) == 0)
		return err_set(
			err, ERR_INVALID, "count: is 0, so no claim could share the device");
	return 0;
}

static RECORD(rec_macvlan_iface, struct macvlan_iface, "an interface", check_iface,
	"an interface whose children are offered",
	REC_STR(struct macvlan_iface, parent, "parentIfName", REC_REQUIRED, 0, check_parent,
		"The name or an alternative name of the parent. If the entry has a `group`, the value can "
		"also be a pattern, a MAC address, or `@default` for the interface of the default route."),
	REC_STR(struct macvlan_iface, group, "group", REC_OPTIONAL, 0, check_group,
		"A DNS label of at most 40 characters. The entry's devices are named `GROUP-N`, and a pool's "
		"filter selects them with its list `groups`. By default the entry has no group."),
	REC_INT(struct macvlan_iface, vlan, "vlan", REC_OPTIONAL, 1, 4094,
		"The VLAN of the children, by default none. With the type `vlan` there is only one child."),
	REC_INT(struct macvlan_iface, count, "count", REC_OPTIONAL, 0, CHILD_MAX_COUNT,
		"How many children pods can have at the same time. The default is 0."),
	REC_ENUM(struct macvlan_iface, type, "type", REC_OPTIONAL, enum child_type,
		child_type_names,
		"The kind of the children, where `bridge` is a veth on a parent that is a bridge. If the "
		"entry has neither `type` nor `mode`, each claim chooses `macvlan`, `ipvlan` or `vlan`, and "
		"the default is `macvlan`."),
	REC_ENUM(struct macvlan_iface, mode, "mode", REC_OPTIONAL, enum child_mode,
		child_mode_names,
		"For macvlan: `bridge`, the default, `private`, `vepa`, `source` or `passthru`. For ipvlan: "
		"`l2`, the default, `l3` or `l3s`. See ip-link(8)."),
	REC_STRLIST(struct macvlan_iface, sources, "sourceMACs", REC_MAC, CHILD_MAX_SOURCES,
		check_mac,
		"For the mode `source`: the MAC addresses of the only senders from which a child receives "
		"frames."),
	REC_BOOL(struct macvlan_iface, shared, "shared", REC_OPTIONAL,
		"With `true`, the entry offers a single device, such as `eth0-shared`, that up to `count` "
		"claims can use at the same time. The default is `false`."),
	REC_STR(struct macvlan_iface, bandwidth, "bandwidth", REC_OPTIONAL, 0, check_bandwidth,
		"For a shared entry: the bits per second that claims can book in total, such as `10G`. The "
		"default is the link speed of the parent's adapter."),
	REC_BOOL(struct macvlan_iface, host_access, "hostAccess", REC_OPTIONAL,
		"With `true`, the node can reach the macvlan children at their IP addresses. The default is "
		"`false`."));

/* A parent that occurs twice without a group is refused with its line by statd. */
[[nodiscard]] static int check_labels(
	const struct macvlan_config *c, size_t at, struct err *err)
{
	const struct child_state own = child_state_of(&c->ifaces.v[at]);
	char label[CHILD_LABEL_SIZE], other_label[CHILD_LABEL_SIZE];

	child_label(child_family(&own), label);
	for (size_t i = 0; i < at; i++) {
		const struct child_state other = child_state_of(&c->ifaces.v[i]);

		child_label(child_family(&other), other_label);
		if (strcmp(label, other_label) != 0)
			continue;
		if (own.group || other.group)
			return err_set(err, ERR_INVALID,
				"ifaces[%zu].group: the devices of ifaces[%zu] are named %s-N, too: choose another group",
				own.group ? at : i, own.group ? i : at, label);
		if (strcmp(other.parent, own.parent) != 0)
			return err_set(err, ERR_INVALID,
				"ifaces: the devices of %s and %s would have the same names: use an alternative name of one",
				other.parent, own.parent);
	}
	return 0;
}

[[nodiscard]] static int check_config(const void *rec, struct err *err)
{
	const struct macvlan_config *c = rec;
	int64_t total = 0;

	for (size_t i = 0; i < c->ifaces.n; i++) {
		if (check_labels(c, i, err) < 0)
			return -1;
		total += MAX(c->ifaces.v[i].count.v, iface_count(&c->ifaces.v[i]));
	}
	if (total > CHILD_MAX_COUNT)
		return err_set(err, ERR_INVALID,
			"ifaces: have %lld children together, and a node can have %d",
			(long long)total, CHILD_MAX_COUNT);
	return 0;
}

static RECORD(rec_macvlan_config, struct macvlan_config, "macvlan", check_config,
	"The macvlan, ipvlan and VLAN interfaces on interfaces of the host, and the ports of its bridges.",
	REC_BOOL(struct macvlan_config, enabled, "enabled", REC_OPTIONAL,
		"Whether the manager is used. The default is `false`."),
	REC_RECS(struct macvlan_config, ifaces, "ifaces", REC_OPTIONAL, MAX_IFACES,
		struct macvlan_iface, &rec_macvlan_iface,
		"The parent interfaces, and the children that are offered on each."));

static void set_defaults(void *config)
{
	struct macvlan_config *c = config;

	for (size_t i = 0; i < c->ifaces.n; i++)
		c->ifaces.v[i].count.set = true;
}

/* --- what a child will be ----------------------------------------------------------------- */

RECORD(rec_child_state, struct child_state, "child", NULL, "state of a child interface",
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
	REC_INT(struct child_state, vlan, "VLAN", REC_OPTIONAL, 1, 4094,
		"that it has or is in"),
	REC_BOOL(struct child_state, on_node_vlan, "OnNodeVLAN", REC_OPTIONAL,
		"the node makes the VLAN interface below it"),
	REC_STR(struct child_state, group, "Group", REC_OPTIONAL, 0, check_group,
		"of its entry"),
	REC_INT(struct child_state, rate, "Rate", REC_OPTIONAL, 1, INT64_MAX,
		"booked bits per second"),
	REC_STR(struct child_state, rdma, "RDMA", REC_OPTIONAL, 0, check_rdma_name,
		"the parent's RDMA device, which the claim asks for"),
	REC_STR(struct child_state, rdma_function, "RDMAFunction", REC_OPTIONAL, 0,
		check_pci_addr, "the adapter that has it"),
	REC_INT(struct child_state, gid_index, "GIDIndex", REC_OPTIONAL, 0, INT32_MAX,
		"of the pod's address"),
	REC_BOOL(struct child_state, host_access, "HostAccess", REC_OPTIONAL,
		"of its parent, in the inventory"),
	REC_BOOL(struct child_state, is_parent_given, "ParentGiven", REC_OPTIONAL,
		"its group has a parent other than " PARENT_DEFAULT));

struct rec_bool iface_gives_parent(const struct macvlan_iface *iface)
{
	const bool gives = iface && iface->group && strcmp(iface->parent, PARENT_DEFAULT) != 0;

	return (struct rec_bool){gives, gives};
}

struct child_state child_state_of(const struct macvlan_iface *iface)
{
	return (struct child_state){
		.parent = iface->parent,
		.group = iface->group,
		.vlan = iface->vlan,
		.type = {iface->mode.set ? child_type_of_mode(iface->mode.v) : iface->type.v,
			iface->mode.set || iface->type.set},
		.mode = {iface->mode.v, iface->mode.set},
		.sources = iface->sources,
		.host_access = {iface->host_access.v, iface->host_access.v},
		.is_parent_given = iface_gives_parent(iface),
	};
}

bool child_is_on_vlan(const struct child_state *s)
{
	return s->vlan.set && child_type_has_modes(s->type.v);
}

const char *child_family(const struct child_state *s)
{
	return s->group ? s->group : s->parent;
}

[[nodiscard]] static int refuse_choice(const struct child_state *s, const char *parameter,
	const char *what, const char *configured, struct err *err)
{
	return err_field(err,
		"parameters.%s: the node's configuration gives the children of %s %s %s",
		parameter, child_family(s), what, configured);
}

/* On a device whose VLAN is configured, the parameter vlan only repeats that. */
[[nodiscard]] static int check_configured_vlan(
	const struct child_state *s, const struct device_config *config, struct err *err)
{
	const struct interface_options *options = config_interface(config);
	char number[24];

	(void)snprintf(number, sizeof(number), "%d", (int)s->vlan.v);
	if (config && config->vlan.set && config->vlan.v != s->vlan.v)
		return refuse_choice(s, "vlan", "the VLAN", number, err);
	if (options->type.set && options->type.v == INTERFACE_VLAN && s->type.v == CHILD_BRIDGE)
		return refuse_choice(s, "interface.type", "the type", "bridge", err);
	if (options->type.set && options->type.v == INTERFACE_VLAN && s->type.v != CHILD_VLAN)
		return refuse_choice(s, "interface.type",
			"one VLAN interface to share, of VLAN", number, err);
	return 0;
}

[[nodiscard]] static int choose_type(
	struct child_state *s, const struct device_config *config, struct err *err)
{
	static const enum child_type types[] = {[INTERFACE_MACVLAN] = CHILD_MACVLAN,
		[INTERFACE_IPVLAN] = CHILD_IPVLAN,
		[INTERFACE_VLAN] = CHILD_VLAN};
	const struct interface_options *options = config_interface(config);
	const enum interface_type wanted = config_interface_type(config);
	const char *parameter = options->type.set ? "interface.type"
				: options->ipvlan ? "interface.ipvlan"
						  : "vlan";

	if (s->vlan.set && check_configured_vlan(s, config, err) < 0)
		return -1;
	if (wanted != INTERFACE_PASSTHROUGH && !(wanted == INTERFACE_VLAN && s->vlan.set)) {
		if (s->type.set && s->type.v != types[wanted])
			return refuse_choice(
				s, parameter, "the type", child_type_names[s->type.v], err);
		if (wanted == INTERFACE_IPVLAN && s->host_access.v)
			return refuse_choice(
				s, parameter, "hostAccess,", "which ipvlan cannot have", err);
		s->type.v = types[wanted];
	}
	s->type.set = true;
	s->host_access = (struct rec_bool){};
	if (s->type.v != CHILD_VLAN || s->vlan.set)
		return 0;
	if (config && config->vlan.v) {
		s->vlan = config->vlan;
		return 0;
	}
	(void)err_field(err,
		"parameters.vlan: is missing, and the children of %s are VLAN interfaces",
		child_family(s));
	return FIT_INCOMPLETE;
}

int child_choose(struct child_state *s, const struct device_config *config, struct err *err)
{
	const struct ipvlan_options *ipvlan = config_interface(config)->ipvlan;
	const int rc = choose_type(s, config, err);

	if (rc != 0)
		return rc;
	if (ipvlan && ipvlan->mode.set) {
		const enum child_mode wanted = (enum child_mode)(MODE_L2 + (int)ipvlan->mode.v);

		if (s->mode.set && s->mode.v != wanted)
			return refuse_choice(s, "interface.ipvlan.mode", "the mode",
				child_mode_names[s->mode.v], err);
		s->mode.v = wanted;
	} else if (!s->mode.set) {
		s->mode.v = s->type.v == CHILD_IPVLAN ? MODE_L2 : MODE_BRIDGE;
	}
	s->mode.set = child_type_has_modes(s->type.v);
	s->flag.v = ipvlan ? ipvlan->flag.v : IPVLAN_BRIDGE;
	s->flag.set = s->type.v == CHILD_IPVLAN;
	return 0;
}

int child_check_options(
	const struct child_state *s, const struct device_config *config, struct err *err)
{
	const enum addressing addressing = config_interface(config)->addressing.v;

	if (s->type.v == CHILD_BRIDGE && config && config->rdma.v)
		return err_field(err, "parameters.rdma: not supported with type bridge");
	if (s->type.v != CHILD_IPVLAN)
		return 0;
	if (config_mac(config))
		return err_field(err,
			"parameters.interface.hardwareAddr: an ipvlan interface has the address of its parent");
	if (s->mode.v != MODE_L2 &&
		(addressing == ADDRESSING_DHCP || addressing == ADDRESSING_SLAAC))
		return err_field(err,
			"parameters.interface.addressing: %s needs broadcasts, and ipvlan has none in mode %s",
			addressing_names[addressing], child_mode_names[s->mode.v]);
	return 0;
}

/* A state that cannot be read is refused by the manager. */
[[nodiscard]] static int check_parameters(
	const struct candidate *d, const struct device_config *config, struct err *err)
{
	const struct interface_options *i = config_interface(config);
	struct child_state s = {};
	int rc;

	if (i->type.set && i->type.v == INTERFACE_PASSTHROUGH)
		return err_field(err,
			"parameters.interface.type: %s is a child of an interface, which stays on the host",
			d->subject);
	if (i->addressing.v == ADDRESSING_INHERIT)
		return err_field(err,
			"parameters.interface.addressing: %s is created in the pod, and has no addresses to inherit",
			d->subject);
	if (rec_from_packed(&rec_child_state, d->device->state, &s, err) < 0)
		return 0;
	rc = child_choose(&s, config, err);
	rc = rc != 0 ? rc : child_check_options(&s, config, err);
	rec_fini(&rec_child_state, &s);
	return rc;
}

static void add_example(const struct macvlan_iface *iface, struct device_list *to)
{
	struct device *device = manager_add_example(to);
	struct child_state s = child_state_of(iface);
	json_t *attributes = json_object();
	char unknown[] = "parent";

	if (iface_names_parent(iface))
		(void)json_object_set_new(
			attributes, "parentIfName", json_pack("{ss}", "string", s.parent));
	else
		s.parent = unknown;
	if (s.group)
		(void)json_object_set_new(
			attributes, "group", json_pack("{ss}", "string", s.group));
	if (s.vlan.set)
		(void)json_object_set_new(
			attributes, ATTRIBUTE_VLAN, json_pack("{si}", "int", (int)s.vlan.v));
	if (s.mode.set && s.type.v == CHILD_IPVLAN)
		(void)json_object_set_new(attributes, ATTRIBUTE_IPVLAN_MODE,
			json_pack("{ss}", "string", child_mode_names[s.mode.v]));
	s.if_name = s.parent;
	device->shares_mac.set = device->shares_mac.v = s.type.v == CHILD_IPVLAN;
	device->allow_multiple = iface->shared;
	device->state = rec_packed(&rec_child_state, &s);
	device->attributes = packed_take(attributes);
}

static void list_examples(const void *config, struct device_list *to)
{
	const struct macvlan_config *c = config;
	char any[] = "parent";

	if (!c)
		add_example(&(const struct macvlan_iface){.parent = any}, to);
	for (size_t i = 0; c && i < c->ifaces.n; i++)
		if (iface_count(&c->ifaces.v[i]) > 0)
			add_example(&c->ifaces.v[i], to);
}

const struct manager_type manager_macvlan = {
	.name = "macvlan",
	.program = "dmgr-macvlan",
	.section = "macvlan",
	.config = &rec_macvlan_config,
	.set_defaults = set_defaults,
	.iface = "parent interface",
	.iface_key = "parentIfName",
	.iface_group = "group",
	.socket = POD_SOCKET_ROUTE,
	.moves_link = true,
	.kinds = KIND_CHILD,
	.check = check_parameters,
	.list_examples = list_examples,
	.filter =
		{
			[FILTER_IF_NAMES] = FILTER_COMPARED,
			[FILTER_PARENT_IF_NAMES] = FILTER_COMPARED,
			[FILTER_GROUPS] = FILTER_COMPARED,
		},
};
