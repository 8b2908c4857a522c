/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What pools with a plugin and pools with DHCP have in common. */

#include "statd/node/node.h"

/* The ID of the row's device for ipam-cni and ipam-dhcp, also after a boot. The caller frees it. */
char *row_address_id(const struct alloc_row *row);
/* Where the row's addresses come from: the pool that it names, or one without a name for "addressing: DHCP". NULL:
 * neither, or no pool that is configured. */
const struct address_pool *row_address_pool(const struct statd *s, const struct alloc_row *row);
/* The same for messages. The caller frees it. */
char *row_address_source(const struct alloc_row *row);

/* Adds the addresses of other devices that this one cannot have, too: those in its VLAN and in its pod. */
void row_rival_addresses(
	const struct statd *s, const struct alloc_row *row, struct strlist *to);
/* The row of such a device that has this address; NULL: none. */
const struct alloc_row *row_find_rival(
	const struct statd *s, const struct alloc_row *row, const char *address);
/* Adds what a plugin or a DHCP server has given to a copy of a row. ERR_BUSY: another device has one of the addresses;
 * the next try may get another one. */
int row_learn(const struct statd *s, struct alloc_row *row, const struct address_result *result,
	struct err *err);

/* The parameters of a link as the pod will have it, without those that need an address. The result
 * is in ret, and borrows from config. */
struct device_config *config_without_addresses(
	const struct device_config *config, struct bare_config *ret);

/* Has the addresses of devices without a row given back. */
void addresses_keep(struct statd *s);
/* Asks ipam-cni whether the plugins of the pools are installed, and again as long as one is not. */
void addresses_check_plugins(struct statd *s);
/* The row with this row_address_id(); NULL: there is none. */
const struct table_row *row_of_address_id(const struct statd *s, const char *id);
