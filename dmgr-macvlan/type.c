/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-macvlan/type.h"

#include <ctype.h>
#include <string.h>

#include "common/base/quantity.h"
#include "common/record/check.h"

#define MAX_IFACES 256

const char *const child_type_names[] = {
	[CHILD_MACVLAN] = "macvlan", [CHILD_IPVLAN] = "ipvlan", [CHILD_VLAN] = "vlan", NULL};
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

enum child_type child_type_of_mode(enum child_mode mode)
{
	return mode >= MODE_L2 ? CHILD_IPVLAN : CHILD_MACVLAN;
}

void child_label(const char *parent, char out[static CHILD_LABEL_SIZE])
{
	(void)snprintf(out, CHILD_LABEL_SIZE, "%s", parent);
	for (char *c = out; *c; c++)
		*c = isalnum((unsigned char)*c) ? (char)tolower((unsigned char)*c)
		     : c == out                 ? 'x'
						: '-';
}

static int check_bandwidth(const char *text, struct err *err)
{
	struct quantity bits;

	if (quantity_parse(text, &bits, err) < 0 || bits.whole < 1000000 || bits.nanos)
		return err_set(
			err, ERR_INVALID, "must be bits per second from 1M on, like 10G");
	return 0;
}

static const struct rec_field macvlan_iface_fields[] = {
	REC_STR(struct macvlan_iface, parent, "parentIfName", REC_REQUIRED, 0, check_if_name,
		"name of the parent on the host"),
	REC_INT(struct macvlan_iface, count, "count", REC_OPTIONAL, 0, CHILD_MAX_COUNT,
		"number of children that pods can have at a time; default 0"),
	REC_ENUM(struct macvlan_iface, type, "type", REC_OPTIONAL, enum child_type,
		child_type_names, "kind of children; default: the claim's, or macvlan"),
	REC_ENUM(struct macvlan_iface, mode, "mode", REC_OPTIONAL, enum child_mode,
		child_mode_names, "mode of macvlan or ipvlan; default bridge or l2"),
	REC_STRLIST(struct macvlan_iface, sources, "sourceMACs", REC_MAC, CHILD_MAX_SOURCES,
		check_mac, "senders that a child in mode source receives from"),
	REC_BOOL(struct macvlan_iface, shared, "shared", REC_OPTIONAL,
		"offer one device that count claims can share; default false"),
	REC_STR(struct macvlan_iface, bandwidth, "bandwidth", REC_OPTIONAL, 0, check_bandwidth,
		"bits per second that the shares may book, like 10G; default: the link's "
		"speed"),
	REC_BOOL(struct macvlan_iface, host_access, "hostAccess", REC_OPTIONAL,
		"the node reaches its macvlan children by their addresses; default false"),
};

static int check_iface(const void *rec, struct err *err)
{
	const struct macvlan_iface *i = rec;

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
	if (i->shared.v && i->count.v == 0)
		return err_set(
			err, ERR_INVALID, "count: is 0, so no claim could share the device");
	return 0;
}
static REC_DESC(rec_macvlan_iface, struct macvlan_iface, "an interface", macvlan_iface_fields,
	check_iface, "an interface whose children are offered");

/* A parent that occurs twice is refused with its line by statd. */
static int check_labels(const struct macvlan_config *c, size_t at, struct err *err)
{
	char label[CHILD_LABEL_SIZE], other[CHILD_LABEL_SIZE];

	child_label(c->ifaces.v[at].parent, label);
	for (size_t i = 0; i < at; i++) {
		child_label(c->ifaces.v[i].parent, other);
		if (strcmp(label, other) == 0 &&
			strcmp(c->ifaces.v[i].parent, c->ifaces.v[at].parent) != 0)
			return err_set(err, ERR_INVALID,
				"ifaces: the devices of %s and %s would have the same names: "
				"use an alternative name of one",
				c->ifaces.v[i].parent, c->ifaces.v[at].parent);
	}
	return 0;
}

static int check_config(const void *rec, struct err *err)
{
	const struct macvlan_config *c = rec;
	int64_t total = 0;

	for (size_t i = 0; i < c->ifaces.n; i++) {
		if (check_labels(c, i, err) < 0)
			return -1;
		total += c->ifaces.v[i].count.v;
	}
	if (total > CHILD_MAX_COUNT)
		return err_set(err, ERR_INVALID,
			"ifaces: have %lld children together, and a node can have %d",
			(long long)total, CHILD_MAX_COUNT);
	return 0;
}

static const struct rec_field macvlan_config_fields[] = {
	REC_BOOL(struct macvlan_config, enabled, "enabled", REC_OPTIONAL,
		"whether children are offered; default false"),
	REC_RECS(struct macvlan_config, ifaces, "ifaces", REC_OPTIONAL, MAX_IFACES,
		struct macvlan_iface, &rec_macvlan_iface, "the parents of the children"),
};
static REC_DESC(rec_macvlan_config, struct macvlan_config, "macvlan", macvlan_config_fields,
	check_config, "macvlan, ipvlan and VLAN children of interfaces of the host");

static void set_defaults(void *config)
{
	struct macvlan_config *c = config;

	for (size_t i = 0; i < c->ifaces.n; i++)
		c->ifaces.v[i].count.set = true;
}

const struct manager_type manager_macvlan = {
	.name = "macvlan",
	.program = "dmgr-macvlan",
	.section = "macvlan",
	.config = &rec_macvlan_config,
	.set_defaults = set_defaults,
	.iface = "parent interface",
	.iface_key = "parentIfName",
	.socket = POD_SOCKET_ROUTE,
	.moves_link = true,
	.makes_children = true,
	.filter =
		{
			[FILTER_IF_NAMES] = FILTER_COMPARED,
			[FILTER_PARENT_IF_NAMES] = FILTER_COMPARED,
		},
};
