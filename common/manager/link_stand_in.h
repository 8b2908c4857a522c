/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A link that stands in for a device, to find out whether the kernel takes a network's settings. It is a veth, or a child of
 * one. Both ends of that veth are in an empty namespace, so the link has a carrier, but reaches no network and changes
 * nothing on the host. It goes with the namespace.
 */

#include "common/manager/link/link_move.h"

/* Creates the veth in ends->pod. ERR_BUSY after any failure, because that says nothing about the device. */
[[nodiscard]] int link_stand_in_add(const struct link_ends *ends, const char *name,
	uint32_t mtu, struct link_info *ret, struct err *err);

/* Gives the link a->if_name its settings, as an attach does. */
[[nodiscard]] int link_stand_in_set_up(const struct link_ends *ends, const char *mark,
	const struct device_attach *a, struct err *err);
