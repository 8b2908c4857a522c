/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Keeps two devices from getting the same address. */

#include "statd/node/node.h"

/* Adds the addresses of other devices that this one cannot have, too: those in its VLAN and in its pod. */
void row_rival_addresses(
	const struct statd *s, const struct alloc_row *row, struct strlist *to);
/* The row of such a device that has this address; NULL: none. */
const struct alloc_row *row_find_rival(
	const struct statd *s, const struct alloc_row *row, const char *address);
/* Adds what a plugin or a DHCP server has given to a copy of a row. ERR_BUSY: another device has one of the addresses;
 * the next try may get another one. */
[[nodiscard]] int row_learn(const struct statd *s, struct alloc_row *row,
	const struct address_result *result, enum address_origin origin, struct err *err);
/* Only stores a copy of the answer. The next description of the link uses it. */
void row_set_offer(struct alloc_row *row, const struct address_result *offer);
