/* SPDX-License-Identifier: Apache-2.0 */
/* The one test of parameters against kinds of devices. */
#include "common/parameters/parameter.h"

/* A group comes before its kinds. */
static const struct {
	unsigned kinds;
	const char *one, *many;
} names[] = {
	{KINDS_WITH_ADDRESS, NULL, "devices with an interface of their own or on vfio-pci"},
	{KINDS_WITH_LINK, NULL, "devices with an interface of their own"},
	{KINDS_WITH_LINK & ~(unsigned)KIND_IB_VF, NULL,
		"devices with an Ethernet interface of their own"},
	{KINDS_VF, NULL, "VFs"},
	{KIND_VF | KIND_VFIO_VF, NULL, "VFs of Ethernet"},
	{KINDS_VFIO, NULL, "VFs and whole NICs on vfio-pci"},
	{KIND_VF, "a VF of Ethernet", "VFs with a kernel driver"},
	{KIND_IB_VF, "a VF of InfiniBand", "VFs of InfiniBand"},
	{KIND_VFIO_VF, "a VF with a driver for user space, without an interface",
		"VFs on vfio-pci"},
	{KIND_VFIO_NIC, "a NIC with a driver for user space, without an interface",
		"NICs on vfio-pci"},
	{KIND_NIC, "a whole NIC", "whole NICs"},
	{KIND_PF, "a physical function", "physical functions"},
	{KIND_LINK, "a virtual interface of the host", "virtual interfaces of the host"},
	{KIND_CHILD, "a macvlan, ipvlan, VLAN interface or bridge port",
		"macvlan, ipvlan and VLAN interfaces"},
	{KIND_QUEUE, "a receive queue", "receive queues"},
};

static const char *name_kinds(unsigned kinds, struct buf *to)
{
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		if ((kinds & names[i].kinds) != names[i].kinds)
			continue;
		kinds &= ~names[i].kinds;
		buf_printf(to, "%s%s",
			!to->len ? ""
			: kinds  ? ", "
				 : " and for ",
			names[i].many);
	}
	return to->data;
}

/* If `other` is set, it names an earlier parameter that excludes `at`, and `left` has the kinds of devices
 * that the claim can still get. Otherwise `left` has the kinds that the subject can be. */
[[nodiscard]] static int refuse(const struct parameter_at *at, unsigned left, const char *other,
	const char *subject, struct err *err)
{
	cleanup_buf struct buf takers = BUF_INIT, others = BUF_INIT;
	const char *kind = NULL;

	(void)name_kinds(at->row->kinds, &takers);
	if (other)
		return err_field(err,
			"parameters.%s: is for %s, and with %s the claim is for %s: take one of them out of the parameters",
			at->path, takers.data, other, name_kinds(left, &others));
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (names[i].kinds == left)
			kind = names[i].one;
	return err_field(err,
		"parameters.%s: is for %s, and %s is %s: take it out of the parameters",
		at->path, takers.data, subject, kind ? kind : "none of these");
}

static bool has_effect(const struct parameter_at *at, const struct device_config *config)
{
	return !at->is_empty && (!at->row->has_effect || at->row->has_effect(config));
}

/* Finds the earlier parameter that excludes the refused parameter, and names both in the error. */
[[nodiscard]] static int refuse_with_cause(const struct device_config *config,
	const struct parameter_at *refused, unsigned kinds, const char *subject,
	struct err *err)
{
	FOR_EACH_PARAMETER (at, config) {
		if (!(kinds & refused->row->kinds))
			break;
		if (!has_effect(&at, config))
			continue;
		kinds &= at.row->kinds;
		if (!(kinds & refused->row->kinds))
			return refuse(refused, kinds, at.path, subject, err);
	}
	return refuse(refused, kinds, NULL, subject, err);
}

int parameters_fit(const struct device_config *config, unsigned kinds, const char *subject,
	struct err *err)
{
	unsigned left = kinds;

	FOR_EACH_PARAMETER (at, config) {
		if (!has_effect(&at, config))
			continue;
		if (!(left & at.row->kinds))
			return refuse_with_cause(config, &at, kinds, subject, err);
		left &= at.row->kinds;
	}
	return 0;
}
