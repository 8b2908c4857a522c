/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Generic netlink: messages of families that have no number of their own (genetlink(7)). */

#include "common/netdev/netlink/nl_internal.h"

/* A request, whose attributes follow; the caller's to free. */
struct nl_msg *nl_generic_request(uint16_t family, int flags, uint8_t command);
/* An attribute of a message; NULL: it is not there. */
const struct nlattr *nl_generic_find(struct nl_msg *msg, int attr);
/* False if the attribute is not there, or is no number of 32 bits. */
bool nl_generic_u32(const struct nlattr *attr, uint32_t *ret);
struct nl_family {
	uint16_t id;
	uint64_t commands; /* bit N: it has command N */
	uint32_t monitor;  /* its multicast group of this name; 0: none */
};
/* Asks the kernel for a family, by its name. A kernel without it: ERR_NOT_FOUND, and *ret is zero. */
[[nodiscard]] int nl_generic_family(struct nl *nl, const char *name, struct nl_family *ret, struct err *err);
